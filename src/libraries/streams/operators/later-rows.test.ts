import assert from "node:assert/strict";
import { test } from "node:test";
import { json, topic } from "../../client/index.ts";
import { murmur2OfText } from "../../../common/core/murmur2.ts";
import { streams, testStreams, type App, type Stream } from "../index.ts";

interface Event {
  readonly key: string;
  readonly timestamp: number;
  readonly value: number | null;
}

const drivers = topic("drivers", { key: "string", value: json<number>(), tombstones: true });
const trips = topic("trips", { key: "string", value: json<number>() });
const out = topic("out", { key: "string", value: json<[number, number | null]>() });
const history = { historyMs: 50 };
const isEven = (row: number): boolean => row % 2 === 0;
const rekeyed = (app: App) => app.stream(trips).keyBy("by", (_, { key }) => key);

type Shape = (
  app: App,
  options: { orFirstRow: boolean },
) => Stream<string | null, [number, number | undefined]>;

const shapes = {
  "a table": (app, options) => app.stream(trips).lookup(app.table(drivers), options),
  "a table after keyBy": (app, options) => rekeyed(app).lookup(app.table(drivers), options),
  "a table by a field": (app, options) =>
    app.stream(trips).lookup(app.table(drivers), { ...options, by: (_, { key }) => key }),
  "a table with times in its values": (app, options) =>
    app.stream(trips).lookup(app.table(drivers, { time: Number }), options),
  "a repartitioned table": (app, options) =>
    app.stream(trips).lookup(app.table(drivers, { repartition: true }), options),
  "a versioned table": (app, options) =>
    app.stream(trips).lookup(app.table(drivers, history), options),
  "a versioned table after keyBy": (app, options) =>
    rekeyed(app).lookup(app.table(drivers, history), options),
  "a versioned table with a grace period": (app, options) =>
    app
      .stream(trips)
      .lookup(app.table(drivers, history), { ...options, name: "g", graceMs: 5, keepRows: true }),
  "a filtered table": (app, options) =>
    app.stream(trips).lookup(app.table(drivers).filter(isEven), options),
  "a filtered table after keyBy": (app, options) =>
    rekeyed(app).lookup(app.table(drivers).filter(isEven), options),
  "a filtered versioned table after keyBy": (app, options) =>
    rekeyed(app).lookup(app.table(drivers, history).filter(isEven), options),
} satisfies Record<string, Shape>;

/** The value of each record is its time. */
const at = (timestamp: number, key = "k") => ({ key, timestamp, value: timestamp });
const tombstoneAt = (timestamp: number, key = "k"): Event => ({ key, timestamp, value: null });

function open(shape: Shape, orFirstRow: boolean, options?: Parameters<typeof testStreams>[1]) {
  const app = streams("app");
  shape(app, { orFirstRow })
    .map(([trip, row]): [number, number | null] => [trip, row ?? null])
    .to(out);
  const run = testStreams(app, options);
  return {
    run,
    backlog: (rows: readonly Event[], records: readonly ReturnType<typeof at>[]) =>
      run.backlog(async () => {
        for (const row of rows) await run.send(drivers, row);
        for (const record of records) await run.send(trips, record);
      }),
    async found(): Promise<(number | null)[]> {
      await run.advanceStreamTime(10_000);
      const pairs = (await run.read(out)).map(({ value }) => value);
      return pairs.sort(([a], [b]) => a - b).map(([, row]) => row);
    },
  };
}

function expected(rows: readonly Event[], { key, timestamp }: Event, orFirstRow: boolean) {
  const own = rows.filter((row) => row.key === key);
  const first = orFirstRow ? own.find(({ value }) => value !== null) : undefined;
  const row = (own.findLast((old) => old.timestamp <= timestamp) ?? first)?.value ?? null;
  return { row, isEarly: row === null && own.some((later) => later.timestamp > timestamp) };
}

