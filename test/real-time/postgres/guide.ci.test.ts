/** Runs the programs of the manual's pages on the outbox, with PostgreSQL. */
import assert from "node:assert/strict";
import { EventEmitter } from "node:events";
import { createServer } from "node:http";
import { Socket } from "node:net";
import { test } from "node:test";
import pg from "pg";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import {
  connect,
  json,
  topic,
  type ConnectOptions,
  type Kafka,
} from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { closeWhenSilent, fromPg, postgresOutbox } from "../../../src/libraries/postgres/index.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { runWith } from "../../client/documented-program.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import { createDatabase, postgresForFile } from "./server.fixture.ts";

const postgres = await postgresForFile();
const block = (name: string): string => markedBlock(name).replaceAll(/^import .*/gm, "");
const orders = topic("orders", { key: "string", value: json(), partitions: 3 });
const ignore = (): undefined => undefined;
const silent = { debug: ignore, info: ignore, warn: ignore, error: ignore };

/** The names that the guide's first program defines, with a broker and a database of their own. */
async function openService(cleanup: AsyncDisposableStack, database: string) {
  const broker = cleanup.use(await testBroker({ network: "tcp" }));
  const url = await createDatabase(postgres, database);
  const pool = cleanup.adopt(new pg.Pool({ connectionString: url }), (opened) => opened.end());
  const kafka = cleanup.use(await connect(broker.bootstrap, { lazy: true, logger: silent }));
  const overdue = topic("overdue", { key: "string", value: json() });
  const outbox = postgresOutbox(kafka, { name: "shop.outbox", ...fromPg(pool) });
  await kafka.admin.ensure([orders, overdue]);
  await outbox.install();
  const rows = async (text: string): Promise<string> =>
    (await pool.query({ text, rowMode: "array" })).rows.join(" ");
  const untilRows = (text: string, expected: string): Promise<unknown> =>
    eventually(nodeClock, `${text} returns ${expected}`, () => rows(text), {
      holds: (answer) => answer === expected,
    });
  return { names: { pool, kafka, outbox, orders, overdue }, rows, untilRows };
}

test("the guide's service bills each order once, outlives a restart of the database, and shuts down", async () => {
  await using broker = await testBroker({ network: "tcp" });
  await using kafka = await connect(broker.bootstrap);
  const port = await reservePort();
  const process = Object.assign(new EventEmitter(), { env: { DATABASE_URL: postgres.url } });
  const names = {
    connect: (_: string, options: ConnectOptions): Promise<Kafka> =>
      connect(broker.bootstrap, { ...options, logger: silent }),
  };
  const service = runWith(
    {
      ...names,
      process,
      createServer,
      json,
      topic,
      Socket,
      closeWhenSilent,
      fromPg,
      postgresOutbox,
      pg,
    },
    block("outbox-service").replace("listen(3000)", `listen(${port}, "127.0.0.1")`),
  );
  const until = (what: string, ask: () => Promise<boolean>): Promise<unknown> =>
    Promise.race([service, eventually(nodeClock, what, ask, { everyMs: 250 })]);
  const invoiced = async (id: string): Promise<void> => {
    await kafka.producer().send(orders, { key: id, value: { id, total: 12 } });
    await until(`the event of order ${id} has arrived`, async () => {
      for await (const { key } of kafka.consume(topic("invoiced", { key: "string" }), {
        until: "end",
      }))
        if (key === id) return true;
      return false;
    });
  };
  try {
    await until("the service has created its topics", async () =>
      (await kafka.admin.listTopics()).some(({ name }) => name === "invoiced"),
    );
    await invoiced("1");
    await postgres.restart();
    await invoiced("2");
    for (const path of ["ready", "alive"])
      assert.equal((await fetch(`http://127.0.0.1:${port}/${path}`)).status, 200);
  } finally {
    process.emit("SIGTERM");
    await service;
  }
  assert.deepEqual(await postgres.query("TABLE invoices"), ["1|12", "2|12"]);
});

