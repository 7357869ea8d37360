import { listNames } from "../../common/core/quantity-text.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import type { ConsumeOptions } from "../../libraries/client/consumer/consumer-options.ts";
import {
  readRanges,
  type OffsetRange,
  type RangeOptions,
} from "../../libraries/client/consumer/read-ranges.ts";
import { KafkaError } from "../../libraries/client/errors/errors.ts";
import { MIB } from "../../libraries/client/options/kinds.ts";
import type { ConsumerRecord } from "../../libraries/client/reading/consumer-record.ts";
import { Turns } from "../../common/platform/turns.ts";
import { compactedAmong, CurrentRows } from "./current-rows.ts";
import {
  rangeNotes,
  resolveRanges,
  type PartitionRange,
  type ResolveOptions,
  type SelectedRanges,
} from "./partition-ranges.ts";
import type { RecordDecoder } from "./record-decoder.ts";
import { RecordFilter, type LeftOutRecords } from "./record-filter.ts";
import type { Selection } from "./selection.ts";

const PREFETCH_BYTES_MAX = 8 * MIB;

type Batches = AsyncGenerator<readonly ConsumerRecord[], void, undefined>;

/** A signal ends the scan early, and its notes then say so. */
export interface ScanOptions extends ResolveOptions {
  readonly decoder: RecordDecoder;
  /** Continues with the next topic if a transaction stays open, and counts its partition as unavailable. */
  readonly skipsBlocked?: boolean;
  /** Gets each record of the range before the conditions do. */
  readonly onChecked?: ((record: ConsumerRecord) => void) | undefined;
}

/** In offsets, so it includes markers and gaps. */
export interface ScanProgress {
  readonly read: number;
  readonly total: number;
}

/** Reads the records of a selection once, topic by topic. */
export class SelectionScan {
  readonly #cluster: Cluster;
  readonly #selection: Selection;
  readonly #options: ScanOptions;
  readonly #filter: RecordFilter;
  #selected: SelectedRanges = { ranges: [], unavailable: [], accepts: undefined };
  #isStopped = false;
  /** The topics that are read as current rows because of their policy. */
  #compacted: readonly string[] = [];
  readonly #tables: CurrentRows[] = [];

  constructor(cluster: Cluster, selection: Selection, options: ScanOptions) {
    this.#cluster = cluster;
    this.#selection = selection;
    this.#options = options;
    this.#filter = new RecordFilter(selection, options.decoder);
  }

  get ranges(): readonly PartitionRange[] {
    return this.#selected.ranges;
  }

  /** Whether some topic was read as its current rows. */
  get isCurrent(): boolean {
    return this.#tables.length > 0;
  }

