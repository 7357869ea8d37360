import assert from "node:assert/strict";
import * as fs from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { isRunning } from "../../real-time/systems/running.fixture.ts";
import { untilStarted } from "../broker.ts";
import { here, pythonWith, root } from "../cache.ts";
import { writeMoldauCommand } from "../moldau.ts";
import type { Context } from "../part.ts";
import { run, start } from "../processes.ts";

const RUN_MS_MAX = 300_000;
const CASES = "examples/python/fixture_cases.py";

/** A copy of the example, with `moldau` and `pytest` on the PATH. */
interface Project {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

/** The ready file of a broker, and the process that the test has forked. */
interface Waiting {
  readonly pid: number;
  readonly dataDirectories: readonly string[];
  readonly child: number;
}

async function copyExample(cwd: string): Promise<Project> {
  const requirements = /pip install -r (\S+)/.exec(markedBlock("pytest"))?.[1] ?? "";
  const python = await pythonWith("python-example", join(root, requirements));
  fs.cpSync(join(root, dirname(CASES)), join(cwd, dirname(CASES)), { recursive: true });
  fs.cpSync(join(here, "python", "fixture_cases.py"), join(cwd, CASES));
  const PATH = [writeMoldauCommand(cwd), dirname(python), process.env.PATH].join(delimiter);
  return { cwd, env: { PATH, TMPDIR: cwd }, timeoutMs: RUN_MS_MAX };
}

async function runExample(project: Project): Promise<void> {
  const example = fs.readFileSync(join(project.cwd, dirname(CASES), "test_orders.py"), "utf8");
  assert.equal(markedBlock("pytest-test"), example.trimEnd(), "the manual must show the example");
  const [, command = ""] = markedBlock("pytest").split("\n");
  const { code, stdout, stderr } = await run("sh", ["-ec", command], project);
  assert.equal(code, 0, stdout + stderr);
  assert.match(stdout, /= 1 passed in /);
  assert.deepEqual(fs.globSync("**/moldau-dev-*", { cwd: project.cwd }), []);
}

async function runInParallel(project: Project): Promise<void> {
  const env = {
    ...project.env,
    KAFKA_NUM_PARTITIONS: "7",
    MOLDAU_TIER: "nowhere://",
    CLUSTER_ID: "the application's",
    NODE_OPTIONS: "--require=./missing.js",
  };
  const args = [CASES, "-n", "2", "-k", "passes"];
  const { stdout, stderr } = await run("pytest", args, { ...project, env });
  assert.match(stdout + stderr, /= 2 passed in /);
}

async function runFailures(project: Project): Promise<void> {
  const { stdout } = await run("pytest", [CASES, "-k", "fails"], project);
  assert.match(stdout, /= 1 failed, 1 passed, 3 deselected, 2 errors in /);
  assert.match(stdout, /moldau exited with code 1\. The end of .*\n.*MLD1001.*num\.partitions/);
  assert.match(stdout, /moldau did not stop within 10 seconds, and was killed/);
  assert.match(stdout, /_ test_fails_an_assertion _[^]*- The end of [^]*Kafka Server started/);
  const stalled = JSON.parse(fs.readFileSync(join(project.cwd, "stalled.json"), "utf8")) as Waiting;
  assert.ok(!isRunning(stalled.pid), "a stalled broker must be killed");
}

async function killPytest(project: Project, args: readonly string[]): Promise<void> {
  const file = join(project.cwd, "waiting.json");
  fs.rmSync(file, { force: true });
  const log = join(project.cwd, "killed.log");
  const pytest = start("pytest", [CASES, "-k", "killed", ...args], log, project);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => {
    await pytest.stop("SIGKILL");
  });
  await untilStarted(pytest, () => fs.existsSync(file));
  const { pid, dataDirectories, child } = JSON.parse(fs.readFileSync(file, "utf8")) as Waiting;
  cleanup.defer(() => {
    for (const left of [pid, child].filter(isRunning)) process.kill(left, "SIGKILL");
  });
  assert.deepEqual(dataDirectories.map(fs.existsSync), [true]);
  assert.ok(isRunning(pid) && isRunning(child), "the broker and the forked child must run");
  await pytest.stop("SIGKILL");
  await eventually(nodeClock, "the broker has exited", () => !isRunning(pid));
  assert.deepEqual(dataDirectories.filter(fs.existsSync), []);
}

/** Tests the fixture in `examples/python/conftest.py`, which starts brokers of its own. */
export async function testPytestFixture({ report, scratch }: Context): Promise<void> {
  const project = await copyExample(join(scratch, "project"));
  const test = (name: string, body: () => Promise<void>) => report.test("examples", name, body);
  await test("pytest runs the example as the manual shows it", () => runExample(project));
  await test("parallel tests get their own brokers, without the application's variables", () =>
    runInParallel(project));
  await test("failures show the broker's log, and a stalled broker is killed", () =>
    runFailures(project));
  await test("kill -9 of pytest leaves no broker and no data, although it has forked", () =>
    killPytest(project, []));
  await test("kill -9 of pytest leaves no broker and no data of a pytest-xdist worker", () =>
    killPytest(project, ["-n", "1"]));
}
