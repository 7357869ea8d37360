import { partitionOfKey } from "../../../client/producer/batches/partitioner.ts";
import type { Attempt } from "../attempt.ts";
import type { TableState } from "../capture-note.ts";
import type { Form } from "../database/value-forms.ts";
import type { DescribedTable } from "../fingerprints.ts";
import { readTopic } from "../own-topics.ts";
import { Mirror } from "./mirror.ts";
import type { Op, Publisher } from "./publisher.ts";
import { RowFormat, type Row } from "./row-format.ts";

/** Rows that one statement has selected, in the order of their keys. */
export interface Chunk {
  readonly rows: readonly (readonly (string | null)[])[];
  readonly forms: readonly Form[];
  readonly lastKey: readonly string[] | undefined;
  readonly isLast: boolean;
}

/** In a `first` copy the topic only lacks rows. In a `repair` it may also have outdated ones. */
type Phase = "first" | "repair" | "done";

/** Decides which records the changes and the chunks of one table give. Only the stream calls it, so a change always wins over a chunk. */
export class TableWriter {
  readonly table: DescribedTable;
  readonly format: RowFormat;
  readonly #attempt: Attempt;
  readonly #publisher: Publisher;
  #phase: Phase;
  #after: readonly string[] | undefined;
  /** Whether the running pass may miss a row, because that has moved to another key without its large values. */
  #missesRows = false;
  #isComparing = false;
  #hasLargeValues = false;
  #mirror: Mirror | undefined;
  /** The offsets that this writer has used, and its last transaction in each partition. */
  #offsets = 0;
  readonly #transactions: number[] = [];

  constructor(attempt: Attempt, publisher: Publisher, table: DescribedTable, state: TableState) {
    this.table = table;
    const { columns, key } = table.facts;
    const names = columns.map(({ name }) => name);
    this.format = new RowFormat(names, key ?? []);
    this.#attempt = attempt;
    this.#publisher = publisher;
    this.#phase = state.done ? "done" : state.first ? "first" : "repair";
    this.#after = state.after;
  }

  get isDone(): boolean {
    return this.#phase === "done";
  }

