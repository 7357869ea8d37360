/**
 * The metadata that Moldau's client adds to a commit that has none of the program. It is JSON, because programs may parse it.
 *
 * Version 0.3.0 knows only `{"partitionsAtStart":N}`, exactly so, and takes other metadata for that of a program. So a note with nothing
 * else keeps that form. A source topic's commits have more only while a worker begins or fails.
 */
import { isObject } from "../options/kinds.ts";
import { asLine, CAUSE_MESSAGE_LENGTH_MAX, CAUSE_NAME_LENGTH_MAX } from "../diagnostics/cause.ts";

/** The oldest record of a partition whose handler has thrown, and that is not done. */
export interface FailureNote {
  /** The offset of the record. It is the committed offset or a later one. */
  readonly offset: number;
  /** How often the handler has failed for it. */
  readonly attempts: number;
  /** The time of its first failure, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** The name of the last error. */
  readonly name: string;
  /** The message of the last error, without numbers, ids and quoted strings. Only the member itself, and commits of Moldau 0.6.0 and earlier, have it. */
  readonly message?: string | undefined;
  /** The id that the dead letters with this error have as their cause. */
  readonly cause?: string | undefined;
  /**
   * Why the record is no dead letter although its attempts are used up. `giveUpMax`: the partition has reached that limit.
   * `deadLetter`: the letter cannot be written.
   */
  readonly heldBy?: "giveUpMax" | "deadLetter" | undefined;
}

/** What holds if the owner of a partition crashes before its next commit. */
export interface CrashNote {
  /** How many owners in a row have crashed soon after their first call. */
  readonly count: number;
  /** The records that were running alone at a crash, and how often. */
  readonly suspects: readonly (readonly [offset: number, crashes: number])[];
}

export interface CommitNote {
  /** The number of the topic's partitions when a group that begins at the end started. */
  readonly partitionsAtStart?: number | undefined;
  /** Marks the commits of the topic that is the group's dead letter topic. */
  readonly deadLetterTopic?: true | undefined;
  /** The partition's dead letters since its last success that count for `retry.giveUpMax`. */
  readonly givenUp?: number | undefined;
  readonly failure?: FailureNote | undefined;
  readonly crashes?: CrashNote | undefined;
}

/** The names are unusual, so that the JSON of a program is not taken for a note. */
const START = "partitionsAtStart";
const MARK = "moldauDeadLetterTopic";
const GIVEN_UP = "moldauGivenUp";
const FAILURE = "moldauFailure";
const CRASHES = "moldauCrashes";
const BEGINNING = /^\{"(?:partitionsAtStart|moldau[A-Z]\w*)":/;
/** Later versions may add fields with such names. */
const FIELD = /^(?:partitionsAtStart|moldau[A-Z]\w*)$/;
/** The latest time that a `Date` can hold. */
const TIME_MS_MAX = 8.64e15;

/** The metadata for a note, or `undefined` if the note is empty. */
export function encodeCommitNote(note: CommitNote): string | undefined {
  const text = JSON.stringify({
    [START]: note.partitionsAtStart,
    [MARK]: note.deadLetterTopic,
    [GIVEN_UP]: note.givenUp === 0 ? undefined : note.givenUp,
    [FAILURE]: note.failure,
    [CRASHES]: note.crashes,
  });
  return text === "{}" ? undefined : text;
}

/** The note in a commit's metadata, or `undefined` if a program wrote the metadata. Invalid and unknown fields are left out. */
export function parseCommitNote(metadata: string | null | undefined): CommitNote | undefined {
  const fields = BEGINNING.test(metadata ?? "") ? parseObject(metadata ?? "") : undefined;
  if (fields === undefined || !Object.keys(fields).every((name) => FIELD.test(name)))
    return undefined;
  const { [START]: partitionsAtStart, [GIVEN_UP]: givenUp, [CRASHES]: crashes } = fields;
  if (partitionsAtStart !== undefined && !isCount(partitionsAtStart)) return undefined;
  const failure = parseFailure(fields[FAILURE]);
  return {
    ...(partitionsAtStart !== undefined && { partitionsAtStart }),
    ...(fields[MARK] === true && { deadLetterTopic: true }),
    ...(isCount(givenUp) && { givenUp }),
    ...(failure !== undefined && { failure }),
    ...(isCrashNote(crashes) && { crashes }),
  };
}

/** Whether Moldau's client has written this metadata, and not a program. */
export function isCommitNote(metadata: string | null | undefined): boolean {
  return parseCommitNote(metadata) !== undefined;
}

/** Whether a commit with this metadata is one of the group's dead letter topic. */
export function marksDeadLetterTopic(metadata: string | null | undefined): boolean {
  return parseCommitNote(metadata)?.deadLetterTopic === true;
}

/** The failure that a commit reports. A tool that moves an offset may keep its metadata, so a failure below the offset is over. */
export function failureOfCommit(commit: {
  readonly offset: number;
  readonly metadata?: string | null | undefined;
}): FailureNote | undefined {
  const failure = parseCommitNote(commit.metadata)?.failure;
  return failure !== undefined && failure.offset >= commit.offset ? failure : undefined;
}

function parseFailure(value: unknown): FailureNote | undefined {
  if (!isObject(value)) return undefined;
  const { offset, attempts, sinceMs, name, message, cause, heldBy } = value;
  if (!isCount(offset) || !isCount(attempts) || !isCount(sinceMs)) return undefined;
  if (sinceMs > TIME_MS_MAX || typeof name !== "string") return undefined;
  return {
    offset,
    attempts,
    sinceMs,
    name: asLine(name, CAUSE_NAME_LENGTH_MAX),
    ...(typeof message === "string" && { message: asLine(message, CAUSE_MESSAGE_LENGTH_MAX) }),
    ...(typeof cause === "string" && { cause: asLine(cause, CAUSE_NAME_LENGTH_MAX) }),
    ...((heldBy === "giveUpMax" || heldBy === "deadLetter") && { heldBy }),
  };
}

function isCrashNote(value: unknown): value is CrashNote {
  const { count, suspects } = isObject(value) ? value : {};
  const isPair = (one: unknown): boolean =>
    Array.isArray(one) && isCount(one[0]) && isCount(one[1]);
  return isCount(count) && Array.isArray(suspects) && suspects.every(isPair);
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
