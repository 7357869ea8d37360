import assert from "node:assert/strict";
import { test } from "node:test";
import { streams, testStreams, tumbling, type App, type Table } from "../index.ts";
import { InputTime } from "../runtime/time/input-time.ts";
import { PartitionClock } from "../runtime/time/partition-clock.ts";
import { TaskTime, timeMetadataOf } from "../runtime/time/task-time.ts";
import type { TimeMetadata } from "../runtime/offsets/offset-metadata.ts";
import { a, append, b, out, records, show, Task } from "../task/task.fixture.ts";

const windows = tumbling({ sizeMs: 10, graceMs: 0 });
const closed = (app: App) => app.stream(a).window(windows).count("w").final();
/** Emits `y` at once, and the earlier `x` only when its window has closed. */
const joined = (app: App) =>
  app
    .stream(a)
    .leftJoin("j", app.stream(b), { beforeMs: 0, afterMs: 1, graceMs: 20 })
    .map(([value]) => value);

const rows: [name: string, build: (app: App) => void, values: string[], warnings: number][] = [
  [
    "a closed window misses a row that is gone",
    (app) =>
      closed(app)
        .lookup(app.table(b).filter((row) => row === "p"))
        .map(([, row]) => row ?? "none")
        .to(out),
    ["none"],
    1,
  ],
  [
    "with inOrder, a closed window finds its row",
    (app) =>
      closed(app)
        .lookup(app.table(b), { inOrder: true })
        .map(([, row]) => row ?? "none")
        .to(out),
    ["p"],
    0,
  ],
  [
    "with inOrder, unmatched records find their counts",
    (app) =>
      joined(app)
        .lookup(app.stream(a).count("c"), { inOrder: true })
        .map((pair) => pair.join(""))
        .to(out),
    ["w1", "x2", "y3"],
    0,
  ],
  [
    "with inOrder, a timer finds its row",
    (app) =>
      app
        .stream(a)
        .process<never, string>("p", {
          onRecord: (_value, cell) => cell.wakeAt(7),
          onTimer: (cell) => cell.emit("t"),
        })
        .lookup(app.table(b), { inOrder: true })
        .map(([, row]) => row ?? "none")
        .to(out),
    ["p"],
    0,
  ],
  [
    "a closed window finds a newer row",
    (app) =>
      closed(app)
        .lookup(app.table(b))
        .map(([, row]) => show(row))
        .to(out),
    ['"q"'],
    1,
  ],
  [
    "a closed window finds its row in a versioned table",
    (app) =>
      closed(app)
        .lookup(app.table(b, { historyMs: 1 }))
        .map(([, row]) => show(row))
        .to(out),
    ['"p"'],
    0,
  ],
  [
    "a fold gets unmatched records last",
    (app) => joined(app).aggregate("s", append).to(out),
    ["ywx"],
    2,
  ],
  [
    "a window fold gets unmatched records last",
    (app) =>
      joined(app)
        .window(windows)
        .aggregate("s", append)
        .final()
        .map(({ value }) => value)
        .to(out),
    ["ywx"],
    2,
  ],
  [
    "process sorts unmatched records for a fold",
    (app) =>
      joined(app)
        .process<never, string>("p", { onRecord: (value, cell) => cell.emit(value) })
        .aggregate("s", append)
        .to(out),
    ["wxy"],
    0,
  ],
  ["a count needs no order", (app) => joined(app).count("s").map(String).to(out), ["3"], 0],
  [
    "a table keeps the newest result of a join",
    (app) => joined(app).toTable("s").to(out),
    ["y"],
    2,
  ],
];

/** Tables that get their rows only after `p` and `q` were read, with the rows of those times. */
const delayedTables: [name: string, table: (app: App) => Table<string, unknown>, rows: string[]][] =
  [
    ["closed windows", (app) => closed(app).count("t"), ["1", "1"]],
    [
      "unmatched records",
      (app) =>
        joined(app)
          .filter((value) => value !== "y")
          .toTable("t"),
      ["x", "x"],
    ],
    [
      "a join with closed windows",
      (app) => closed(app).count("c").join("t", app.table(b)),
      ["1,p", "1,q"],
    ],
    [
      "timers",
      (app) =>
        app
          .stream(a)
          .process<never, string>("p", {
            onRecord: (_value, cell) => cell.wakeAt(7),
            onTimer: (cell) => cell.emit("t"),
          })
          .toTable("t"),
      ["undefined", "t"],
    ],
  ];

/** The warning at the start, and each row that is older than a lookup or than its partner in a join. */
const REPORTS = [2, 3, 2, 2];

for (const [index, [name, table, exact]] of delayedTables.entries()) {
  const build = (options?: { inOrder: true }) => (app: App) =>
    app
      .stream(b)
      .lookup(table(app), options)
      .map(([, row]) => String(row))
      .to(out);
  rows.push(
    [
      `a lookup comes before the rows of ${name}`,
      build(),
      ["undefined", "undefined"],
      REPORTS[index]!,
    ],
    [`with inOrder, a lookup waits for the rows of ${name}`, build({ inOrder: true }), exact, 0],
  );
}

