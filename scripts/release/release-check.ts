/** `npm run task -- release-check [PART…]`: the gate of a release. It runs everything that is too slow for `.ci/run`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { parts as interopParts } from "../../test/interop/parts.ts";
import { findBlock, readPages } from "../docs/marked-blocks.ts";
import { pathInClone, printResult, readArguments, refuseUsage, root } from "../lib.ts";
import { testFiles } from "../test-runner/suites.ts";
import { inParallel } from "../test-runner/test-process.ts";
import { Inputs } from "./inputs.ts";
import {
  CLIENT_PROGRAMS,
  partOfTest,
  parts,
  phasesOf,
  type Command,
  type NamedPart,
  type Packages,
  type Part,
} from "./parts.ts";
import {
  appendAttempt,
  hashCode,
  hasPassed,
  listWorkTree,
  readAttempts,
  readBlockNames,
  summarize,
  type Attempt,
} from "./progress.ts";

const FOLDER = join(root, ".cache", "release-check");
const ATTEMPTS_FILE = join(FOLDER, "attempts.jsonl");
const FAILURE_LINES_SHOWN = 100;

const USAGE = `Run the checks that a release needs besides .ci/run

Usage
  npm run task -- release-check [PART]… [options]

Without PARTs it runs the parts that have not passed since a file that they use has changed, and packs the packages.

Parts
${[...parts].map(([name, { about }]) => `  ${name.padEnd(13)} ${about}`).join("\n")}

The name of a part of the interop suite runs that part alone; "npm run task -- interop --list" prints them.

Options
      --status  run nothing, and print which parts have passed on this code
  -h, --help    print this text`;

const { positionals, values } = readArguments(USAGE, {
  status: { type: "boolean", default: false },
});

function partNamed(name: string): Part {
  const own = parts.get(name);
  if (own !== undefined) return own;
  const { about } =
    interopParts.find((part) => part.name === name) ??
    refuseUsage(`there is no part ${name}`, USAGE);
  return { about, commands: [["interop", name]], reads: /./, debian: CLIENT_PROGRAMS };
}

const logPathOf = (name: string): string => join(FOLDER, `${name}.log`);
const blocksPathOf = (name: string): string => join(FOLDER, `${name}.blocks`);

async function succeeds(
  [name, part]: NamedPart,
  file: string,
  args: readonly string[],
): Promise<boolean> {
  await using log = await open(logPathOf(name), "a");
  const env = { ...process.env, ...part.env, MOLDAU_READ_BLOCKS: blocksPathOf(name) };
  const child = spawn(file, args, { cwd: root, env, stdio: ["ignore", log.fd, log.fd] });
  await once(child, "exit");
  return child.exitCode === 0;
}

function runScript(named: NamedPart, command: Command): Promise<boolean> {
  return succeeds(named, process.execPath, ["scripts/run.mjs", ...command]);
}

const finishedPreparations = new Set<Command>();

/** Installs the programs of a part, and runs its preparation. */
async function prepare(named: NamedPart): Promise<boolean> {
  const [name, { debian, condaForge, preparation }] = named;
  rmSync(logPathOf(name), { force: true });
  const needs = (packages: Packages | undefined, channel: string): string[] =>
    Object.entries(packages ?? {}).map(([program, source]) => `${program}=${channel}${source}`);
  const programs = [...needs(debian, ""), ...needs(condaForge, "conda-forge::")];
  if (
    programs.length > 0 &&
    !(await succeeds(named, "bash", [".ci/install-programs", ...programs]))
  )
    return false;
  if (preparation === undefined || finishedPreparations.has(preparation)) return true;
  const isOk = await runScript(named, preparation);
  if (isOk) finishedPreparations.add(preparation);
  return isOk;
}

async function runCommands(named: NamedPart): Promise<boolean> {
  const [name, part] = named;
  const commands = [...(part.commands ?? [])];
  if (part.interopGroup !== undefined) commands.push(["interop", "--group", part.interopGroup]);
  if (part.repeatedTests !== undefined) commands.push(["test", part.repeatedTests]);
  if (part.tests !== undefined)
    commands.push(["test", ...testFiles().filter((file) => partOfTest(file) === name)]);
  return (await Promise.all(commands.map((command) => runScript(named, command)))).every(Boolean);
}

/** Reads the clone as it is now. The result gives the hash of all that can change the result of a part. */
function readCode(): (named: NamedPart) => string {
  const [files, pages] = [listWorkTree(root), readPages()];
  const inputs = new Inputs(files.map(({ path }) => path));
  const used = new Map(chosen.map(([name, part]) => [name, inputs.of(name, part)]));
  return ([name, part]) => {
    // The programs to install depend on the machine.
    const { about: _about, debian: _debian, condaForge: _condaForge, ...job } = part;
    return hashCode(
      job,
      files.filter(({ path }) => used.get(name)?.has(path)),
      readBlockNames(blocksPathOf(name)).map((block) => findBlock(block, pages)),
    );
  };
}

function record(attempt: Attempt): void {
  const { part, isOk, seconds } = attempt;
  appendAttempt(ATTEMPTS_FILE, attempt);
  console.log(`== ${part} ${isOk ? "passed" : "FAILED"} after ${seconds} s`);
  if (isOk) return;
  console.log(
    readFileSync(logPathOf(part), "utf8").split("\n").slice(-FAILURE_LINES_SHOWN).join("\n"),
  );
}

async function runInOrder(queue: Iterable<NamedPart>): Promise<void> {
  for (const named of queue) {
    const [name, { about }] = named;
    console.log(`== ${name}: ${about}\n   its output goes to ${pathInClone(logPathOf(name))}`);
    const beganMs = performance.now();
    const isOk = await runCommands(named);
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    // The bundle and the packed files are from the start. A part that has seen two versions vouches for neither.
    const code = codeAtStart(named);
    record({ part: name, isOk, seconds, code: readCode()(named) === code ? code : "changed" });
  }
}

/** Preparations change the machine and the clone, so they come before all tests that could notice it. */
async function runAll(all: readonly NamedPart[]): Promise<void> {
  const prepared: NamedPart[] = [];
  for (const named of all) {
    if (await prepare(named)) prepared.push(named);
    else record({ part: named[0], isOk: false, seconds: 0, code: codeAtStart(named) });
  }
  for (const { atOnce, members } of phasesOf(prepared))
    await inParallel(atOnce, members, runInOrder);
}

const names = positionals.length > 0 ? [...new Set(positionals)] : [...parts.keys()];
const chosen = names.map((name): NamedPart => [name, partNamed(name)]);

const codeAtStart = readCode();

function remainingParts(codeOf: (named: NamedPart) => string): NamedPart[] {
  const attempts = readAttempts(ATTEMPTS_FILE);
  return chosen.filter((named) => !hasPassed(attempts, named[0], codeOf(named)));
}

process.env.PATH = [process.env.PATH, join(root, ".cache", "programs", "bin")].join(delimiter);
mkdirSync(FOLDER, { recursive: true });
if (!values.status) {
  const due = positionals.length > 0 ? chosen : remainingParts(codeAtStart);
  // The packed files in .cache may be missing, or from another tree.
  await runAll(chosen.filter((named) => due.includes(named) || named[0] === "pack"));
}

const codeOf = values.status ? codeAtStart : readCode();
const codes = new Map(chosen.map((named) => [named[0], codeOf(named)]));
console.log(`\n== the release check, after ${Math.round(performance.now() / 1000)} s`);
console.log(summarize(readAttempts(ATTEMPTS_FILE), codes).join("\n"));
const remaining = remainingParts(codeOf).length;
printResult(names.length - remaining, remaining);
