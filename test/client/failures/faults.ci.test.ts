/** Retries and dead letters with faults that only the test kit can cause. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { failureOfCommit } from "../../../src/libraries/client/failures/commit-note.ts";
import { topic, type Kafka } from "../../../src/index.ts";
import { silentLogger, type LogFields } from "../../../src/common/logging/logger.ts";
import type { TestBrokerOptions } from "../../../src/testing/index.ts";
import { KitScene } from "../kit-scene.fixture.ts";
import { planWorker, type Changes } from "../worker/planned-worker.fixture.ts";

const orders = topic("orders", { value: "string", partitions: 1 });
const dead = topic("dead", { partitions: 1, config: { "retention.ms": -1 } });
const GROUP = { group: "billing", until: "end", deadLetter: dead } as const;

/** A broker with a record for each letter of `values`. */
async function open(values: string, options: TestBrokerOptions = {}) {
  const scene = await KitScene.open(options);
  const { broker } = scene;
  await broker.topic(dead).create();
  await (
    await broker.topic(orders).create()
  ).produce(...values.split("").map((value) => ({ value })));
  const warnings: string[] = [];
  const note = (message: string): void => void warnings.push(message);
  const error = (message: string, fields?: LogFields): void =>
    note(`${message}: ${JSON.stringify(fields?.["reason"])}`);
  const logger = { ...silentLogger, warn: note, error };
  const connect = (username = "root"): Promise<Kafka> =>
    scene.connect({
      clientId: username,
      logger,
      ...(options.users && { sasl: { mechanism: "PLAIN", username, password: "secret" } }),
    });
  const kafka = await connect();
  const commit = async () =>
    (await kafka.admin.groupOffsets("billing")).find((one) => one.topic === orders.name);
  return {
    scene,
    broker,
    kafka,
    warnings,
    connect,
    commit,
    plan: (more: Changes = {}) => planWorker(kafka, orders, { ...GROUP, ...more }),
    letters: async () =>
      (await broker.topic(dead).records()).map(({ value }) => String(value)).join(""),
    failure: () =>
      scene.until("the failure is reported", async () => {
        const stored = await commit();
        return stored && failureOfCommit(stored);
      }),
    [Symbol.asyncDispose]: () => scene[Symbol.asyncDispose](),
  };
}

function failsForX({ value }: { readonly value: string }): void {
  if (value === "X") throw new Error("declined");
}

test("if a letter is refused, its partition waits and only the write is retried", async () => {
  await using shop = await open("Xa");
  shop.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", { times: Infinity });
  let calls = "";
  const running = shop.plan({ retry: { attempts: 1 } }).run((record) => {
    calls += record.value;
    failsForX(record);
  });
  await shop.scene.pause(60_000);
  assert.deepEqual([calls, (await shop.failure()).heldBy], ["X", "deadLetter"]);
  assert.match(shop.warnings.join(), /permission Write on the dead letter topic dead/);
  shop.broker.faults.heal();
  await running;
  assert.deepEqual([calls, await shop.letters()], ["Xa", "X"]);
});

test("a letter that hangs delays a rebalance only briefly, and its record stays unfinished", async () => {
  await using shop = await open("X");
  shop.broker.faults.answer("Produce", "NOT_ENOUGH_REPLICAS", { times: Infinity });
  const options: Changes = {
    groupProtocol: "classic",
    assignors: ["range"],
    until: undefined,
  };
  const first = shop.plan({ ...options, retry: { attempts: 1 } });
  const running = first.run(failsForX);
  await shop.failure();
  const beganMs = shop.broker.clock.nowMs();
  const second = (await shop.connect()).worker(
    orders,
    { ...GROUP, ...options, group: "billing", batch: false, transactional: false },
    () => assert.fail(),
  );
  await shop.scene.until("it has joined", () => second.status().ready || undefined);
  await second.stop();
  assert.ok(shop.broker.clock.nowMs() - beganMs < 10_000);
  await first.stop();
  await running;
  assert.equal((await shop.commit())?.offset, 0);
});

