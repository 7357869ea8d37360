import assert from "node:assert/strict";
import { test } from "node:test";
import { json } from "../../client/topics/codec.ts";
import { topic } from "../../client/topics/topic.ts";
import { planOf, streams } from "../app.ts";
import { a, aEvents, bEvents, append, b, out, text } from "../task/task.fixture.ts";
import type { Sources, Stream } from "./api.ts";
import { queryPlanOf } from "./compile.ts";
import type { Plan } from "./plan.ts";
import { hopping, session, sliding } from "./windows.ts";

type Build = (app: Sources) => unknown;
const near = { beforeMs: 1, afterMs: 2, graceMs: 3 };
const gaps = session({ gapMs: 5, graceMs: 1 });
const byJson = topic("j", { ...text, key: json<string>() });

function compiled(build: Build): Plan {
  const app = streams("app");
  build(app);
  return planOf(app);
}

/** Manifests store these names and formats, so a change makes running programs refuse to start. */
const formats: [Build, ...string[]][] = [
  [
    (app) => app.table(a, { historyMs: 1 }),
    "a table 0 value=string,versioned=true",
    "a-history table 8 value=string,versioned=true",
  ],
  [(app) => app.table(a, { value: json() }), "a table 0 value=json"],
  [(app) => app.stream(a).distinct("s"), "s distinct any value=plain,input=string"],
  [
    (app) => app.stream(a).process("s", { state: json(), onRecord() {} }),
    "s process any value=json,input=string",
    "s-wall-timers process 1 value=json,input=string",
  ],
  [
    (app) => app.stream(a).window(gaps).count("s"),
    "s window 16 window=session,gapMs=5,value=count",
  ],
  [
    (app) =>
      app
        .stream(a)
        .window(sliding({ sizeMs: 5, graceMs: 1 }))
        .aggregate("s", append),
    "s window 12 window=sliding,sizeMs=5,value=plain",
  ],
  [
    (app) =>
      app
        .stream(a)
        .window(hopping({ sizeMs: 1, everyMs: 1, graceMs: 1 }))
        .count("s"),
    "s window 12 window=hopping,sizeMs=1,everyMs=1,value=count",
  ],
  [
    (app) => app.stream(a).join("s", app.stream(b).storedAs(json()), near),
    "s streamJoin 13 type=inner,beforeMs=1,afterMs=2,left=string,right=json",
  ],
  [
    (app) => app.stream(aEvents).merge(app.stream(bEvents).storedAs(json())).toTable("s"),
    "s table 0 value=plain",
  ],
  [
    (app) => app.table(a).storedAs(json()).updates({ name: "s", holdMs: 1 }),
    "a table 0 value=string",
    "s hold 12 holds=updates,value=json",
  ],
  [
    (app) => app.stream(a).lookup(app.table(b, { historyMs: 2 }), { name: "s", graceMs: 1 }),
    "b table 0 value=string,versioned=true",
    "b-history table 8 value=string,versioned=true",
    "s hold 12 holds=records,value=string",
  ],
  [
    (app) => app.table(a).join("s", app.table(b), { by: String }),
    "a table 0 value=string",
    "s foreignKeyJoin 0 type=inner,value=[string, string]",
    "b table 0 value=string",
    "s-subscriptions subscriptions any ",
    "s-requests value=raw",
    "s-subscriptions value=[raw, string]",
  ],
  [
    (app) => app.table(a).regroup("s", String, { ...append, remove: String }),
    "a table 0 value=string",
    "s regroup 0 value=plain",
    "s-changes value=[string, string]",
  ],
  [
    (app) => app.table(a, { repartition: true, value: json(), historyMs: 1 }),
    "a table 0 value=json,versioned=true",
    "a-history table 8 value=json,versioned=true",
    "a-keys value=json",
  ],
  [
    (app) => app.stream(byJson).repartition("r").count("s"),
    "s aggregate 0 key=json,value=count",
    "r key=json,canonicalKeys=true,value=string",
  ],
  [
    (app) => app.stream(byJson).repartition("r").merge(app.stream(byJson)).count("s"),
    "s aggregate 0 key=json,value=count",
    "r key=json,value=string",
  ],
  ...(["bytes", "int32", "int64", "float64", "uuid"] as const).map((value): [Build, string] => [
    (app) => app.table(topic("a", { key: "string", value })),
    `a table 0 value=${value}`,
  ]),
];

test("stores and repartition topics keep their names and formats", () => {
  const show = (format: object): string =>
    Object.entries(format)
      .map((entry) => entry.join("="))
      .filter((entry) => entry !== "key=string")
      .join();
  for (const [build, ...expected] of formats) {
    const { stages, repartitions } = compiled(build);
    const stores = stages
      .flatMap((stage) => stage.stores)
      .map(({ name, kind, slotBytes, format }) => `${name} ${kind} ${slotBytes} ${show(format)}`);
    assert.deepEqual(
      [...stores, ...repartitions.map(({ name, format }) => `${name} ${show(format)}`)],
      expected,
    );
  }
});

