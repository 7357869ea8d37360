import assert from "node:assert/strict";
import { test } from "node:test";
import { topic } from "../../client/topics/topic.ts";
import { murmur2OfText } from "../../../common/core/murmur2.ts";
import { hopping, streams, testStreams, tumbling, type App, type Stream } from "../index.ts";
import { memoryTaskState } from "../state/memory-task-state.ts";
import {
  a,
  bEvents,
  append,
  b,
  out,
  records,
  show,
  Task,
  text,
  written,
} from "../task/task.fixture.ts";
import { createOperators } from "../task/create-operators.ts";
import { JobRunner } from "../task/job-runner.ts";
import { withMoves } from "../topology/moved-sources.ts";
import { Item } from "./item.ts";
import { Sorter } from "./sorter.ts";
import { UNKNOWN_BOUNDS } from "./stream-time.ts";

const c = topic("c", text);
const SEEDS = [0, 1];
/** The value `7>k2` refers to the key `k2`. */
const reference = (value: string | null): string => value?.split(">")[1] ?? "none";
const rekeyed = (app: App) => app.stream(a).keyBy("by", reference);
const joined = (app: App) => app.table(a).join("j", app.table(b), { by: reference });
const short = tumbling({ sizeMs: 100, graceMs: 0 });
const members = { ...append, remove: (all: string, value: string) => all.replace(value, "") };

const programs: Record<string, (app: App) => Stream<string | null, unknown>> = {
  toTable: (app) => rekeyed(app).toTable("t").updates(),
  "a fold after two repartitions": (app) =>
    rekeyed(app)
      .keyBy("all", () => "all")
      .aggregate("t", append)
      .updates(),
  "a window fold": (app) => rekeyed(app).window(short).aggregate("t", append).final(),
  "a fold of a source and a repartition": (app) =>
    rekeyed(app).merge(app.stream(b)).aggregate("t", append).updates(),
  "a window of a source and a repartition": (app) =>
    rekeyed(app).merge(app.stream(b)).window(short).count("t").final(),
  "a fold of timers": (app) =>
    rekeyed(app)
      .process<never, string>("p", {
        onRecord: (_value, cell) => cell.wakeAt(cell.time + 25),
        onTimer: (cell) => cell.emit(`${cell.time} `),
      })
      .keyBy("all", () => "all")
      .aggregate("t", append)
      .updates(),
  "a lookup after a repartition": (app) =>
    rekeyed(app).lookup(
      app.table(b).filter((value) => reference(value) !== "k0"),
      { orFirstRow: false },
    ),
  "a lookup after records have waited in one step and then in mapAsync": (app) =>
    rekeyed(app)
      .distinct("d")
      .mapAsync(async (value) => value)
      .lookup(app.table(b), { orFirstRow: false }),
  "a window after records have waited in one step and then in mapAsync": (app) =>
    rekeyed(app)
      .distinct("d")
      .mapAsync(async (value) => value)
      .window(short)
      .count("t")
      .final(),
  "a lookup in a repartitioned table": (app) => app.stream(c).lookup(rekeyed(app).toTable("t")),
  "a lookup in a count of its own source": (app) => app.stream(a).lookup(rekeyed(app).count("t")),
  "a lookup in a foreign-key join": (app) => app.stream(c).lookup(joined(app)),
  "a lookup in a join of tables": (app) =>
    app.stream(c).lookup(rekeyed(app).toTable("t").leftJoin("j", app.table(b))),
  "a lookup in a regrouped table": (app) =>
    app.stream(c).lookup(app.table(a).regroup("t", reference, members)),
  "a lookup in a repartitioned versioned table": (app) =>
    app.stream(c).lookup(app.table(b, { historyMs: 20, repartition: true }), {
      orFirstRow: false,
      name: "g",
      graceMs: 5,
      keepRows: true,
    }),
};

