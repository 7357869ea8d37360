import { test } from "node:test";
import { checkQueue } from "./queue.model.fixture.ts";

for (let seed = 3; seed <= 40; seed++)
  test(`every job of a queue succeeds or is one letter, and delays only itself, seed ${seed}`, () =>
    checkQueue(seed));

for (let seed = 1; seed <= 8; seed++)
  test(`a long job of a queue runs once, and delays no other, seed ${seed}`, () =>
    checkQueue(seed, { hasLongJobs: true }));
