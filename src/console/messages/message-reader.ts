import type { Kafka } from "../../client/kafka.ts";
import { largest, pushAll } from "../../core/lists.ts";
import type { SchemaSerde } from "../../schemas/schema-serde.ts";
import { openTransactionNotes, unavailableNotes } from "../../selection/partition-ranges.ts";
import { RecordDecoder } from "../../selection/record-decoder.ts";
import { RecordFilter } from "../../selection/record-filter.ts";
import { hasConditions } from "../../selection/selection.ts";
import type { MessagePage, MessageRow } from "../shared/message-api.ts";
import { writeCursor, type Beginning, type Cursor } from "../shared/message-cursor.ts";
import type { Masks } from "./masks.ts";
import { rowOf, shownBytes, type RawRecord } from "./message-row.ts";
import { PageRows, type FinishRows } from "./page-rows.ts";
import { Budget, SCAN_BOUNDS, type ScanBounds } from "./scan-budget.ts";
import { Turns } from "../../platform/turns.ts";
import { incompleteRead } from "./incomplete-read.ts";
import { byTime, inTimeOrder } from "./message-order.ts";
import type { RecordChoice } from "./selection-query.ts";
import { topicBounds, type Bounds, type BoundsRequest } from "./topic-bounds.ts";

/** Reading backwards, each step covers this many times the offsets of the previous one. */
const STEP_GROWTH = 4;
/** The same while nothing is found. Each step opens a connection, and fetches beyond its end. */
const EMPTY_STEP_GROWTH = 32;
/** The share of the remaining time that the next step may take. */
const STEP_SHARE = 0.5;
/** A backward step that runs out of time is read again, which only delays a download. */
const COMPLETE_STEP_MS_MAX = 10 * 60_000;
const CALL_MAX_MS = 10_000;
/** Records in a batch from the consumer. */
const BATCH_MAX = 500;
const BATCH_BYTES_MAX = 1024 * 1024;
/** Up to this many records of a partition are fetched in small responses, to read few that are not needed. */
const FEW_RECORDS = 1000;
const FEW_FETCH_BYTES = 128 * 1024;
const PREFETCH_BYTES_MAX = 8 * 1024 * 1024;

/** A request for a page of messages. */
export interface PageRequest extends RecordChoice, BoundsRequest {
  readonly before: Cursor | undefined;
  readonly after: Cursor | undefined;
  /** Reading forwards, the page ends before these offsets. Default: the end of the topic. */
  readonly until?: Cursor;
  readonly limit: number;
  /** Reading backwards, the first step covers so many records instead of only a page. */
  readonly span?: number | undefined;
  /**
   * Returns all matching records that were read, about `limit` of them, the same number from each partition. Pages may then
   * overlap in time. Otherwise only the first or last `limit` of them are returned, and the others are read again.
   */
  readonly isAnyOrder?: boolean;
  /** Limit for each key, value and header in the response. */
  readonly bytesMax: number;
  /** Gets each row of the page once, while the row still has its record. */
  readonly finish?: FinishRows;
  readonly signal: AbortSignal;
}

interface Range {
  readonly from: number;
  readonly to: number;
}

interface Scan {
  readonly topic: string;
  readonly ranges: ReadonlyMap<number, Range>;
  /** Reading stops when it is spent. */
  readonly budget?: Budget | undefined;
  /** Selects the records for `take`. */
  readonly filter?: RecordFilter | undefined;
  readonly withUncommitted?: boolean | undefined;
  /** If it returns false, the rest of that partition is skipped. */
  readonly take: (record: RawRecord) => boolean | void;
  /** The rows that `take` makes. */
  readonly rows?: PageRows | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly mustBeComplete?: boolean | undefined;
  /** Estimated number of records needed from each partition. */
  readonly needed?: number;
}

interface ScanResult {
  /** The next offset to read in each partition. */
  readonly reached: Map<number, number>;
  /** Number of records read. */
  readonly scanned: number;
  /** Whether all records of the ranges were read. */
  readonly isComplete: boolean;
}

