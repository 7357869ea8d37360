/** Counts the records of a selection by a field, or adds up a field. */
import type { Cluster } from "../client/cluster/cluster.ts";
import { countText } from "../core/quantity-text.ts";
import { Turns } from "../platform/turns.ts";
import {
  addDecimals,
  compareDecimals,
  decimalOf,
  formatDecimal,
  ZERO,
  type Decimal,
} from "./decimal.ts";
import { FieldReader } from "./field-reader.ts";
import { valueText, type Field } from "./field.ts";
import { partsOf, UNREADABLE, type RecordDecoder } from "./record-decoder.ts";
import { SelectionScan, type ScanProgress } from "./selection-scan.ts";
import { selectionRefusal } from "./refusal.ts";
import type { SelectableRecord, Selection } from "./selection.ts";
import { TimeSeries } from "./time-series.ts";

/** The number of different values by which records are counted, and the length of each. */
export const DISTINCT_VALUES_MAX = 1000;
const VALUE_LENGTH_MAX = 1000;
const ONE: Decimal = { units: 1n, scale: 0 };
/** `Date` has no later time. */
const TIMESTAMP_MAX = 8.64e15;

export interface CountRequest extends Selection {
  readonly by?: Field | undefined;
  readonly sum?: Field | undefined;
}

/** How a question about records is answered. */
export interface QuestionOptions {
  readonly decoder: RecordDecoder;
  readonly signal?: AbortSignal | undefined;
  /** Is called after each batch. */
  readonly onProgress?: ((progress: ScanProgress) => void | Promise<void>) | undefined;
}

export interface CountRow {
  /** The value of the field `by` as text. It is null for the records without one. */
  readonly value: string | null;
  readonly count: number;
  /** The exact sum, as a decimal number. */
  readonly sum?: string;
  /** The sum, or else the count, for each bucket of time. */
  readonly series: readonly number[];
}

export interface RecordCount {
  readonly count: number;
  readonly sum?: string;
  /** The largest comes first. Without a field `by` there is one row, unless no record matches. */
  readonly rows: readonly CountRow[];
  /** The start of the first bucket of each series, and the length of a bucket. */
  readonly fromMs: number;
  readonly stepMs: number;
  readonly notes: readonly string[];
}

/**
 * A range of times refers to the timestamp of each record.
 *
 * @throws MoldauError if a field is hidden, or has too many values
 */
export async function countRecords(
  cluster: Cluster,
  request: CountRequest,
  { decoder, signal, onProgress }: QuestionOptions,
): Promise<RecordCount> {
  const { clock } = cluster.platform;
  const scan = new SelectionScan(cluster, request, { decoder, signal, isByTimestamp: true });
  const tally = new Tally(request, decoder, clock.nowMs());
  const parts = partsOf([request.by, request.sum]);
  const turns = new Turns(clock);
  for await (const records of scan.batches()) {
    for (const record of records) {
      const loading = decoder.load(record, parts);
      if (loading !== undefined) await loading;
      tally.add(record);
      if (turns.isOverAfter(record.sizeBytes)) await turns.next();
    }
    await onProgress?.(scan.progress);
  }
  return tally.result(scan.notes());
}

class Tally {
  readonly #request: CountRequest;
  readonly #by: FieldReader | undefined;
  readonly #sum: FieldReader | undefined;
  readonly #totals = new Map<string | null, { count: number; amount: Decimal }>();
  readonly #series = new TimeSeries<string | null>();
  #withoutNumber = 0;
  #withoutTime = 0;

  constructor(request: CountRequest, decoder: RecordDecoder, nowMs: number) {
    const { by, sum, from, until } = request;
    this.#request = request;
    this.#by = by && new FieldReader(by, decoder);
    this.#sum = sum && new FieldReader(sum, decoder);
    // The chart shows the whole range that was asked for, so that a time without records is visible.
    const untilMs = until.kind === "time" ? Math.min(nowMs, until.timestampMs - 1) : nowMs;
    if (from.kind !== "time" || from.timestampMs <= 0 || from.timestampMs > untilMs) return;
    this.#series.cover(from.timestampMs);
    this.#series.cover(untilMs);
  }

  add(record: SelectableRecord): void {
    const field = this.#by?.read(record) ?? null;
    const summand = this.#sum?.read(record);
    if (field === UNREADABLE || summand === UNREADABLE) return;
    const value = field === null ? null : valueText(field);
    const amount = this.#sum === undefined ? ONE : decimalOf(summand);
    const total = this.#totals.get(value) ?? this.#begin(value);
    total.count++;
    if (amount === undefined) {
      this.#withoutNumber++;
      return;
    }
    total.amount = addDecimals(total.amount, amount);
    if (record.timestamp < 0 || record.timestamp > TIMESTAMP_MAX) this.#withoutTime++;
    else this.#series.add(value, record.timestamp, amount);
  }

  result(notes: readonly string[]): RecordCount {
    const totals = [...this.#totals].sort(
      ([firstValue, first], [secondValue, second]) =>
        compareDecimals(second.amount, first.amount) ||
        ((firstValue ?? "") < (secondValue ?? "") ? -1 : 1),
    );
    const sumOf = (amount: Decimal): { sum?: string } =>
      this.#sum === undefined ? {} : { sum: formatDecimal(amount) };
    const { fromMs, stepMs } = this.#series.axis;
    return {
      count: totals.reduce((sum, [, { count }]) => sum + count, 0),
      ...sumOf(totals.reduce((sum, [, { amount }]) => addDecimals(sum, amount), ZERO)),
      rows: totals.map(([value, { count, amount }]) => ({
        value,
        count,
        ...sumOf(amount),
        series: this.#series.amountsOf(value).map((one) => Number(`${one.units}e-${one.scale}`)),
      })),
      fromMs,
      stepMs,
      notes: [...new Set([...notes, ...this.#notes()])],
    };
  }

  *#notes(): Generator<string> {
    yield* this.#by?.notes() ?? [];
    yield* this.#sum?.notes() ?? [];
    if (this.#withoutNumber > 0)
      yield `The sum leaves out ${countText(this.#withoutNumber, "record")} in which ${this.#request.sum?.text} is missing or not a number.`;
    if (this.#withoutTime > 0)
      yield `The chart leaves out ${countText(this.#withoutTime, "record")} without a valid timestamp.`;
  }

  #begin(value: string | null): { count: number; amount: Decimal } {
    const name = this.#request.by?.text;
    const remedy =
      'Narrow the selection, choose another field, or pipe "moldau consume" into DuckDB.';
    if (this.#totals.size >= DISTINCT_VALUES_MAX)
      throw selectionRefusal(
        `${name} has more than ${DISTINCT_VALUES_MAX} different values`,
        remedy,
      );
    if (value !== null && value.length > VALUE_LENGTH_MAX)
      throw selectionRefusal(
        `${name} has a value of more than ${VALUE_LENGTH_MAX} characters`,
        remedy,
      );
    const total = { count: 0, amount: ZERO };
    this.#totals.set(value, total);
    return total;
  }
}
