/** Counts the offsets of a topic over time with lookups by time, so without a scan. */
import {
  listOffsets,
  type FoundOffset,
  type OffsetPlace,
} from "../../../libraries/client/calls/offsets.ts";
import { valuesOf } from "../../../libraries/client/calls/outcome.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { largest, smallest } from "../../../common/core/lists.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import {
  DISORDER_MS_MAX,
  resolveRanges,
  unavailableNotes,
  type RangeRequest,
} from "../../selection/partition-ranges.ts";
import type { Histogram } from "../shared/search-api.ts";
import { takeRecords } from "./take-records.ts";

export const BARS_MAX = 100;
/** The partitions that are looked up. With more, they are a sample. */
export const PARTITIONS_MAX = 48;
const CALL_MAX_MS = 10_000;
/** After the last of these lengths of a bar they double. */
const STEPS_MS = [
  ...[0.001, 0.01, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30].map((seconds) => seconds * 1000),
  ...[1, 2, 5, 10, 20, 30, 60, 120, 180, 360, 720, 1440].map((minutes) => minutes * 60_000),
];

/** The offsets of a partition that its leader has on disk. */
interface Log extends TopicPartition {
  readonly start: number;
  readonly end: number;
  /** The offsets before `start` that are only in the bucket. */
  readonly inBucket: number;
}

/** The first record of a log that has reached some time. */
interface Mark {
  readonly log: Log;
  offset: number;
  timestamp: number;
  /** A lookup of this time or an earlier one could read the bucket, where records are a little out of order too. */
  bucketUntilMs: number;
}

/** The bars of a topic between the times of a request. Its other positions stand for the first and the newest record. */
export async function histogramOf(
  cluster: Cluster,
  request: RangeRequest,
  signal: AbortSignal,
): Promise<Histogram> {
  const call = { timeoutMs: CALL_MAX_MS, signal };
  const whole = { from: { kind: "earliest" }, until: { kind: "latest" } } as const;
  const selected = await resolveRanges(
    cluster,
    { ...request, ...whole, withUncommitted: true },
    call,
  );
  const locals = await lookUpIfKnown(cluster, selected.ranges, "earliestLocal", call);
  const logs = selected.ranges.map(({ topic, partition, first, end }, index) => {
    const start = Math.min(end, Math.max(first, locals[index]?.offset ?? first));
    return { topic, partition, start, end, inBucket: start - first };
  });
  const filled = logs.filter((log) => sizeOf([log]) > 0);
  const sample = sampleOf(filled);
  const marks = await firstMarks(cluster, sample, call);
  const nowMs = Math.ceil(cluster.platform.clock.nowMs());
  const untilMs = largest(
    marks.map(({ bucketUntilMs }) => bucketUntilMs),
    -1,
  );
  const hasEmptyDisk = logs.some((log) => log.inBucket > 0 && log.start === log.end);
  const { fromMs, stepMs, bars } = await axisOf(cluster, request, marks, nowMs, call);
  const passed: number[] = [];
  for (let edge = 0; bars > 0 && edge <= bars; edge++) {
    await advance(cluster, marks, fromMs + edge * stepMs, call);
    passed.push(marks.reduce((sum, { offset }) => sum + offset, 0));
  }
  const scale = sizeOf(filled) / Math.max(1, sizeOf(sample));
  const offsets = passed.slice(1).map((sum, bar) => Math.round((sum - passed[bar]!) * scale));
  const inBucket = logs.reduce((sum, log) => sum + log.inBucket, 0);
  const notes = unavailableNotes(selected.unavailable);
  if (sample.length < filled.length)
    notes.push(`The bars are an estimate from ${sample.length} of ${filled.length} partitions.`);
  const shown = (passed.at(-1) ?? 0) - (passed[0] ?? 0);
  const outside = Math.round((sizeOf(sample) - shown) * scale);
  if (outside > 0 && request.from.kind !== "time" && request.until.kind !== "time") {
    notes.push(
      `The bars leave out ${countText(outside, "offset")}, such as markers of transactions and records whose timestamps are missing, out of order or in the future.`,
    );
  }
  return {
    fromMs,
    stepMs,
    offsets,
    ...(inBucket > 0 && {
      inBucket: { offsets: inBucket, untilMs: hasEmptyDisk || untilMs < 0 ? nowMs : untilMs },
    }),
    notes,
  };
}

function sizeOf(logs: readonly Log[]): number {
  return logs.reduce((sum, { start, end }) => sum + end - start, 0);
}

/** Every n-th log by size, so that the sample has the largest one. */
function sampleOf(logs: readonly Log[]): Log[] {
  const step = Math.ceil(logs.length / PARTITIONS_MAX);
  return logs
    .toSorted((a, b) => sizeOf([b]) - sizeOf([a]))
    .filter((_log, index) => index % step === 0);
}

