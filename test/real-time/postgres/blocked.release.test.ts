/** While the database blocks a relay, the service keeps its pool, and the status and the log name a remedy that works. */
import assert from "node:assert/strict";
import { Socket } from "node:net";
import { join } from "node:path";
import { describe, test } from "node:test";
import pg from "pg";
import { closeWhenSilent } from "../../../src/libraries/postgres/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { testBroker, type TestBroker } from "../../../src/testing/index.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { startPostgres, type Postgres, type PostgresOptions } from "../../interop/postgres.ts";
import { BOUNDS } from "./bounds.fixture.ts";
import { StallingProxy } from "./stalling-proxy.fixture.ts";
import { WatchedInstance, type InstanceOptions } from "./watched-instance.fixture.ts";

/** More than two deadlines of a statement. */
const FAULT_MS = 70_000;
const POOLS: Readonly<Record<string, pg.PoolConfig>> = {
  "a pool without timeouts": {},
  "the guide's pool": {
    connectionTimeoutMillis: 10_000,
    stream: () => closeWhenSilent(new Socket()),
    statement_timeout: 18_000,
    lock_timeout: 18_000,
  },
};

/** A broker and a database with an outbox. */
class Shop extends AsyncDisposableStack {
  readonly #scratch = this.adopt(scratchFolder(), (folder) => folder.remove());
  #servers = 0;
  broker!: TestBroker;
  postgres!: Postgres;
  admin!: pg.Client;

  static async open(): Promise<Shop> {
    const shop = new Shop();
    shop.broker = shop.use(await testBroker());
    shop.postgres = await shop.startServer();
    shop.admin = await shop.session();
    await shop.admin.query("SET synchronous_commit = local");
    return shop;
  }

