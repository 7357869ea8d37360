import { isObject } from "../../client/options/kinds.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { hasSqlState } from "../tables/database.ts";
import { adapter, type Begin, type OutboxAdapter } from "./adapter.ts";

/** After a migration, a prepared statement can fail in this way for as long as its connection lives. */
const OUTDATED_PLAN = ["0A000"];

/** The part of pg's `PoolClient` that the outbox uses. */
export interface PgClient {
  query(text: string, values?: unknown[]): Promise<{ rows: unknown[]; command: string }>;
  release(destroy?: boolean): void;
  on(event: "error", listener: () => void): unknown;
  off(event: "error", listener: () => void): unknown;
}

/** The part of pg's `Pool` that the outbox uses. */
export interface PgPool<Client extends PgClient = PgClient> extends Omit<PgClient, "release"> {
  readonly options?: { readonly max?: number | undefined };
  connect(): Promise<Client>;
  /** TypeScript matches overloads from the last one, so this one lets it infer the client from the one above. */
  connect(callback: never): unknown;
  addListener(event: "acquire", listener: (client: PgClient) => void): unknown;
  removeListener(event: "acquire", listener: (client: PgClient) => void): unknown;
}

/** Adapts a `Pool` of pg (node-postgres). A transaction is a client of that pool. */
export function fromPg<Client extends PgClient>(pool: PgPool<Client>): OutboxAdapter<Client> {
  preparePool(pool);
  return adapter({
    database: pool,
    query: async (db, text, values) => (await db.query(text, values)).rows,
    poolSize: pool.options?.max,
    begin: onOneConnection(pool, (client) => async (work) => {
      await client.query("begin");
      await work(client).catch(async (error: unknown) => {
        await client.query("rollback");
        throw error;
      });
      await client.query("commit");
    }),
  });
}

/** The statements on a broken connection fail by themselves. */
function ignore(): void {}

function ignoreErrors(emitter: Pick<PgClient, "on" | "off">): void {
  emitter.off("error", ignore);
  emitter.on("error", ignore);
}

/** Without these listeners, pg ends the process when a connection breaks. */
export function preparePool(pool: PgPool): void {
  // On a single client, the transactions of several calls and the relay's statements would mix.
  if (!isObject(pool) || typeof pool.connect !== "function" || "escapeLiteral" in pool)
    throw invalidOption(
      "the outbox needs a pool of connections",
      "Create one with `new pg.Pool(…)`, and use it in place of a single client.",
    );
  ignoreErrors(pool);
  pool.removeListener("acquire", ignoreErrors);
  pool.addListener("acquire", ignoreErrors);
}

/** Takes a connection for each transaction. If `BEGIN`, `COMMIT` or `ROLLBACK` fails, its state is unknown, so it is closed. */
export function onOneConnection<Client extends PgClient, Tx>(
  pool: PgPool<Client>,
  beginOn: (client: Client) => Begin<Tx>,
): Begin<Tx> {
  return async (work) => {
    const connection = await pool.connect();
    let working: Promise<unknown> | undefined;
    let isClean = true;
    try {
      await beginOn(lend(connection))((tx) => (working = work(tx)));
    } catch (error) {
      const isOwn = (await working?.catch((own: unknown) => own)) === error;
      isClean = isOwn && !hasSqlState(error, OUTDATED_PLAN);
      throw error;
    } finally {
      connection.release(!isClean);
    }
  };
}

/** Only the adapter releases the connection. */
function lend<Client extends PgClient>(connection: Client): Client {
  const query = (...parts: [string | { text?: string }, ...unknown[]]): unknown => {
    const [statement] = parts;
    const result = connection.query(...(parts as [string]));
    const text = typeof statement === "string" ? statement : statement.text;
    return text === "commit" ? result.then(requireCommit) : result;
  };
  return Object.assign(Object.create(connection) as Client, { query, release: ignore });
}

/** PostgreSQL answers `COMMIT` with `ROLLBACK`, and with no error, if a statement of the transaction has failed. */
function requireCommit<Result extends { command: string }>(result: Result): Result {
  if (result.command === "COMMIT") return result;
  const error = new Error(
    "PostgreSQL rolled the transaction back, because a statement in it failed",
  );
  throw Object.assign(error, { code: "25P02" });
}
