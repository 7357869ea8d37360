import { PartitionIndex } from "../../../libraries/client/calls/requests/partition-index.ts";
import {
  comparePartitions,
  type TopicPartition,
  type LogPosition,
} from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { logBounds, type PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import type { ListOffsetsOptions } from "../../../libraries/client/calls/offsets.ts";
import { resolvePositions } from "../../selection/log-offsets.ts";

/** The new position of a group in a partition: a position in the log, or relative to the committed offset. */
export type OffsetTarget =
  | LogPosition
  /** The committed offset, or the end if the group has none. */
  | { readonly kind: "current" }
  /** This many records after the committed offset, or before it if negative. Without one, counts from the first record. */
  | { readonly kind: "shift"; readonly count: number };

export interface WantedOffset extends TopicPartition {
  readonly target: OffsetTarget;
}

/** A partition of a group: its committed offset and the new one. */
export interface OffsetMove extends PartitionOffset {
  /** Null if the group has not committed an offset. */
  readonly committed: number | null;
  /** The end of the log. */
  readonly end: number;
  /** The offset that the user has named, which can be outside the log. */
  readonly given?: number | undefined;
  /** The note of the waiting keys, if the move keeps it. */
  readonly metadata?: string | undefined;
}

/**
 * Calculates the new offsets of a group, always within the logs and sorted by topic and partition. It commits nothing, so that
 * callers can show the plan first.
 */
export async function planOffsetMoves(
  cluster: Cluster,
  committed: readonly PartitionOffset[],
  wanted: readonly WantedOffset[],
  options: ListOffsetsOptions = {},
): Promise<OffsetMove[]> {
  const present = new PartitionIndex(committed);
  const bounds = await logBounds(cluster, wanted, options);
  const queries = wanted.map(({ topic, partition, target }, index) => {
    const { first = 0, end = 0 } = bounds[index] ?? {};
    const current = present.get(topic, partition)?.offset;
    return { topic, partition, at: positionOf(target, { current, first, end }) };
  });
  const offsets = await resolvePositions(cluster, queries, options);
  return offsets
    .map(({ topic, partition, offset }, index) => ({
      topic,
      partition,
      offset,
      committed: present.get(topic, partition)?.offset ?? null,
      end: bounds[index]?.end ?? 0,
      given: wanted[index]?.target.kind === "offset" ? wanted[index].target.offset : undefined,
    }))
    .sort(comparePartitions);
}

function positionOf(
  target: OffsetTarget,
  { current, first, end }: { current: number | undefined; first: number; end: number },
): LogPosition {
  switch (target.kind) {
    case "current":
      return { kind: "offset", offset: current ?? end };
    case "shift":
      return { kind: "offset", offset: (current ?? first) + target.count };
    default:
      return target;
  }
}