test("the guide's fragments send, schedule and cancel, and count a repeated order once", async () => {
  await using cleanup = new AsyncDisposableStack();
  const { names, rows, untilRows } = await openService(cleanup, "fragments");
  await names.pool.query(
    "CREATE TABLE orders (id text, total int); CREATE TABLE revenue AS SELECT 0 AS total",
  );
  const charged: string[] = [];
  const given = {
    ...names,
    order: { id: "1", total: 12 },
    charge: (_: unknown, call: { idempotencyKey: string }) => charged.push(call.idempotencyKey),
  };
  const blocks = ["send", "schedule", "cancel", "once"].map((name) => block(`outbox-${name}`));
  const program = `void outbox.relay();\n${blocks.join("\n")}\nreturn isCancelled;`;
  assert.equal(await runWith(given, program), true);
  assert.equal(await rows("TABLE orders"), "1,12");
  await untilRows("SELECT total FROM revenue", "12");
  await names.kafka.producer().sendAll(orders, [
    { key: "1", value: given.order },
    { key: "1", value: { id: "2", total: 100 } },
  ]);
  await untilRows("SELECT total > 100 FROM revenue", "true");
  assert.deepEqual([charged, await rows("TABLE revenue")], [["1", "1", "2"], "112"]);
});

test("the reference's transaction rejects if its function has swallowed an SQL error", async () => {
  await using cleanup = new AsyncDisposableStack();
  const { names, rows } = await openService(cleanup, "own");
  const program = `${block("outbox-own-transaction")}
    await transaction(async (tx) => {
      await outbox.send(tx, orders, { value: order });
      await tx.query("SELECT 1 / 0").catch(() => {});
    });`;
  await assert.rejects(runWith({ ...names, order: { id: "1" } }, program), /rolled back/);
  assert.equal(await rows("SELECT count(*) FROM moldau_outbox.events"), "1");
});

test("readers of a read model see the old table until the new one is complete", async () => {
  await using cleanup = new AsyncDisposableStack();
  const { names, rows, untilRows } = await openService(cleanup, "read_model");
  const { pool, outbox } = names;
  const total = "SELECT sum(total) FROM sales";
  let checks = 0;
  const given = {
    ...names,
    setTimeout: () => sleep(nodeClock, 100),
    console: { log: () => checks++ },
  };
  await outbox.transaction(async ({ send }) => {
    for (const customer of ["ada", "grace", "linus", "ada", "edsger"])
      await send(orders, { key: customer, value: { customer, total: 10 } });
  });
  const firstVersion = (name: string): string => block(name).replaceAll(/(sales[_-])2/g, "$11");
  await runWith(given, firstVersion("read-model-worker").replace("value.total", "1"));
  await untilRows("SELECT sum(total) FROM sales_1", "5");
  await runWith(given, firstVersion("read-model-switch"));

  // This constraint stops the second build at Ada's second order.
  await pool.query(
    "CREATE TABLE sales_2 (customer text PRIMARY KEY, total bigint CONSTRAINT halt CHECK (total < 20))",
  );
  await runWith(given, block("read-model-worker"));
  const switching = runWith(given, block("read-model-switch"));
  await untilRows("SELECT count(*) > 0 FROM sales_2", "true");
  checks = 0;
  await Promise.race([switching, eventually(nodeClock, "the script waits", () => checks > 1)]);
  assert.equal(await rows(total), "5");
  await pool.query("ALTER TABLE sales_2 DROP CONSTRAINT halt");
  await switching;
  assert.equal(await rows(total), "50");
});

test("a relay warns if its program has not chosen whether to start without brokers", async () => {
  await using broker = await testBroker({ network: "tcp" });
  const warned: unknown[] = [];
  for (const lazy of [true, false, undefined]) {
    const logger = { ...silent, warn: () => void warned.push(lazy) };
    await using kafka = await connect(broker.bootstrap, { lazy, logger });
    await postgresOutbox(kafka, { name: "a", database: {}, query: () => assert.fail() }).relay({
      signal: AbortSignal.abort(),
    });
  }
  assert.deepEqual(warned, [undefined]);
});
