import assert from "node:assert/strict";
import { test } from "node:test";
import { json } from "../../../src/libraries/client/index.ts";
import {
  streams,
  tumbling,
  type App,
  type Running,
  type Stream,
  type StreamsOptions,
} from "../../../src/libraries/streams/index.ts";
import { numbers } from "../../client/kit-scene.fixture.ts";
import { input, numbersIn, output, rolesOf, Scene } from "./scene.fixture.ts";

const second = tumbling({ sizeMs: 1_000, graceMs: 0 });

/** Final counts for each second, without grace, behind a stage with state and two repartitions. */
function twoRepartitions(options?: StreamsOptions): App {
  const app = streams("app", options);
  const source = app.stream(input);
  source.count("seen");
  source
    .keyBy("first", (value) => `a${value % 11}`)
    .keyBy("second", (value) => `b${value % 5}`)
    .window(second)
    .count("counts")
    .final()
    .map(({ value }) => value)
    .to(output);
  return app;
}

/** Writes 100 records a second in one transaction, most of them to partition 0, and one that closes the last window. */
async function writeSeconds(scene: Scene, from: number, to: number): Promise<void> {
  const records = numbers((to - from) * 100 + 1).map((value) => ({
    key: "k",
    value,
    timestamp: from * 1_000 + value * 10,
    partition: Math.max(0, (value % 9) - 6),
  }));
  await scene.kafka.transaction("writer", (transaction) => transaction.sendAll(input, records));
}

async function untilTotal(
  scene: Scene,
  total: number,
  instances: readonly Running[],
): Promise<void> {
  await scene.until("the closed windows have all records", async () => {
    assert.equal(
      (await scene.results()).reduce((sum, { value }) => sum + value, 0),
      total,
    );
    return true;
  });
  for (const running of instances) assert.equal(running.status().figures.late, 0);
}

test("a backlog loses nothing behind two repartitions, also while a sender is dead and then restored", async () => {
  await using scene = await Scene.open(3);
  await writeSeconds(scene, 0, 20);
  const all = await Promise.all(
    ["a", "b", "c"].map((name) => scene.start(name, twoRepartitions())),
  );
  await untilTotal(scene, 2_000, all);
  await scene.until("each has a task of each stage", () =>
    all.every((one) => rolesOf(one).join() === "active,active,active"),
  );
  // No restore of the first stage ends while this transaction is open.
  const open = await scene.kafka.transactionalProducer("open").begin();
  await open.sendAll(
    "app-seen-changelog",
    numbers(3).map((partition) => ({ key: "k", value: null, partition })),
  );
  await scene.kill("c");
  await writeSeconds(scene, 20, 40);
  await scene.until(
    "only the sender is still being restored",
    () =>
      all
        .flatMap(rolesOf)
        .filter((role) => role !== "active")
        .join() === "restoring",
  );
  await scene.kit.pause(2_000);
  await open.abort();
  await untilTotal(scene, 4_001, all);

  await scene.untilRead();
  await Promise.all(all.map((one) => one.close()));
  assert.deepEqual(await scene.kit.broker.topic("app-first-repartition").records(), []);
});

test("idleMs closes the last window behind repartitions, but not before the backlog is read", async () => {
  await using scene = await Scene.open(4);
  await writeSeconds(scene, 0, 3);
  scene.faults.answer("Fetch", "KAFKA_STORAGE_ERROR", { client: "a", times: 3 });
  await untilTotal(scene, 301, [await scene.start("a", twoRepartitions({ idleMs: 100 }))]);
});

test("a source that cannot be fetched is not idle", async () => {
  await using scene = await Scene.open(3);
  const running = await scene.start("a", twoRepartitions({ idleMs: 2_000 }));
  scene.faults.answer("Fetch", "KAFKA_STORAGE_ERROR", { client: "a", times: Infinity });
  await scene.kit.pause(500);
  await writeSeconds(scene, 0, 1);
  await scene.kit.pause(4_000);
  scene.faults.heal();
  await untilTotal(scene, 101, [running]);
});

