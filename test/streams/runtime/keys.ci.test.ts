import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { findProgram } from "../../../src/libraries/client/admin/stream-programs/find-programs.ts";
import { resetProgram } from "../../../src/tools/changes/stream-programs/reset-program.ts";
import { avro, json, protobuf, topic } from "../../../src/libraries/client/index.ts";
import {
  streams,
  type App,
  type Queryable,
  type Running,
} from "../../../src/libraries/streams/index.ts";
import { numbers } from "../../client/kit-scene.fixture.ts";
import { deployWithoutMoves, input, output, rowsIn, Scene } from "./scene.fixture.ts";

const registry = "http://registry.invalid";
const IDS = numbers(8);

/** A topic whose key schema has its own namespace, and further properties in each version. */
function captured(name: string, version: string | undefined) {
  const fields = [{ name: "id", type: "int" }];
  const schema = version && { type: "record", name: "Key", namespace: name, fields, version };
  return topic(name, {
    key: avro<{ id: number }>({ registry, schema }),
    value: json<number>(),
    tombstones: true,
  });
}

async function openShop(partitions: number): Promise<Scene> {
  const scene = await Scene.open(1, { schemaRegistry: true });
  for (const name of ["customers", "profiles"])
    await scene.kafka.admin.createTopic({ name, partitions });
  return scene;
}

async function write(
  scene: Scene,
  name: string,
  version: string,
  ids: number[],
  value?: null,
): Promise<void> {
  await scene.kit.broker.clock.advance(10);
  const records = ids.map((id) => ({ key: { id }, value: value === null ? null : id }));
  await scene.kafka.producer().sendAll(captured(name, version), records);
}

/** Waits until `all` and `get` find exactly these keys. */
async function untilKeys(
  scene: Scene,
  running: Running,
  table: Queryable<{ id: number }, unknown>,
  ids: number[],
): Promise<void> {
  await scene.until("the table has its keys", async () => {
    const found: number[] = [];
    for await (const { key } of running.all(table)) found.push(key.id);
    assert.deepEqual(
      found.sort((a, b) => a - b),
      ids,
    );
    return true;
  });
  for (const id of IDS)
    assert.equal((await running.get(table, { id })) !== undefined, ids.includes(id));
}

async function stopAndReset(scene: Scene, app: App, partitions: number): Promise<void> {
  const ended = scene.start("wrong", app).then((running) => running.ended);
  await assert.rejects(ended, {
    code: "WRONG_PARTITION",
    remedy: /repartition: true.*streams reset app/,
  });
  await scene.kit.broker.clock.advance(5_000);
  const program = (await findProgram(scene.kafka.cluster, "app"))!;
  const offsets = program.sources.flatMap((topic) =>
    numbers(partitions).map((partition) => ({ topic, partition, offset: 0 })),
  );
  await resetProgram(scene.kafka.cluster, program, offsets);
}

function joining() {
  const app = streams("app");
  const source = captured("customers", "of the reader");
  const customers = app.table(source);
  const profiles = app.table(captured("profiles", undefined));
  const global = app.globalTable(source);
  const joins = [
    profiles.join("by-key", customers),
    profiles.join("foreign", customers, { by: (id) => ({ id }) }),
  ];
  return { app, global, tables: [customers, global, ...joins] };
}

for (const partitions of [1, 2]) {
  test(`Avro keys of other namespaces and versions meet, in ${partitions} partitions`, async () => {
    await using scene = await openShop(partitions);
    await write(scene, "profiles", "1", IDS);
    await write(scene, "customers", "1", IDS);
    await write(scene, "customers", "2", IDS.slice(0, 5), null);
    const { app, global, tables } = joining();
    await using running = await scene.start("right", app);
    for (const table of tables) await untilKeys(scene, running, table, [5, 6, 7]);

    const watch = running.watch(global);
    for (const id of [5, 6, 7])
      assert.deepEqual((await watch.next()).value, { key: { id }, value: id });
    await write(scene, "customers", "2", [6]);
    assert.deepEqual((await watch.next()).value, { key: { id: 6 }, value: 6 });
    await watch.return?.();
    await write(scene, "customers", "2", [7], null);
    for (const table of tables) await untilKeys(scene, running, table, [5, 6]);
    const versions = await scene.kit.broker.schemaRegistry.fetch(
      "/subjects/customers-key/versions",
    );
    assert.deepEqual(await versions.json(), [1, 2], "the program must not register its schema");
  });
}

