import assert from "node:assert/strict";
import { test } from "node:test";
import { PollPause } from "./poll-pause.ts";

const pollOf = (tookMs: number, events: number, atMs = 0) => ({ tookMs, events, atMs });

function pausesAfter(emptyPolls: number, everyMs: number): number[] {
  const pause = new PollPause(everyMs, () => assert.fail("no poll is slow"));
  for (let poll = 0; poll < emptyPolls; poll++)
    assert.equal(pause.after(pollOf(1, 0)).mostMs, everyMs);
  return Array.from({ length: 7 }, () => pause.after(pollOf(1, 1)).mostMs);
}

test("a quiet time lets up to five batches follow each other without collecting", () => {
  assert.deepEqual(pausesAfter(9, 100), [200, 200, 200, 200, 200, 200, 200]);
  assert.deepEqual(pausesAfter(25, 100), [100, 100, 200, 200, 200, 200, 200]);
  assert.deepEqual(pausesAfter(1_000, 10), [10, 10, 10, 10, 10, 20, 20]);
});

test("slow polls lengthen a short pause, and do not shorten a long one", () => {
  const last = (everyMs: number, pollMs: number): number | undefined => {
    const pause = new PollPause(everyMs, () => undefined);
    return Array.from({ length: 10 }, () => pause.after(pollOf(pollMs, 0)).mostMs).at(-1);
  };
  assert.deepEqual([last(10, 8), last(10, 900), last(5_000, 900)], [40, 2_000, 5_000]);
});

test("a commit may end the pause at up to one event per interval, but not before slow polls allow it", () => {
  const pause = new PollPause(100, () => undefined);
  let atMs = 0;
  const leastAfter = (polls: number, { gapMs = 200, events = 1, tookMs = 1 }): number | undefined =>
    Array.from({ length: polls }, () => pause.after(pollOf(tookMs, events, (atMs += gapMs)))).at(-1)
      ?.leastMs;
  assert.equal(leastAfter(100, { gapMs: 100 }), 5);
  assert.equal(leastAfter(100, { events: 3 }), 200);
  assert.equal(leastAfter(1, { events: 499 }), 200);
  assert.equal(leastAfter(6, { gapMs: 100, events: 0 }), 5);
  assert.equal(leastAfter(10, { tookMs: 30 }), 150);
});
