import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ValueTotals } from "./value-totals.ts";

const entries = fc.array(
  fc.tuple(fc.oneof(fc.nat(3), fc.nat(200)).map(String), fc.integer({ min: -5, max: 50 })),
  { maxLength: 400, size: "max" },
);

test("a total is exact or within its bound, and no large one is dropped", async () => {
  await fc.assert(
    fc.property(entries, fc.boolean(), fc.nat(30_000), (all, isBySum, bytesMax) => {
      const totals = new ValueTotals({ isBySum, bytesMax });
      const truth = new Map<string | null, number>();
      for (const [value, amount] of all) {
        totals.add(value, isBySum ? { units: BigInt(amount), scale: 0 } : undefined);
        truth.set(value, (truth.get(value) ?? 0) + (isBySum ? amount : 1));
        assert.ok(totals.size <= bytesMax / 120 + 2);
      }
      const kept = totals.largest(1000);
      const amounts = kept.map(({ count, sum }) => (isBySum ? Number(sum.units) : count));
      assert.deepEqual(
        amounts,
        amounts.toSorted((first, second) => second - first),
      );
      assert.deepEqual(totals.largest(3), kept.slice(0, 3));
      if (isBySum)
        assert.equal(
          Number(totals.sum.units),
          all.reduce((sum, [, n]) => sum + n, 0),
        );
      for (const [index, { value, droppedMax }] of kept.entries()) {
        const lacking = truth.get(value)! - amounts[index]!;
        assert.ok(droppedMax === undefined ? lacking === 0 : lacking <= droppedMax);
        truth.delete(value);
      }
      for (const amount of truth.values()) assert.ok(amount <= (totals.droppedMax ?? -Infinity));
      if (!isBySum && bytesMax > 2000)
        assert.ok((totals.droppedMax ?? 0) <= Math.ceil(all.length / (bytesMax / 260)));
    }),
  );
});
