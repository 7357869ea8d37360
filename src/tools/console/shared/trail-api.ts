/** Types of the console's API for following records. The routes report their progress as a count does. */
import type { MessageRow, Payload } from "./message-api.ts";

/**
 * `GET /api/topics/:name/messages/:partition/:offset/trail`: the records of all topics that have this record's key or trace id.
 * It takes `from` and `to` as a page does, and `by=key` or `by=trace` to follow only one of the two.
 *
 * `GET /api/trail?find=TEXT` does the same for a key, a trace id or a header `traceparent`. Without `from` it searches the 24 hours
 * before `to`, or before now.
 */
export interface TrailAnswer {
  readonly key?: Payload;
  readonly traceId?: string;
  /** The time at which the range begins, if it has one. */
  readonly fromMs?: number;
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
  /** The waiting groups that have no members. */
  readonly emptyGroups: readonly string[];
}
