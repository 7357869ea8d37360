// Runs every npm script. Plain JavaScript for any Node from 18 on: it installs the pinned Node and the dependencies if
// they are missing, then starts the script with that Node.
import { spawn } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { constants } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { cachedBundle, keepWhileRunning, makeCachedBundle } from "./setup/cached-bundle.mjs";
import { chooseNode, fail, root, setUp } from "./setup/set-up.mjs";
import { swallowedFlagMessage } from "./setup/swallowed-flags.mjs";

/** How often to check that npm is still running. */
const PARENT_CHECK_MS = 250;

/**
 * The file of each command. `bundled`: runs as a bundle, and needs no development tools;
 * `startsBundle`: its nodes and commands run the bundle, unless `MOLDAU_BIN` names another Moldau.
 * @type {Record<string, { file: string, before?: string[], bundled?: boolean, fromSource?: boolean, startsBundle?: boolean }>}
 */
const commands = {
  start: { file: "src/tools/cli/bin.ts", before: ["start"], bundled: true },
  moldau: { file: "src/tools/cli/bin.ts", bundled: true },
  test: { file: "scripts/test-runner/test.ts", startsBundle: true },
  check: { file: "scripts/checks/check.ts" },
  lint: { file: "scripts/checks/check.ts", before: ["--only", "lint"] },
  typecheck: { file: "scripts/checks/check.ts", before: ["--only", "types"] },
  mutate: { file: "scripts/mutation/mutate.ts", startsBundle: true },
  "release-check": { file: "scripts/release/release-check.ts", startsBundle: true },
  hunt: { file: "scripts/hunt/hunt.ts" },
  golden: { file: "scripts/checks/golden.ts" },
  "kafka-fixtures": { file: "test/kafka-fixtures/run.ts", startsBundle: true },
  interop: { file: "test/interop/run.ts", startsBundle: true },
  bench: { file: "bench/run.ts" },
  sim: { file: "test/simulator/run.ts" },
  week: { file: "test/backup/week/run.ts" },
  moves: { file: "test/moves/run.ts" },
  liveness: { file: "test/liveness/run.ts" },
  soak: { file: "test/real-time/client/soak.ts" },
  "soak-cluster": { file: "test/real-time/soak/run.ts", startsBundle: true },
  chaos: { file: "test/chaos/run.ts", startsBundle: true },
  "stream-store": { file: "examples/stream-store/run.ts", fromSource: true, startsBundle: true },
  "outbox-shop": { file: "examples/outbox-shop/run.ts", fromSource: true },
  nexmark: { file: "examples/nexmark/run.ts", fromSource: true },
  "streams-sql": { file: "test/streams/sql/run.ts" },
  scenarios: { file: "test/scenarios/run.ts" },
  screenshots: { file: "scripts/docs/screenshots.ts" },
  format: { file: "scripts/checks/format.ts" },
  build: { file: "scripts/build/build.ts" },
  package: { file: "scripts/release/package.ts" },
  docs: { file: "scripts/docs/docs.ts" },
  site: { file: "scripts/site/site.ts" },
};

/**
 * The npm scripts that stand for several commands, as in `npm run fuzz -- sim`. Other scripts start such a command by
 * its name alone.
 * @type {Record<string, Record<string, string>>}
 */
const groups = {
  fuzz: {
    sim: "run nodes under simulated faults",
    liveness: "keep one fault for ever, and check that a service resumes",
    week: "make an operator's mistakes, and check that the advised restores undo them",
    moves: "add, remove and replace simulated nodes with interrupted commands",
    "streams-sql": "compare generated stream programs with SQL",
    chaos: "kill real nodes or damage their files while clients work",
    soak: "watch the client's memory over a long run",
    "soak-cluster": "watch three real nodes over a long run",
    scenarios: "plant known bugs, which the simulator must find",
    hunt: "run the generators in turn with new seeds",
  },
  task: {
    interop: "run the tests with other clients and with Apache Kafka",
    mutate: "measure whether the tests notice small changes to the source",
    "release-check": "run the checks that a release needs besides .ci/run",
    "kafka-fixtures": "make the fixtures that come from Apache Kafka again",
    golden: "check the codecs against messages that Kafka's serializers wrote",
    screenshots: "take the pictures of the manual",
  },
};

