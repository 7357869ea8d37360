import type { LogPosition } from "../client/admin/log-positions.ts";
import type { Comparison } from "./comparison.ts";

/** What a record must contain. It must meet all conditions that are set. */
export interface Conditions {
  /** The exact key: its bytes, or its decoded text if it has a schema. */
  readonly key?: Buffer | undefined;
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
