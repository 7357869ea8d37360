/** The answer of a count. The console's page loads this file too, so it imports nothing. */

export interface CountRow {
  /** The value of the field `by` as text. It is null for the records without one. */
  readonly value: string | null;
  readonly count: number;
  /** The exact sum, as a decimal number. */
  readonly sum?: string;
  /** The row may lack records, because the values did not fit into memory. A note says how many. */
  readonly isPartial?: true;
  /** The sum, or else the count, for each bucket of time. It is empty if rows are left out. */
  readonly series: readonly number[];
}

export interface RecordCount {
  readonly count: number;
  readonly sum?: string;
  /** Whether current rows were counted, and not all records. */
  readonly isCurrent: boolean;
  /** The largest comes first. Without a field `by` there is one row, unless no record matches. */
  readonly rows: readonly CountRow[];
  /** If rows are left out, this is the series of all records. */
  readonly series?: readonly number[];
  /** The start of the first bucket of each series, and the length of a bucket. */
  readonly fromMs: number;
  readonly stepMs: number;
  readonly notes: readonly string[];
}
