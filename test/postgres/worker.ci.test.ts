import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { rerunRequestFor } from "../../src/libraries/client/failures/letter-headers.ts";
import { RetryLater, type ConsumerRecord, type Kafka } from "../../src/libraries/client/index.ts";
import { SimNetwork } from "../../src/common/platform/simulated/network.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import {
  fromPglite,
  postgresOutbox,
  type OutboxCall,
  type OutboxWorkerCall,
  type OutboxWorkerOptions,
} from "../../src/libraries/postgres/index.ts";
import {
  commit,
  countRows,
  database,
  openDatabase,
  orders,
  type OutboxScene,
} from "./outbox-scene.fixture.ts";
import { checkRule } from "./worker-model.fixture.ts";
import {
  connectionLost,
  finished,
  lettersOf,
  openScene,
  pay,
  payments,
  produce,
  startInstance,
  type Faults,
  type Instance,
  type Tx,
} from "./worker-scene.fixture.ts";

await openDatabase();

type Work = (record: ConsumerRecord<string | null, string>, call: OutboxWorkerCall<Tx>) => unknown;
type Options = Partial<Omit<OutboxWorkerOptions, "batch" | "id" | "onDeadLetter">>;

const SAMPLE = readFileSync(new URL("../fixtures/outbox/worker-rows.sql", import.meta.url), "utf8");
const DAY_MS = 86_400_000;
const ONCE = { group: "billing", until: "end", retry: { attempts: 1, delayMs: 10 } } as const;
/** The relay cannot delete old ids, so that a worker's start finds them. */
const KEEPING_IDS: Faults = {
  query: (text) => /DELETE FROM \S+\.processed/.test(text) && Promise.reject(connectionLost()),
};
const paying: Work = ({ value }, { tx }) => pay(tx, value);

function bill(
  scene: OutboxScene,
  { outbox }: Instance,
  options: Options = {},
  work = paying,
): Promise<void> {
  return finished(scene, outbox.worker(orders, { ...ONCE, ...options }, work));
}

async function withOrders(
  scene: OutboxScene,
  faults?: Faults,
  ...values: string[]
): Promise<Instance> {
  const instance = await startInstance(scene, faults);
  await produce(instance, ...(values.length > 0 ? values : ["a"]));
  return instance;
}

function raise(tx: Tx, state: string): Promise<unknown> {
  return tx.query(`DO 'BEGIN RAISE ''refused'' USING ERRCODE = ''${state}''; END'`);
}

function asDrizzleWraps(cause: unknown): Error {
  return Object.assign(new Error("Failed query: secret", { cause }), { query: "", params: [] });
}

function rewind({ admin }: Kafka): Promise<unknown> {
  return admin.alterGroupOffsets(
    "billing",
    [0, 1, 2].map((partition) => ({ topic: "orders", partition, offset: 0 })),
  );
}

test("careless functions, outages and replays leave one row and one event for each record", () =>
  checkRule(1));

test("a record with one row and one event takes six statements", async () => {
  await using scene = await openScene();
  let count = 0;
  const counts: number[] = [];
  const faults: Faults = {
    begin: () => (count = 1),
    query: (_, isInTransaction) => isInTransaction && count++,
    committed: () => counts.push(count + 1),
  };
  await bill(
    scene,
    await withOrders(scene, faults, "a", "b", "c"),
    {},
    async ({ value }, { tx, send }) => {
      count++;
      await pay(tx, value);
      await send("paid", { value });
    },
  );
  assert.deepEqual(
    [counts.at(-1), await scene.delivered("paid"), scene.warnings],
    [6, ["a", "b", "c"], []],
  );
});