for (const [name, shape] of Object.entries(shapes)) {
  test(`a lookup in ${name} gets the first row if it asks for it, and is counted otherwise`, async () => {
    for (const [seed, partitions] of [2, { trips: 3, drivers: 2 }].entries()) {
      const below = (bound: number, index: number): number =>
        (murmur2OfText(`${name} ${seed} ${bound} ${index}`) >>> 0) % bound;
      const rows = Array.from({ length: 16 }, (_, index) =>
        (below(4, index) === 0 ? tombstoneAt : at)(100 + 15 * index, `k${below(5, index)}`),
      );
      const records = Array.from({ length: 36 }, (_, index) =>
        at(10 + 10 * index, `k${below(6, index)}`),
      );
      for (const orFirstRow of [true, false]) {
        const program = open(shape, orFirstRow, { partitions, seed });
        await program.backlog(rows, records);
        const results = records.map((record) => expected(rows, record, orFirstRow));
        const isFiltered = name.includes("filtered");
        assert.deepEqual(
          await program.found(),
          results.map(({ row }) => (isFiltered && !isEven(row ?? 0) ? null : row)),
        );
        assert.deepEqual(program.run.dropped, []);
        if (!isFiltered)
          assert.equal(program.run.earlyLookups, results.filter(({ isEarly }) => isEarly).length);
      }
    }
  });

  test(`a record that arrives after all rows of ${name} gets the first one, also after a restart`, async () => {
    const program = open(shape, true);
    await program.run.send(drivers, at(100), at(200), at(300, "gone"), tombstoneAt(900, "gone"));
    await program.run.restart();
    await program.run.send(trips, at(10), at(20, "gone"), at(950), at(960, "gone"));
    assert.deepEqual([await program.found(), program.run.dropped], [[100, 300, 200, null], []]);
  });

  if (name.includes("filtered")) {
    test(`a row that ${name} hides is not counted as too new`, async () => {
      const program = open(shape, false, { partitions: 2 });
      await program.backlog([at(1), at(31), at(40, "new")], [at(10), at(20, "new")]);
      assert.deepEqual([await program.found(), program.run.earlyLookups], [[null, null], 1]);
    });
  }
}

test("a key whose rows lie behind a newer row of the topic gets its first row, unless it is deleted", async () => {
  const program = open(shapes["a table"], true);
  await program.backlog(
    [at(900, "other"), at(10), at(20), at(10, "gone"), tombstoneAt(20, "gone")],
    [at(30), at(40, "gone")],
  );
  assert.deepEqual(await program.found(), [10, null]);
});

test("the first row of a versioned table is the one with the smallest time", async () => {
  const program = open(shapes["a versioned table"], true);
  await program.backlog([at(120), at(100)], [at(10)]);
  assert.deepEqual(await program.found(), [100]);
});

test("a version that has left the history is not replaced by the first row", async () => {
  const program = open(shapes["a versioned table"], true);
  await program.run.send(drivers, at(100), at(200), at(300), at(900));
  await program.run.send(trips, at(250));
  assert.deepEqual([await program.found(), program.run.dropped.length], [[null], 1]);
});

test("a tombstone whose timestamp is far from the times in the values keeps its row deleted", async () => {
  const program = open(shapes["a table with times in its values"], true);
  await program.run.send(drivers, at(100), tombstoneAt(9_000));
  await program.run.send(trips, at(50), at(200));
  assert.deepEqual(await program.found(), [100, null]);
});

test("the first row is found under any encoding of its key", async () => {
  const options = { key: json<{ a: number; b: number }>(), value: "string" } as const;
  const app = streams("app");
  const table = app.table(topic("rows", options)).map((row) => `${row}!`);
  app
    .stream(topic("records", options))
    .lookup(table, { orFirstRow: true })
    .map(([, row]) => String(row))
    .to(topic("out", options));
  const run = testStreams(app);
  await run.backlog(async () => {
    await run.send("rows", { key: '{"b": 2, "a": 1}', value: "row", timestamp: 9 });
    await run.send("records", { key: '{"a":1,"b":2}', value: "x", timestamp: 1 });
  });
  assert.equal(String((await run.read("out"))[0]?.value), "row!");
});

test("an aggregate that has no row yet is not counted", async () => {
  const program = open((app) => app.stream(trips).lookup(app.stream(drivers).count("n")), false);
  await program.backlog([at(100)], [at(10)]);
  assert.deepEqual([await program.found(), program.run.earlyLookups], [[null], 0]);
});

test("orFirstRow is refused for the tables whose first rows cannot be read ahead", () => {
  const app = streams("app");
  const [stream, table, options] = [app.stream(trips), app.table(drivers), { orFirstRow: true }];
  const refusal = { code: "INVALID_TOPOLOGY", message: /orFirstRow/, remedy: /app\.table/ };
  const joined = table.join("j", app.table(trips)).map(([left]) => left);
  for (const computed of [stream.count("n"), stream.toTable("t"), joined])
    assert.throws(() => stream.lookup(computed, options), refusal);
  // @ts-expect-error A global table has no such option.
  assert.throws(() => stream.lookup(app.globalTable(drivers), options), refusal);
});

test("the advice for a late lookup in a global table keeps its row", async () => {
  const global = open((app) => app.stream(trips).lookup(app.globalTable(drivers)), false);
  const advised = open(shapes["a versioned table"], true);
  for (const program of [global, advised]) {
    await program.backlog([at(100)], [at(10)]);
    assert.deepEqual(await program.found(), [100]);
  }
  assert.match(global.run.dropped[0]!.reason, /app.table with a historyMs/);
});

test("a lookup accepts empty options, and names a misspelt one", () => {
  const app = streams("app");
  const [stream, table] = [app.stream(trips), app.table(drivers)];
  stream.lookup(table, {} as never);
  assert.throws(() => stream.lookup(table, { orFirstrow: true } as never), /orFirstrow/);
  assert.throws(() => stream.lookup(table, { graceMs: 1 } as never), /name is missing/);
});
