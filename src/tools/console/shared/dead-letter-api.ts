/** Types of the console's API for dead letters. They repeat the client's, which the page cannot import. */
import type { LetterCounts } from "../../changes/declared/dead-letters.ts";
import type { RecordPosition } from "../../changes/input/dead-letters.ts";
import type { Problem } from "./api.ts";
import type { Warned } from "./warned.ts";

/**
 * `GET /api/groups/:name/dead-letters` and `GET /api/topics/:name/dead-letters`. With `?progress=true` the response has
 * `progress` events of the type {@link ListProgress} instead.
 */
export interface CauseList extends Warned {
  /** The dead letter topics that were read. */
  readonly topics: readonly string[];
  /** The causes with the most letters come first. */
  readonly causes: readonly CauseRow[];
  /** The number of letters whose causes did not fit into the list. */
  readonly unlisted: number;
  /** The number of records without the headers of a dead letter. Only the list of a topic counts them. */
  readonly unrecognized: number;
}

/** The last event has the list or a problem. */
export interface ListProgress {
  /** From 0 to 1. */
  readonly share: number;
  readonly list?: CauseList;
  readonly problem?: Problem;
}

/** The letters of one group in one topic that failed for the same reason. */
export interface CauseRow {
  readonly id: string;
  /** The name of the error, and its message without numbers, ids and quoted strings. */
  readonly name: string;
  readonly message: string;
  /** The dead letter topic. */
  readonly topic: string;
  /** The group or connector that failed. */
  readonly group: string | null;
  readonly writer: "moldau" | "broker" | "connect" | "kafka-streams" | "spring";
  readonly sourceTopics: readonly string[];
  /** The letters that are neither queued nor discarded. */
  readonly dead: number;
  /** The dead letters that lack their record, and cannot run again. */
  readonly shortened: number;
  /** The letters that wait to run again. The list of a topic does not count them. */
  readonly queued: number | null;
  readonly firstMs: number;
  readonly lastMs: number;
  /** The newest letter, the record that it stands for, and its whole message. */
  readonly example: {
    readonly letter: RecordPosition;
    readonly origin: RecordPosition | null;
    readonly message: string;
  };
  /** Whether the group runs letters again from this topic. Otherwise only a replay returns them. */
  readonly canRerun: boolean;
}

export type LetterAction = "rerun" | "discard";

/** The `progress` events of a rerun or a discard. */
export interface LetterProgress extends LetterCounts {
  /** From 0 to 1. */
  readonly share: number;
  /** Set in the last event. With `problem`, only the counted letters are known to be queued or discarded. */
  readonly done: boolean;
  readonly isStopped?: boolean;
  readonly problem?: Problem;
}
