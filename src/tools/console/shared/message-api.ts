/** Types of the console's API for reading and writing records. */

import type { Problem } from "./api.ts";
import type { SchemaChoice, SchemaLabel } from "./schema-api.ts";
import type { Warned } from "./warned.ts";

/** A key, a value or the value of a header. */
export interface Payload {
  /** A `null` value is a tombstone. */
  readonly kind: "null" | "json" | "text" | "binary";
  /** Text, or Base64 if the kind is binary. Only its beginning if {@link truncated} is set. */
  readonly text: string;
  /** Size of the whole payload. */
  readonly bytes: number;
  readonly truncated?: true;
  /** The JSON form of a payload with a schema; `isCut` if this is only its beginning. */
  readonly decoded?: { readonly text: string; readonly isCut: boolean };
  /** The schema of `decoded`. */
  readonly schema?: SchemaLabel;
  /** Why a payload with a schema cannot be decoded. */
  readonly undecodable?: string;
  /** The reason is not in the payload: the registry does not answer, or not for this user. */
  readonly needsRegistry?: true;
  /** The bytes begin with a byte-order mark, which `text` does not have. */
  readonly hasByteOrderMark?: true;
}

export interface MessageRow {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly timestampType: "CreateTime" | "LogAppendTime" | "NoTimestampType";
  readonly key: Payload;
  readonly value: Payload;
  readonly headers: readonly { readonly key: string; readonly value: Payload }[];
  /** The fields that the request asked for with `columns`, as text; null if the message has none. */
  readonly fields?: readonly (string | null)[];
  /** The console hides fields of this topic: `***` stands for them. */
  readonly isMasked?: true;
  /** Missing for a committed record. `open` is also a record behind an open transaction, because consumers cannot see it yet. */
  readonly transaction?: "open" | "aborted";
}

/**
 * `GET /api/topics/:name/messages`: one page, newest last. Query parameters:
 * - `from`: `newest` (default), `oldest`, `offset:N` or `time:MS`
 * - `to`: the records end before `offset:N` or `time:MS`
 * - `first`: `newest` or `oldest`, the end of the range at which the list begins. With it, `from` is only the start of the range,
 *   and no page goes beyond it
 * - `partition`, `search`, `key`, `where`, `uncommitted`, `rows` and `leftOut`: see `Condition`
 * - `offsets`: only these, such as `0:5-9,1:17`
 * - `limit`: 50 by default, at most 500
 * - `bytes`: limit for each key and value in the response, 2,048 by default, at most 1 MiB
 * - `before` or `after`: the cursor of another page
 * - `span`: the `scanned` of a page that was `partial`. With it the search continues at full speed
 * - `columns`: fields such as `value.status`, separated by commas
 *
 * `GET /api/topics/:name/messages.ndjson` takes the same parameters and sends whole messages, one per line.
 * It has all of them, up to the end or up to the cursor `until`.
 * `messages.csv` is the same for spreadsheets.
 */
export interface MessagePage {
  readonly messages: readonly MessageRow[];
  /** Cursors for `before` and `after`; missing at the ends of the log. */
  readonly older?: string;
  readonly newer?: string;
  /** Records read. A search reads more than it finds. */
  readonly scanned: number;
  /** The search reached its limit before the end of the log. `older` or `newer` continues it. */
  readonly partial?: true;
  /** Offsets that are left in the direction of this request. */
  readonly remaining: number;
  /** Says what the page lacks, in whole sentences. */
  readonly notes?: readonly string[];
  /** Notes of other pages that are not true for the whole search, because of the records of this page. */
  readonly refutedNotes?: readonly string[];
  /** Says where an open transaction keeps the list from showing the newest records. */
  readonly heldBack?: string;
}
/**
 * `GET /api/topics/:name/tail`: server-sent events with new messages, up to 500 at once and 200 a second. `rate` counts
 * those that were left out. Query parameters: the conditions, `columns` and `bytes` as for a page,
 * but `bytes` is at most 64 KiB.
 *
 * With the id of an event in `after`, or in the header `Last-Event-ID`, the stream continues after that event.
 */
export interface TailEvents {
  readonly message: readonly MessageRow[];
  readonly rate: {
    /** Records that were written, and how many of them `message` events had. */
    readonly records: number;
    readonly shown: number;
    /** Records that match the search but exceeded the limit. */
    readonly left: number;
    /** The offsets from the first to the last match in each partition, if there is a match. */
    readonly offsets?: string;
    /** Records that were written while the stream was closed, and are deleted or too many to read. */
    readonly skipped?: number;
    /** The position in `after` is not known any more, so the stream begins at the end of the topic. */
    readonly isIncomplete?: true;
  };
  /** Says what the list lacks. It replaces the earlier notes. */
  readonly notes: readonly string[];
  /** The stream ends after this event. That of `/api/live` continues, and tries again. */
  readonly problem: Omit<Problem, "code">;
}
/** `GET /api/topics/:name/messages/:partition/:offset`: the whole message, and the previous one with the same key. */
export interface MessageDetail {
  readonly message: MessageRow;
  /** Missing if the message has no key, or if the records read have no earlier one with that key. */
  readonly previous?: MessageRow;
  /** If it is a dead letter of a worker: the group, and the position of its record as `orders-0@17`. */
  readonly letter?: { readonly group: string; readonly record: string };
  readonly scanned: number;
}
/** A key, a value or the value of a header to write. A `null` value writes a tombstone. */
export type Content = string | null | { readonly base64: string };
/**
 * `POST /api/topics/:name/messages` answers with {@link Produced}. If it fails midway, the problem also has `count` and `rest`.
 * With `accept: text/event-stream` it sends {@link WriteProgress} instead.
 */
export interface ProduceRequest {
  /** Key, value and the values of headers may have the placeholders `{{i}}`, `{{uuid}}` and `{{now}}`. */
  readonly key: Content;
  readonly value: Content;
  /** `false` writes placeholders as they are. */
  readonly placeholders?: boolean;
  /**
   * The schema for a key or value that is text; `null` writes the text as it is. Default: the newest version of the subject
   * `TOPIC-key` or `TOPIC-value`, if the console has a registry and the registry has that subject.
   */
  readonly keySchema?: SchemaChoice | null;
  readonly valueSchema?: SchemaChoice | null;
  readonly headers?: readonly { readonly key: string; readonly value: Content }[];
  readonly partition?: number;
  /** With the `rest` of a request that has not finished, only those records are written. */
  readonly repeat?: { readonly count: number; readonly perSecond: number; readonly rest?: string };
}
/** Partition and offset of the last message, and the number of messages written. */
export interface Produced {
  readonly partition: number;
  readonly offset: number;
  readonly count: number;
}
/** The `progress` events of a request that writes records. Closing the connection stops it. */
export interface WriteProgress extends Warned, Partial<Pick<Produced, "partition" | "offset">> {
  /** The records that the brokers have acknowledged. */
  readonly copied: number;
  readonly total: number;
  /** Set if `total` counts offsets, of which some may have no record to copy. */
  readonly isEstimate?: boolean;
  readonly done: boolean;
  readonly error?: string;
  /** The records that are not written after an error or a stop, as `offsets` or `repeat.rest` takes them. */
  readonly rest?: string;
}
