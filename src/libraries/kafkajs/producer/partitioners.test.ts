import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import kafkajs from "kafkajs";
import { Partitioners } from "./partitioners.ts";
import type { PartitionMetadata } from "../partition-metadata.ts";

function partitionsLedBy(leaders: readonly number[]): PartitionMetadata[] {
  const rest = { partitionErrorCode: 0, replicas: [], isr: [] };
  return leaders.map((leader, partitionId) => ({ ...rest, leader, partitionId }));
}

const keys = fc.oneof(
  fc.string({ maxLength: 40 }),
  fc.string({ unit: "binary" }),
  fc.constantFrom("\ud800", "a\udc00b"),
  fc.uint8Array({ maxLength: 300, size: "max" }).map((bytes) => Buffer.from(bytes)),
  fc.uint8Array({ maxLength: 9 }).map((bytes) => Buffer.from(bytes)),
);

for (const name of [
  "DefaultPartitioner",
  "JavaCompatiblePartitioner",
  "LegacyPartitioner",
] as const) {
  describe(name, () => {
    test("gives each key the partition that kafkajs gives it", async () => {
      const [ours, theirs] = [Partitioners[name](), kafkajs.Partitioners[name]()];
      // Only the length is read for a key. The greatest count compares all bits of the hash.
      const counts = fc.oneof(fc.integer({ min: 1, max: 100 }), fc.constant(2 ** 31));
      const property = fc.property(keys, counts, (key, length) => {
        const partitionMetadata = { length, filter: () => [] } as unknown as PartitionMetadata[];
        const args = { topic: "orders", partitionMetadata, message: { key, value: null } };
        assert.equal(ours(args), theirs(args));
      });
      await fc.assert(property, { numRuns: 600 });
    });

    test("prefers the partition of the message, even 0", () => {
      const message = { key: "a", value: null, partition: 0 };
      const partitionMetadata = partitionsLedBy([1, 1, 1, 1, 1, 1, 1]);
      assert.equal(Partitioners[name]()({ topic: "orders", partitionMetadata, message }), 0);
    });

    test("spreads messages without a key evenly over the partitions with a leader, in each topic", () => {
      const partitioner = Partitioners[name]();
      const spread = (leaders: readonly number[]): number[] => {
        const args = { partitionMetadata: partitionsLedBy(leaders), message: { value: null } };
        return Array.from({ length: 4 }, () => {
          partitioner({ ...args, topic: "other" });
          return partitioner({ ...args, topic: "orders" });
        }).sort((a, b) => a - b);
      };
      assert.deepEqual(spread([1, 1]), [0, 0, 1, 1]);
      assert.deepEqual(spread([-1, 1, -1, 2]), [1, 1, 3, 3]);
      assert.deepEqual(spread([-1, -1]), [0, 0, 1, 1]);
    });
  });
}
