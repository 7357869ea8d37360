import assert from "node:assert/strict";
import { test } from "node:test";
import { runSeed } from "../simulation.ts";

for (const seed of [1, 2]) {
  test(`every invariant holds with unclean elections under seed ${seed}`, async () => {
    const { violation } = await runSeed(seed, { nodes: 3, unclean: true });
    assert.equal(violation, undefined, `repeat it: npm run fuzz -- sim --unclean --seed ${seed}`);
  });
}