for (const isUpgraded of [false, true]) {
  test(`a new schema id in a large table ${isUpgraded ? "that is read directly stops the program until a reset" : "finds its rows"}`, async () => {
    await using scene = await openShop(2);
    await write(
      scene,
      "customers",
      "1",
      numbers(104).map((id) => id % IDS.length),
    );
    const app = streams("app");
    const table = app.table(captured("customers", undefined));
    if (isUpgraded) await deployWithoutMoves(scene.kafka, app);
    const first = await scene.start("first", app);
    await untilKeys(scene, first, table, IDS);
    await first.close();
    await write(scene, "customers", "2", IDS.slice(0, 5), null);
    if (isUpgraded) await stopAndReset(scene, app, 2);
    await untilKeys(scene, await scene.start("again", app), table, [5, 6, 7]);
  });
}

for (const isEstablished of [true, false]) {
  test(`new keys meet the Avro keys of ${isEstablished ? "an established" : "an empty"} table`, async () => {
    await using scene = await openShop(3);
    await write(scene, "profiles", "1", IDS);
    if (isEstablished) await write(scene, "customers", "1", numbers(100));
    const app = streams("app");
    const source = captured("customers", "of the reader");
    const joined = app
      .stream(captured("profiles", undefined))
      .keyBy("by-customer", (id) => ({ id }), { key: source.key })
      .toTable("moved")
      .join("joined", app.table(source));
    if (isEstablished) await deployWithoutMoves(scene.kafka, app);
    await using running = await scene.start("first", app);
    await write(scene, "customers", "1", IDS);
    await untilKeys(scene, running, joined, IDS);
  });
}

test("a query finds keys whose schema id is an old one, or is in a header", async () => {
  await using scene = await openShop(3);
  await write(
    scene,
    "customers",
    "1",
    numbers(104).map((id) => id % IDS.length),
  );
  const headers = { __key_schema_id: Buffer.of(0, 0, 0, 0, 1) };
  await scene.kafka.producer().sendAll(
    "profiles",
    IDS.map((id) => ({ key: Buffer.of(2 * id), value: `${id}`, headers })),
  );
  const app = streams("app");
  const tables = [
    app.table(captured("customers", undefined)),
    app.table(captured("profiles", undefined), { repartition: true }),
  ];
  await deployWithoutMoves(scene.kafka, app);
  await using running = await scene.start("first", app);
  await write(scene, "customers", "2", [100], null);
  for (const table of tables) await untilKeys(scene, running, table, IDS);
});

test("keys that differ by a microsecond stay apart although their Dates are equal", async () => {
  await using scene = await Scene.open(1, { schemaRegistry: true });
  const schema = { type: "long", logicalType: "timestamp-micros" };
  const readings = topic(input.name, {
    key: avro({ registry, schema, dates: true }),
    value: json<number>(),
  });
  await scene.kafka.producer().sendAll(
    readings,
    [5_000, 5_001, 5_002, 5_001].map((key) => ({ key, value: key })),
  );
  const app = streams("app");
  app
    .stream(readings)
    .repartition("moved")
    .count("counts")
    .updates()
    .map(Number)
    .to(output, { key: (_count, { key }) => `${Number(key)}` });
  await scene.start("first", app);
  await scene.until("all records are counted", async () => (await scene.results()).length === 4);
  assert.deepEqual(
    await scene.results(),
    [1, 1, 1, 2].map((value) => ({ key: "5", value })),
  );
});

test("a lookup across two partitioners finds every row", async () => {
  await using scene = await Scene.open(2);
  const rows = rowsIn("rows");
  await scene.kafka.admin.createTopic({ name: rows.name, partitions: 2 });
  const records = IDS.map((id) => ({ key: `k${id}`, value: id }));
  await scene.kafka.producer().sendAll(rows, records);
  await scene.kit.broker.clock.advance(10);
  await scene.kafka.producer().sendAll(
    input,
    records.map((record) => ({ ...record, partition: crc32(record.key) % 2 })),
  );
  const app = streams("app");
  app
    .stream(input)
    .lookup(app.table(rows))
    .map(([, row]) => row ?? -1)
    .to(output);
  await scene.start("first", app);
  await scene.until(
    "each record has a result",
    async () => (await scene.results()).length >= IDS.length,
  );
  assert.deepEqual(
    (await scene.results()).sort((a, b) => a.value - b.value),
    records,
  );
});

