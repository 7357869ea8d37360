import assert from "node:assert/strict";
import { test } from "node:test";
import { commitOffsets, fetchOffsets } from "../../src/libraries/client/group/group-offsets.ts";
import { testBroker } from "../../src/testing/index.ts";
import { commitByName } from "./commits-by-name.fixture.ts";

const values = (count: number) =>
  Array.from({ length: count }, () => ({ value: "v", partition: 0 }));
const at = (offset: number) => ({ topic: "orders", partition: 0, offset });

/** A paused consumer has read three records. Then their topic was replaced by one with `count` records. */
async function startScene(count: number) {
  const broker = await testBroker({ clock: "virtual", seed: 1 });
  const [kafka, other] = [await broker.connect(), await broker.connect()];
  const orders = broker.topic("orders");
  await orders.create({ partitions: 1 });
  await orders.produce(...values(3));
  const consumer = kafka.consume("orders", { group: "g", from: "earliest", commit: "manual" });
  const take = async (wanted: number) => {
    const records = [];
    while (records.length < wanted) records.push(...(await consumer.poll(1000)));
    return records;
  };
  const old = await take(3);
  // Without fetches, only the commits can notice the new topic.
  consumer.pause();
  await broker.clock.advance(1000);
  await other.admin.deleteTopic("orders");
  await orders.create({ partitions: 2 });
  await orders.produce(...values(count));
  const { cluster } = other;
  return {
    kafka,
    cluster,
    consumer,
    old,
    readNew() {
      consumer.resume();
      return take(count);
    },
    async committed(group = "g"): Promise<number[]> {
      const found = await fetchOffsets(cluster, { group, partitions: null }, cluster.deadline());
      return found.map(({ offset }) => offset);
    },
    async [Symbol.asyncDispose](): Promise<void> {
      await consumer.close();
      await broker.close();
    },
  };
}

for (const by of ["id", "name"]) {
  test(`repeated commits by ${by} do not give the offset of a deleted topic to its successor`, async (t) => {
    if (by === "name") commitByName(t);
    await using scene = await startScene(5);
    for (const done of [undefined, scene.old, [at(3)]]) {
      await assert.rejects(scene.consumer.commit(done), { code: "UNKNOWN_TOPIC_ID" });
    }
    assert.deepEqual(await scene.committed(), []);
  });

  test(`a transaction that commits by ${by} fails with the offsets of a deleted topic`, async (t) => {
    if (by === "name") commitByName(t);
    await using scene = await startScene(5);
    const committing = scene.kafka.transaction("t", (one) =>
      one.commitOffsets(scene.consumer, { records: scene.old }),
    );
    await assert.rejects(committing, { code: "UNKNOWN_TOPIC_ID", message: /has been deleted/ });
    assert.deepEqual(await scene.committed(), []);
  });
}

for (const count of [1, 5]) {
  test(`after ${count} records of the new topic, a commit leaves out the records of the old one`, async () => {
    await using scene = await startScene(count);
    const [first] = await scene.readNew();
    await scene.consumer.commit(scene.old);
    await scene.consumer.commit([{ ...at(1), leaderEpoch: -1, topicId: scene.old[0]!.topicId }]);
    assert.deepEqual(await scene.committed(), []);
    await scene.consumer.commit([...scene.old, first!]);
    assert.deepEqual(await scene.committed(), [1]);
  });
}

for (const count of [1, 5]) {
  test(`after ${count} records of the new topic, positions are left out until those of the old topic have passed`, async () => {
    await using scene = await startScene(count);
    await scene.readNew();
    for (const offset of [1, 2, 3, 3]) await scene.consumer.commit([at(offset)]);
    assert.deepEqual(await scene.committed(), []);
    for (const offset of [1, 4]) {
      await scene.consumer.commit([at(offset)]);
      assert.deepEqual(await scene.committed(), [offset]);
    }
  });
}

test("of a commit with offsets of both topics, only those of the new one are stored", async () => {
  await using scene = await startScene(1);
  const { cluster } = scene;
  const { topicId } = await cluster.topic("orders");
  const offsets = [
    { ...at(3), leaderEpoch: -1, topicId: scene.old[0]!.topicId },
    { ...at(0), partition: 1, leaderEpoch: -1, topicId },
  ];
  const outsider = { memberId: "", generationId: -1 };
  await assert.rejects(commitOffsets(cluster, "other", offsets, outsider, cluster.deadline()), {
    code: "UNKNOWN_TOPIC_ID",
  });
  assert.deepEqual(await scene.committed("other"), [0]);
});

test("a position that was reached in the new topic is committed after a seek back", async () => {
  await using scene = await startScene(2);
  const [first] = await scene.readNew();
  await scene.consumer.commit(first);
  scene.consumer.seek(first!, 0);
  await scene.consumer.commit([at(2)]);
  assert.deepEqual(await scene.committed(), [2]);
});

test("a seek to a record of the old topic is refused", async () => {
  await using scene = await startScene(1);
  await scene.readNew();
  assert.throws(() => scene.consumer.seek(scene.old[2]!, 2), { code: "INVALID_ARGUMENT" });
  assert.equal(scene.consumer.position(at(0)), 1);
});

for (const count of [0, 1]) {
  test(`a topic that is deleted after ${count} records does not fail the transactions of another topic`, async () => {
    await using broker = await testBroker({ clock: "virtual", seed: 1 });
    const kafka = await broker.connect();
    const names = ["orders", "refunds"];
    for (const name of names) await broker.topic(name).create({ partitions: 1 });
    await broker.topic("refunds").produce(...values(count));
    await using consumer = kafka.consume(names, {
      group: "g",
      groupProtocol: "classic",
      from: "earliest",
      commit: "manual",
    });
    await consumer.ready();
    assert.equal((await consumer.poll(1000)).length, count);
    if (count > 0) await consumer.commit();
    await (await broker.connect()).admin.deleteTopic("refunds");
    await consumer.poll(2000);
    await broker.topic("orders").produce(...values(2));
    await kafka.transaction("t", async (transaction) => {
      await consumer.poll(1000);
      await transaction.commitOffsets(consumer);
    });
    const query = { group: "g", partitions: [at(0)], requireStable: true };
    const [found] = await fetchOffsets(kafka.cluster, query, kafka.cluster.deadline());
    assert.equal(found?.offset, 2);
  });
}

for (const by of ["id", "name"]) {
  test(`a commit by ${by} of old records fails while the metadata shows the deleted topic again`, async (t) => {
    if (by === "name") commitByName(t);
    await using scene = await startScene(5);
    const { cluster } = scene.kafka;
    const outdated = cluster.knownTopic("orders");
    await scene.readNew();
    t.mock.method(cluster, "knownTopic", () => outdated);
    await assert.rejects(scene.consumer.commit(scene.old), { code: "UNKNOWN_TOPIC_ID" });
    assert.deepEqual(await scene.committed(), []);
  });
}
