import assert from "node:assert/strict";
import { test } from "node:test";
import { search } from "./search.ts";

const rows = [
  {
    about: "a hint that finds the bug ends the search",
    hints: [400],
    failing: [3, 400],
    found: 400,
    runs: "400+1",
  },
  {
    about: "an older hint is tried next",
    hints: [7, 400],
    failing: [3, 400],
    found: 400,
    runs: "7+1 400+1",
  },
  {
    about: "a stale hint is followed by a search",
    hints: [7],
    failing: [260],
    found: 260,
    runs: "7+1 1+250 251+50",
  },
  {
    about: "a hint that fails without the bug does not count",
    hints: [13],
    failing: [3, 13],
    found: 3,
    runs: "13+1 1+250",
  },
  {
    about: "the search goes on after a seed that fails without the bug",
    hints: [],
    failing: [13, 14],
    found: 14,
    runs: "1+250 14+250",
  },
  {
    about: "the search ends at its limit",
    hints: [],
    failing: [301],
    found: undefined,
    runs: "1+250 251+50",
  },
];

for (const { about, hints, failing, found, runs } of rows) {
  test(about, async () => {
    const ran: string[] = [];
    const result = await search({
      hints,
      seeds: () => Array.from({ length: 300 }, (_, index) => index + 1),
      withBug(first, count) {
        ran.push(`${first}+${count}`);
        const seed = failing.find((one) => one >= first && one < first + count);
        return Promise.resolve(seed === undefined ? undefined : { seed, checker: "log" });
      },
      passesWithoutBug: (seed) => Promise.resolve(seed !== 13),
    });
    assert.deepEqual([result?.seed, ran.join(" ")], [found, runs]);
  });
}

test("seeds that lack what the bug needs are passed over", async () => {
  const ran: string[] = [];
  const result = await search({
    hints: [],
    seeds: () => [13, 40, 900],
    withBug(first, count) {
      ran.push(`${first}+${count}`);
      return Promise.resolve({ seed: first, checker: "log" });
    },
    passesWithoutBug: (seed) => Promise.resolve(seed !== 13),
  });
  assert.deepEqual([result?.seed, ran.join(" ")], [40, "13+3 40+2"]);
});

test("a failure of another checker than the expected one does not count", async () => {
  const result = await search({
    hints: [2],
    checkers: ["log"],
    seeds: () => [1, 2, 3],
    withBug: (seed) => Promise.resolve({ seed, checker: seed === 3 ? "log" : "liveness" }),
    passesWithoutBug: () => Promise.resolve(true),
  });
  assert.equal(result?.seed, 3);
});
