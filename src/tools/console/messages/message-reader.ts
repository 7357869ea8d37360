import type { OffsetRange } from "../../../libraries/client/consumer/read-ranges.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { SchemaSerde } from "../../../common/schemas/schema-serde.ts";
import { CurrentRows } from "../../selection/current-rows.ts";
import {
  emptyRangeNotes,
  lateRecordNotes,
  readOnFrom,
  unavailableNotes,
  type SelectedRanges,
} from "../../selection/partition-ranges.ts";
import { RecordDecoder } from "../../selection/record-decoder.ts";
import { RecordFilter } from "../../selection/record-filter.ts";
import { selectionRefusal } from "../../selection/refusal.ts";
import { hasConditions } from "../../selection/selection.ts";
import type { MessagePage, MessageRow } from "../shared/message-api.ts";
import { writeCursor, type Cursor } from "../shared/message-cursor.ts";
import type { Masks } from "./masks.ts";
import { rowOf, shownBytes, type RawRecord } from "./message-row.ts";
import { PageRows, type FinishRows } from "./page-rows.ts";
import { between, cursorOf, endingAt, hasMore, startsOf } from "./range-cursors.ts";
import { Budget, SCAN_BOUNDS, type ScanBounds } from "./scan-budget.ts";
import { incompleteRead } from "./incomplete-read.ts";
import { byTime, inTimeOrder } from "./message-order.ts";
import { searchInTurn } from "./search-turns.ts";
import { rangeOf, type RecordChoice } from "./selection-query.ts";
import { takeBackwards, takeRecords } from "./take-records.ts";
import { boundsOf, heldBackNotes, rangesOf, type Bounds } from "./topic-bounds.ts";

/** A backward step that runs out of time is read again, which only delays a download. */
const COMPLETE_BOUNDS = { msMax: 10 * 60_000 };
/** Each further request for current rows would read all keys again. */
const TABLE_BOUNDS = { ...COMPLETE_BOUNDS, recordsMax: Number.MAX_SAFE_INTEGER };
/** Offsets in the first step of a search for the record before another one. */
const PREVIOUS_STEP = 500;

/** A request for a page of messages. */
export interface PageRequest extends RecordChoice {
  readonly topic: string;
  /** Fails if a partition is unavailable, or if records are deleted before they are read. */
  readonly mustBeComplete?: boolean;
  /** The end of the range at which the list begins. With it, no page has records before the start of the range. */
  readonly first?: "newest" | "oldest" | undefined;
  readonly before: Cursor | undefined;
  readonly after: Cursor | undefined;
  /** The page ends before these offsets. Default: the end of the topic. */
  readonly until?: Cursor;
  readonly limit: number;
  /** Reading backwards, the first step covers so many records instead of only a page. */
  readonly span?: number | undefined;
  /**
   * Returns all matching records that were read, about `limit` of them, the same number from each partition. Pages may then
   * overlap in time. Otherwise only the first or last `limit` of them are returned, and the others are read again.
   */
  readonly isAnyOrder?: boolean;
  /** Reading forwards, returns more than `limit` records if no unread record can precede them, so that they are not read again. */
  readonly mayExceedLimit?: boolean;
  /** Limit for each key, value and header in the response. */
  readonly bytesMax: number;
  /** Gets each row of the page once, while the row still has its record. */
  readonly finish?: FinishRows;
  readonly signal: AbortSignal;
}

type Place = Pick<MessageRow, "partition" | "offset">;

