/**
 * `npm run sim -- --seed N [--seeds N] [--steps N]`: runs seeds through the simulator. For a seed that
 * fails it prints the broken invariant, the settings, the faults, the last events, and the command that
 * repeats the run.
 */
import process from "node:process";
import { parseArgs } from "node:util";
import { nodeClock } from "../platform/node/clock.ts";
import { firstSeedWith } from "./knobs/damage-plan.ts";
import { linesOfPlan } from "./knobs/plan-text.ts";
import { hasParts } from "./knobs/reductions.ts";
import { STEPS, TIERING_STEPS } from "./run-options.ts";
import { shrink } from "./shrink.ts";
import { planFor, runSeed, type RunResult } from "./simulation.ts";

/** Seeds in a row without the parts of `--with`, after which a name must be wrong. */
const SKIPPED_MAX = 20_000;

const USAGE = `Run seeds through the simulator

Usage
  npm run sim -- [options]

Options
      --seed N         the first seed (default: 1)
      --seeds N        the number of seeds (default: 1)
      --nodes N        the nodes of the cluster (default: 1, and 3 with --streams or --tiering)
      --streams        run three instances of a program of moldau/streams instead of other clients
      --tiering        give the cluster a failing bucket, and restore from it at the end
      --unclean        elect replicas that lack records, in a cluster of a fixed size
      --steps N        the length of a run (default: ${STEPS}, and ${TIERING_STEPS} with --tiering)
      --trace          print every event
      --log            print the log of the nodes
      --with PARTS     run only seeds whose plans have these parts; the others do not count
      --without PARTS  leave out these parts of the plan, separated by commas
      --shrink         look for a smaller run that fails in the same way
      --first          stop at the first failure
  -h, --help           print this text`;

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    seeds: { type: "string", default: "1" },
    nodes: { type: "string" },
    streams: { type: "boolean", default: false },
    tiering: { type: "boolean", default: false },
    unclean: { type: "boolean", default: false },
    steps: { type: "string" },
    trace: { type: "boolean", default: false },
    log: { type: "boolean", default: false },
    with: { type: "string", default: "" },
    without: { type: "string", default: "" },
    shrink: { type: "boolean", default: false },
    first: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
if (values.help) {
  process.stdout.write(`${USAGE}\n`);
  process.exit(0);
}

const write = (text: string): void => {
  process.stdout.write(`${text}\n`);
};

function writeSection(title: string, lines: readonly string[]): void {
  write(`  ${title}:`);
  for (const line of lines) write(`    ${line}`);
}

/** The command that repeats a run. */
function commandOf(seed: number, steps: number, without: readonly string[]): string {
  const cluster = nodes > 1 || tiering ? ` --nodes ${nodes}${mode}` : "";
  const parts = without.length === 0 ? "" : ` --without "${without.join(",")}"`;
  return `npm run sim -- --seed ${seed}${cluster} --steps ${steps}${parts}`;
}

function writeFailure(result: RunResult, steps: number, without: readonly string[]): void {
  const { seed, violation, step, hash } = result;
  write(`seed ${seed} fails at step ${step}: ${violation?.checker ?? ""} (trace ${hash})`);
  write(`  ${(violation?.message ?? "").replaceAll("\n", "\n  ")}`);
  const settings = linesOfPlan(planFor(seed, { nodes, streams, tiering, unclean, without })).map(
    ([name, value]) => `${name}: ${value}`,
  );
  writeSection("settings", settings);
  writeSection("faults", result.milestones);
  writeSection("last events", result.recent);
  write(`  repeat it: ${commandOf(seed, steps, without)}`);
}

/** The next `count` seeds that have the needed parts. */
function* seedsToRun(): Generator<number> {
  for (let seed = first, left = count, skipped = 0; left > 0; seed++) {
    if (hasParts(planFor(seed, { nodes, streams, tiering, unclean }), needed)) {
      left--;
      skipped = 0;
      yield seed;
    } else if (++skipped === SKIPPED_MAX) {
      process.stderr.write(`none of ${SKIPPED_MAX} seeds has all of: ${needed.join(", ")}\n`);
      process.exit(2);
    }
  }
}

const count = Number(values.seeds);
const { streams, tiering, unclean } = values;
const steps = Number(values.steps ?? (tiering ? TIERING_STEPS : STEPS));
const mode = `${streams ? " --streams" : ""}${tiering ? " --tiering" : ""}${unclean ? " --unclean" : ""}`;
const nodes = Number(values.nodes ?? (mode === "" ? 1 : 3));
if ([streams, tiering, unclean].filter(Boolean).length > 1) {
  process.stderr.write("choose one of --streams, --tiering and --unclean\n");
  process.exit(2);
}
if (mode !== "" && nodes < 3 && !(tiering && nodes === 1)) {
  process.stderr.write(`${mode.trim()} needs at least three nodes${tiering ? ", or one" : ""}\n`);
  process.exit(2);
}
const without = values.without === "" ? [] : values.without.split(",");
const needed = values.with === "" ? [] : values.with.split(",");
const first = Number(values.seed ?? firstSeedWith(needed));
const startedMs = nodeClock.monotonicMs();
let last = first;
let passed = 0;
let failed = 0;
let virtualMs = 0;
let events = 0;
const reached = new Map<string, number>();
for (const seed of seedsToRun()) {
  const result = await runSeed(seed, {
    steps,
    nodes,
    streams,
    tiering,
    unclean,
    without,
    ...(values.log ? { log: (text: string) => void process.stdout.write(text) } : {}),
    hasStacks: count === 1,
    ...(values.trace ? { watch: write } : {}),
  });
  last = seed;
  virtualMs += result.virtualMs;
  events += result.events;
  for (const [what, times] of result.reached) reached.set(what, (reached.get(what) ?? 0) + times);
  if (result.violation === undefined) {
    passed++;
    if (count > 1) continue;
    write(`seed ${seed}: ${result.incarnations} processes, trace ${result.hash}`);
    if (nodes > 1) writeSection("faults and what followed", result.milestones);
    continue;
  }
  failed++;
  if (values.shrink) {
    const smaller = await shrink(
      result,
      { steps, nodes, streams, tiering, unclean, without },
      write,
    );
    writeFailure(smaller.result, smaller.steps, smaller.without);
  } else {
    writeFailure(result, steps, without);
    write(`  shrink it: ${commandOf(seed, steps, without)} --shrink`);
  }
  if (values.first) break;
}
const seconds = (nodeClock.monotonicMs() - startedMs) / 1000;
write(
  `${Math.round(virtualMs / 1000)} s simulated in ${seconds.toFixed(1)} s, ${events} events, ${steps} steps a seed, up to seed ${last}`,
);
write(`reached: ${[...reached].map(([what, times]) => `${times} ${what}`).join(", ")}`);
write(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
