import { test } from "node:test";
import { applyGeneratedFiles } from "./generated-runs.fixture.ts";

for (const seed of [2, 3, 4, 5, 6]) {
  test(`generated files leave their state and an empty plan on three brokers, seed ${seed}`, () =>
    applyGeneratedFiles(seed, 6, 3));
}
