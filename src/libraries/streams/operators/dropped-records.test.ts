import assert from "node:assert/strict";
import { test } from "node:test";
import { hopping, session, sliding, streams, testStreams, tumbling, type App } from "../index.ts";
import { a, b, Task } from "../task/task.fixture.ts";

const steps: Record<string, (app: App) => unknown> = {
  window: (app) =>
    app
      .stream(a)
      .window(tumbling({ sizeMs: 10, graceMs: 0 }))
      .count("w"),
  join: (app) => app.stream(a).join("j", app.stream(b), { beforeMs: 10, afterMs: 10, graceMs: 0 }),
  "versioned table": (app) => app.table(a, { historyMs: 10 }),
};

for (const [name, declare] of Object.entries(steps)) {
  test(`a ${name} counts a delayed record as dropped only if it can no longer use the record`, () => {
    const app = streams("app");
    declare(app);
    const task = new Task(app);
    const totals = [105, 101, 50].map((time) => {
      task.send("a", "k", "v", time);
      return [...task.processor.counters.values()].reduce(
        (sum, { dropped = 0 }) => sum + dropped,
        0,
      );
    });
    assert.deepEqual(totals, [0, 0, 1]);
  });
}

const counted = (windows: Parameters<ReturnType<App["stream"]>["window"]>[0]) => (app: App) =>
  app.stream(a).window(windows).count("w");
const timedSteps: typeof steps = {
  ...steps,
  "hopping window": counted(hopping({ sizeMs: 10, everyMs: 5, graceMs: 0 })),
  "sliding window": counted(sliding({ sizeMs: 10, graceMs: 0 })),
  session: counted(session({ gapMs: 10, graceMs: 0 })),
};
const keyedSteps: typeof steps = {
  ...timedSteps,
  count: (app) => app.stream(a).count("n"),
  table: (app) => app.table(a),
  distinct: (app) => app.stream(a).distinct("seen"),
  process: (app) => app.stream(a).process("p", { onRecord() {} }),
  "count after a repartition": (app) => app.stream(a).repartition("again").count("n"),
};
const INPUT = [
  { key: "k", value: "punctual", timestamp: 105 },
  { key: null, value: "keyless", timestamp: 106 },
  { key: "k", value: "late", timestamp: 50 },
];

for (const [name, declare] of Object.entries(keyedSteps)) {
  test(`a ${name} writes a dead letter for each record that it cannot use, under every policy`, async () => {
    for (const onError of [undefined, "skip", { deadLetter: "failed" }] as const) {
      const app = streams("app", { onError });
      declare(app);
      const driver = testStreams(app);
      await driver.send(a, ...INPUT);
      const letters = await driver.read(typeof onError === "object" ? "failed" : "app-dead");
      assert.deepEqual(
        letters.map(({ value }) => /keyless|late|punctual/.exec(String(value))?.[0]),
        name in timedSteps ? ["keyless", "late"] : ["keyless"],
      );
    }
  });
}

test("a late record that goes to the topic of the option late gets no dead letter", async () => {
  const app = streams("app");
  app
    .stream(a)
    .window(tumbling({ sizeMs: 10, graceMs: 0 }), { late: b })
    .count("w");
  const driver = testStreams(app);
  await driver.send(a, ...INPUT);
  const valuesIn = async (name: string) =>
    (await driver.read(name)).map(({ value }) => String(value));
  assert.deepEqual([await valuesIn("b"), await valuesIn("app-dead")], [["late"], ["keyless"]]);
});
