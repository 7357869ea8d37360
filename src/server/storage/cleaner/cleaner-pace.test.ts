import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import { CleanerPace } from "./cleaner-pace.ts";

function paceOf(bytesPerSecondMax = Infinity) {
  const clock = new SimClock();
  clock.passTo(5000);
  const state = { isStopped: false };
  const pace = new CleanerPace(clock, {
    bytesPerSecondMax: () => bytesPerSecondMax,
    isStopped: () => state.isStopped,
  });
  return { clock, pace, state };
}

test("a turn of the cleaner lasts 0.25 ms, and so does the next one", async () => {
  const { clock, pace } = paceOf();
  for (let turn = 0; turn < 2; turn++) {
    await clock.advance(0.125);
    assert.equal(pace.isTurnOver, false);
    await clock.advance(0.125);
    assert.equal(pace.isTurnOver, true);
    await clock.wait(pace.nextTurn());
  }
});

test("within a batch the clock is asked after every 256 records", async () => {
  const { clock, pace } = paceOf();
  const ends = (): number[] =>
    Array.from({ length: 512 }, (_, i) => i + 1).filter(() => pace.isTurnOverAfterRecords(1));
  assert.deepEqual(ends(), []);
  await clock.advance(2);
  assert.deepEqual(ends(), [256, 512]);
});

for (const [limit, bytes, workMs, pauseMs] of [
  [Infinity, 1e9, 0, 0],
  [1000, 500, 0, 500],
  [1000, 500, 200, 300],
  [1000, 500, 498, 2],
  [1000, 500, 499, 0],
  [1000, 500, 900, 0],
] as const) {
  test(`at ${limit} bytes a second, ${bytes} bytes in ${workMs} ms are followed by a pause of ${pauseMs} ms`, async () => {
    const { clock, pace } = paceOf(limit);
    pace.moved(100);
    pace.moved(bytes - 100);
    await clock.advance(workMs);
    await clock.wait(pace.nextTurn());
    assert.equal(clock.monotonicMs(), 5000 + workMs + pauseMs);
  });
}

test("a cleaner that is stopped during its pause gets no further turn", async () => {
  const { clock, pace, state } = paceOf();
  const turn = pace.nextTurn();
  state.isStopped = true;
  await assert.rejects(clock.wait(turn), {
    name: "CleaningStoppedError",
    message: "the cleaner was stopped",
  });
});
