import { test } from "node:test";
import { compareSequences } from "./sequences.fixture.ts";

const SEEDS_AT_ONCE = 6;

for (let first = 3; first < 15; first += SEEDS_AT_ONCE) {
  test(`generated calls from seed ${first} on give the same results as with kafkajs`, () =>
    compareSequences(first, SEEDS_AT_ONCE));
}
