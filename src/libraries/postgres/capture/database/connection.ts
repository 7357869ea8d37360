import type { Client, ClientConfig, default as Pg, FieldDef, QueryArrayConfig } from "pg";
import { settlesWithin } from "../../../../common/platform/waiting.ts";
import type { Attempt } from "../attempt.ts";
import { CaptureError, refuse } from "../capture-error.ts";

const CONNECT_MS = 15_000;
/** The server ends a statement sooner, so only a dead connection takes this long. */
const ANSWER_MS = 40_000;

/** The first settings decide the text of values, which is a stored format. The timeouts free the lock and the slot of a vanished instance. */
const SETTINGS = `
  SET timezone = 'UTC'; SET datestyle = 'ISO'; SET intervalstyle = 'iso_8601'; SET extra_float_digits = 3; SET bytea_output = 'hex';
  SET row_security = off; SET jit = off; SET synchronous_commit = 'local'; SET default_transaction_isolation = 'read committed';
  SET idle_session_timeout = '30s'; SET wal_sender_timeout = '30s';`;
const SETTINGS_OF = {
  ordinary: `${SETTINGS} SET statement_timeout = '30s'; SET lock_timeout = '10s'; SET tcp_user_timeout = '30s'`,
  // A new slot waits for all open transactions.
  replication: `${SETTINGS} SET statement_timeout = 0; SET lock_timeout = 0`,
};

const SERVER = `SELECT pg_backend_pid() AS pid, current_setting('server_version_num')::int AS version, pg_is_in_recovery() AS "isStandby"`;

export interface TextResult {
  /** The cells are PostgreSQL's text. */
  readonly rows: readonly (readonly (string | null)[])[];
  readonly bytes: number;
  readonly fields: readonly FieldDef[];
  /** This counts the rows that were dropped too. */
  readonly rowCount: number | null;
}

/** A connection that closes with its attempt. Any of its errors ends the attempt, because a server that shuts down waits for the stream. */
export class Connection {
  readonly client: Client;
  readonly #attempt: Attempt;
  readonly #pg: typeof Pg;
  #turn: Promise<unknown> = Promise.resolve();

  private constructor(attempt: Attempt, pg: typeof Pg, client: Client) {
    this.#pg = pg;
    this.#attempt = attempt;
    this.client = client;
    client.on("error", attempt.end);
    attempt.onEnd(() => client.connection.stream.destroy());
  }

  static async open(attempt: Attempt, kind: keyof typeof SETTINGS_OF): Promise<Connection> {
    const { database, slot } = attempt.settings;
    const given: ClientConfig =
      typeof database === "object" ? database : { connectionString: database };
    const pg = await loadPg();
    const client = new pg.Client({
      ...given,
      // The options of a pool hide it from a copy.
      password: given.password,
      application_name: slot,
      keepAlive: true,
      connectionTimeoutMillis: CONNECT_MS,
      types: { getTypeParser: () => String },
      ...(kind === "replication" && { replication: "database" }),
    });
    // A timeout in the URL would end the stream, which is one statement.
    Object.assign(Reflect.get(client, "connectionParameters"), { query_timeout: 0 });
    attempt.signal.throwIfAborted();
    const connection = new Connection(attempt, pg, client);
    await client.connect();
    await connection.#checkServer();
    await connection.run(SETTINGS_OF[kind]);
    return connection;
  }

  /** Through a pooler, the settings and the lock would stay in the sessions of the application. */
  async #checkServer(): Promise<void> {
    const server = await this.one<{ pid: number; version: number; isStandby: boolean }>(SERVER);
    refuse([
      server.pid !== Reflect.get(this.client, "processID") && {
        message: "the address of the database is that of a pooler",
        advice: "Use the direct address of the server.",
      },
      server.version < 140_000 && {
        message: "the server is older than PostgreSQL 14",
        advice: "Upgrade it.",
      },
    ]);
    if (server.isStandby) throw new Error("the server is a standby, and not the primary");
  }

  /** Runs statements one after the other. The rows behind `bytesMax` are dropped. Without `values`, the text may have several statements. */
  run(text: string, values: readonly unknown[] = [], bytesMax = Infinity): Promise<TextResult> {
    const result = this.#turn.then(async () => {
      const answer = this.#send({ text, values: [...values], rowMode: "array" }, bytesMax);
      if (await settlesWithin(this.#attempt.clock, answer, ANSWER_MS)) return await answer;
      throw new Error(`the database has not answered for ${ANSWER_MS / 1_000} seconds`);
    });
    this.#turn = result.catch(() => undefined);
    return result;
  }

  #send(config: QueryArrayConfig, bytesMax: number): Promise<TextResult> {
    const query = new this.#pg.Query<(string | null)[]>(config);
    const rows: (string | null)[][] = [];
    let bytes = 0;
    query.on("row", (row) => {
      if (bytes >= bytesMax) return;
      rows.push(row);
      for (const cell of row) bytes += cell?.length ?? 0;
    });
    return new Promise((resolve, reject) => {
      query.on("error", reject);
      query.on("end", ({ fields, rowCount }) => resolve({ rows, bytes, fields, rowCount }));
      this.client.query(query);
    });
  }

  /** The rows of a query, with the types of JSON. */
  async select<Row>(query: string, values?: readonly unknown[]): Promise<Row[]> {
    const { rows } = await this.run(`SELECT to_json(found) FROM (${query}) AS found`, values);
    return rows.map(([json]) => JSON.parse(json!) as Row);
  }

  /** For a query that always has a row. */
  async one<Row>(query: string, values?: readonly unknown[]): Promise<Row> {
    return (await this.select<Row>(query, values))[0]!;
  }
}

async function loadPg(): Promise<typeof Pg> {
  try {
    // Bundlers accept a missing package only if its import is directly in a `try` block.
    const loaded = await import("pg");
    return loaded.default;
  } catch (cause) {
    throw new CaptureError("a capture needs the package pg, which cannot be loaded", {
      remedy: "Install it beside moldau: npm install pg",
      cause,
    });
  }
}
