import assert from "node:assert/strict";
import { test } from "node:test";
import { runSeed } from "../simulation.ts";
import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 3, tiering: true, first: 1, last: 7 });
testSeeds({ nodes: 1, tiering: true, first: 8, last: 10 });

test("a seed with a bucket tiers segments, ends with a restore, and always gives the same run", async () => {
  const options = { nodes: 3, tiering: true, steps: 100 };
  const { hash, reached } = await runSeed(5, options);
  for (const what of ["tiered segments", "restores"]) assert.ok(reached.get(what), what);
  assert.equal((await runSeed(5, options)).hash, hash);
});
