/** The one function that finds the bounds of a range, and the notes that say what such a range lacks. */
import { describeTopics } from "../../libraries/client/calls/describe-topics.ts";
import {
  listLogBounds,
  logBounds,
  type LogBounds,
} from "../../libraries/client/calls/log-positions.ts";
import {
  nameOfPartition,
  type LogPosition,
  topicPartitionName,
  type TopicPartition,
} from "../../common/core/topic-partition.ts";
import { valueOf, valuesOf } from "../../libraries/client/calls/outcome.ts";
import { PartitionIndex } from "../../libraries/client/calls/requests/partition-index.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { TRANSACTION_WAIT_MS } from "../../libraries/client/consumer/fetching/transaction-wait.ts";
import { readRanges, type OffsetRange } from "../../libraries/client/consumer/read-ranges.ts";
import type { ReadingRules } from "../../libraries/client/consumer/state/consumer-context.ts";
import { AuthorizationError } from "../../libraries/client/errors/errors.ts";
import { READ_LARGE_BATCHES } from "../../libraries/client/options/topic-limits.ts";
import type { ConsumerRecord } from "../../libraries/client/reading/consumer-record.ts";
import { listNames, countText } from "../../common/core/quantity-text.ts";
import { offsetsWithin } from "./log-offsets.ts";
import { cutSpans, isInSpans, joinSpans, type OffsetSpans } from "./offset-spans.ts";
import { selectionRefusal } from "./refusal.ts";
import type { Selection } from "./selection.ts";

/** A range of times ends in a partition after this many offsets in a row that are later than it. */
export const LATE_OFFSETS_MAX = 10_000;
/** The records of several producers are always this far out of order. */
export const DISORDER_MS_MAX = 1000;
const CALL_MAX_MS = 10_000;

export type RangeRequest = Pick<
  Selection,
  "topics" | "partitions" | "withUncommitted" | "from" | "until" | "offsets"
>;

/** The offsets of a selection in one partition. */
export interface PartitionRange extends OffsetRange, LogBounds {
  /** The offset of the position `from`. */
  readonly from: number;
  /** The offset of the position `until`, even if it lies in an open transaction. */
  readonly to: number;
  /** The end of the log, or its last stable offset if the range does not wait for an open transaction. */
  readonly readableEnd: number;
  /** The records after `from` that were left out, because their timestamps are well before a range of times. */
  earlyRecords: number;
}

export interface SelectedRanges {
  readonly ranges: readonly PartitionRange[];
  /** The partitions that have no range, because their offsets are unknown. */
  readonly unavailable: readonly TopicPartition[];
  /** Takes the records whose own timestamp is in a range of times. Pass it to the reader of the ranges. */
  readonly accepts: ((record: ConsumerRecord, range: PartitionRange) => boolean) | undefined;
  /** Pass it to the reader too. */
  readonly transactionWaitMs?: number | undefined;
}

export interface ResolveOptions {
  readonly signal?: AbortSignal | undefined;
  /** Waits for a partition without a leader, and then throws. */
  readonly mustBeComplete?: boolean | undefined;
  /** For lists that show what can be read now, and for readers that wait for new records. */
  readonly endsAtTransaction?: boolean | undefined;
  /** How long reading waits for an open transaction before it fails. Default: as long as a consumer does. */
  readonly transactionWaitMs?: number | undefined;
}

/** Finds the offsets of a selection. */
export async function resolveRanges(
  cluster: Cluster,
  request: RangeRequest,
  options: ResolveOptions = {},
): Promise<SelectedRanges> {
  const { signal, mustBeComplete = false, endsAtTransaction = false } = options;
  const transactionWaitMs = endsAtTransaction
    ? 0
    : (options.transactionWaitMs ?? TRANSACTION_WAIT_MS);
  const { from, until, withUncommitted = false } = request;
  const call = { timeoutMs: mustBeComplete ? undefined : CALL_MAX_MS, signal };
  const partitions = await partitionsOf(cluster, request, signal);
  const unavailable = partitions.filter(({ isLed }) => !isLed && !mustBeComplete);
  const boundsOf = async <Asked extends (typeof partitions)[number]>(
    asked: readonly Asked[],
    readCommitted: boolean,
  ): Promise<(Asked & { readonly bounds: LogBounds })[]> => {
    const found = await listLogBounds(cluster, asked, { ...call, readCommitted });
    return found.flatMap((one, index) => {
      if (one.error === undefined || mustBeComplete || one.error instanceof AuthorizationError)
        return { ...asked[index]!, bounds: valueOf(one) };
      unavailable.push(asked[index]!);
      return [];
    });
  };
  const led = partitions.filter(({ isLed }) => isLed || mustBeComplete);
  const written = (await boundsOf(led, false)).map((one) => ({ ...one, end: one.bounds.end }));
  // This lookup comes last, so that a record that arrives meanwhile does not look held back.
  const stable = withUncommitted || !endsAtTransaction ? written : await boundsOf(written, true);
  const logs = stable.map(({ topic, partition, end, bounds }) => {
    const { first } = bounds;
    const readableEnd = Math.max(first, Math.min(end, bounds.end));
    return { topic, partition, first, end: Math.max(first, end), readableEnd };
  });
  const offsetsAt = (at: LogPosition): Promise<number[]> =>
    offsetsWithin(
      cluster,
      logs.map((log) => ({ ...log, at })),
      { ...call, withUncommitted, transactionWaitMs },
    );
  const [starts, ends] = await Promise.all([offsetsAt(from), offsetsAt(until)]);
  const isFromEnd = from.kind === "latest" || from.kind === "last";
  const lateOffsets = until.kind === "time" ? LATE_OFFSETS_MAX : 0;
  const ranges = logs.map((log, index) => {
    const [found, to] = [starts[index]!, ends[index]!];
    const start = isFromEnd ? Math.min(found, log.readableEnd) : found;
    const stop = Math.min(log.readableEnd, to + lateOffsets);
    const range = { ...log, from: start, to, earlyRecords: 0, next: start, until: stop };
    return request.offsets === undefined ? range : narrowedTo(request.offsets, range);
  });
  const selected = { ranges, unavailable, accepts: filterOf(request), transactionWaitMs };
  if (until.kind !== "time" || withUncommitted || endsAtTransaction) return selected;
  return { ...selected, ranges: await endBeforeTransactions(cluster, ranges, until, call) };
}

