import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import type { Clock } from "./clock.ts";
import { sleep } from "./waiting.ts";

/** A clock whose timers fire only when the test calls them. */
function manualClock(): Pick<Clock, "setTimer"> & { readonly timers: Map<() => void, number> } {
  const timers = new Map<() => void, number>();
  return {
    timers,
    setTimer: (delayMs, fire) => {
      timers.set(fire, delayMs);
      return { cancel: () => void timers.delete(fire) };
    },
  };
}

test("a sleep ends with its timer, and leaves no listener on the signal", async () => {
  const clock = manualClock();
  const { signal } = new AbortController();
  const sleeps = [sleep(clock, 20), sleep(clock, 30, signal)];
  assert.deepEqual([...clock.timers.values()], [20, 30]);
  for (const fire of clock.timers.keys()) fire();
  await Promise.all(sleeps);
  assert.equal(getEventListeners(signal, "abort").length, 0);
});

test("a sleep ends when its signal is aborted, before or during it, and leaves no timer", async () => {
  const clock = manualClock();
  const stop = new AbortController();
  const during = sleep(clock, 1000, stop.signal);
  stop.abort();
  await during;
  await sleep(clock, 1000, stop.signal);
  assert.equal(clock.timers.size, 0);
  assert.equal(getEventListeners(stop.signal, "abort").length, 0);
});
