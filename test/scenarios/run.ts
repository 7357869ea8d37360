/**
 * `npm run scenarios [-- [names...] [--seeds-max N]]`: applies each known bug to a copy of the source and runs the
 * simulator there until a seed fails. Exits with 1 when a bug is not found.
 */
import { execFile } from "node:child_process";
import process from "node:process";
import { parseArgs } from "node:util";
import { build } from "esbuild";
import { applyScenario, copySource, scenarios, type Copy, type Scenario } from "./patches.ts";

/** Default limit of seeds per bug. */
const SEEDS_MAX = 1000;
/** Seeds per process. The first ones are slow, until the code is compiled. */
const SEEDS_AT_ONCE = 250;
/** Bugs that are searched in parallel. */
const AT_ONCE = 2;
/** Time limit of a process, many times what it needs. */
const PROCESS_MS_MAX = 50 * 60_000;
/** The simulator of a copy as one file, which loads in a fraction of the time of its sources. */
const BUNDLE = "simulator.mjs";
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024;
const NAME_WIDTH = 34;

interface Found {
  readonly seed: number;
  readonly checker: string;
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { "seeds-max": { type: "string", default: String(SEEDS_MAX) } },
});

const write = (text: string): void => {
  process.stdout.write(`${text}\n`);
};

async function bundle({ path }: Copy): Promise<void> {
  await build({
    absWorkingDir: path,
    entryPoints: ["src/simulator/run.ts"],
    outfile: BUNDLE,
    bundle: true,
    platform: "node",
    format: "esm",
    packages: "external",
    logLevel: "silent",
  });
}

/** Runs `count` seeds. Returns the first that fails. */
function runSeeds(
  copy: Copy,
  nodes: number,
  first: number,
  count: number,
): Promise<Found | undefined> {
  const seeds = ["--seed", `${first}`, "--seeds", `${count}`];
  const args = [BUNDLE, "--first", "--nodes", `${nodes}`, ...seeds];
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

/** The first seed that fails with the bug and passes without it. */
async function find(scenario: Scenario, sound: Copy, seedsMax: number): Promise<Found | undefined> {
  const { nodes } = scenario;
  const copy = copySource(sound.path);
  try {
    applyScenario(scenario, copy);
    await bundle(copy);
    for (let first = 1; first <= seedsMax;) {
      const count = Math.min(SEEDS_AT_ONCE, seedsMax - first + 1);
      const found = await runSeeds(copy, nodes, first, count);
      if (found === undefined) first += count;
      else if ((await runSeeds(sound, nodes, found.seed, 1)) === undefined) return found;
      else first = found.seed + 1;
    }
    return undefined;
  } finally {
    copy.remove();
  }
}

/** Prints which seed finds the bug. Returns whether there is one. */
async function judge(scenario: Scenario, sound: Copy, seedsMax: number): Promise<boolean> {
  const name = scenario.name.padEnd(NAME_WIDTH);
  try {
    const found = await find(scenario, sound, seedsMax);
    if (found === undefined) write(`${name} not found in ${seedsMax} seeds  ${scenario.what}`);
    else {
      const { seed, checker } = found;
      write(`${name} ${String(seed).padStart(4)}  ${checker.padEnd(20)} ${scenario.what}`);
    }
    return found !== undefined;
  } catch (thrown) {
    write(`${name} cannot be run: ${thrown instanceof Error ? thrown.message : String(thrown)}`);
    return false;
  }
}

const all = scenarios();
const known = new Set(all.map(({ name }) => name));
const seedsMax = Number(values["seeds-max"]);
const unknown = positionals.filter((name) => !known.has(name));
if (unknown.length > 0 || !Number.isSafeInteger(seedsMax) || seedsMax < 1) {
  write(unknown.length > 0 ? `no such scenario: ${unknown.join(", ")}` : "--seeds-max is a count");
  process.exit(2);
}
const chosen =
  positionals.length === 0 ? all : all.filter(({ name }) => positionals.includes(name));
write(`${"scenario".padEnd(NAME_WIDTH)} seed  ${"found by".padEnd(20)} what it is`);
let passed = 0;
const sound = copySource();
const waiting = chosen.values();
const next = async (): Promise<void> => {
  for (const scenario of waiting) if (await judge(scenario, sound, seedsMax)) passed++;
};
try {
  await bundle(sound);
  await Promise.all(Array.from({ length: AT_ONCE }, next));
} finally {
  sound.remove();
}
write(`${passed} passed, ${chosen.length - passed} failed`);
process.exitCode = passed === chosen.length ? 0 : 1;
