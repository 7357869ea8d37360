/**
 * `npm run fuzz -- sim --seed N [--seeds N] [--steps N]`: runs seeds through the simulator. For a seed that
 * fails it prints the broken invariant, the settings, the faults and the last events.
 */
import { firstSeedWith } from "./knobs/damage-plan.ts";
import { linesOfPlan } from "./knobs/plan-text.ts";
import { hasParts } from "./knobs/reductions.ts";
import { STEPS, TIERING_STEPS, type RunOptions } from "./run-options.ts";
import { flagsOf, print, runSeeds, type Given, type SeedResult } from "./seed-runner.ts";
import { shrink } from "./shrink.ts";
import { planFor, runSeed, type RunResult } from "./simulation.ts";

/** Seeds in a row without the parts of `--with`, after which a name must be wrong. */
const SKIPPED_MAX = 20_000;

/** The options that decide what happens in a run. */
const RUN_OPTIONS = {
  nodes: { about: "the number of nodes (default: 1, and 3 with the next three)", value: "N" },
  streams: { about: "run three instances of a stream program instead of other clients" },
  tiering: { about: "give the cluster a failing bucket, and restore from it at the end" },
  unclean: { about: "elect replicas that lack records, in a cluster of a fixed size" },
  steps: {
    about: `the length of a run (default: ${STEPS}, and ${TIERING_STEPS} with --tiering)`,
    value: "N",
  },
  without: { about: "leave out these parts of the plan", value: "LIST" },
} as const;

type Chosen = Given<typeof RUN_OPTIONS>;
type Run = Chosen & Required<Pick<RunOptions, "nodes" | "steps" | "without">>;

const modesOf = (given: Chosen): string[] =>
  (["streams", "tiering", "unclean"] as const).filter((mode) => given[mode]);

function runOf(given: Chosen): Run {
  return {
    ...Object.fromEntries(modesOf(given).map((mode) => [mode, true])),
    nodes: given.nodes ?? (modesOf(given).length === 0 ? 1 : 3),
    steps: given.steps ?? (given.tiering ? TIERING_STEPS : STEPS),
    without: given.without ?? [],
  };
}

const section = (title: string, lines: readonly string[]): string[] => [
  `${title}:`,
  ...lines.map((line) => `  ${line}`),
];

function describeFailure(result: RunResult, run: Run): SeedResult {
  const { seed, violation, step, hash } = result;
  const settings = linesOfPlan(planFor(seed, run)).map(([name, value]) => `${name}: ${value}`);
  return {
    failure: `at step ${step}: ${violation?.checker ?? ""} (trace ${hash})`,
    details: [
      violation?.message ?? "",
      ...section("settings", settings),
      ...section("faults", result.milestones),
      ...section("last events", result.recent),
    ],
    flags: flagsOf(RUN_OPTIONS, run),
  };
}

await runSeeds({
  script: "sim",
  about: "Run seeds through the simulator",
  options: {
    ...RUN_OPTIONS,
    with: { about: "count and run only seeds whose plans have these parts", value: "LIST" },
    trace: { about: "print every event" },
    log: { about: "print the log of the nodes" },
    shrink: { about: "look for a smaller run that fails in the same way" },
  },
  check(given) {
    const [mode, ...others] = modesOf(given);
    const { nodes, tiering } = runOf(given);
    if (others.length > 0) throw new Error("choose one of --streams, --tiering and --unclean");
    if (mode !== undefined && nodes < 3 && !(tiering && nodes === 1))
      throw new Error(`--${mode} needs at least three nodes${tiering ? ", or one" : ""}`);
  },
  *seeds(given, first) {
    const needed = given.with ?? [];
    const whole = { ...runOf(given), without: [] };
    for (let seed = first ?? firstSeedWith(needed), skipped = 0; skipped < SKIPPED_MAX; seed++) {
      skipped = hasParts(planFor(seed, whole), needed) ? 0 : skipped + 1;
      if (skipped === 0) yield seed;
    }
    throw new Error(`none of ${SKIPPED_MAX} seeds has all of: ${needed.join(", ")}`);
  },
  async play(seed, given) {
    const run = runOf(given);
    const result = await runSeed(seed, {
      ...run,
      ...(given.log && { log: print }),
      ...(given.trace && { watch: print }),
      hasStacks: (given.seeds ?? 1) === 1,
    });
    const { virtualMs, reached } = result;
    if (result.violation === undefined) {
      const details = [
        `seed ${seed}: ${result.incarnations} processes, ${result.events} events, trace ${result.hash}`,
        ...(run.nodes > 1 ? section("faults and what followed", result.milestones) : []),
      ];
      return { failure: undefined, details, virtualMs, reached };
    }
    if (!given.shrink) return { ...describeFailure(result, run), virtualMs, reached };
    const { result: smaller, steps, without } = await shrink(result, run, print);
    return { ...describeFailure(smaller, { ...run, steps, without }), virtualMs, reached };
  },
});
