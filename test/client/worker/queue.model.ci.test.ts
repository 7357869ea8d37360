import { test } from "node:test";
import { checkQueue } from "./queue.model.fixture.ts";

for (let seed = 1; seed <= 2; seed++)
  test(`every job of a queue succeeds or is one letter, and delays only itself, seed ${seed}`, () =>
    checkQueue(seed));
