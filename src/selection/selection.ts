import type { LogPosition } from "../client/admin/log-positions.ts";
import type { Comparison } from "./comparison.ts";

/** Decodes a key. Throws if its bytes are not of this type. */
export type KeyType = (key: Buffer) => { readonly text: string; readonly json: unknown };

/** What a record must contain. It must meet all conditions that are set. */
export interface Conditions {
  /** The key as text, or its bytes. It is compared as what each record's key is: text, JSON or a binary number. */
  readonly key?: Buffer | undefined;
  /** The type of the keys, if the user has named it. */
  readonly keyType?: KeyType | undefined;
  /** A text in the key, the value or a header. Case and the spaces between the parts of JSON are ignored. */
  readonly text?: string | undefined;
  /** A regular expression for the same parts. It can run for ever, so a server must never take it from a request. */
  readonly pattern?: RegExp | undefined;
  readonly where?: readonly Comparison[] | undefined;
  /** The caller searches the matches further, as the console's page does with JavaScript. */
  readonly isSearchedLater?: boolean;
}

/** A choice of records. */
export interface Selection extends Conditions {
  readonly topics: readonly string[];
  /** Default: all partitions. */
  readonly partitions?: readonly number[] | undefined;
  /** Includes the records of open and aborted transactions. */
  readonly withUncommitted?: boolean;
  readonly from: LogPosition;
  /** The selection ends before this position. */
  readonly until: LogPosition;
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

export function hasConditions({ key, text = "", pattern, where = [] }: Conditions): boolean {
  return key !== undefined || text !== "" || pattern !== undefined || where.length > 0;
}