/** The results of each key. Without `backlog`, each record has had all its effects before the next. */
async function resultsOf(
  program: (typeof programs)[string],
  options: { partitions: number; seed: number; backlog: boolean },
) {
  const app = streams("app");
  program(app).map(show).to(out);
  const { partitions, seed } = options;
  const run = testStreams(app, { partitions, seed });
  const sources = [a, b, c].filter(({ name }) =>
    app.describe().steps.some((step) => step.topic === name),
  );
  const write = async (): Promise<void> => {
    for (let index = 0; index < 40; index++) {
      const below = (bound: number) => (murmur2OfText(`${seed} ${index} ${bound}`) >>> 0) % bound;
      const value = below(11) === 0 ? null : `${index}>k${below(4)}`;
      await run.send(sources[below(sources.length)]!, {
        key: `k${below(5)}`,
        value,
        timestamp: index * 10,
      });
    }
  };
  await (options.backlog ? run.backlog(write) : write());
  await run.advanceStreamTime(1_000);
  assert.deepEqual(
    run.dropped.filter(({ kind }) => kind !== "skipped"),
    [],
  );
  const results = (await run.read(out)).map(({ key, value }) => ({ key, value }));
  return Object.groupBy(results, ({ key }) => String(key));
}

for (const [name, program] of Object.entries(programs)) {
  test(`${name} gives the same results from a backlog in any number of partitions`, async () => {
    for (const seed of SEEDS) {
      const live = await resultsOf(program, { partitions: 1, seed, backlog: false });
      assert.notEqual(Object.keys(live).length, 0);
      for (const partitions of [1, 3])
        assert.deepEqual(await resultsOf(program, { partitions, seed, backlog: true }), live);
    }
  });
}

for (const seed of [0, 1, 2]) {
  test(`a join sees each version of a row whose changes lie in two partitions (seed ${seed})`, async () => {
    const app = streams("app");
    const versions = app.table(a, { historyMs: 1_000, repartition: true });
    app
      .stream(c)
      .lookup(versions.leftJoin("j", app.table(b)))
      .map(([, row]) => row?.[0] ?? "none")
      .to(out);
    const run = testStreams(app, { partitions: 2, seed });
    const values = Array.from({ length: 12 }, (_, index) => `v${index}`);
    await run.backlog(async () => {
      for (const [index, value] of values.entries()) {
        await run.send(a, { key: "k", value, timestamp: 10 * index, partition: index % 2 });
        await run.send(c, { key: "k", value: "x", timestamp: 10 * index + 5 });
      }
    });
    assert.deepEqual(
      (await run.read(out)).map(({ value }) => value),
      values,
    );
  });
}

for (const kind of ["versioned table", "view of a versioned table"]) {
  test(`the updates of a ${kind} have each version of a row whose changes lie in two partitions`, async () => {
    const values = Array.from({ length: 12 }, (_, index) => `v${index}`);
    for (const seed of SEEDS) {
      const app = streams("app");
      const table = app.table(a, { historyMs: 1_000, repartition: true });
      (kind === "versioned table" ? table : table.filter(Boolean).map(String)).updates().to(out);
      const run = testStreams(app, { partitions: 2, seed });
      await run.backlog(async () => {
        for (const [index, value] of values.entries())
          await run.send(a, { key: "k", value, timestamp: 10 * index, partition: index % 2 });
      });
      assert.deepEqual(
        (await run.read(out)).map(({ value }) => value),
        values,
      );
    }
  });
}

test("open windows in a quiet partition do not keep closed ones from a fold", async () => {
  const app = streams("app");
  const windows = hopping({ sizeMs: 20, everyMs: 10, graceMs: 0 });
  const starts = app
    .stream(a)
    .window(windows)
    .count("w")
    .final()
    .map(({ start }) => `${start} `);
  const table = starts.keyBy("all", () => "all").aggregate("t", append);
  const run = testStreams(app, { partitions: 2 });
  await run.send(a, { key: "quiet", value: "x", timestamp: 1, partition: 0 });
  await run.send(a, ...records("x@115 y@120").map((record) => ({ ...record, partition: 1 })));
  assert.equal(await run.get(table, "all"), "100 ");
});

