import { isObject } from "../../client/options/kinds.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { adapter, type Begin, type OutboxAdapter } from "./adapter.ts";
import { onOneConnection, preparePool, type PgPool } from "./pg.ts";

/** The part of a Drizzle database that the outbox uses. */
export interface DrizzleDatabase<Tx, Sql> {
  readonly $client?: unknown;
  execute(statement: Sql): PromiseLike<unknown>;
  transaction(work: (tx: Tx) => Promise<unknown>): PromiseLike<unknown>;
}

/** The part of Drizzle's `sql` that the outbox uses. */
export interface DrizzleSql<Sql> {
  raw(text: string): Sql;
  param(value: string | null | undefined): unknown;
  join(parts: never[]): Sql;
}

/** Adapts a Drizzle database on pg, postgres.js or PGlite. `sql` is the export of `drizzle-orm`. */
export function fromDrizzle<Tx, Sql>(
  database: DrizzleDatabase<Tx, NoInfer<Sql>>,
  sql: DrizzleSql<Sql>,
): OutboxAdapter<Tx> {
  if (typeof sql?.param !== "function")
    throw invalidOption(
      "the second argument of fromDrizzle is not Drizzle's sql",
      'Add `import { sql } from "drizzle-orm"`, and call `fromDrizzle(db, sql)`.',
    );
  if (database.$client === undefined) throw unknownDrizzle();
  // The client of postgres.js is a function.
  const driver = Object(database.$client) as Partial<PgPool>;
  const pool = typeof driver.connect === "function" ? (driver as PgPool) : undefined;
  if (pool !== undefined) preparePool(pool);
  return adapter({
    database,
    async query(db, text, values) {
      // Drizzle numbers the parameters itself.
      const parts = text
        .split(/\$(\d+)/)
        .map((part, index) => (index % 2 ? sql.param(values[Number(part) - 1]) : sql.raw(part)));
      const result = await db.execute(sql.join(parts as never[]));
      return Array.isArray(result) ? (result as unknown[]) : (result as { rows: unknown[] }).rows;
    },
    poolSize: driver.options?.max,
    begin:
      pool === undefined
        ? (work) => database.transaction(work)
        : withOwnConnection<Tx>(database, pool),
  });
}

function unknownDrizzle(): Error {
  return invalidOption(
    "the outbox cannot reach the connections of this Drizzle, so a statement could run outside its transaction",
    "Pass the object that drizzle() returns, without a wrapper, and use a version that docs/develop/outbox-drivers.md lists.",
  );
}

/**
 * On pg, Drizzle 0.45 never releases its connection if `BEGIN` fails. Its internal session also runs a transaction on a connection
 * that it is given, which prevents that.
 */
function withOwnConnection<Tx>(database: object, pool: PgPool): Begin<Tx> {
  const session = "session" in database ? database.session : undefined;
  if (
    !isObject(session) ||
    session["client"] !== pool ||
    typeof session["transaction"] !== "function"
  )
    throw unknownDrizzle();
  return onOneConnection(pool, (client) => {
    const own = Object.assign(Object.create(session), { client }) as { transaction: Begin<Tx> };
    return (work) => own.transaction(work);
  });
}
