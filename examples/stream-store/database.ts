/** SQLite databases of the services. Node includes SQLite. */
import { DatabaseSync } from "node:sqlite";

const BUSY_MS = 10_000;

/** Opens a database that several processes can use at once. */
export function openDatabase(path: string, schema = ""): DatabaseSync {
  const database = new DatabaseSync(path);
  database.exec(
    `PRAGMA busy_timeout = ${BUSY_MS}; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;`,
  );
  database.exec(schema);
  return database;
}

/** Runs `work` in a transaction. */
export function transaction<T>(database: DatabaseSync, work: () => T): T {
  database.exec("BEGIN IMMEDIATE");
  try {
    const result = work();
    database.exec("COMMIT");
    return result;
  } catch (thrown) {
    database.exec("ROLLBACK");
    throw thrown;
  }
}
