import assert from "node:assert/strict";
import { test } from "node:test";
import { untilCompiled } from "./warm-up.ts";

test("the warm-up ends after two rounds in a row in which the compilers were nearly idle", async () => {
  const shares = [0.6, 0.05, 0.3, 0.1, 0.02, 0.01];
  const round = () => Promise.resolve({ tookMs: 1000, compilerShare: shares.shift()! });
  assert.equal(await untilCompiled(round, 60_000), true);
  assert.deepEqual(shares, [0.01]);
});

test("the warm-up fails if the compilers are still busy at its time limit", async () => {
  let rounds = 0;
  const round = () => Promise.resolve({ tookMs: 1000, compilerShare: 0.2 + rounds++ });
  assert.equal(await untilCompiled(round, 5000), false);
  assert.equal(rounds, 5);
});
