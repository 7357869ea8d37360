/** Three brokers together with schemas, logins, share groups and transactions. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { Kafka } from "../../../src/index.ts";
import { KitScene, numbers, sorted } from "../kit-scene.fixture.ts";
import { copyOrders, orderTopic, someOrders } from "./pair-scene.fixture.ts";

let scene: KitScene;
let kafka: Kafka;
let killed: number | undefined;

before(async () => {
  scene = await KitScene.open({ brokers: 3, schemaRegistry: true, users: { shop: "secret" } });
  kafka = await scene.logIn("shop");
});

afterEach(async () => {
  if (killed === undefined) return;
  await scene.broker.faults.start({ broker: killed });
  killed = undefined;
  await scene.until("all replicas are in sync", async () => {
    const names = (await kafka.admin.listTopics({ includeInternal: true })).map(({ name }) => name);
    const topics = await kafka.admin.describeTopics(names);
    return topics.every(({ value }) =>
      value?.partitions.every(({ isr, replicas }) => isr.length === replicas.length),
    );
  });
});

after(() => scene[Symbol.asyncDispose]());

async function killLeaderOf(topic: string): Promise<void> {
  killed = await kafka.cluster.leaderOf({ topic, partition: 0 });
  await scene.broker.faults.kill({ broker: killed });
}

test("share groups and three brokers: a worker takes one job at a time from all, also past one that is silent", async () => {
  await scene.queue(kafka, "jobs", { jobs: 9, partitions: 3 });
  const runs: string[] = [];
  const brokers = new Set<number>();
  // Each worker ends after two jobs. Had it taken more, they would be counted as delivered.
  for (const _ of numbers(3)) {
    await using share = kafka.share("jobs", { group: "jobs" });
    let done = 0;
    for await (const job of share) {
      runs.push(`${String(job.value)}:${job.deliveryCount}`);
      brokers.add(await kafka.cluster.leaderOf(job));
      await scene.pause(200);
      await job.accept();
      if (++done === 2) break;
    }
  }
  const share = kafka.share("jobs", { group: "jobs" });
  const working = share.forEach(
    (job) => void runs.push(`${String(job.value)}:${job.deliveryCount}`),
  );
  await scene.untilDone(kafka, "jobs");
  assert.deepEqual(
    runs.toSorted(),
    numbers(9).map((job) => `${job}:1`),
  );
  assert.ok(brokers.size > 1);

  const silent = await kafka.cluster.leaderOf({ topic: "jobs", partition: 0 });
  scene.broker.faults.cut({ broker: silent, client: "shop" });
  await scene.broker.topic("jobs").produce({ value: "late", partition: 1 });
  await scene.pause(3_000);
  scene.broker.faults.heal();
  assert.equal(runs.at(-1), "late:1");
  await share.close();
  await working;
});

test("schemas and three brokers: schemas are written and read while the leader of their topic is down", async () => {
  await kafka.admin.ensure(orderTopic("orders", { partitions: 3 }));
  await kafka.producer().sendAll(orderTopic("orders"), someOrders(3, 3));
  await kafka.admin.createTopic({ name: "returns" });
  await killLeaderOf("_schemas");
  await kafka.producer().send(orderTopic("returns"), { value: { id: 3 } });
  const seen: number[] = [];
  const options = { from: "earliest", until: "end", onDecodeError: "skip" } as const;
  const topics = [orderTopic("orders"), orderTopic("returns")];
  for await (const { value } of kafka.consume(topics, options)) seen.push(value.id);
  assert.deepEqual(sorted(seen), numbers(4));
});

test("logins and three brokers: a client logs in at the new leader, and no broker takes a wrong password", async () => {
  await kafka.admin.createTopic({ name: "notes", partitions: 1 });
  const sasl = { mechanism: "SCRAM-SHA-256", username: "shop", password: "wrong" } as const;
  await assert.rejects(scene.connect({ sasl }), { code: "SASL_AUTHENTICATION_FAILED" });
  const producer = (await scene.logIn("shop")).producer();
  await producer.send("notes", { value: "before" });
  await killLeaderOf("notes");
  await assert.rejects(scene.connect({ sasl }), { code: "SASL_AUTHENTICATION_FAILED" });
  await producer.send("notes", { value: "after" });
  const notes = await scene.broker.topic("notes").records();
  assert.deepEqual(
    notes.map(({ value }) => String(value)),
    ["before", "after"],
  );
});

test("transactions and three brokers: a copier writes each order once although a broker is killed", async () => {
  await kafka.admin.createTopics(["source", "target"].map((name) => ({ name, partitions: 3 })));
  await kafka.producer().sendAll(orderTopic("source"), someOrders(12, 3));
  const source = kafka.consume(orderTopic("source"), { group: "copier", commit: "manual" });
  const target = orderTopic("target");
  await copyOrders(kafka, source, target, 1);
  const rest = 12 - (await scene.broker.topic(target).records()).length;
  await Promise.all([copyOrders(kafka, source, target, rest), killLeaderOf("target")]);
  await source.close();
  const copies = await scene.broker.topic(target).records();
  assert.deepEqual(sorted(copies.map(({ value }) => value.id)), numbers(12));
});

test("transactions and three brokers: the test kit has the records of a commit that has just returned", async () => {
  await kafka.admin.createTopic({ name: "receipts", partitions: 3 });
  for (const round of numbers(12)) {
    await kafka.transaction("cashier", (transaction) =>
      transaction.send("receipts", { value: "", partition: round % 3 }),
    );
    assert.equal((await scene.broker.topic("receipts").records()).length, round + 1);
  }
});
