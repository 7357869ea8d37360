import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { avro, json, jsonSchema, protobuf, topic } from "../../src/index.ts";
import { liveView, type LiveKey } from "../../src/libraries/live/index.ts";
import { session, streams, tumbling } from "../../src/libraries/streams/index.ts";
import { markedBlock } from "../../scripts/docs/marked-blocks.ts";
import { runWith } from "../client/documented-program.fixture.ts";
import { Scene, START_MS } from "./scene.fixture.ts";

const ID = 9007199254740993n;
const DECIMAL = "0.12345678901234567890123";

test("numbers keep their digits on the page, however the topic is declared", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const doubles = `${0.1 + 0.2},${(0.1).toPrecision(17)},${Math.PI * 1e300}`;
  const value = `{"id":${ID},"list":[-${ID},${DECIMAL},1234567890123.4567,${doubles}],"text":"\\"${ID}"}`;
  await scene.write("t", "object", value);
  await scene.write("t", "integer", `${ID}`);
  await scene.write("t", "decimal", DECIMAL);
  const list = [-ID, DECIMAL, "1234567890123.4567", ...doubles.split(",").map(Number)];
  const rows = { object: { id: ID, list, text: `"${ID}` }, integer: ID, decimal: DECIMAL };
  for (const declared of ["t", topic("t", { value: json() })])
    await scene.shows(scene.page(liveView(scene.kafka, declared).all()), rows);
  assert.deepEqual(scene.warnings, []);
  const typed = topic("t", { value: json<{ id: number }>() });
  const picked = liveView(scene.kafka, typed, { show: ({ value: { id } }) => ({ id }) });
  await scene.shows(scene.page(picked.key("object")), { object: { id: ID } });
  const long = topic("t", { value: json<{ list: number[] }>({ bigint: true }) });
  const moved = liveView(scene.kafka, long, {
    show: ({
      value: {
        list: [, a, b, c, d],
      },
    }) => ({ a, b: [b], sum: c! + d! }),
  });
  const object = { a: DECIMAL, b: ["1234567890123.4567"], sum: 0.1 + 0.2 + 0.1 };
  await scene.shows(scene.page(moved.key("object")), { object });
  const doubled = liveView(scene.kafka, topic("t", { value: json<number>() }), {
    show: ({ value }) => 2 * value,
  });
  await scene.shows(scene.page(doubled.all()), { decimal: 2 * Number(DECIMAL) });
});

test("schemas get exact integers and ordinary decimals, with each JSON codec", async () => {
  await using scene = await Scene.open({ schemaRegistry: true });
  const key = z.coerce.string();
  const value = z
    .object({ user: z.coerce.string(), d: z.number(), large: z.number() })
    .transform(({ user, d, large }) => ({ user, renamed: d, fixed: d.toFixed(2), large }));
  const registry = "http://one";
  const through = (url: string, schema: z.ZodType) =>
    jsonSchema({ registry: url, schema: z.any().pipe(schema) });
  const any = jsonSchema({ registry, schema: "{}" });
  for (const [name, written, read] of [
    ["plain", json(), { key: json(key), value: json(value) }],
    ["registry", any, { key: through("http://two", key), value: through("http://three", value) }],
  ] as const) {
    await scene.create(name);
    for (const id of [ID, ID - 1n]) {
      const user = JSON.rawJSON(`${id}`);
      const fields = { user, d: JSON.rawJSON(DECIMAL), large: JSON.rawJSON("1.0E+20") };
      const declared = topic(name, { key: written, value: written });
      await scene.writer.producer().send(declared, { key: user, value: fields });
    }
    const view = liveView(scene.kafka, topic(name, read), {
      channel: (record) => (record.value as { user: string }).user,
    });
    for (const user of [`${ID}`, `${ID - 1n}`]) {
      const row = { user, renamed: DECIMAL, fixed: "0.12", large: 1e20 };
      await scene.shows(scene.page(view.channel(user)), { [user]: row });
    }
  }
  assert.deepEqual(scene.warnings, []);
});

test("a row is hidden with a warning if its number would be rounded, and a copy gets no foreign digits", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  await scene.write("t", "a", `{"id":${ID},"d":${DECIMAL},"n":1,"near":1.00000000000000000001}`);
  const declared = topic("t", { value: json<{ d: number; n: number }>() });
  const foreign = { ...json(), decode: (bytes: Buffer): unknown => JSON.parse(String(bytes)) };
  for (const view of [
    liveView(scene.kafka, declared, { channel: ({ value }) => value.d }),
    liveView(scene.kafka, topic("t", { value: json(z.object({ id: z.number() })) })),
    liveView(scene.kafka, topic("t", { value: foreign })),
  ]) {
    await view.ready();
    assert.deepEqual([view.status().rows, view.status().badRecords], [0, 1]);
  }
  const copied = liveView(scene.kafka, declared, { show: ({ value }) => [value.n] });
  await scene.shows(scene.page(copied.all()), { a: [1] });
});

