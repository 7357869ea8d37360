/**
 * `npm run fuzz -- scenarios`: applies each known bug to a copy of the source and runs the simulator there until a seed fails.
 * Exits with 1 when a bug is not found.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import process from "node:process";
import { rolldown } from "rolldown";
import { readArguments, refuseUsage, wholeNumberOf } from "../../scripts/lib.ts";
import { readHints, saveHint } from "./hints.ts";
import {
  applyScenario,
  copySource,
  scenarios,
  seedsFor,
  type Copy,
  type Scenario,
} from "./patches.ts";
import { search, type Found } from "./search.ts";

/** Default limit of seeds per bug. The rarest bugs have needed thousands. */
const SEEDS_MAX = 10_000;
/** Default number of bugs that are searched in parallel. */
const AT_ONCE = 2;
/** Time limit of a process, many times what it needs. */
const PROCESS_MS_MAX = 50 * 60_000;
/** The simulator of a copy as one file, which loads in a fraction of the time of its sources. */
const BUNDLE = "simulator.mjs";
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;
/** Half of the default, because a stream program keeps the brokers busy. */
const STREAMS_STEPS = 150;
const NAME_WIDTH = 34;

const USAGE = `Put known bugs into a copy of the source; the simulator must find each

Usage
  npm run fuzz -- scenarios [NAME]… [options]

Options
      --seeds-max N  give up after so many seeds (default: ${SEEDS_MAX})
      --at-once N    search for so many bugs in parallel (default: ${AT_ONCE})
      --save-hints   write the seeds that found the bugs to test/scenarios/hints.json
  -h, --help         print this text`;

const { values, positionals } = readArguments(USAGE, {
  "seeds-max": { type: "string", default: String(SEEDS_MAX) },
  "at-once": { type: "string", default: String(AT_ONCE) },
  "save-hints": { type: "boolean", default: false },
});
const seedsMax = wholeNumberOf("--seeds-max", values["seeds-max"], USAGE);
const atOnce = wholeNumberOf("--at-once", values["at-once"], USAGE);
const hints = readHints();
/** Bugs that their first hint did not find. */
let staleHints = 0;

const write = (text: string): void => {
  process.stdout.write(`${text}\n`);
};

async function bundle({ path }: Copy): Promise<void> {
  const input = join(path, "test", "simulator", "run.ts");
  await using built = await rolldown({
    input,
    platform: "node",
    external: /^[^./]/,
    logLevel: "silent",
  });
  await built.write({ file: join(path, BUNDLE), format: "esm", codeSplitting: false });
}

/** Runs `count` seeds. Returns the first that fails. */
function runSeeds(
  copy: Copy,
  { nodes, streams, tiering, needs }: Scenario,
  first: number,
  count: number,
): Promise<Found | undefined> {
  const seeds = ["--seed", `${first}`, "--seeds", `${count}`];
  const parts = count > 1 ? ["--with", needs.join(",")] : [];
  const args = [BUNDLE, "--first", "--nodes", `${nodes}`, ...seeds, ...parts];
  if (streams) args.push("--streams", "--steps", `${STREAMS_STEPS}`);
  if (tiering) args.push("--tiering");
  return new Promise((resolve, reject) => {
    const options = { cwd: copy.path, timeout: PROCESS_MS_MAX, maxBuffer: OUTPUT_BYTES_MAX };
    execFile(process.execPath, args, options, (error, stdout, stderr) => {
      if (error === null) {
        resolve(undefined);
        return;
      }
      const match = /^seed (\d+) fails at step \d+: (.*) \(trace/m.exec(stdout);
      if (match === null) reject(new Error(`the simulator ended without a result: ${stderr}`));
      else resolve({ seed: Number(match[1]), checker: match[2] ?? "" });
    });
  });
}

/** A seed that fails with the bug and passes without it. */
async function find(scenario: Scenario, sound: Copy): Promise<Found | undefined> {
  const copy = copySource(sound.path);
  try {
    applyScenario(scenario, copy);
    await bundle(copy);
    return await search({
      hints: hints[scenario.name] ?? [],
      checkers: scenario.checkers,
      seeds: () => seedsFor(scenario, seedsMax),
      withBug: (first, count) => runSeeds(copy, scenario, first, count),
      passesWithoutBug: async (seed) => (await runSeeds(sound, scenario, seed, 1)) === undefined,
    });
  } finally {
    copy.remove();
  }
}

type Outcome = "passed" | "failed";

/** Prints which seed finds the bug. */
async function judge(scenario: Scenario, sound: Copy): Promise<Outcome> {
  const name = scenario.name.padEnd(NAME_WIDTH);
  try {
    const found = await find(scenario, sound);
    if (found === undefined) {
      write(`${name} not found in ${seedsMax} seeds  ${scenario.what}`);
      return "failed";
    }
    const { seed, checker } = found;
    if (seed !== hints[scenario.name]?.[0]) staleHints++;
    if (values["save-hints"]) saveHint(scenario.name, seed);
    write(`${name} ${String(seed).padStart(4)}  ${checker.padEnd(20)} ${scenario.what}`);
    return "passed";
  } catch (thrown) {
    write(`${name} cannot be run: ${thrown instanceof Error ? thrown.message : String(thrown)}`);
    return "failed";
  }
}

const all = scenarios();
const known = new Set(all.map(({ name }) => name));
const unknown = positionals.filter((name) => !known.has(name));
if (unknown.length > 0) refuseUsage(`no such scenario: ${unknown.join(", ")}`, USAGE);
const chosen =
  positionals.length === 0 ? all : all.filter(({ name }) => positionals.includes(name));
write(`${"scenario".padEnd(NAME_WIDTH)} seed  ${"found by".padEnd(20)} what it is`);
const counts: Record<Outcome, number> = { passed: 0, failed: 0 };
const sound = copySource();
const waiting = chosen.values();
const next = async (): Promise<void> => {
  for (const scenario of waiting) counts[await judge(scenario, sound)]++;
};
try {
  await bundle(sound);
  await Promise.all(Array.from({ length: atOnce }, next));
} finally {
  sound.remove();
}
if (staleHints > 0 && !values["save-hints"]) {
  write(`${staleHints} bugs needed a search; with --save-hints the next run is faster`);
}
write(`${counts.passed} passed, ${counts.failed} failed`);
process.exitCode = counts.failed === 0 ? 0 : 1;