  get state(): TableState {
    if (this.#phase === "first") return { first: true, after: this.#after };
    return this.#phase === "done" ? { done: true } : {};
  }

  needRepair(): void {
    this.#phase = "repair";
    this.#after = undefined;
    this.#isComparing = false;
    this.close();
  }

  /** Publishes a change. It returns a promise only if it must first read the topic. */
  change(op: Op, old: Row | undefined, row: Row | undefined): Promise<void> | undefined {
    if (row !== undefined && old !== undefined)
      for (let place = 0; place < row.length; place++) row[place] ??= old[place];
    const key = row && this.format.keyOf(row);
    const oldKey = old === undefined ? key : this.format.keyOf(old);
    if (key !== undefined && row!.includes(undefined)) {
      this.#hasLargeValues = true;
      // Until a repair begins, even a record of this attempt may be older than a rewrite of the table.
      if (this.#phase === "repair" && !this.#isComparing)
        return oldKey === key ? undefined : this.change("delete", old, undefined);
      if (this.#mirror?.hasValues !== true)
        return this.#load().then(() => this.change(op, old, row));
      if (!this.#complete(this.#mirror, row!, oldKey ?? key)) {
        this.#postpone(this.#mirror, row!, key, oldKey);
        return undefined;
      }
    }
    if (oldKey !== key && oldKey !== undefined) this.#publish("delete", oldKey, null);
    if (key !== undefined) this.#publish(op, key, this.format.valueOf(row!));
    return undefined;
  }

  /** Takes the large values from the key's previous record. Those of the table could give a row that never existed. */
  #complete(mirror: Mirror, row: Row, oldKey: string): boolean {
    const { value, isSeen, partial } = mirror.get(oldKey);
    const isCurrent = value !== null && (isSeen === 1 || this.#phase !== "repair");
    const before = isCurrent ? this.format.rowOf(value) : partialRow(partial);
    for (let place = 0; place < row.length; place++) row[place] ??= before[place] ?? undefined;
    return !row.includes(undefined);
  }

  /** Leaves a row that is not complete to the comparison. */
  #postpone(mirror: Mirror, row: Row, key: string, oldKey: string | undefined): void {
    if (this.#phase === "done") this.#phase = "repair";
    if (oldKey === key) return mirror.setPartial(key, row);
    // A chunk may have passed the new key, or have an earlier row with it.
    if (oldKey !== undefined) this.#publish("delete", oldKey, null);
    if (mirror.get(key).value !== null) this.#publish("copy", key, null);
    mirror.set(key, null, true);
    this.#missesRows = true;
    this.#after = undefined;
  }

  #publish(op: Op, key: string, value: string | null): void {
    if (value === null && this.isDone) this.#mirror?.delete(key);
    else this.#mirror?.set(key, value, true);
    this.#post(op, key, value);
  }

  #post(op: Op, key: string, value: string | null): void {
    const { declared, partitions } = this.table;
    const partition = partitionOfKey(key, partitions);
    // Each transaction ends with a marker in each of its partitions.
    this.#offsets += this.#transactions[partition] === this.#publisher.transaction ? 1 : 2;
    this.#transactions[partition] = this.#publisher.transaction;
    this.#publisher.post(declared.name, partition, op, key, value);
  }

  /** Whether the topic is longer than this writer has made it. */
  hasForeignRecords(present: DescribedTable): boolean {
    return present.offsets > this.table.offsets + this.#offsets;
  }

  /** Reads the topic, and from now on flags each key that the stream publishes. Resolves with the number of rows, roughly. */
  async #load(): Promise<number> {
    await this.#publisher.commit();
    this.close();
    const mirror = (this.#mirror = await Mirror.create(this.#hasLargeValues));
    let rows = 0;
    for await (const records of readTopic(this.#attempt, this.table)) {
      for (const { key, value } of records) {
        if (value === null) mirror.delete(key);
        else mirror.set(key, value, false);
        rows += value === null ? -1 : 1;
      }
      if (this.#publisher.dueInMs(false) <= 0) await this.#publisher.commit();
    }
    return rows;
  }

  /** Begins a pass of the comparison, which may continue a first copy. */
  async beginPass(): Promise<Pass> {
    const rows = await this.#load();
    if (this.#mirror!.isEmpty) this.#phase = "first";
    this.#isComparing = true;
    this.#missesRows = false;
    const after = this.#after;
    return { mirror: this.#mirror!, after, rows: after === undefined ? 0 : rows };
  }

  /** A pass ends early if the stream needs a mirror with values, because that has no flags. */
  isRunning(pass: Pass): boolean {
    return this.#mirror === pass.mirror;
  }

  /** Publishes the rows that differ from the topic, unless the stream has brought their keys. */
  async compare(pass: Pass, { rows, forms, lastKey, isLast }: Chunk): Promise<void> {
    if (!this.isRunning(pass)) return;
    const { mirror } = pass;
    for (const texts of rows) {
      let row: Row = texts.map((text, place) => (text === null ? "null" : forms[place]!(text)));
      const key = this.format.keyOf(row)!;
      const known = mirror.get(key);
      if (known.isSeen === 1) continue;
      if (known.partial) row = partialRow(known.partial).map((cell, place) => cell ?? row[place]);
      const value = this.format.valueOf(row);
      if (known.value === null || known.value !== mirror.kept(value))
        this.#post("copy", key, value);
      if (known.value !== null || mirror.hasValues) mirror.set(key, value, true);
    }
    pass.rows += rows.length;
    if (this.#phase === "first" && !this.#missesRows) this.#after = lastKey;
    if (isLast) await this.#endPass(mirror);
  }

  async #endPass(mirror: Mirror): Promise<void> {
    for (const key of this.#phase === "repair" ? mirror.takeUnseen() : []) {
      this.#post("copy", key, null);
      if (this.#publisher.isFull(false)) await this.#publisher.commit();
    }
    this.#phase = this.#missesRows ? "first" : "done";
    this.#isComparing = false;
    this.#after = undefined;
    if (!mirror.hasValues) this.close();
    this.#publisher.hurry();
  }

  close(): void {
    this.#mirror?.close();
    this.#mirror = undefined;
  }
}

/** One walk through a table. */
export interface Pass {
  readonly mirror: Mirror;
  readonly after: readonly string[] | undefined;
  rows: number;
}

function partialRow(json: string | null): readonly (string | null | undefined)[] {
  return JSON.parse(json ?? "[]") as (string | null)[];
}
