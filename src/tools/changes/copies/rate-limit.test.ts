import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import { RateLimit } from "./rate-limit.ts";

/** Times at which records are sent, in milliseconds. */
async function timesOf(clock: SimClock, limit: RateLimit, count: number, signal?: AbortSignal) {
  const times: number[] = [];
  const sending = (async () => {
    for (let index = 0; index < count; index++) {
      await limit.next(signal);
      times.push(clock.monotonicMs());
    }
  })();
  await clock.run();
  await sending;
  return times;
}

test("records are spread evenly over time", async () => {
  const clock = new SimClock();
  assert.deepEqual(await timesOf(clock, new RateLimit(clock, 4), 5), [0, 250, 500, 750, 1000]);
});

test("high rates are right on average", async () => {
  const clock = new SimClock();
  const times = await timesOf(clock, new RateLimit(clock, 10_000), 10_001);
  assert.ok(Math.abs((times.at(-1) ?? 0) - 1000) <= 2, `${times.at(-1)} ms`);
});

test("without a limit nothing waits", async () => {
  const clock = new SimClock();
  assert.deepEqual(await timesOf(clock, new RateLimit(clock, Infinity), 3), [0, 0, 0]);
});

test("an abort ends the wait", async () => {
  const clock = new SimClock();
  const abort = new AbortController();
  clock.setTimer(300, () => abort.abort());
  const times = await timesOf(clock, new RateLimit(clock, 1), 4, abort.signal);
  assert.deepEqual(times, [0, 300, 300, 300]);
});
