import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { KafkaError } from "../errors/errors.ts";
import { json } from "../topics/codec.ts";
import { topic } from "../topics/topic.ts";
import type { Transaction } from "./transactions/transaction.ts";
import { IDLE_PRODUCERS_MAX, TransactionalProducers } from "./transactional-producers.ts";
import {
  TransactionalProducer,
  type TransactionalProducerOptions,
} from "./transactional-producer.ts";
import { type Scene, startScene, valuesOf } from "./transactions.model.fixture.ts";

/** Runs a test with a producer in a new simulation. */
async function withProducer(
  level: 1 | 2,
  options: TransactionalProducerOptions,
  run: (scene: Scene, producer: TransactionalProducer) => Promise<void>,
): Promise<void> {
  const scene = await startScene(1, level);
  const producer = new TransactionalProducer(scene.cluster, "id", options);
  await run(scene, producer);
  await scene.wait(producer.close());
  scene.cluster.close();
}

/** The requests of an API to all brokers. */
function asked({ logs }: Scene, api: string): number {
  return logs.brokers.flatMap((broker) => broker.asked).filter((name) => name === api).length;
}

test("a commit without a response before the timeout has an unknown result, and ends the producer", async () => {
  await withProducer(2, { blockTimeoutMs: 500 }, async ({ transactions, wait }, producer) => {
    const done = producer.transaction(async (tx) => {
      await tx.send("t", { value: "v" });
      transactions.fate = () => ({ request: "lost" });
    });
    await assert.rejects(wait(done), (thrown: KafkaError) => {
      assert.match(thrown.message, /it is unknown whether the transaction was committed/);
      return thrown.fatal && thrown.code === "TIMED_OUT";
    });
    assert.equal(producer.fatalError?.message.includes("it is unknown whether"), true);
  });
});

for (const level of [1, 2] as const) {
  test(`batches refused behind a refused one are sent again in their order (version ${level})`, async () => {
    await withProducer(level, { batchBytes: 300 }, async ({ logs, wait }, producer) => {
      let written = 0;
      logs.fates = {
        request: () => ({ delayMs: 5 }),
        partition: () => (written++ === 2 ? { refusal: ErrorCode.NOT_ENOUGH_REPLICAS } : {}),
      };
      const values = Array.from({ length: 30 }, (_, n) => `${n} ${"x".repeat(100)}`);
      const attempts = await wait(
        producer.transaction(async (tx) => {
          // Once the partition knows the producer, several requests are in flight.
          await tx.send("t", { value: "first", partition: 0 });
          await tx.sendAll(
            "t",
            values.map((value) => ({ value, partition: 0 })),
          );
          return tx.attempt;
        }),
      );
      assert.equal(attempts, 1, "the transaction was not aborted");
      assert.ok(written > values.length / 2, "one request held one or two records");
      const { records } = logs.log("t", 0);
      assert.deepEqual(
        records.map(({ value }) => value),
        ["first", ...values],
      );
    });
  });

  test(`an expired transactional id gets a new producer id (version ${level})`, async () => {
    await withProducer(level, {}, async ({ logs, transactions, wait }, producer) => {
      const send = (value: string) => wait(producer.transaction((tx) => tx.send("t", { value })));
      await send("before");
      transactions.forget("id");
      await send("after");
      assert.equal(producer.fatalError, undefined);
      await send("at last");
      assert.deepEqual(valuesOf(logs, "committed").toSorted(), ["after", "at last", "before"]);
    });
  });

  test(`an expired id that another producer took over stays with that producer (version ${level})`, async () => {
    await withProducer(level, {}, async ({ cluster, transactions, wait }, producer) => {
      const send = (from: TransactionalProducer) =>
        wait(from.transaction((tx) => tx.send("t", { value: "v" })));
      await send(producer);
      transactions.forget("id");
      const other = new TransactionalProducer(cluster, "id");
      await send(other);
      await assert.rejects(send(producer), { code: "PRODUCER_FENCED", fatal: true });
      await send(other);
      await wait(other.close());
    });
  });
}

test("a transaction with a failed record is not committed", async () => {
  const slow = json({
    "~standard": {
      version: 1,
      vendor: "test",
      validate: () => Promise.resolve({ issues: [{ message: "no good" }] }),
    },
  });
  const typed = topic("t", { value: slow });
  // None of these records gets into a batch.
  const lost: readonly ((tx: Transaction) => unknown)[] = [
    (tx) => tx.post("missing", { value: "v" }),
    (tx) => tx.post("t", { value: "v", partition: 9 }),
    (tx) => tx.post(typed, { value: 1 }),
    (tx) => tx.send(typed, { value: 1 }).catch(() => undefined),
    (tx) => tx.send("t", { value: "x".repeat(2_000_000) }).catch(() => undefined),
  ];
  await withProducer(2, {}, async ({ logs, wait }, producer) => {
    for (const lose of lost) {
      const done = producer.transaction(async (tx) => {
        await tx.send("t", { value: "not alone" });
        void lose(tx);
      });
      await assert.rejects(wait(done), { code: "TRANSACTION_ABORTED" });
    }
    assert.equal(producer.fatalError, undefined);
    await wait(producer.transaction((tx) => tx.send("t", { value: "whole" })));
    assert.deepEqual(valuesOf(logs, "committed"), ["whole"]);
  });
});