test("0, an empty text and NaN from show withhold the row, and are errors", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const flags = [1, 0, -0, 0n, "", NaN];
  for (const index of flags.keys()) await scene.write("t", `${index}`, `${index}`);
  const declared = topic("t", { value: json<number>() });
  const guarded = liveView(scene.kafka, declared, { show: ({ value }) => flags[value] && [1] });
  await scene.shows(scene.page(guarded.all()), { 0: [1] });
  assert.equal(guarded.status().badRecords, flags.length - 1);
  assert.match(scene.warnings.join(), /hides a row.*show has returned 0.*\{ count \}/);
  const bare = liveView(scene.kafka, declared, { show: ({ value }) => value && [1] });
  await scene.shows(scene.page(bare.key("0")), {});
  await scene.shows(scene.page(liveView(scene.kafka, declared).key("0")), { 0: 0 });
});

test("a route that selects a channel gets a warning if no row has one", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  await scene.write("t", "a", "1");
  for (const name of [null, undefined]) {
    const view = liveView(scene.kafka, "t", { channel: () => name });
    await view.ready();
    view.channel("Rome");
    assert.equal(/no row has one/.test(scene.warnings.join()), name === undefined);
  }
});

test("deletions do not stop a load, and a forgotten one brings back no row", async () => {
  await using scene = await Scene.open();
  await scene.create("t", 2);
  await scene.write("t", "moved", "1", { partition: 0, timestamp: START_MS - 1 });
  const running = liveView(scene.kafka, "t", { maxBytes: 2_000 });
  await running.ready();
  for (const key of ["moved", ...Array.from({ length: 20 }, (_, at) => `${at}`)])
    for (const value of ["1", null]) await scene.write("t", key, value, { partition: 1 });
  await scene.write("t", "stays", "1");
  await scene.shows(scene.page(running.all()), { stays: 1 });
  const started = liveView(scene.kafka, "t", { maxBytes: 2_000 });
  await scene.shows(scene.page(started.key("stays")), { stays: 1 });
});

test("each callback gets exact ids, and keys that become one row cause a warning", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const ids = [ID - 1n, ID];
  for (const id of ids) await scene.write("t", `{"t":"a","id":${id}}`, `{"of":{"user":${id}}}`);
  const declared = topic("t", {
    key: json<{ t: string; id: number }>(),
    value: json<{ of: { user: number } }>(),
  });
  const view = liveView(scene.kafka, declared, {
    key: ({ key }) => `${key.t}/${key.id}`,
    channel: ({ value }) => String(value.of.user),
    show: ({ key }) => ({ renamed: key.id }),
  });
  for (const id of ids)
    await scene.shows(scene.page(view.channel(`${id}`)), { [`a/${id}`]: { renamed: id } });
  const merging = liveView(scene.kafka, declared, { key: ({ key }) => key.t });
  await merging.ready();
  assert.deepEqual([view.status().badRecords, merging.status().badRecords], [0, 1]);
  assert.match(scene.warnings.join(), /different keys replace each other/);
});

test("null and false from show hide a row, unless they are its value", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  for (const on of [true, false, null]) await scene.write("t", `${on}`, `{"on":${on}}`);
  await scene.write("t", "bare", "false");
  const declared = topic("t", { value: json<{ on: boolean | null }>() });
  const guarded = liveView(scene.kafka, declared, { show: ({ value }) => value.on && [1] });
  await scene.shows(scene.page(guarded.all()), { true: [1] });
  const same = liveView(scene.kafka, declared, { show: ({ value }) => value });
  await scene.shows(scene.page(same.key("bare")), { bare: false });
  assert.equal(scene.warnings.length, 0);
});

test("bytes reach the page as Base64, and a warning of an outage names no option of the client", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  await scene.write("t", "a", "hi");
  const view = liveView(scene.kafka, topic("t"), { show: ({ value }) => ({ value }) });
  await scene.shows(scene.page(view.all()), { a: { value: "aGk=" } });
  await scene.broker.faults.stop();
  await scene.until("the view warns", () => /cannot read/.test(scene.warnings.join()));
  assert.match(scene.warnings.join(), /cannot read its topic.*"remedy":"Check the brokers/);
});

