import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { findProgram } from "../../../src/libraries/client/admin/stream-programs/find-programs.ts";
import { resetProgram } from "../../../src/tools/changes/stream-programs/reset-program.ts";
import type { Kafka } from "../../../src/libraries/client/index.ts";
import {
  counting,
  orders,
  payments,
  plan,
  rekeyed,
} from "../../../src/libraries/streams/manifest/plans.fixture.ts";
import { prepareProgram } from "../../../src/libraries/streams/manifest/prepare.ts";
import { SETTINGS } from "../../../src/libraries/streams/manifest/topic-settings.ts";
import { startStreams } from "../../../src/libraries/streams/runtime/start.ts";
import { testBroker, type TestBrokerOptions } from "../../../src/testing/index.ts";

const sales = counting(["sales"]);
const CHANGELOG = "shop-sales-changelog";
const REPARTITION = "shop-by-region-repartition";

async function cluster(t: TestContext, options: TestBrokerOptions = {}) {
  const broker = await testBroker({ clock: "virtual", seed: 1, ...options });
  t.after(() => broker.close());
  await broker.topic(orders).create();
  return {
    broker,
    kafka: await broker.connect(
      options.users && { sasl: { mechanism: "PLAIN", username: "shop", password: "secret" } },
    ),
  };
}

async function topicsOf(kafka: Kafka, pattern = /-changelog$|-repartition$/): Promise<string[]> {
  return (await kafka.admin.listTopics())
    .map(({ name }) => name)
    .filter((name) => pattern.test(name))
    .sort();
}

test("of two versions that start at once on three brokers, all instances of one run, and none of the other", async (t) => {
  const { broker, kafka } = await cluster(t, { brokers: 3 });
  broker.faults.delay({ ms: 3 });
  const steps = ["a", "b", "a", "b", "a", "b"];
  const outcomes = await Promise.allSettled(
    steps.map(async (step) =>
      (await prepareProgram(await broker.connect(), counting([step]))).changelogOf(step),
    ),
  );
  const topics = await topicsOf(kafka);
  assert.equal(topics.length, 1);
  const { name, topicId } = await kafka.admin.describeTopic(topics[0]!);
  assert.deepEqual(
    outcomes.map((one) => (one.status === "fulfilled" ? one.value.topicId : one.reason.code)),
    steps.map((step) => (name === `shop-${step}-changelog` ? topicId : "TOPOLOGY_CHANGED")),
  );
});

test("a start that is cut off at any point is completed by the next one", async (t) => {
  const { broker, kafka } = await cluster(t);
  for (let afterMs = 0, isDone = false; !isDone; afterMs += 70) {
    const clientId = `shop${afterMs}`;
    const program = counting(["sales"], {}, clientId);
    const dying = await broker.connect({ clientId });
    broker.faults.delay({ client: clientId, ms: 10 });
    const stop = new AbortController();
    const first = prepareProgram(dying, program, { signal: stop.signal }).then(
      () => true,
      () => false,
    );
    await broker.clock.advance(afterMs);
    broker.faults.cut({ client: clientId });
    stop.abort();
    const second = await prepareProgram(kafka, program);
    broker.faults.heal();
    isDone = await first;
    await second.check();
    await dying.close();
    assert.ok(afterMs < 5_000, "a start ends");
  }
});

test("a program with a missing topic is refused before it creates any", async (t) => {
  const { kafka } = await cluster(t);
  await assert.rejects(
    prepareProgram(
      kafka,
      plan((app) => app.stream(orders).to(payments)),
    ),
    { code: "TOPIC_MISSING", message: /"payments"/ },
  );
  assert.deepEqual(await topicsOf(kafka, /./), ["orders"]);
});

const taken: [string, (kafka: Kafka) => Promise<unknown>, RegExp][] = [
  [
    "of another program",
    (kafka) => prepareProgram(kafka, counting(["c"], {}, "a-b")),
    /belongs to the program "a-b"/,
  ],
  [
    "with another number of partitions",
    (kafka) => kafka.admin.createTopic({ name: "a-b-c-changelog", partitions: 5 }),
    /5 partitions/,
  ],
  [
    "that is not compacted",
    (kafka) => kafka.admin.createTopic({ name: "a-b-c-changelog", partitions: 2 }),
    /cleanup.policy=delete/,
  ],
  ["with records", (kafka) => fill(kafka, "a-b-c-changelog"), /already has records/],
  [
    "that only has the name of a manifest",
    (kafka) => fill(kafka, "a-manifest"),
    /is not the manifest/,
  ],
];

async function fill(kafka: Kafka, name: string): Promise<void> {
  await kafka.admin.createTopic({ name, partitions: 2 });
  await kafka.producer().send(name, { key: "k", value: "v", partition: 0 });
}

