/** A service that books orders with two workers of an outbox. It pauses its whole process at the moment that a test asks for. */
import { AsyncLocalStorage } from "node:async_hooks";
import { createRequire } from "node:module";
import { Socket } from "node:net";
import { join } from "node:path";
import pg from "pg";
import { connect, json, topic, Unprocessable } from "../../../src/libraries/client/index.ts";
import {
  closeWhenSilent,
  fromDrizzle,
  fromPg,
  postgresOutbox,
  type OutboxAdapter,
} from "../../../src/libraries/postgres/index.ts";
import { pauseIfAsked } from "./moments.ts";
import type { Order, Source } from "./orders.ts";

export type Driver = "pg" | "drizzle";
/** The function has `written` its rows and events, or the database has `committed` them, but the offset is not committed. */
export type Moment = `${Driver}-${Source}-${"written" | "committed"}`;

export interface BillingSettings {
  readonly name: string;
  readonly bootstrap: string;
  readonly url: string;
  readonly folder: string;
  readonly driver: Driver;
  /** The folder in which Drizzle is installed. */
  readonly libraries: string;
}

const { name, bootstrap, url, folder, driver, libraries } = JSON.parse(
  process.argv[2]!,
) as BillingSettings;

const pool = new pg.Pool({
  connectionString: url,
  connectionTimeoutMillis: 10_000,
  stream: () => closeWhenSilent(new Socket()),
});

function drizzleAdapter(): OutboxAdapter<unknown> {
  const load = createRequire(join(libraries, "package.json"));
  const { drizzle } = load("drizzle-orm/node-postgres") as {
    drizzle: (pool: pg.Pool) => Parameters<typeof fromDrizzle>[0];
  };
  const { sql } = load("drizzle-orm") as { sql: Parameters<typeof fromDrizzle>[1] };
  return fromDrizzle(drizzle(pool), sql);
}

// The program passes `tx` only to the adapter's own `query`, so one type serves both drivers.
const adapter = (driver === "pg" ? fromPg(pool) : drizzleAdapter()) as OutboxAdapter<object>;
const calls = new AsyncLocalStorage<{ source?: Source }>();
const kafka = await connect(bootstrap, { lazy: true });
const outbox = postgresOutbox(kafka, {
  name,
  ...adapter,
  async transaction<T>(work: (tx: object) => Promise<T>) {
    const call: { source?: Source } = {};
    const result = await calls.run(call, () => adapter.transaction(work));
    if (call.source !== undefined) pauseIfAsked(folder, `${driver}-${call.source}-committed`);
    return result;
  },
});

interface Consumed {
  readonly partition: number;
  readonly offset: number;
  readonly key: string | null;
  readonly value: Order;
}

interface Call {
  readonly tx: object;
  readonly send: (topic: string, record: { key: string | null; value: string }) => Promise<unknown>;
}

/** An invalid order fails after its event and its balance are written, so that both must roll back. */
async function book(source: Source, records: readonly Consumed[], { tx, send }: Call) {
  for (const { partition, offset, key, value } of records) {
    const cents = String(value.cents);
    await send("paid", { key, value: [source, partition, offset, cents].join("|") });
    await adapter.query(
      tx,
      `INSERT INTO balances VALUES ($1, $2, $3)
      ON CONFLICT (source, customer) DO UPDATE SET cents = balances.cents + excluded.cents`,
      [source, key, cents],
    );
    if (value.flaw === "refused") throw new Unprocessable("the order is refused");
    try {
      await adapter.query(
        tx,
        "INSERT INTO payments (source, partition, position, customer, cents) VALUES ($1, $2, $3, $4, $5)",
        [source, String(partition), String(offset), key, cents],
      );
    } catch (error) {
      if (value.flaw !== "swallowed") throw error;
    }
  }
  calls.getStore()!.source = source;
  pauseIfAsked(folder, `${driver}-${source}-written`);
}

const declare = (source: Source) => topic(source, { key: "string", value: json<Order>() });
/** With these retries, an outage of a fifth of a second makes a letter if the worker takes it for a bad record. */
const options = {
  timeoutMs: 5_000,
  retry: { attempts: 3, delayMs: 50, delayMaxMs: 1_000, giveUpMax: 1_000_000 },
};
const workers = [
  outbox.worker(declare("singles"), { ...options, group: "singles" }, (record, call) =>
    book("singles", [record], call),
  ),
  outbox.worker(
    declare("batches"),
    { ...options, group: "batches", batch: { max: 20 } },
    (records, call) => book("batches", records, call),
  ),
];
process.once("SIGTERM", () => workers.forEach((worker) => void worker.stop()));
console.log("started");
await Promise.all(workers.map(({ done }) => done));
await kafka.close();
await pool.end();
