import { DueHeap } from "../../common/platform/due-heap.ts";
import { ALL, isChannelId } from "./selection.ts";

/** The memory of a row besides its text. */
const ROW_BYTES = 300;
/** A deletion is remembered this long, because an older record of its key may still arrive from another partition. */
const DELETION_MS = 60_000;

/** The last record of a key in one partition. */
export class Row {
  readonly id: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /** The JSON of `[key, value]`, with one character for each byte. A tombstone and a hidden row have none. */
  json: string | undefined = undefined;
  /** The id of the channel. */
  channel: string | undefined = undefined;
  /** The JSON of the record's key, if the option `key` has chosen the id. */
  recordKey: string | undefined = undefined;
  /** The start of the window, if the value is the result of one. */
  windowStart: number | undefined = undefined;
  /** The row of this key in another partition, which has lost to this one. */
  loser: Row | undefined = undefined;
  /** The rows of a partition form a ring in the order of their offsets. */
  older: Row = this;
  newer: Row = this;
  dueMs = Infinity;
  heapAt = -1;

  constructor(id: string, at: Pick<Row, "partition" | "offset" | "timestamp">) {
    this.id = id;
    this.partition = at.partition;
    this.offset = at.offset;
    this.timestamp = at.timestamp;
  }
}

/** The newest value of each key, from one reading of a topic. No call takes time for rows that it does not change. */
export class Rows {
  /** Gets each change of what pages see. */
  onChange: ((id: string, before: Row | undefined, after: Row | undefined) => void) | undefined;
  /** The number of rows that pages can see. */
  size = 0;
  /** The memory of the rows that have a value. */
  bytes = 0;
  deletionBytes = 0;
  /** Tombstones and hidden rows, the oldest first. */
  readonly #deletions = new Set<Row>();
  readonly #keepMs: number;
  readonly #winners = new Map<string, Row>();
  readonly #channels = new Map<string, Set<string>>();
  /** The head of each partition's ring, which is no record. */
  readonly #rings: Row[] = [];
  readonly #due = new DueHeap<Row>();

  constructor(keepMs = Infinity) {
    this.#keepMs = keepMs;
  }

  /** The row of a key, if it is in this selection. Every value in a frame comes from here. */
  get(id: string, selection: string): Row | undefined {
    const row = this.#winners.get(id);
    if (row?.json === undefined) return undefined;
    return selection === ALL || selection === id || selection === row.channel ? row : undefined;
  }

  /** A collection whose keys include the ids of all rows of a selection. It changes with the rows, and new ids come last. */
  ids(selection: string): Pick<ReadonlySet<string>, "size" | "keys"> {
    if (selection === ALL) return this.#winners;
    if (!isChannelId(selection)) return new Set([selection]);
    return this.#channels.get(selection) ?? new Set();
  }

  put(row: Row, nowMs: number): void {
    row.dueMs = row.timestamp + this.#keepMs;
    if (row.dueMs <= nowMs) {
      this.#replace(row, undefined);
      return;
    }
    if (row.json === undefined) row.dueMs = Math.min(row.dueMs, nowMs + DELETION_MS);
    if (row.dueMs < Infinity) this.#due.add(row);
    const ring = (this.#rings[row.partition] ??= new Row("", row));
    row.older = ring.older;
    row.newer = ring;
    ring.older.newer = row;
    ring.older = row;
    if (row.json === undefined) {
      this.#deletions.add(row);
      this.deletionBytes += bytesOf(row);
    } else this.bytes += bytesOf(row);
    this.#replace(row, row);
  }

  /** Forgets the older half of the deletions if they take more memory, together with the rows that have lost to them. */
  limitDeletions(maxBytes: number): void {
    if (this.deletionBytes <= maxBytes) return;
    for (const row of this.#deletions) {
      if (this.deletionBytes <= maxBytes / 2) return;
      while (row.loser !== undefined) this.#replace(row.loser, undefined);
      this.#replace(row, undefined);
    }
  }

  /** Deletes the rows whose records are no longer in the log. */
  deleteBefore(partition: number, offset: number): void {
    const ring = this.#rings[partition];
    if (ring === undefined) return;
    while (ring.newer !== ring && ring.newer.offset < offset) this.#replace(ring.newer, undefined);
  }

  /** Deletes the rows that are older than `keepMs`. Deletions are forgotten only while all partitions are read up to now. */
  expire(nowMs: number, isCurrent: boolean): void {
    for (
      let row = this.#due.first;
      row !== undefined && row.dueMs <= nowMs;
      row = this.#due.first
    ) {
      const endMs = row.timestamp + this.#keepMs;
      if (endMs <= nowMs || (isCurrent && this.#winners.get(row.id)?.loser === undefined)) {
        this.#replace(row, undefined);
        continue;
      }
      this.#due.delete(row);
      row.dueMs = Math.min(endMs, nowMs + DELETION_MS);
      this.#due.add(row);
    }
  }

  /** Replaces or removes the row of a key in one partition. */
  #replace({ id, partition }: Row, row: Row | undefined): void {
    const before = this.#winners.get(id);
    let winner = this.#without(before, partition);
    if (row !== undefined) winner = withRow(winner, row);
    if (winner === undefined) this.#winners.delete(id);
    else this.#winners.set(id, winner);
    if (before?.json === winner?.json && before?.channel === winner?.channel) return;
    this.size += Number(winner?.json !== undefined) - Number(before?.json !== undefined);
    if (before?.channel !== winner?.channel) this.#move(id, before?.channel, winner?.channel);
    this.onChange?.(id, before, winner);
  }

  #without(row: Row | undefined, partition: number): Row | undefined {
    if (row === undefined) return undefined;
    if (row.partition !== partition) {
      row.loser = this.#without(row.loser, partition);
      return row;
    }
    row.older.newer = row.newer;
    row.newer.older = row.older;
    this.#due.delete(row);
    if (this.#deletions.delete(row)) this.deletionBytes -= bytesOf(row);
    else this.bytes -= bytesOf(row);
    return row.loser;
  }

  #move(id: string, from: string | undefined, to: string | undefined): void {
    if (from !== undefined) {
      const ids = this.#channels.get(from)!;
      ids.delete(id);
      if (ids.size === 0) this.#channels.delete(from);
    }
    if (to !== undefined) this.#channels.set(to, (this.#channels.get(to) ?? new Set()).add(id));
  }
}

/** The later timestamp wins, and then the higher partition, so the result does not depend on the order of fetches. */
function withRow(first: Row | undefined, row: Row): Row {
  if (first === undefined) return row;
  if ((row.timestamp - first.timestamp || row.partition - first.partition) > 0) {
    row.loser = first;
    return row;
  }
  first.loser = withRow(first.loser, row);
  return first;
}

function bytesOf({ id, json = "", channel = "", recordKey = "" }: Row): number {
  return ROW_BYTES + json.length + 2 * (id.length + channel.length + recordKey.length);
}
