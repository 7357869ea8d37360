// Regressions of the client that the simulator found, each test with a virtual clock.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { KafkaError } from "../../src/libraries/client/errors/errors.ts";
import { topic } from "../../src/libraries/client/topics/topic.ts";
import { testBroker, type TestBroker } from "../../src/testing/test-broker.ts";

const TOPIC = "orders";

async function started(t: TestContext, clock: "virtual" | "manual"): Promise<TestBroker> {
  const broker = await testBroker({ clock });
  t.after(() => broker.close());
  return broker;
}

function numbered(count: number): { value: string }[] {
  return Array.from({ length: count }, (_, index) => ({ value: `${index}` }));
}

test("a member reads new partitions after the next metadata refresh", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  const kafka = await broker.connect();
  const consumer = kafka.consume(TOPIC, { group: "billing", metadataMaxAgeMs: 1000 });
  await consumer.ready();
  const began = broker.clock.nowMs();
  // Another client, because an admin's change refreshes the metadata of its own client.
  await (await broker.connect()).admin.createPartitions(TOPIC, 2);
  const reading = consumer.poll(60_000);
  await broker.topic(TOPIC).produce({ value: "new", partition: 1 });
  assert.equal((await reading)[0]?.value?.toString(), "new");
  assert.ok(broker.clock.nowMs() - began < 10_000);
});

