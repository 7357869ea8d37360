import assert from "node:assert/strict";
import { test } from "node:test";
import { runSeed } from "../simulation.ts";
import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, damage: true, first: 10_010, last: 10_100 });
testSeeds({ nodes: 1, tiering: true, damage: true, first: 10_000, last: 10_100 });
testSeeds({ nodes: 3, damage: true, first: 10_010, last: 10_050 });
testSeeds({ nodes: 3, damage: true, first: 20_084, last: 20_084 });

test("a seed with damaged files reaches a report, and always gives the same run", async () => {
  const options = { nodes: 3, steps: 150 };
  const { hash, reached } = await runSeed(10_007, options);
  assert.ok(reached.get("reports of damage"));
  assert.equal((await runSeed(10_007, options)).hash, hash);
});
