import type { Database } from "./database.ts";
import { ask } from "./sessions.ts";

/**
 * Each change of a catalog's row gives it another `xmin`. Temporary tables, partitions and `pg_class` are left out, because they change
 * in normal operation, as through `TRUNCATE`.
 */
const VERSION = `
  WITH parts (writer, relation) AS (
    SELECT xmin, attrelid FROM pg_attribute UNION ALL SELECT xmin, typrelid FROM pg_type WHERE typrelid <> 0
    UNION ALL SELECT xmin, conrelid FROM pg_constraint UNION ALL SELECT xmin, indrelid FROM pg_index
    UNION ALL SELECT xmin, tgrelid FROM pg_trigger UNION ALL SELECT xmin, polrelid FROM pg_policy
    UNION ALL SELECT xmin, 0 FROM pg_enum UNION ALL SELECT xmin, 0 FROM pg_proc
  )
  SELECT sum(writer::text::bigint)::text AS version FROM parts LEFT JOIN pg_class ON pg_class.oid = relation
  WHERE relation = 0 OR relpersistence <> 't' AND NOT relispartition AND relkind NOT IN ('t', 'i')`;

/** Tells whether a migration has changed the tables, types or functions of the database. */
export class SchemaWatch {
  readonly #database: Database;
  #accepted: string | undefined;

  constructor(database: Database) {
    this.#database = database;
  }

  /** Takes the present schema as the one that the program is made for. Never rejects, and keeps the former one after a failure. */
  async accept(): Promise<void> {
    this.#accepted = await this.#version().catch(() => this.#accepted);
  }

  async hasChanged(): Promise<boolean> {
    return (await this.#version()) !== this.#accepted;
  }

  async #version(): Promise<string | undefined> {
    return (await ask<{ version: string }>(this.#database, VERSION))?.version;
  }
}
