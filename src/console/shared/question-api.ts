/**
 * Types of the console's API for counting and following records. Both routes read committed records, and a range of times refers
 * to the timestamp of each record. With `accept: text/event-stream` they send the events `progress` (a share from 0 to 1), and
 * then `done` with the answer or `problem`. Closing the connection stops them.
 */
import type { MessageRow, Payload } from "./message-api.ts";

/**
 * `GET /api/topics/:name/count`. It takes the parameters that choose the records of a page, and the fields `by` and `sum`.
 * Without `from` it reads the whole topic.
 */
export interface CountAnswer {
  readonly count: number;
  /** An exact decimal number. */
  readonly sum?: string;
  /** The largest comes first. `value` is null for the records without the field, and `series` has an amount for each step of time. */
  readonly rows: readonly {
    readonly value: string | null;
    readonly count: number;
    readonly sum?: string;
    /** The row may lack records, because the values did not fit into memory. */
    readonly isPartial?: true;
    readonly series: readonly number[];
  }[];
  /** With more than 1,000 values, the rows have no series, and this is that of all records. */
  readonly series?: readonly number[];
  readonly fromMs: number;
  readonly stepMs: number;
  readonly notes: readonly string[];
}

/**
 * `GET /api/topics/:name/messages/:partition/:offset/trail`: the records of all topics that have this record's key or trace id.
 * It takes `from` and `to` as a page does, and `by=key` or `by=trace` to follow only one of the two.
 */
export interface TrailAnswer {
  readonly key?: Payload;
  readonly traceId?: string;
  /** In the order of their timestamps. */
  readonly steps: readonly TrailRow[];
  /** The topics that were searched. */
  readonly topics: readonly string[];
  readonly notes: readonly string[];
}

export interface TrailRow {
  readonly topic: string;
  readonly record: MessageRow;
  readonly foundBy: "key" | "trace";
  /** The time since the step before. */
  readonly afterMs?: number | undefined;
  /** Only an entry of a dead letter topic has this field. */
  readonly letter?:
    | {
        readonly kind: "letter" | "rerun" | "discard" | "unknown";
        readonly group?: string | undefined;
        readonly error: string;
      }
    | undefined;
  /** The groups that read the topic and have not committed an offset beyond the record. */
  readonly waitingGroups: readonly string[];
}
