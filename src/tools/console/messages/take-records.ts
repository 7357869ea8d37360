/** Takes the records for a page from a scan, forwards or backwards, within the limits of one request. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { OffsetRange } from "../../../libraries/client/consumer/read-ranges.ts";
import { largest, pushAll } from "../../../common/core/lists.ts";
import { Turns } from "../../../common/platform/turns.ts";
import type { PartitionRange } from "../../selection/partition-ranges.ts";
import { scanRanges, type RangeScan } from "../../selection/selection-scan.ts";
import type { Cursor } from "../shared/message-cursor.ts";
import type { RawRecord } from "./message-row.ts";
import type { PageRows } from "./page-rows.ts";
import { between, cursorOf, endingAt, hasMore, startsOf } from "./range-cursors.ts";
import type { Budget } from "./scan-budget.ts";

/** Reading backwards, each step covers this many times the offsets of the previous one. */
const STEP_GROWTH = 4;
/** The same while nothing is found. Each step opens a connection, and fetches beyond its end. */
const EMPTY_STEP_GROWTH = 32;
/** The share of the remaining time that the next step may take. */
const STEP_SHARE = 0.5;
/** Up to this many records of a partition are fetched in small responses, to read few that are not needed. */
const FEW_RECORDS = 1000;
const FEW_FETCH_BYTES = 128 * 1024;

interface Scan<Range extends OffsetRange> extends RangeScan<Range> {
  readonly topic: string;
  readonly ranges: readonly Range[];
  readonly budget?: Budget | undefined;
  /** Whether reading stops when the budget is spent. */
  readonly mayStop?: boolean;
  /** If it returns false, the rest of that partition is left for later. */
  readonly take: (record: RawRecord) => boolean | void;
  /** The rows that `take` makes. */
  readonly rows?: PageRows | undefined;
  readonly mustBeComplete?: boolean | undefined;
  /** Estimated number of records needed from each partition. */
  readonly needed?: number;
}

interface Backwards<T> extends Pick<
  Scan<PartitionRange>,
  | "topic"
  | "ranges"
  | "accepts"
  | "filter"
  | "table"
  | "withUncommitted"
  | "transactionWaitMs"
  | "rows"
  | "signal"
> {
  /** The offset in each partition before which reading starts. */
  readonly uppers: Cursor;
  /** Records of each partition in the first step. */
  readonly step: number;
  readonly budget: Budget;
  readonly take: (record: RawRecord) => T | undefined;
  readonly bytesOf: (kept: T) => number;
  readonly isEnough: (found: readonly T[]) => boolean;
}

interface Taken<T> {
  readonly found: T[];
  /** The offsets down to which the partitions were read. */
  readonly lowers: Cursor;
  readonly scanned: number;
  readonly isSpent: boolean;
}

/** Passes the records of the ranges to `take`, and moves their `next`. Returns whether it has read all that is wanted. */
export async function takeRecords<Range extends OffsetRange>(
  cluster: Cluster,
  scan: Scan<Range>,
): Promise<boolean> {
  const { topic, ranges, budget, take, rows } = scan;
  const {
    needed = largest(
      ranges.map(({ next, until }) => until - next),
      0,
    ),
  } = scan;
  const accepts: Scan<Range>["accepts"] = (record, range) => {
    if (budget !== undefined) budget.scanned++;
    return scan.accepts?.(record, range) ?? true;
  };
  const batches = scanRanges(
    cluster,
    topic,
    { ...scan, accepts },
    {
      ...(scan.mustBeComplete === true && { onOutOfRange: "fail" }),
      ...(needed <= FEW_RECORDS && { fetchPartitionMaxBytes: FEW_FETCH_BYTES }),
    },
  );
  const byPartition = new Map(ranges.map((range) => [range.partition, range]));
  const begins = cursorOf(ranges, ({ next }) => next);
  /** The ends of the ranges that have given enough records. */
  const ends = new Map<Range, number>();
  const turns = new Turns(cluster.platform.clock);
  try {
    for await (const records of batches) {
      for (const record of records) {
        const range = byPartition.get(record.partition)!;
        if (ends.has(range)) continue;
        if (take(record) === false) {
          ends.set(range, range.until);
          range.next = range.until = record.offset + 1;
        }
        if (turns.isOverAfter(record.sizeBytes)) await turns.next();
        const grownBytes = rows?.isFull === true ? await rows.finish() : 0;
        if (budget !== undefined) budget.heldBytes += grownBytes;
      }
      if (scan.mayStop !== true || budget?.isSpent !== true || !ranges.some(hasMore)) continue;
      if (ranges.some(({ partition, next }) => next !== begins.get(partition))) return false;
    }
    return true;
  } catch (thrown) {
    if (scan.signal?.aborted !== true) throw thrown;
    return false;
  } finally {
    for (const [range, until] of ends) range.until = until;
  }
}

/**
 * Reads backwards from `uppers` in steps, until `isEnough` or the limits are reached. The records of a step count only
 * if the step is complete, because the offsets below an incomplete one were not read.
 */
export async function takeBackwards<T>(
  cluster: Cluster,
  backwards: Backwards<T>,
): Promise<Taken<T>> {
  const {
    ranges: whole,
    uppers,
    step: firstStep,
    budget,
    take,
    bytesOf,
    isEnough,
    ...reading
  } = backwards;
  const lowers = new Map(uppers);
  const found: T[] = [];
  let scanned = 0;
  let step = firstStep;
  const isAborted = (): boolean => reading.signal?.aborted === true;
  while (!isEnough(found) && !budget.isSpent && !isAborted()) {
    const ranges = whole
      .map((one) => stepBefore(one, lowers.get(one.partition)!, step))
      .filter(hasMore);
    const starts = cursorOf(ranges, ({ next }) => next);
    if (ranges.length === 0) break;
    const kept: T[] = [];
    const leftMs = budget.msLeft;
    const keep = (record: RawRecord): void => {
      const one = take(record);
      if (one === undefined) return;
      budget.heldBytes += bytesOf(one);
      kept.push(one);
    };
    // The smallest step has no limits, so that every request makes progress.
    const isComplete = await takeRecords(cluster, {
      ...reading,
      ranges,
      take: keep,
      budget,
      mayStop: step > 1,
    });
    if (!isComplete) {
      if (scanned > 0 || isAborted()) break;
      await reading.rows?.finish([]);
      budget.reset();
      step = Math.max(1, Math.floor(step / STEP_GROWTH));
      continue;
    }
    scanned = budget.scanned;
    pushAll(found, kept);
    for (const [partition, start] of starts) lowers.set(partition, start);
    const tookMs = Math.max(1, leftMs - budget.msLeft);
    const affordable = Math.min(
      Math.floor(budget.recordsLeft / ranges.length),
      Math.floor((step * budget.msLeft * STEP_SHARE) / tookMs),
    );
    // A much smaller step is not worth its connection, and the next request covers it.
    if (affordable < step / STEP_GROWTH) break;
    step = Math.min(affordable, step * (found.length === 0 ? EMPTY_STEP_GROWTH : STEP_GROWTH));
  }
  return {
    found,
    lowers,
    scanned,
    isSpent: between(startsOf(whole), lowers) > 0 && !isEnough(found),
  };
}

function stepBefore(range: PartitionRange, until: number, step: number): PartitionRange {
  return { ...endingAt(range, until), next: Math.max(range.first, until - step), until };
}
