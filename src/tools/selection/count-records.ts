/** Counts the records of a selection by a field, or adds up a field. */
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { countText } from "../../common/core/quantity-text.ts";
import { Turns } from "../../common/platform/turns.ts";
import { decimalOf, formatDecimal, numberOf, type Decimal } from "./decimal.ts";
import { countedText, FieldReader } from "./field-reader.ts";
import type { Field } from "./field.ts";
import type { ResolveOptions } from "./partition-ranges.ts";
import type { RecordCount } from "./record-count.ts";
import { partsOf, UNREADABLE, type RecordDecoder } from "./record-decoder.ts";
import type { LeftOutRecords } from "./record-filter.ts";
import { SelectionScan, type ScanProgress } from "./selection-scan.ts";
import { selectionRefusal } from "./refusal.ts";
import type { SelectableRecord, Selection } from "./selection.ts";
import { TimeSeries } from "./time-series.ts";
import { ValueTotals, type Total } from "./value-totals.ts";

/** The number of rows in a count, and the length of the value of each. */
export const COUNT_ROWS_MAX = 1000;
const VALUE_LENGTH_MAX = 1000;
/** The console may share its process with a broker. */
const DEFAULT_MEMORY_BYTES = 32 * 1024 * 1024;
const ONE: Decimal = { units: 1n, scale: 0 };
/** `Date` has no later time. */
const TIMESTAMP_MAX = 8.64e15;

export interface CountRequest extends Selection {
  readonly by?: Field | undefined;
  readonly sum?: Field | undefined;
  /** The memory for the totals of the values. Beyond it, small totals are dropped. */
  readonly memoryBytes?: number;
}

/** How a question about records is answered. */
export interface QuestionOptions extends ResolveOptions {
  readonly decoder: RecordDecoder;
  /** Is called after each batch. */
  readonly onProgress?: ((progress: ScanProgress) => void | Promise<void>) | undefined;
}

/**
 * @throws MoldauError if a field is hidden, or has a value that is too long
 */
export function countRecords(
  cluster: Cluster,
  request: CountRequest,
  options: QuestionOptions,
): Promise<RecordCount> {
  return new RecordCounter(cluster, request, options).run();
}

export interface CounterOptions extends QuestionOptions {
  /** Gets each record of the range, and `onCounted` then those that are counted. */
  readonly onChecked?: (record: SelectableRecord) => void;
  readonly onCounted?: (record: SelectableRecord) => void;
}

/** The records that a count has left out, because its field `by` or else its field `sum` cannot be read. */
export interface UnreadableRecords extends Omit<LeftOutRecords, "kind"> {
  readonly field: Field;
}

/** A count that tells what it has found while it runs. */
export class RecordCounter {
  readonly scan: SelectionScan;
  readonly #tally: Tally;
  readonly #request: CountRequest;
  readonly #options: CounterOptions;
  readonly #turns: Turns;

  constructor(cluster: Cluster, request: CountRequest, options: CounterOptions) {
    const { clock } = cluster.platform;
    this.scan = new SelectionScan(cluster, { ...request, rows: rowsOf(request) }, options);
    this.#tally = new Tally(request, options.decoder, clock.nowMs());
    this.#request = request;
    this.#options = options;
    this.#turns = new Turns(clock);
  }

  get unreadable(): readonly UnreadableRecords[] {
    return this.#tally.unreadable.filter((records) => records !== undefined);
  }