/** A lookup of an early time would read the bucket, so a log that continues there is asked for its first local record. */
async function firstMarks(
  cluster: Cluster,
  logs: readonly Log[],
  call: CallOptions,
): Promise<Mark[]> {
  const marks = logs.map((log) => ({
    log,
    offset: log.end,
    timestamp: Infinity,
    bucketUntilMs: -1,
  }));
  const local = marks.filter(({ log }) => log.inBucket === 0);
  await moveAll(cluster, local, 1, call);
  const tiered = new Map(
    marks.filter(({ log }) => log.inBucket > 0).map((mark) => [mark.log.partition, mark]),
  );
  await takeRecords(cluster, {
    topic: logs[0]?.topic ?? "",
    ranges: [...tiered.values()].map(({ log }) => ({ ...log, next: log.start, until: log.end })),
    withUncommitted: true,
    needed: 1,
    ...call,
    take({ partition, offset, timestamp }) {
      // Without a timestamp, no lookup is safe.
      if (timestamp > 0)
        Object.assign(tiered.get(partition)!, {
          offset,
          timestamp,
          bucketUntilMs: timestamp + DISORDER_MS_MAX,
        });
      return false;
    },
  });
  return marks;
}

async function axisOf(
  cluster: Cluster,
  { from, until }: RangeRequest,
  marks: readonly Mark[],
  nowMs: number,
  call: CallOptions,
): Promise<{ readonly fromMs: number; readonly stepMs: number; readonly bars: number }> {
  const firstMs =
    from.kind === "time" ? from.timeMs : smallest(marks.map(({ timestamp }) => timestamp));
  let lastMs = until.kind === "time" ? until.timeMs - 1 : nowMs + 2 * DISORDER_MS_MAX;
  // The largest timestamp may be in the bucket.
  if (until.kind !== "time" && marks.every(({ log }) => log.inBucket === 0)) {
    const found = await lookUpIfKnown(
      cluster,
      marks.map(({ log }) => log),
      "maxTimestamp",
      call,
    );
    const newestMs = largest(
      found.map((one) => one?.timestamp ?? nowMs),
      -1,
    );
    // One record from a wrong clock must not squeeze all others into one bar.
    const latestMs =
      firstMs > nowMs ? Infinity : nowMs + Math.max(nowMs - firstMs, DISORDER_MS_MAX);
    lastMs = newestMs < firstMs || newestMs > latestMs ? nowMs : newestMs;
  }
  if (lastMs < firstMs) return { fromMs: 0, stepMs: 1, bars: 0 };
  const barsOf = (stepMs: number): number =>
    Math.floor(lastMs / stepMs) - Math.floor(firstMs / stepMs) + 1;
  let stepMs = STEPS_MS.find((length) => barsOf(length) <= BARS_MAX) ?? STEPS_MS.at(-1)!;
  while (barsOf(stepMs) > BARS_MAX) stepMs *= 2;
  return { fromMs: Math.floor(firstMs / stepMs) * stepMs, stepMs, bars: barsOf(stepMs) };
}

/** Moves the marks to a time. One request at a time, because a broker answers in order and the list waits behind it. */
async function advance(
  cluster: Cluster,
  marks: readonly Mark[],
  timestamp: number,
  call: CallOptions,
): Promise<void> {
  const behind = marks.filter(
    (mark) => mark.timestamp < timestamp && timestamp > mark.bucketUntilMs,
  );
  await moveAll(cluster, behind, timestamp, call);
}

async function moveAll(
  cluster: Cluster,
  marks: readonly Mark[],
  timestamp: number,
  call: CallOptions,
): Promise<void> {
  const logs = marks.map(({ log }) => log);
  const found = valuesOf(await lookUp(cluster, logs, { timestamp }, call));
  for (const [index, mark] of marks.entries()) moveTo(mark, found[index]!);
}

/** If the bucket has a later record than the disk, each further lookup would read it again, so the mark stays. */
function moveTo(mark: Mark, { offset, timestamp }: FoundOffset): void {
  const isInBucket = offset !== null && offset < mark.log.start;
  if (!isInBucket) mark.offset = Math.min(mark.log.end, offset ?? Infinity);
  mark.timestamp = isInBucket || offset === null ? Infinity : (timestamp ?? Infinity);
}

async function lookUp(
  cluster: Cluster,
  logs: readonly TopicPartition[],
  at: OffsetPlace,
  call: CallOptions,
): ReturnType<typeof listOffsets> {
  call.signal?.throwIfAborted();
  if (logs.length === 0) return [];
  return listOffsets(
    cluster,
    logs.map(({ topic, partition }) => ({ topic, partition, at })),
    call,
  );
}

/** An older broker does not know every place, and then its answer is missing. */
async function lookUpIfKnown(
  cluster: Cluster,
  logs: readonly TopicPartition[],
  at: OffsetPlace,
  call: CallOptions,
): Promise<(FoundOffset | undefined)[]> {
  return (await lookUp(cluster, logs, at, call)).map(({ value, error }) => {
    if (error === undefined || (error instanceof KafkaError && error.code === "UNSUPPORTED_API"))
      return value;
    throw error;
  });
}
