/**
 * One instance of the service, written as the manual advises and with default timeouts. Its four parts each have a client. It reports what
 * they say about themselves, and leaves all judgement to the test.
 */
import { writeSync } from "node:fs";
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import pg from "pg";
import { connect, json, topic, type Kafka } from "../../../src/libraries/client/index.ts";
import { closeWhenSilent, postgresOutbox } from "../../../src/libraries/postgres/index.ts";
import { streams, tumbling } from "../../../src/libraries/streams/index.ts";
import type { InstanceName } from "./network.fixture.ts";
import {
  ACCOUNTS,
  BOOTSTRAP,
  GRACE_MS,
  PARTITIONS,
  WINDOW_MS,
  type Command,
  type Invoice,
  type Note,
  type Order,
  type Part,
  type Payment,
  type Total,
} from "./shop.fixture.ts";

const ORDER_EVERY_MS = 500;
const SAMPLE_EVERY_MS = 1_000;
const IDLE_MS = 15_000;

const instance = process.argv[2] as InstanceName;
const machineNowMs = Date.now;
const textOf = (value: unknown): string =>
  value instanceof Error ? value.message : inspect(value);

function report(note: Note): void {
  writeSync(1, `${JSON.stringify({ atMs: machineNowMs(), instance, ...note })}\n`);
}

function connectPart(part: Part): Promise<Kafka> {
  const log = (level: string) => (message: string, fields?: object) => {
    const text = `${message} ${inspect(fields ?? {}, { breakLength: Infinity, depth: 4 })}`;
    report({ kind: "log", part, level, text });
  };
  const logger = { debug() {}, info: log("info"), warn: log("warn"), error: log("error") };
  return connect(BOOTSTRAP.split(","), { logger });
}

function reportEnd(part: Part, running: Promise<void>): void {
  const ended = (reason: unknown): void => report({ kind: "ended", part, reason: textOf(reason) });
  running.then(ended, ended);
}

async function repeat(pauseMs: number, step: (round: number) => unknown): Promise<never> {
  for (let round = 0; ; round++) {
    await step(round);
    await sleep(pauseMs);
  }
}

/** After the command `freeze`, both workers stop in their transactions and then the relay in a batch. The process then freezes. */
let freeze: { readonly held: Set<Part>; readonly over: PromiseWithResolvers<void> } | undefined;

async function holdForFreeze(part: Part): Promise<void> {
  if (freeze === undefined) return;
  const { held, over } = freeze;
  if (part !== "relay") {
    held.add(part);
    return over.promise;
  }
  if (held.size < 2) return;
  report({ kind: "frozen" });
  process.kill(process.pid, "SIGSTOP");
  freeze = undefined;
  over.resolve();
}

const partitions = PARTITIONS.length;
const orders = topic("orders", { key: "string", value: json<Order>(), partitions });
const payments = topic("payments", { key: "string", value: json<Payment>(), partitions });
const invoices = topic("invoices", { key: "string", value: json<Invoice>(), partitions });
const totals = topic("totals", { key: "string", value: json(), partitions });
const finalTotals = topic("final-totals", { key: "string", value: json(), partitions });

const pool = new pg.Pool({
  connectionString: "postgresql://postgres@database/postgres",
  application_name: instance,
  connectionTimeoutMillis: 10_000,
  stream: () => closeWhenSilent(new Socket()),
  statement_timeout: 18_000,
  lock_timeout: 18_000,
  idle_in_transaction_session_timeout: 30_000,
});
pool.on("error", () => undefined);
pool.on("connect", (client) => client.on("error", () => undefined));

async function transaction(work: (tx: pg.PoolClient) => Promise<void>): Promise<void> {
  const tx = await pool.connect();
  try {
    await tx.query("BEGIN");
    await work(tx);
    await tx.query("COMMIT");
    tx.release();
  } catch (error) {
    tx.release(true);
    throw error;
  }
}

/** The connections that the relay and `outbox.status()` have taken from the pool. */
let outboxConnections = 0;

async function query(
  db: pg.Pool | pg.PoolClient,
  text: string,
  values: unknown[],
): Promise<object[]> {
  if (db !== pool) return (await db.query<object>(text, values)).rows;
  outboxConnections++;
  try {
    const { rows } = await db.query<object>(text, values);
    if (rows.some((row) => "topic" in row)) await holdForFreeze("relay");
    return rows;
  } finally {
    outboxConnections--;
  }
}

