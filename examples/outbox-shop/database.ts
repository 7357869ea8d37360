/** The shop's tables, in PostgreSQL or in PGlite. An application needs only one of the two drivers. */
import { Socket } from "node:net";
import { PGlite } from "@electric-sql/pglite";
import { closeWhenSilent, fromPg, fromPglite, type OutboxAdapter } from "moldau/postgres";
import { Pool } from "pg";

export interface Queryable {
  query(text: string, values?: unknown[]): Promise<{ rows: unknown[] }>;
}

export interface Database {
  readonly pool: Queryable;
  readonly adapter: OutboxAdapter<Queryable>;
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
  const limits = {
    stream: (): Socket => closeWhenSilent(new Socket()),
    statement_timeout: 18_000,
    lock_timeout: 18_000,
    idle_in_transaction_session_timeout: 30_000,
  };
  const pool =
    url === undefined
      ? new PGlite()
      : new Pool({ connectionString: url, connectionTimeoutMillis: 10_000, ...limits });
  const database: Database =
    pool instanceof Pool
      ? { pool, adapter: fromPg(pool), close: () => pool.end() }
      : { pool, adapter: fromPglite(pool), close: () => pool.close() };
  for (const statement of MIGRATION) await database.pool.query(statement);
  return database;
}