for (const [fault, attempts] of [
  ["answerAfter", 1],
  ["answer", 2],
] as const) {
  test(`after a commit with an unknown outcome (${fault}), the stable offset decides about a retry`, async () => {
    await using shop = await open("a");
    const results = await shop.broker.topic("results").create();
    const worker = shop.plan({ transactional: true });
    let calls = 0;
    await worker.run(({ value }, { send }) => {
      if (++calls === 1) shop.broker.faults[fault]("EndTxn", "UNKNOWN_SERVER_ERROR");
      return send("results", { value });
    });
    assert.deepEqual([calls, (await results.records()).length], [attempts, 1]);
  });
}

test("a producer that another process has fenced ends the loop", async () => {
  await using shop = await open("a");
  const other = await shop.connect();
  const running = shop.plan().run(() =>
    shop.kafka.transaction("billing-1", async (transaction) => {
      await transaction.send(orders, { value: "b" });
      await other.transaction("billing-1", () => undefined);
    }),
  );
  await assert.rejects(running, { code: "PRODUCER_FENCED" });
});

for (const order of ["partition", "key"] as const) {
  test(`a note that the broker refuses fails no commit (order ${order})`, async () => {
    await using shop = await open("aXb", { settings: { "offset.metadata.max.bytes": 40 } });
    await shop.plan().run(failsForX, { order });
    assert.deepEqual([(await shop.commit())?.offset, await shop.letters()], [3, "X"]);
    assert.equal(shop.warnings.filter((text) => text.includes("no longer report")).length, 1);
  });

  test(`a retried function can stop its worker without a wait (order ${order})`, async () => {
    await using shop = await open("a");
    const worker = shop.plan();
    let tookMs = Infinity;
    const work = async ({ attempt }: { readonly attempt: number }): Promise<void> => {
      assert.equal(attempt, 2);
      const beganMs = shop.broker.clock.nowMs();
      await worker.stop();
      tookMs = shop.broker.clock.nowMs() - beganMs;
    };
    await worker.run(work, { order });
    assert.ok(tookMs < 1_000, `${tookMs} ms`);
  });
}

test("a long back-off costs neither the membership nor real time in the test kit", async () => {
  await using shop = await open("a");
  const kafka = await shop.broker.connect({ logger: "silent" });
  const options = { ...GROUP, maxPollIntervalMs: 5_000, retry: { delayMs: 60_000 } };
  const worker = planWorker(kafka, orders, options);
  const members = async () =>
    (await kafka.admin.describeGroup("billing")).members.map(({ memberId }) => memberId);
  const running = worker.run(({ attempt }) => assert.equal(attempt, 2));
  await shop.failure();
  const before = await members();
  assert.equal(shop.broker.isProgramAtWork, false);
  await shop.scene.pause(30_000);
  assert.deepEqual([before.length, await members()], [1, before]);
  await running;
});

test("a slow batch that is halved does not cost the membership", async () => {
  await using shop = await open("abcdefgh");
  const worker = shop.plan({ maxPollIntervalMs: 5_000 });
  let calls = "";
  const members = new Set<string>();
  await worker.runBatches(async (records) => {
    await shop.scene.pause(2_000);
    assert.equal(records.length, 1);
    calls += records[0]!.value;
    members.add((await shop.kafka.admin.describeGroup("billing")).members[0]!.memberId);
  });
  assert.deepEqual([calls, members.size], ["abcdefgh", 1]);
});

test("each member gets a partition of the source topic, whatever the dead letter topic has", async () => {
  await using shop = await open("");
  for (const name of ["wide", "wide-dead"])
    await shop.broker.topic(name).create({ partitions: 3, config: dead.config });
  const options = { group: "wide", deadLetter: "wide-dead", groupProtocol: "consumer" } as const;
  const ignore = (): void => undefined;
  for (let count = 0; count < 3; count++) shop.kafka.worker("wide", options, ignore);
  await shop.scene.pause(60_000);
  const { members } = await shop.kafka.admin.describeGroup("wide");
  const shares = members.map(
    ({ assignment }) => assignment?.filter((one) => one.topic === "wide").length,
  );
  assert.deepEqual(shares, [1, 1, 1]);
});

test("a request of an unknown topic becomes a letter again", async () => {
  await using shop = await open("X");
  const retry = { attempts: 1 };
  await shop.plan({ retry }).run(failsForX);
  await shop.kafka.admin.rerunDeadLetters("billing", { all: true });
  await shop.broker.topic("payments").create();
  await planWorker(shop.kafka, "payments", { ...GROUP, onDecodeError: "skip" }).run(() =>
    assert.fail(),
  );
  assert.equal(await shop.letters(), "XXX");
});