test("a session that was merged into another one disappears", async () => {
  await using scene = await Scene.open();
  const input = topic("in", { key: "string", value: json() });
  const output = topic("out", { key: "string", value: json() });
  await scene.writer.admin.ensure([input, output]);
  const program = streams("sessions");
  program
    .stream(input)
    .window(session({ gapMs: 10_000, graceMs: 60_000 }))
    .count("visits")
    .updates()
    .to(output, { key: ({ start }, { key }) => [key, start] });
  await program.start(scene.writer);
  const page = scene.page(liveView(scene.kafka, output).all());
  const [start, end] = [START_MS - 16_000, START_MS];
  for (const timestamp of [start, end]) await scene.write("in", "u", "1", { timestamp });
  await scene.until("the page has two sessions", () => page.rows()?.size === 2);
  await scene.write("in", "u", "1", { timestamp: start + 8_000 });
  await scene.shows(page, { [`["u",${start}]`]: { start, end, value: 3 } });
});

test("a value with the fields of a window is an ordinary row", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const free = { start: 10, end: 11, value: null };
  await scene.write("t", "room", JSON.stringify({ start: 12, end: 13, value: "ada" }));
  await scene.write("t", "room", JSON.stringify({ ...free, value: "bob" }));
  await scene.write("t", "free", JSON.stringify(free));
  const page = scene.page(liveView(scene.kafka, "t").all());
  await scene.shows(page, { room: { ...free, value: "bob" }, free });
  assert.deepEqual(scene.warnings, []);
  // This is how a view hides the merged sessions that were stored without a header.
  const sessions = liveView(scene.kafka, topic("t", { value: json<{ value: unknown }>() }), {
    show: ({ value }) => value.value !== null && value,
  });
  await scene.shows(scene.page(sessions.key("free")), {});
});

test("64-bit ids that round to the same number share no row and no channel", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  for (const id of [ID - 1n, ID]) await scene.write("t", `${id}`, `{"user":${id}}`);
  const rounding = topic("t", { key: json<number>(), value: json<{ user: number }>() });
  const byKey = liveView(scene.kafka, rounding);
  await scene.shows(scene.page(byKey.key(ID)), new Map([[ID, { user: ID }]]));
  assert.throws(() => byKey.key(Number(ID)), /may have been rounded/);
  const byChannel = liveView(scene.kafka, rounding, { channel: ({ value }) => value.user });
  for (const id of [ID - 1n, ID])
    await scene.shows(scene.page(byChannel.channel(id)), new Map([[id, { user: id }]]));
  assert.deepEqual(scene.warnings, []);
});

test("a row that cannot be shown replaces the former one, with one warning a minute", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  const circular: unknown[] = [];
  circular.push(circular);
  const unfit = [NaN, circular, () => 1, Symbol("s")];
  const shows = [...unfit.map((one) => () => one), () => Promise.reject(new Error("late"))];
  const view = liveView(scene.kafka, topic("t", { value: json<number>() }), {
    show: ({ value }) => (value < 0 ? value : shows[value]!()),
  });
  const page = scene.page(view.all());
  const values = ["{", "99", ...shows.keys()];
  for (const value of values) {
    await scene.write("t", "a", "-1");
    await scene.shows(page, { a: -1 });
    await scene.write("t", "a", `${value}`);
    await scene.shows(page, {});
  }
  assert.equal(view.status().badRecords, values.length);
  assert.equal(scene.warnings.length, 1);
  assert.match(scene.warnings[0]!, /hides a row.*"offset":1,"reason":"it is not JSON"/);
});

test("a record without a usable key is skipped with a warning, and the option key makes objects usable", async () => {
  await using scene = await Scene.open();
  await scene.create("t");
  for (const key of ['{"id":1}', '{"id":2}', null, "{"]) await scene.write("t", key, "1");
  await scene.write("t", '{"id":2}', null);
  const declared = topic("t", { key: json<{ id: number }>(), value: json() });
  const plain = liveView(scene.kafka, declared);
  await scene.shows(scene.page(plain.all()), {});
  assert.equal(plain.status().badRecords, 5);
  assert.match(scene.warnings.join(), /not an object.*the option key/);
  const chosen = liveView(scene.kafka, declared, { key: ({ key }) => key.id });
  await scene.shows(scene.page(chosen.all()), new Map([[1, 1]]));
  assert.equal(chosen.status().badRecords, 2);
});

test("a route that selects a string among numbers gets no row, and a warning", async () => {
  await using scene = await Scene.open();
  const declared = topic("t", { key: "int64", value: "int32" });
  await (await scene.broker.topic(declared).create()).produce({ key: 7n, value: 8 });
  for (const kind of ["key", "channel"] as const) {
    const view = liveView(scene.kafka, declared, { channel: ({ key }) => key });
    await view.ready();
    await scene.shows(scene.page(view[kind](7)), new Map([[7, 8]]));
    assert.equal(scene.warnings.length, 0);
    await scene.shows(scene.page(view[kind]("7")), {});
    assert.match(scene.warnings.pop()!, /selects no row/);
  }
});

