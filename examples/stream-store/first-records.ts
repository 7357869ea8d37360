/**
 * A transactional worker writes the results of each record once. But a producer can send the same order in two records, as
 * the shop does if it never gets the acknowledgement of the first. So a service stores the position of each order's first
 * record, and skips the others. The id alone would not do: after an aborted transaction, the first record must run again.
 */
import type { DatabaseSync, StatementSync } from "node:sqlite";
import { transaction } from "./database.ts";

interface Position {
  readonly partition: number;
  readonly offset: number;
}

export class FirstRecords {
  readonly #database: DatabaseSync;
  readonly #claim: StatementSync;

  constructor(database: DatabaseSync) {
    this.#database = database;
    database.exec("CREATE TABLE IF NOT EXISTS first_records (id TEXT PRIMARY KEY, position TEXT)");
    this.#claim = database.prepare(
      "INSERT INTO first_records VALUES (?, ?) ON CONFLICT DO UPDATE SET position = position RETURNING position",
    );
  }

  /** The records that are the first with their id. */
  among<Found extends Position>(
    records: readonly Found[],
    idOf: (record: Found) => string,
  ): Found[] {
    return transaction(this.#database, () =>
      records.filter((record) => {
        const position = `${record.partition}@${record.offset}`;
        return this.#claim.get(idOf(record), position)?.["position"] === position;
      }),
    );
  }
}
