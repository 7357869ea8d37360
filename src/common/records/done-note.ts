/**
 * The part of a commit's metadata in which a worker with `order: "key"` says which records after the committed offset are done.
 * **It says only what is done**, so a reader that loses or ignores it repeats records and skips none. docs/internals/formats.md describes it.
 */
import { crc32 } from "node:zlib";

/** Each key takes 16 characters of the 4,096 that brokers allow by default. */
export const NOTED_KEYS_MAX = 200;
/** An entry has 32 bits for its distance from the committed offset. */
export const NOTED_OFFSETS_MAX = 2 ** 32;
const ENTRY_BYTES = 12;
const CRC_TABLE = Int32Array.from(
  { length: 256 },
  (_, byte) => ~crc32(Buffer.of(byte), 0xffff_ffff),
);

/** A key whose records are not done from an offset on. */
export interface WaitingKey {
  /** The CRC-32 of the key, or of the decimal offset of a record without a key. */
  readonly hash: number;
  /** The key's first unfinished record is at this offset or a later one. */
  readonly offset: number;
  /** The time of its first failure in milliseconds since 1970, or 0 if it has not failed. */
  readonly sinceMs: number;
}

/** Every record from `from` up to `to` is done, except those of the `keys`. */
export interface DoneNote {
  readonly topicId: string;
  readonly from: number;
  readonly to: number;
  /** The leader epoch with which `to` is validated, or -1. */
  readonly epoch: number;
  readonly keys: readonly WaitingKey[];
}

interface Commit {
  readonly offset: number;
  readonly metadata?: string | null | undefined;
}

interface KeyedRecord {
  readonly offset: number;
  /** Returns null without a key. */
  keyThrough(read: typeof checksumOf): unknown;
}

export function keyHashOf(record: KeyedRecord): number {
  return (record.keyThrough(checksumOf) as number | null) ?? crc32(String(record.offset));
}

/** For a short key, a view and a call of zlib would cost a tenth of the worker's time. */
function checksumOf(bytes: Buffer, start: number, end: number): number {
  let sum = -1;
  for (let at = start; at < end; at++) sum = CRC_TABLE[(sum ^ bytes[at]!) & 0xff]! ^ (sum >>> 8);
  return ~sum >>> 0;
}

/** The note of a commit, if it is well-formed and was written for this offset. The caller checks its `topicId`. */
export function doneNoteOf({ offset: from, metadata }: Commit): DoneNote | undefined {
  if (metadata?.includes('"moldauDone"') !== true) return undefined;
  try {
    const { topicId, to, epoch, except, ...stored } = JSON.parse(metadata).moldauDone;
    if (stored.from !== from || typeof topicId !== "string" || typeof except !== "string")
      return undefined;
    if (!Number.isSafeInteger(to) || to <= from || epoch !== (epoch | 0)) return undefined;
    const bytes = Buffer.from(except, "base64");
    if (bytes.length % ENTRY_BYTES !== 0 || bytes.toString("base64") !== except) return undefined;
    const keys = Array.from({ length: bytes.length / ENTRY_BYTES }, (_, index) => ({
      hash: bytes.readUInt32BE(index * ENTRY_BYTES),
      offset: from + bytes.readUInt32BE(index * ENTRY_BYTES + 4),
      sinceMs: 1_000 * bytes.readUInt32BE(index * ENTRY_BYTES + 8),
    }));
    const hashes = new Set(keys.flatMap(({ hash, offset }) => (offset < to ? hash : [])));
    return hashes.size === keys.length ? { topicId, from, to, epoch, keys } : undefined;
  } catch {
    return undefined;
  }
}

/** Puts the note into metadata that is empty or a JSON object. */
export function withDoneNote(metadata: string | undefined, note: DoneNote): string {
  const { topicId, from, to, epoch } = note;
  const keys = note.keys.filter(({ offset }) => offset < to);
  const bytes = Buffer.alloc(keys.length * ENTRY_BYTES);
  for (const [index, { hash, offset, sinceMs }] of keys.entries()) {
    bytes.writeUInt32BE(hash, index * ENTRY_BYTES);
    bytes.writeUInt32BE(offset - from, index * ENTRY_BYTES + 4);
    bytes.writeUInt32BE(Math.floor(sinceMs / 1_000), index * ENTRY_BYTES + 8);
  }
  const done = to > from && { topicId, from, to, epoch, except: bytes.toString("base64") };
  const text = JSON.stringify({ ...JSON.parse(metadata || "{}"), moldauDone: done || undefined });
  return text === "{}" ? "" : text;
}

/** The metadata of a commit in a log that is restored up to `endOffset`. A note beyond the end would make the group skip new records. */
export function metadataWithin(commit: Commit & { metadata: string }, endOffset: number): string {
  const note = doneNoteOf(commit);
  return note === undefined || note.to <= endOffset
    ? commit.metadata
    : withDoneNote(commit.metadata, { ...note, to: endOffset, epoch: -1 });
}

/** The metadata of a commit in a topic that is restored under a new id, and has other leader epochs. */
export function metadataIn(commit: Commit & { metadata: string }, topicId: string): string {
  const note = doneNoteOf(commit);
  return note === undefined || note.topicId === topicId
    ? commit.metadata
    : withDoneNote(commit.metadata, { ...note, topicId, epoch: -1 });
}
