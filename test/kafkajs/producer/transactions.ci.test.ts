import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { valuesOf } from "../../../src/libraries/client/index.ts";
import type { Producer, Transaction } from "../../../src/libraries/kafkajs/index.ts";
import { failureOf, orders, producerScene, type ProducerScene } from "./producer-scene.fixture.ts";

const REFUSED = "KafkaJSNonRetriableError";
const FENCED = "INVALID_PRODUCER_EPOCH";
const config = { transactionalId: "billing-1" };

async function commit(producer: Producer, value: string): Promise<void> {
  const transaction = await producer.transaction();
  await transaction.send(orders(value));
  await transaction.commit();
}

function offsetsAt(offset: string): Parameters<Transaction["sendOffsets"]>[0] {
  const partitions = [{ partition: 0, offset }];
  return { consumerGroupId: "billing", topics: [{ topic: "orders", partitions }] };
}

/** A scene whose brokers speak this version of the transaction protocol (KIP-890). */
async function sceneOf(version: number): Promise<ProducerScene> {
  const scene = await producerScene();
  if (version === 1) {
    const { admin } = await scene.broker.connect();
    const update = { feature: "transaction.version", level: 1, change: "safeDowngrade" } as const;
    valuesOf(await admin.updateFeatures([update]));
  }
  return scene;
}

