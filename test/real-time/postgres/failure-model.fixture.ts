/**
 * Checks that a failure which repeats while the database answers makes a dead letter, that an outage or a migration makes none, and that
 * a call within its timeout commits once. An episode mixes valid and bad records with one disturbance. Only rows and letters judge.
 */
import assert from "node:assert/strict";
import pg from "pg";
import { topic, type ConsumerRecord } from "../../../src/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { testBroker } from "../../../src/testing/index.ts";
import type { Postgres } from "../../interop/postgres.ts";
import { CuttingProxy } from "./cutting-proxy.fixture.ts";
import type { DriverProgram, Places } from "./driver-programs.fixture.ts";
import { createDatabase } from "./server.fixture.ts";

/** Stands for the 20 seconds of the manual's pools. */
export const SILENT_MS = 1_000;
const SLOW_MS = 1.6 * SILENT_MS;
/** The timeout of an episode whose calls must reach it. */
const SHORT_TIMEOUT_MS = 1.5 * SILENT_MS;
const ATTEMPTS = 2;
/** A record that runs more often than this would repeat for ever. */
const CALLS_MAX = 30;
const RECORDS = 10;
/** The lines that a worker logs after a failed call. */
const VERDICT = /^a (record|batch) /;
/** PostgreSQL takes 65,535 parameters, which is too few for all records together. */
const PARAMETERS = 7_000;

export type OpenProgram = (
  places: Places,
) => Promise<Pick<DriverProgram, "kafka" | "outbox" | "rows" | typeof Symbol.asyncDispose>>;

interface Stage {
  /** Runs a statement in the call's transaction. */
  readonly sql: (text: string, values?: string[]) => Promise<unknown>;
  /** Runs a statement in another session, which does not use the proxy. */
  readonly other: (text: string) => Promise<unknown>;
  readonly proxy: CuttingProxy;
  readonly size: number;
}

type Step = (stage: Stage) => unknown;

interface Episode {
  /** By default, the seed decides. The splits of a batch can outlast a disturbance. */
  readonly isBatched?: boolean;
  readonly timeoutMs?: number;
  /** Precedes the insert in each call that has the first record. */
  readonly each?: Step;
  /** The same for its first calls, which are more than it has attempts. It may return a step that follows the worker's verdict. */
  readonly disturb?: (stage: Stage) => Promise<Step | void>;
  /** Whether the first record must become a letter. */
  readonly isBad?: true;
  readonly replacesErrors?: true;
}

const raising = (state: string): string => `DO 'BEGIN RAISE SQLSTATE ''${state}''; END'`;
const STATES = ["08P01", "08006", "53200", "53400", "57P01", "58030", "25006", "25P03", "23505"];
const OF_MIGRATIONS = ["40001", "40P01", "42703", "42P10", "0A000"];

/** A migration that begins before the call's insert, and ends after the worker's verdict. */
function migration(change: string, end = "COMMIT"): Episode["disturb"] & {} {
  return ({ other }) => other(change).then(() => () => other(end));
}

/** Also ends the program's sessions, so that it connects again. */
function makingReadOnly(isOn: boolean): string {
  return `DO $$ BEGIN
    EXECUTE format('ALTER DATABASE %I SET default_transaction_read_only = ${isOn}', current_database());
    COMMIT;
    PERFORM pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid();
  END $$`;
}

const FULL_DISK = `
  CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE SQLSTATE ''53100''; END';
  CREATE TABLE disk (is_full boolean); INSERT INTO disk VALUES (false);
  CREATE FUNCTION is_full() RETURNS boolean LANGUAGE sql AS 'TABLE disk';
  CREATE TRIGGER disk BEFORE INSERT ON payments FOR EACH ROW WHEN (is_full()) EXECUTE FUNCTION refuse();
  CREATE TRIGGER disk BEFORE INSERT ON moldau_outbox.processed FOR EACH ROW WHEN (is_full()) EXECUTE FUNCTION refuse()`;

