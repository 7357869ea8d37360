import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { SnapshotOffsets } from "./snapshot-offsets.ts";

test("a change is new from the offset of its row's page on, in whatever order the offsets of pages are", async () => {
  const address = (row: number) => ({ key: String(Math.floor(row / 3)), slot: String(row % 3) });
  await fc.assert(
    fc.property(fc.array(fc.nat(3), { minLength: 1, maxLength: 12 }), (offsets) => {
      const snapshot = new SnapshotOffsets();
      for (const [page, offset] of offsets.entries()) {
        snapshot.add({
          rows: [],
          offset,
          next: page + 1 < offsets.length ? address(2 * page + 2) : undefined,
        });
      }
      assert.equal(snapshot.lowest, Math.min(...offsets));
      for (let row = 0; row < 2 * offsets.length; row++) {
        const offset = offsets[row >> 1]!;
        assert.ok(
          snapshot.isNew(address(row), offset) && !snapshot.isNew(address(row), offset - 1),
        );
      }
    }),
  );
});
