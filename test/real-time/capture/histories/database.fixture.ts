import { join } from "node:path";
import pg from "pg";
import { must } from "../../../interop/cache.ts";
import { startPostgres, type Postgres } from "../../../interop/postgres.ts";
import { reservePort } from "../../ports.fixture.ts";
import { SCHEMA } from "./schema.fixture.ts";

const SETTINGS = {
  track_commit_timestamp: "on",
  deadlock_timeout: "50ms",
  logical_decoding_work_mem: "1MB",
  shared_buffers: "32MB",
  // A commit that asks for this standby is in the log, and stays invisible until its wait is cancelled.
  synchronous_standby_names: "absent",
  synchronous_commit: "local",
};

/** The server that is the primary now. A failover replaces it. */
export class Database implements AsyncDisposable {
  readonly #cleanup = new AsyncDisposableStack();
  readonly #folder: string;
  readonly #version: number | undefined;
  #starts = 0;
  server!: Postgres;

  constructor(folder: string, version: number | undefined) {
    this.#folder = folder;
    this.#version = version;
  }

  async open(): Promise<void> {
    this.server = await this.#start();
    await this.limitLog("10GB");
    await this.rows(SCHEMA);
  }

  async connect(name = "checker"): Promise<pg.Client> {
    const client = new pg.Client({ connectionString: this.server.url, application_name: name });
    await client.on("error", () => undefined).connect();
    return client;
  }

  /** Several statements run in one transaction, and give no rows. */
  async rows<Row extends object>(sql: string): Promise<Row[]> {
    const client = await this.connect();
    try {
      return (await client.query<Row>(sql)).rows ?? [];
    } finally {
      await client.end();
    }
  }

  async value<Value>(sql: string): Promise<Value | undefined> {
    return (await this.rows<{ value: Value }>(`SELECT (${sql}) AS value`))[0]?.value ?? undefined;
  }

  async limitLog(size: string): Promise<void> {
    await this.rows(`ALTER SYSTEM SET max_slot_wal_keep_size = '${size}'`);
    await this.rows("SELECT pg_reload_conf()");
  }

  /** A standby that lags gets nothing after its first copy. */
  startStandby(lags: boolean): Promise<Postgres> {
    return this.#start(this.server, lags ? { primary_conninfo: "" } : {});
  }

  /** Crashes the server, and starts it at an address that the capture does not know. */
  async crashAndHide(): Promise<void> {
    await this.server.crash();
    await this.server.restart(await reservePort());
  }

  /** Copies the files during a crash, as a snapshot of the disk does. The result puts them back, with the slot. */
  async snapshot(): Promise<() => Promise<void>> {
    const data = (await this.value<string>("current_setting('data_directory')"))!;
    const whileDown = async (script: string): Promise<void> => {
      await this.server.crash();
      await must("sh", ["-c", script, data], {});
      await this.server.restart();
    };
    await whileDown('cp -a "$0" "$0.snapshot"');
    return () => whileDown('rm -r "$0" && mv "$0.snapshot" "$0"');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }

  async #start(standbyOf?: Postgres, settings = {}): Promise<Postgres> {
    const server = await startPostgres(join(this.#folder, `postgres-${++this.#starts}.log`), {
      version: this.#version,
      settings: { ...SETTINGS, ...settings },
      ...(standbyOf && { standbyOf }),
    });
    return this.#cleanup.use(server);
  }
}
