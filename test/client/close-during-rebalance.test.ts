import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker } from "../../src/testing/index.ts";

const RECORDS_PER_PARTITION = 3;

for (const groupProtocol of ["consumer", "classic"] as const) {
  for (const commit of ["processed", "manual"] as const) {
    for (const loop of ["poll", "records", "batches", "forEach"] as const) {
      test(`close ends a rebalance that waits for unprocessed records: ${groupProtocol} protocol, ${commit} commits, ${loop}`, async () => {
        await using broker = await testBroker({ clock: "virtual", seed: 1 });
        const { clock } = broker;
        const [kafka, other] = [await broker.connect(), await broker.connect()];
        await kafka.admin.createTopic({ name: "orders", partitions: 2 });
        const options = { group: "g", from: "earliest", groupProtocol, commit } as const;
        const consumer = kafka.consume("orders", options);
        await consumer.ready();
        // The record in process must be in the partition that moves, which is the second one.
        const orders = Array.from({ length: RECORDS_PER_PARTITION }, () => ({
          partition: 1,
          value: "v",
        }));
        await other.producer().sendAll("orders", orders);

        const work = Promise.withResolvers<void>();
        let running: Promise<void> | undefined;
        if (loop === "poll") await consumer.poll(10_000);
        else if (loop === "records") await consumer[Symbol.asyncIterator]().next();
        else if (loop === "batches") await consumer.batches()[Symbol.asyncIterator]().next();
        else running = consumer.forEach(() => work.promise);
        await using successor = other.consume("orders", options);
        const polled = successor.poll(200_000);
        await clock.advance(7000);
        assert.ok(consumer.isAtWork);

        const closedAtMs = clock.nowMs();
        await consumer.close({ drainMs: 1000 });
        assert.ok(clock.nowMs() - closedAtMs < 2000, "close waits only for drainMs");
        const offsets = (await polled).map(({ offset }) => offset);
        assert.ok(clock.nowMs() - closedAtMs < 10_000, "the group does not wait for a timeout");
        assert.deepEqual(offsets, [...orders.keys()]);
        work.resolve();
        await running;
      });
    }
  }
}
