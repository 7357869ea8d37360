import assert from "node:assert/strict";
import { test } from "node:test";
import { resetProgram } from "../../../src/tools/changes/stream-programs/reset-program.ts";
import {
  planStepReset,
  resetSteps,
} from "../../../src/tools/changes/stream-programs/reset-steps.ts";
import { findProgram } from "../../../src/libraries/client/admin/stream-programs/find-programs.ts";
import { streams, type App } from "../../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../../src/libraries/streams/state/memory-folder.ts";
import { commandsOf } from "../../cli/pairs/commands.fixture.ts";
import { numbers } from "../../client/kit-scene.fixture.ts";
import { Features } from "../../console/pairs/features.fixture.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { CLEANING, input, output, rowsIn, Scene } from "./scene.fixture.ts";

const drivers = rowsIn("drivers");
const COMPACT = { "cleanup.policy": "compact" };

/** The value of each record is its time. */
const at = (timestamp: number, key = "k") => ({ key, timestamp, value: timestamp });

function lookingUp(name: string, table: string, orFirstRow?: boolean): App {
  const app = streams(name);
  app
    .stream(input)
    .lookup(app.table(rowsIn(table)), orFirstRow === undefined ? undefined : { orFirstRow })
    .map(([, row]) => row ?? -1)
    .to(output);
  return app;
}

async function compactAway(scene: Scene, name: string, time: number): Promise<void> {
  await scene.compact(name, 86_400_000);
  let timestamp = 500;
  await scene.until("the topic is compacted", async () => {
    await scene.kafka.producer().send(rowsIn(name), at((timestamp += 2), "filler"));
    const records = await scene.kit.broker.topic(name).records();
    return records.every((record) => record.timestamp !== time);
  });
}

async function warningsOf(scene: Scene, app: App): Promise<string> {
  await (await scene.start("a", app)).close();
  return scene.warnings.splice(0).join("\n");
}

for (const [first, found] of [
  [undefined, 2_000],
  [false, -1],
] as const) {
  test(`a program that began with orFirstRow: ${first} keeps its results when it runs without the option`, async () => {
    await using scene = await Scene.open(1);
    await scene.kafka.admin.createTopic({ name: drivers.name, partitions: 1, config: COMPACT });
    for (const [run, orFirstRow] of [first, undefined, undefined].entries()) {
      await scene.kafka.producer().send(drivers, at(2_000, `k${run}`));
      await scene.kafka.producer().send(input, at(1_000, `k${run}`));
      await using _running = await scene.start("a", lookingUp("app", drivers.name, orFirstRow));
      await scene.untilRead();
    }
    assert.deepEqual(
      (await scene.results()).map(({ value }) => value),
      [found, found, found],
    );
  });
}

test("a lookup that is added to an existing table or total counts older records as late", async () => {
  await using scene = await Scene.open(1);
  await scene.kafka.admin.createTopic({ name: drivers.name, partitions: 1 });
  const producer = scene.kafka.producer();
  await producer.sendAll(drivers, [
    at(10),
    at(10, "gone"),
    at(10, "same"),
    at(30),
    { ...at(30, "gone"), value: null },
  ]);
  await producer.sendAll(input, [at(20), at(20, "gone"), at(20, "same"), at(40)]);
  for (const [kind, late] of [
    ["table", 2],
    ["total", 1],
  ] as const) {
    for (const looksUp of [false, true]) {
      const app = streams(kind);
      const table = kind === "table" ? app.table(drivers) : app.stream(drivers).count("n");
      if (looksUp) app.stream(input).lookup(table, { orFirstRow: false });
      await using running = await scene.start(kind, app);
      await scene.until(
        "the input is committed",
        async () =>
          (await scene.kafka.admin.groupOffsets(kind)).filter(({ offset }) => offset >= 4)
            .length === (looksUp ? 2 : 1),
      );
      assert.equal(running.status().figures.late, looksUp ? late : 0, kind);
    }
  }
});

for (const [change, versions, late] of [
  ["replaces another", [["cars"], ["drivers"]], 1],
  ["follows a removed one", [["cars", "drivers"], ["drivers"]], 1],
  ["precedes an existing one", [["cars"], ["drivers", "cars"]], 1],
  ["is added after a version without lookups", [["cars"], [], ["drivers"]], 1],
  ["stays in a table without later changes", [["cars"], ["cars"]], 0],
] as const) {
  test(`a lookup that ${change} counts ${late} of two records as late`, async () => {
    await using scene = await Scene.open(1);
    const producer = scene.kafka.producer();
    for (const name of ["cars", "drivers"])
      await scene.kafka.admin.createTopic({ name, partitions: 1 });
    await producer.send(rowsIn("cars"), at(10));
    await producer.sendAll(drivers, [at(10), at(30)]);
    let written = 3;
    for (const names of versions) {
      const isLast = names === versions.at(-1);
      const app = streams("app");
      const tables = { cars: app.table(rowsIn("cars")), drivers: app.table(drivers) };
      const stream = app.stream(input);
      for (const name of names) stream.lookup(tables[name], { orFirstRow: false });
      // The join keeps both tables in one task in all versions.
      tables.cars.join("both", tables.drivers);
      await producer.sendAll(input, isLast ? [at(20), at(40)] : [at(11), at(11)]);
      await producer.send(drivers, at(30, "other"));
      written += 3;
      await using running = await scene.start("a", app);
      await scene.until("the input is committed", async () => {
        const offsets = await scene.kafka.admin.groupOffsets("app");
        return offsets.reduce((sum, { offset }) => sum + offset, 0) === written;
      });
      assert.equal(running.status().figures.late, isLast ? late : 0);
    }
  });
}

