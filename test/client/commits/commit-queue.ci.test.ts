import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsumeOptions } from "../../../src/libraries/client/consumer/consumer-options.ts";
import { commitOffsets, fetchOffsets } from "../../../src/libraries/client/group/group-offsets.ts";
import { json, topic as defineTopic } from "../../../src/libraries/client/index.ts";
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
    async recreate(): Promise<void> {
      await kafka.admin.deleteTopic("t");
      await kafka.admin.createTopic({ name: "t", partitions: 1 });
    },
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

test("a slow renewal does not undo a transaction that sends its offsets meanwhile", async () => {
  await using scene = await startScene();
  await scene.kafka.admin.createPartitions("t", 2);
  await using consumer = scene.consume({ from: "latest", commit: "manual" });
  await consumer.ready();
  await scene.produce(2);
  const records = await consumer.poll(6_000);
  const transaction = await scene.kafka.transactionalProducer("x").begin();
  // This commit makes the consumer save the start of the other partition.
  await consumer.commit([{ ...at(0), partition: 1 }]);
  scene.broker.faults.answer("OffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS", { times: 4 });
  await scene.broker.clock.advance(20);
  await transaction.commitOffsets(consumer, { records });
  await transaction.commit();
  await consumer.poll(6_000);
  assert.equal((await scene.committed()).find(({ partition }) => partition === 0)?.offset, 2);
});

for (const from of ["earliest", "latest"] as const) {
  test(`a renewal puts back the lost commit of a group that began at the ${from} offset`, async () => {
    await using scene = await startScene();
    const consumer = scene.consume({ from, commit: "manual" });
    await consumer.ready();
    await scene.produce(2);
    await consumer.commit(await consumer.poll(6_000));
    const { cluster } = scene.kafka;
    const none = [{ ...at(-1), leaderEpoch: -1 }];
    await commitOffsets(cluster, "g", none, consumer.groupMetadata(), cluster.deadline());
    await consumer.poll(15_000);
    await consumer.close();
    await scene.produce(1);
    assert.deepEqual(await scene.rest({ from }), ["0:2"]);
  });
}

test("a new member of a group that began at the end reads an added partition from its beginning", async () => {
  await using scene = await startScene();
  await scene.produce(1);
  assert.deepEqual(await scene.rest({ from: "latest" }), []);
  await scene.kafka.admin.createPartitions("t", 2);
  await scene.produce(1, 1);
  assert.deepEqual(await scene.rest({ from: "latest" }), ["1:0"]);
  assert.deepEqual(await scene.rest({ from: "latest", group: "later" }), []);
  const { cluster } = scene.kafka;
  const reset = [{ ...at(-1), partition: 1, leaderEpoch: -1 }];
  await commitOffsets(cluster, "g", reset, { memberId: "", generationId: -1 }, cluster.deadline());
  assert.deepEqual(await scene.rest({ from: "latest" }), []);
});

for (const metadata of ["mine", ""]) {
  test(`a new member warns if the metadata "${metadata}" hides that a partition was added`, async (t) => {
    await using scene = await startScene();
    const { cluster, admin } = scene.kafka;
    const warn = t.mock.method(cluster.logger, "warn");
    const own = [{ ...at(0), leaderEpoch: -1, metadata }];
    await commitOffsets(cluster, "g", own, { memberId: "", generationId: -1 }, cluster.deadline());
    // The first member commits its start, which tells the second one.
    for (const count of [2, 3]) {
      await admin.createPartitions("t", count);
      await scene.rest({ from: "latest" });
      const texts = warn.mock.calls.map(({ arguments: [text] }) => text);
      assert.equal(texts.filter((text) => text.includes("skips their first records")).length, 1);
    }
  });
}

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

for (const from of ["latest", { durationMs: 1_000 }] as const) {
  test(`a manual commit saves the start from ${JSON.stringify(from)} only of partitions that have no commit`, async () => {
    await using scene = await startScene();
    await scene.kafka.admin.createPartitions("t", 3);
    await using consumer = scene.consume({ from, commit: "manual" });
    await consumer.ready();
    await scene.produce(2);
    await consumer.poll(6_000);
    const offsets = {
      metadata: consumer.groupMetadata(),
      offsets: [{ ...at(2), leaderEpoch: -1 }],
    };
    await scene.kafka.transaction("x", (transaction) => transaction.commitOffsets(offsets));
    await consumer.commit([{ ...at(0), partition: 1 }]);
    await consumer.poll(1_000);
    assert.deepEqual(
      (await scene.committed()).map(({ partition, offset }) => `${partition}:${offset}`).toSorted(),
      ["0:2", "1:0", "2:0"],
    );
  });
}

test("a commit leaves out a batch that is still being collected", async () => {
  await using scene = await startScene();
  await scene.produce(2);
  const consumer = scene.consume({ commit: "manual" });
  await consumer.ready();
  const batch = consumer.batches({ max: 100, withinMs: 4_000 }).next();
  await scene.broker.clock.advance(2_000);
  await consumer.commit();
  assert.equal((await scene.committed())[0]?.offset, 0);
  await batch;
  await consumer.close({ drainMs: 0 });
});

