import { createRequire } from "node:module";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { sourcePath } from "../../scripts/lib.ts";
import type pg from "pg";
import type * as Client from "../../src/libraries/client/index.ts";
import type * as Postgres from "../../src/libraries/postgres/index.ts";
import { installedCopy, root } from "../../test/interop/cache.ts";

export const TOPIC = "events";
export const NAMES = [
  "outbox",
  "outbox, pollEveryMs 10",
  "baseline",
  "pg-boss, 100 ms",
  "pg-boss, 500 ms",
] as const;
export type Name = (typeof NAMES)[number];
const BATCH = 500;

export function isOutbox(name: Name): boolean {
  return !name.startsWith("pg-boss");
}

export function schemaOf(name: Name): string {
  return `contestant${NAMES.indexOf(name)}`;
}

/** `baseline` is the checkout whose sources the contestant of that name uses. */
export interface Setup {
  readonly bootstrap: string;
  readonly baseline: string | undefined;
}

export interface Event {
  readonly key: string;
  readonly value: string;
}

/** A way to get events from a transaction into the topic. */
export interface Contestant {
  send(tx: pg.ClientBase, event: Event): Promise<unknown>;
  sendMany(tx: pg.ClientBase, events: readonly Event[]): Promise<unknown>;
  /** Sends an event in a transaction of its own, which the contestant opens if it can. */
  readonly commit?: (event: Event) => Promise<unknown>;
  relay(signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

type Jobs = readonly { readonly id: string; readonly data: Event }[];
type PgBoss = Record<
  "start" | "stop" | "createQueue" | "send" | "insert" | "fetch" | "complete" | "work" | "offWork",
  (...args: unknown[]) => Promise<Jobs>
>;

export async function openContestant(
  name: Name,
  { bootstrap, baseline }: Setup,
  pool: pg.Pool,
): Promise<Contestant> {
  const checkout = name === "baseline" && baseline !== undefined ? baseline : root;
  const load = (part: string): Promise<unknown> =>
    import(pathToFileURL(sourcePath(`${part}/index.ts`, checkout)).href);
  const { connect } = (await load("client")) as typeof Client;
  // The writer's outbox would warn that no relay runs while it makes a backlog.
  const kafka = await connect(bootstrap, { lazy: true, logger: "error" });
  if (!isOutbox(name)) return await openPgBoss(name, kafka, pool);
  return await openOutbox(name, (await load("postgres")) as typeof Postgres, kafka, pool);
}

async function openOutbox(
  name: Name,
  { postgresOutbox, fromPg }: typeof Postgres,
  kafka: Client.Kafka,
  pool: pg.Pool,
): Promise<Contestant> {
  const schema = schemaOf(name);
  const outbox = postgresOutbox(kafka, {
    name: `${schema}.outbox`,
    schema,
    ...(name === "outbox, pollEveryMs 10" && { pollEveryMs: 10 }),
    ...fromPg(pool),
  });
  await outbox.install();
  const insert = `INSERT INTO ${schema}.events (topic, key, value)
    SELECT $1, key::bytea, value::bytea FROM json_to_recordset($2) AS events (key text, value text)`;
  return {
    send: (tx, event) => outbox.send(tx, TOPIC, event),
    sendMany: (tx, events) => tx.query(insert, [TOPIC, JSON.stringify(events)]),
    commit: (event) => outbox.transaction(({ send }) => send(TOPIC, event)),
    relay: (signal) => outbox.relay({ signal }),
    close: () => kafka.close(),
  };
}

/** Its maintenance is off, so its figures lack the later deletion of completed jobs. */
async function openPgBoss(name: Name, kafka: Client.Kafka, pool: pg.Pool): Promise<Contestant> {
  const folder = await installedCopy("bench-outbox", import.meta.dirname);
  const library = createRequire(join(folder, "package.json"))("pg-boss") as {
    PgBoss: new (options: object) => PgBoss;
  };
  const on = (db: pg.Pool | pg.ClientBase): object => ({
    db: { executeSql: (text: string, values: unknown[]) => db.query(text, values) },
  });
  const boss = new library.PgBoss({
    ...on(pool),
    schema: schemaOf(name),
    supervise: false,
    schedule: false,
  });
  await boss.start();
  await boss.createQueue(TOPIC);
  const produce = async (jobs: Jobs): Promise<void> => {
    await kafka.producer().sendAll(
      TOPIC,
      jobs.map(({ id, data }) => ({ ...data, headers: { id } })),
    );
  };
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
    close: async () => {
      await Promise.all([boss.stop(), kafka.close()]);
    },
  };
}
