import assert from "node:assert/strict";
import { test } from "node:test";
import { fetchOffsets } from "../../src/libraries/client/group/group-offsets.ts";
import { testBroker } from "../../src/testing/index.ts";
import { commitByName } from "./commits-by-name.fixture.ts";

for (const by of ["id", "name"]) {
  for (const others of ["available", "slow", "unreachable"]) {
    test(`a transaction that commits by ${by} waits for a lagging coordinator while the other brokers are ${others}`, async (t) => {
      if (by === "name") commitByName(t);
      await using broker = await testBroker({ brokers: 3, clock: "virtual", seed: 1 });
      const { faults } = broker;
      await broker.topic("orders").create({ partitions: 1 });
      await broker.topic("orders").produce({ value: "v" });
      const client = "program";
      const kafka = await broker.connect({ clientId: client });
      const { cluster } = kafka;
      const options = { group: "g", from: "earliest", commit: "manual" } as const;
      await using consumer = (await broker.connect()).consume("orders", options);
      const records = await consumer.poll(30_000);
      assert.equal(records.length, 1);
      const { nodeId } = await cluster.coordinatorOf("g", cluster.deadline());

      await kafka.transaction("t", async (transaction) => {
        await transaction.commitOffsets(consumer, { records });
        const lagging = { broker: nodeId!, client, times: Infinity };
        faults.answer("Metadata", "UNKNOWN_TOPIC_OR_PARTITION", lagging);
        faults.answer("TxnOffsetCommit", "UNKNOWN_TOPIC_ID", lagging);
        for (const id of [1, 2, 3].filter((one) => one !== nodeId)) {
          if (others === "slow") faults.delay({ broker: id, client, ms: 1000 });
          if (others === "unreachable") faults.cut({ broker: id, client });
        }
        await Promise.all([
          transaction.commitOffsets(consumer, { records }),
          broker.clock.advance(5000).then(() => faults.heal()),
        ]);
      });

      const query = { group: "g", partitions: null, requireStable: true };
      const [found] = await fetchOffsets(cluster, query, cluster.deadline());
      assert.equal(found?.offset, 1);
    });
  }
}

for (const state of ["down", "slow"]) {
  test(`a transaction with offsets of a deleted topic fails before its timeout while a broker is ${state}`, async () => {
    await using broker = await testBroker({ brokers: 3, clock: "virtual", seed: 1 });
    await broker.topic("orders").create({ partitions: 1 });
    await broker.topic("orders").produce({ value: "v" });
    const [kafka, other] = [await broker.connect({ clientId: "program" }), await broker.connect()];
    const { cluster } = kafka;
    await using consumer = kafka.consume("orders", {
      group: "g",
      from: "earliest",
      commit: "manual",
    });
    const records = await consumer.poll(30_000);
    assert.equal(records.length, 1);
    const { nodeId } = await cluster.coordinatorOf("g", cluster.deadline());
    consumer.pause();
    await broker.clock.advance(1000);
    const committing = kafka.transaction("t", async (transaction) => {
      await other.admin.deleteTopic("orders");
      await broker.topic("orders").create({ partitions: 1 });
      const faulty = { broker: (nodeId! % 3) + 1 };
      if (state === "down") await broker.faults.kill(faulty);
      else broker.faults.delay({ ...faulty, client: "program", ms: 1000 });
      await transaction.commitOffsets(consumer, { records, timeoutMs: 20_000 });
    });
    await assert.rejects(committing, { code: "UNKNOWN_TOPIC_ID", message: /has been deleted/ });
  });
}