test("records collected for a batch are not delivered after a seek", async (t) => {
  const broker = await started(t, "manual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  await broker.topic(TOPIC).produce(...numbered(5));
  const consumer = (await broker.connect()).consume(TOPIC);
  const batches = consumer.batches({ withinMs: 1000 });
  const first = batches.next();
  await broker.clock.advance(500);
  consumer.seek({ topic: TOPIC, partition: 0 }, 3);
  await broker.clock.advance(200);
  await broker.topic(TOPIC).produce({ value: "5" });
  await broker.clock.advance(2000);
  const batch = await first;
  const value: readonly { readonly offset: number }[] = batch.value ?? [];
  assert.deepEqual(
    value.map(({ offset }) => offset),
    [3, 4, 5],
  );
});

test("records collected for a batch are not delivered after the end", async (t) => {
  const broker = await started(t, "manual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  await broker.topic(TOPIC).produce(...numbered(5));
  const consumer = (await broker.connect()).consume(TOPIC);
  const first = consumer.batches({ withinMs: 1000 }).next();
  await broker.clock.advance(500);
  const closed = consumer.close({ drainMs: 0 });
  await broker.clock.advance(2000);
  assert.equal((await first).done, true);
  await closed;
});

test("a partition added after the producer cached the topic is found", async (t) => {
  const broker = await started(t, "manual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  const near = await broker.connect({ clientId: "near" });
  const far = await broker.connect({ clientId: "far" });
  broker.faults.delay({ ms: 100, client: "far" });
  const producer = far.producer();
  const sends = [producer.send(TOPIC, { value: "before", partition: 0 })];
  await broker.clock.advance(150);
  await near.admin.createPartitions(TOPIC, 2);
  sends.push(producer.send(TOPIC, { value: "after", partition: 1 }));
  await broker.clock.advance(5000);
  const sent = await Promise.all(sends);
  assert.deepEqual(
    sent.map(({ partition }) => partition),
    [0, 1],
  );
  const missing = assert.rejects(producer.send(TOPIC, { value: "nowhere", partition: 2 }), {
    code: "UNKNOWN_TOPIC_OR_PARTITION",
    retriable: false,
  });
  await broker.clock.advance(5000);
  await missing;
});

test("a record that waits for another one with its key is not processed after its partition is revoked", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  await broker.topic(TOPIC).produce(...numbered(5).map((record) => ({ ...record, key: "same" })));
  const kafka = await broker.connect();
  const begun: number[] = [];
  const worker = kafka.worker(TOPIC, { group: "g", order: "key" }, async ({ offset }) => {
    begun.push(offset);
    await broker.clock.advance(100);
    await worker.stop();
  });
  await worker.done;
  assert.deepEqual(begun, [0]);
});

test("a record that was being decoded is not delivered after a seek", async (t) => {
  const broker = await started(t, "virtual");
  const slow = topic(TOPIC, {
    value: {
      name: "slow",
      encode: (value: string) => Buffer.from(value),
      decode: async (bytes: Buffer) => {
        await broker.clock.advance(1000);
        return bytes.toString();
      },
    },
  });
  await broker.topic(slow).create({ partitions: 1 });
  await broker.topic(slow).produce(...numbered(5));
  const consumer = (await broker.connect()).consume(slow);
  await consumer.ready();
  const first = consumer.poll(60_000, { max: 1 });
  while (consumer.position({ topic: TOPIC, partition: 0 }) !== 1) await broker.clock.advance(10);
  consumer.seek({ topic: TOPIC, partition: 0 }, 3);
  assert.deepEqual(
    (await first).map(({ offset }) => offset),
    [3],
  );
});

test("a forgotten static member joins again and does not fence itself", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  const consumer = (await broker.connect()).consume(TOPIC, {
    group: "billing",
    instanceId: "till-1",
    sessionTimeoutMs: 6000,
    heartbeatIntervalMs: 100,
  });
  await consumer.ready();
  broker.faults.answer("Heartbeat", "REBALANCE_IN_PROGRESS");
  broker.faults.answer("JoinGroup", "UNKNOWN_MEMBER_ID", { times: 3 });
  await broker.clock.advance(3000);
  await broker.topic(TOPIC).produce({ value: "new" });
  assert.equal((await consumer.poll(60_000)).length, 1);
});

test("closing a consumer while it joins its group ends its loops; later calls say that it is closed", async (t) => {
  const broker = await started(t, "manual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  const kafka = await broker.connect({ clientId: "far" });
  broker.faults.delay({ ms: 1000, client: "far" });
  for (let waitMs = 0; waitMs < 12_000; waitMs += 700) {
    const consumer = kafka.consume(TOPIC, { group: `billing-${waitMs}` });
    const loop = consumer.forEach(() => undefined);
    const commit = consumer.commit().catch((thrown: unknown) => thrown);
    const ready = consumer.ready().catch((thrown: unknown) => thrown);
    await broker.clock.advance(waitMs);
    const closed = consumer.close();
    await broker.clock.advance(20_000);
    await Promise.all([loop, closed]);
    for (const outcome of [await commit, await ready]) {
      if (outcome === undefined) continue;
      assert.ok(outcome instanceof KafkaError && outcome.code === "CLOSED", String(outcome));
    }
  }
});

test("a member of a group that the coordinator lost joins again and continues", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  const kafka = await broker.connect();
  const consumer = kafka.consume(TOPIC, { group: "billing", commit: { everyMs: 100 } });
  await broker.topic(TOPIC).produce({ value: "0" });
  broker.faults.answer("OffsetCommit", "GROUP_ID_NOT_FOUND");
  assert.equal((await consumer.poll(60_000)).length, 1);
  const next = consumer.poll(60_000);
  await broker.clock.advance(5000);
  await broker.topic(TOPIC).produce({ value: "1" });
  const values = (await next).map(({ value }) => value?.toString());
  while (!values.includes("1")) {
    for (const { value } of await consumer.poll(60_000)) values.push(value?.toString());
  }
  await consumer.poll(0);
  await consumer.close();
  const [stored] = await kafka.admin.groupOffsets("billing");
  assert.equal(stored?.offset, 2);
});

test("batches without a response because of a restart are not written twice", async (t) => {
  const broker = await started(t, "manual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  const kafka = await broker.connect({ clientId: "far" });
  broker.faults.delay({ ms: 100, client: "far" });
  const producer = kafka.producer({ batchBytes: 1, lingerMs: 0 });
  const sends = [producer.send(TOPIC, { value: "0" })];
  await broker.clock.advance(2000);
  for (const { value } of numbered(5)) sends.push(producer.send(TOPIC, { value }));
  await broker.clock.advance(150);
  broker.faults.cut({ client: "far" });
  assert.equal((await broker.topic(TOPIC).records()).length, 6);
  broker.faults.reset();
  await broker.faults.restart();
  broker.faults.heal();
  await broker.clock.advance(60_000);
  await Promise.all(sends);
  assert.equal((await broker.topic(TOPIC).records()).length, 6);
});

test("partitions added while a static group leader is away are read when it returns", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  const options = { group: "billing", instanceId: "till-1", sessionTimeoutMs: 60_000 };
  const first = (await broker.connect()).consume(TOPIC, options);
  await first.ready();
  await first.close();
  const kafka = await broker.connect();
  await kafka.admin.createPartitions(TOPIC, 2);
  const second = kafka.consume(TOPIC, options);
  await second.ready();
  await broker.topic(TOPIC).produce({ value: "new", partition: 1 });
  const began = broker.clock.nowMs();
  while ((await second.poll(1000)).length === 0) {
    assert.ok(broker.clock.nowMs() - began < 30_000);
  }
});

test("a member continues from an offset committed under an earlier leader epoch", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  await broker.topic(TOPIC).produce(...numbered(3));
  const options = { group: "billing" };
  const first = (await broker.connect({ clientId: "one" })).consume(TOPIC, options);
  assert.equal((await first.poll(60_000)).length, 3);
  await first.commit();
  await first.close();
  await broker.faults.restart();
  await broker.topic(TOPIC).produce({ value: "3" });
  const kafka = await broker.connect({ clientId: "two" });
  // Caches the leader first, so that only the committed offset can cause a metadata refresh.
  await kafka.cluster.topic(TOPIC);
  const second = kafka.consume(TOPIC, options);
  assert.deepEqual(
    (await second.poll(2000)).map(({ offset }) => offset),
    [3],
  );
});