test("a lookup in an empty table keeps the order, keys and headers of its stream", async () => {
  const app = streams("app");
  app
    .stream(c)
    .lookup(rekeyed(app).toTable("t"))
    .map(([value]) => value)
    .to(out);
  const run = testStreams(app);
  const sent = [
    ["z", 5],
    [null, 5],
    ["", 5],
    ["z", 2],
  ] as const;
  await run.backlog(() =>
    run.send(
      c,
      ...sent.map(([key, timestamp]) => ({ key, timestamp, value: "x", headers: { h: "1" } })),
    ),
  );
  assert.deepEqual(
    (await run.read(out)).map(({ key, timestamp, headers }) => [key, timestamp, headers.text("h")]),
    sent.map((record) => [...record, "1"]),
  );
});

test("toTable after a repartition keeps the newest record, and reports an older one", async () => {
  const app = streams("app");
  rekeyed(app).toTable("t").to(out);
  const run = testStreams(app);
  await run.send(a, ...records("x@5 y@5 old@4"));
  assert.deepEqual(
    [await written(run), run.dropped.map(({ kind }) => kind)],
    [["x", "y"], ["late"]],
  );
});

test("the changes of a table keep their order across repartitions if their times do not", async () => {
  const app = streams("app");
  const changes = app.table(a).updates().repartition("first").repartition("second");
  changes.toTable("t").updates().to(out);
  const run = testStreams(app, { partitions: 2 });
  await run.backlog(() => run.send(a, ...records("x@10 y@5 z@7")));
  assert.deepEqual(
    (await run.read(out)).map(({ value, headers }) => [value, headers.size]),
    [
      ["x", 0],
      ["y", 0],
      ["z", 0],
    ],
  );
});

test("a value that needs a codec does not wait, and is reported with the remedy", async () => {
  const errors = {
    name: "error",
    encode: ({ message }: Error) => Buffer.from(message),
    decode: (bytes: Buffer) => new Error(`${bytes.toString()}`),
  };
  for (const hasCodec of [false, true]) {
    const app = streams("app");
    const values = rekeyed(app).map((value) => new Error(value));
    (hasCodec ? values.storedAs(errors) : values)
      .aggregate("t", { start: () => "", add: (all, { message }) => all + message })
      .to(out);
    const run = testStreams(app, { partitions: 2 });
    await run.send(a, ...records("x@1 y@2"));
    assert.deepEqual(await written(run), ["x", "xy"]);
    assert.equal(
      run.dropped.some(({ reason }) => reason.includes("storedAs")),
      !hasCodec,
    );
  }
});

test("waiting records survive a restart, and leave below the limit or up to the drained time", () => {
  const app = streams("app");
  app.stream(a).merge(app.stream(b).keyBy("by", String)).aggregate("t", append).updates().to(out);
  const task = new Task(app);
  const allow = (bounds: object): string[] => {
    task.processor.setTime("app-by-repartition", { ...UNKNOWN_BOUNDS, ...bounds });
    task.processor.run();
    return task.values();
  };
  allow({});
  task.send("a", "k", "z", 9);
  task.send("a", "k", "x", 5);
  assert.deepEqual(allow({ limit: 5 }), []);
  task.processor = task.processorOf(app);
  allow({});
  assert.deepEqual(task.processor.awaitedTime, { limit: -1, drained: 9 });
  task.send("a", "k", "y", 5);
  assert.deepEqual(allow({ limit: 6, drained: 8 }), ["x", "xy"]);
  assert.deepEqual(allow({ drained: 9 }), ["xyz"]);
  assert.equal(task.processor.awaitedTime, undefined);
});

