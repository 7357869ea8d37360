import { isObject } from "../../client/options/kinds.ts";
import { OutboxError } from "../outbox-error.ts";
import type { OutboxSettings } from "../outbox-options.ts";
import { DEFAULT_SCHEMA } from "./outbox-sql.ts";

/** SQLSTATEs of an undefined table or schema. */
const MISSING = ["42P01", "3F000"];
/** SQLSTATEs of a serialization failure and a deadlock, after which the statement has had no effect. */
const CONFLICTS = ["40001", "40P01"];
const SQLSTATE = /^(\d\w|F0|HV|P0|XX)\w{3}$/;
const ATTEMPTS_MAX = 10;
/** How deeply libraries nest the driver's error. */
const CAUSES_MAX = 5;

export type Values = (string | null)[];

/**
 * Runs statements through the application's driver. Drivers and ORMs convert types and names in their own ways. So each parameter and
 * result is text, each column's name is one word, and each statement that returns rows is a `SELECT`.
 */
export class Database {
  readonly pool: object;
  readonly schema: string;
  readonly #query: OutboxSettings["query"];

  constructor({ database, schema, query }: OutboxSettings) {
    this.pool = database;
    this.schema = schema;
    this.#query = query;
  }

  /** Runs a statement as a transaction of its own. Conflicts occur if the database's default is a stricter isolation level. */
  async run<Row>(statement: string, values: Values = []): Promise<readonly Row[]> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.runIn<Row>(this.pool, statement, values);
      } catch (thrown) {
        if (attempt === ATTEMPTS_MAX || !hasSqlState(thrown, CONFLICTS)) throw thrown;
      }
    }
  }

  /** Other errors of the driver stay as they are, so that the application's own retries recognize them. */
  async runIn<Row>(
    handle: object,
    statement: string,
    values: Values = [],
  ): Promise<readonly Row[]> {
    let rows: unknown;
    try {
      // Only the application knows the types of its driver.
      rows = await this.#query(
        handle as never,
        statement.replaceAll(DEFAULT_SCHEMA, `"${this.schema}"`),
        values,
      );
    } catch (cause) {
      if (!hasSqlState(cause, MISSING)) throw cause;
      throw new OutboxError(
        "TABLES_MISSING",
        `the database has no outbox tables in the schema ${this.schema}`,
        {
          remedy: "Call `await outbox.install()` first, or run `outboxSql` in a migration.",
          cause,
        },
      );
    }
    if (Array.isArray(rows) && !Array.isArray(rows[0])) return rows as Row[];
    throw new OutboxError(
      "INVALID_QUERY_RESULT",
      "the outbox's option query did not return a list of objects",
      {
        remedy: "Return the rows. For pg, that is `(await db.query(text, values)).rows`.",
      },
    );
  }
}

/** An error and those that it wraps. Prisma has the driver's error in `meta`, Sequelize in `parent`, and other libraries in `cause`. */
export function errorsIn(thrown: unknown): Readonly<Record<string, unknown>>[] {
  const errors = [];
  for (let error = thrown; isObject(error) && errors.length <= CAUSES_MAX;) {
    errors.push(error);
    error = error["cause"] ?? error["meta"] ?? error["parent"] ?? error["driverAdapterError"];
  }
  return errors;
}

/** The codes of PostgreSQL in an error and its causes. Those of Node and Prisma have another form. */
export function sqlStatesOf(thrown: unknown): string[] {
  return errorsIn(thrown)
    .flatMap((error) => [error["code"], error["originalCode"]])
    .filter((code): code is string => typeof code === "string" && SQLSTATE.test(code));
}

export const PERMISSION_DENIED: readonly string[] = ["42501"];
export const LOCK_NOT_AVAILABLE: readonly string[] = ["55P03"];

export function hasSqlState(thrown: unknown, states: readonly string[]): boolean {
  return sqlStatesOf(thrown).some((state) => states.includes(state));
}

/** Drizzle's message has the statement's parameters, which may be private, and lacks the reason. */
export function reportable(thrown: unknown): unknown {
  const isWrapper = isObject(thrown) && "query" in thrown && "params" in thrown;
  return isWrapper && thrown["cause"] instanceof Error ? thrown["cause"] : thrown;
}
