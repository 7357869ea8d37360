import assert from "node:assert/strict";
import { test } from "node:test";
import { contentOf } from "../../src/broker/partition/replica-host.fixture.ts";
import { ACKS_LEADER } from "../../src/broker/partition/waiting-appends.ts";
import { buildBatch, type BatchOptions } from "../../src/records/build.ts";
import { anyBatchesIn } from "../../src/records/legacy.ts";
import { marker } from "../../src/storage/storage.fixture.ts";
import { BROKERS, Orders } from "./orders.fixture.ts";

const set = [
  "log.cleanup.policy=compact",
  "log.cleaner.delete.retention.ms=500",
  "log.cleaner.backoff.ms=200",
  "log.cleaner.min.cleanable.ratio=0.01",
  "log.roll.ms=100",
  "log.flush.interval.messages=1",
];

function write(
  orders: Orders,
  key: string,
  value: string | null,
  options: BatchOptions = {},
): void {
  const timestamp = orders.cluster.world.clock.nowMs();
  const record = {
    timestamp,
    key: Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  };
  assert.ok(orders.append(buildBatch([record], options)));
}

/** Writes to one key for ten times `delete.retention.ms`, so that the log is compacted again and again. */
async function compactOften(orders: Orders): Promise<void> {
  for (let count = 0; count < 10; count++) {
    write(orders, "filler", "value");
    await orders.cluster.pause(500);
  }
}

const endings = {
  tombstone: { options: {}, end: (orders: Orders) => write(orders, "ended", null) },
  marker: {
    options: { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true },
    end: (orders: Orders) => {
      const nowMs = orders.cluster.world.clock.nowMs();
      orders.leader!.appendAsLeader(marker("abort", 1), {
        origin: "coordinator",
        nowMs,
        acks: ACKS_LEADER,
      });
    },
  },
};

for (const [name, { options, end }] of Object.entries(endings)) {
  test(`a ${name} waits for a replica that is away for longer than delete.retention.ms, and then expires`, () =>
    Orders.run({ set }, async (orders) => {
      write(orders, "ended", "value", options);
      await orders.areEqual();
      orders.losePower(3);
      await orders.cluster.until("broker 3 is out of sync", () => orders.isr.length === 2);
      end(orders);
      await compactOften(orders);
      await orders.start(3);
      await orders.cluster.until("broker 3 is in sync", () => orders.isr.length === 3);
      await compactOften(orders);
      for (const id of BROKERS) {
        const { log } = orders.replicaOn(id)!;
        assert.equal(
          log.lastStableOffset,
          log.highWatermark,
          `a transaction is open on broker ${id}`,
        );
        const records = [...anyBatchesIn(contentOf(log))].flatMap((batch) => [...batch.records()]);
        assert.deepEqual(
          new Set(records.map(({ key }) => String(key))),
          new Set(["filler"]),
          `broker ${id}`,
        );
      }
    }));
}
