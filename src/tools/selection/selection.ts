import type { LogPosition } from "../../common/core/topic-partition.ts";
import type { Comparison } from "./comparison.ts";
import type { OffsetSpans } from "./offset-spans.ts";

/** Decodes a key. Throws if its bytes are not of this type. */
export type KeyType = (key: Buffer) => { readonly text: string; readonly json: unknown };

/** What a record must contain. It must meet all conditions that are set. */
export interface Conditions {
  /** The key as text, or its bytes. It is compared as what each record's key is: text, JSON or a binary number. */
  readonly key?: Buffer | undefined;
  /** Further keys. A record needs only one of all keys. */
  readonly keys?: readonly Buffer[] | undefined;
  /** The type of the keys, if the user has named it. */
  readonly keyType?: KeyType | undefined;
  /** A text in the key, the value or a header. Case and the spaces between the parts of JSON are ignored. */
  readonly text?: string | undefined;
  /** Further texts. A record needs all of them. */
  readonly texts?: readonly string[] | undefined;
  /** A regular expression for the same parts. It can run for ever, so a server must never take it from a request. */
  readonly pattern?: RegExp | undefined;
  readonly where?: readonly Comparison[] | undefined;
  /** The caller searches the matches further, as the console's page does with JavaScript. */
  readonly isSearchedLater?: boolean;
  /** Counts the records that no condition rejects, but one cannot decide. The notes then do not repeat them. */
  readonly countsLeftOut?: boolean;
  /** Chooses the records that are left out for these kinds of reasons, in place of the matches. */
  readonly leftOut?: readonly string[] | undefined;
}

/** Why a condition cannot decide about a record. */
export interface Doubt {
  readonly kind: "unreadable" | "type" | "schema";
  /** A clause about the record, such as "the value is not JSON". */
  readonly reason: string;
}

/** A choice of records. */
export interface Selection extends Conditions {
  readonly topics: readonly string[];
  /** Default: all partitions. */
  readonly partitions?: readonly number[] | undefined;
  /** Includes the records of open and aborted transactions. */
  readonly withUncommitted?: boolean;
  /**
   * `current` has only the newest record of each key, and no tombstones. The range and the conditions then choose among these
   * rows. `byPolicy` does that for the topics that are compacted. Default `all`.
   */
  readonly rows?: "all" | "current" | "byPolicy" | undefined;
  readonly from: LogPosition;
  /** The selection ends before this position. */
  readonly until: LogPosition;
  /** Takes only these offsets of the range. If one is no longer in its log, the selection is refused. */
  readonly offsets?: OffsetSpans | undefined;
}

/** The parts of a record that users see. */
export interface RecordContent {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Iterable<{ readonly key: string; readonly value: Buffer | null }>;
}

/** A record as bytes. */
export interface SelectableRecord extends RecordContent {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

export function hasConditions(conditions: Conditions): boolean {
  const { where = [], leftOut = [] } = conditions;
  return searchesContent(conditions) || where.length + leftOut.length > 0;
}

export function searchesContent({
  key,
  keys = [],
  text = "",
  texts = [],
  pattern,
}: Conditions): boolean {
  return (
    key !== undefined || text !== "" || pattern !== undefined || keys.length + texts.length > 0
  );
}