test("a record overtakes only later ones, also if they are due and have not left yet", () => {
  for (const [time, order] of [
    [4, "nxy"],
    [5, "xny"],
    [6, "xyn"],
    [7, "xyn"],
  ] as const) {
    const app = streams("app");
    const seen: unknown[] = [];
    const add = (_: number, value: unknown): number => seen.push(value);
    app
      .stream(a)
      .merge(app.stream(b).keyBy("by", String))
      .aggregate("t", { start: () => 0, add });
    // A processor releases due records before it reads another one, so the test drives the sorter.
    const options = new Task(app).optionsOf(app);
    const runner = new JobRunner(options);
    const [sorter] = [...createOperators(runner, options.stage.steps).values()].flatMap(
      ({ sorting }) => sorting,
    );
    assert.ok(sorter instanceof Sorter);
    const receive = (value: string, at: number) =>
      sorter.receive(new Item("k", "k", value, at, undefined), 0);
    Object.assign(sorter.bounds, UNKNOWN_BOUNDS);
    receive("x", 5);
    receive("y", 6);
    sorter.bounds.drained = 9;
    receive("n", time);
    for (let row = sorter.firstDue(); row !== undefined; row = sorter.firstDue())
      runner.run(sorter.take(row)!);
    assert.equal(seen.join(""), order);
  }
});

test("a lookup waits for a table that follows mapAsync", async () => {
  const app = streams("app");
  const table = app
    .stream(bEvents)
    .mapAsync((value) => Promise.resolve(value))
    .toTable("t");
  app.stream(a).lookup(table).map(show).to(out);
  const task = new Task(app);
  task.send("b", "k", "row", 1);
  task.send("a", "k", "x", 1);
  await task.turn();
  assert.deepEqual(task.values(), ['["x","row"]']);
});

test("the dead letter of a record that has waited has the bytes of its source", async () => {
  const app = streams("app", { onError: { deadLetter: out.name } });
  const sorted = app
    .stream(c)
    .map((value) => value.length)
    .lookup(rekeyed(app).toTable("t"));
  sorted.distinct("seen", { withinMs: 5 }).map(([length]) => assert.equal(length, 1));
  const run = testStreams(app);
  await run.send(c, ...records("x@1 bäd@10"));
  assert.deepEqual(await written(run), ["bäd"]);
});

test("a lookup sees each change of a row that more than a page of rows refer to", async () => {
  const app = streams("app");
  app
    .stream(c)
    .lookup(joined(app))
    .map(([, row]) => row?.[1] ?? null)
    .to(out);
  const run = testStreams(app);
  const keys = [...Array.from({ length: 130 }, (_, index) => `${index}`), "k"];
  await run.backlog(async () => {
    await run.send(a, ...keys.map((key) => ({ key, value: ">k", timestamp: 1 })));
    await run.send(b, ...records("p@10 q@20"));
    await run.send(c, ...records("x@9 y@10 z@20"));
  });
  assert.deepEqual(await written(run), [null, "p", "q"]);
});

for (const changes of [
  ">k2@10 >k1@5",
  "unrelated@10 >k1@5",
  ">k0@10 >k1@9000000000",
  ">k0@9000000000 >k1@5",
]) {
  test(`a sorted foreign-key join ends with the last of the changes ${changes}`, async () => {
    const app = streams("app");
    const table = app.table(a).join("j", app.table(b), { by: (value) => value.split(">")[1] });
    app.stream(c).lookup(table);
    const run = testStreams(app, { partitions: 3, startMs: 100 });
    await run.backlog(async () => {
      await run.send(b, { key: "k1", value: "row", timestamp: 1 });
      await run.send(a, ...records(changes));
    });
    assert.deepEqual(await run.get(table, "k"), [">k1", "row"]);
  });
}

