import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import type { Kafka } from "../../src/client/index.ts";
import { postgresOutbox } from "../../src/postgres/index.ts";
import { installedCopy } from "../../test/interop/cache.ts";

export const TOPIC = "events";
export const NAMES = ["outbox", "pg-boss, 100 ms", "pg-boss, 500 ms"] as const;
export type Name = (typeof NAMES)[number];
const BATCH = 500;

export interface Event {
  readonly key: string;
  readonly value: string;
}

/** A way to get events from a transaction into the topic. */
export interface Contestant {
  send(tx: pg.ClientBase, event: Event): Promise<unknown>;
  sendMany(tx: pg.ClientBase, events: readonly Event[]): Promise<unknown>;
  relay(signal: AbortSignal): Promise<void>;
  close?(): Promise<void>;
}

type Jobs = readonly { readonly id: string; readonly data: Event }[];
type PgBoss = Record<
  "start" | "stop" | "createQueue" | "send" | "insert" | "fetch" | "complete" | "work" | "offWork",
  (...args: unknown[]) => Promise<Jobs>
>;

export function openContestant(name: Name, kafka: Kafka, pool: pg.Pool): Promise<Contestant> {
  return name === "outbox" ? openOutbox(kafka, pool) : openPgBoss(name, kafka, pool);
}

async function openOutbox(kafka: Kafka, pool: pg.Pool): Promise<Contestant> {
  const outbox = postgresOutbox(kafka, {
    name: "bench.outbox",
    database: pool,
    query: async (db, text, values) => (await db.query<object>(text, values)).rows,
  });
  await outbox.install();
  const insert = `INSERT INTO moldau_outbox.events (topic, key, value)
    SELECT $1, key::bytea, value::bytea FROM json_to_recordset($2) AS events (key text, value text)`;
  return {
    send: (tx, event) => outbox.send(tx, TOPIC, event),
    sendMany: (tx, events) => tx.query(insert, [TOPIC, JSON.stringify(events)]),
    relay: (signal) => outbox.relay({ signal }),
  };
}

/** Its maintenance is off, so its figures lack the later deletion of completed jobs. */
async function openPgBoss(name: Name, kafka: Kafka, pool: pg.Pool): Promise<Contestant> {
  const folder = await installedCopy("bench-outbox", import.meta.dirname);
  const library = createRequire(join(folder, "package.json"))("pg-boss") as {
    PgBoss: new (options: object) => PgBoss;
  };
  const on = (db: pg.Pool | pg.ClientBase): object => ({
    db: { executeSql: (text: string, values: unknown[]) => db.query(text, values) },
  });
  const boss = new library.PgBoss({
    ...on(pool),
    schema: `pgboss${NAMES.indexOf(name)}`,
    supervise: false,
    schedule: false,
  });
  await boss.start();
  await boss.createQueue(TOPIC);
  const produce = async (jobs: Jobs): Promise<void> =>
    void (await kafka.producer().sendAll(
      TOPIC,
      jobs.map(({ id, data }) => ({ ...data, headers: { id } })),
    ));
  const loop = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      const jobs = await boss.fetch(TOPIC, { batchSize: BATCH });
      await produce(jobs);
      if (jobs.length > 0)
        await boss.complete(
          TOPIC,
          jobs.map(({ id }) => id),
        );
      if (jobs.length < BATCH) await sleep(100);
    }
  };
  const work = async (signal: AbortSignal): Promise<void> => {
    await boss.work(
      TOPIC,
      { batchSize: BATCH, pollingIntervalSeconds: 0.5, burstWhenBatchFull: true },
      produce,
    );
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    await boss.offWork(TOPIC, { wait: true });
  };
  return {
    send: (tx, event) => boss.send(TOPIC, event, on(tx)),
    sendMany: (tx, events) =>
      boss.insert(
        TOPIC,
        events.map((data) => ({ data })),
        on(tx),
      ),
    relay: name === "pg-boss, 100 ms" ? loop : work,
    close: async () => void (await boss.stop()),
  };
}
