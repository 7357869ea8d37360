import assert from "node:assert/strict";
import { test } from "node:test";
import { failuresOf, nextGenerator, totalSeconds, type Batch } from "./batches.ts";

test("each generator gets its share of the time, however long its batches are", () => {
  const table = new Map([
    ["short", { weight: 1, seconds: 7 }],
    ["long", { weight: 3, seconds: 100 }],
    ["medium", { weight: 6, seconds: 30 }],
  ]);
  const batches: Batch[] = [];
  while (totalSeconds(batches) < 10_000) {
    const generator = nextGenerator(table, batches)!;
    const { seconds } = table.get(generator)!;
    batches.push({ generator, seconds, time: "", commit: "", seed: 1, result: "", failures: [] });
  }
  for (const [name, { weight, seconds }] of table) {
    const used = totalSeconds(batches.filter(({ generator }) => generator === name));
    assert.ok(Math.abs(used - weight * 1000) <= 2 * seconds, `${name} got ${used} s`);
  }
});

test("every failure is recorded with a command, also if the generator crashes or names none", () => {
  const two = "seed 3 fails\n  repeat it: three\nseed 5 fails\n  repeat it: five\n";
  assert.deepEqual(failuresOf("all", "9 passed, 0 failed\n", true), []);
  assert.deepEqual(failuresOf("all", `${two}7 passed, 2 failed\n`, false), ["three", "five"]);
  assert.deepEqual(failuresOf("all", `${two}out of memory\n`, false), ["three", "five", "all"]);
  assert.deepEqual(failuresOf("all", "11 passed, 1 failed\n", false), ["all"]);
  assert.deepEqual(failuresOf("all", "", false), ["all"]);
});
