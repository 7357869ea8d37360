import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "../../../common/platform/clock.ts";
import { optimizeWhenBusy } from "./v8-options.ts";

/** A process whose seconds pass when the test says so. The real flags would stay set for all later tests. */
function watched(execArgv: readonly string[] = []) {
  const flags: string[] = [];
  const timers = new Set<() => void>();
  let busyMs = 400;
  const clock: Pick<Clock, "setTimer"> = {
    setTimer(_delayMs, fire) {
      timers.add(fire);
      return { cancel: () => void timers.delete(fire) };
    },
  };
  const setFlag = (flag: string): void => void flags.push(flag);
  const watch = optimizeWhenBusy(clock, { execArgv, loopBusyMs: () => busyMs, setFlag });
  function second(workedMs: number): void {
    busyMs += workedMs;
    const due = [...timers];
    timers.clear();
    for (const fire of due) fire();
  }
  return { flags, timers, watch, second };
}

test("the options are set once, after the first busy second, and the work of the start does not count", () => {
  const { flags, timers, second } = watched();
  for (let count = 0; count < 100; count++) second(20);
  assert.equal(flags.length, 0);
  second(500);
  assert.ok(flags.includes("--invocation-count-for-turbofan=300"));
  assert.equal(timers.size, 0);
});

test("light work makes a node busy if it lasts", () => {
  const { flags, second } = watched();
  for (let count = 0; count < 100; count++) second(count % 2 === 0 ? 100 : 5);
  assert.equal(flags.length, 0);
  for (let count = 0; count < 10; count++) second(40);
  assert.notEqual(flags.length, 0);
});

test("an option that the user has given to Node stays", () => {
  const { flags, second } = watched(["--invocation_count_for_turbofan=3000"]);
  second(500);
  const counts = flags.filter((flag) => flag.includes("count"));
  assert.deepEqual(counts, ["--invocation-count-for-maglev=50"]);
});

test("a node that has stopped leaves no timer", async () => {
  const { timers, watch, second } = watched();
  second(0);
  await watch.close();
  assert.equal(timers.size, 0);
});