/** Exits with the list of the group's commands unless `name` is one of them. */
function checkMember(group, name = "--help") {
  if (Object.hasOwn(groups[group], name)) return;
  const rows = Object.entries(groups[group]).map(
    ([member, about]) => `  ${member.padEnd(16)}${about}`,
  );
  const usage = `Usage\n  npm run ${group} -- NAME [options]\n\nNames\n${rows.join("\n")}`;
  if (name !== "--help" && name !== "-h") fail(`${group} has no command "${name}"\n\n${usage}`, 2);
  console.log(usage);
  process.exit(0);
}

/** Runs a program in this process, which saves the start and the memory of a second one. */
async function runHere(file, args) {
  process.argv = [process.execPath, file, ...args];
  whenNpmIsGone(() => process.kill(process.pid, "SIGTERM"));
  await import(pathToFileURL(file).href);
}

function runBeside(node, args) {
  // Windows calls this variable Path, and only `process.env` itself ignores letter case.
  process.env.PATH = `${dirname(node)}${delimiter}${process.env.PATH ?? ""}`;
  const child = spawn(node, args, {
    stdio: "inherit",
    env: {
      // Keeps the compiled sources, types stripped. Without it each test file spends a second of the processor on them.
      NODE_COMPILE_CACHE: join(root, ".cache", "compiled"),
      ...process.env,
    },
  });
  // A terminal sends Ctrl-C to all processes in the foreground, so the child has it already.
  process.on("SIGINT", () => {
    if (!process.stdin.isTTY) child.kill("SIGINT");
  });
  for (const signal of ["SIGTERM", "SIGHUP"]) {
    process.on(signal, () => child.kill(signal));
  }
  whenNpmIsGone(() => child.kill("SIGTERM"));
  child.on("error", (error) => fail(`cannot run ${node}: ${error.message}`));
  child.on("exit", (code, signal) => process.exit(code ?? 128 + (constants.signals[signal] ?? 1)));
}

/** npm ends the shell between itself and this process, and the shell does not pass the signal on. */
function whenNpmIsGone(end) {
  if (process.env.npm_lifecycle_event === undefined || process.platform === "win32") return;
  const parent = process.ppid;
  const watch = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(watch);
    end();
  }, PARENT_CHECK_MS);
  watch.unref();
}

const words = process.argv.slice(2);
if (Object.hasOwn(groups, words[0])) {
  const group = words.shift();
  checkMember(group, words[0]);
}
const [name = "", ...rest] = words;
const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
if (command === undefined) {
  fail(`no such script "${name}"; there are ${Object.keys(commands).join(", ")}.`, 2);
}
const swallowed = command.bundled ? swallowedFlagMessage(name, process.env) : undefined;
if (swallowed !== undefined) fail(swallowed, 2);
const source = join(root, command.file);
if (!existsSync(source)) fail(`"${name}" has nothing to run: ${command.file} is missing.`);
await setUp(command.bundled ? "running" : "developing");
const node = chooseNode();
const args = [...(command.before ?? []), ...rest];
let bundle;
if (command.bundled || command.startsBundle) {
  bundle = cachedBundle() ?? (await makeCachedBundle(node));
}
if (command.startsBundle && bundle !== undefined) {
  process.env.MOLDAU_BIN ??= bundle;
  keepWhileRunning(bundle);
}
const file = command.bundled ? (bundle ?? source) : source;
if (file === bundle) keepWhileRunning(bundle);
if (file === bundle && realpathSync(node) === process.execPath) await runHere(file, args);
else if (command.fromSource) {
  const hooks = pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href;
  runBeside(node, ["--import", hooks, file, ...args]);
} else runBeside(node, [file, ...args]);
