import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { environmentOf, root, run } from "../../../scripts/lib.ts";
import { listWorkTree } from "../../../scripts/release/progress.ts";
import { moldauVersion } from "../../../src/common/core/version.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { tryBroker } from "./broker-trial.fixture.ts";
import { fetchPackage, outputOf } from "./installation.fixture.ts";

const NODE = `node-linux-${process.arch}`;

const fetchNode = async (version: string): Promise<string> =>
  join(await fetchPackage(`${NODE}@${version}`), NODE, "bin/node");

/** Pins a Node whose loader is missing, as the loader of glibc is on Alpine and NixOS. */
async function pinBrokenNode(runtime: string): Promise<void> {
  fs.mkdirSync(join(runtime, "broken/bin"), { recursive: true });
  fs.writeFileSync(join(runtime, "broken/bin/node"), "#!/no/such/loader\n", { mode: 0o755 });
  fs.writeFileSync(
    join(runtime, "broken/package.json"),
    JSON.stringify({ name: NODE, version: "26.0.0" }),
  );
  fs.writeFileSync(join(runtime, "package.json"), "{}");
  await outputOf("npm", ["install", "--package-lock-only", "--no-audit", "./broken"], {
    cwd: runtime,
  });
}

test("where the pinned Node does not run, a new clone starts and installs with Node 26, and refuses an older one", async (t) => {
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const folder = join(scratch.path, "clone");
  for (const { path } of listWorkTree(root)) {
    if (!path.startsWith("scripts/runtime/")) fs.cpSync(join(root, path), join(folder, path));
  }
  await pinBrokenNode(join(folder, "scripts/runtime"));
  const script = join(folder, "scripts/run.mjs");

  const tooOld = await run(await fetchNode("24.21.0"), [script, "moldau", "--version"]);
  assert.match(tooOld.output, /runs Node 24\.21\.0, and there is no pinned Node that works/);
  assert.ok(!fs.readdirSync(join(folder, "node_modules/.bin")).includes("node"));

  const node = await fetchNode("26.0.0");
  await outputOf(node, [script, "moldau", "--version"]);
  await tryBroker({ command: [node, script, "moldau"], folder });

  const prefix = join(scratch.path, "global");
  const env = { ...environmentOf(node), npm_config_prefix: prefix, npm_config_audit: "false" };
  await outputOf("sh", ["-ec", markedBlock("install")], { cwd: folder, env });
  const project = { cwd: join(scratch.path, "my-app"), env };
  const printed = [
    await outputOf(join(prefix, "bin/moldau"), ["--version"], project),
    await outputOf(node, ["--print", 'require("moldau").version'], project),
  ];
  assert.deepEqual(printed, [`${moldauVersion}\n`, `${moldauVersion}\n`]);
});
