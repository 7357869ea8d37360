import { test } from "node:test";
import { checkMending } from "./mending-model.fixture.ts";

for (let seed = 1; seed <= 2000; seed++)
  test(`a mended log matches what was written, seed ${seed}`, () => checkMending(seed));
