/** **A lag is known only while the brokers answer.** Otherwise a consumer that gets nothing would report a lag of 0. */
import type { Membership } from "../../group/membership.ts";
import { leaderOf } from "../../reading/leaders.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ReadingContext } from "../state/consumer-context.ts";

type Reader = Pick<ReadingContext, "cluster" | "options" | "partitions"> & {
  readonly membership: Membership | undefined;
};

/** How long the end of a partition counts as current, besides the time for which a broker may hold a Fetch. */
const END_AGE_MS_MAX = 15_000;

/** Whether a response of this time is recent. */
export function isRecent({ cluster, options }: Reader, answeredMs: number): boolean {
  return cluster.platform.clock.monotonicMs() - answeredMs <= END_AGE_MS_MAX + options.fetchWaitMs;
}

/** Whether the end from a response of this time is recent, and another broker knows of no newer leader. */
export function isEndCurrent(
  core: Reader,
  partition: AssignedPartition,
  answeredMs: number,
): boolean {
  const { cluster } = core;
  const leader = leaderOf(cluster, partition);
  if (leader === undefined || !isRecent(core, answeredMs)) return false;
  return cluster.leaderWatch.confirms(leader.leaderId, cluster.brokers.size);
}

/** Whether the last Fetch tells the lag. A full buffer stops the fetching, and its records are a lower bound. */
export function isLagKnown(core: Reader, partition: AssignedPartition): boolean {
  if (partition.highWatermark < 0) return false;
  return partition.bufferedBytes > 0 || isEndCurrent(core, partition, partition.answeredMs);
}

/** A member that has lost its group has no partitions, but that does not mean that all records were read. */
export function isOutOfGroup({ options, membership }: Reader): boolean {
  return options.group !== undefined && (membership?.metadata.generationId ?? -1) < 0;
}

export function knowsLag(core: Reader): boolean {
  if (core.partitions.size === 0) return core.membership !== undefined && !isOutOfGroup(core);
  return [...core.partitions.values()].every((partition) => isLagKnown(core, partition));
}