for (const [what, arrange, message] of taken) {
  test(`a program does not use a topic ${what}`, async (t) => {
    const { kafka } = await cluster(t);
    await arrange(kafka);
    await assert.rejects(prepareProgram(kafka, counting(["b-c"], {}, "a")), {
      name: "ProgramRefused",
      message,
    });
  });
}

test("a running instance learns of a grown source, a deleted changelog and a reset", async (t) => {
  const { kafka } = await cluster(t);
  const outdated = await prepareProgram(kafka, rekeyed());
  await kafka.admin.createPartitions("orders", 5);
  await assert.rejects(outdated.check(), { name: "PlanOutdated" });
  const program = await prepareProgram(kafka, rekeyed());
  assert.deepEqual([program.tasksOf("orders"), program.partitionsOf(REPARTITION)], [5, 2]);
  await kafka.admin.deleteTopic(CHANGELOG);
  await assert.rejects(program.check(), { code: "STATE_LOST" });
  await kafka.producer().send("shop-manifest", { key: "reset", value: "{}" });
  await kafka.admin.deleteTopic(REPARTITION);
  await assert.rejects(prepareProgram(kafka, rekeyed()), { code: "PROGRAM_RESET" });
  await kafka.producer().sendAll(
    "shop-manifest",
    ["manifest", "first-id:orders", "reset"].map((key) => ({ key, value: null })),
  );
  await assert.rejects(program.check(), { code: "PROGRAM_RESET" });
  await prepareProgram(kafka, rekeyed());
  await assert.rejects(program.check(), { code: "PROGRAM_RESET" });
});

test("an instance stops if the cluster id changes under it, and can start again", async (t) => {
  const { kafka } = await cluster(t);
  const program = await prepareProgram(kafka, sales);
  t.mock.getter(kafka.cluster, "clusterId", () => "restored");
  await assert.rejects(program.check(), { code: "PROGRAM_RESET", message: /restored/ });
  assert.equal((await prepareProgram(kafka, sales)).changelogOf("sales").clusterId, "restored");
});

test("in a rolling upgrade the new version goes on with the state, and the old one stops and stays out", async (t) => {
  const { broker, kafka } = await cluster(t);
  await broker.topic(payments).create();
  const version = (suffix: string, options = {}) =>
    plan((app) => {
      const stream = app.stream(orders).keyBy(`by-region${suffix}`, String);
      stream.count(`sales${suffix}`).updates().map(String).to(payments);
      if (suffix === "") stream.count("tax");
    }, options);
  const results = kafka.consume(payments)[Symbol.asyncIterator]();
  const sell = async (): Promise<unknown> => {
    await broker.topic(orders).produce({ key: "k", value: "north" });
    return (await results.next()).value?.value;
  };
  const next = version("2", {
    renamed: { sales: "sales2", "by-region": "by-region2" },
    dropped: ["tax"],
  });
  const old = await startStreams(version(""), await broker.connect());
  assert.equal(await sell(), "1");
  const stopped = assert.rejects(old.ended, { code: "TOPOLOGY_SUPERSEDED" });
  const running = await startStreams(next, await broker.connect());
  await stopped;
  assert.equal(await sell(), "2");
  await results.return?.();
  await assert.rejects(prepareProgram(kafka, version("")), { code: "TOPOLOGY_SUPERSEDED" });
  const kept = [REPARTITION, CHANGELOG, "shop-sales-order-1a3api7-changelog"];
  assert.deepEqual(await topicsOf(kafka), [...kept, "shop-tax-changelog"]);
  await running.close();
  await prepareProgram(kafka, next);
  assert.deepEqual(await topicsOf(kafka), kept);
});

test("a repartition is dropped only when the program is stopped and its records are processed", async (t) => {
  const { kafka } = await cluster(t);
  const without = counting(["sales"], { dropped: ["by-region"] });
  const running = await startStreams(rekeyed(), kafka);
  await assert.rejects(prepareProgram(kafka, without), { remedy: /Stop all instances/ });
  await running.close();
  const { offset } = await kafka.transaction("writer", (transaction) =>
    transaction.send(REPARTITION, { value: "1", partition: 1 }),
  );
  await assert.rejects(prepareProgram(kafka, without), {
    message: /records that were not processed/,
  });
  await kafka.admin.alterGroupOffsets("shop", [
    { topic: REPARTITION, partition: 1, offset: offset + 1 },
  ]);
  await prepareProgram(kafka, without);
  assert.deepEqual(await topicsOf(kafka), [CHANGELOG]);
});

