/** The programs in the README and the manual of a release print the same with today's packed package. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import { root, run } from "../../../scripts/lib.ts";
import { tarball } from "../../../scripts/release/pack.ts";
import { connect } from "../../../src/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { environment } from "../../cli/moldau.fixture.ts";
import { outcomeOf, type Ready } from "../cli/process.fixture.ts";
import { FRAGMENTS } from "./fragments.fixture.ts";
import {
  blocksOf,
  BREAKS,
  LEFT_OUT,
  PROGRAMS,
  SCRIPTS,
  TESTS,
  type Block,
} from "./manual.fixture.ts";
import { binOf, COMPILE_CACHE, startNode } from "./node.fixture.ts";
import { install, RELEASES_WITH_PROMISED_PROGRAMS } from "./releases.fixture.ts";

const RUNNER = join(import.meta.dirname, "program-runner.fixture.ts");
const RUN_MS_MAX = 300_000;
const RUNNABLE = [...PROGRAMS, ...TESTS, ...Object.keys(FRAGMENTS)];

/** Fields in the output of commands that differ from run to run. */
const VARYING_FIELDS = new Set(["timestamp", "id", "topicId"]);

interface Results {
  readonly programs: readonly string[];
  readonly commands: readonly unknown[];
}

test("the changelog has the upgrade step of each example that gives another result", () => {
  const changelog = fs.readFileSync(join(root, "CHANGELOG.md"), "utf8");
  const steps = changelog.match(/^### Before you upgrade$[^]*?(?=^##)/gm)?.join("") ?? "";
  assert.notEqual(steps, "");
  assert.deepEqual(
    BREAKS.filter(({ step }) => !steps.includes(step)),
    [],
  );
});

for (const [position, release] of RELEASES_WITH_PROMISED_PROGRAMS.entries()) {
  test(`the documented programs of ${release.commit} give the same results`, async () => {
    const code = await install(release);
    const blocks = blocksOf(code);
    const unknown = blocks
      .filter(({ name, language }) => /^(js|ts)$/.test(language) && !RUNNABLE.includes(name))
      .filter(({ name }) => !LEFT_OUT.some(([names]) => names.test(name)));
    assert.deepEqual(
      unknown,
      [],
      "each block needs a row in manual.fixture.ts or fragments.fixture.ts",
    );
    const before = await runAll(blocks, code, (_name, program) => program);
    const since = RELEASES_WITH_PROMISED_PROGRAMS.slice(position).map(({ commit }) => commit);
    const breaks = BREAKS.filter(({ after }) => since.includes(after));
    const now = await runAll(blocks, await unpack(), (name, program) =>
      breaks
        .filter((one) => one.blocks.test(name))
        .reduce((text, { upgrade }) => upgrade(text), program),
    );
    assert.deepEqual(now.programs, before.programs);
    // A command may print new fields.
    assert.equal(now.commands.length, before.commands.length);
    for (const [index, line] of before.commands.entries())
      assert.partialDeepStrictEqual(now.commands[index], line);
  });
}

/** Below the clone, the package finds its dependencies. */
async function unpack(): Promise<string> {
  assert.ok(fs.existsSync(tarball), "this test needs `npm run package -- --pack-only` first");
  const folder = join(root, ".cache", "releases", "packed");
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  const tar = await run("tar", ["-xf", tarball, "--strip-components", "1"], {
    cwd: folder,
  });
  assert.equal(tar.code, 0, tar.output);
  return folder;
}

/** Runs the blocks with the libraries, the commands and the node of one version. */
async function runAll(
  blocks: readonly Block[],
  code: string,
  edit: (name: string, program: string) => string,
): Promise<Results> {
  // Below the clone, the programs find the other packages that they import.
  const folder = fs.mkdtempSync(join(root, ".cache", "documented-"));
  try {
    const find = (name: string): string | undefined =>
      blocks.find((block) => block.name === name)?.code;
    await using node = await startNode(code, folder, ["--schema-registry", "0"]);
    const files = RUNNABLE.flatMap((name) => {
      const block = find(name);
      if (block === undefined) return [];
      const file = join(folder, `${name}.mts`);
      const program = FRAGMENTS[name]?.(block, (other) => find(other) ?? "") ?? block;
      fs.writeFileSync(file, aimAt(node.ready, edit(name, program)));
      return file;
    });
    const shim = `#!/bin/sh\nexec "${process.execPath}" "${binOf(code)}" "$@"\n`;
    fs.writeFileSync(join(folder, "moldau"), shim, { mode: 0o755 });
    const commands: string[] = [];
    for (const name of SCRIPTS) {
      const script = edit(name, find(name) ?? assert.fail(`the manual has no block ${name}`));
      if (script.includes("MOLDAU_REGISTRY")) await untilRegistryAnswers(node.ready);
      commands.push(
        ...(await output(folder, node.ready, "sh", ["-ec", aimAt(node.ready, script)])),
      );
    }
    await using kafka = await connect(node.ready.bootstrap);
    // The programs expect a topic shipments, and create orders as one of the scripts does.
    await kafka.admin.createTopic({ name: "shipments", partitions: 1 });
    await kafka.admin.deleteTopic("orders");
    const programs = await output(folder, node.ready, process.execPath, [RUNNER, code, ...files]);
    return { programs, commands: commands.map(parseLine) };
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

/** The registry starts after its node is ready, which on a busy machine can take longer than a command waits. */
async function untilRegistryAnswers({ schemaRegistry }: Ready): Promise<void> {
  const listSubjects = (): Promise<string> =>
    fetch(`${schemaRegistry}/subjects`, { headers: { connection: "close" } })
      .then((response) => response.text())
      .catch(String);
  await eventually(nodeClock, "the registry answers", listSubjects, {
    holds: (body) => body === "[]",
  });
}

function aimAt({ bootstrap, schemaRegistry = "" }: Ready, text: string): string {
  return text
    .replaceAll("localhost:9092", bootstrap)
    .replaceAll("http://127.0.0.1:8081", schemaRegistry);
}

/** The lines that a program prints. It must succeed. */
async function output(
  folder: string,
  { bootstrap }: Ready,
  file: string,
  args: readonly string[],
): Promise<string[]> {
  const PATH = `${folder}${delimiter}${process.env["PATH"] ?? ""}`;
  const env = environment({ ...COMPILE_CACHE, PATH, MOLDAU_BOOTSTRAP: bootstrap });
  const { code, stdout, stderr } = await outcomeOf(
    spawn(file, args, { cwd: folder, env, timeout: RUN_MS_MAX, stdio: ["ignore", "pipe", "pipe"] }),
  );
  assert.equal(code, 0, `${file} ${args[1]} has failed:\n${stdout}\n${stderr}`);
  return stdout.trimEnd().split("\n");
}

function parseLine(line: string): unknown {
  return JSON.parse(line, (field, value: unknown) =>
    VARYING_FIELDS.has(field) ? typeof value : value,
  );
}