for (const [name, build, values, warnings] of rows) {
  test(`${name}, with ${warnings} warnings`, () => {
    const app = streams("app");
    build(app);
    let count = 0;
    const task = new Task(app, {
      warn: () => {
        count++;
      },
      dropped: () => {
        count++;
      },
    });
    for (const { value, timestamp } of records("w@0 x@1 p@5 y@5 q@8"))
      task.send("pq".includes(value) ? "b" : "a", "k", value, timestamp);
    task.reach(100);
    assert.deepEqual([task.values(), count], [values, warnings]);
  });
}

const exact = new Map([
  ["a closed window misses a row that is gone", ["p"]],
  ["a fold gets unmatched records last", ["wxy"]],
  ["a window fold gets unmatched records last", ["wxy"]],
  ...delayedTables.map(
    ([name, , found]) => [`a lookup comes before the rows of ${name}`, found] as const,
  ),
]);

for (const [name, build, early] of rows.filter((row) => exact.has(row[0]))) {
  test(`with idleMs, ${name} only if inOrder is false`, () => {
    for (const inOrder of [undefined, false]) {
      const app = streams("app", { idleMs: 1_000, inOrder });
      build(app);
      const task = new Task(app);
      for (const { value, timestamp } of records("w@0 x@1 p@5 y@5 q@8"))
        task.send("pq".includes(value) ? "b" : "a", "k", value, timestamp);
      task.reach(100);
      assert.deepEqual(task.values(), inOrder === false ? early : exact.get(name));
    }
  });
}

test("a table keeps the last result of process, also if an older record has caused it", async () => {
  const app = streams("app");
  const results = app
    .stream(a)
    .process<never, string>("p", { onRecord: (value, cell) => cell.emit(value) });
  const tables = [results.toTable("near"), results.repartition("by").toTable("far")];
  const run = testStreams(app, { partitions: 2 });
  await run.backlog(() => run.send(a, ...records("x@10 y@5")));
  for (const table of tables) assert.equal(await run.get(table, "k"), "y");
});

for (const [deletedAt, warnings] of [
  [3, 0],
  [8, 1],
]) {
  test(`after restarts, a lookup at 5 of a row deleted at ${deletedAt} gives ${warnings} warnings`, () => {
    const app = streams("app");
    closed(app).lookup(app.table(b)).map(show).to(out);
    let count = 0;
    const task = new Task(app, {
      warn: () => {
        count++;
      },
      dropped: () => {
        count++;
      },
    });
    const resume = (committed?: TimeMetadata): TaskTime => {
      const time = new InputTime("source", committed);
      const input = {
        topic: "a",
        partition: 0,
        position: 0,
        clock: new PartitionClock({ read: () => undefined, isFetching: false }, time.committed),
        time,
      };
      return new TaskTime(task.processor, [input], []);
    };
    let time = resume();
    task.send("b", "k", "p", 1);
    task.send("a", "k", "x", 5);
    task.send("b", "k", null, deletedAt);
    for (let restarts = 0; restarts < 2; restarts++) {
      task.processor.flush();
      task.processor = task.processorOf(app);
      time = resume(timeMetadataOf(time.report()[0]!, () => 0));
    }
    task.reach(100);
    assert.deepEqual([task.values().length, count], [1, warnings]);
  });
}

test("a lookup without a repartition warns of a delayed record, unless its table has a history", () => {
  const results = [{}, { historyMs: 10 }].map((options) => {
    const app = streams("app");
    app.stream(a).lookup(app.table(b, options)).map(String).to(out);
    let count = 0;
    const task = new Task(app, {
      warn: () => {
        count++;
      },
      dropped: () => {
        count++;
      },
    });
    task.send("b", "k", "p", 1);
    task.send("b", "k", "q", 8);
    task.send("a", "k", "x", 7);
    return `${task.values().join()} ${count}`;
  });
  assert.deepEqual(results, ["x,q 1", "x,p 0"]);
});

for (const [deletedAt, marksRows, expected] of [
  [3, false, { row: "x", warnings: 0 }],
  [8, false, { row: "x", warnings: 1 }],
  [8, true, { row: "null", warnings: 1 }],
] as const) {
  test(`a record at 5 for a row that was ${marksRows ? "marked as " : ""}deleted at ${deletedAt} gives ${expected.warnings} warnings`, () => {
    const app = streams("app");
    const changes = joined(app).map((value) => (value === "gone" && !marksRows ? null : value));
    changes
      .toTable("t")
      .filter((row) => row !== "gone")
      .updates()
      .to(out);
    let warnings = 0;
    const task = new Task(app, {
      dropped: () => {
        warnings++;
      },
    });
    task.send("a", "k", "x", 5);
    task.send("a", "k", "gone", deletedAt);
    task.send("b", "k", "partner", deletedAt);
    task.reach(100);
    assert.deepEqual({ row: task.values().at(-1), warnings }, expected);
  });
}

test("a delayed row of a join of tables counts as reordered, because it is applied in full", () => {
  const app = streams("app");
  app.table(a).join("j", app.table(b)).updates().map(String).to(out);
  const task = new Task(app);
  task.send("b", "k", "p", 9);
  task.send("a", "k", "x", 5);
  assert.deepEqual(task.values(), ["x,p"]);
  assert.partialDeepStrictEqual(task.processor.counters.get("j"), { late: 1, reordered: 1 });
});
