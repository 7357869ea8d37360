/** The ways to start data that `moldau secure` has secured. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { moldau, moldauOnMachine, startBroker } from "./process.fixture.ts";

async function ok(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await moldauOnMachine(args);
  assert.equal(code, 0, stderr);
  return stdout;
}

test("secured data keeps its protection with a settings file, and after a move", async (t) => {
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const port = String(await reservePort(1));
  const [former, folder] = [join(scratch.path, "former"), join(scratch.path, "my shop")];
  await ok("secure", "--data", join(former, "moldau-data"), "--port", port);
  execFileSync("git", ["init", "-q"], { cwd: former });
  assert.equal(execFileSync("git", ["add", "-A", "--dry-run"], { cwd: former }).toString(), "");
  fs.renameSync(former, folder);
  fs.writeFileSync(join(folder, "my.properties"), "num.partitions=2\n");
  const secure = join(folder, "moldau-data-secure");
  const admin = ["--command-config", join(secure, "admin.properties")];
  const start = ["start", "my.properties", "--console", "off", "--port", port];
  const read = ["consume", "payroll", "-e", "-o", "raw"];
  {
    // The command waits for the port, and must find its user as soon as the node answers.
    const early = ok(
      "produce",
      "payroll",
      "a",
      "-p",
      "1",
      "--create",
      "--timeout",
      "60s",
      ...admin,
    );
    await using _node = await startBroker(start, { folder });
    await early;
  }

  fs.renameSync(join(folder, "moldau-data"), join(folder, "moved"));
  start.push("--data", "moved");
  const refused = await moldau(start, { cwd: folder });
  assert.match(refused.stdout + refused.stderr, /MLD1026[^]*--secure-folder[^]*--unprotected/);
  {
    await using node = await startBroker([...start, "--unprotected"], { folder });
    assert.equal(await ok(...read, "-b", node.ready.bootstrap), "a\n");
  }
  await using _node = await startBroker([...start, "--secure-folder", secure], { folder });
  assert.equal(await ok(...read, ...admin), "a\n");

  await ok("secure", "--data", join(folder, "moldau-data"));
  for (const name of fs.readdirSync(secure)) {
    assert.ok(
      !fs.readFileSync(join(secure, name), "utf8").includes(former),
      `${name} must have the new path`,
    );
  }
});
