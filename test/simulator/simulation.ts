import { ClusterRun } from "./cluster-run.ts";
import { OnlyNodeRun } from "./damage/only-node-run.ts";
import type { Violation } from "./history/history.ts";
import {
  planClusterOf,
  planStreamsClusterOf,
  planTieredClusterOf,
  type ClusterPlan,
} from "./knobs/cluster-plan.ts";
import { withDamage } from "./knobs/damage-plan.ts";
import { linesOfPlan } from "./knobs/plan-text.ts";
import { withFlushesOfSingleNode } from "./knobs/flush-plan.ts";
import { reduced } from "./knobs/reductions.ts";
import { planOf, type SeedPlan } from "./knobs/seed-plan.ts";
import { planUncleanOf } from "./knobs/unclean-plan.ts";
import { NodeRun } from "./node-run.ts";
import type { RunOptions } from "./run-options.ts";
import { SimWorld } from "../../src/common/platform/simulated/platform.ts";
import { SimTrace } from "../../src/common/platform/simulated/trace.ts";
import { UncleanRun } from "./unclean/unclean-run.ts";

const RECENT_EVENTS = 40;

/** The result of a run. */
export interface RunResult {
  readonly seed: number;
  readonly violation: Violation | undefined;
  readonly step: number;
  /** The hash of all events. */
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
  /** Number of node processes. */
  readonly incarnations: number;
  /** How often the run reached each of the states that {@link SimTrace.reached} counts. */
  readonly reached: ReadonlyMap<string, number>;
  /** Settings, faults, starts and ends, as lines. */
  readonly milestones: readonly string[];
  /** The last events, as lines. */
  readonly recent: readonly string[];
}

/** The plan of a seed, without the parts that the options name. */
export function planFor(
  seed: number,
  { nodes = 1, streams = false, tiering = false, unclean = false, without = [] }: RunOptions,
): SeedPlan | ClusterPlan {
  if (unclean) return reduced(planUncleanOf(seed), without);
  if (tiering) return reduced(withDamage(planTieredClusterOf(seed, nodes)), without);
  if (streams) return reduced(withDamage(planStreamsClusterOf(seed, nodes)), without);
  const plan = withDamage(nodes > 1 ? planClusterOf(seed, nodes) : planOf(seed));
  return reduced(withFlushesOfSingleNode(plan), without);
}

function runOf(
  world: SimWorld,
  plan: SeedPlan | ClusterPlan,
  options: RunOptions,
): ClusterRun | NodeRun | OnlyNodeRun | UncleanRun {
  if (plan.unclean !== undefined) return new UncleanRun(world, plan, options);
  if (plan.hasDamage && plan.nodeCount === 1) return new OnlyNodeRun(world, plan, options);
  return "clusterFaults" in plan
    ? new ClusterRun(world, plan, options)
    : new NodeRun(world, plan, options);
}

/** Runs one seed: a cluster, its clients and its faults, with all checkers. */
export async function runSeed(seed: number, options: RunOptions = {}): Promise<RunResult> {
  const trace = new SimTrace({
    recentMax: RECENT_EVENTS,
    ...(options.watch === undefined ? {} : { watch: options.watch }),
  });
  const plan = planFor(seed, options);
  const world = new SimWorld({
    seed,
    trace,
    regionBytesMin: plan.regionBytesMin,
    network: {
      delayMs: [0.05, plan.networkDelayMsMax],
      resetProbability: plan.resetProbability,
      // Nodes exchange much more than one client with one node, and each piece is an event.
      ...(plan.nodeCount > 1 ? { splitProbability: 0.03 } : {}),
    },
  });
  for (const [name, value] of linesOfPlan(plan)) trace.note("setting", name, value);
  const run = runOf(world, plan, options);
  const { stackTraceLimit } = Error;
  if (options.hasStacks !== true) Error.stackTraceLimit = 0;
  try {
    await run.play();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
  const { history, steps, cluster } = run.scene;
  return {
    seed,
    violation: history.violation,
    step: steps,
    hash: trace.hash(),
    events: trace.events,
    virtualMs: world.clock.monotonicMs(),
    incarnations: cluster.incarnation,
    reached: trace.counts,
    milestones: trace.milestones(),
    recent: trace.recent(),
  };
}
