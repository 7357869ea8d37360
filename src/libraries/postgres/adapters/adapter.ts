import { assert } from "../../../common/core/assert.ts";
import type { OutboxQuery, OutboxTransaction } from "../outbox-options.ts";
import { refuseUnsafeDriver } from "../writing/handle-guard.ts";

/** The options of {@link postgresOutbox} that depend on the driver or ORM. Spread them into the other options. */
export interface OutboxAdapter<Tx> {
  /** The pool or ORM that the adapter was given. */
  readonly database: object;
  /** Runs a statement on `database` or on a transaction. */
  readonly query: OutboxQuery<object>;
  /** Opens a transaction of the library's own type. */
  readonly transaction: OutboxTransaction<Tx>;
  /** The most connections that the pool opens, if the library shows that. */
  readonly poolSize: number | undefined;
}

export type Begin<Tx> = (work: (tx: Tx) => Promise<unknown>) => PromiseLike<unknown>;

/** The library's transactions must have the methods that `query` calls on `database`. */
export function adapter<Database extends object, Tx>(parts: {
  readonly database: Database;
  readonly query: OutboxQuery<Database>;
  readonly begin: Begin<Tx>;
  readonly poolSize?: unknown;
}): OutboxAdapter<Tx> {
  const { database, query, begin, poolSize } = parts;
  refuseUnsafeDriver(database);
  // The size may be text from the environment, or Infinity.
  const size = Number(poolSize);
  return {
    database,
    query: query as OutboxQuery<object>,
    transaction: (work) => runTransaction(begin, work),
    poolSize: Number.isInteger(size) && size > 0 ? size : undefined,
  };
}

/**
 * Waits for `work`, and prefers its error. If the connection breaks, postgres.js rejects while `work` still runs, and Drizzle and
 * Kysely report the failed rollback in place of the reason for it.
 */
async function runTransaction<Tx, T>(begin: Begin<Tx>, work: (tx: Tx) => Promise<T>): Promise<T> {
  let working: Promise<T> | undefined;
  try {
    await begin((tx) => (working = work(tx)));
  } catch (error) {
    await working;
    throw error;
  }
  assert(working !== undefined, "a transaction must call its function");
  return await working;
}
