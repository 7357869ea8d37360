import { test } from "node:test";
import { runModel } from "./model.fixture.ts";

for (let seed = 2; seed <= 60; seed++)
  test(`no page gets a foreign row, and all end equal to the topic (seed ${seed})`, () =>
    runModel(seed));
