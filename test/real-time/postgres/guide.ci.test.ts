import assert from "node:assert/strict";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import pg from "pg";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import {
  connect,
  json,
  topic,
  type ConnectOptions,
  type Kafka,
} from "../../../src/client/index.ts";
import { nodeClock } from "../../../src/platform/node/clock.ts";
import { eventually } from "../../../src/platform/simulated/eventually.fixture.ts";
import { postgresOutbox } from "../../../src/postgres/index.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { runWith } from "../../client/documented-program.fixture.ts";
import { startPostgres } from "../../interop/postgres.ts";

test("the program of the guide bills an order, cancels its reminder, and outlives a restart of the database", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "moldau-outbox-guide-"));
  await using postgres = await startPostgres(join(folder.path, "postgres.log"));
  await using broker = await testBroker({ network: "tcp" });
  await postgres.query(
    "CREATE TABLE orders (id text, total int); CREATE TABLE revenue AS SELECT 0 AS total",
  );
  const billed = (total: string): Promise<unknown> =>
    eventually(
      nodeClock,
      `the revenue is ${total}`,
      async () => (await postgres.query("TABLE revenue"))[0] === total,
      { withinMs: 60_000, everyMs: 250 },
    );
  const names = {
    connect: (_: string, options: ConnectOptions): Promise<Kafka> =>
      connect(broker.bootstrap, { ...options, logger: "error" }),
    process: { env: { DATABASE_URL: postgres.url } },
    console: { error: () => undefined },
    order: { id: "1", total: 12 },
  };
  const blocks = ["start", "send", "once", "schedule", "cancel"].map((name) =>
    markedBlock(`outbox-${name}`),
  );
  const program = `${blocks.join("\n").replaceAll(/^import .*/gm, "")}
    await billed("12");
    await postgres.restart();
    await transaction((tx) => outbox.send(tx, orders, { value: order }));
    await billed("24");
    await kafka.close();
    await pool.end();
    return [isCancelled, await relaying];`;
  assert.deepEqual(
    await runWith({ ...names, json, topic, postgresOutbox, pg, billed, postgres }, program),
    [true, undefined],
  );
});

test("a relay warns if its program has not chosen whether to start without brokers", async () => {
  await using broker = await testBroker({ network: "tcp" });
  const warned: unknown[] = [];
  const ignore = (): undefined => undefined;
  for (const lazy of [true, false, undefined]) {
    const logger = {
      warn: () => void warned.push(lazy),
      error: ignore,
      info: ignore,
      debug: ignore,
    };
    await using kafka = await connect(broker.bootstrap, { lazy, logger });
    await postgresOutbox(kafka, { name: "a", database: {}, query: () => assert.fail() }).relay({
      signal: AbortSignal.abort(),
    });
  }
  assert.deepEqual(warned, [undefined]);
});