test("mistakes in a view or a selection throw", async () => {
  await using scene = await Scene.open();
  const { kafka } = scene;
  const view = liveView(kafka, "t", { channel: () => "a" });
  for (const name of [undefined, null, NaN, Infinity, ["a"], {}, true] as unknown as LiveKey[]) {
    assert.throws(() => view.key(name), { code: "INVALID_ARGUMENT", statusCode: 400 });
    assert.throws(() => view.channel(name), { code: "INVALID_ARGUMENT", statusCode: 400 });
  }
  assert.throws(
    () => view.key(NaN),
    (error: { getResponse(): Response }) => error.getResponse().status === 400,
    "Hono answers with this response",
  );
  assert.throws(() => liveView(kafka, "t").channel("a"), /has no channels/);
  assert.throws(() => liveView(kafka, topic("t")), /have no codec/);
  assert.throws(() => liveView(kafka, ["t"] as never), /needs one topic/);
  assert.throws(() => liveView(kafka, "t", { keepMS: 1 } as never), /keepMS/);
});

test("a view reads registry codecs, and hides no row while the registry is unavailable", async () => {
  await using scene = await Scene.open({ schemaRegistry: true });
  const fields = [{ name: "id", type: "long" }];
  const codecs = {
    avro: (registry: string) => avro({ registry, schema: { type: "record", name: "A", fields } }),
    protobuf: (registry: string) =>
      protobuf({ registry, schema: 'syntax = "proto3"; message A { int64 id = 1; }' }),
  };
  for (const [name, codec] of Object.entries(codecs)) {
    const declared = (registry: string) =>
      topic(name, { key: avro<string>({ registry, schema: '"string"' }), value: codec(registry) });
    await scene.create(name);
    await scene.writer.producer().send(declared("http://one"), { key: "a", value: { id: ID } });
    await scene.broker.schemaRegistry.stop();
    const view = liveView(scene.kafka, declared("http://two"));
    const page = scene.page(view.key("a"));
    await scene.pause(3_000);
    assert.deepEqual([view.status().state, page.views], ["loading", {}]);
    await scene.broker.schemaRegistry.start();
    await scene.shows(page, { a: { id: name === "avro" ? ID : String(ID) } });
    assert.equal(view.status().badRecords, 0);
  }
});

test("a table and the guide's windows reach the page, and windows that share a key cause a warning", async () => {
  await using scene = await Scene.open();
  const declare = <const N extends string>(name: N) =>
    topic(name, { key: "string", value: json(), config: { "cleanup.policy": "compact" } });
  const orders = topic("orders", { key: "string", value: json() });
  const [totals, ordersPerMinute, shared] = [
    declare("t"),
    declare("orders-per-minute"),
    declare("s"),
  ];
  await scene.writer.admin.ensure([orders, totals, ordersPerMinute, shared]);
  const { kafka } = scene;
  const program = streams("guide");
  const names = { program, orders, topic, json, tumbling, liveView, kafka };
  const minutes = await runWith(names, `${markedBlock("live-windows")}; return minutes;`);
  const other = streams("other");
  const stream = other.stream(orders);
  stream.count("total").to(totals);
  stream
    .window(tumbling({ sizeMs: 60_000, graceMs: 60_000 }))
    .count("minute")
    .updates()
    .to(shared);
  for (const one of [program, other]) await one.start(scene.writer);
  const total = scene.page(liveView(kafka, totals).all());
  const region = scene.page((minutes as ReturnType<typeof liveView>).channel("EU"));
  await liveView(kafka, shared).ready();
  const [early, late] = [START_MS - 120_000, START_MS - 60_000];
  await scene.write("orders", "US", "1", { timestamp: early });
  for (const [index, timestamp] of [early, late, early].entries()) {
    await scene.write("orders", "EU", "1", { timestamp });
    await scene.shows(total, { US: 1, EU: index + 1 });
  }
  await scene.shows(region, {
    [`["EU",${early}]`]: { start: early, end: late, value: 2 },
    [`["EU",${late}]`]: { start: late, end: START_MS, value: 1 },
  });
  await scene.until("the view warns", () => scene.warnings.length > 0);
  assert.equal(scene.warnings.length, 1);
  assert.match(scene.warnings[0]!, /an earlier window.*"topic":"s".*\[key, start\]/);
});
