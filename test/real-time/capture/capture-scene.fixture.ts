import assert from "node:assert/strict";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import pg from "pg";
import { z } from "zod";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { nodeHostPlatform } from "../../../src/common/platform/node/host-platform.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { connect, topic, type Kafka } from "../../../src/libraries/client/index.ts";
import {
  capture,
  table,
  type Capture,
  type CaptureOptions,
  type TableOptions,
  type TableTopic,
} from "../../../src/libraries/postgres/index.ts";
import {
  reportIn,
  type CaptureReport,
} from "../../../src/libraries/postgres/capture/capture-report.ts";
import { testBroker, type TestBroker } from "../../../src/testing/index.ts";
import { moldauHere } from "../../cli/moldau.fixture.ts";
import type { Postgres } from "../../interop/postgres.ts";
import { createDatabase } from "../postgres/server.fixture.ts";

export const CAPTURE_SERVER = {
  settings: { max_slot_wal_keep_size: "1GB", max_replication_slots: "50", max_wal_senders: "50" },
};

let scenes = 0;

/** A table whose columns take any value. */
export function anyTable(
  name: string,
  columns: readonly string[],
  options?: TableOptions,
): TableTopic {
  const schemas: [string, StandardSchemaV1][] = columns.map((column) => [column, z.unknown()]);
  return table(name, Object.fromEntries(schemas), options);
}

export function until(what: string, isTrue: () => unknown): Promise<unknown> {
  return eventually(nodeClock, what, async () => Boolean(await isTrue()), {
    everyMs: 10,
    withinMs: 60_000,
  });
}

/** A database and a broker of a test's own. */
export class CaptureScene implements AsyncDisposable {
  readonly name = `scene${++scenes}`;
  readonly warnings: string[] = [];
  readonly #cleanup = new AsyncDisposableStack();
  url!: string;
  broker!: TestBroker;
  kafka!: Kafka;
  #client!: pg.Client;

  static async open(postgres: Postgres, sql: string): Promise<CaptureScene> {
    const scene = new CaptureScene();
    scene.url = await createDatabase(postgres, scene.name);
    scene.#client = await scene.session();
    await scene.run(sql);
    scene.broker = scene.#cleanup.use(await testBroker({ network: "tcp" }));
    const warn = (message: string, fields?: object): void =>
      void scene.warnings.push(`${message} ${JSON.stringify(fields)}`);
    const logger = { warn, error: warn, info() {}, debug() {} };
    scene.kafka = scene.#cleanup.use(await connect(scene.broker.bootstrap, { logger }));
    return scene;
  }

  async session(options: { readonly replication?: "database" } = {}): Promise<pg.Client> {
    const client = new pg.Client({ ...options, connectionString: this.url });
    client.on("error", () => undefined);
    await client.connect();
    return this.#cleanup.adopt(client, () => client.end());
  }

  async run(sql: string): Promise<unknown[]> {
    return (await this.#client.query({ text: sql, rowMode: "array" })).rows?.flat();
  }

  start(tables: CaptureOptions["tables"], options?: Partial<CaptureOptions>): Capture {
    return capture(this.kafka, { name: this.name, database: this.url, tables, ...options });
  }

  /** Runs a capture until it has caught up. */
  async once(tables: CaptureOptions["tables"], options?: Partial<CaptureOptions>): Promise<void> {
    await using running = this.start(tables, options);
    await running.caughtUp();
  }

  async report(): Promise<CaptureReport | undefined> {
    const [stored] = await this.kafka.admin.groupOffsets(`${this.name}.capture`);
    return reportIn(stored?.metadata ?? "");
  }

  /** The server notices the end of a connection a moment later. */
  async untilSlotIsFree(): Promise<void> {
    const active = `SELECT 1 FROM pg_replication_slots WHERE slot_name = 'moldau_${this.name}' AND active`;
    await until("the slot is free", async () => (await this.run(active)).length === 0);
  }

  async moldau(command: string, flags: readonly string[] = []): Promise<string> {
    const args = [
      ...command.split(" "),
      ...(command.includes(" describe ") ? [] : ["--yes"]),
      "-b",
      this.broker.bootstrap,
      ...flags,
    ];
    const { code, stdout, stderr } = await moldauHere(args, { platform: nodeHostPlatform });
    assert.equal(code, 0, stderr);
    return stdout;
  }

  /** Each record as `op key value`. */
  async records(name: string): Promise<string[]> {
    const raw = topic(name, { key: "string", value: "string", tombstones: true });
    const all = await Array.fromAsync(this.kafka.consume(raw, { from: "earliest", until: "end" }));
    return all.map(({ headers, key, value }) => `${headers.text("op")} ${key} ${value}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }
}