  async run(): Promise<RecordCount> {
    const { decoder, onProgress, onCounted } = this.#options;
    const parts = partsOf([this.#request.by, this.#request.sum]);
    for await (const records of this.scan.batches()) {
      for (const record of records) {
        const loading = decoder.load(record, parts);
        if (loading !== undefined) await loading;
        if (this.#tally.add(record)) onCounted?.(record);
        if (this.#turns.isOverAfter(record.sizeBytes)) await this.#turns.next();
      }
      await onProgress?.(this.scan.progress);
    }
    return { ...this.#tally.result(this.scan.notes()), isCurrent: this.scan.isCurrent };
  }
}

/** A sum of the records of a compacted topic would depend on when the log cleaner has run, so it needs a request that names records. */
function rowsOf({ rows, sum, withUncommitted, from, until }: CountRequest): Selection["rows"] {
  const namesRecords = withUncommitted === true || from.kind === "last" || until.kind === "last";
  return rows ?? (sum === undefined || namesRecords ? "all" : "byPolicy");
}

class Tally {
  /** For `by` and for `sum`. */
  readonly unreadable: (UnreadableRecords | undefined)[] = [undefined, undefined];
  readonly #request: CountRequest;
  readonly #by: FieldReader | undefined;
  readonly #sum: FieldReader | undefined;
  readonly #totals: ValueTotals;
  readonly #series = new TimeSeries<string | null>();
  /** With more values than rows, all records are in the series of null. */
  #hasOneSeries = false;
  #count = 0;
  #withoutNumber = 0;
  #withoutTime = 0;

  constructor(request: CountRequest, decoder: RecordDecoder, nowMs: number) {
    const { by, sum, from, until, memoryBytes = DEFAULT_MEMORY_BYTES } = request;
    this.#request = request;
    this.#by = by && new FieldReader(by, decoder);
    this.#sum = sum && new FieldReader(sum, decoder);
    this.#totals = new ValueTotals({ isBySum: sum !== undefined, bytesMax: memoryBytes });
    // The chart shows the whole range that was asked for, so that a time without records is visible.
    const untilMs = until.kind === "time" ? Math.min(nowMs, until.timeMs - 1) : nowMs;
    if (from.kind !== "time" || from.timeMs <= 0 || from.timeMs > untilMs) return;
    this.#series.cover(from.timeMs);
    this.#series.cover(untilMs);
  }

  /** Returns whether the record is counted. */
  add(record: SelectableRecord): boolean {
    const field = this.#by?.read(record) ?? null;
    const summand = this.#sum?.read(record);
    if (field === UNREADABLE || summand === UNREADABLE) {
      const at = field === UNREADABLE ? 0 : 1;
      const reader = (at === 0 ? this.#by : this.#sum)!;
      const records = (this.unreadable[at] ??= {
        field: reader.field,
        count: 0,
        reasons: new Set(),
      });
      records.count++;
      records.reasons.add(reader.doubtAbout(record).reason);
      return false;
    }
    const value = field === null ? null : this.#textOf(field);
    const amount = this.#sum === undefined ? ONE : decimalOf(summand);
    this.#count++;
    this.#totals.add(value, this.#sum && amount);
    if (!this.#hasOneSeries && this.#totals.size > COUNT_ROWS_MAX) {
      this.#hasOneSeries = true;
      this.#series.mergeInto(null);
    }
    if (amount === undefined) this.#withoutNumber++;
    else if (record.timestamp < 0 || record.timestamp > TIMESTAMP_MAX) this.#withoutTime++;
    else this.#series.add(this.#hasOneSeries ? null : value, record.timestamp, amount);
    return true;
  }

  result(notes: readonly string[]): Omit<RecordCount, "isCurrent"> {
    const totals = this.#totals.largest(COUNT_ROWS_MAX);
    const seriesOf = (value: string | null): number[] =>
      this.#series.amountsOf(value).map(numberOf);
    const { fromMs, stepMs } = this.#series.axis;
    return {
      count: this.#count,
      ...(this.#sum && { sum: formatDecimal(this.#totals.sum) }),
      rows: totals.map(({ value, count, sum, droppedMax }) => ({
        value,
        count,
        ...(this.#sum && { sum: formatDecimal(sum) }),
        ...(droppedMax !== undefined && { isPartial: true as const }),
        series: this.#hasOneSeries ? [] : seriesOf(value),
      })),
      ...(this.#hasOneSeries && { series: seriesOf(null) }),
      fromMs,
      stepMs,
      notes: [...new Set([...notes, ...this.#notes(), ...this.#notesOnRows(totals)])],
    };
  }

  *#notes(): Generator<string> {
    const withLeftOut = this.#request.countsLeftOut !== true;
    yield* this.#by?.notes({ withLeftOut }) ?? [];
    yield* this.#sum?.notes({ withLeftOut }) ?? [];
    if (this.#withoutNumber > 0)
      yield `The sum leaves out ${countText(this.#withoutNumber, "record")} in which ${this.#request.sum?.text} is missing or not a number.`;
    if (this.#withoutTime > 0)
      yield `The chart leaves out ${countText(this.#withoutTime, "record")} without a valid timestamp.`;
  }

  *#notesOnRows(rows: readonly Total[]): Generator<string> {
    if (!this.#hasOneSeries) return;
    const { size, droppedMax } = this.#totals;
    const others = countText(
      this.#count - rows.reduce((sum, { count }) => sum + count, 0),
      "record",
    );
    const values = droppedMax === undefined ? size : `more than ${size}`;
    yield `${this.#request.by?.text} has ${values} different values. The answer has the ${rows.length} largest, without a chart for each. Its rows leave out ${others}.`;
    if (droppedMax === undefined) return;
    const most = Math.ceil(droppedMax);
    const amount = this.#sum
      ? `records with a sum of up to ${most}`
      : `up to ${countText(most, "record")}`;
    yield `The values did not fit into memory, so not all figures are exact. A row that is marked as partial may lack ${amount}, and a value with ${amount} more than the last row may be missing. For exact figures, count one partition or a shorter range.`;
  }

  #textOf(field: unknown): string {
    const text = countedText(field);
    if (text.length <= VALUE_LENGTH_MAX) return text;
    throw selectionRefusal(
      `${this.#request.by?.text} has a value of more than ${VALUE_LENGTH_MAX} characters`,
      'Narrow the selection, choose another field, or pipe "moldau consume" into DuckDB.',
    );
  }
}