function withProtobufKey<K = object>(name: string, messages?: string) {
  const schema = messages && `syntax = "proto3"; ${messages}`;
  return topic(name, { key: protobuf<K>({ registry, schema }), value: json<number>() });
}

test("Protobuf keys with one message name meet by the names of their fields", async () => {
  await using scene = await openShop(1);
  const nested = (fields: string): string => `message K { P p = 1; } message P { ${fields} }`;
  const customers = withProtobufKey("customers", nested("int32 a = 1; int32 b = 2;"));
  const profiles = withProtobufKey("profiles", nested("int32 b = 1; int32 a = 2;"));
  const records = [1, 2].map((a) => ({ key: { p: { a, b: 3 - a } }, value: a }));
  for (const source of [customers, profiles]) await scene.kafka.producer().sendAll(source, records);
  const app = streams("app");
  app
    .stream(profiles)
    .lookup(app.table(customers))
    .map(([, row]) => row ?? 0)
    .to(output, { key: () => "" });
  await scene.start("a", app);
  await scene.until("both are looked up", async () => (await scene.results()).length === 2);
  assert.deepEqual(
    (await scene.results()).map(({ value }) => value),
    [1, 2],
  );
});

test("a new field of a Protobuf key gives a warning, and its schema makes the keys equal", async () => {
  const versions = ["", "string shop = 2;"].map((added) => `message K { int32 id = 1; ${added} }`);
  for (const schema of [undefined, versions[1]]) {
    await using scene = await openShop(1);
    const app = streams("app");
    app
      .stream(withProtobufKey("customers", schema))
      .repartition("by")
      .count("n")
      .updates()
      .map(Number)
      .to(output, { key: () => "" });
    for (const [index, version] of versions.entries()) {
      await scene.kafka
        .producer()
        .send(withProtobufKey("customers", version), { key: { id: 1 }, value: 1 });
      const running = await scene.start("a", app);
      await scene.until("it is counted", async () => (await scene.results()).length > index);
      await running.close();
    }
    assert.deepEqual(
      [(await scene.results())[1]?.value, scene.warnings],
      schema === undefined ? [1, ["keys with different fields are never equal"]] : [2, []],
    );
  }
});

test("a query of a repartitioned table may leave out the default fields of its key", async () => {
  await using scene = await openShop(2);
  const written = withProtobufKey("customers", "message K { int32 id = 1; string shop = 2; }");
  await scene.kafka.producer().sendAll(
    written,
    [0, 1, 2].map((id) => ({ key: { id }, value: id })),
  );
  const app = streams("app");
  const table = app.table(withProtobufKey<{ id: number }>("customers"), { repartition: true });
  await using running = await scene.start("a", app);
  await untilKeys(scene, running, table, [0, 1, 2]);
});

test("rows that librdkafka has placed meet the keys of another client without a reset", async () => {
  await using scene = await Scene.open(3);
  const rows = rowsIn("rows");
  await scene.kafka.admin.createTopic({ name: rows.name, partitions: 3 });
  const app = streams("app");
  const tables = [app.table(rows), app.stream(input).count("n")];
  const send = async (value: number, place: (key: string) => object): Promise<void> => {
    const records = IDS.map((id) => ({ key: `k${id}`, value, ...place(`k${id}`) }));
    for (const source of [rows, input]) await scene.kafka.producer().sendAll(source, records);
  };
  await send(1, (key) => ({ partition: crc32(key) % 3 }));
  const first = await scene.start("first", app);
  await scene.untilRead();
  await first.close();
  await send(2, () => ({}));
  await using running = await scene.start("again", app);
  await scene.until("each key has one row", async () => {
    for (const table of tables)
      for (const id of IDS) assert.equal(await running.get(table, `k${id}`), 2);
    return true;
  });
});

test("JSON keys of two encodings share a row, and reach a sink with the bytes of the first", async () => {
  await using scene = await Scene.open(2);
  const key = json();
  const app = streams("app");
  app
    .stream(topic(input.name, { key, value: "json" }))
    .count("n")
    .to(topic(output.name, { key, value: "json", tombstones: true }));
  const keys = ['{"z": 1, "a": 2}', '{"a":2,"z":1}'];
  await scene.start("first", app);
  for (const [at, text] of keys.entries()) {
    await scene.kafka.producer().send(input, { key: text, value: 1 });
    await scene.until("it is counted", async () => (await scene.results()).length > at);
  }
  assert.deepEqual(
    await scene.results(),
    [1, 2].map((value) => ({ key: keys[0], value })),
  );
});