test("partitions are added in one request, and only in version 1", async () => {
  for (const [level, requests] of [
    [1, 1],
    [2, 0],
  ] as const) {
    await withProducer(level, {}, async (scene, producer) => {
      await scene.wait(
        producer.transaction(async (tx) => {
          await tx.sendAll(
            "t",
            [0, 1, 2].map((partition) => ({ value: "v", partition })),
          );
          await tx.send("t", { value: "v", partition: 1 });
        }),
      );
      assert.equal(asked(scene, "AddPartitionsToTxn"), requests);
      assert.equal(asked(scene, "EndTxn"), 1);
    });
  }
});

test("an empty transaction needs no request", async () => {
  await withProducer(2, {}, async (scene, producer) => {
    const { wait } = scene;
    assert.equal(await wait(producer.transaction(() => 7)), 7);
    await assert.rejects(
      wait(
        producer.transaction(() => {
          throw new Error("no");
        }),
      ),
      /no/,
    );
    assert.equal(asked(scene, "EndTxn"), 0);
  });
});

test("after lost sequence numbers version 1 continues with a new epoch", async () => {
  await withProducer(1, {}, async (scene, producer) => {
    const { logs, wait } = scene;
    logs.log("t", 0).batchBytesMax = 500;
    const large = producer.transaction((tx) =>
      tx.send("t", { value: "x".repeat(600), partition: 0 }),
    );
    await assert.rejects(wait(large), { code: "MESSAGE_TOO_LARGE" });
    await wait(producer.transaction((tx) => tx.send("t", { value: "fits", partition: 0 })));
    assert.equal(asked(scene, "InitProducerId"), 2);
    assert.deepEqual(valuesOf(logs, "committed"), ["fits"]);
  });
});

test("an abort drops a record that would have to be sent again", async () => {
  const { cluster, logs, wait, world } = await startScene(1, 2);
  const lostMs = 500;
  logs.fates = { ...logs.fates, request: () => ({ delayMs: lostMs, request: "lost" }) };
  const producer = new TransactionalProducer(cluster, "id");
  const transaction = await wait(producer.begin());
  const refused = assert.rejects(transaction.send("t", { value: "a" }), {
    code: "TRANSACTION_ABORTED",
  });
  await world.clock.advance(lostMs / 2);
  await wait(transaction.abort());
  await wait(refused);
  assert.ok(world.clock.monotonicMs() < 2 * lostMs);
  await wait(producer.close());
});

test("begin() allows one transaction at a time", async () => {
  await withProducer(2, {}, async ({ wait, logs }, producer) => {
    const first = await wait(producer.begin());
    await assert.rejects(producer.begin(), { code: "INVALID_TXN_STATE" });
    first.post("t", { value: "a" });
    await wait(first.commit());
    assert.equal(first.isOver, true);
    await assert.rejects(first.commit(), { code: "INVALID_TXN_STATE" });
    assert.throws(() => first.post("t", { value: "b" }), { code: "INVALID_TXN_STATE" });
    const second = await wait(producer.begin());
    second.post("t", { value: "dropped with its producer" });
    await wait(producer.close());
    await assert.rejects(producer.begin(), { code: "CLOSED" });
    assert.deepEqual(valuesOf(logs, "committed"), ["a"]);
  });
});

test("options that contradict transactions are refused", async () => {
  const { cluster } = await startScene(1, 2);
  assert.throws(() => new TransactionalProducer(cluster, ""), { code: "INVALID_ARGUMENT" });
  cluster.close();
});

test("producers with a one-time id are closed, and idle ones are reused", async () => {
  const scene = await startScene(1, 2);
  const { cluster, logs, wait } = scene;
  const all: TransactionalProducer[] = [];
  const producers = new TransactionalProducers((id) => {
    const producer = new TransactionalProducer(cluster, id);
    all.push(producer);
    return producer;
  });
  const send = (id: string) =>
    wait(producers.transaction(id, (tx) => tx.send("t", { value: id }))).then(() => id);
  const ids = Array.from({ length: 3 * IDLE_PRODUCERS_MAX }, (_, order) => `order-${order}`);
  for (const id of ids) {
    await send(id);
    await send("each time");
  }
  assert.equal(all.filter(({ isClosed }) => !isClosed).length, IDLE_PRODUCERS_MAX);
  assert.equal(all.length, ids.length + 1);
  const first = ids[0]!;
  await send(first);
  assert.equal(valuesOf(logs, "committed").length, 2 * ids.length + 1);
  await wait(Promise.all(all.map((producer) => producer.close())));
  assert.ok(cluster.metrics.producers.size === 0);
  cluster.close();
});
