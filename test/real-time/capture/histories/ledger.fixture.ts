/** What the database says about its own past. It outlives a failover and a restore. */
import { isDeepStrictEqual } from "node:util";
import type { Database } from "./database.fixture.ts";
import { TABLES, type Table } from "./schema.fixture.ts";

export type Row = Readonly<Record<string, unknown>>;

/** The state of one key after a committed change. */
export interface Change {
  /** A silent change has no entry in the log. */
  readonly op: "insert" | "update" | "delete" | "silent";
  readonly row: Row | null;
  /** The update has left a large value as it was. */
  readonly keepsLarge: boolean;
  /** The number of the call of `collect` that has found it. */
  readonly batch: number;
}

/** The exceptions of the rule. In these batches, a gap excuses all changes, and a comparison those that keep a large value. */
export interface Excuse {
  readonly kind: "gap" | "comparison";
  readonly table: Table;
  readonly from: number;
  to: number;
}

interface AuditRow {
  readonly name: string;
  readonly op: Change["op"];
  readonly is_present: boolean;
  readonly image: Row;
  readonly keeps_large: boolean;
  readonly committed_at: Date | null;
}

function keyOf({ key }: Table, row: Row): string {
  const texts = key.map((column) => String(row[column]));
  return texts.length === 1 ? texts[0]! : JSON.stringify(texts);
}

export class Ledger {
  readonly #database: Database;
  readonly #changes = new Map(TABLES.map(({ name }) => [name, new Map<string, Change[]>()]));
  readonly excuses: Excuse[] = [];
  #batch = 0;
  #excusesEnd = { timeMs: 0, batch: 0 };
  /** The capture has said that it has published all batches before this one. */
  firstOpenBatch = 0;

  constructor(database: Database) {
    this.#database = database;
  }

  /** The changes of each key, in the order of their commits. */
  changesOf({ name }: Table): ReadonlyMap<string, readonly Change[]> {
    return this.#changes.get(name)!;
  }

  /** Takes the changes that are visible out of the audit. Returns the number of their batch. */
  async collect(): Promise<number> {
    const batch = this.#batch++;
    const rows = await this.#database.rows<AuditRow>(
      "WITH taken AS (DELETE FROM audit RETURNING *, pg_xact_commit_timestamp(xmin) AS committed_at) SELECT * FROM taken ORDER BY number",
    );
    for (const { name, op, is_present, image, keeps_large, committed_at } of rows) {
      // A commit is in the log before it is visible, so the last batch of an excuse can lack one that it covers.
      const isLate = committed_at !== null && +committed_at < this.#excusesEnd.timeMs;
      const table = TABLES.find((one) => one.name === name)!;
      this.#add(table, keyOf(table, image), {
        op,
        row: is_present ? image : null,
        keepsLarge: keeps_large,
        batch: isLate ? this.#excusesEnd.batch : batch,
      });
    }
    return batch;
  }

  /** Continues from the rows that the tables have now. No writer may run. Returns how many differ from the last changes. */
  async adoptTables(): Promise<number> {
    await this.#database.rows("DELETE FROM audit");
    let differences = 0;
    for (const table of TABLES) {
      const [rows, changes] = [await this.readTable(table), this.changesOf(table)];
      for (const key of new Set([...rows.keys(), ...changes.keys()])) {
        const row = rows.get(key) ?? null;
        if (isDeepStrictEqual(row, changes.get(key)?.at(-1)?.row ?? null)) continue;
        this.#add(table, key, { op: "silent", row, keepsLarge: false, batch: this.#batch });
        differences++;
      }
    }
    return differences;
  }

  async readTable(table: Table): Promise<Map<string, Row>> {
    const rows = await this.#database.rows<{ row: Row }>(
      `SELECT to_jsonb(t) AS row FROM ${table.name} t`,
    );
    return new Map(rows.map(({ row }) => [keyOf(table, row), row]));
  }

  /** Excuses the changes that may not be published yet, and all others until `endExcuses`. */
  excuse(kind: Excuse["kind"], tables: readonly Table[] = TABLES): void {
    for (const table of tables)
      this.excuses.push({ kind, table, from: this.firstOpenBatch, to: Infinity });
  }

  async endExcuses(): Promise<void> {
    const timeMs = Date.now();
    const batch = await this.collect();
    this.#excusesEnd = { timeMs, batch };
    for (const excuse of this.excuses) excuse.to = Math.min(excuse.to, batch);
  }

  #add({ name }: Table, key: string, change: Change): void {
    this.#changes.get(name)!.getOrInsert(key, []).push(change);
  }
}