export const EPISODES: Readonly<Record<string, Episode>> = {
  "a batch with too many parameters": {
    isBatched: true,
    each({ sql, size }) {
      const values = Array.from({ length: size * PARAMETERS }, () => "");
      return sql(`SELECT '' WHERE '' IN (${values.map((_, at) => `$${at + 1}`).join()})`, values);
    },
  },
  "a batch that deadlocks": {
    isBatched: true,
    each: ({ sql, size }) => size > 1 && sql(raising("40P01")),
  },
  "a slow gateway": { each: () => sleep(nodeClock, SLOW_MS) },
  "a slow statement": { each: ({ sql }) => sql(`SELECT pg_sleep(${SLOW_MS / 1_000})::text`) },
  "a statement beyond the timeout": {
    isBad: true,
    timeoutMs: SHORT_TIMEOUT_MS,
    each: ({ sql }) => sql("SELECT pg_sleep(60)::text"),
  },
  "a record that ends its session": {
    isBad: true,
    each: ({ sql }) =>
      sql("SELECT pg_terminate_backend(pg_backend_pid())::text, pg_sleep(9)::text"),
  },
  "a record that fails its commit": {
    isBad: true,
    each: ({ sql }) => sql("INSERT INTO deferred VALUES (1), (1)"),
  },
  "a new index": {
    timeoutMs: SHORT_TIMEOUT_MS,
    disturb: migration("BEGIN; CREATE INDEX ON payments (value)"),
  },
  "a new index, whose error the function replaces": {
    timeoutMs: SHORT_TIMEOUT_MS,
    disturb: migration("BEGIN; CREATE INDEX ON payments (value)"),
    replacesErrors: true,
  },
  "a new index, whose error the function replaces after a short lock_timeout": {
    disturb: migration("BEGIN; CREATE INDEX ON payments (value)"),
    each: ({ sql }) => sql("SET LOCAL lock_timeout = 20"),
    replacesErrors: true,
  },
  "a locked row, whose error the function replaces after its own lock_timeout": {
    disturb: migration("BEGIN; SELECT FROM deferred FOR UPDATE"),
    each: ({ sql }) =>
      sql("DO 'BEGIN SET LOCAL lock_timeout = 2000; UPDATE deferred SET id = 0; END'"),
    replacesErrors: true,
  },
  "a locked row": {
    timeoutMs: SHORT_TIMEOUT_MS,
    disturb: migration("BEGIN; SELECT FROM deferred FOR UPDATE"),
    each: ({ sql }) => sql("UPDATE deferred SET id = 0"),
  },
  "a wait for two locks in one statement": {
    timeoutMs: SHORT_TIMEOUT_MS,
    disturb: migration("BEGIN; SELECT FROM deferred FOR UPDATE"),
    // The sleep stands for the first wait, so that `statement_timeout` comes before `lock_timeout`.
    each: ({ sql }) => sql("DO 'BEGIN PERFORM pg_sleep(0.3); UPDATE deferred SET id = 0; END'"),
  },
  "a unique index that is replaced": {
    disturb: migration("DROP INDEX stock_id", "CREATE UNIQUE INDEX stock_id ON stock (id)"),
    each: ({ sql }) => sql("INSERT INTO stock VALUES (1) ON CONFLICT (id) DO NOTHING"),
  },
  "a new column that the old code omits": {
    isBatched: false,
    disturb: migration(
      "ALTER TABLE stock ADD note text NOT NULL DEFAULT ''; ALTER TABLE stock ALTER note DROP DEFAULT",
      "ALTER TABLE stock DROP note",
    ),
    each: ({ sql }) => sql("INSERT INTO stock VALUES (1) ON CONFLICT (id) DO NOTHING"),
  },
  "a missing enum value": {
    isBatched: false,
    disturb: migration(
      "ALTER TYPE state RENAME VALUE 'paid' TO 'settled'",
      "ALTER TYPE state RENAME VALUE 'settled' TO 'paid'",
    ),
    each: ({ sql }) => sql("SELECT 'paid'::state::text"),
  },
  "a renamed table": {
    disturb: migration("ALTER TABLE payments RENAME TO old", "ALTER TABLE old RENAME TO payments"),
  },
  "a full disk": {
    disturb: migration("UPDATE disk SET is_full = true", "UPDATE disk SET is_full = false"),
  },
  "a failover to a server that is read-only at first": {
    disturb: migration(makingReadOnly(true), makingReadOnly(false)),
  },
  "a link that breaks during each call, and works right afterwards": {
    async disturb({ proxy, sql }) {
      // The loss comes in the middle of the call, when the pool has opened its other connections.
      await sql("SELECT pg_sleep(0.3)::text");
      await proxy.close();
      await proxy.listen();
    },
  },
  "an unreachable database": {
    disturb: ({ proxy }) => proxy.close().then(() => () => proxy.listen()),
  },
};

let databases = 0;

interface SetUp {
  readonly postgres: Postgres;
  readonly open: OpenProgram;
}

/** Opens the program on a database and a broker of its own. `repair.step` runs after the worker's next verdict. */
async function openService(cleanup: AsyncDisposableStack, { postgres, open }: SetUp) {
  const url = await createDatabase(postgres, `episode${databases++}`);
  const direct = cleanup.adopt(new pg.Client(url), (client) => client.end());
  await direct.connect();
  const broker = cleanup.use(await testBroker({ network: "tcp" }));
  const proxy = cleanup.use(await CuttingProxy.open(postgres.port));
  const repair: { step?: (() => unknown) | undefined; running?: unknown } = {};
  const onLine = (message: string): void => {
    if (repair.step === undefined || !VERDICT.test(message)) return;
    repair.running = repair.step();
    repair.step = undefined;
  };
  const { kafka, outbox, rows } = cleanup.use(
    await open({
      bootstrap: broker.bootstrap,
      url: url.replace(/:\d+/, `:${proxy.port}`),
      logger: { debug: onLine, info: onLine, warn: onLine, error: onLine },
    }),
  );
  cleanup.defer(async () => {
    await repair.step?.();
  });
  await outbox.install();
  await direct.query(`CREATE TABLE payments (value text); ${FULL_DISK};
    CREATE TYPE state AS ENUM ('paid');
    CREATE TABLE stock (id integer); CREATE UNIQUE INDEX stock_id ON stock (id);
    CREATE TABLE deferred (id integer UNIQUE DEFERRABLE INITIALLY DEFERRED); INSERT INTO deferred VALUES (0)`);
  return { broker, proxy, direct, repair, kafka, outbox, rows };
}

