import assert from "node:assert/strict";
import { test } from "node:test";
import { streams, tumbling, type App } from "../index.ts";
import { keyBacklogMax } from "../operators/map-async.ts";
import { Pace } from "../runtime/pace/pace.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import { a, aEvents, b, out, Task } from "./task.fixture.ts";

const KEYS = ["k", "l", "m", "n", "o"];

function timers(app: App, clock: "stream" | "wall") {
  return app.stream(a).process<never, string>("p", {
    onRecord: (_, cell) => cell.wakeAt(10, clock),
    onTimer: (cell) => cell.emit("x"),
  });
}

const dueWork = {
  "stream timers": (app: App) => timers(app, "stream"),
  "wall timers": (app: App) => timers(app, "wall"),
  "closing windows": (app: App) =>
    app
      .stream(a)
      .window(tumbling({ sizeMs: 10, graceMs: 0 }))
      .count("s")
      .final()
      .map(() => "x"),
};

for (const [work, declare] of Object.entries(dueWork)) {
  for (const [bound, jobMs, bytes] of [
    ["time", 3, 1],
    ["size", 0, 150_000],
  ] as const) {
    test(`${work} pause at the bound of ${bound}, and a commit can come in between`, () => {
      const clock = new ManualClock(0);
      const budget = new Pace(clock, 10_000);
      const app = streams("app");
      declare(app)
        .map((value) => {
          clock.moveTo(clock.nowMs() + jobMs);
          return value.repeat(bytes);
        })
        .to(out);
      const task = new Task(app, { budget });
      for (const key of KEYS) task.send("a", key, "x");
      task.clock.moveTo(10);
      task.processor.setTime("a", { limit: Infinity, reached: 10, drained: Infinity });
      const commits: number[] = [];
      do {
        budget.beginSlice(0);
        task.processor.run();
        commits.push(task.values().length);
      } while (task.processor.hasWork);
      assert.deepEqual(commits, [2, 2, 1]);
    });
  }
}

test("the size of a commit counts the last value of each changed row, and no failed job", () => {
  const app = streams("app", { onError: "skip" });
  app.table(a).map((value) => assert.notEqual(value, "bad"));
  const task = new Task(app);
  for (const value of ["12", "123456", "bad", "1234"]) task.send("a", "k", value);
  assert.equal(task.processor.commitBytes, 5);
  assert.deepEqual(task.processor.largestJob, { id: "a-0@1", bytes: 4 });
  task.values();
  task.state.takeChanges(() => undefined);
  assert.deepEqual([task.processor.commitBytes, task.processor.largestJob.bytes], [0, 0]);
});

test("pending calls count towards a commit, whose size does not hold up their results", async () => {
  const app = streams("app");
  app
    .stream(aEvents)
    .mapAsync(async (value) => value.repeat(999))
    .toTable("t");
  const budget = { mustYield: true, isFull: true, spend() {} };
  const task = new Task(app, { budget });
  task.send("a", "k", "x");
  await task.turn();
  task.processor.run("settle");
  assert.deepEqual([task.processor.commitBytes, task.processor.hasWork], [256, true]);
  budget.mustYield = false;
  task.processor.run("settle");
  const resultBytes = task.processor.commitBytes;
  for (const key of "lm") task.send("a", key, "x");
  assert.deepEqual([resultBytes, task.processor.commitBytes], [1_002, 3_006]);
});

test("mapAsync takes as many records of one key as end within two seconds", async () => {
  assert.deepEqual([undefined, 0, 100, 9_000].map(keyBacklogMax), [4, 64, 20, 4]);
  const app = streams("app");
  let end = (): void => undefined;
  app
    .stream(a)
    .mapAsync(() => new Promise<void>((resolve) => (end = resolve)), { concurrency: 100 });
  const task = new Task(app);
  const taken: number[] = [];
  for (const nowMs of [250, 300, 300]) {
    let count = 0;
    for (; task.processor.isReady; count++) task.send("a", "hot", "x");
    taken.push(count);
    task.clock.moveTo(nowMs);
    end();
    await task.turn();
  }
  // The average call takes 250 and then 200 ms, so the backlog may be 4, 8 and 10.
  assert.deepEqual(taken, [4, 5, 3]);
});

for (const [valueBytes, pages] of [
  [1, [128, 128, 44]],
  [20_000, [2, 2, 1]],
] as const) {
  test(`a fan-out of ${valueBytes} bytes a row continues after restarts, and holds time back`, () => {
    const app = streams("app");
    app.table(b).join("j", app.table(a), { by: (value) => value });
    const budget = { mustYield: false, isFull: false, spend: () => void (budget.isFull = true) };
    const task = new Task(app, { budget });
    const rows = Array.from({ length: pages[0] + pages[1] + pages[2] }, (_, at) => `${1000 + at}`);
    for (const row of rows) task.send("app-j-requests-repartition", "k", `+${row}`);
    task.values();
    task.send("a", "k", "x".repeat(valueBytes), 50);
    const responses: string[] = [];
    const commits = pages.map(() => {
      const outputs = [...task.processor.flush()];
      for (const { key, timestamp } of outputs)
        responses.push(`${String(Buffer.from(key!))}@${timestamp}`);
      const { limit } = task.processor.sentTime("app-j-subscriptions-repartition");
      task.processor = task.processorOf(app);
      budget.isFull = false;
      task.processor.run();
      return [outputs.length, limit];
    });
    assert.deepEqual(commits, [
      [pages[0], 50],
      [pages[1], 50],
      [pages[2], Infinity],
    ]);
    assert.deepEqual(
      responses,
      rows.map((row) => `${row}@50`),
    );
  });
}
