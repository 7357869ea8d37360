import assert from "node:assert/strict";
import { test } from "node:test";
import { untilSteady } from "./warm-up.ts";

for (const [behaviour, values, rounds, isSteady] of [
  ["a product that is steady at once still runs three rounds", [60], 3, true],
  ["the warm-up goes on while a product gets faster", [16, 30, 50, 54, 58, 61, 60], 7, true],
  ["the three rounds must follow each other", [60, 60, 40, 60, 60, 60], 6, true],
  ["rounds that never agree end the warm-up, and are reported", [40, 60], 30, false],
  ["rounds without a figure do not agree", [NaN], 30, false],
] as const) {
  test(behaviour, async () => {
    let count = 0;
    const result = await untilSteady(() => Promise.resolve(values[count++ % values.length]!));
    assert.deepEqual([count, result], [rounds, isSteady]);
  });
}
