import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { AssignedPartition } from "../state/assigned-partition.ts";
import { OffsetsAtWork } from "./offsets-at-work.ts";

const partition = new AssignedPartition({ topic: "t", partition: 0 }, undefined);

test("the first offset is the lowest unprocessed one, also if seeks repeat offsets", () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(6)), { minLength: 30 });
  fc.assert(
    fc.property(steps, (choices) => {
      const offsets = new OffsetsAtWork();
      const unprocessed: number[] = [];
      for (const [begins, choice] of choices) {
        if (begins) {
          offsets.begin(partition, choice);
          unprocessed.push(choice);
        } else {
          for (const ended of unprocessed.splice(choice % unprocessed.length, 1))
            offsets.end(partition, ended);
        }
        assert.equal(offsets.first(partition), unprocessed.toSorted((a, b) => a - b)[0]);
      }
    }),
  );
});

test("one slow record holds back thousands of later ones, and then none", () => {
  const offsets = new OffsetsAtWork();
  for (let offset = 0; offset < 5000; offset++) offsets.begin(partition, offset);
  for (let offset = 1; offset < 4000; offset++) offsets.end(partition, offset);
  assert.equal(offsets.first(partition), 0);
  offsets.end(partition, 0);
  assert.equal(offsets.first(partition), 4000);
});
