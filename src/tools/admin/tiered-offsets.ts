import { MoldauError } from "../../common/core/errors.ts";
import type { CallOptions, Cluster } from "../../libraries/client/cluster/cluster.ts";
import type { TopicDescription } from "../../libraries/client/calls/describe-topics.ts";
import {
  listOffsets,
  type FoundOffset,
  type OffsetPlace,
} from "../../libraries/client/calls/offsets.ts";

/** Where the records of a tiered partition are. The counts are differences of offsets, and a figure that is unknown is null. */
export interface PartitionTiering {
  readonly localStartOffset: number | null;
  /** Also null if no record is in the bucket. */
  readonly lastTieredOffset: number | null;
  /** On the leader's disk. Some of them may be in the bucket too. */
  readonly localRecords: number | null;
  readonly tieredRecords: number | null;
  /** Not uploaded yet, including those of the active segment. */
  readonly pendingRecords: number | null;
}

export interface TieringOptions extends CallOptions {
  /** The topic's `remote.storage.enable`. If that is unknown, the topic counts as tiered once it has records in the bucket. */
  readonly isTiered: boolean | undefined;
}

/** The answers of a leader: null if there is no such record, and `undefined` without an answer. */
export type TieredOffsets = Readonly<
  Record<"first" | "local" | "tiered" | "end", number | null | undefined>
>;

/** By partition; empty if the topic is not tiered. Leaders answer this without asking the bucket. */
export async function describeTiering(
  cluster: Cluster,
  topic: TopicDescription,
  { isTiered, ...options }: TieringOptions,
): Promise<ReadonlyMap<number, PartitionTiering>> {
  if (isTiered === false) return new Map();
  const ask = (at: OffsetPlace) => answeredOffsets(cluster, topic, at, options);
  const [local, tiered] = await Promise.all([ask("earliestLocal"), ask("latestTiered")]);
  // These come second, so that records that retention deletes in between do not look tiered.
  const [first, end] = await Promise.all([ask("earliest"), ask("latest")]);
  const found = new Map<number, PartitionTiering>();
  let usesBucket = isTiered === true;
  for (const { partition } of topic.partitions) {
    const offsets = {
      first: first.get(partition)?.offset,
      local: local.get(partition)?.offset,
      tiered: tiered.get(partition)?.offset,
      end: end.get(partition)?.offset,
    };
    usesBucket ||=
      typeof offsets.tiered === "number" || (offsets.local ?? 0) > (offsets.first ?? Infinity);
    found.set(partition, tieringOf(offsets));
  }
  return usesBucket ? found : new Map();
}

/** One offset of each partition. A partition is left out if it has no leader, or if its leader fails or is too old. */
export async function answeredOffsets(
  cluster: Cluster,
  { name: topic, partitions }: TopicDescription,
  at: OffsetPlace,
  options: CallOptions,
): Promise<ReadonlyMap<number, FoundOffset>> {
  const queries = partitions
    .filter(({ leader }) => leader !== null)
    .map(({ partition }) => ({ topic, partition, at }));
  const found = new Map<number, FoundOffset>();
  try {
    for (const { partition, value } of await listOffsets(cluster, queries, options))
      if (value !== undefined) found.set(partition, value);
  } catch (thrown) {
    if (!(thrown instanceof MoldauError) || options.signal?.aborted === true) throw thrown;
  }
  return found;
}

const UNKNOWN: PartitionTiering = {
  localStartOffset: null,
  lastTieredOffset: null,
  localRecords: null,
  tieredRecords: null,
  pendingRecords: null,
};

export function tieringOf({ first, local, tiered, end }: TieredOffsets): PartitionTiering {
  if (typeof first !== "number" || typeof local !== "number" || typeof end !== "number")
    return UNKNOWN;
  const withinLog = (offset: number): number => Math.min(Math.max(offset, first), end);
  const localStartOffset = withinLog(local);
  const onDisk = { ...UNKNOWN, localStartOffset, localRecords: end - localStartOffset };
  const pendingOffset = withinLog((tiered ?? -1) + 1);
  // A gap before the local start means that the leader has not loaded its list of tiered segments yet.
  if (tiered === undefined || pendingOffset < localStartOffset) return onDisk;
  return {
    ...onDisk,
    lastTieredOffset: pendingOffset > first ? pendingOffset - 1 : null,
    tieredRecords: pendingOffset - first,
    pendingRecords: end - pendingOffset,
  };
}
