/** The rules of `outbox.worker` that need the connections, timeouts and crashes of a real PostgreSQL. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { Agent, createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import pg from "pg";
import type { Kafka } from "../../../src/libraries/client/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { fromPg, postgresOutbox, type Outbox } from "../../../src/libraries/postgres/index.ts";
import { testBroker } from "../../../src/testing/index.ts";
import { createDatabase, postgresForFile } from "./server.fixture.ts";

const postgres = await postgresForFile({
  settings: { synchronous_commit: "off", wal_writer_delay: "10s" },
});
const ONCE = { group: "billing", until: "end", retry: { attempts: 1, delayMs: 50 } } as const;
const quiet = (): void => undefined;

interface Shop extends AsyncDisposable {
  readonly kafka: Kafka;
  readonly pool: pg.Pool;
  readonly outbox: Outbox<pg.PoolClient>;
  readonly count: () => Promise<number>;
}

/** Has one record in each partition. */
async function openShop(name: string, { partitions = 1, options = "" } = {}): Promise<Shop> {
  const cleanup = new AsyncDisposableStack();
  const connectionString = await createDatabase(postgres, name);
  const pool = cleanup.adopt(new pg.Pool({ connectionString, options }), (open) => open.end());
  const broker = cleanup.use(await testBroker());
  const kafka = cleanup.use(
    await broker.connect({ logger: { debug: quiet, info: quiet, warn: quiet, error: quiet } }),
  );
  const outbox = postgresOutbox(kafka, { name: "shop.outbox", ...fromPg(pool) });
  await outbox.install();
  await pool.query("CREATE TABLE payments ()");
  await kafka.admin.createTopic({ name: "orders", partitions });
  for (let partition = 0; partition < partitions; partition++)
    await kafka.producer().send("orders", { partition, value: "order" });
  const count = async (): Promise<number> => (await pool.query("SELECT FROM payments")).rows.length;
  return { kafka, pool, outbox, count, [Symbol.asyncDispose]: () => cleanup.disposeAsync() };
}

function pay(_: unknown, { tx }: { readonly tx: pg.PoolClient }): Promise<unknown> {
  return tx.query("INSERT INTO payments DEFAULT VALUES");
}

test("PostgreSQL ends the transaction of a frozen function, so that another call can claim its id", async () => {
  await using shop = await openShop("frozen", { partitions: 2 });
  const thaw = Promise.withResolvers<void>();
  const options = { ...ONCE, timeoutMs: 500, id: () => "same" };
  let calls = 0;
  const frozen = shop.outbox.worker("orders", options, async (record, call) => {
    await pay(record, call);
    if (calls++ === 0) await thaw.promise;
  });
  await eventually(nodeClock, "the second call", async () => (await shop.count()) > 0);
  thaw.resolve();
  await frozen.done;
  assert.deepEqual([await shop.count(), frozen.status().deadLetters], [1, 0]);
});

test("a function that always outlasts its transaction becomes a letter that names the timeout", async () => {
  await using shop = await openShop("always");
  const errors: unknown[] = [];
  const onDeadLetter = ({ error }: { readonly error: unknown }): number => errors.push(error);
  const sessions = "SELECT FROM pg_stat_activity WHERE pid = $1";
  await shop.outbox.worker(
    "orders",
    { ...ONCE, timeoutMs: 100, onDeadLetter },
    async (_, { tx }) => {
      const { rows } = await tx.query<{ pid: number }>("SELECT pg_backend_pid() AS pid");
      const hasEnded = async (): Promise<boolean> =>
        (await shop.pool.query(sessions, [rows[0]!.pid])).rowCount === 0;
      await eventually(nodeClock, "the session has ended", hasEnded, { everyMs: 250 });
      await tx.query("SELECT");
    },
  ).done;
  assert.match(errors.join(), /^TimeoutError: the call took longer than timeoutMs/);
});

test("the worker's timeout replaces the database's limits, only in its transaction", async () => {
  await using shop = await openShop("limits", { options: "-c statement_timeout=1min" });
  const seen: unknown[] = [];
  const show =
    "SELECT current_setting('statement_timeout') || ' ' || current_setting('lock_timeout') || ' ' || current_setting('idle_in_transaction_session_timeout') AS limits";
  for (const timeoutMs of [20_000, 115_000, Infinity]) {
    await shop.outbox.worker(
      "orders",
      { ...ONCE, group: `${timeoutMs}`, timeoutMs },
      async (_, { tx }) => seen.push((await tx.query<{ limits: string }>(show)).rows[0]?.limits),
    ).done;
  }
  seen.push((await shop.pool.query<{ limits: string }>(show)).rows[0]?.limits);
  assert.deepEqual(seen, [
    "20s 18s 25s",
    "115s 103500ms 2min",
    "2147483647ms ".repeat(3).trim(),
    "1min 0 0",
  ]);
});

test("workers hold five connections, and leave the others to requests", async () => {
  await using shop = await openShop("share", { partitions: 10 });
  const gateway = Promise.withResolvers<void>();
  let calls = 0;
  const workers = ["billing", "mail"].map((group) =>
    shop.outbox.worker("orders", { ...ONCE, group }, async (record, call) => {
      calls++;
      await gateway.promise;
      await pay(record, call);
    }),
  );
  await eventually(
    nodeClock,
    "both workers have their records",
    () => calls >= 5 && workers.every((one) => one.status().lag === 10),
  );
  await shop.outbox.transaction((call) => pay(undefined, call));
  const held = calls;
  gateway.resolve();
  await Promise.all(workers.map(({ done }) => done));
  assert.deepEqual([held, await shop.count()], [5, 21]);
});

for (const level of ["read\\ committed", "serializable"]) {
  test(`concurrent calls process each id once under ${level.replace("\\", "")}`, async () => {
    const options = `-c default_transaction_isolation=${level}`;
    await using shop = await openShop(level.slice(0, 4), { partitions: 20, options });
    const id = ({ partition }: { readonly partition: number }): string => `${partition >> 1}`;
    const worker = shop.outbox.worker("orders", { ...ONCE, id }, pay);
    await worker.done;
    assert.deepEqual([await shop.count(), worker.status().deadLetters], [10, 0]);
  });
}

test("a crash of PostgreSQL undoes no record whose offset is committed, although synchronous_commit is off", async () => {
  await using shop = await openShop("crash");
  await shop.pool.query("CHECKPOINT");
  await shop.outbox.worker("orders", ONCE, pay).done;
  await postgres.crash();
  await postgres.restart();
  assert.equal(await shop.count(), 1);
});

test("a route's transaction does not enclose the next request on its connection", async () => {
  await using shop = await openShop("route");
  const handled: Promise<unknown>[] = [];
  const sockets = new Set<unknown>();
  await using server = createServer(({ socket }, response) => {
    sockets.add(socket);
    handled.push(
      shop.outbox.transaction((call) => pay(undefined, call).then(() => void response.end())),
    );
    handled.at(-1)!.catch(() => response.end());
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (let request = 0; request < 3; request++) {
    await once(
      get({ host: "127.0.0.1", port, agent }, (response) => response.resume()),
      "close",
    );
    await Promise.all(handled);
  }
  agent.destroy();
  assert.deepEqual([sockets.size, await shop.count()], [1, 3]);
});
