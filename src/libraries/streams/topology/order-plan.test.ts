import assert from "node:assert/strict";
import { test } from "node:test";
import { planOf } from "../app.ts";
import { streams, tumbling, type App } from "../index.ts";
import { a, aEvents, bEvents, append, b } from "../task/task.fixture.ts";

const rekeyed = (app: App) => app.stream(a).keyBy("by", String);
const windowed = (app: App) => rekeyed(app).window(tumbling({ sizeMs: 10, graceMs: 0 }));
const called = (app: App) => app.stream(aEvents).mapAsync((value) => Promise.resolve(value));
const joined = (app: App) => app.table(a).join("j", app.table(b), { by: String });

/** The kinds of the steps with a sorter, each with the kinds of its sides. */
const rows: [name: string, build: (app: App) => unknown, sorted: string[]][] = [
  [
    "a fold of merged sources",
    (app) => app.stream(a).merge(app.stream(b)).aggregate("s", append),
    [],
  ],
  ["a lookup after mapAsync", (app) => called(app).lookup(app.table(b)), []],
  ["a count", (app) => rekeyed(app).count("s"), []],
  ["a table of closed windows", (app) => windowed(app).count("s").final().toTable("t"), []],
  ["a foreign-key join", joined, []],
  ["a fold after distinct", (app) => rekeyed(app).distinct("d").aggregate("s", append), []],
  [
    "a lookup in a versioned source",
    (app) => rekeyed(app).lookup(app.table(b, { historyMs: 5 })),
    [],
  ],
  ["a window fold", (app) => windowed(app).aggregate("s", append), ["window unordered"]],
  [
    "a table after a sorted fold",
    (app) => rekeyed(app).aggregate("s", append).updates().toTable("t"),
    ["aggregate unordered"],
  ],
  [
    "a count whose updates are deduplicated",
    (app) => rekeyed(app).count("s").updates().distinct("d"),
    ["aggregate unordered"],
  ],
  [
    "a merge with mapAsync",
    (app) => called(app).merge(app.stream(bEvents)).toTable("t"),
    ["table unordered"],
  ],
  [
    "a lookup after distinct",
    (app) => rekeyed(app).distinct("d").lookup(app.table(b).map(String)),
    ["lookup ordered,table"],
  ],
  [
    "a lookup in a repartitioned versioned table",
    (app) => app.stream(a).lookup(app.table(b, { historyMs: 5, repartition: true })),
    ["lookup ordered,versioned", "table unordered"],
  ],
  [
    "a lookup in a foreign-key join",
    (app) => app.stream(a).lookup(joined(app)),
    ["foreignKeyJoin table,unordered", "lookup ordered,table", "subscriptions table,unordered"],
  ],
];

for (const [name, build, sorted] of rows) {
  test(`${name} has ${sorted.length} sorters`, () => {
    const app = streams("app");
    build(app);
    const found = planOf(app)
      .stages.flatMap(({ steps }) => steps)
      .flatMap(({ kind, order: { sorter } }) =>
        sorter ? `${kind} ${sorter.sides.map((side) => side.kind).join()}` : [],
      );
    assert.deepEqual(found.sort(), sorted);
  });
}

test("the stores of sorters keep their names, because running programs have records in them", () => {
  const app = streams("app");
  app.stream(b).lookup(rekeyed(app).toTable("t"));
  assert.deepEqual(
    app.describe().steps.flatMap(({ stores }) => stores),
    ["t", "t-order-ub7bh7", "t-lookup-142puwc"],
  );
});

test("a lookup that waits because of idleMs does not rename the store of another lookup", () => {
  const [plain, waiting] = [{}, { idleMs: 1 }].map((options) => {
    const app = streams("app", options);
    const table = app.table(b);
    app
      .stream(a)
      .window(tumbling({ sizeMs: 10, graceMs: 0 }))
      .count("w")
      .final()
      .lookup(table);
    rekeyed(app).lookup(table);
    return app.describe().steps.flatMap(({ kind, stores }) => (kind === "lookup" ? stores : []));
  });
  assert.equal(new Set(waiting).size, 2);
  assert.deepEqual(waiting!.slice(1), plain);
});