const kafka = await connectPart("relay");
for (const declared of [orders, payments, invoices, totals, finalTotals])
  await kafka.admin.ensure(declared);
const outbox = postgresOutbox(kafka, {
  name: "shop.outbox",
  topics: [orders],
  database: pool,
  query,
});
await outbox.install();
reportEnd("relay", outbox.relay());

const billing = (await connectPart("worker")).worker(
  orders,
  { group: "billing", deadLetter: false },
  (record) =>
    transaction(async (tx) => {
      if (!(await outbox.isNew(tx, "billing", record))) return;
      const { customer, number, amount } = record.value;
      const values = [customer, number, amount, record.partition, instance];
      await tx.query("INSERT INTO billed VALUES (DEFAULT, $1, $2, $3, $4, $5)", values);
      await holdForFreeze("worker");
    }),
);
reportEnd("worker", billing.done);

const invoicing = (await connectPart("transactional")).worker(
  payments,
  { group: "invoicing", transactional: true },
  async ({ key, value }, { send }) => {
    await send(invoices, { key, value: { ...value, instance } });
    await holdForFreeze("transactional");
  },
);
reportEnd("transactional", invoicing.done);

const app = streams("shop.totals", { idleMs: IDLE_MS });
const sums = app
  .stream(payments)
  .window(tumbling({ sizeMs: WINDOW_MS, graceMs: GRACE_MS }), { keepMs: 86_400_000 })
  .aggregate("sums", {
    start: (): Total => ({ sum: 0, last: 0 }),
    add: ({ sum }, { amount, number }) => ({ sum: sum + amount, last: number }),
  });
sums.updates().to(totals, { headers: () => ({ instance }) });
sums.final().to(finalTotals);
const running = await app.start(await connectPart("stream"), {
  folder: `/run/state-${instance}`,
  endpoint: { host: instance, secret: "the secret of the shop" },
});
reportEnd("stream", running.ended);

/** The customer's row gives its orders their order. */
async function takeOrder(round: number): Promise<void> {
  const partition = round % partitions;
  const [customer, amount] = [`${instance}${partition}`, 1 + (round % 97)];
  await transaction(async (tx) => {
    const { rows } = await tx.query<{ orders: number }>(
      "INSERT INTO customers VALUES ($1, 1) ON CONFLICT (name) DO UPDATE SET orders = customers.orders + 1 RETURNING orders",
      [customer],
    );
    const number = rows[0]!.orders;
    const values = [customer, number, amount, partition, instance];
    await tx.query("INSERT INTO orders VALUES ($1, $2, $3, $4, $5)", values);
    await outbox.send(tx, orders, {
      key: customer,
      value: { customer, number, amount },
      partition,
    });
  });
}

function sample(): void {
  const { figures, drops } = running.status();
  report({
    kind: "sample",
    lags: {
      worker: billing.status().lag,
      transactional: invoicing.status().lag,
      stream: figures.lag,
    },
    dropped: drops?.records,
    outboxConnections,
    freeConnections: pool.options.max - pool.totalCount + pool.idleCount,
  });
}

async function askOutbox(): Promise<void> {
  report({ kind: "outbox asked" });
  const answer = await outbox.status().catch((thrown: unknown) => ({ error: textOf(thrown) }));
  report({ kind: "outbox answered", ...answer });
}

async function askStream(round: number): Promise<void> {
  const [askedMs, account] = [machineNowMs(), ACCOUNTS[round % partitions]!];
  const answer = await running.windows(sums, account).then(
    (windows) => ({ newest: windows.at(-1) }),
    (thrown: unknown) => ({ error: textOf(thrown) }),
  );
  report({ kind: "query", askedMs, account, ...answer });
}

let takesOrders = false;
// A failed order is refused, as it would be by an HTTP handler.
void repeat(ORDER_EVERY_MS, (round) => takesOrders && takeOrder(round).catch(() => undefined));
void repeat(SAMPLE_EVERY_MS, sample);
void repeat(SAMPLE_EVERY_MS, askOutbox);
void repeat(SAMPLE_EVERY_MS, askStream);
report({ kind: "started" });

for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line) as Command;
  if (command.kind === "take orders") takesOrders = command.isOn;
  else if (command.kind === "shift clock") Date.now = () => machineNowMs() + command.aheadMs;
  else freeze = { held: new Set(), over: Promise.withResolvers() };
}
