/** How far a job has come, and why it waits. */
import { smallest } from "../../../../common/core/lists.ts";
import { bytesText } from "../../../../common/core/quantity-text.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { brokersText } from "../../../admin/health/health-check.ts";
import { largestBytes, writableBytes } from "../plan/draft.ts";
import type { ObservedPartition } from "../plan/plan-types.ts";
import { FOLLOWER_RATE, LOG_DIRS_RATE } from "../throttles/throttle-list.ts";
import { replicasOn } from "./decide-job.ts";
import type { Job, PartitionStep } from "./job.ts";
import { brokerOf, unrepairableOn, type BrokerState, type Observation } from "./observation.ts";
import type { StepResult } from "./step-ledger.ts";

/** The progress of one partition. */
export interface Copy {
  readonly isDone: boolean;
  readonly copiedBytes: number;
  /** Null if unknown. */
  readonly totalBytes: number | null;
}

export function copiesOf(observed: Observation, job: Job, results: readonly StepResult[]): Copy[] {
  if (job.kind === "nodes" && job.joining !== undefined && job.joining.id === job.leaving) {
    const { id } = job.joining;
    return replicasOn(observed, id).map((state) => ({
      ...copyTo(state, [id], false),
      isDone: state.isr.includes(id),
    }));
  }
  return results.flatMap(({ step, state }): Copy | [] => {
    if (step.kind !== "move" && step.kind !== "log-dir") return [];
    if (state === "done")
      return { isDone: true, copiedBytes: step.copyBytes ?? 0, totalBytes: step.copyBytes };
    const partition = observed.partitionsByName.get(nameOfPartition(step));
    if (state !== "running" || partition === undefined) return [];
    return step.kind === "move"
      ? copyTo(partition, partition.adding, false)
      : copyTo(partition, [step.brokerId], true);
  });
}

function copyTo(
  { logs, leader }: ObservedPartition,
  brokers: readonly number[],
  isFuture: boolean,
): Copy {
  const copies = logs.filter((log) => brokers.includes(log.brokerId) && log.isFuture === isFuture);
  const isKnown = logs.some(({ brokerId }) => brokerId === leader);
  return {
    isDone: false,
    copiedBytes: copies.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    totalBytes: isKnown ? largestBytes(logs) * brokers.length : null,
  };
}

/** Says why steps are still running. A reason that needs the operator comes first. */
export function waitReason(observed: Observation, running: readonly PartitionStep[]): string {
  const copying = new Set<number>();
  const rates = new Set<number>();
  for (const step of running) {
    const name = nameOfPartition(step);
    const partition = observed.partitionsByName.get(name);
    if (partition === undefined || step.kind === "elect") continue;
    if (partition.leader === null) return `${name} has no leader; see moldau cluster health`;
    if (unrepairableOn(observed, partition.leader).includes(name))
      return `${name} is damaged on broker ${partition.leader}; see moldau cluster health`;
    const { adding, removing, isr } = partition;
    const shrinks = adding.length < removing.length;
    const lagging =
      step.kind === "move" ? step.replicas.filter((id) => !isr.includes(id)) : [step.brokerId];
    const added = lagging.filter((id) => adding.includes(id));
    for (const id of shrinks || added.length === 0 ? lagging : added) {
      const broker = brokerOf(observed, id);
      if (broker?.isAnswering !== true)
        return `${name} needs broker ${id}, which is down; start it, or run moldau cluster cancel`;
      if (broker.bucket === "missing")
        return `broker ${id} lacks the bucket of the cluster; see moldau cluster health`;
      if (lacksSpace(broker, partition))
        return `${name} does not fit on the disk of broker ${id}; free some space, or run moldau cluster cancel`;
      copying.add(id);
      const rate = broker.settings?.get(step.kind === "move" ? FOLLOWER_RATE : LOG_DIRS_RATE);
      if (rate?.isDefault === false && rate.value !== null) rates.add(Number(rate.value));
    }
  }
  if (copying.size === 0) return "the controller is completing the moves";
  const limit = rates.size === 0 ? "" : `, with a throttle of ${bytesText(smallest(rates))}/s`;
  return `copying to ${brokersText([...copying])}${limit}`;
}

/** Whether the rest of a copy is larger than the free space of its directory. */
function lacksSpace({ id, logDirs }: BrokerState, { logs }: ObservedPartition): boolean {
  const own = logs.filter(({ brokerId }) => brokerId === id);
  const copy = own.find(({ isFuture }) => isFuture) ?? own[0];
  const missingBytes = largestBytes(logs) - (copy?.sizeBytes ?? 0);
  const candidates = logDirs?.filter(({ path }) => path === (copy?.logDir ?? path)) ?? [];
  return (
    candidates.length > 0 && candidates.every((logDir) => missingBytes > writableBytes(logDir))
  );
}