  get progress(): ScanProgress {
    const progress = { read: 0, total: 0 };
    const passes = this.#tables.flatMap((table) => table.passes);
    for (const { from, next, until } of [...passes, ...this.#selected.ranges]) {
      progress.read += Math.max(0, next - from);
      progress.total += Math.max(0, until - from);
    }
    return progress;
  }

  /** Says what the answer lacks, in whole sentences. */
  notes(): string[] {
    return [
      ...this.#policyNotes(),
      ...rangeNotes(this.#selection, this.#selected),
      ...(this.#isStopped ? ["The search was stopped before its end."] : []),
      ...this.#filter.notes(),
    ];
  }

  leftOut(): LeftOutRecords[] {
    return this.#filter.leftOut();
  }

  /** Yields the matches in the order of each partition. A batch may be empty, so that the caller can show the progress. */
  async *batches(): Batches {
    const { signal } = this.#options;
    try {
      this.#selected = await resolveRanges(this.#cluster, this.#selection, this.#options);
      const { topics, rows } = this.#selection;
      if (rows === "byPolicy")
        this.#compacted = await compactedAmong(this.#cluster, topics, { signal });
      const tables = new Set(rows === "current" ? topics : this.#compacted);
      for (const [topic, own] of Map.groupBy(this.#selected.ranges, (range) => range.topic))
        yield* tables.has(topic) ? this.#readTable(topic, own) : this.#readTopic(topic, own);
    } catch (thrown) {
      const isStop = thrown instanceof KafkaError || thrown === signal?.reason;
      if (signal?.aborted !== true || !isStop) throw thrown;
      this.#isStopped = true;
    }
  }

  /**
   * **No row is lost to the log cleaner.** It may remove a row before that is read, if its key gets a newer record meanwhile. So
   * the records that have arrived during the scan are read too, for the keys that have had no row yet.
   */
  async *#readTable(topic: string, ranges: readonly PartitionRange[]): Batches {
    const request = { ...this.#selection, topics: [topic] };
    const table = await CurrentRows.open(this.#cluster, request, ranges);
    this.#tables.push(table);
    // How far a late record lies behind a time depends on the cleaner too.
    const endOf = (range: PartitionRange): number =>
      request.until.kind === "time" ? range.readableEnd : range.until;
    try {
      for (const range of ranges) range.until = endOf(range);
      yield* this.#readTopic(topic, ranges, table);
      if (ranges.some(({ next, until }) => next < until)) return;
      const options = { ...this.#options, endsAtTransaction: true };
      const later = (await resolveRanges(this.#cluster, request, options)).ranges;
      const ends = new Map(later.map((range) => [range.partition, range]));
      for (const range of ranges) {
        const now = ends.get(range.partition);
        if (now === undefined || endOf(now) <= range.until) continue;
        range.next = Math.max(range.next, now.from);
        Object.assign(range, { end: now.end, readableEnd: now.readableEnd, until: endOf(now) });
      }
      yield* this.#readTopic(topic, ranges, table);
    } finally {
      table.close();
    }
  }

  *#policyNotes(): Generator<string> {
    if (this.#compacted.length > 0)
      yield `The answer has the current rows of ${listNames(this.#compacted)}, because a compacted topic keeps only the newest record of each key. To add up all records, pass --all-records, or type "with replaced records" into the console's search bar.`;
  }

  async *#readTopic(
    topic: string,
    ranges: readonly PartitionRange[],
    table?: CurrentRows,
  ): Batches {
    const { signal, mustBeComplete, skipsBlocked, onChecked } = this.#options;
    const { accepts: isInRange, unavailable, transactionWaitMs } = this.#selected;
    const accepts: SelectedRanges["accepts"] = (record, range) => {
      if (isInRange?.(record, range) === false) return false;
      onChecked?.(record);
      return true;
    };
    const { withUncommitted } = this.#selection;
    const scan = {
      ranges,
      accepts,
      signal,
      withUncommitted,
      transactionWaitMs,
      filter: this.#filter,
      table,
    };
    try {
      yield* scanRanges(this.#cluster, topic, scan);
    } catch (thrown) {
      const code = thrown instanceof KafkaError ? thrown.code : undefined;
      const isStall =
        code === "TIMED_OUT" || (code === "TRANSACTION_OPEN" && skipsBlocked === true);
      if (!isStall || mustBeComplete === true) throw thrown;
      const stalled = ranges.filter(({ next, until }) => next < until);
      this.#selected = { ...this.#selected, unavailable: [...unavailable, ...stalled] };
    }
  }
}

export interface RangeScan<Range extends OffsetRange> extends RangeOptions<Range> {
  readonly filter?: RecordFilter | undefined;
  readonly withUncommitted?: boolean | undefined;
  /** The filter gets only the current rows. */
  readonly table?: CurrentRows | undefined;
}

/** Yields the records of ranges that a filter takes. A batch may be empty. */
export async function* scanRanges<Range extends OffsetRange>(
  cluster: Cluster,
  topic: string,
  scan: RangeScan<Range>,
  consume: Pick<ConsumeOptions, "onOutOfRange" | "fetchPartitionMaxBytes"> = {},
): Batches {
  const { table, withUncommitted, signal, transactionWaitMs } = scan;
  const turns = new Turns(cluster.platform.clock);
  if (table !== undefined) {
    const ranges = table.firstPassFor(scan.ranges ?? []);
    for await (const records of scanRanges(cluster, topic, { ranges, signal, transactionWaitMs })) {
      for (const record of records) {
        table.add(record);
        if (turns.isOverAfter(record.sizeBytes)) await turns.next();
      }
      yield [];
    }
  }
  const filter = table
    ? { matches: (one: ConsumerRecord) => table.take(one) && (scan.filter?.matches(one) ?? true) }
    : scan.filter;
  const batches = readRanges(cluster, topic, scan, {
    isolation: withUncommitted === true ? "read_uncommitted" : "read_committed",
    // Records that retention deletes meanwhile no longer belong to the topic.
    onOutOfRange: "earliest",
    prefetchMaxBytes: PREFETCH_BYTES_MAX,
    ...consume,
  });
  for await (const records of batches)
    yield filter === undefined ? records : await matchesOf(records, filter, turns);
}

export async function matchesOf(
  records: readonly ConsumerRecord[],
  filter: { matches(record: ConsumerRecord): boolean | Promise<boolean> },
  turns: Turns,
): Promise<ConsumerRecord[]> {
  const found: ConsumerRecord[] = [];
  for (const record of records) {
    const match = filter.matches(record);
    if (typeof match === "boolean" ? match : await match) found.push(record);
    if (turns.isOverAfter(record.sizeBytes)) await turns.next();
  }
  return found;
}