test("an input is a table if it is stored or looked up, and moves time if a timed step follows", () => {
  const cases: [Build, string][] = [
    [(app) => app.stream(a).count("n"), "a"],
    [(app) => app.stream(a).distinct("d"), "a time"],
    [(app) => app.table(a, { historyMs: 1 }), "a table"],
    [(app) => app.table(a).updates().distinct("d"), "a table time"],
    [(app) => app.stream(a).lookup(app.stream(b).count("n")).distinct("d"), "a time,b table"],
    [(app) => app.stream(a).repartition("r").distinct("d"), "a time,app-r-repartition time"],
    [(app) => [app.stream(b), app.stream(a)], "a,b"],
  ];
  for (const [build, expected] of cases) {
    const inputs = compiled(build).stages.flatMap((stage) => stage.inputs);
    assert.equal(
      inputs
        .map(
          ({ topic, isTable, movesTime }) =>
            `${topic}${isTable ? " table" : ""}${movesTime ? " time" : ""}`,
        )
        .join(),
      expected,
    );
  }
});

test("a description links the steps across stages, and a global table needs no partitioning", () => {
  const plan = compiled((app) => {
    const stream = app.stream(a).flatMap((value) => [value]);
    stream.merge(stream).lookup(app.globalTable(b), { by: String }).map(String).to(out);
  });
  const { steps } = plan.description;
  assert.deepEqual(
    steps.map(({ id, inputs }) => `${inputs.join()}>${id}`),
    [
      ">source:0",
      "source:0>flatMap:1",
      "flatMap:1,flatMap:1>merge:2",
      ">source:3",
      "source:3>global-b",
      "merge:2,global-b>lookup:5",
      "lookup:5>map:6",
      "map:6>sink:7",
    ],
  );
  assert.deepEqual(steps.slice(3, 5), [
    {
      id: "source:3",
      kind: "source",
      stage: "global-b",
      inputs: [],
      topic: "b",
      stores: [],
      settings: {},
    },
    {
      id: "global-b",
      kind: "globalTable",
      name: "global-b",
      stage: "global-b",
      inputs: ["source:3"],
      stores: ["global-b"],
      settings: { value: "string" },
    },
  ]);
  assert.deepEqual(
    [plan.keyGroups, plan.sinks, plan.globals[0]?.stores[0]?.changelog],
    [[], [out], undefined],
  );
});

test("only a table of the program can be queried, and only repartitioned keys are canonical", () => {
  const app = streams("app");
  const tables = [
    app.table(byJson),
    app.globalTable(byJson),
    app.stream(byJson).repartition("r").count("n"),
  ];
  assert.deepEqual(
    tables.map((table) => queryPlanOf(planOf(app), table).hasCanonicalKeys),
    [false, false, true],
  );
  assert.deepEqual(planOf(app).copartitions, []);
  for (const other of [{}, streams("other").table(a)])
    assert.throws(() => queryPlanOf(planOf(app), other), {
      message: /not a table of the program/,
      remedy: /count/,
    });
});

test("a lookup knows whether its table gets records only as time passes", () => {
  const cases: [(app: Sources) => Stream<string | null, unknown>, delaysRows: boolean][] = [
    [(app) => app.stream(a).distinct("d"), false],
    [(app) => app.stream(a).join("j", app.stream(a), near), false],
    [(app) => app.stream(a).leftJoin("j", app.stream(a), near), true],
    [(app) => app.stream(a).process("p", { onRecord() {} }), false],
    [(app) => app.stream(a).process("p", { onRecord() {}, onTimer() {} }), true],
    [(app) => app.stream(a).window(gaps).count("n").final(), true],
    [(app) => app.table(a).updates({ name: "h", holdMs: 1 }), true],
  ];
  const order = (build: Build) => compiled(build).stages[0]!.steps.at(-1)!.order;
  for (const [stream, delaysRows] of cases) {
    const plain = order((app) => app.stream(b).lookup(stream(app).toTable("t")));
    const exact = order((app) => app.stream(b).lookup(stream(app).toTable("t"), { inOrder: true }));
    const reverse = order((app) => stream(app).lookup(app.table(b)));
    assert.deepEqual(
      [plain.hasDelayedTable, exact.hasDelayedTable, reverse.hasDelayedTable],
      [delaysRows, false, false],
    );
    assert.deepEqual(
      exact.sorter?.sides.map(({ isAwaited }) => isAwaited),
      [false, delaysRows],
    );
  }
});

test("adding a lookup renames the sorter of another only if both have the same table and sources", () => {
  const store = (other?: readonly [stream: typeof a | typeof b, table: 0 | 1]) =>
    compiled((app) => {
      const tables = [app.table(b), app.table(out)] as const;
      app.stream(a).lookup(tables[0], { inOrder: true });
      if (other) app.stream(other[0]).lookup(tables[other[1]], { inOrder: true });
    }).description.steps.find(({ kind }) => kind === "lookup")?.stores[0];
  assert.deepEqual([store([a, 1]), store([b, 0])], [store(), store()]);
  assert.notEqual(store([a, 0]), store());
});
