import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsumeOptions } from "../../../src/client/consumer/consumer-options.ts";
import { fetchOffsets } from "../../../src/client/group/group-offsets.ts";
import { testBroker } from "../../../src/testing/index.ts";

const RETENTION_MS = 60_000;
const at = (offset: number) => ({ topic: "t", partition: 0, offset });

/** The group survives a power failure, and the records of the topic do not. */
async function startScene() {
  const settings = {
    "log.flush.interval.messages": "1",
    "offsets.retention.minutes": "1",
    "offsets.retention.check.interval.ms": "2000",
  };
  const broker = await testBroker({ clock: "virtual", seed: 1, settings });
  const kafka = await broker.connect();
  await broker.topic("t").create({ partitions: 1, config: { "flush.messages": "1000000" } });
  const consume = (options: ConsumeOptions = {}) =>
    kafka.consume("t", { group: "g", fetchWaitMs: 5_000, ...options });
  return {
    broker,
    kafka,
    consume,
    produce: (length: number, partition = 0) =>
      kafka.producer().sendAll(
        "t",
        Array.from({ length }, () => ({ partition, value: "v" })),
      ),
    committed: () =>
      fetchOffsets(
        kafka.cluster,
        { group: "g", partitions: null, requireStable: true },
        kafka.cluster.deadline(),
      ),
    /** The records that the next member gets. */
    async rest(options: ConsumeOptions = {}): Promise<string[]> {
      await using consumer = consume(options);
      const records = [...(await consumer.poll(6_000)), ...(await consumer.poll(6_000))];
      return records.map(({ partition, offset }) => `${partition}:${offset}`);
    },
    [Symbol.asyncDispose]: () => broker.close(),
  };
}

for (const what of ["records", "a position"]) {
  for (const notices of [true, false]) {
    test(`a commit of ${what} skips nothing after a truncation that was ${notices ? "" : "not "}noticed`, async () => {
      await using scene = await startScene();
      const consumer = scene.consume({ commit: "manual" });
      await consumer.ready();
      await scene.produce(2);
      const old = await consumer.poll(6_000);
      if (!notices) consumer.pause();
      await scene.broker.faults.losePower();
      await scene.broker.faults.start();
      const written = await scene.produce(3);
      assert.equal(written[0]?.offset, 0);
      await consumer.poll(6_000);
      await consumer.commit(what === "records" ? old : [at(2)]);
      await consumer.close();
      assert.deepEqual(await scene.rest(), ["0:0", "0:1", "0:2"]);
    });
  }
}

for (const commit of ["processed", "manual"] as const) {
  test(`with commits of the kind ${commit}, an old offset and its metadata survive a short restart`, async () => {
    await using scene = await startScene();
    await scene.produce(2);
    const consumer = scene.consume({ commit });
    await consumer.poll(6_000);
    await consumer.commit([{ ...at(2), leaderEpoch: -1, metadata: "mine" }]);
    await consumer.poll(RETENTION_MS);
    await consumer.close();
    await scene.broker.clock.advance(5_000);
    assert.deepEqual(
      (await scene.committed()).map(({ offset, metadata }) => [offset, metadata]),
      [[2, "mine"]],
    );
  });
}

test("a renewal does not undo a transaction that the consumer does not know of", async () => {
  await using scene = await startScene();
  await scene.produce(2);
  const consumer = scene.consume({ commit: "manual" });
  await consumer.poll(6_000);
  await consumer.commit([at(1)]);
  const offsets = { metadata: consumer.groupMetadata(), offsets: [{ ...at(2), leaderEpoch: -1 }] };
  await scene.kafka.transaction("x", (transaction) => transaction.commitOffsets(offsets));
  await consumer.poll(20_000);
  await consumer.close();
  assert.deepEqual(await scene.rest(), []);
});

test("a new member of a group that began at the end reads an added partition from its beginning", async () => {
  await using scene = await startScene();
  await scene.produce(1);
  assert.deepEqual(await scene.rest({ from: "latest" }), []);
  await scene.kafka.admin.createPartitions("t", 2);
  await scene.produce(1, 1);
  assert.deepEqual(await scene.rest({ from: "latest" }), ["1:0"]);
  assert.deepEqual(await scene.rest({ from: "latest", group: "later" }), []);
});

test("a running member that began at the end reads a later topic from its beginning", async () => {
  await using scene = await startScene();
  await using consumer = scene.kafka.consume(/t.*/, { group: "g", from: "latest" });
  await consumer.ready();
  await scene.broker.topic("t2").create({ partitions: 1 });
  await scene.broker.topic("t2").produce({ value: "v" });
  assert.deepEqual(
    (await consumer.poll(30_000)).map(({ topic }) => topic),
    ["t2"],
  );
});

test("a program that never commits begins at the end each time", async () => {
  await using scene = await startScene();
  for (let run = 0; run < 2; run++) {
    await scene.produce(1);
    assert.deepEqual(await scene.rest({ from: "latest", commit: "manual" }), []);
  }
});
