import assert from "node:assert/strict";
import { test } from "node:test";
import { generateScenario } from "./generate.ts";
import { describeScenario } from "./scenario.ts";
import { runScenario } from "./trial.ts";

/** Among them are wall-clock timers, wrong clocks, a global table that grows, and lookups of deferred results. */
const SEEDS = [4, 18, 35, 36, 120];

for (const seed of SEEDS) {
  test(`the generated program of seed ${seed} gives the results of SQL`, async () => {
    const scenario = generateScenario(seed);
    const { problems } = await runScenario(scenario);
    assert.deepEqual(problems, [], [...problems, describeScenario(scenario)].join("\n"));
  });
}