/** The range as if its log ended after the last of these offsets. */
function narrowedTo(offsets: OffsetSpans, range: PartitionRange): PartitionRange {
  const own = offsets.get(range.partition) ?? [];
  const [start, stop] = [own[0]?.from ?? range.end, own.at(-1)?.until ?? range.end];
  if (start < range.first || (stop === Infinity ? start : stop) > range.end) {
    const name = topicPartitionName(range.topic, range.partition);
    throw selectionRefusal(
      `${name} lacks some of the chosen offsets: it begins at ${range.first}, and ends before ${range.end}`,
      "Its records may have been deleted. Choose those that are left.",
    );
  }
  const [end, readableEnd] = [Math.min(range.end, stop), Math.min(range.readableEnd, stop)];
  const from = Math.max(range.from, start);
  return { ...range, from, next: from, until: Math.min(range.until, stop), end, readableEnd };
}

/** The offsets that reading may pass. Call it before the first record is read. */
export function spansOf({ until, offsets }: RangeRequest, { ranges }: SelectedRanges): OffsetSpans {
  const spans = ranges.map((range) => ({
    partition: range.partition,
    from: range.next,
    until: until.kind === "time" ? range.readableEnd : range.until,
  }));
  return offsets === undefined ? joinSpans(spans) : cutSpans(offsets, spans);
}

/** A range of times need not wait for a transaction that has begun after it, unless a late record of the range is in or behind that. */
async function endBeforeTransactions(
  cluster: Cluster,
  ranges: readonly PartitionRange[],
  { timeMs }: { readonly timeMs: number },
  call: { readonly timeoutMs: number | undefined; readonly signal: AbortSignal | undefined },
): Promise<PartitionRange[]> {
  const stable = await logBounds(cluster, ranges, { ...call, readCommitted: true });
  const ended: PartitionRange[] = [];
  for (const [index, range] of ranges.entries()) {
    const next = stable[index]!.end;
    let canEnd = Math.max(range.to, range.end - LATE_OFFSETS_MAX) <= next && next < range.until;
    const held = { ...call, ranges: canEnd ? [{ ...range, next, until: range.end }] : [] };
    const consume = { isolation: "read_uncommitted" } as const;
    for await (const records of readRanges(cluster, range.topic, held, consume))
      canEnd &&= records.every(({ timestamp }) => timestamp >= timeMs);
    ended.push(canEnd ? { ...range, until: next, readableEnd: next } : range);
  }
  return ended;
}

async function partitionsOf(
  cluster: Cluster,
  { topics, partitions, offsets }: RangeRequest,
  signal: AbortSignal | undefined,
): Promise<(TopicPartition & { readonly isLed: boolean })[]> {
  const described = await describeTopics(cluster, [...new Set(topics)], { signal });
  return valuesOf(described).flatMap(({ name: topic, partitions: all }) => {
    const named = [...(partitions ?? []), ...(offsets?.keys() ?? [])];
    const missing = named.find((partition) => partition >= all.length);
    if (missing !== undefined) {
      const remedy = `Choose from 0 to ${all.length - 1}.`;
      throw selectionRefusal(`${topic} has no partition ${missing}`, remedy, {
        name: "partition",
        value: String(missing),
      });
    }
    return all
      .filter(({ partition }) => partitions?.includes(partition) !== false)
      .map(({ partition, leader }) => ({ topic, partition, isLed: leader !== null }));
  });
}

