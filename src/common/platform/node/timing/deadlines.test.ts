import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { Timer } from "../../clock.ts";
import { SimClock } from "../../simulated/clock.ts";
import { Deadlines } from "./deadlines.ts";

const steps = fc.array(
  fc.record({ delayMs: fc.nat(200), cancelled: fc.nat(120), pauseMs: fc.nat(5) }),
  { maxLength: 80, size: "max" },
);

test("deadlines pass when timers with the same delays fire, unless they are cancelled", () =>
  fc.assert(
    fc.property(steps, async (given) => {
      const clock = new SimClock();
      const deadlines = new Deadlines(clock);
      const [actual, expected] = [new Set<string>(), new Set<string>()];
      const pairs: Timer[][] = [];
      for (const [index, { delayMs, cancelled, pauseMs }] of given.entries()) {
        const noteIn = (fired: Set<string>) => () => fired.add(`${index} ${clock.monotonicMs()}`);
        pairs.push([
          deadlines.add(delayMs, noteIn(actual)),
          clock.setTimer(delayMs, noteIn(expected)),
        ]);
        for (const timer of pairs[cancelled] ?? []) timer.cancel();
        await clock.advance(pauseMs);
      }
      await clock.advance(1000);
      assert.deepEqual(actual, expected);
    }),
    { seed: 1 },
  ));

test("deadlines that are cancelled in time share one timer", (t) => {
  const clock = new SimClock();
  const setTimer = t.mock.method(clock, "setTimer");
  const deadlines = new Deadlines(clock);
  for (let i = 0; i < 100; i++) deadlines.add(500 + i, () => assert.fail("fired")).cancel();
  assert.equal(setTimer.mock.callCount(), 1);
});
