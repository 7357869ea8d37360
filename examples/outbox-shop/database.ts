/** The shop's tables, in PostgreSQL or in PGlite. An application needs only one of the two drivers. */
import { PGlite } from "@electric-sql/pglite";
import { Pool } from "pg";

export interface Queryable {
  query(text: string, values?: unknown[]): Promise<{ rows: unknown[] }>;
}

export interface Database extends Queryable {
  /** Commits if `work` resolves, and rolls back if it rejects. */
  transaction<T>(work: (tx: Queryable) => Promise<T>): Promise<T>;
  close(): Promise<void>;
}

const MIGRATION = [
  "CREATE SCHEMA IF NOT EXISTS outbox_shop",
  `CREATE TABLE IF NOT EXISTS outbox_shop.orders (
    id text PRIMARY KEY,
    customer text NOT NULL,
    total_cents integer NOT NULL CONSTRAINT credit_limit CHECK (total_cents <= 100000),
    is_paid boolean NOT NULL DEFAULT false
  )`,
  `CREATE TABLE IF NOT EXISTS outbox_shop.invoices (
    number integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    order_id text NOT NULL,
    total_cents integer NOT NULL
  )`,
];

/** Without a URL, the database is in memory. */
export async function openDatabase(url: string | undefined): Promise<Database> {
  const database: Database = url === undefined ? new PGlite() : connectToServer(url);
  for (const statement of MIGRATION) await database.query(statement);
  return database;
}

function connectToServer(connectionString: string): Database {
  const pool = new Pool({
    connectionString,
    connectionTimeoutMillis: 10_000,
    query_timeout: 20_000,
    idle_in_transaction_session_timeout: 30_000,
  });
  // Without these listeners, pg ends the process when a connection breaks.
  const warn = (error: Error): void =>
    console.warn(`A connection to PostgreSQL broke: ${error.message}`);
  pool.on("error", warn).on("connect", (client) => client.on("error", warn));
  return {
    query: (text, values) => pool.query(text, values),
    close: () => pool.end(),
    async transaction(work) {
      const tx = await pool.connect();
      try {
        await tx.query("BEGIN");
        const result = await work(tx);
        await tx.query("COMMIT");
        tx.release();
        return result;
      } catch (error) {
        // Closing the connection rolls back, also after a timeout.
        tx.release(true);
        throw error;
      }
    },
  };
}