for (const version of [1, 2]) {
  describe(`transactions of version ${version} in the drop-in for kafkajs`, () => {
    test("commit includes calls that were not awaited, and abort discards records and offsets", async () => {
      await using scene = await sceneOf(version);
      const producer = await scene.connect(config);
      const first = await producer.transaction();
      assert.equal(await failureOf(producer.transaction()), REFUSED);
      await producer.send(orders("outside"));
      await Promise.all([
        first.sendBatch({ topicMessages: [orders("a"), { ...orders("b"), topic: "new" }] }),
        first.sendOffsets(offsetsAt("1")),
        first.commit(),
      ]);
      const second = await producer.transaction();
      assert.deepEqual([first.isActive(), second.isActive()], [false, true]);
      for (const call of [first.send(orders("lost")), first.commit(), first.abort()].map(
        failureOf,
      )) {
        assert.equal(await call, REFUSED);
      }
      await Promise.all([
        second.send({ ...orders("lost"), topic: "newer" }),
        second.sendOffsets(offsetsAt("2")),
        second.abort(),
      ]);
      await commit(producer, "c");
      const values = await Promise.all(["orders", "new", "newer"].map((one) => scene.values(one)));
      assert.deepEqual(values, [["outside", "a", "c"], ["b"], []]);
      const { admin } = await scene.broker.connect();
      assert.equal((await admin.groupOffsets("billing"))[0]?.offset, 1);
    });

    test("a transaction with a failed call can only be aborted, and its repetition is written once", async () => {
      await using scene = await sceneOf(version);
      const { faults } = scene.broker;
      const producer = await scene.connect({
        ...config,
        transactionTimeout: 900_000,
        allowAutoTopicCreation: false,
      });
      await scene.broker.topic("gone").create();
      const toGone = { ...orders("lost"), topic: "gone" };
      await producer.send(toGone);
      const { admin } = await scene.broker.connect();
      await admin.deleteTopics(["gone"]);
      type Call = (transaction: Transaction) => Promise<unknown>;
      const send: Call = (transaction) => transaction.send(orders("lost"));
      const always = { times: Infinity };
      const failures: [call: Call, fault?: () => unknown][] = [
        [(transaction) => transaction.send(toGone)],
        [(transaction) => transaction.send(orders("x".repeat(1_100_000)))],
        [(transaction) => transaction.sendBatch({ topicMessages: [{ ...toGone, topic: "a b" }] })],
        [(transaction) => transaction.send({ ...orders("lost"), acks: 1 })],
        [(transaction) => transaction.sendOffsets(offsetsAt("next"))],
        [
          (transaction) => transaction.sendOffsets(offsetsAt("1")),
          () => faults.answer("TxnOffsetCommit", "GROUP_AUTHORIZATION_FAILED"),
        ],
        [send, () => faults.loseAnswer("Produce", always)],
        [send, () => faults.answer("Produce", "UNKNOWN_SERVER_ERROR", always)],
        [send, () => faults.answer("Produce", "OUT_OF_ORDER_SEQUENCE_NUMBER")],
      ];
      const isRefused = { name: REFUSED, message: /can only be aborted.*Call abort\(\)/s };
      let expected = "";
      for (const [call, fault] of failures) {
        for (const way of ["alone", "after a record", "during the commit", "before a reconnect"]) {
          const transaction = await producer.transaction();
          if (way !== "alone") await send(transaction);
          fault?.();
          const failing = failureOf(call(transaction));
          if (way === "during the commit") await assert.rejects(transaction.commit(), isRefused);
          await failing;
          faults.heal();
          if (way === "before a reconnect")
            await producer.disconnect().then(() => producer.connect());
          await assert.rejects(send(transaction), isRefused);
          await assert.rejects(transaction.commit(), isRefused);
          await transaction.abort();
          await commit(producer, "a");
          expected += "a";
        }
      }
      assert.equal((await scene.values()).join(""), expected);
      assert.deepEqual(await admin.groupOffsets("billing"), []);
    });

    test("calls beside a failed one get the same refusal as later calls, and not its error", async () => {
      await using scene = await sceneOf(version);
      const producer = await scene.connect(config);
      await commit(producer, "a");
      const transaction = await producer.transaction();
      const [failed, ...others] = await Promise.allSettled([
        transaction.send(orders("x".repeat(1_100_000))),
        ...Array.from({ length: 10 }, () => transaction.send(orders("y".repeat(900_000)))),
      ]);
      assert.equal(failed.status === "rejected" && failed.reason.type, "MESSAGE_TOO_LARGE");
      const refusals = others.flatMap((one) => (one.status === "rejected" ? [one.reason] : []));
      const later: unknown = await transaction.commit().catch((thrown: unknown) => thrown);
      assert.notEqual(refusals.length, 0);
      assert.deepEqual(new Set(refusals.map(String)), new Set([String(later)]));
      await transaction.abort();
      if (version !== 1) return;
      scene.broker.faults.answer("AddPartitionsToTxn", "TOPIC_AUTHORIZATION_FAILED");
      assert.equal(await failureOf(commit(producer, "b")), "TOPIC_AUTHORIZATION_FAILED");
    });

    test("a fenced producer stays fenced, also after it has reconnected", async () => {
      await using scene = await sceneOf(version);
      const open = await scene.connect(config);
      const transaction = await open.transaction();
      await transaction.send(orders("lost"));
      const idle = await scene.connect(config);
      await commit(idle, "a");
      assert.equal(await failureOf(transaction.send(orders("lost"))), FENCED);
      assert.equal(await failureOf(transaction.abort()), FENCED);
      assert.equal(transaction.isActive(), false);
      const successor = await scene.connect(config);
      await commit(successor, "b");
      for (const producer of [open, idle]) {
        await producer.disconnect();
        await producer.connect();
        assert.equal(await failureOf(producer.transaction()), FENCED);
      }
      await commit(successor, "c");
      assert.deepEqual(await scene.values(), ["a", "b", "c"]);
    });

    test("a new transaction aborts the one that disconnect left open", async () => {
      await using scene = await sceneOf(version);
      const producer = await scene.connect(config);
      const transaction = await producer.transaction();
      await transaction.send(orders("lost"));
      await producer.disconnect();
      await producer.connect();
      await commit(producer, "a");
      assert.equal(await failureOf(transaction.commit()), REFUSED);
      assert.deepEqual(await scene.values(), ["a"]);
    });

    test("a transaction that timed out after disconnect is not committed, and blocks no later one", async () => {
      await using scene = await sceneOf(version);
      const producer = await scene.connect({ ...config, transactionTimeout: 1000 });
      for (const commits of [true, false]) {
        const transaction = await producer.transaction();
        await transaction.send(orders("lost"));
        await producer.disconnect();
        await scene.broker.clock.advance(15_000);
        await producer.connect();
        if (commits) assert.equal(await failureOf(transaction.commit()), FENCED);
        if (commits && transaction.isActive()) await transaction.abort();
        await commit(producer, "a");
      }
      assert.deepEqual(await scene.values(), ["a", "a"]);
    });

    test("a commit after transactionTimeout fails, and the next transaction works", async () => {
      await using scene = await sceneOf(version);
      const producer = await scene.connect({ ...config, transactionTimeout: 1000 });
      const transaction = await producer.transaction();
      await transaction.send(orders("lost"));
      await scene.broker.clock.advance(15_000);
      assert.equal(await failureOf(transaction.commit()), FENCED);
      if (transaction.isActive()) await transaction.abort();
      await commit(producer, "a");
      assert.deepEqual(await scene.values(), ["a"]);
    });

    test("the producer continues after a commit whose outcome is unknown", async () => {
      await using scene = await sceneOf(version);
      const producer = await scene.connect(config);
      scene.broker.faults.loseAnswer("EndTxn", { times: Infinity });
      await assert.rejects(commit(producer, "a"), /unknown whether the transaction was committed/);
      scene.broker.faults.heal();
      await commit(producer, "b");
      assert.deepEqual(await scene.values(), ["a", "b"]);
    });
  });
}

test("a transaction of the drop-in for kafkajs needs a transactionalId", async () => {
  await using scene = await producerScene();
  assert.equal(await failureOf((await scene.connect()).transaction()), REFUSED);
});
