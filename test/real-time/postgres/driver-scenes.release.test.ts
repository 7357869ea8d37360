/** Each driver of the manual meets each kind of failure in `outbox.worker`. A record has one attempt, so a misjudged outage shows as a dead letter. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import pg from "pg";
import { setTimeout as sleep } from "node:timers/promises";
import { RetryLater, topic, Unprocessable, type Kafka } from "../../../src/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { testBroker, type TestBroker } from "../../../src/testing/index.ts";
import { CuttingProxy } from "./cutting-proxy.fixture.ts";
import {
  DRIVERS,
  DRIZZLE_VARIANTS,
  writeDriverPrograms,
  type DriverModule,
  type DriverProgram,
} from "./driver-programs.fixture.ts";
import { createDatabase, postgresForFile } from "./server.fixture.ts";

/** More than any of the pools has, so that a leak stops the worker. */
const MORE_THAN_THE_POOL = 12;
const BEGIN = /\b(begin|start transaction)[ ;]*\0/i;
const COMMIT = /\bcommit;?\0/i;

interface Call {
  /** 1 for the first call of the scene's function. */
  readonly number: number;
  readonly sql: (statement: string) => Promise<unknown[]>;
  /** The `sql` of ended calls, for a scene that keeps it. */
  readonly earlier: Call["sql"][];
  /** Runs `work` in a nested transaction, if the library has those. */
  readonly nested: (work: (sql: Call["sql"]) => Promise<unknown>) => Promise<unknown>;
  readonly proxy: CuttingProxy;
  readonly signal: AbortSignal;
}

interface Scene {
  readonly name: string;
  readonly prepare?: (proxy: CuttingProxy) => void;
  /** Runs after the function has written its row and its event. */
  readonly act?: (call: Call) => unknown;
  readonly timeoutMs?: number;
  readonly calls: number;
  /** The cause in the dead letter. Without it, the record must commit. */
  readonly letter?: RegExp;
  readonly needsServer?: true;
}

function raise(state: string): string {
  return `DO 'BEGIN RAISE SQLSTATE ''${state}''; END'`;
}

function fail(error: Error): never {
  throw error;
}

async function terminateOwnSession({ sql }: Call): Promise<void> {
  const [own] = (await sql("SELECT pg_backend_pid()::text AS pid")) as [{ pid: string }];
  await postgres.query(`SELECT pg_terminate_backend(${own.pid}, 10000)`);
}

