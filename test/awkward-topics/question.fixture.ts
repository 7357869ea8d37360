/** The questions that the table asks, and the answers of front ends, in terms that no front end has. */
import assert from "node:assert/strict";
import type { AwkwardCluster } from "./awkward-cluster.fixture.ts";
import { readRecording } from "./recording.fixture.ts";

/** A `minute` counts from the recording's first timestamp. */
export type Position =
  | { readonly offset: number }
  | { readonly minute: number }
  | { readonly last: number };

export interface Question {
  readonly topic: string;
  readonly from?: Position;
  readonly until?: Position;
  readonly partition?: number;
  readonly uncommitted?: true;
  /** Only so many records, from the start of the range. */
  readonly first?: number;
  readonly key?: string;
  readonly trace?: string;
  readonly text?: string;
  readonly grep?: string;
  readonly where?: string;
  /** The type of the keys, as `--decode` takes it. */
  readonly decode?: string;
  /** The front end knows the schema registry. It always does for the topic `avro`. */
  readonly registry?: true;
  /** The conditions above, for SQLite. Without it, a condition has no right answer but a refusal or a warning. */
  readonly sql?: string;
  /** A refusal or a warning that matches this is right too. */
  readonly orSays?: RegExp;
}

export interface Answer {
  /** As `PARTITION@OFFSET`. */
  readonly records?: readonly string[];
  /** A figure that the front end calls a number of records. */
  readonly count?: number | undefined;
  /** A figure that it shows as "up to" so many records. */
  readonly countMax?: number;
  /** The offset that `from` stands for, by partition. */
  readonly offsets?: ReadonlyMap<number, number | null>;
  /** Warnings, and the reason of a refusal. */
  readonly said: string;
  readonly isRefused?: boolean;
}

export interface FrontEnd {
  readonly name: string;
  /** The commands, routes and functions that it calls. */
  readonly covers: readonly string[];
  /** The parts of a question that it can express, such as `from.minute` and `where`, separated by spaces. */
  readonly takes: string;
  /** It is much like another front end, so the quick suite leaves it out. */
  readonly isVariant?: true;
  /** Further limits to its questions. */
  readonly accepts?: (question: Question) => boolean;
  /**
   * - `selects`: it answers with the records whose own timestamps are in the range.
   * - `starts`: it reads on from the offset of the first record that has reached a time, as Kafka's consumer does.
   * - `locates`: it answers with that offset.
   * - `deletes`: the same, and its count is that of the records before the offset.
   * - `newest`: as `selects`, but the last N records are the newest N of all partitions together.
   */
  readonly meaning: "selects" | "starts" | "locates" | "deletes" | "newest";
  /** It need not name an open transaction, because it waits for more records or ends where Kafka's consumer does. */
  readonly isConsumer?: true;
  /** Kafka finds no time behind an open transaction for it, so it begins at that transaction and waits. */
  readonly findsOnlyStableTimes?: boolean;
  readonly ask: (cluster: AwkwardCluster, question: Question) => Promise<Answer>;
}

/** One cell of the table. It resolves with what is wrong. */
export interface Row {
  readonly name: string;
  readonly check: (cluster: AwkwardCluster) => Promise<string | undefined>;
}

/** The rows of one front end. */
export interface Rows {
  readonly name: string;
  readonly covers: readonly string[];
  readonly rows: readonly Row[];
}

export const RANGES = "from.offset from.minute from.last until.offset until.minute until.last";

export function timeOf({ minute }: { readonly minute: number }): number {
  return readRecording().firstMs + Math.round(minute * 60_000);
}

export function placeOf(record: { partition?: unknown; offset?: unknown }): string {
  return `${Number(record.partition)}@${Number(record.offset)}`;
}

/** The parts of a question, as {@link FrontEnd.takes} names them. */
export function partsOf(question: Question): string[] {
  const { topic: _topic, registry: _registry, sql: _sql, orSays: _orSays, ...parts } = question;
  return Object.entries(parts).map(([name, part]) =>
    typeof part === "object" ? `${name}.${Object.keys(part).join()}` : name,
  );
}

/** For front ends that change a topic. They get a copy of it, and a copy cannot be put on a stopped broker. */
export function canBeCopied({ topic }: Question): boolean {
  return topic !== "offline";
}

export function hasPartition({ partition }: Question): boolean {
  return partition !== undefined;
}

export function hasStart({ from }: Question): boolean {
  return from !== undefined;
}

/** Chooses by the kind of a position. */
export function spell<T>(
  position: Position,
  as: { offset(offset: number): T; time(ms: number): T; last?(count: number): T },
): T {
  if ("offset" in position) return as.offset(position.offset);
  if ("minute" in position) return as.time(timeOf(position));
  return as.last?.(position.last) ?? assert.fail("this front end does not count from the end");
}
