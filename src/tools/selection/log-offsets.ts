/** Finds the offsets of positions in a log. */
import {
  logBounds,
  type LogBounds,
  type PartitionOffset,
  type PositionQuery,
} from "../../libraries/client/calls/log-positions.ts";
import { listOffsets, type ListOffsetsOptions } from "../../libraries/client/calls/offsets.ts";
import { valuesOf } from "../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { readRanges } from "../../libraries/client/consumer/read-ranges.ts";
import { MoldauError } from "../../common/core/errors.ts";
import { topicPartitionName } from "../../common/core/topic-partition.ts";

/** While it counts records backwards, each step covers this many times the offsets of the one before. */
const STEP_GROWTH = 4;
const STEP_OFFSETS_MAX = 4_000_000;
/** An offset is taken for a mistaken time if it is this many times the end of its log, and not far from now. */
const FAR_BEYOND = 10;
const PAST_MS = 15 * 365 * 86_400_000;
const FUTURE_MS = 31 * 86_400_000;

export interface PositionOptions extends ListOffsetsOptions {
  /** Counts the records of open and aborted transactions among the last ones. */
  readonly withUncommitted?: boolean | undefined;
  /** How long to wait for an open transaction among them. Default 0: it counts the records before the transaction. */
  readonly transactionWaitMs?: number | undefined;
}

/** A query with the bounds of its log. */
type Lookup = PositionQuery & LogBounds;

/** Like {@link offsetsWithin}, but fetches the bounds of the logs too. Throws if a partition does not exist or has no leader. */
export async function resolvePositions(
  cluster: Cluster,
  queries: readonly PositionQuery[],
  options: ListOffsetsOptions = {},
): Promise<PartitionOffset[]> {
  const bounds = await logBounds(cluster, queries, options);
  const lookups = queries.map((query, index) => ({ ...query, ...bounds[index]! }));
  const offsets = await offsetsWithin(cluster, lookups, options);
  return queries.map(({ topic, partition }, index) => ({
    topic,
    partition,
    offset: offsets[index]!,
  }));
}

/**
 * The offsets of positions, in the order of `lookups`. An offset before the first record becomes the first offset, and an offset
 * or a time after the last record becomes the end offset.
 */
export async function offsetsWithin(
  cluster: Cluster,
  lookups: readonly Lookup[],
  { withUncommitted = false, transactionWaitMs, ...options }: PositionOptions,
): Promise<number[]> {
  for (const lookup of lookups) refuseTimeAsOffset(lookup, cluster.platform.clock.nowMs());
  const found = await offsetsOfTimes(cluster, lookups, options);
  for (const [topic, own] of Map.groupBy(lookups, (lookup) => lookup.topic)) {
    for (const [lookup, offset] of await offsetsOfLast(cluster, topic, own, {
      ...options,
      withUncommitted,
      transactionWaitMs,
    }))
      found.set(lookup, offset);
  }
  return lookups.map((lookup) => {
    const { at, first, end } = lookup;
    const given = at.kind === "offset" ? at.offset : at.kind === "earliest" ? first : end;
    return Math.min(end, Math.max(first, found.get(lookup) ?? given));
  });
}

/** Such an offset would stand for the end of the log, so a deletion of old records would delete them all. */
function refuseTimeAsOffset({ topic, partition, at, end }: Lookup, nowMs: number): void {
  if (at.kind !== "offset" || at.offset < end * FAR_BEYOND) return;
  const isRecent = (ms: number): boolean => ms > nowMs - PAST_MS && ms < nowMs + FUTURE_MS;
  const timeMs = [at.offset, at.offset * 1000].find(isRecent);
  if (timeMs === undefined) return;
  throw new MoldauError(
    `the offset ${at.offset} looks like a time, and ${topicPartitionName(topic, partition)} ends at ${end}`,
    {
      code: "OFFSET_OUT_OF_RANGE",
      remedy: `Give it as the time ${new Date(timeMs).toISOString()}. The commands of Moldau also take s@${timeMs}.`,
    },
  );
}

/** A lookup is missing if all records are older. */
async function offsetsOfTimes(
  cluster: Cluster,
  lookups: readonly Lookup[],
  options: ListOffsetsOptions,
): Promise<Map<Lookup, number>> {
  const queries = lookups.flatMap((lookup) => {
    const { topic, partition, at } = lookup;
    if (at.kind !== "time") return [];
    return { lookup, topic, partition, at: { timestamp: Math.max(0, at.timeMs) } };
  });
  const found = valuesOf(await listOffsets(cluster, queries, options));
  return new Map(
    found.flatMap(({ offset }, index) =>
      offset === null ? [] : [[queries[index]!.lookup, offset]],
    ),
  );
}

/** Reads backwards, because markers, aborted records and the gaps of compaction take offsets too. */
async function offsetsOfLast(
  cluster: Cluster,
  topic: string,
  lookups: readonly Lookup[],
  { withUncommitted = false, transactionWaitMs, timeoutMs, signal }: PositionOptions,
): Promise<Map<Lookup, number>> {
  const searches = lookups.flatMap((lookup) => {
    const { at, first, end } = lookup;
    if (at.kind !== "last") return [];
    const lower = at.count < end - first ? end : first;
    return { lookup, count: at.count, missing: at.count, lower, step: at.count };
  });
  const isolation = withUncommitted ? "read_uncommitted" : "read_committed";
  for (;;) {
    const open = searches.filter(
      ({ lookup, missing, lower }) => missing > 0 && lower > lookup.first,
    );
    if (open.length === 0) return new Map(searches.map(({ lookup, lower }) => [lookup, lower]));
    const ranges = open.map((search) => {
      const { lookup, lower: until, step } = search;
      search.lower = Math.max(lookup.first, until - Math.min(step, STEP_OFFSETS_MAX));
      search.step *= STEP_GROWTH;
      const offsets: number[] = [];
      return { topic, partition: lookup.partition, next: search.lower, until, search, offsets };
    });
    const offsetsIn = new Map(ranges.map(({ partition, offsets }) => [partition, offsets]));
    const consume = { isolation, onOutOfRange: "earliest" } as const;
    for await (const records of readRanges(
      cluster,
      topic,
      { ranges, transactionWaitMs, timeoutMs, signal },
      consume,
    ))
      for (const { partition, offset } of records) offsetsIn.get(partition)?.push(offset);
    for (const { search, offsets } of ranges) {
      search.lower = offsets.at(-search.missing) ?? search.lower;
      search.missing -= offsets.length;
    }
  }
}