describe("failures", () => {
  test("only an error that the record may have caused uses up an attempt", async () => {
    await using scene = await openScene();
    const faults: Faults = {};
    /** Lets the statements fail until the next transaction begins. */
    const loseConnection = (alsoOfPool = false): void => {
      faults.query = (_, isInTransaction) =>
        (isInTransaction || alsoOfPool) && Promise.reject(connectionLost());
      faults.begin = () => (faults.query = undefined);
    };
    const failOnce = (name: "begin" | "committed"): void => {
      faults[name] = () => {
        faults[name] = undefined;
        throw connectionLost();
      };
    };
    const transient = ["40001", "40P01", "55P03", "42P01", "42703", "42883", "42501"];
    const lasting = [
      "23503",
      "23505",
      "22012",
      "57014",
      "55000",
      "08P01",
      "53400",
      "57P01",
      "25006",
    ];
    const later: Record<string, Work> = {
      ...Object.fromEntries(
        transient.map((state) => [state, ((_, { tx }) => raise(tx, state)) satisfies Work]),
      ),
      postponed: () => Promise.reject(new RetryLater()),
      "lost connection": () => {
        loseConnection();
        throw connectionLost();
      },
      "swallowed loss": () => loseConnection(),
      "lost answer": (record, call) => {
        failOnce("committed");
        failOnce("begin");
        return paying(record, call);
      },
      "first failed commit": (_, { tx }) =>
        tx.exec(
          "CREATE TABLE late (n integer UNIQUE INITIALLY DEFERRED); INSERT INTO late VALUES (1), (1)",
        ),
      "timeout in an outage": async (_, { signal }) => {
        await sleep(scene.kit.clock, DAY_MS, signal);
        loseConnection(true);
      },
    };
    const counted: Record<string, Work> = {
      ...Object.fromEntries(
        lasting.map((state) => [state, ((_, { tx }) => raise(tx, state)) satisfies Work]),
      ),
      "gateway's reset": () => Promise.reject(connectionLost()),
      "gateway's code": () => Promise.reject(Object.assign(new Error(), { code: "40001" })),
      "swallowed error": (_, { tx }) => raise(tx, "23505").catch(() => undefined),
      "unawaited send": (_, { send }) => void send("no such name", { value: "" }),
      "unawaited outbox.send": (_, { tx }) =>
        void instance.outbox.send(tx, "no such name", { value: "" }),
      "unawaited list": () => [Promise.reject(new Error())],
      "late return": (_, { signal }) => sleep(scene.kit.clock, DAY_MS, signal),
    };
    const first = new Map(Object.entries({ ...later, ...counted }));
    const instance = await withOrders(scene, faults, ...first.keys());
    await bill(scene, instance, { timeoutMs: 1_000 }, (record, call) => {
      const work = first.get(record.value) ?? paying;
      first.delete(record.value);
      return work(record, call);
    });
    assert.deepEqual(await payments(), Object.keys(later).toSorted());
    assert.deepEqual(
      (await lettersOf(scene)).map((letter) => letter.split(":")[0]),
      Object.keys(counted),
    );
  });

  for (const [change, isMigration] of [
    ["ALTER TABLE payments ADD note text", true],
    ["ALTER TABLE payments ADD CHECK (value <> '')", true],
    ["CREATE UNIQUE INDEX ON payments (value)", true],
    ["ALTER TYPE kind RENAME VALUE 'a' TO 'b'", true],
    ["CREATE OR REPLACE FUNCTION one() RETURNS integer RETURN 1", true],
    ["TRUNCATE payments", false],
    ["ANALYZE payments", false],
    ["CREATE TEMP TABLE work (value text PRIMARY KEY)", false],
    ["CREATE TABLE today PARTITION OF days DEFAULT", false],
  ] as const) {
    test(`${isMigration ? "one" : "no"} bad record gets free retries after ${change}`, async () => {
      await using scene = await openScene();
      await database.exec(`DROP TYPE IF EXISTS kind; DROP TABLE IF EXISTS days, work;
        CREATE TYPE kind AS ENUM ('a'); CREATE TABLE days (day text PRIMARY KEY) PARTITION BY RANGE (day)`);
      const instance = await startInstance(scene);
      const calls: string[] = [];
      const options = { ...ONCE, until: undefined };
      const worker = instance.outbox.worker(orders, options, ({ value }, { tx }) => {
        calls.push(value);
        return raise(tx, "23502");
      });
      await scene.until("the worker is ready", () => worker.status().ready);
      await database.exec(change);
      await produce(instance, "a", "b");
      await scene.until("the letters", () => worker.status().deadLetters === 2);
      assert.equal(calls.join(""), `${"a".repeat(isMigration ? 11 : 1)}b`);
    });
  }

  test("a letter has the driver's error in place of Drizzle's, and is reported", async () => {
    await using scene = await openScene();
    const { outbox } = await withOrders(scene);
    const reported: unknown[] = [];
    const onDeadLetter = (letter: unknown): number => reported.push(letter);
    const worker = outbox.worker(orders, { ...ONCE, onDeadLetter }, (_, { tx }) =>
      raise(tx, "23505").catch((cause: unknown) => {
        throw asDrizzleWraps(cause);
      }),
    );
    await finished(scene, worker);
    assert.deepEqual(
      [await lettersOf(scene), reported.length, worker.status().deadLetters],
      [["a: refused"], 1, 1],
    );
  });

  test("a send after the function has returned ends the worker, and one after an error does not", async () => {
    await using scene = await openScene();
    let earlier: OutboxCall["send"] | undefined;
    const instance = await withOrders(scene, {}, "fails", "returns", "last");
    const billing = bill(scene, instance, {}, async ({ value }, { tx, send }) => {
      await earlier?.("paid", { value: "late" }).catch(() => undefined);
      earlier = send;
      await pay(tx, value);
      assert.notEqual(value, "fails");
    });
    await assert.rejects(billing, /after the transaction's function had ended/);
    assert.ok((await payments()).includes("returns"));
    scene.assertWarned(/^a worker stops after a late call.*"offset":1/m);
    assert.deepEqual(await scene.delivered("paid"), []);
  });

  test("a ROLLBACK in the function ends the worker without a letter or an offset", async () => {
    await using scene = await openScene();
    const instance = await withOrders(scene);
    const billing = bill(scene, instance, {}, (_, { tx }) => tx.exec("ROLLBACK; BEGIN"));
    await assert.rejects(billing, { code: "NO_TRANSACTION" });
    await bill(scene, instance);
    assert.deepEqual([await payments(), await lettersOf(scene)], [["a"], []]);
  });

  test("a worker without a real transaction or without tables claims nothing, and ends", async () => {
    await using scene = await openScene();
    const instance = await withOrders(scene);
    const { outbox: plain } = await scene.service();
    assert.throws(
      () => plain.worker(orders, ONCE, () => undefined),
      /needs the outbox's option transaction/,
    );
    assert.throws(
      () => instance.outbox.worker(orders, { ...ONCE, transactional: true } as never, paying),
      /no option transactional/,
    );
    for (const handle of [database, { query: database.query.bind(database) }]) {
      const fake = await startInstance(scene, {}, { transaction: (work) => work(handle) });
      await assert.rejects(bill(scene, fake), { code: "NO_TRANSACTION" });
    }
    assert.equal(await countRows("processed"), 0);
    await assert.rejects(bill(scene, await startInstance(scene, {}, { schema: "other" })), {
      code: "TABLES_MISSING",
    });
  });
});

test("a transaction that rejects early keeps its connection until the function has ended", async () => {
  await using scene = await openScene();
  const { outbox } = await startInstance(
    scene,
    {},
    {
      transaction: (work) => {
        work({}).catch(() => undefined);
        return Promise.reject(connectionLost());
      },
    },
  );
  const gateway = Promise.withResolvers<void>();
  let hasSettled = false;
  const running = outbox.transaction(() => gateway.promise).finally(() => (hasSettled = true));
  await sleep(scene.kit.clock, 1_000);
  assert.equal(hasSettled, false);
  gateway.reject(new Error("of the function"));
  await assert.rejects(running, /of the function/);
});

describe("identities", () => {
  test("the header id counts only if an outbox has sent the record to this topic, or with the option id", async () => {
    await using scene = await openScene();
    const instance = await startInstance(scene);
    const send = (value: string, headers: Record<string, string>): Promise<unknown> =>
      instance.kafka.producer().send("orders", { key: "k", value, headers });
    for (const value of ["1", "2"]) {
      await send(`own ${value}`, { id: "x", "moldau.outbox.topic": "orders" });
      await send(`inherited ${value}`, { id: "y", "moldau.outbox.topic": "carts" });
      await send(`foreign ${value}`, { id: "z" });
    }
    await bill(scene, instance);
    assert.deepEqual(await payments(), [
      "foreign 1",
      "foreign 2",
      "inherited 1",
      "inherited 2",
      "own 1",
    ]);
    const seen: string[] = [];
    const batches = instance.outbox.worker(
      orders,
      {
        ...ONCE,
        group: "mail",
        from: "earliest",
        batch: true,
        id: ({ headers }) => headers.text("id")!,
      },
      (records) => records.forEach(({ value }) => seen.push(value)),
    );
    await finished(scene, batches);
    assert.deepEqual(seen, ["own 1", "inherited 1", "foreign 1"]);
  });

  test("the option id counts within a topic, and knows the stored sample and the strings of isNew", async () => {
    await using scene = await openScene();
    await database.exec(SAMPLE);
    const { kafka, outbox } = await withOrders(scene, {}, "sent", "of isNew", "1");
    await kafka.producer().send("paid", { value: "1" });
    await database.transaction((tx) => outbox.isNew(tx, "mail", "of isNew"));
    const worker = outbox.worker(
      ["orders", "paid"],
      { ...ONCE, group: "mail", from: "earliest", id: ({ value }) => String(value) },
      ({ topic, value }, { tx }) => pay(tx, `${topic} ${String(value)}`),
    );
    await finished(scene, worker);
    assert.deepEqual(await payments(), ["orders 1", "paid 1"]);
  });

  test("a record without a valid result of the option id becomes a letter", async () => {
    await using scene = await openScene();
    const { outbox } = await withOrders(scene);
    await finished(
      scene,
      outbox.worker(orders, { ...ONCE, id: ({ headers }) => headers.text("id")! }, paying),
    );
    assert.match((await lettersOf(scene)).join(), /^a: the result of the option id/);
  });

  test("a switch from isNew repeats nothing, and a remaining isNew skips nothing", async () => {
    await using scene = await openScene();
    const instance = await startInstance(scene);
    const { kafka, outbox } = instance;
    const guarded = async (record: Parameters<Work>[0], tx: Tx): Promise<void> => {
      if (await outbox.isNew(tx, "billing", record)) await pay(tx, record.value);
    };
    const produceKinds = async (id: string): Promise<void> => {
      for (const topic of ["orders", "carts", undefined]) {
        const headers = { id: `${id} ${topic}`, ...(topic && { "moldau.outbox.topic": topic }) };
        await kafka.producer().send("orders", { key: "k", value: headers.id, headers });
      }
    };
    await produceKinds("old");
    await finished(
      scene,
      kafka.worker(orders, ONCE, (record) => database.transaction((tx) => guarded(record, tx))),
    );
    await rewind(kafka);
    await bill(scene, instance);
    await bill(scene, await startInstance(scene), { group: "renamed", idsOf: "billing" });
    assert.equal((await payments()).length, 3);
    await produceKinds("new");
    await bill(scene, instance, {}, (record, { tx }) => guarded(record, tx));
    assert.equal((await payments()).length, 6);
  });

  test("the stored hashes and the permanent row are recognized, and a record older than keepIdsMs needs a rerun", async () => {
    await using scene = await openScene();
    await database.exec(SAMPLE);
    const instance = await startInstance(scene);
    const kept = { "moldau.kept": `${"A".repeat(22)}:2:77:0` };
    for (const record of [
      { key: "k", value: "plain" },
      { key: null, value: null },
      { key: "k", value: "kept", headers: kept },
      { key: "k", value: "forgotten" },
      {
        key: "k",
        value: "recent",
        timestamp: (await database.query<{ now: Date }>("SELECT now()")).rows[0]!.now.getTime(),
      },
    ])
      await instance.kafka
        .producer()
        .send("orders", { partition: 0, timestamp: 1_700_000_000_000, ...record });
    const worker = instance.outbox.worker(
      "orders",
      { group: "invoices", from: "earliest" },
      ({ value }, { tx }) => pay(tx, value),
    );
    await scene.until("the recent record", async () => (await payments()).length > 0);
    assert.deepEqual(await payments(), ["recent"]);
    assert.match(
      (await lettersOf(scene, "invoices")).join("\n"),
      /^forgotten: the record is older than keepIdsMs.*$/,
    );
    const [letter] = await scene.kit.broker.topic("invoices-dead").records();
    await instance.kafka.producer().send("invoices-dead", rerunRequestFor(letter!));
    await scene.until("the rerun", async () => (await payments()).length > 1);
    await worker.stop();
    assert.deepEqual(await payments(), ["forgotten", "recent"]);
  });

  for (const [way, topics] of Object.entries({
    list: ["orders", "paid"],
    pattern: /^(orders|paid)$/,
  })) {
    test(`an old group processes the old records of a topic that its ${way} gains`, async () => {
      await using scene = await openScene();
      const instance = await withOrders(scene, KEEPING_IDS);
      await bill(scene, instance);
      await database.exec(
        `UPDATE moldau_outbox.processed SET processed_at = processed_at - interval '31 days'`,
      );
      await instance.kafka.producer().send("paid", { value: "old", timestamp: 1 });
      const worker = instance.outbox.worker(topics, ONCE, ({ value }, { tx }) => pay(tx, value));
      await finished(scene, worker);
      assert.deepEqual([await payments(), await lettersOf(scene)], [["a", "old"], []]);
    });
  }

  test("a group that has used isNew on a topic is as old as its oldest id", async () => {
    await using scene = await openScene();
    const instance = await startInstance(scene, KEEPING_IDS);
    await instance.kafka.producer().send(orders, { key: "k", value: "a", timestamp: 1 });
    await database.exec(
      `INSERT INTO moldau_outbox.processed VALUES ('billing', 'old', now() - interval '31 days')`,
    );
    await rewind(instance.kafka);
    await bill(scene, instance);
    assert.match((await lettersOf(scene)).join(), /^a: the record is older than keepIdsMs/);
  });

  test("a young group processes old records, and the relay keeps its permanent row", async () => {
    await using scene = await openScene();
    const instance = await startInstance(scene);
    await instance.kafka.producer().send(orders, { key: "k", value: "a", timestamp: 1 });
    await bill(scene, instance);
    await instance.kafka.close();
    await database.exec(
      "UPDATE moldau_outbox.processed SET processed_at = processed_at - interval '1000 years'",
    );
    await scene.relaying();
    await scene.until("the id is deleted", async () => (await countRows("processed")) < 2);
    const { rows } = await database.query<{ id: string }>(
      "SELECT encode(id, 'escape') AS id FROM moldau_outbox.processed",
    );
    assert.match(rows.map(({ id }) => id).join(), /^\\000since orders \d{13}$/);
    assert.deepEqual(await payments(), ["a"]);
  });
});

describe("a new group", () => {
  test("waits unready until the program has chosen", async () => {
    await using scene = await openScene();
    await bill(scene, await withOrders(scene));
    const instance = await startInstance(scene);
    const waits = async (options: Options, reason: RegExp): Promise<void> => {
      scene.warnings.length = 0;
      await using worker = instance.outbox.worker(orders, { ...ONCE, ...options }, paying);
      await scene.until("the error", () => scene.warnings.length > 0);
      await sleep(scene.kit.clock, 5_000);
      assert.match(scene.warnings.join("\n"), reason);
      assert.deepEqual(
        [worker.status().ready, worker.status().alive, await payments()],
        [false, true, ["a"]],
      );
    };
    await waits({ group: "renamed" }, /^a new group waits.*idsOf.*earliest.*latest.*$/);
    await waits(
      { group: "renamed", idsOf: "biling", from: "latest" },
      /"biling" has neither ids nor offsets/,
    );
    await finished(
      scene,
      instance.outbox.worker("paid", { ...ONCE, group: "old", from: "latest" }, () => undefined),
    );
    await waits(
      { group: "old" },
      /^a group with an added topic waits.*takes the topic over.*earliest/,
    );
    scene.warnings.length = 0;
    await bill(scene, instance, { group: "renamed", idsOf: "billing" });
    await bill(scene, instance, { group: "later", from: "latest" });
    assert.deepEqual([await payments(), scene.warnings], [["a"], []]);
    await bill(scene, instance, { group: "rebuilt", from: "earliest" });
    assert.deepEqual(await payments(), ["a", "a"]);
    assert.match(
      scene.warnings.join("\n"),
      /^a new group processes old records.*"renamed".*idsOf.*$/,
    );
  });

  test("needs no choice at a first deployment, with offsets, on an empty topic, or for another match of its pattern", async () => {
    await using scene = await openScene();
    const first = await withOrders(scene);
    await bill(scene, first, { group: "mail" });
    await bill(scene, first, { group: "audit" });
    const { kafka, outbox } = await startInstance(scene);
    await rewind(kafka);
    await bill(scene, { kafka, outbox });
    await finished(
      scene,
      outbox.worker("paid", { ...ONCE, group: "empty" }, () => undefined),
    );
    await kafka.producer().send("paid", { value: "b" });
    await finished(
      scene,
      outbox.worker(/^(orders|paid)$/, ONCE, ({ value }, { tx }) => pay(tx, value)),
    );
    assert.deepEqual(await payments(), ["a", "a", "a", "b"]);
  });

  test("waits for a database that is down at the start, while its relay reports the driver's error", async () => {
    await using scene = await openScene();
    const faults: Faults = { query: () => Promise.reject(asDrizzleWraps(connectionLost())) };
    const worker = (await withOrders(scene, faults)).outbox.worker(orders, ONCE, paying);
    await scene.until("the warning", () =>
      scene.warnings.join().includes("waits for its database"),
    );
    scene.assertWarned(/cannot send its events.*"reason":"read ECONNRESET/);
    faults.query = undefined;
    await finished(scene, worker);
    assert.deepEqual(await payments(), ["a"]);
  });
});

test("all workers share the connections, and the wait for one does not count towards the timeout", async () => {
  await using scene = await openScene();
  let [open, openMax] = [0, 0];
  const faults: Faults = {
    begin: () => (openMax = Math.max(openMax, ++open)),
    committed: () => open--,
  };
  const instance = await startInstance(scene, faults, { connections: 1, poolSize: 2 });
  await produce(instance, "a", "b");
  const slow: Work = async (record, call) => {
    await sleep(scene.kit.clock, 800);
    await paying(record, call);
  };
  const workers = ["w", "x", "y", "z"].map((group) =>
    instance.outbox.worker(orders, { ...ONCE, group, from: "earliest", timeoutMs: 1_000 }, slow),
  );
  for (const worker of workers) await finished(scene, worker);
  assert.deepEqual([(await payments()).length, openMax], [8, 1]);
  assert.match(
    scene.warnings.join("\n"),
    /^the workers can fill the pool.*at least 3 connections.*$/,
  );
});

describe("the relay", () => {
  test("runs once for all workers, yields to the program's own, and returns after it", async () => {
    await using scene = await openScene();
    let renewals = 0;
    const faults: Faults = {
      query: (text) => /SET\s[^;]*lease_until = (now|clock)/.test(text) && renewals++,
    };
    const { outbox } = await startInstance(scene, faults);
    const sendsAlone = async (value: string): Promise<void> => {
      await commit(outbox, [value], "paid");
      assert.equal((await scene.delivered("paid")).at(-1), value);
      renewals = 0;
      await sleep(scene.kit.clock, 4_000);
      assert.ok(renewals >= 1 && renewals <= 5, `${renewals} renewals`);
    };
    for (const group of ["billing", "mail"]) outbox.worker(orders, { group }, paying);
    await sendsAlone("of the workers");
    const stop = new AbortController();
    const relaying = outbox.relay({ signal: stop.signal });
    await sendsAlone("of the program");
    stop.abort();
    await relaying;
    await sendsAlone("of the workers again");
  });

  test("ends the workers with its error", async () => {
    await using scene = await openScene();
    const { outbox } = await startInstance(scene, {}, { name: "other.outbox" });
    await assert.rejects(finished(scene, outbox.worker(orders, { group: "billing" }, paying)), {
      code: "NAME_CONFLICT",
    });
  });
});

test("outbox.transaction commits rows and events together, or rejects", async () => {
  await using scene = await openScene();
  const { kafka } = await scene.relaying();
  const outbox = postgresOutbox(kafka, { name: "shop.outbox", ...fromPglite(database) });
  let late: OutboxCall["send"] | undefined;
  const result = await outbox.transaction(async ({ tx, send, schedule, cancel }) => {
    await tx.query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
    await pay(tx, "a");
    await schedule("paid", { value: "cancelled" }, { name: "n", inMs: 0 });
    const wasScheduled = await cancel("n");
    void send("paid", { value: "a" });
    late = send;
    return wasScheduled;
  });
  await assert.rejects(late!("paid", { value: "late" }), /had ended/);
  const failing = (work: (call: OutboxCall<Tx>) => unknown): Promise<unknown> =>
    outbox.transaction(async (call) => {
      await pay(call.tx, "b");
      await call.send("paid", { value: "b" });
      await work(call);
    });
  await assert.rejects(
    failing(({ tx }) => raise(tx, "23505")),
    { code: "23505" },
  );
  await assert.rejects(
    failing(({ tx }) => raise(tx, "23505").catch(() => undefined)),
    { code: "TRANSACTION_ABORTED" },
  );
  await assert.rejects(
    failing(({ send }) => void send("no such name", { value: "" })),
    /no such name/,
  );
  assert.deepEqual([result, await payments(), await scene.delivered("paid")], [true, ["a"], ["a"]]);
});

describe("outbox.transaction within another function of the outbox", () => {
  test("is refused before it takes a connection, which fails only that call", async () => {
    await using scene = await openScene();
    const instance = await withOrders(scene, {}, "nested", "alone");
    const twin = await startInstance(scene, { begin: () => assert.fail("it has begun") });
    const nested = (): Promise<void> => twin.outbox.transaction(({ tx }) => pay(tx, "inner"));
    await assert.rejects(instance.outbox.transaction(nested), {
      code: "INVALID_ARGUMENT",
      remedy: /\{ tx, send \}.*separate: true/,
    });
    await bill(scene, instance, {}, async ({ value }, { tx }) => {
      await pay(tx, value);
      if (value === "nested") await nested();
    });
    assert.deepEqual(await payments(), ["alone"]);
    assert.match((await lettersOf(scene)).join("\n"), /^nested: .*was called within.*$/);
    const warnings = scene.warnings.filter((line) => line.startsWith("outbox.transaction was"));
    assert.equal(warnings.length, 1);
  });

  test("is a transaction of its own with separate, and after the function", async () => {
    await using scene = await openScene();
    const instance = await withOrders(scene);
    const { outbox } = instance;
    const later: (() => Promise<void>)[] = [];
    const separate: Promise<void>[] = [];
    const trigger = (): void => {
      later.push(AsyncLocalStorage.bind(() => outbox.transaction(({ tx }) => pay(tx, "later"))));
      // PGlite has one connection, so the enclosing function cannot wait for this.
      separate.push(outbox.transaction(({ tx }) => pay(tx, "separate"), { separate: true }));
    };
    await assert.rejects(outbox.transaction(() => assert.fail(String(trigger()))));
    const worker = outbox.worker(orders, { group: "billing" }, trigger);
    await scene.until("the record", () => later.length === 2 && !worker.isAtWork);
    await Promise.all([...separate, ...later.map((call) => call())]);
    assert.deepEqual(await payments(), ["later", "later", "separate", "separate"]);
    assert.equal(worker.status().ready, true);
  });
});

test("a call does not reach the function if the process has frozen past its session while the transaction began", async (t) => {
  await using scene = await openScene();
  const { clock } = scene.kit.broker.platform();
  const faults: Faults = {};
  const spy = t.mock.method(SimNetwork.prototype, "processOn").mock;
  const instance = await startInstance(scene, faults);
  const { life } = spy.calls[0]!.result!;
  let transactions = 0;
  const calledIn: number[] = [];
  const worker = instance.outbox.worker(
    orders,
    { group: "billing" },
    () => void calledIn.push(transactions),
  );
  await scene.until("the worker is ready", () => worker.status().ready);
  faults.begin = () => ++transactions === 1 && life.stall(clock, clock.monotonicMs() + 60_000);
  await produce(await startInstance(scene), "1");
  await scene.until("the function is called", () => calledIn.length > 0);
  assert.deepEqual(calledIn, [2]);
});
