import { hash } from "node:crypto";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { Row } from "./row-format.ts";

const CACHE_KIB = 4_096;
const DIGEST_LENGTH = 22;
const OUTDATED = "FROM mirror WHERE NOT isSeen AND value IS NOT NULL";

export interface Mirrored {
  /** The key's newest value or its digest, or null if the topic has none. */
  readonly value: string | null;
  /** 1 if the stream or a chunk has brought the key since the mirror was loaded. */
  readonly isSeen: 0 | 1;
  /** The JSON of a changed row that waits for its large values. */
  readonly partial: string | null;
}

const UNKNOWN: Mirrored = { value: null, isSeen: 0, partial: null };

/** What a topic has for each key, in a temporary file that SQLite deletes by itself. */
export class Mirror {
  /** Otherwise it has only digests. */
  readonly hasValues: boolean;
  readonly #store: DatabaseSync;
  readonly #statements: Readonly<Record<"get" | "set" | "setPartial" | "delete", StatementSync>>;
  #isEmpty = true;

  private constructor(store: DatabaseSync, hasValues: boolean) {
    this.hasValues = hasValues;
    this.#store = store;
    store.exec(`PRAGMA journal_mode = OFF; PRAGMA cache_size = -${CACHE_KIB}; BEGIN;
      CREATE TABLE mirror (key TEXT PRIMARY KEY, isSeen INT, partial TEXT, value TEXT)`);
    this.#statements = {
      get: store.prepare("SELECT value, isSeen, partial FROM mirror WHERE key = ?"),
      set: store.prepare("REPLACE INTO mirror VALUES (?, ?, NULL, ?)"),
      setPartial: store.prepare(
        "INSERT INTO mirror VALUES (?, 0, ?, NULL) ON CONFLICT DO UPDATE SET partial = excluded.partial",
      ),
      delete: store.prepare("DELETE FROM mirror WHERE key = ?"),
    };
  }

  static async create(hasValues: boolean): Promise<Mirror> {
    const sqlite = await import("node:sqlite");
    return new Mirror(new sqlite.DatabaseSync(""), hasValues);
  }

  /** Whether it has never had a key. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  get(key: string): Mirrored {
    if (this.#isEmpty) return UNKNOWN;
    return (this.#statements.get.get(key) as Mirrored | undefined) ?? UNKNOWN;
  }

  /** The form in which the mirror has a value. */
  kept(value: string): string {
    return this.hasValues ? value : hash("sha256", value, "base64").slice(0, DIGEST_LENGTH);
  }

  set(key: string, value: string | null, isSeen: boolean): void {
    this.#isEmpty = false;
    this.#statements.set.run(key, Number(isSeen), value === null ? null : this.kept(value));
  }

  setPartial(key: string, row: Row): void {
    this.#isEmpty = false;
    this.#statements.setPartial.run(key, JSON.stringify(row));
  }

  delete(key: string): void {
    this.#statements.delete.run(key);
  }

  /** Yields the keys that have a value in the topic but were not seen, and then forgets them. */
  *takeUnseen(): Generator<string> {
    const query = this.#store.prepare(`SELECT key ${OUTDATED}`);
    for (const { key } of query.iterate()) yield key as string;
    this.#store.exec(`DELETE ${OUTDATED}`);
  }

  close(): void {
    this.#store.close();
  }
}