test("a lookup that is added while a join by foreign key lags warns of the rows that the join has skipped", async () => {
  await using scene = await Scene.open(1);
  for (const name of [drivers.name, "cars"])
    await scene.kafka.admin.createTopic({ name, partitions: 1 });
  const producer = scene.kafka.producer();
  const joinIn = (app: App) =>
    app.table(rowsIn("cars")).join("n", app.table(drivers), { by: () => "k" });
  await producer.sendAll(drivers, [at(10), at(30)]);
  const old = streams("app");
  joinIn(old);
  const former = await scene.start("old", old);
  await scene.until("the drivers are committed", async () =>
    (await scene.kafka.admin.groupOffsets("app")).some(({ offset }) => offset === 2),
  );
  await former.close();
  await producer.send(rowsIn("cars"), at(10));
  await producer.sendAll(input, [at(20), at(40)]);
  const app = streams("app");
  app
    .stream(input)
    .lookup(joinIn(app))
    .map(([value]) => value)
    .to(output);
  await using _ = await scene.start("new", app);
  await scene.until(
    "both records are looked up",
    async () => (await scene.kit.broker.topic(output.name).records()).length === 2,
  );
  assert.deepEqual(scene.warnings, ["a record is counted as late"]);
});

test("a global table warns if its topic limits the age or the size of its records", async () => {
  await using scene = await Scene.open(1);
  for (const [name, config, warns] of [
    ["week", { "retention.ms": 604_800_000 }, true],
    ["both", { "cleanup.policy": "compact,delete", "retention.ms": 1_000 }, true],
    ["size", { "retention.ms": -1, "retention.bytes": 1_000_000 }, true],
    ["forever", { "retention.ms": -1 }, false],
    ["compact", COMPACT, false],
  ] as const) {
    await scene.kafka.admin.createTopic({ name, partitions: 1, config });
    const app = streams("app");
    app.globalTable(rowsIn(name));
    assert.equal(/can lose rows to retention/.test(await warningsOf(scene, app)), warns, name);
  }
});

test("a backlog gets each first row once, with a small cache, a kill and a rebalance", async () => {
  await using scene = await Scene.open(3);
  await scene.kafka.admin.createTopic({ name: drivers.name, partitions: 2 });
  const producer = scene.kafka.producer();
  const keys = numbers(300);
  const round = (time: number) => keys.map((key) => at(time + key, `k${key}`));
  const nowMs = Math.floor(scene.kafka.cluster.platform.clock.nowMs()) - 10_000;
  await producer.sendAll(drivers, [...round(nowMs), ...round(nowMs + 1_000)]);
  await producer.sendAll(input, round(1_000));
  const start = (name: string) =>
    scene.start(name, lookingUp("app", drivers.name, true), { cacheBytes: 65_536 });
  (await start("a")).ended.catch(() => undefined);
  await producer.sendAll(input, round(2_000));
  await scene.kill("a");
  await using _b = await start("b");
  await using _c = await start("c");
  await scene.untilRead();
  await producer.sendAll(input, round(3_000));
  await scene.until("all have results", async () => (await scene.results()).length >= 900);
  assert.deepEqual(
    (await scene.results()).map(({ key, value }) => `${key} ${value - nowMs}`).sort(),
    [...keys, ...keys, ...keys].map((key) => `k${key} ${key}`).sort(),
  );
});

test("after a reset, a folder keeps no first row that compaction has removed", async () => {
  await using scene = await Scene.open(1, { settings: CLEANING });
  const { cluster, admin } = scene.kafka;
  await admin.createTopic({ name: drivers.name, partitions: 1, config: COMPACT });
  const folder = new MemoryFolder("one");
  const offsets = [input, drivers].map(({ name }) => ({ topic: name, partition: 0, offset: 0 }));
  await scene.kafka.producer().send(input, at(5));
  for (const time of [10, 20, 30]) {
    await scene.kafka.producer().send(drivers, at(time));
    await compactAway(scene, drivers.name, time - 10);
    const found = (await findProgram(cluster, "app"))!;
    if (time === 20) await resetProgram(cluster, found, offsets);
    if (time === 30)
      await resetSteps(cluster, found, await planStepReset(cluster, found, ["drivers"]), offsets);
    const app = lookingUp("app", drivers.name, true);
    await using _running = await scene.start("a", app, { folder: folder.open() });
    await scene.untilRead();
    assert.equal((await scene.results()).at(-1)?.value, time);
  }
});

test("the status and the metrics count the lookups that have come before their rows", async () => {
  await using features = await Features.start();
  const { cluster, kafka } = features;
  for (const { name } of [input, output, drivers])
    await kafka.admin.createTopic({ name, config: { "retention.ms": -1 } });
  await kafka.producer().send(drivers, at(9_000));
  await kafka.producer().sendAll(input, [at(1), at(2), at(3, "unknown")]);
  await using running = await lookingUp("app", drivers.name, false).start(
    await cluster.connect("a"),
  );
  const console_ = await features.console();
  const hasMetric = async (): Promise<boolean> =>
    (await (await console_.fetch("/metrics")).text()).includes('early_lookups{program="app"} 2\n');
  await eventually(cluster.clock, "the metric has the count", hasMetric, { everyMs: 2_000 });
  assert.partialDeepStrictEqual(running.status().figures, { early: 2, late: 0 });
  assert.match(
    await commandsOf(features).ok("streams describe app -o table"),
    /2 lookups found no row that was old enough[^]*early/i,
  );
});