test("a loop that starts while no broker responds waits for one", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  await broker.topic(TOPIC).produce({ value: "0" });
  const kafka = await broker.connect({ requestTimeoutMs: 1000 });
  await broker.faults.kill();
  const consumer = kafka.consume(TOPIC);
  const first = consumer.poll(300_000);
  await broker.clock.advance(120_000);
  await broker.faults.start();
  assert.equal((await first).length, 1);
});

test("requests to the coordinator do not wait behind a member that joins", async (t) => {
  const settings = { "group.initial.rebalance.delay.ms": "5000" };
  const broker = await testBroker({ clock: "manual", settings });
  t.after(() => broker.close());
  await broker.topic(TOPIC).create({ partitions: 1 });
  const kafka = await broker.connect();
  const ready = kafka.consume(TOPIC, { group: "billing" }).ready();
  await broker.clock.advance(1000);
  let isDescribed = false;
  const described = kafka.admin.describeGroups(["billing"]).then(() => {
    isDescribed = true;
  });
  await broker.clock.advance(1000);
  assert.equal(isDescribed, true);
  await broker.clock.advance(10_000);
  await Promise.all([described, ready]);
});

test("a poll returns all fetched records, however long the program has worked", async (t) => {
  const broker = await started(t, "virtual");
  await broker.topic(TOPIC).create({ partitions: 1 });
  await broker.topic(TOPIC).produce(...numbered(200));
  const consumer = (await broker.connect()).consume(TOPIC);
  assert.equal((await consumer.poll(60_000)).length, 200);
});

test("a poll returns the records before one that cannot be decoded, and the next one fails", async (t) => {
  const broker = await started(t, "virtual");
  const strict = topic(TOPIC, {
    value: {
      name: "strict",
      encode: (value: string) => Buffer.from(value),
      decode(bytes: Buffer) {
        if (bytes.toString() === "2") throw new Error("not a value");
        return bytes.toString();
      },
    },
  });
  await broker.topic(TOPIC).create({ partitions: 1 });
  await broker.topic(TOPIC).produce(...numbered(3));
  const consumer = (await broker.connect()).consume(strict);
  assert.equal((await consumer.poll(60_000)).length, 2);
  await assert.rejects(consumer.poll(60_000), /not a value/);
});