test("records that a transaction has committed are not delivered again after a break", async () => {
  await using scene = await startScene();
  await scene.produce(3);
  await using consumer = scene.consume({ commit: "manual" });
  const seen: number[] = [];
  for (let count = 0; count < 3; count++) {
    await scene.kafka.transaction("x", async (transaction) => {
      for await (const { offset } of consumer) {
        seen.push(offset);
        await transaction.commitOffsets(consumer);
        break;
      }
    });
  }
  assert.deepEqual(seen, [0, 1, 2]);
});

for (const repeats of [false, true]) {
  test(`the last offset of a deleted topic ${repeats ? "is left out if the program repeats commits" : "is committed when its new record is read"}`, async () => {
    await using scene = await startScene();
    await scene.produce(2);
    await using consumer = scene.consume({ commit: "manual" });
    await consumer.poll(6_000);
    await consumer.commit([at(2)]);
    if (repeats) await consumer.commit([at(2)]);
    await scene.recreate();
    await scene.produce(2);
    await consumer.poll(30_000);
    await consumer.commit([at(2)]);
    assert.deepEqual(
      (await scene.committed()).map(({ offset }) => offset),
      repeats ? [] : [2],
    );
  });
}

const manualFromEnd = {
  from: "latest",
  onOutOfRange: "latest",
  commit: "manual",
  groupProtocol: "classic",
} as const;

for (const event of ["is re-created", "loses the committed offset", "grows before a transaction"]) {
  test(`manual commits from the end save a new start at once after the topic ${event}`, async () => {
    await using scene = await startScene();
    const grows = event.startsWith("grows");
    if (grows) await scene.kafka.admin.createPartitions("t", 2);
    const consumer = scene.consume(manualFromEnd);
    await consumer.ready();
    if (grows) consumer.committed([{ ...at(0), leaderEpoch: -1 }]);
    else await consumer.commit();
    if (event === "is re-created") await scene.recreate();
    else if (!grows) {
      consumer.pause();
      await scene.broker.clock.advance(6_000);
      await scene.produce(2);
      await scene.kafka.admin.deleteRecords([{ topic: "t", partition: 0, before: 1 }]);
      consumer.resume();
    }
    await consumer.poll(15_000);
    const { partition, offset } = (await scene.produce(1, grows ? 1 : 0))[0]!;
    assert.equal(
      (await scene.committed()).find((one) => one.partition === partition)?.offset,
      offset,
    );
    await consumer.close();
  });
}

for (const from of ["earliest", "latest"] as const) {
  test(`a running consumer from the ${from} offset continues at its commit after that has expired`, async () => {
    await using scene = await startScene();
    await using consumer = scene.consume({ from, commit: "manual", maxPollIntervalMs: 5_000 });
    await consumer.ready();
    await scene.produce(1);
    await consumer.commit(await consumer.poll(6_000));
    await scene.broker.clock.advance(RETENTION_MS + 15_000);
    assert.deepEqual(await scene.committed(), []);
    await scene.produce(1);
    assert.deepEqual(
      (await consumer.poll(15_000)).map(({ offset }) => offset),
      [1],
    );
  });
}

test("a batch keeps the records of a partition that is replaced while the batch is collected", async () => {
  await using scene = await startScene();
  await scene.produce(1);
  const consumer = scene.consume({ groupProtocol: "classic" });
  await consumer.ready();
  const batch = consumer.batches({ max: 3, withinMs: 20_000 }).next();
  await scene.broker.clock.advance(1_000);
  await scene.recreate();
  await scene.produce(2);
  await scene.broker.clock.advance(25_000);
  await consumer.close({ drainMs: 0 });
  const result = await batch;
  assert.equal(result.done !== true && result.value.length, 2);
});

for (const loop of ["poll", "batches"]) {
  test(`a dead letter that fails while the program works is thrown by ${loop}, and is not committed`, async () => {
    await using scene = await startScene();
    await scene.broker.topic("dead").create({ partitions: 1, config: { "retention.ms": -1 } });
    await scene.broker.topic("t").produce({ value: "1" }, { value: "{" });
    scene.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED", { times: Infinity });
    const consumer = scene.kafka.consume(defineTopic("t", { value: json() }), {
      group: "g",
      onDecodeError: { deadLetter: "dead" },
    });
    const batches = consumer.batches({ max: 5 });
    const next = (): Promise<unknown> => (loop === "poll" ? consumer.poll(6_000) : batches.next());
    await next();
    await scene.broker.clock.advance(6_000);
    await assert.rejects(next(), /TOPIC_AUTHORIZATION_FAILED|authoriz/i);
    await consumer.close();
    assert.deepEqual(await scene.rest(), ["0:1"]);
  });
}
