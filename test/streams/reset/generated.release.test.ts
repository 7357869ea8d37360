import { test } from "node:test";
import { checkResets } from "./check.fixture.ts";

const [first = 1, last = first] = (process.env["RESET_SEEDS"] ?? "1-60").split("-").map(Number);

for (let seed = first; seed <= last; seed++)
  test(`resets of steps give the results of the model, seed ${seed}`, () => checkResets(seed));