const SCENES: readonly Scene[] = [
  { name: "a function that succeeds", calls: 1 },
  { name: "a bug", act: () => fail(new TypeError("no price")), calls: 1, letter: /no price/ },
  {
    name: "Unprocessable",
    act: () => fail(new Unprocessable("no such customer")),
    calls: 1,
    letter: /no such customer/,
  },
  {
    name: "RetryLater",
    act: ({ number }) => number < 3 && fail(new RetryLater("the gateway is busy")),
    calls: 3,
  },
  {
    name: "a reset connection to a gateway",
    act: () => fail(Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" })),
    calls: 1,
    letter: /ECONNRESET/,
  },
  {
    name: "a violated constraint",
    act: ({ sql }) => sql("INSERT INTO effects VALUES (NULL)"),
    calls: 1,
    letter: /null/i,
  },
  {
    name: "a constraint that fails the commit",
    act: ({ sql }) => sql("INSERT INTO deferred VALUES (1), (1)"),
    calls: 2,
    letter: /unique/i,
  },
  {
    name: "a swallowed SQL error",
    act: ({ sql }) => sql("SELECT (1 / 0)::text").catch(() => undefined),
    calls: 1,
    letter: /statement.*failed|division by zero|aborted/i,
  },
  ...["40001", "40P01", "42P01", "55P03"].map((state) => ({
    name: `SQLSTATE ${state}`,
    act: ({ number, sql }: Call) => number < 3 && sql(raise(state)),
    calls: 3,
  })),
  {
    name: "a call that returns after its timeout",
    act: ({ signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve)),
    timeoutMs: 2_000,
    calls: 1,
    letter: /2,?000 ms|2 s/,
  },
  { name: "a call of six seconds", act: () => sleep(6_000), calls: 1 },
  {
    name: "a session that ends during a statement",
    act: ({ number, sql }) =>
      number < 2 && sql("SELECT pg_terminate_backend(pg_backend_pid())::text, pg_sleep(9)::text"),
    calls: 2,
    needsServer: true,
  },
  {
    name: "a session that ends between statements",
    act: (call) => call.number < 2 && terminateOwnSession(call),
    calls: 2,
    needsServer: true,
  },
  {
    name: "a lost session whose error the function replaces",
    async act(call) {
      if (call.number === 2) return;
      await terminateOwnSession(call);
      await call.sql("SELECT 'next'").catch(() => fail(new Error("the order was not saved")));
    },
    calls: 2,
    needsServer: true,
  },
  {
    name: "statements that come after the rollback and after the commit",
    async act({ number, sql, earlier }) {
      await Promise.allSettled(earlier.map((late) => late("INSERT INTO effects VALUES ('late')")));
      earlier.push(sql);
      if (number === 1) throw new RetryLater("the gateway is busy");
    },
    calls: 2,
    needsServer: true,
  },
  {
    name: "statements that continue during the rollback",
    act({ number, sql }) {
      if (number > 1) return;
      const insertAll = async (): Promise<void> => {
        for (let count = 0; count < 50; count++) await sql("INSERT INTO effects VALUES ('late')");
      };
      insertAll().catch(() => undefined);
      throw new RetryLater("the gateway is busy");
    },
    calls: 2,
    needsServer: true,
  },
  {
    name: "a nested transaction that continues during the rollback",
    async act({ number, nested }) {
      if (number > 1) return;
      const begun = Promise.withResolvers<void>();
      nested(async (sql) => {
        begun.resolve();
        for (let count = 0; count < 50; count++) await sql("INSERT INTO effects VALUES ('late')");
      }).catch(() => undefined);
      await begun.promise;
      throw new RetryLater("the gateway is busy");
    },
    calls: 2,
    needsServer: true,
  },
  {
    name: "a nested transaction that fails during the next call",
    async act({ number, nested, earlier }) {
      if (number > 1) return await earlier.pop()?.("");
      const [begun, next] = [Promise.withResolvers<void>(), Promise.withResolvers<never>()];
      const running = nested(() => {
        begun.resolve();
        return next.promise;
      }).catch(() => undefined);
      earlier.push(() => {
        next.reject(new Error("too late"));
        return running.then(() => []);
      });
      await begun.promise;
      throw new RetryLater("the gateway is busy");
    },
    calls: 2,
    needsServer: true,
  },
  {
    name: "another isolation level",
    act: ({ sql }) => sql("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"),
    calls: 1,
    letter: /transaction that the worker has begun/,
  },
  {
    name: "a lost COMMIT",
    act: ({ number, proxy }) => number === 1 && proxy.cutAt(COMMIT, "request"),
    calls: 2,
    needsServer: true,
  },
  {
    name: "a lost answer to COMMIT",
    act: ({ number, proxy }) => number === 1 && proxy.cutAt(COMMIT, "answer"),
    calls: 1,
    needsServer: true,
  },
  {
    name: "a BEGIN that fails again and again",
    prepare: (proxy) => proxy.cutAt(BEGIN, "request", MORE_THAN_THE_POOL),
    calls: 1,
    needsServer: true,
  },
  {
    name: "a database that refuses connections for a while",
    async act({ number, proxy }) {
      if (number > 1) return;
      await proxy.close();
      void sleep(2_000).then(() => proxy.listen());
    },
    calls: 2,
    needsServer: true,
  },
];

const folders = {
  newest: await writeDriverPrograms(),
  previous: await writeDriverPrograms("previous"),
};
const PREVIOUS_REFUSED = ["postgres", "drizzle_postgres", "prisma"];
const postgres = await postgresForFile({ settings: { max_connections: "200" } });

type Nest = (...parts: unknown[]) => Promise<unknown>;

/** Each library has its own call for this. Without one, `work` gets the transaction itself. */
function nestedIn(database: object, tx: object, work: (inner: object) => Promise<unknown>) {
  const { savepoint, transaction, $transaction } = tx as Partial<Record<string, Nest>>;
  if ("sequelize" in tx)
    return (database as { transaction: Nest }).transaction({ transaction: tx }, work);
  const nest = "executeQuery" in tx ? undefined : (savepoint ?? transaction ?? $transaction);
  return typeof nest === "function" ? nest.call(tx, work) : work(tx);
}

async function play(
  scene: Scene,
  name: string,
  stage: { broker: TestBroker; program: DriverProgram; proxy: CuttingProxy },
): Promise<void> {
  const { broker, program, proxy } = stage;
  const { kafka, outbox, rows } = program;
  const input = broker.topic(topic(name, { partitions: 1 }));
  await input.create();
  let calls = 0;
  const earlier: Call["sql"][] = [];
  const retry = { attempts: 1, delayMs: 20, delayMaxMs: 100 };
  const options = { group: name, retry, timeoutMs: scene.timeoutMs, from: "earliest" } as const;
  const worker = outbox.worker(name, options, async (_, { tx, send, signal }) => {
    const sql = (statement: string): Promise<unknown[]> => rows(statement, tx);
    const number = ++calls;
    await sql(`INSERT INTO effects VALUES ('${name}')`);
    await send("results", { value: name });
    const nested: Call["nested"] = (work) =>
      nestedIn(program.database, tx, (inner) => work((statement) => rows(statement, inner)));
    await scene.act?.({ number, sql, nested, earlier, proxy, signal });
  });
  const until = (what: string, isTrue: () => Promise<boolean> | boolean): Promise<unknown> =>
    eventually(nodeClock, what, isTrue, { withinMs: 60_000, everyMs: 50 });
  await until("the worker is ready", () => worker.status().ready);
  scene.prepare?.(proxy);
  await input.produce({ value: "order" });
  await until("the offset is committed", async () =>
    (await kafka.admin.groupOffsets(name)).some(({ offset }) => offset === 1),
  );
  await worker.stop();
  await Promise.allSettled(earlier.map((late) => late("INSERT INTO effects VALUES ('late')")));

  const letters = await broker.topic(`${name}-dead`).records();
  const causes = letters.map(({ headers }) =>
    [...headers].map(({ value }) => String(value)).join("\n"),
  );
  assert.equal(causes.length, scene.letter === undefined ? 0 : 1, causes.join("\n"));
  if (scene.letter !== undefined) assert.match(causes[0]!, scene.letter);
  assert.deepEqual({ calls, cutsLeft: proxy.cutsLeft }, { calls: scene.calls, cutsLeft: 0 });
}

for (const [version, folder] of Object.entries(folders))
  describe(`in outbox.worker, the ${version} version of`, { concurrency: true }, () => {
    for (const driver of Object.keys({ ...DRIVERS, ...DRIZZLE_VARIANTS })) {
      // pg 7 cannot connect on Node 14 or newer.
      if (version === "previous" && driver === "pg") continue;
      if (
        driver === "drizzle_public" ||
        (version === "previous" && PREVIOUS_REFUSED.includes(driver))
      ) {
        test(`${driver} is refused`, async () => {
          const { open } = (await import(join(folder, `${driver}.ts`))) as DriverModule;
          await using broker = await testBroker({ network: "tcp" });
          await using clients = new AsyncDisposableStack();
          const onClient = (kafka: Kafka): unknown => clients.use(kafka);
          await assert.rejects(open({ bootstrap: broker.bootstrap, url: postgres.url, onClient }), {
            code: "INVALID_ARGUMENT",
            message: driver === "prisma" ? /use up its pool/ : /outside its transaction/,
          });
        });
        continue;
      }
      test(`${driver} gives each failure the right verdict`, { concurrency: 1 }, async (t) => {
        await using broker = await testBroker({ network: "tcp" });
        const results = broker.topic(topic("results", { partitions: 1 }));
        await results.create();
        const direct = await createDatabase(postgres, `${version}_${driver}`);
        // The manual has this step, because Sequelize 5 ignores the option.
        if (version === "previous" && driver === "sequelize") {
          const admin = new pg.Client(direct);
          await admin.connect();
          await admin.query("ALTER DATABASE previous_sequelize SET lock_timeout = '18s'");
          await admin.end();
        }
        await using proxy = await CuttingProxy.open(postgres.port);
        const url = direct.replace(/:\d+/, `:${proxy.port}`);
        const { open } = (await import(join(folder, `${driver}.ts`))) as DriverModule;
        await using program = await open({ bootstrap: broker.bootstrap, url });
        const { outbox, rows, poolSize } = program;
        const showsSize = !/prisma|knex|sequelize|pglite/.test(driver);
        assert.equal(poolSize, showsSize ? 10 : undefined);
        await rows("CREATE TABLE effects (scene text NOT NULL)");
        await rows("CREATE TABLE deferred (id integer UNIQUE DEFERRABLE INITIALLY DEFERRED)");
        await outbox.install();

        // Otherwise the server would keep a blocked statement after its socket was closed, and commit it later.
        for (const name of driver.endsWith("pglite") ? [] : ["statement_timeout", "lock_timeout"])
          assert.deepEqual(await rows(`SELECT current_setting('${name}') AS limit`), [
            { limit: "18s" },
          ]);

        const committed: string[] = [];
        for (const [index, scene] of SCENES.entries()) {
          // Drizzle itself never releases the connection of a failed BEGIN.
          if (scene.prepare !== undefined && driver === "drizzle_own") continue;
          if (scene.needsServer && driver.endsWith("pglite")) continue;
          const name = `scene-${String(index).padStart(2, "0")}`;
          await t.test(scene.name, () => play(scene, name, { broker, program, proxy }));
          if (scene.letter === undefined) committed.push(name);
        }

        const effects = committed.map((scene) => ({ scene }));
        assert.deepEqual(await rows("SELECT scene FROM effects ORDER BY scene"), effects);
        void outbox.relay();
        const isEmpty = async (): Promise<boolean> =>
          (await rows("SELECT 'waits' FROM moldau_outbox.events")).length === 0;
        await eventually(nodeClock, "all events are sent", isEmpty, { withinMs: 60_000 });
        const events = (await results.records()).map(({ value }) => String(value));
        assert.deepEqual(events, committed);
      });
    }
  });
