import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { batchesOf, textOfBatches } from "./state-batches.fixture.ts";
import { batchesWithin, mergeBatches, type StateBatch } from "./state-batches.ts";

for (const [name, older, newer, startOffset, merged] of [
  ["equal neighbours are joined", "0-4 archived", "5-9 archived", 0, "0-9 archived"],
  ["equal batches that overlap are joined", "0-6 archived", "4-9 archived", 0, "0-9 archived"],
  ["a later delivery counts", "0-4 available", "0-4 available x2", 0, "0-4 available x2"],
  [
    "a later delivery counts in any state",
    "0-4 archived",
    "0-4 available x2",
    0,
    "0-4 available x2",
  ],
  ["a later state of one delivery counts", "0-4 archiving", "0-4 archived", 0, "0-4 archived"],
  [
    "a delayed write of an earlier delivery does not undo an acknowledgement",
    "0-4 acknowledged x2",
    "2-6 available",
    0,
    "0-4 acknowledged x2, 5-6 available",
  ],
  [
    "a delayed write of an earlier state changes nothing",
    "0-4 archived",
    "0-4 archiving",
    0,
    "0-4 archived",
  ],
  [
    "the batches of one write may overlap and be in any order",
    "0-9 available",
    "6-8 acknowledged, 1-7 acknowledged, 3-3 archived",
    0,
    "0-0 available, 1-2 acknowledged, 3-3 archived, 4-8 acknowledged, 9-9 available",
  ],
  [
    "a batch that ends before it begins is dropped",
    "0-2 archived",
    "5-4 archived",
    0,
    "0-2 archived",
  ],
] as const) {
  test(`merging batches: ${name}`, () => {
    const batches = mergeBatches(batchesOf(older), batchesOf(newer), startOffset);
    assert.equal(textOfBatches(batches), merged);
  });
}

test("merged batches have the latest delivery of every offset once, in order", async () => {
  const below = (max: number) => fc.nat(max - 1);
  const anyBatch = fc
    .tuple(below(30), below(6), below(5), below(3))
    .map(([firstOffset, more, deliveryState, deliveryCount]): StateBatch => ({
      firstOffset,
      lastOffset: firstOffset + more,
      deliveryState,
      deliveryCount,
    }));
  const spread = (batches: readonly StateBatch[]): (readonly [offset: number, rank: number])[] =>
    batches.flatMap(({ firstOffset, lastOffset, deliveryState, deliveryCount }) =>
      Array.from(
        { length: lastOffset - firstOffset + 1 },
        (_, index) => [firstOffset + index, 10 * deliveryCount + deliveryState] as const,
      ),
    );
  await fc.assert(
    fc.property(fc.array(anyBatch), fc.array(anyBatch), below(20), (older, newer, start) => {
      const all = spread([...older, ...newer]).filter(([offset]) => offset >= start);
      const latest = new Map(all.sort((a, b) => a[0] - b[0] || a[1] - b[1]));
      assert.deepEqual(spread(mergeBatches(older, newer, start)), [...latest]);
    }),
  );
});

for (const [startOffset, endOffset, within] of [
  [0, 10, "2-4 archived, 7-9 available"],
  [3, 9, "3-4 archived, 7-8 available"],
  [4, 8, "4-4 archived, 7-7 available"],
  [5, 7, ""],
] as const) {
  test(`the batches from ${startOffset} to before ${endOffset} are [${within}]`, () => {
    const batches = batchesOf("2-4 archived, 7-9 available");
    assert.equal(textOfBatches(batchesWithin(batches, startOffset, endOffset)), within);
  });
}