/** The worker's function, and its number of calls for each record. */
function functionOf(
  episode: Episode,
  { proxy, direct, repair, rows }: Awaited<ReturnType<typeof openService>>,
) {
  const calls = new Map<string, number>();
  let disturbances = 0;
  const work = async (records: ConsumerRecord<unknown, string>[], tx: object): Promise<void> => {
    for (const { value } of records) calls.set(value, (calls.get(value) ?? 0) + 1);
    const stage: Stage = {
      sql: (text, parameters) =>
        rows(text, tx, parameters).catch((error: unknown) => {
          throw episode.replacesErrors ? new Error("the payment was not saved") : error;
        }),
      other: (text) => direct.query(text),
      proxy,
      size: records.length,
    };
    if (records[0]!.value === "0") {
      await repair.running;
      if (repair.step === undefined && disturbances++ <= ATTEMPTS) {
        const step = await episode.disturb?.(stage);
        if (step) repair.step = () => step(stage);
      }
      await episode.each?.(stage);
    }
    for (const { value } of records) {
      await stage.sql("INSERT INTO payments VALUES ($1)", [value]);
      if (value.includes(" ")) await stage.sql(raising(value.slice(-5)));
    }
  };
  return { work, calls };
}

/** Resolves with the remedies of the letters. */
export async function checkEpisode(
  setUp: SetUp,
  episode: Episode,
  seed: number,
): Promise<readonly string[]> {
  const random = new SimRandom(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  const values = Array.from({ length: RECORDS }, (_, number) =>
    number > 0 && random.below(5) === 0
      ? `${number} ${pick([...STATES, ...OF_MIGRATIONS])}`
      : `${number}`,
  );
  await using cleanup = new AsyncDisposableStack();
  const service = await openService(cleanup, setUp);
  const { broker, direct, kafka, outbox } = service;
  const orders = topic("orders", { value: "string", partitions: 1 });
  await kafka.admin.ensure(orders);
  await kafka.producer().sendAll(
    orders,
    values.map((value) => ({ key: "k", value })),
  );

  const { work, calls } = functionOf(episode, service);
  const remedies: string[] = [];
  const options = {
    group: "billing",
    until: "end",
    order: pick(["key", "partition"] as const),
    timeoutMs: episode.timeoutMs,
    retry: { attempts: ATTEMPTS, delayMs: 10, delayMaxMs: 20, giveUpMax: RECORDS },
    onDeadLetter: ({ error }: { readonly error: unknown }) =>
      remedies.push(`${Object(error).remedy}`),
  } as const;
  const worker =
    (episode.isBatched ?? (episode.timeoutMs === undefined && random.below(3) === 0))
      ? outbox.worker(orders, { ...options, order: "partition", batch: true }, (records, { tx }) =>
          work(records, tx),
        )
      : outbox.worker(orders, options, (record, { tx }) => work([record], tx));
  const endless = (): string[] =>
    [...calls.keys()].filter((value) => calls.get(value)! > CALLS_MAX);
  worker.done.catch(() => undefined);
  await eventually(
    nodeClock,
    "the worker has ended",
    () => worker.isClosed || endless().length > 0,
    {
      withinMs: 120_000,
    },
  );
  await worker.stop({ drainMs: 0 });
  assert.deepEqual(endless(), [], `records of seed ${seed} that repeat for ever`);
  await worker.done;

  const bad = values.filter((value) => value.includes(" ") || (value === "0" && episode.isBad));
  const letters = (await broker.topic("billing-dead").records()).map(({ value }) => String(value));
  assert.deepEqual(letters, bad, `letters of seed ${seed}`);
  const paid = await direct.query<{ value: string }>("SELECT value FROM payments ORDER BY value");
  const good = values.filter((value) => !bad.includes(value));
  assert.deepEqual(
    paid.rows.map(({ value }) => value),
    good,
    `rows of seed ${seed}`,
  );
  return remedies;
}

/** The limit of the pools in the manual of version 0.6.0. */
export const formerLimit: Places["limit"] & {} = (socket) =>
  socket.setTimeout(SILENT_MS, () =>
    socket.destroy(new Error("timeout of the connection to the database")),
  );
