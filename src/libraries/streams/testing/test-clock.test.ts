import assert from "node:assert/strict";
import { test } from "node:test";
import { streams } from "../app.ts";
import { a, out, records, written } from "../task/task.fixture.ts";
import { tumbling } from "../topology/windows.ts";
import { ManualClock } from "./manual-clock.ts";
import { testStreams } from "./test-streams.ts";

function timers(clock: "wall" | "stream", startMs?: number) {
  const app = streams("app", { idleMs: 50 });
  app
    .stream(a)
    .process<never, string>("p", {
      onRecord: (value, cell) => cell.wakeAt(Number(value), clock),
      onTimer: (cell) => cell.emit(`${cell.wallTime}`),
    })
    .to(out);
  return testStreams(app, startMs === undefined ? {} : { startMs });
}

test("the wall clock follows records and stream time only without startMs, and stops at each timer", async () => {
  for (const startMs of [undefined, 0]) {
    const driver = timers("wall", startMs);
    await driver.send(a, ...records("5@1 20@10"));
    await driver.advanceStreamTime(20);
    assert.deepEqual(await written(driver), startMs === undefined ? ["5", "20"] : []);
  }
});

test("stream time follows the wall clock after idleMs, at that distance", async () => {
  const driver = timers("stream", 100);
  await driver.send(a, ...records("5@1"));
  for (const ms of [49, 1]) await driver.advance(ms);
  await driver.send(a, ...records("160@150"));
  for (const ms of [59, 1, 1]) await driver.advance(ms);
  assert.deepEqual(await written(driver), ["150", "210"]);
});

test("no timer fires while a backlog is written", async () => {
  for (const clock of ["wall", "stream"] as const) {
    const driver = timers(clock);
    await driver.send(a, ...records("5@1"));
    await driver.backlog(async () => {
      await driver.advanceStreamTime(9);
      assert.deepEqual(await written(driver), []);
    });
    assert.deepEqual(await written(driver), ["9"]);
  }
});

test("a manual clock fires each timer once unless it is cancelled, and never goes back", () => {
  const clock = new ManualClock(10);
  const fired: number[] = [];
  const all = [5, 6].map((delayMs) =>
    clock.setTimer(delayMs, () => fired.push(clock.monotonicMs())),
  );
  all[1]!.cancel();
  for (const ms of [14, 15, 16, 0]) clock.moveTo(ms);
  assert.deepEqual([fired, clock.nowMs()], [[15], 16]);
});

test("a wrong call of a test says what is wrong, and a query finds only exact keys", async () => {
  const app = streams("app");
  const windows = app
    .stream(a)
    .window(tumbling({ sizeMs: 10, graceMs: 0 }))
    .count("n");
  const hidden = app.table(a).filter(() => false);
  const driver = testStreams(app);
  await assert.rejects(driver.send(out), {
    name: "UsageError",
    code: "INVALID_ARGUMENT",
    message: /not read the topic "out"/,
    remedy: "It reads: a.",
  });
  await assert.rejects(driver.read(a), {
    message: /not write the topic "a"/,
    remedy: "It writes: app-dead.",
  });
  await assert.rejects(driver.advance(-1), /\bms\b/);
  await assert.rejects(driver.advanceStreamTime(-1), /\btime\b/);
  await driver.send(a, ...records("x@1"));
  const key = { key: "k", start: 0, end: 10 };
  assert.deepEqual(
    [await driver.rows(windows), await driver.rows(hidden)],
    [[{ key, value: 1 }], []],
  );
  assert.deepEqual(
    await Promise.all([
      driver.get(windows, key),
      driver.get(windows, { ...key, end: 9 }),
      driver.get(hidden, "k"),
      driver.get(hidden, null as never),
    ]),
    [1, undefined, undefined, undefined],
  );
});
