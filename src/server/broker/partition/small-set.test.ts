import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ARRAY_ITEMS_MAX, SmallSet } from "./small-set.ts";

test("a small set has the items and the order of a Set while it grows and shrinks", async () => {
  const items = Array.from({ length: 2 * ARRAY_ITEMS_MAX }, (_, id) => ({ id }));
  const steps = fc.array(
    fc.tuple(fc.constantFrom("add", "delete", "clear"), fc.shuffledSubarray(items)),
  );
  const property = fc.property(steps, (history) => {
    const [small, model] = [new SmallSet<object>(), new Set<object>()];
    for (const [method, chosen] of history) {
      for (const item of chosen) {
        assert.equal(small.has(item), model.has(item));
        small[method](item);
        model[method](item);
      }
      assert.deepEqual([small.list().splice(0), small.size], [[...model], model.size]);
    }
  });
  await fc.assert(property);
});