test("the permissions of the manual suffice, and each missing one shows", async () => {
  const user = (...operations: ("read" | "write" | "describeConfigs")[]) => ({
    password: "secret",
    acls: [
      { resourceType: "group", resourceName: "*", operation: "read" },
      { resourceType: "topic", resourceName: "orders", operation: "read" },
      ...operations.map(
        (operation) => ({ resourceType: "topic", resourceName: "dead", operation }) as const,
      ),
    ] as const,
  });
  const users = {
    root: "secret",
    complete: user("read", "write", "describeConfigs"),
    blind: user("read", "write"),
    writer: user("write", "describeConfigs"),
    reader: user("read", "describeConfigs"),
    stranger: user(),
  };
  await using shop = await open("X", { users });
  const run = async (name: string): Promise<string> => {
    shop.warnings.length = 0;
    const kafka = await shop.connect(name);
    const options = { ...GROUP, group: name, retry: { attempts: 1 } };
    await planWorker(kafka, orders, options).run(failsForX);
    return shop.warnings.join("; ");
  };
  assert.equal(await run("complete"), "a record went to the dead letter topic: undefined");
  assert.match(await run("blind"), /not known whether the dead letter topic keeps/);
  await assert.rejects(run("writer"), { code: "TOPIC_AUTHORIZATION_FAILED" });
  await assert.rejects(run("stranger"), { code: "TOPIC_AUTHORIZATION_FAILED" });
  const reader = planWorker(await shop.connect("reader"), orders, {
    ...GROUP,
    retry: { attempts: 1 },
  });
  const waiting = reader.run(failsForX);
  await shop.scene.pause(5_000);
  await reader.stop();
  await waiting;
  assert.match(shop.warnings.join(), /permission Write on the dead letter topic dead/);
});

test("in a consumer, a failure causes no request and no note", async () => {
  await using shop = await open("aX");
  await shop.kafka
    .consume(orders, { group: "billing" })
    .forEach(({ offset }) => assert.equal(offset, 0))
    .catch(() => undefined);
  await shop.scene.pause(5_000);
  const commits = await shop.kafka.admin.groupOffsets("billing");
  assert.deepEqual(
    commits.map((one) => [one.topic, one.offset, one.metadata]),
    [["orders", 1, ""]],
  );
  assert.deepEqual([shop.warnings, await shop.letters()], [[], ""]);
});

test("a consumer that is closed at any step of its start leaves no member behind", async () => {
  await using shop = await open("a");
  for (const groupProtocol of ["consumer", "classic"] as const) {
    for (let steps = 0; steps < 15; steps++) {
      const group = `${groupProtocol} ${steps}`;
      const consumer = shop.kafka.consume(orders, { group, groupProtocol });
      const running = consumer.forEach(() => undefined);
      for (let step = 0; step < steps; step++) await Promise.resolve();
      await consumer.close();
      await running;
    }
  }
  await shop.scene.pause(5_000);
  const groups = await shop.kafka.admin.listGroups();
  assert.deepEqual(
    groups.filter(({ state }) => state !== "Empty"),
    [],
  );
});

test("a share group takes a declared topic, and a limit for each error", async () => {
  await using shop = await open("XY");
  const attempts = (error: unknown): number => (error instanceof TypeError ? 1 : 3);
  const options = {
    group: "mail",
    from: "earliest",
    deadLetter: dead,
    retry: { attempts },
  } as const;
  await using _worker = shop.kafka.worker(
    orders,
    { ...options, order: "none", onDecodeError: { deadLetter: dead } },
    ({ value }) => Promise.reject(value === "X" ? new TypeError() : new RangeError()),
  );
  await shop.scene.untilDone(shop.kafka, "mail");
  const letters = await shop.broker.topic(dead).records();
  const facts = letters.map(({ headers }) =>
    ["attempts", "error.name"].map((name) => headers.text(`moldau.deadletter.${name}`)),
  );
  assert.deepEqual(facts, [
    ["1", "TypeError"],
    ["3", "RangeError"],
  ]);
});