test("a busy source is not idle if its time reaches a window, even if it also feeds a table", async () => {
  const other = numbersIn("other");
  const shapes: Record<string, (app: App) => Stream<string | null, number>> = {
    "a stream beside a table": (app) => {
      app.stream(other).lookup(app.table(input));
      return app.stream(input);
    },
    "a stream that is counted for a lookup": (app) => {
      app.stream(other).lookup(app.stream(input).count("counts"));
      return app.stream(input).keyBy("by", String);
    },
    "the changes of a joined table": (app) =>
      app
        .table(input)
        .leftJoin("joined", app.table(other))
        .updates()
        .map(() => 1),
  };
  for (const [shape, streamOf] of Object.entries(shapes)) {
    await using scene = await Scene.open(1);
    await scene.kafka.admin.createTopic({ name: other.name, partitions: 1 });
    const app = streams("app", { idleMs: 3_000 });
    streamOf(app)
      .window(second)
      .count("windows")
      .final()
      .map(({ value }) => value)
      .to(output);
    const running = await scene.start("a", app);
    for (const timestamp of numbers(10)) {
      await scene.kafka.producer().send(input, { key: "k", value: 1, timestamp });
      await scene.kit.pause(1_000);
    }
    await scene.until("the window closes", async () => (await scene.results()).length > 0);
    const counts = (await scene.results()).map(({ value }) => value);
    assert.deepEqual([counts, running.status().figures.late], [[10], 0], shape);
  }
});

test("a busy table that is only looked up does not keep the windows of a quiet stream open", async () => {
  const prices = numbersIn("prices");
  for (const options of [{}, { historyMs: 60_000 }]) {
    await using scene = await Scene.open(1);
    await scene.kafka.admin.createTopic({ name: prices.name, partitions: 1 });
    const app = streams("app", { idleMs: 3_000 });
    app
      .stream(input)
      .lookup(app.table(prices, options))
      .window(second)
      .count("windows")
      .final()
      .map(({ value }) => value)
      .to(output);
    await scene.start("a", app);
    await scene.kafka.producer().send(input, { key: "k", value: 1 });
    await scene.until("the window closes", async () => {
      await scene.kafka.producer().send(prices, { key: "k", value: 1 });
      return (await scene.results()).length > 0;
    });
  }
});

test("behind a repartition with one sender, a record is late as it is without the repartition", async () => {
  await using scene = await Scene.open(1);
  await scene.kafka.producer().sendAll(
    input,
    [0, 1_000, 1].map((timestamp) => ({ key: "k", value: 0, timestamp })),
  );
  const running = await scene.start("a", twoRepartitions());
  await scene.until("a record is late", () => running.status().figures.late === 1);
});

test("a task takes records by time, tables first, and waits for those behind an open transaction", async () => {
  await using scene = await Scene.open(1);
  const prices = numbersIn("prices");
  await scene.kafka.admin.createTopic({ name: prices.name, partitions: 1 });
  const app = streams("app");
  app
    .stream(input)
    .lookup(app.table(prices), { orFirstRow: false })
    .map(([, price]) => price ?? -1)
    .to(output);
  await scene.start("a", app);
  const open = await scene.kafka.transactionalProducer("open").begin();
  await open.send(prices, { key: "k", value: 99, timestamp: 0 });
  const at = (...times: number[]) =>
    times.map((timestamp) => ({ key: "k", value: timestamp, timestamp }));
  await scene.kafka.producer().sendAll(prices, at(10, 20, 30));
  await scene.kafka.producer().sendAll(input, at(5, 10, 25, 35));
  await scene.kit.pause(1_000);
  await open.abort();
  await scene.untilRead();
  assert.deepEqual(
    (await scene.results()).map(({ value }) => value),
    [-1, 10, 20, 30],
  );
});

test("a timer of the wall clock fires once, on the instance that has its task by then", async () => {
  await using scene = await Scene.open(1);
  const app = streams("app");
  app
    .stream(input)
    .process("timers", {
      state: json<number>(),
      emits: json<number>(),
      onRecord(_value, cell) {
        cell.wakeAt(cell.time + 3_000, "wall");
      },
      onTimer(cell) {
        cell.emit(1);
      },
    })
    .to(output);
  const first = await scene.start("a", app);
  await scene.feed();
  await scene.untilRead();
  await first.close();
  assert.deepEqual(await scene.results(), []);
  await scene.start("b", app);
  await scene.untilCounted();
});
