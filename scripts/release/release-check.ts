/** `npm run release-check [-- PART…]`: everything that is too slow for `.ci/run`, and seeds that no run has had. */
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { constants, setPriority } from "node:os";
import { delimiter, join } from "node:path";
import {
  pathInClone,
  printResult,
  readArguments,
  refuseUsage,
  root,
  wholeNumberOf,
} from "../lib.ts";
import { inParallel } from "../test-runner/test-process.ts";
import { CLIENT_PROGRAMS, parts, type Command, type Packages, type Part } from "./parts.ts";
import {
  hashWorkTree,
  readProgress,
  remainingParts,
  summarize,
  writeProgress,
  type Attempt,
  type Progress,
} from "./progress.ts";

/** The fixed seeds of the tests are far below. */
const NEW_SEED_MIN = 100_000;
const NEW_SEED_MAX = 1_000_000_000;
const FOLDER = join(root, ".cache", "release-check");
const PROGRESS_FILE = join(FOLDER, "progress.json");
const FAILURE_LINES_SHOWN = 100;
/** Most parts wait much of their time, so one alone would leave the cores idle. */
const PARTS_AT_ONCE = 2;
const SECONDS_MAX = 3600;

type Named = readonly [name: string, part: Part];

const USAGE = `Run the checks that a release needs besides .ci/run

Usage
  npm run release-check [-- [PART]… [options]]

Parts (default: all)
${[...parts].map(([name, { about }]) => `  ${name.padEnd(11)} ${about}`).join("\n")}

The name of a part of the interop suite runs that part alone; "npm run interop -- --list" prints them.

Options
      --seed N    repeat a run with its seed (default: a new one)
      --continue  run the parts that the last whole run has not passed, with its seed
  -h, --help      print this text`;

const { positionals, values } = readArguments(USAGE, {
  seed: { type: "string" },
  continue: { type: "boolean", default: false },
});
const isWhole = positionals.length === 0;

function chooseRun(): Progress {
  if (values.continue) {
    if (!isWhole || values.seed !== undefined)
      refuseUsage("--continue takes no parts and no seed", USAGE);
    const last = readProgress(PROGRESS_FILE) ?? refuseUsage("there is no run to continue", USAGE);
    return { ...last, parts: [...parts.keys()] };
  }
  const seed = values.seed ?? String(randomInt(NEW_SEED_MIN, NEW_SEED_MAX));
  return {
    seed: wholeNumberOf("--seed", seed, USAGE),
    parts: [...new Set(isWhole ? parts.keys() : positionals)],
    attempts: [],
  };
}

async function partNamed(name: string): Promise<Part> {
  const own = parts.get(name);
  if (own !== undefined) return own;
  const interop = await import("../../test/interop/parts.ts");
  const { about } =
    interop.parts.find((part) => part.name === name) ??
    refuseUsage(`there is no part ${name}`, USAGE);
  return { about, commands: () => [["interop", name]], debian: CLIENT_PROGRAMS };
}

const logPathOf = (name: string): string => join(FOLDER, `${name}-${progress.seed}.log`);

async function succeeds(
  [name, part]: Named,
  file: string,
  args: readonly string[],
): Promise<boolean> {
  await using log = await open(logPathOf(name), "a");
  const env = { ...process.env, ...part.env };
  const child = spawn(file, args, { cwd: root, env, stdio: ["ignore", log.fd, log.fd] });
  if (part.turn === "background" && child.pid !== undefined)
    setPriority(child.pid, constants.priority.PRIORITY_LOW);
  await once(child, "exit");
  return child.exitCode === 0;
}

function runScript(named: Named, command: Command): Promise<boolean> {
  return succeeds(named, process.execPath, ["scripts/run.mjs", ...command]);
}

/** Installs the programs of a part, and runs its preparation. */
async function prepare(named: Named): Promise<boolean> {
  const [, { debian, condaForge, preparation }] = named;
  const needs = (packages: Packages | undefined, channel: string): string[] =>
    Object.entries(packages ?? {}).map(([program, name]) => `${program}=${channel}${name}`);
  const programs = [...needs(debian, ""), ...needs(condaForge, "conda-forge::")];
  if (
    programs.length > 0 &&
    !(await succeeds(named, "bash", [".ci/install-programs", ...programs]))
  )
    return false;
  return preparation === undefined || runScript(named, preparation);
}

async function runCommands(named: Named): Promise<boolean> {
  const [, part] = named;
  const commands = [...(part.commands?.(progress.seed) ?? [])];
  if (part.tests !== undefined)
    commands.push(["test", "--suite", "release", "--seed", `${progress.seed}`, ...part.tests]);
  return (await Promise.all(commands.map((command) => runScript(named, command)))).every(Boolean);
}

function record(attempt: Attempt): void {
  const { part, isOk, seconds } = attempt;
  progress.attempts.push(attempt);
  if (isWhole) writeProgress(PROGRESS_FILE, progress);
  console.log(`== ${part} ${isOk ? "passed" : "FAILED"} after ${seconds} s`);
  if (isOk) return;
  console.log(
    readFileSync(logPathOf(part), "utf8").split("\n").slice(-FAILURE_LINES_SHOWN).join("\n"),
  );
}

async function runInOrder(queue: Iterable<Named>): Promise<void> {
  for (const named of queue) {
    const [name, { about }] = named;
    console.log(`== ${name}: ${about}\n   its output goes to ${pathInClone(logPathOf(name))}`);
    const [tree, beganMs] = [hashWorkTree(root), performance.now()];
    const isOk = await runCommands(named);
    record({ part: name, isOk, seconds: Math.round((performance.now() - beganMs) / 1000), tree });
  }
}

/** Preparations change the machine and the clone, so they come before all tests that could notice it. */
async function runAll(all: readonly Named[]): Promise<void> {
  const prepared: Named[] = [];
  for (const named of all) {
    if (await prepare(named)) prepared.push(named);
    else record({ part: named[0], isOk: false, seconds: 0, tree: hashWorkTree(root) });
  }
  const withTurn = (wanted: Part["turn"]): Named[] =>
    prepared.filter(([, { turn }]) => turn === wanted);
  await Promise.all([
    runInOrder(withTurn("alone")).then(() =>
      inParallel(PARTS_AT_ONCE, withTurn(undefined), runInOrder),
    ),
    inParallel(PARTS_AT_ONCE, withTurn("background"), runInOrder),
  ]);
}

const progress = chooseRun();
const chosen = await Promise.all(
  remainingParts(progress).map(async (name) => [name, await partNamed(name)] as const),
);
process.env.PATH = [process.env.PATH, join(root, ".cache", "programs", "bin")].join(delimiter);
mkdirSync(FOLDER, { recursive: true });
if (isWhole) writeProgress(PROGRESS_FILE, progress);

await runAll(chosen);

const seconds = Math.round(performance.now() / 1000);
console.log(`\n== the release check, with --seed ${progress.seed}: ${seconds} s`);
console.log(summarize(progress, hashWorkTree(root)).join("\n"));
if (seconds > SECONDS_MAX) console.log(`warning: the run took more than its ${SECONDS_MAX} s`);
const failed = remainingParts(progress).length;
if (failed > 0 && isWhole) console.log("After a fix, run: npm run release-check -- --continue");
printResult(progress.parts.length - failed, failed);