test("a record that need not wait is not stored", () => {
  const app = streams("app");
  app.stream(a).lookup(app.table(b), { inOrder: true }).map(show).to(out);
  const task = new Task(app);
  task.send("a", "k", "x", 1);
  assert.deepEqual([task.values(), task.state.hasChanges], [['["x",null]'], false]);
});

test("a change with an older time does not overtake a waiting change of its row", () => {
  const app = streams("app");
  const pairs = app.table(a).leftJoin("j", app.stream(bEvents).repartition("r").toTable("t"));
  pairs
    .updates()
    .map((pair) => String(pair?.[0]))
    .aggregate("s", append)
    .to(out);
  const task = new Task(app);
  task.processor.setTime("a", UNKNOWN_BOUNDS);
  task.send("a", "k", "x", 30);
  task.send("a", "k", "y", 10);
  task.reach(50);
  assert.deepEqual(task.values(), ["xy"]);
});

for (const partitions of [1, 3]) {
  test(`the expiry of a table's history holds back no result of a lookup in ${partitions} partitions`, async () => {
    for (const repartition of [false, true]) {
      for (const seed of [0, 1, 2, 3]) {
        const app = streams("app");
        app
          .stream(c)
          .repartition("r")
          .lookup(app.table(b, { historyMs: 5, repartition }))
          .map(([value, row]) => `${value} ${row}`)
          .keyBy("all", () => "all")
          .toTable("t")
          .updates()
          .to(out);
        const run = testStreams(app, { partitions, seed });
        await run.backlog(async () => {
          for (const row of records("old@0 valid@10 later@60")) await run.send(b, row);
          for (const record of records("x@40 y@50")) await run.send(c, record);
        });
        assert.deepEqual(await written(run), ["x valid", "y valid"], show({ repartition, seed }));
      }
    }
  });
}

test("a timer's result finds the row of its time among any number of waiting changes", () => {
  const app = streams("app");
  app.stream(b).keyBy("by", String).lookup(app.table(a));
  const task = new Task(app);
  task.processor.setTime("app-by-repartition", UNKNOWN_BOUNDS);
  task.processor.run();
  for (let time = 1; time <= 200; time++)
    for (const key of ["k", "other"]) task.send("a", key, `${key}${time}`, time);
  task.values();
  const options = task.optionsOf(app);
  const [sorter] = [
    ...createOperators(new JobRunner(options), options.stage.steps).values(),
  ].flatMap(({ sorting }) => sorting);
  assert.ok(sorter instanceof Sorter);
  for (let time = 1; time <= 200; time++) {
    task.scannedRows = 0;
    assert.equal(sorter.firstChange("k", 1, time)?.value, time < 200 ? `k${time}` : undefined);
    assert.ok(task.scannedRows <= 11);
  }
});

test("a sorter that inOrder no longer needs lets no record wait, whatever its input can still deliver", () => {
  const app = streams("app");
  const seen: unknown[] = [];
  app
    .stream(a)
    .leftJoin("j", app.stream(b), { beforeMs: 0, afterMs: 100, graceMs: 0 })
    .aggregate("t", { start: () => 0, add: (_: number, value) => seen.push(value) });
  const options = new Task(app).optionsOf(app);
  const plan = withMoves(options.plan, [], {
    inOrder: false,
    exactUpdates: true,
    keepsSorters: true,
  });
  const stage = plan.stages[0]!;
  const state = memoryTaskState(stage.stores.map(({ name, slotBytes }) => ({ name, slotBytes })));
  const operators = createOperators(new JobRunner({ ...options, plan, stage, state }), stage.steps);
  const [sorter] = [...operators.values()].flatMap(({ sorting }) => sorting);
  assert.ok(sorter instanceof Sorter);
  Object.assign(sorter.bounds, UNKNOWN_BOUNDS);
  sorter.receive(new Item("k", "k", ["x", "y"], 5, undefined), 0);
  assert.deepEqual(seen, [["x", "y"]]);
});
