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
import { CLIENT_PROGRAMS, parts, type Packages, type Part } from "./parts.ts";
import {
  hashWorkTree,
  readProgress,
  remainingParts,
  summarize,
  writeProgress,
  type Progress,
} from "./progress.ts";

/** The fixed seeds of the tests are far below. */
const NEW_SEED_MIN = 100_000;
const NEW_SEED_MAX = 1_000_000_000;
const FOLDER = join(root, ".cache", "release-check");
const PROGRESS_FILE = join(FOLDER, "progress.json");
const FAILURE_LINES_SHOWN = 100;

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

/** Installs the programs of a part and runs it. A program that stays missing fails the part. */
async function passes(part: Part, seed: number, logPath: string): Promise<boolean> {
  await using log = await open(logPath, "a");
  const succeeds = async (file: string, args: readonly string[]): Promise<boolean> => {
    const env = { ...process.env, ...part.env };
    const child = spawn(file, args, { cwd: root, env, stdio: ["ignore", log.fd, log.fd] });
    if (part.isSimulated && child.pid !== undefined)
      setPriority(child.pid, constants.priority.PRIORITY_LOW);
    await once(child, "exit");
    return child.exitCode === 0;
  };
  const needs = (packages: Packages | undefined, channel: string): string[] =>
    Object.entries(packages ?? {}).map(([program, name]) => `${program}=${channel}${name}`);
  const programs = [...needs(part.debian, ""), ...needs(part.condaForge, "conda-forge::")];
  if (programs.length > 0 && !(await succeeds("bash", [".ci/install-programs", ...programs])))
    return false;
  const commands = [...(part.commands?.(seed) ?? [])];
  if (part.tests !== undefined)
    commands.push(["test", "--suite", "release", "--seed", `${seed}`, ...part.tests]);
  const results = commands.map((command) =>
    succeeds(process.execPath, ["scripts/run.mjs", ...command]),
  );
  return (await Promise.all(results)).every(Boolean);
}

async function runInOrder(
  chosen: readonly (readonly [string, Part])[],
  progress: Progress,
): Promise<void> {
  for (const [name, part] of chosen) {
    const logPath = join(FOLDER, `${name}-${progress.seed}.log`);
    console.log(`== ${name}: ${part.about}\n   its output goes to ${pathInClone(logPath)}`);
    const [tree, beganMs] = [hashWorkTree(root), performance.now()];
    const isOk = await passes(part, progress.seed, logPath);
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    progress.attempts.push({ part: name, isOk, seconds, tree });
    if (isWhole) writeProgress(PROGRESS_FILE, progress);
    console.log(`== ${name} ${isOk ? "passed" : "FAILED"} after ${seconds} s`);
    if (!isOk)
      console.log(readFileSync(logPath, "utf8").split("\n").slice(-FAILURE_LINES_SHOWN).join("\n"));
  }
}

const progress = chooseRun();
const chosen = await Promise.all(
  remainingParts(progress).map(async (name) => [name, await partNamed(name)] as const),
);
process.env.PATH = [process.env.PATH, join(root, ".cache", "programs", "bin")].join(delimiter);
mkdirSync(FOLDER, { recursive: true });
if (isWhole) writeProgress(PROGRESS_FILE, progress);

const queues = Map.groupBy(chosen, ([, part]) => part.isSimulated);
await Promise.all([...queues.values()].map((queue) => runInOrder(queue, progress)));

const seconds = Math.round(performance.now() / 1000);
console.log(`\n== the release check, with --seed ${progress.seed}: ${seconds} s`);
console.log(summarize(progress, hashWorkTree(root)).join("\n"));
const failed = remainingParts(progress).length;
if (failed > 0 && isWhole) console.log("After a fix, run: npm run release-check -- --continue");
printResult(progress.parts.length - failed, failed);