/** The records of a page. */
type PageSource = SelectedRanges & {
  readonly filter: RecordFilter;
  readonly table: CurrentRows | undefined;
};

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

  /** A page of current rows needs the keys of all later records, so it takes its turn among the searches. */
  async page(request: PageRequest): Promise<MessagePage> {
    if (request.rows !== "current") return this.#page(request);
    if (request.isSearchedLater === true) {
      const condition = { name: "rows", value: "current" };
      throw selectionRefusal(
        "JavaScript cannot search current rows",
        "Use a comparison.",
        condition,
      );
    }
    const { clock } = this.#kafka.cluster.platform;
    return searchInTurn(clock, request.signal, (signal) => this.#page({ ...request, signal }));
  }

  async #page(request: PageRequest): Promise<MessagePage> {
    const { topic, beginning, before, after, until, withUncommitted, signal } = request;
    const range = rangeOf(topic, request);
    const selected = await rangesOf(this.#kafka, range, request.mustBeComplete);
    const ranges = selected.ranges
      .map((one) => (request.first === undefined ? one : { ...one, first: one.from }))
      .map((one) => endingAt(one, until?.get(one.partition)));
    const filter = new RecordFilter(request, this.decoder());
    const table =
      request.rows === "current"
        ? await CurrentRows.open(this.#kafka.cluster, range, selected.ranges)
        : undefined;
    const source = { ...selected, ranges, filter, table };
    const isBackward =
      before !== undefined ||
      (after === undefined && (request.first ?? beginning.kind) === "newest");
    const page = await (
      isBackward ? this.#backward(request, source) : this.#forward(request, source)
    ).finally(() => table?.close());
    const notes = [
      ...emptyRangeNotes(range),
      ...unavailableNotes(selected.unavailable),
      ...lateRecordNotes(range, ranges),
      ...filter.notes({ isCounted: false }),
    ];
    const refutedNotes = filter.refutedNotes();
    const [heldBack] = heldBackNotes(ranges);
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
    return boundsOf(
      await rangesOf(
        this.#kafka,
        rangeOf(topic, { partitions: only(partition), withUncommitted: true }),
      ),
    );
  }

  /** Marks the rows that a reader of committed records does not get. A record does not tell that, so they are read again. */
  async marked(
    topic: string,
    rows: readonly MessageRow[],
    signal?: AbortSignal,
  ): Promise<readonly MessageRow[]> {
    if (rows.length === 0) return rows;
    const partitions = rows.length === 1 ? only(rows[0]?.partition) : undefined;
    const bounds = boundsOf(await rangesOf(this.#kafka, rangeOf(topic, { partitions })));
    const decided = rows.filter(({ partition, offset }) => {
      const end = bounds.get(partition)?.end;
      if (end === undefined) throw incompleteRead(`partition ${partition} has lost its leader`);
      return offset < end;
    });
    const aborted = new Set(decided.map(placeOf));
    const take = (record: RawRecord): void => void aborted.delete(placeOf(record));
    const isComplete = await takeRecords(this.#kafka.cluster, {
      topic,
      ranges: rangesAround(topic, decided),
      take,
      signal,
    });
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
    await takeRecords(this.#kafka.cluster, {
      topic,
      ranges: rangesAround(topic, wanted),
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
    const ranges = rangesAround(topic, [{ partition, offset }]);
    let found: RawRecord | undefined;
    const take = (record: RawRecord): void => void (found = record);
    await takeRecords(this.#kafka.cluster, { topic, ranges, take, withUncommitted: true });
    return found;
  }

  /** The last committed record with this key before an offset. Reads backwards until the limits of a request. */
  async previousOf(
    topic: string,
    partition: number,
    offset: number,
    key: Buffer,
  ): Promise<{ readonly record: RawRecord | undefined; readonly scanned: number }> {
    const { ranges } = await rangesOf(this.#kafka, rangeOf(topic, { partitions: [partition] }));
    const outcome = await takeBackwards<number>(this.#kafka.cluster, {
      topic,
      ranges,
      uppers: cursorOf(ranges, ({ until }) => Math.min(offset, until)),
      step: PREVIOUS_STEP,
      budget: this.#budget(),
      take: (record) => (record.key?.equals(key) === true ? record.offset : undefined),
      bytesOf: () => 0,
      isEnough: (found) => found.length > 0,
    });
    // All are from one partition, in the order of their offsets.
    const last = outcome.found.at(-1);
    const record = last === undefined ? undefined : await this.record(topic, partition, last);
    return { record, scanned: outcome.scanned };
  }

  /** The oldest messages from the cursor `after` on, or else from the beginning of the request. */
  async #forward(request: PageRequest, source: PageSource): Promise<MessagePage> {
    const { limit, bytesMax, mustBeComplete, after, to } = request;
    const { ranges } = source;
    const budget = this.#budget(source.table && TABLE_BOUNDS);
    for (const range of ranges) {
      const { partition, first, from, until } = range;
      const begin = after?.get(partition) ?? from;
      if (mustBeComplete === true && begin < Math.min(first, until))
        throw incompleteRead(`records of partition ${partition} were deleted meanwhile`);
      // An earlier page has found late records.
      if (to?.kind === "time" && after?.has(partition) === true && begin > until)
        readOnFrom(range, begin);
      range.next = Math.max(first, Math.min(range.until, begin));
    }
    const begins = cursorOf(ranges, ({ next }) => next);
    const found = new Map<number, MessageRow[]>();
    const { perPartition, inPage } = shareOf(request, ranges.filter(hasMore).length);
    const rows = new PageRows(request.finish);
    const take = (record: RawRecord): boolean => {
      const row = rows.add(rowOf(record, this.#masks, bytesMax), record);
      budget.heldBytes += shownBytes(row);
      found.getOrInsert(record.partition, []).push(row);
      return (found.get(record.partition)?.length ?? 0) < perPartition;
    };
    const needed = hasConditions(request) ? Infinity : perPartition;
    await takeRecords(this.#kafka.cluster, {
      ...request,
      ...source,
      budget,
      mayStop: true,
      take,
      rows,
      needed,
    });
    const merged = inTimeOrder([...found.values()].flat());
    const ends = ranges.filter(hasMore).map(({ partition }) => found.get(partition)?.at(-1));
    const certain = request.mayExceedLimit === true ? countUpToFirst(merged, ends) : 0;
    const kept = merged.slice(0, Math.max(inPage, certain)).sort(byTime);
    await rows.finish(kept);
    const next = cursorOf(ranges, (range) => range.next);
    const left = new Set(merged);
    for (const record of kept) left.delete(record);
    for (const record of left) {
      next.set(
        record.partition,
        Math.min(next.get(record.partition) ?? record.offset, record.offset),
      );
    }
    const remaining = between(
      next,
      cursorOf(ranges, ({ until }) => until),
    );
    const hasOlder = between(startsOf(ranges), begins) > 0;
    return {
      messages: kept,
      ...(hasOlder ? { older: writeCursor(begins) } : {}),
      ...(remaining > 0 ? { newer: writeCursor(next) } : {}),
      scanned: Math.min(budget.scanned, between(begins, next)),
      remaining,
      ...(budget.isSpent && kept.length < limit && remaining > 0 ? { partial: true as const } : {}),
    };
  }

  /** The offsets before which a backward page begins. */
  async #uppersOf(
    request: PageRequest,
    { ranges, accepts, transactionWaitMs }: PageSource,
  ): Promise<Cursor> {
    const { before, to } = request;
    if (before !== undefined || to?.kind !== "time") {
      return cursorOf(ranges, ({ partition, first, until, readableEnd }) => {
        const end = to?.kind === "time" ? readableEnd : until;
        return Math.max(first, Math.min(end, before?.get(partition) ?? until));
      });
    }
    // The newest record of a range of times may follow records that are later than the range.
    for (const range of ranges) range.next = Math.min(range.to, range.until);
    const uppers = cursorOf(ranges, ({ next }) => next);
    const take = ({ partition, offset }: RawRecord): void => void uppers.set(partition, offset + 1);
    await takeRecords(this.#kafka.cluster, {
      ...request,
      rows: undefined,
      ranges,
      accepts,
      transactionWaitMs,
      take,
    });
    return uppers;
  }

  /** The newest messages before the cursor `before`, or else before the end of the request. */
  async #backward(request: PageRequest, source: PageSource): Promise<MessagePage> {
    const { limit, topic, bytesMax, signal } = request;
    const { ranges } = source;
    const uppers = await this.#uppersOf(request, source);
    const { perPartition, inPage } = shareOf(request, ranges.length);
    const rows = new PageRows(request.finish);
    const span = Math.min(request.span ?? 0, this.#bounds.recordsMax);
    const { found, lowers, scanned, isSpent } = await takeBackwards<MessageRow>(
      this.#kafka.cluster,
      {
        ...source,
        topic,
        uppers,
        step: Math.max(perPartition, Math.floor(span / Math.max(1, ranges.length))),
        budget: this.#budget(
          source.table ? TABLE_BOUNDS : request.mustBeComplete ? COMPLETE_BOUNDS : {},
        ),
        take: (record) => rows.add(rowOf(record, this.#masks, bytesMax), record),
        rows,
        withUncommitted: request.withUncommitted,
        bytesOf: shownBytes,
        isEnough: ({ length }) => length >= perPartition,
        signal,
      },
    );
    const sorted = inTimeOrder(found);
    const kept = sorted.slice(-inPage).sort(byTime);
    await rows.finish(kept);
    const next = new Map(lowers);
    for (const record of sorted.slice(0, -inPage)) {
      next.set(record.partition, Math.max(next.get(record.partition) ?? 0, record.offset + 1));
    }
    const remaining = between(startsOf(ranges), next);
    const hasNewer =
      request.before !== undefined &&
      ranges.some(({ partition, until }) => (uppers.get(partition) ?? until) < until);
    return {
      messages: kept,
      ...(remaining > 0 ? { older: writeCursor(next) } : {}),
      ...(hasNewer ? { newer: writeCursor(uppers) } : {}),
      scanned: Math.min(scanned, between(next, uppers)),
      remaining,
      ...(isSpent && kept.length < limit && remaining > 0 ? { partial: true as const } : {}),
    };
  }

  #budget(bounds?: Partial<ScanBounds>): Budget {
    const { clock } = this.#kafka.cluster.platform;
    return new Budget({ ...this.#bounds, ...bounds }, () => clock.monotonicMs());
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

/** The number of rows up to the first of `ends`, which are the last rows of the partitions that have more. One without rows may precede all. */
function countUpToFirst(
  rows: readonly MessageRow[],
  ends: readonly (MessageRow | undefined)[],
): number {
  const stops = new Set(ends);
  if (stops.size === 0) return rows.length;
  return stops.has(undefined) ? 0 : rows.findIndex((row) => stops.has(row)) + 1;
}

function only(partition: number | undefined): number[] | undefined {
  return partition === undefined ? undefined : [partition];
}

function placeOf({ partition, offset }: Place): string {
  return `${partition} ${offset}`;
}

/** The smallest ranges that contain these rows. */
function rangesAround(topic: string, rows: readonly Place[]): OffsetRange[] {
  const ranges = new Map<number, OffsetRange>();
  for (const { partition, offset } of rows.toSorted((a, b) => a.offset - b.offset)) {
    const next = ranges.get(partition)?.next ?? offset;
    ranges.set(partition, { topic, partition, next, until: offset + 1 });
  }
  return [...ranges.values()];
}
