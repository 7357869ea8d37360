import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { KeyTable, NOWHERE } from "./key-table.ts";

test("a table finds exactly its keys, also if their hashes collide at the end of the table", async () => {
  const hashOf = (key: number) => 2 ** 31 - 1 - 4 * (key % 7);
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 60 }), { size: "medium" }), (toggled) => {
      const table = new KeyTable((address, key) => `${address}` === key);
      const present = new Set<number>();
      const toggle = (key: number): void => {
        if (present.delete(key)) table.remove(hashOf(key), key);
        else {
          present.add(key);
          table.add(hashOf(key), key);
        }
        for (let one = 1; one <= 60; one++)
          assert.equal(table.find(hashOf(one), `${one}`), present.has(one) ? one : NOWHERE);
      };
      toggled.forEach(toggle);
      [...present].forEach(toggle);
      assert.equal(table.size, 0);
    }),
    { numRuns: 20 },
  );
});