  async startServer(options?: PostgresOptions): Promise<Postgres> {
    return this.use(
      await startPostgres(join(this.#scratch.path, `${++this.#servers}.log`), options),
    );
  }

  async session(): Promise<pg.Client> {
    const client = new pg.Client(this.postgres.url).on("error", () => undefined);
    await client.connect();
    return this.adopt(client, () => client.end());
  }

  async instance(pool: pg.PoolConfig, more?: Partial<InstanceOptions>): Promise<WatchedInstance> {
    const options = { name: "shop", pool: { connectionString: this.postgres.url, ...pool } };
    const instance = this.use(await WatchedInstance.open(this.broker, { ...options, ...more }));
    await instance.outbox.install();
    return instance;
  }

  async add(value: string): Promise<void> {
    await this.admin.query("INSERT INTO shop.events (topic, value) VALUES ('shop-orders', $1)", [
      value,
    ]);
  }

  async delivered(withinMs = 60_000): Promise<string[]> {
    const isEmpty = async (): Promise<boolean> =>
      (await this.admin.query("TABLE shop.events")).rowCount === 0;
    await until("the events are sent", withinMs, isEmpty);
    return (await this.broker.topic("shop-orders").records()).map(({ value }) => String(value));
  }

  async configure(setting: string): Promise<void> {
    await this.admin.query(`ALTER SYSTEM ${setting}`);
    await this.admin.query("SELECT pg_reload_conf()");
  }

  /** The statements that wait in the server, also those that their driver has given up. */
  async waiting(): Promise<number> {
    const waiting = "pg_stat_activity WHERE wait_event_type = 'Lock' OR wait_event = 'SyncRep'";
    return (await this.admin.query(`SELECT FROM ${waiting}`)).rows.length;
  }
}

function until<T>(
  what: string,
  withinMs: number,
  ask: () => T | Promise<T>,
): Promise<NonNullable<T>> {
  return eventually(nodeClock, what, ask, { withinMs, everyMs: 250 });
}

function reportOf({ outbox }: WatchedInstance): Promise<string> {
  return outbox.status().then(
    ({ lastError }) => lastError ?? "",
    ({ message, remedy }: { message: string; remedy?: string }) => `${message}\n${remedy}`,
  );
}

/** Resolves with what the status says at the end of the fault. */
async function checkBlocked(
  shop: Shop,
  instances: readonly WatchedInstance[],
  cause: RegExp,
): Promise<string> {
  const beganMs = nodeClock.monotonicMs();
  for (const instance of instances) void instance.probe();
  const named = instances.flatMap((instance) => [
    until("the status names the cause", BOUNDS.statusMs, async () =>
      cause.test(await reportOf(instance)),
    ),
    until("a warning names the cause", BOUNDS.warningMs, () =>
      cause.test(instance.warnings.join()),
    ),
  ]);
  const outcomes = await Promise.allSettled(named);
  await sleep(nodeClock, beganMs + FAULT_MS - nodeClock.monotonicMs());
  for (const { connectionsMax } of instances)
    assert.ok(connectionsMax <= 2, `${connectionsMax} connections`);
  const waiting = await shop.waiting();
  assert.ok(waiting <= instances.length, `${waiting} statements wait in the server`);
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  const report = await reportOf(instances[0]!);
  assert.match(report, cause);
  return report;
}

async function checkResumed(shop: Shop, instance: WatchedInstance): Promise<void> {
  assert.deepEqual(await shop.delivered(BOUNDS.unblockedMs), ["1", "2"]);
  await until("the error is gone", BOUNDS.statusMs, async () => (await reportOf(instance)) === "");
}

async function relayingPair(shop: Shop, pool: pg.PoolConfig): Promise<WatchedInstance[]> {
  const instances = [await shop.instance(pool), await shop.instance(pool)];
  for (const instance of instances) instance.startRelay();
  await shop.add("1");
  await shop.delivered();
  return instances;
}

describe("a blocked outbox", { concurrency: true, timeout: 300_000 }, () => {
  for (const [poolName, pool] of Object.entries(POOLS)) {
    for (const level of ["local", "on"]) {
      test(`waits for a missing standby, with synchronous_commit=${level} and ${poolName}`, async () => {
        await using shop = await Shop.open();
        const instances = await relayingPair(shop, {
          ...pool,
          options: `-c synchronous_commit=${level}`,
        });
        await shop.configure("SET synchronous_standby_names = '*'");
        const session = await shop.session();
        void session.query("CREATE TABLE witness ()").catch(() => undefined);
        await until("commits wait", 60_000, async () => (await shop.waiting()) > 0);
        await shop.add("2");
        await shop.admin.query(
          "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE 'CREATE TABLE w%'",
        );
        const cause = /synchronous standby[^]*Start the standby.*synchronous_standby_names/;
        await checkBlocked(shop, instances, cause);
        assert.equal((await shop.broker.topic("shop-orders").records()).length, 1);
        if (level === "on") await shop.configure("RESET synchronous_standby_names");
        else await shop.startServer({ standbyOf: shop.postgres });
        await checkResumed(shop, instances[0]!);
      });
    }

    for (const lock of ["SELECT FROM shop.relay FOR UPDATE", "LOCK shop.relay"]) {
      test(`names the session that has run ${lock}, with ${poolName}`, async () => {
        await using shop = await Shop.open();
        const instances = await relayingPair(shop, pool);
        await (await shop.session()).query(`BEGIN; ${lock}`);
        await shop.add("2");
        const remedy = /SELECT pg_terminate_backend\(\d+\)/;
        await shop.admin.query(remedy.exec(await checkBlocked(shop, instances, remedy))![0]);
        await checkResumed(shop, instances[0]!);
      });
    }

    test(`resumes after a NAT has forgotten all connections of ${poolName}`, async () => {
      await using shop = await Shop.open();
      const proxy = shop.use(await StallingProxy.open(shop.postgres.port));
      const instance = await shop.instance({ ...pool, connectionString: proxy.url });
      instance.startRelay();
      void instance.probe();
      await shop.add("1");
      await shop.delivered();
      await Promise.all([1, 2, 3, 4, 5].map(() => instance.pool.query("SELECT")));
      proxy.forget();
      await shop.add("2");
      assert.deepEqual(await shop.delivered(BOUNDS.forgottenMs), ["1", "2"]);
      assert.ok(instance.connectionsMax <= 2, `${instance.connectionsMax} connections`);
    });
  }

  test("resumes with the guide's pool after a long outage from which no connection returns", async () => {
    await using shop = await Shop.open();
    const proxy = shop.use(await StallingProxy.open(shop.postgres.port));
    const pool = { ...POOLS["the guide's pool"], connectionString: proxy.url };
    const instance = await shop.instance(pool);
    instance.startRelay();
    void instance.probe();
    await shop.add("1");
    await shop.delivered();
    proxy.stallAt("next_batch($", "request");
    await until("a stall", 60_000, () => proxy.isStalled);
    await shop.add("2");
    await sleep(nodeClock, FAULT_MS);
    proxy.forget();
    proxy.heal();
    assert.deepEqual(await shop.delivered(BOUNDS.forgottenMs), ["1", "2"]);
    assert.ok(instance.connectionsMax <= 2, `${instance.connectionsMax} connections`);
  });

  test("names the session in a call of status() that has itself run into the lock", async () => {
    await using shop = await Shop.open();
    const { outbox } = await shop.instance({});
    await (await shop.session()).query("BEGIN; LOCK shop.relay");
    const first = assert.rejects(outbox.status(), { code: "LOCKED" });
    await until("the first call waits", 60_000, async () => (await shop.waiting()) > 0);
    await Promise.all([first, assert.rejects(outbox.status(), { code: "LOCKED" })]);
  });

  test("names a session that had locked its row before the start", async () => {
    await using shop = await Shop.open();
    const instance = await shop.instance({});
    await (await shop.session()).query("BEGIN; UPDATE shop.relay SET last_error = NULL");
    for (const value of ["1", "2"]) await shop.add(value);
    instance.startRelay();
    const remedy = /SELECT pg_terminate_backend\(\d+\)/;
    await shop.admin.query(remedy.exec(await checkBlocked(shop, [instance], remedy))![0]);
    await checkResumed(shop, instance);
  });

  test("waits for a missing standby with one connection if the list of sessions is hidden", async () => {
    await using shop = await Shop.open();
    await shop.admin.query("CREATE ROLE clerk LOGIN; GRANT CREATE ON DATABASE postgres TO clerk");
    await shop.admin.query("REVOKE SELECT ON pg_stat_activity FROM PUBLIC");
    const instance = await shop.instance({
      connectionString: shop.postgres.url.replace("postgres@", "clerk@"),
    });
    instance.startRelay();
    await shop.add("1");
    await shop.delivered();
    await shop.configure("SET synchronous_standby_names = '*'");
    await until("the relay waits", 60_000, async () => (await shop.waiting()) > 0);
    await shop.add("2");
    await sleep(nodeClock, FAULT_MS);
    assert.equal(await shop.waiting(), 1);
    assert.match(await reportOf(instance), /events are waiting/);
    await shop.configure("RESET synchronous_standby_names");
    await checkResumed(shop, instance);
  });

  test("ends no session of the service, even one that has lost its client", async () => {
    await using shop = await Shop.open();
    const instance = await shop.instance({});
    const proxy = shop.use(await StallingProxy.open(shop.postgres.port));
    const service = await shop.instance({ connectionString: proxy.url });
    const idle = await shop.session();
    await idle.query('BEGIN; /* "shop" */ SELECT');
    proxy.stallAt("INSERT INTO", "commit");
    const inserting = service.pool.query(
      `INSERT INTO "shop".events (topic, value) VALUES ('shop-orders', $1)`,
      ["2"],
    );
    const lost = `SELECT FROM pg_stat_activity WHERE state = 'active' AND query_start < now() - interval '6 seconds'`;
    await until("it is lost", 60_000, async () => (await shop.admin.query(lost)).rowCount === 1);
    await shop.add("1");
    instance.startRelay();
    await shop.delivered();
    proxy.heal();
    await Promise.all([inserting, idle.query("COMMIT")]);
    await checkResumed(shop, instance);
  });

  test("isNew gets past a frozen instance with the guide's pool", async () => {
    await using shop = await Shop.open();
    const { pool, outbox } = await shop.instance(POOLS["the guide's pool"]!);
    const isNew = async (): Promise<boolean> => {
      const tx = await pool.connect();
      await tx.query("BEGIN");
      return await outbox.isNew(tx, "billing", "1").catch(() => (tx.release(true), false));
    };
    assert.equal(await isNew(), true);
    await until("the frozen transaction has ended", BOUNDS.warningMs, isNew);
  });

  for (const remedy of ["a restart", "a limited lifetime", "pg's own pool"]) {
    test(`names a read-only server, and leaves it through ${remedy}`, async () => {
      await using shop = await Shop.open();
      const observer = await shop.instance({});
      const standby = await shop.startServer({ standbyOf: shop.postgres });
      const proxy = shop.use(await StallingProxy.open(standby.port));
      const pool = {
        connectionString: proxy.url,
        maxLifetimeSeconds: remedy === "a limited lifetime" ? 3 : 0,
      };
      const instance = await shop.instance(pool, { keepsConnections: remedy !== "pg's own pool" });
      for (const value of ["1", "2"]) await shop.add(value);
      instance.startRelay();
      const cause = /read-only[^]*restart the service.*lifetime/;
      await until("a warning", BOUNDS.warningMs, () => cause.test(instance.warnings.join()));
      assert.match(await reportOf(instance), cause);
      await until("the primary shows a problem", BOUNDS.statusMs, async () =>
        /no relay[^]*read-only/.test(await reportOf(observer)),
      );
      proxy.target = shop.postgres.port;
      if (remedy === "a restart") {
        await instance.stop();
        (await shop.instance(pool, { keepsConnections: true })).startRelay();
      }
      await checkResumed(shop, observer);
    });
  }
});
