import { test } from "node:test";
import { assertInvariants } from "./seed-tests.fixture.ts";

const knownSeeds: readonly (readonly [seed: number, found: string])[] = [
  [1225, "a consumer stopped when it learned of a new leader at the end of its search for offsets"],
  [20012, "a full disk refused to delete a topic, and the simulator took the topic for deleted"],
];

for (const [seed, found] of knownSeeds) {
  test(`every invariant holds under seed ${seed}, which found: ${found}`, () =>
    assertInvariants(seed, 1));
}