test("a topic that was read as a stream does not become a table that lacks its first rows", async (t) => {
  const { kafka } = await cluster(t);
  await prepareProgram(kafka, sales);
  await kafka.admin.alterGroupOffsets("shop", [{ topic: "orders", partition: 0, offset: 1 }]);
  await assert.rejects(
    prepareProgram(
      kafka,
      plan((app) => app.table(orders), { dropped: ["sales"] }),
    ),
    { message: /would lack the records/ },
  );
  assert.deepEqual(await topicsOf(kafka), [CHANGELOG]);
});

test("a new table does not start behind its first rows, whoever has committed the offsets", async (t) => {
  const { kafka } = await cluster(t);
  const refused = { code: "TOPOLOGY_CHANGED", message: /would lack the records/ };
  const table = plan((app) => app.table(orders));
  const commit = (offset: number) =>
    kafka.admin.alterGroupOffsets("shop", [{ topic: "orders", partition: 0, offset }]);
  await kafka.producer().sendAll(
    orders,
    ["a", "b"].map((key) => ({ key, value: "", partition: 0 })),
  );
  await kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: 1 }]);
  await kafka.admin.alterConfigs(
    { type: "topic", name: "orders" },
    { "cleanup.policy": "compact" },
  );
  // A consumer had the name of the program.
  await commit(2);
  await assert.rejects(prepareProgram(kafka, table), { ...refused, remedy: /group reset shop/ });
  await commit(1);
  await prepareProgram(kafka, table);
  // An operator has asked for these offsets.
  const offsets = [{ topic: "orders", partition: 0, offset: 2 }];
  const reset = async () =>
    resetProgram(kafka.cluster, (await findProgram(kafka.cluster, "shop"))!, offsets);
  await reset();
  await prepareProgram(kafka, table);
  // Another table was made of the topic.
  await reset();
  await prepareProgram(
    kafka,
    plan((app) => app.stream(orders).toTable("old")),
  );
  const replaced = plan((app) => app.table(orders), { dropped: ["old"] });
  await assert.rejects(prepareProgram(kafka, replaced), refused);
});

test("a program does not take over the topics of others as its status or its manifest", async (t) => {
  const { kafka } = await cluster(t);
  const cases = [
    { name: "shop-status" },
    { name: "shop-status", config: SETTINGS.status, written: 0 },
    { name: "shop-status", config: SETTINGS.status, written: 1 },
    { name: "shop-manifest" },
    { name: "shop-manifest", config: SETTINGS.manifest, written: 0 },
    { name: "shop-manifest", config: SETTINGS.manifest, written: 1 },
  ];
  for (const { written, ...foreign } of cases) {
    const { name } = foreign;
    await kafka.admin.createTopic({ ...foreign, partitions: 2 });
    if (written !== undefined)
      await kafka.producer().send(name, { key: "order", value: "shipped", partition: written });
    const before = await kafka.admin.topicOffsets(name);
    await assert.rejects(prepareProgram(kafka, sales), { remedy: /another name/ });
    assert.deepEqual(await kafka.admin.topicOffsets(name), before);
    assert.deepEqual(await topicsOf(kafka, /^shop-/), [name]);
    await kafka.admin.deleteTopics([name]);
  }
  // An operator has created them for the program.
  await kafka.admin.createTopic({ name: "shop-status", partitions: 2, config: SETTINGS.status });
  await kafka.admin.createTopic({ name: "shop-manifest", config: SETTINGS.manifest });
  await prepareProgram(kafka, sales);
});

test("the limits of a changelog follow its settings", async (t) => {
  const { kafka } = await cluster(t, { settings: { "message.max.bytes": 5_000 } });
  const { rowBytesMax } = (await prepareProgram(kafka, sales)).changelogOf("sales");
  assert.ok(rowBytesMax > 4_500);
  await kafka.producer().send(CHANGELOG, {
    key: "0000",
    value: "x".repeat(rowBytesMax),
    headers: { due: "00000000" },
    timestamp: 2 ** 50,
  });
});

test("a user needs rights only on the sources and on the names that start with that of the program", async (t) => {
  const own = { resourceName: "shop-", patternType: "prefixed" } as const;
  const acls = [
    { resourceType: "topic", resourceName: "orders", operation: "read" },
    { resourceType: "group", resourceName: "shop", operation: "read" },
    { resourceType: "transactionalId", ...own, operation: "write" },
    ...(["create", "read", "write"] as const).map(
      (operation) => ({ resourceType: "topic", ...own, operation }) as const,
    ),
  ] as const;
  const { kafka } = await cluster(t, { users: { shop: { password: "secret", acls } } });
  await prepareProgram(kafka, sales);
  await (await prepareProgram(kafka, rekeyed())).check();
});