interface Backwards<T> {
  readonly topic: string;
  readonly bounds: ReadonlyMap<number, Bounds>;
  /** The offset in each partition before which reading starts. */
  readonly uppers: ReadonlyMap<number, number>;
  /** Records of each partition in the first step. */
  readonly step: number;
  readonly msMax?: number | undefined;
  readonly take: (record: RawRecord) => T | undefined;
  readonly filter?: RecordFilter;
  readonly withUncommitted?: boolean | undefined;
  readonly rows?: PageRows;
  readonly bytesOf: (kept: T) => number;
  readonly isEnough: (found: readonly T[]) => boolean;
  readonly signal?: AbortSignal;
}

/** Reads pages of messages in both directions, and single records. */
export class MessageReader {
  readonly #kafka: Kafka;
  readonly #masks: Masks | undefined;
  readonly #serde: SchemaSerde | undefined;
  readonly #bounds: ScanBounds;

  constructor(kafka: Kafka, bounds: ScanBounds = SCAN_BOUNDS, masks?: Masks, serde?: SchemaSerde) {
    this.#kafka = kafka;
    this.#masks = masks;
    this.#serde = serde;
    this.#bounds = bounds;
  }

  async page(request: PageRequest): Promise<MessagePage> {
    const { bounds, unavailable, held } = await topicBounds(this.#kafka, request);
    const filter = new RecordFilter(request, this.decoder());
    const page = await this.#page(request, bounds, filter);
    const { topic, withUncommitted, signal } = request;
    const notes = [...unavailableNotes(unavailable), ...filter.notes({ isCounted: false })];
    const refutedNotes = filter.refutedNotes();
    const [heldBack] = openTransactionNotes(held);
    return {
      ...page,
      ...(withUncommitted ? { messages: await this.marked(topic, page.messages, signal) } : {}),
      ...(notes.length > 0 ? { notes } : {}),
      ...(refutedNotes.length > 0 ? { refutedNotes } : {}),
      ...(heldBack === undefined ? {} : { heldBack }),
    };
  }

  /** A decoder for one request, with the user's schemas and masks. */
  decoder(): RecordDecoder {
    return new RecordDecoder(this.#serde, this.#masks);
  }

  /** First and end offsets of one partition or of all, including open transactions. */
  async bounds(topic: string, partition: number | undefined): Promise<Map<number, Bounds>> {
    return (await topicBounds(this.#kafka, { topic, partition, withUncommitted: true })).bounds;
  }

  /** Marks the rows that a reader of committed records does not get. A record does not tell that, so they are read again. */
  async marked(
    topic: string,
    rows: readonly MessageRow[],
    signal?: AbortSignal,
  ): Promise<readonly MessageRow[]> {
    if (rows.length === 0) return rows;
    const only = rows.length === 1 ? rows[0]?.partition : undefined;
    const { bounds } = await topicBounds(this.#kafka, { topic, partition: only });
    const decided = rows.filter(({ partition, offset }) => {
      const end = bounds.get(partition)?.end;
      if (end === undefined) throw incompleteRead(`partition ${partition} has lost its leader`);
      return offset < end;
    });
    const aborted = new Set(decided.map(placeOf));
    const take = (record: RawRecord): void => void aborted.delete(placeOf(record));
    const { isComplete } = await this.#scan({ topic, ranges: rangesOf(decided), take, signal });
    if (!isComplete) throw incompleteRead("the request has ended");
    return rows.map((row) => {
      if (aborted.has(placeOf(row))) return { ...row, transaction: "aborted" };
      const isOpen = row.offset >= (bounds.get(row.partition)?.end ?? 0);
      return isOpen ? { ...row, transaction: "open" } : row;
    });
  }

  /** Reads the records of rows again, with other limits. Deleted records are left out. */
  async rowsAt(
    topic: string,
    wanted: readonly MessageRow[],
    { bytesMax, finish, signal }: Pick<PageRequest, "bytesMax" | "finish" | "signal">,
  ): Promise<ReadonlyMap<MessageRow, MessageRow>> {
    const byPlace = new Map(wanted.map((row) => [placeOf(row), row]));
    const found = new Map<MessageRow, MessageRow>();
    const rows = new PageRows(finish);
    const take = (record: RawRecord): void => {
      const row = byPlace.get(placeOf(record));
      if (row !== undefined) found.set(row, rows.add(rowOf(record, this.#masks, bytesMax), record));
    };
    await this.#scan({
      topic,
      ranges: rangesOf(wanted),
      take,
      rows,
      signal,
      withUncommitted: true,
    });
    await rows.finish();
    return found;
  }

  /** The record at an offset, even if it is not committed, or `undefined` if the offset has none or it was deleted. */
  async record(topic: string, partition: number, offset: number): Promise<RawRecord | undefined> {
    const ranges = new Map([[partition, { from: offset, to: offset + 1 }]]);
    let found: RawRecord | undefined;
    const take = (record: RawRecord): void => {
      if (record.offset === offset) found = record;
    };
    await this.#scan({ topic, ranges, take, withUncommitted: true });
    return found;
  }

  /** The last committed record with this key before an offset. Reads backwards until the limits of a request. */
  async previousOf(
    topic: string,
    partition: number,
    offset: number,
    key: Buffer,
  ): Promise<{ readonly record: RawRecord | undefined; readonly scanned: number }> {
    const { bounds } = await topicBounds(this.#kafka, { topic, partition });
    const outcome = await this.#backwards<number>({
      topic,
      bounds,
      uppers: new Map([[partition, Math.min(offset, bounds.get(partition)?.end ?? 0)]]),
      step: BATCH_MAX,
      take: (record) => (record.key?.equals(key) === true ? record.offset : undefined),
      bytesOf: () => 0,
      isEnough: (found) => found.length > 0,
    });
    // All are from one partition, in the order of their offsets.
    const last = outcome.found.at(-1);
    const record = last === undefined ? undefined : await this.record(topic, partition, last);
    return { record, scanned: outcome.scanned };
  }

  async #page(
    request: PageRequest,
    bounds: Map<number, Bounds>,
    filter: RecordFilter,
  ): Promise<MessagePage> {
    const { beginning, before, after, until } = request;
    if (before !== undefined || (after === undefined && beginning.kind === "newest"))
      return this.#backward(request, bounds, before ?? endsOf(bounds), filter);
    const start = after ?? (await this.#startOf(request.topic, beginning, bounds));
    const within = until === undefined ? bounds : endingAt(until, bounds);
    return this.#forward(request, within, start, filter);
  }

  /** The offsets at which a page begins. */
  async #startOf(
    topic: string,
    beginning: Beginning,
    bounds: Map<number, Bounds>,
  ): Promise<Cursor> {
    if (beginning.kind === "time") {
      const queries = [...bounds.keys()].map((partition) => ({
        topic,
        partition,
        at: { timestamp: beginning.timeMs },
      }));
      const found = await this.#kafka.admin.listOffsets(queries, { timeoutMs: CALL_MAX_MS });
      for (const { error } of found) if (error !== undefined) throw error;
      return new Map(
        found.map(({ partition, value }) => [
          partition,
          value?.offset ?? bounds.get(partition)?.end ?? 0,
        ]),
      );
    }
    const offset = beginning.kind === "offset" ? beginning.offset : 0;
    return new Map(
      [...bounds].map(([partition, { start }]) => [partition, Math.max(start, offset)]),
    );
  }

  /** The oldest messages from `begin` on. */
  async #forward(
    request: PageRequest,
    bounds: Map<number, Bounds>,
    begin: Cursor,
    filter: RecordFilter,
  ): Promise<MessagePage> {
    const { limit, bytesMax, mustBeComplete } = request;
    const budget = new Budget(this.#bounds, () => this.#nowMs());
    const ranges = new Map<number, Range>();
    for (const [partition, { start, end }] of bounds) {
      if (mustBeComplete === true && (begin.get(partition) ?? start) < Math.min(start, end)) {
        throw incompleteRead(`records of partition ${partition} were deleted meanwhile`);
      }
      const from = Math.max(start, begin.get(partition) ?? start);
      if (from < end) ranges.set(partition, { from, to: end });
    }
    const found = new Map<number, MessageRow[]>();
    const { perPartition, inPage } = shareOf(request, ranges.size);
    const rows = new PageRows(request.finish);
    const take = (record: RawRecord): boolean => {
      const row = rows.add(rowOf(record, this.#masks, bytesMax), record);
      budget.heldBytes += shownBytes(row);
      const list = found.get(record.partition);
      if (list === undefined) found.set(record.partition, [row]);
      else list.push(row);
      return (found.get(record.partition)?.length ?? 0) < perPartition;
    };
    const needed = hasConditions(request) ? Infinity : perPartition;
    const scan = { ...request, ranges, budget, filter, take, rows, needed };
    const { reached } = await this.#scan(scan);
    const kept = inTimeOrder([...found.values()].flat())
      .slice(0, inPage)
      .sort(byTime);
    await rows.finish(kept);
    const next = new Map(reached);
    const left = new Set([...found.values()].flat());
    for (const record of kept) left.delete(record);
    for (const record of left) {
      next.set(
        record.partition,
        Math.min(next.get(record.partition) ?? record.offset, record.offset),
      );
    }
    const hasMore = [...next].some(
      ([partition, offset]) => offset < (bounds.get(partition)?.end ?? 0),
    );
    const first = new Map(
      [...bounds].map(([partition, { start, end }]) => [
        partition,
        Math.max(start, Math.min(end, begin.get(partition) ?? start)),
      ]),
    );
    const hasOlder = [...first].some(
      ([partition, offset]) => offset > (bounds.get(partition)?.start ?? 0),
    );
    return {
      messages: kept,
      ...(hasOlder ? { older: writeCursor(first) } : {}),
      ...(hasMore ? { newer: writeCursor(new Map([...first, ...next])) } : {}),
      scanned: Math.min(budget.scanned, between(first, next)),
      remaining: between(next, endsOf(bounds)),
      ...(budget.isSpent && kept.length < limit && hasMore ? { partial: true as const } : {}),
    };
  }

  /** The newest messages before `end`. */
  async #backward(
    request: PageRequest,
    bounds: Map<number, Bounds>,
    before: Cursor,
    filter: RecordFilter,
  ): Promise<MessagePage> {
    const { limit, topic, bytesMax, signal } = request;
    const uppers = new Map<number, number>();
    for (const [partition, { start, end }] of bounds) {
      uppers.set(partition, Math.max(start, Math.min(end, before.get(partition) ?? end)));
    }
    const { perPartition, inPage } = shareOf(request, bounds.size);
    const rows = new PageRows(request.finish);
    const span = Math.min(request.span ?? 0, this.#bounds.recordsMax);
    const { found, lowers, scanned, isSpent } = await this.#backwards<MessageRow>({
      topic,
      bounds,
      uppers,
      step: Math.max(perPartition, Math.floor(span / Math.max(1, bounds.size))),
      msMax: request.mustBeComplete === true ? COMPLETE_STEP_MS_MAX : undefined,
      take: (record) => rows.add(rowOf(record, this.#masks, bytesMax), record),
      rows,
      filter,
      withUncommitted: request.withUncommitted,
      bytesOf: shownBytes,
      isEnough: ({ length }) => length >= perPartition,
      signal,
    });
    const sorted = inTimeOrder(found);
    const kept = sorted.slice(-inPage).sort(byTime);
    await rows.finish(kept);
    const next = new Map(lowers);
    for (const record of sorted.slice(0, -inPage)) {
      next.set(record.partition, Math.max(next.get(record.partition) ?? 0, record.offset + 1));
    }
    const hasMore = [...next].some(
      ([partition, offset]) => offset > (bounds.get(partition)?.start ?? 0),
    );
    const hasNewer = [...uppers].some(
      ([partition, offset]) => offset < (bounds.get(partition)?.end ?? 0),
    );
    return {
      messages: kept,
      ...(hasMore ? { older: writeCursor(next) } : {}),
      ...(hasNewer ? { newer: writeCursor(uppers) } : {}),
      scanned: Math.min(scanned, between(next, uppers)),
      remaining: between(startsOf(bounds), next),
      ...(isSpent && kept.length < limit && hasMore ? { partial: true as const } : {}),
    };
  }

  /**
   * Reads backwards from `uppers` in steps, until `isEnough` or the limits are reached. The records of a step count only
   * if the step is complete, because the offsets below an incomplete one were not read.
   */
  async #backwards<T>({
    topic,
    bounds,
    uppers,
    step: firstStep,
    msMax = this.#bounds.msMax,
    take,
    filter,
    withUncommitted,
    rows,
    bytesOf,
    isEnough,
    signal,
  }: Backwards<T>): Promise<{
    readonly found: T[];
    readonly lowers: Map<number, number>;
    readonly scanned: number;
    readonly isSpent: boolean;
  }> {
    const budget = new Budget({ ...this.#bounds, msMax }, () => this.#nowMs());
    const lowers = new Map(uppers);
    const found: T[] = [];
    let scanned = 0;
    let step = firstStep;
    const isAborted = (): boolean => signal?.aborted === true;
    while (!isEnough(found) && !budget.isSpent && !isAborted()) {
      const ranges = new Map<number, Range>();
      for (const [partition, to] of lowers) {
        const from = Math.max(bounds.get(partition)?.start ?? 0, to - step);
        if (from < to) ranges.set(partition, { from, to });
      }
      if (ranges.size === 0) break;
      const kept: T[] = [];
      const leftMs = budget.msLeft;
      const keep = (record: RawRecord): void => {
        const one = take(record);
        if (one === undefined) return;
        budget.heldBytes += bytesOf(one);
        kept.push(one);
      };
      // The smallest step has no limits, so that every request makes progress.
      const scan = { topic, ranges, filter, withUncommitted, take: keep, rows, signal };
      const outcome = await this.#scan(step === 1 ? scan : { ...scan, budget });
      if (!outcome.isComplete) {
        if (scanned > 0 || isAborted()) break;
        await rows?.finish([]);
        budget.reset();
        step = Math.max(1, Math.floor(step / STEP_GROWTH));
        continue;
      }
      scanned += outcome.scanned;
      pushAll(found, kept);
      for (const [partition, { from }] of ranges) lowers.set(partition, from);
      const tookMs = Math.max(1, leftMs - budget.msLeft);
      const affordable = Math.min(
        Math.floor(budget.recordsLeft / ranges.size),
        Math.floor((step * budget.msLeft * STEP_SHARE) / tookMs),
      );
      // A much smaller step is not worth its connection, and the next request covers it.
      if (affordable < step / STEP_GROWTH) break;
      step = Math.min(affordable, step * (found.length === 0 ? EMPTY_STEP_GROWTH : STEP_GROWTH));
    }
    const hasMore = [...lowers].some(
      ([partition, offset]) => offset > (bounds.get(partition)?.start ?? 0),
    );
    return { found, lowers, scanned, isSpent: hasMore && !isEnough(found) };
  }

  /** Reads the records of the ranges. */
  async #scan({
    topic,
    ranges,
    budget,
    filter,
    withUncommitted,
    take,
    rows,
    signal,
    mustBeComplete,
    needed = largest(
      [...ranges.values()].map(({ from, to }) => to - from),
      0,
    ),
  }: Scan): Promise<ScanResult> {
    const reached = new Map([...ranges].map(([partition, { from }]) => [partition, from]));
    if (ranges.size === 0) return { reached, scanned: 0, isComplete: true };
    const open = new Map(ranges);
    let scanned = 0;
    const turns = new Turns(this.#kafka.cluster.platform.clock);
    const consumer = this.#kafka.consume(topic, {
      partitions: [...ranges.keys()],
      from: {
        offsets: [...ranges].map(([partition, { from }]) => ({ topic, partition, offset: from })),
      },
      until: "end",
      isolation: withUncommitted === true ? "read_uncommitted" : "read_committed",
      onOutOfRange: mustBeComplete === true ? "fail" : "earliest",
      prefetchMaxBytes: PREFETCH_BYTES_MAX,
      ...(needed > FEW_RECORDS ? {} : { fetchPartitionMaxBytes: FEW_FETCH_BYTES }),
      ...(signal === undefined ? {} : { signal }),
    });
    const leave = (partition: number): void => {
      open.delete(partition);
      consumer.pause([{ topic, partition }]);
    };
    try {
      for await (const batch of consumer.batches({ max: BATCH_MAX, maxBytes: BATCH_BYTES_MAX })) {
        for (const record of batch) {
          const range = open.get(record.partition);
          if (range === undefined) continue;
          if (record.offset >= range.to) {
            reached.set(record.partition, range.to);
            leave(record.partition);
            continue;
          }
          scanned++;
          if (budget !== undefined) budget.scanned++;
          reached.set(record.partition, record.offset + 1);
          const match = filter?.matches(record) ?? true;
          const isMatch = typeof match === "boolean" ? match : await match;
          if (turns.isOverAfter(record.sizeBytes)) await turns.next();
          const isEnough = isMatch && take(record) === false;
          if (isEnough || record.offset + 1 >= range.to) leave(record.partition);
          const grownBytes = rows?.isFull === true ? await rows.finish() : 0;
          if (budget !== undefined) budget.heldBytes += grownBytes;
        }
        if (open.size === 0) return { reached, scanned, isComplete: true };
        if (budget?.isSpent === true) return { reached, scanned, isComplete: false };
      }
      if (signal?.aborted === true) return { reached, scanned, isComplete: false };
      // The consumer reached the end: the remaining offsets are markers, aborted records or gaps after compaction.
      for (const [partition, { to }] of open) reached.set(partition, to);
      return { reached, scanned, isComplete: true };
    } finally {
      await consumer.close();
    }
  }

  #nowMs(): number {
    return this.#kafka.cluster.platform.clock.monotonicMs();
  }
}

/** Records to take from each partition, and the limit for the page. */
function shareOf(
  { limit, isAnyOrder }: PageRequest,
  partitions: number,
): { readonly perPartition: number; readonly inPage: number } {
  // In the order of time any partition may have the whole page, so each one is read that far.
  if (isAnyOrder !== true) return { perPartition: limit, inPage: limit };
  return { perPartition: Math.ceil(limit / Math.max(1, partitions)), inPage: Infinity };
}

/** A cursor at the end of each partition. */
export function endsOf(bounds: ReadonlyMap<number, Bounds>): Cursor {
  return new Map([...bounds].map(([partition, { end }]) => [partition, end]));
}

function startsOf(bounds: ReadonlyMap<number, Bounds>): Cursor {
  return new Map([...bounds].map(([partition, { start }]) => [partition, start]));
}

function placeOf({ partition, offset }: Pick<MessageRow, "partition" | "offset">): string {
  return `${partition} ${offset}`;
}

/** The smallest ranges that contain these rows. */
function rangesOf(rows: readonly MessageRow[]): Map<number, Range> {
  const ranges = new Map<number, Range>();
  for (const { partition, offset } of rows.toSorted((a, b) => a.offset - b.offset))
    ranges.set(partition, { from: ranges.get(partition)?.from ?? offset, to: offset + 1 });
  return ranges;
}

function endingAt(until: Cursor, bounds: ReadonlyMap<number, Bounds>): Map<number, Bounds> {
  return new Map(
    [...bounds].map(([partition, { start, end }]) => [
      partition,
      { start, end: Math.min(end, until.get(partition) ?? end) },
    ]),
  );
}

/** Number of offsets between two cursors. */
function between(from: Cursor, to: Cursor): number {
  let count = 0;
  for (const [partition, offset] of from) count += (to.get(partition) ?? offset) - offset;
  return count;
}