function filterOf(request: RangeRequest): SelectedRanges["accepts"] {
  const { offsets } = request;
  const isInTime = timeFilterOf(request);
  if (offsets === undefined) return isInTime;
  return (record, range) => (isInTime?.(record, range) ?? true) && isInSpans(offsets, record);
}

/** The timestamps of a partition may be out of order, so a record of the range may follow one that is later than the range. */
function timeFilterOf({ from, until }: RangeRequest): SelectedRanges["accepts"] {
  if (from.kind !== "time" && until.kind !== "time") return undefined;
  const fromMs = from.kind === "time" ? from.timeMs : -Infinity;
  const untilMs = until.kind === "time" ? until.timeMs : Infinity;
  return ({ offset, timestamp }, range) => {
    const isBeforeEnd = timestamp < untilMs;
    if (offset >= range.to && untilMs < Infinity && isBeforeEnd) readOnFrom(range, offset + 1);
    // A list also pages to the records before its start, and a command that waits prints each new record.
    if (timestamp >= fromMs || offset < range.from || offset >= range.end) return isBeforeEnd;
    if (timestamp < fromMs - DISORDER_MS_MAX) range.earlyRecords++;
    return false;
  };
}

/**
 * Where a consumer begins in each partition. It finds the first record of a log itself, because retention may move that meanwhile.
 * A partition that is shorter than the offset in `from` is read from its end.
 */
export function offsetsOf({
  ranges,
}: SelectedRanges): NonNullable<ReadingRules["offsetWithoutCommit"]> {
  const later = new PartitionIndex(ranges.filter(({ next, first }) => next !== first));
  return (topic, partition) => {
    const range = later.get(topic, partition);
    return range && Math.min(range.next, range.end);
  };
}

/** Lets a range of times look for late records from this offset on. */
export function readOnFrom(range: PartitionRange, offset: number): void {
  range.until = Math.max(range.until, Math.min(range.readableEnd, offset + LATE_OFFSETS_MAX));
}

/** Waits for the transactions that are open in the ranges, so that a copy of them fails before it has begun. */
export async function awaitTransactions(
  cluster: Cluster,
  { ranges, transactionWaitMs }: SelectedRanges,
  signal?: AbortSignal,
): Promise<void> {
  const stable = await logBounds(cluster, ranges, { readCommitted: true, signal });
  const open = ranges.filter(
    ({ next, until }, index) => Math.max(next, stable[index]!.end) < until,
  );
  for (const [topic, own] of Map.groupBy(open, (range) => range.topic)) {
    const lasts = own.map((range) => ({ ...range, next: range.until - 1 }));
    const options = { ranges: lasts, transactionWaitMs, signal };
    for await (const _ of readRanges(cluster, topic, options, READ_LARGE_BATCHES));
  }
}

/** Says what an answer lacks after its ranges were read. */
export function rangeNotes(
  request: RangeRequest,
  { ranges, unavailable }: Pick<SelectedRanges, "ranges" | "unavailable">,
): string[] {
  return [
    ...emptyRangeNotes(request),
    ...unavailableNotes(unavailable),
    ...lateRecordNotes(request, ranges),
  ];
}

export function emptyRangeNotes({ from, until }: RangeRequest): string[] {
  const isReversed =
    (from.kind === "time" && until.kind === "time" && until.timeMs < from.timeMs) ||
    (from.kind === "offset" && until.kind === "offset" && until.offset < from.offset) ||
    (from.kind === "last" && until.kind === "last" && until.count > from.count);
  return isReversed ? ["The range is empty, because it ends before it begins."] : [];
}

/** For the tools whose counterparts in Kafka would return these records too. */
export function earlyRecordNotes({ ranges }: SelectedRanges): string[] {
  const count = ranges.reduce((sum, { earlyRecords }) => sum + earlyRecords, 0);
  if (count === 0) return [];
  return [
    `The answer leaves out ${countText(count, "record")} with a timestamp before the range, written after its first record. To include such records, begin at an offset or an earlier time.`,
  ];
}

export function unavailableNotes(partitions: readonly TopicPartition[]): string[] {
  if (partitions.length === 0) return [];
  return [`The answer lacks records of partitions that are unavailable: ${namesOf(partitions)}.`];
}

export function lateRecordNotes(
  request: RangeRequest,
  ranges: readonly PartitionRange[],
): string[] {
  const unread = ranges.filter(
    ({ next, until, readableEnd }) => next >= until && until < readableEnd,
  );
  if (request.until.kind !== "time" || unread.length === 0) return [];
  return [
    `The answer may lack records that were written long after their timestamp, because it has not read ${namesOf(unread)} to the end. To be sure, read to the end and compare the field timestamp.`,
  ];
}

export function namesOf(partitions: readonly TopicPartition[]): string {
  return listNames(partitions.map(nameOfPartition));
}
