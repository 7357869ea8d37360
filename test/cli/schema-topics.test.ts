/** Copying records that have schemas, a registry that is away, and the topic of the registry. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { Features, ORDER, ORDER_2, REGISTRY } from "../console/pairs/features.fixture.ts";
import { commandsOf } from "./pairs/commands.fixture.ts";

test("consume | produce copies every byte, and never turns a record with a schema into plain JSON", async () => {
  await using features = await Features.start({ schemas: true });
  const first = await features.register("orders-value", ORDER);
  const second = await features.register("orders-value", ORDER_2);
  const originals = [
    first.encode({ id: 9_007_199_254_740_993n }),
    second.encode({ id: 2, note: "é" }),
  ];
  await features.write(originals);
  const { run, ok } = commandsOf(features, { schemas: true });
  await ok("topic create plain same other download edited");
  const valuesOf = async (topic: string) =>
    (await features.records(topic)).map(({ value }) => value);
  const lines = await ok("consume orders -e");
  assert.match(
    lines,
    /"valueSchema":\{"format":"AVRO","id":1,"subject":"orders-value","version":1\}/,
  );
  await features.register("same-value", ORDER);
  await features.register("same-value", ORDER_2);
  for (const topic of ["plain", "same"]) await ok(`produce ${topic} -f ndjson`, lines);
  const download = join(features.cluster.folder, "orders.ndjson");
  writeFileSync(
    download,
    await (await features.console()).text("/api/topics/orders/messages.ndjson"),
  );
  await commandsOf(features).ok(`replay --from-file ${download} download`);
  for (const topic of ["plain", "same", "download"])
    assert.deepEqual(await valuesOf(topic), originals, topic);

  const other = await features.register("other-value", { ...ORDER_2, name: "Copy" });
  await ok("produce other -f ndjson", lines);
  assert.deepEqual((await valuesOf("other"))[1], other.encode({ id: 2, note: "é" }));

  const edited = lines.split("\n")[1]!.replace('"note":"é"', '"note":"x"');
  assert.match(
    (await run("produce edited -f ndjson", edited)).stderr,
    /it was changed, and this command has no schema/,
  );
  await ok(`produce edited -f ndjson --value-schema ${second.id}`, edited);
  await ok("produce edited -f ndjson --encode value=json", edited);
  assert.deepEqual(await valuesOf("edited"), [
    second.encode({ id: 2, note: "x" }),
    Buffer.from('{"id":2,"note":"x"}'),
  ]);
});

test("--key-is and templates know keys and values with a schema", async () => {
  await using features = await Features.start({ schemas: true });
  await features.register("orders-key", '"string"');
  await features.register("orders-value", ORDER);
  const { ok } = commandsOf(features, { schemas: true });
  await ok("produce orders -K :", 'ada:{"id":1}\nbob:{"id":2}\n');
  assert.equal(
    await ok("consume orders -e --key-is bob -t %v/%{valueSchema}"),
    '{"id":2}/Avro v1\n',
  );
});

test("with a registry, text is printed as without one, and other bytes have the reason", async () => {
  await using features = await Features.start({ schemas: true });
  const { encode } = await features.register("orders-value", ORDER);
  const [withRegistry, without] = [commandsOf(features, { schemas: true }), commandsOf(features)];
  await features.write(["", '\ufeff"é"\n', '{"id":1}'].map((text) => Buffer.from(text)));
  for (const format of ["ndjson", "json", "csv", "raw", "wide"]) {
    const line = `consume orders -e -o ${format}`;
    assert.equal(await withRegistry.ok(line), await without.ok(line));
  }
  // No number of unknown ids keeps a later schema from being looked up.
  const unknown = Array.from({ length: 30 }, (_, n) => Buffer.of(0, 0, 0, 1, n, 2));
  await features.write([Buffer.of(0xff), Buffer.of(0xfe), ...unknown, encode({ id: 1 })]);
  const line = "consume orders -e --from 3";
  const errors = await withRegistry.field(line, "valueError");
  for (const [index, error] of errors.slice(0, -1).entries())
    assert.match(
      String(error),
      index < 2 ? /does not begin with a schema id/ : new RegExp(`${254 + index}`),
    );
  assert.deepEqual((await withRegistry.field(line, "value")).at(-1), { id: 1 });
});

test("a registry that is away is said; nothing is written, and no filter misses a record", async () => {
  await using features = await Features.start({ schemas: true });
  const { encode } = await features.register("orders-value", ORDER);
  await features.write([encode({ id: 1 }), encode({ id: 2 })]);
  const { run } = commandsOf(features, { schemas: true });
  // Another server answers 404, which does not mean that the topic has no schema.
  assert.match(
    (await run(`produce orders {"id":3} --registry ${REGISTRY}/elsewhere`)).stderr,
    /nothing was written/,
  );
  await features.stopRegistry();
  assert.match(
    (await run('produce orders {"id":3}')).stderr,
    /nothing was written, because the schema registry does not respond/,
  );
  assert.equal((await features.records()).length, 2);
  const shown = await run("consume orders -e");
  assert.match(shown.stderr, /^warning: records are shown as bytes, because [^\n]*\n$/);
  assert.match(shown.stdout, /valueBase64/);
  for (const flags of ["--grep id", "-o raw", "-t %v", "-o csv -g export"]) {
    const { code, stderr } = await run(`consume orders -e ${flags}`);
    assert.equal(code, 1, flags);
    assert.match(stderr, /a record cannot be decoded, because/);
  }
  assert.deepEqual(await features.kafka.admin.groupOffsets("export"), []);
});

test("schema show prints version and id into a pipe, and the schema alone with -o raw", async () => {
  await using features = await Features.start({ schemas: true });
  await features.register("orders-value", ORDER);
  const { ok, field } = commandsOf(features, { schemas: true });
  assert.deepEqual(JSON.parse(await ok("schema show orders-value -o raw")), ORDER);
  assert.deepEqual(await field("schema show orders-value", "version"), [1]);
});

test("patterns take internal topics only if asked, and changes say what they destroy", async () => {
  await using features = await Features.start({ schemas: true });
  await features.register("orders-value", ORDER);
  await features.write(["one"]);
  const { run, ok, field } = commandsOf(features);
  assert.deepEqual(await field("consume -r .* -g all -e", "topic"), ["orders"]);
  assert.deepEqual(await field("consume -r .* -e", "topic"), ["orders"]);
  assert.deepEqual(await field("topic list .*", "topic"), ["orders"]);
  assert.deepEqual(await field("topic list _s.*", "internal"), [true]);
  for (const verb of ["delete", "empty", "alter -p 2"]) {
    assert.deepEqual(await field(`topic ${verb} --regex .* --dry-run`, "name"), ["orders"], verb);
  }
  assert.match((await run("topic delete --regex _.* --yes")).stderr, /add --internal/);
  assert.ok(
    (await field("topic delete --regex .* --internal --dry-run", "name")).includes(
      "__consumer_offsets",
    ),
  );
  for (const line of ["topic empty _schemas", "record delete _schemas --before latest"]) {
    const { code, stderr } = await run(line);
    assert.equal(code, 1, line);
    assert.match(stderr, /cannot be deleted.*_schemas holds all schemas/s, line);
  }
  for (const line of [
    "topic delete _schemas",
    "topic alter _schemas -p 2",
    "topic alter _schemas -c cleanup.policy=delete",
    "config set topic _schemas cleanup.policy=delete",
  ]) {
    const { code, stderr } = await run(line);
    assert.equal(code, 2, line);
    assert.match(stderr, /warning: _schemas holds all schemas of the schema registry/, line);
  }
  await ok("config set topic _schemas max.message.bytes=2000000");
});

test("CSV is checked before it is written with the topic's schema, and an import can continue", async () => {
  await using features = await Features.start({ schemas: true });
  await features.register("orders-value", ORDER);
  const { run, ok } = commandsOf(features, { schemas: true });
  const command = "produce orders -f csv --key-column user";
  const broken = "user;id\n007;1\nbob;two\n";
  const file = join(features.cluster.folder, "orders.csv");
  writeFileSync(file, broken);
  for (const [line, message] of [
    [`${command} -l ${file}`, /line 3 .*nothing was written/],
    [`${command} ${file}`, /-l FILE/],
    [`${command} -K ,`, /--key-column NAME/],
    [`${command} -D ,`, /give --separator/],
    [`${command} --separator tab`, /one character/],
    ["produce orders --key-column user", /needs --format csv/],
    [`produce orders -l ${file}`, /give -f csv/],
  ] as const) {
    assert.match((await run(line)).stderr, message);
  }
  assert.match((await run(command, broken)).stderr, /--lines 3-/);
  await ok(`${command} --from-line 3`, broken.replace("two", "9007199254740993"));
  const records = (await ok("consume orders -e -t %k=%v")).trim().split("\n");
  assert.deepEqual(records.toSorted(), ['007={"id":1}', 'bob={"id":9007199254740993}']);
});
