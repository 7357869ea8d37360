/**
 * A group's dead letter topic has three kinds of entries: letters, requests to run a letter again, and markers that discard one.
 * Each ends with a block of headers that begins with `moldau.deadletter.topic`. Earlier headers are those of the failed record, which
 * may once have been a dead letter itself, so only the last block counts.
 */

/** Prefix of the headers that describe the origin of a dead letter. */
export const DEAD_LETTER_PREFIX = "moldau.deadletter.";

/** The names of the headers. All values are UTF-8 strings, and numbers are decimal. */
export const LETTER_HEADERS = {
  /** The position and timestamp of the record in its source topic. They stay the same through all reruns. */
  topic: "moldau.deadletter.topic",
  partition: "moldau.deadletter.partition",
  offset: "moldau.deadletter.offset",
  timestamp: "moldau.deadletter.timestamp",
  /** The group that failed. */
  group: "moldau.deadletter.group",
  attempts: "moldau.deadletter.attempts",
  /** The part of the record that could not be decoded. */
  part: "moldau.deadletter.part",
  /** The whole message of the error. */
  error: "moldau.deadletter.error",
  errorName: "moldau.deadletter.error.name",
  errorStack: "moldau.deadletter.error.stack",
  /** `true` if the letter lacks the record's key, value and headers. */
  truncated: "moldau.deadletter.truncated",
  /** In the request of a failed job: when it may run, in milliseconds since 1970. */
  dueMs: "moldau.deadletter.due",
  /** In the request of a job that is running: {@link OWN_LEASE}, or in a copy of such a request, its offset. */
  lease: "moldau.deadletter.lease",
  /** `rerun` in a request, and `discard` in a marker. A letter has none. */
  action: "moldau.deadletter.action",
} as const;

/** Marks a lease that the instance which runs the job has written. */
export const OWN_LEASE = "own";

/** The position of a record in its source topic. */
export interface LetterOrigin {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** The record's timestamp, or -1. It tells apart the records of a topic that was re-created. */
  readonly timestamp: number;
}

/** What the headers say about an entry. A letter that was too large may have nothing but `topic`. */
export interface LetterEntry {
  /** `unknown` is an action of a later version. */
  readonly kind: "letter" | "rerun" | "discard" | "unknown";
  readonly topic: string;
  readonly origin: LetterOrigin | undefined;
  readonly group: string | undefined;
  readonly attempts: number | undefined;
  readonly part: string | undefined;
  readonly error: string | undefined;
  readonly errorName: string | undefined;
  readonly errorStack: string | undefined;
  readonly isTruncated: boolean;
  readonly dueMs: number | undefined;
  readonly lease: string | undefined;
}

export interface LetterHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

/** The parts of a consumed letter. */
export interface StoredLetter {
  readonly partition: number;
  readonly keyBytes: Buffer | null;
  readonly valueBytes: Buffer | null;
  readonly headers: Iterable<LetterHeader>;
}

/** A record to send to the dead letter topic. */
export interface EntryToWrite {
  readonly partition: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly (readonly [name: string, value: Buffer | string | null])[];
}

/** Reads the last block of headers. Returns `undefined` for a record without one. */
export function readLetterEntry(headers: Iterable<LetterHeader>): LetterEntry | undefined {
  const { block } = splitLetterHeaders(headers);
  if (block.length === 0) return undefined;
  const text = (name: string): string | undefined =>
    block.findLast(({ key }) => key === name)?.value?.toString("utf8");
  const count = (name: string): number | undefined => parseCount(text(name));
  const topic = text(LETTER_HEADERS.topic) ?? "";
  const partition = count(LETTER_HEADERS.partition);
  const offset = count(LETTER_HEADERS.offset);
  const timestamp = count(LETTER_HEADERS.timestamp) ?? -1;
  const isLocated = partition !== undefined && offset !== undefined;
  return {
    kind: kindOf(text(LETTER_HEADERS.action)),
    topic,
    origin: isLocated ? { topic, partition, offset, timestamp } : undefined,
    group: text(LETTER_HEADERS.group),
    attempts: count(LETTER_HEADERS.attempts),
    part: text(LETTER_HEADERS.part),
    error: text(LETTER_HEADERS.error),
    errorName: text(LETTER_HEADERS.errorName),
    errorStack: text(LETTER_HEADERS.errorStack),
    isTruncated: text(LETTER_HEADERS.truncated) === "true",
    dueMs: count(LETTER_HEADERS.dueMs),
    lease: text(LETTER_HEADERS.lease),
  };
}

/** Separates the headers of the failed record from the last block. */
export function splitLetterHeaders(headers: Iterable<LetterHeader>): {
  readonly own: readonly LetterHeader[];
  readonly block: readonly LetterHeader[];
} {
  const all = Array.from(headers);
  const start = all.findLastIndex(({ key }) => key === LETTER_HEADERS.topic);
  if (start < 0) return { own: all, block: [] };
  return { own: all.slice(0, start), block: all.slice(start) };
}

/** Whether a group can run the entry: it has the record's content, origin and group. */
export function canRunAgain({ origin, group, isTruncated }: LetterEntry): boolean {
  return origin !== undefined && group !== undefined && !isTruncated;
}

/** The same string for all entries about one record of one group. The last of these entries gives the record's state. */
export function letterIdentity(group: string, origin: LetterOrigin): string {
  return JSON.stringify([group, origin.topic, origin.partition, origin.offset, origin.timestamp]);
}

/** The request to run a letter again: a copy for the letter's partition. It lacks the stack, so that it fits where the letter did. */
export function rerunRequestFor(letter: StoredLetter): EntryToWrite {
  const { own, block } = splitLetterHeaders(letter.headers);
  return {
    partition: letter.partition,
    key: letter.keyBytes,
    value: letter.valueBytes,
    headers: [...own.map(asPair), ...withAction(block, "rerun")],
  };
}

/** The marker that discards a letter. It has none of the record's content. */
export function discardMarkerFor(letter: StoredLetter): EntryToWrite {
  const headers = withAction(splitLetterHeaders(letter.headers).block, "discard");
  return { partition: letter.partition, key: null, value: null, headers };
}

function withAction(
  block: readonly LetterHeader[],
  action: "rerun" | "discard",
): EntryToWrite["headers"] {
  const kept = block.filter(
    ({ key }) => key !== LETTER_HEADERS.errorStack && key !== LETTER_HEADERS.action,
  );
  return [...kept.map(asPair), [LETTER_HEADERS.action, action]];
}

function asPair({ key, value }: LetterHeader): readonly [string, Buffer | null] {
  return [key, value];
}

function kindOf(action: string | undefined): LetterEntry["kind"] {
  if (action === undefined) return "letter";
  return action === "rerun" || action === "discard" ? action : "unknown";
}

export function parseCount(text: string | undefined): number | undefined {
  return /^\d+$/.test(text ?? "") && Number.isSafeInteger(Number(text)) ? Number(text) : undefined;
}
