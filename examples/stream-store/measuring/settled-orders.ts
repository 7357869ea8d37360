/**
 * The orders that were paid or discarded. A database keeps them, because retention deletes their records one day, and
 * they would look lost after the next restart.
 */
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { openDatabase, transaction } from "../database.ts";
import { OrderSet } from "../order-set.ts";

export type Outcome = "paid" | "discarded";

/** Keeps each write short while old topics are read. */
const UNSAVED_MAX = 1000;

export class SettledOrders {
  readonly #database: DatabaseSync;
  readonly #insert: StatementSync;
  readonly #paid = new OrderSet();
  readonly #discarded = new Set<number>();
  readonly #unsaved = new Map<number, Outcome>();

  constructor(path: string) {
    this.#database = openDatabase(
      path,
      "CREATE TABLE IF NOT EXISTS settled (number INTEGER PRIMARY KEY, outcome TEXT)",
    );
    this.#insert = this.#database.prepare("INSERT OR REPLACE INTO settled VALUES (?, ?)");
    for (const { number, outcome } of this.#database.prepare("SELECT * FROM settled").iterate())
      (outcome === "paid" ? this.#paid : this.#discarded).add(Number(number));
  }

  get paid(): number {
    return this.#paid.size;
  }

  get discarded(): number {
    return this.#discarded.size;
  }

  has(number: number): boolean {
    return this.#paid.has(number) || this.#discarded.has(number);
  }

  *numbers(): Generator<number> {
    yield* this.#paid;
    yield* this.#discarded;
  }

  /** A payment is final. A discarded order can still be paid, if the group is reset and reads it again. */
  add(number: number, outcome: Outcome): void {
    if (outcome === "paid" ? this.#paid.has(number) : this.has(number)) return;
    this.#discarded.delete(number);
    (outcome === "paid" ? this.#paid : this.#discarded).add(number);
    this.#unsaved.set(number, outcome);
    if (this.#unsaved.size >= UNSAVED_MAX) this.save();
  }

  save(): void {
    if (this.#unsaved.size === 0) return;
    transaction(this.#database, () => {
      for (const [number, outcome] of this.#unsaved) this.#insert.run(number, outcome);
    });
    this.#unsaved.clear();
  }

  close(): void {
    this.save();
    this.#database.close();
  }
}
