import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { avro, jsonSchema, topic, type Codec } from "../../src/libraries/client/index.ts";
import { createKeyForm } from "../../src/libraries/streams/keys/key-form.ts";
import { parseSchema } from "../../src/common/schemas/parse-schema.ts";
import { encodeJson } from "../../src/tools/console/schemas/topic-schema.ts";
import { testBroker, type TestBroker } from "../../src/testing/test-broker.ts";

const registry = "http://registry.invalid";
const schema = '"bytes"';

async function send(
  broker: TestBroker,
  name: string,
  codec: Codec<unknown>,
  values: unknown[],
): Promise<void> {
  const kafka = await broker.connect();
  const typed = topic(name, { value: codec, partitions: 1 });
  await kafka.admin.ensure(typed);
  for (const value of values) await kafka.producer().send(typed, { value });
}

async function read(broker: TestBroker, name: string, codec: Codec<unknown>): Promise<unknown[]> {
  const kafka = await broker.connect();
  const values: unknown[] = [];
  for await (const { value } of kafka.consume(topic(name, { value: codec }), {
    from: "earliest",
    until: "end",
  }))
    values.push(value);
  return values;
}

const payloads: Codec<unknown> = {
  name: "payload",
  encode: () => Buffer.of(),
  decode: (bytes) => bytes.toString("hex", 5),
};

test("top-level Avro bytes are written only in the form of the option, and read in both forms", async () => {
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: true });
  const values = [Buffer.of(), Buffer.alloc(64, 0xff), Buffer.of(2, 7)];
  const long = "ff".repeat(64);
  for (const [topLevelBytes, expected] of [
    ["raw", ["", long, "0207"]],
    ["length-prefixed", ["00", `8001${long}`, "040207"]],
  ] as const) {
    const name = topLevelBytes;
    const codec = avro({ registry, schema, topLevelBytes });
    await send(broker, name, codec, values);
    assert.deepEqual(await read(broker, name, payloads), expected);
    for (const reader of [codec, avro({ registry, topLevelBytes })])
      assert.deepEqual(await read(broker, name, reader), values);
  }
  const refusal = { code: "ENCODE_FAILED", remedy: /topLevelBytes/ };
  await assert.rejects(send(broker, "raw", avro({ registry }), values), refusal);
  await assert.rejects(send(broker, "new", avro({ registry, schema }), values), refusal);
  const newest = avro({ registry, topLevelBytes: "raw" });
  await assert.rejects(send(broker, "new", newest, values), /not found/i);
  await send(broker, "raw", newest, [Buffer.of(1)]);
  assert.equal((await read(broker, "raw", payloads)).slice(3).join(), "01");
  assert.deepEqual(await read(broker, "length-prefixed", avro({ registry, schema })), values);
  assert.deepEqual((await read(broker, "raw", avro({ registry }))).slice(0, 2), values.slice(0, 2));
});

test("jsonSchema() reads a bigint back as a bigint, and still adds defaults", async () => {
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: true });
  const properties = { id: { type: "integer" }, note: { default: "" } };
  const codec = jsonSchema({
    registry,
    schema: { anyOf: [{ type: "null" }, { type: "object", properties }] },
  });
  const id = 2n ** 53n + 1n;
  await send(broker, "ids", codec, [{ id }]);
  assert.deepEqual(await read(broker, "ids", codec), [{ id, note: "" }]);
  assert.deepEqual(await read(broker, "ids", jsonSchema({ registry })), [{ id }]);
  assert.equal(
    JSON.stringify(await read(broker, "ids", jsonSchema({ registry, bigint: false }))),
    `[{"id":${id}}]`,
  );
});

test("jsonSchema() with a schema of zod refuses an ignored field, and gives a number where it wants one", async () => {
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: true });
  const fields = { ns: z.number() };
  const value = { ns: 1_790_000_000_123 * 1e6, secret: "hash" };
  const codec: Codec<unknown> = jsonSchema({ registry, schema: z.object(fields) });
  await assert.rejects(send(broker, "rows", codec, [value]), {
    code: "ENCODE_FAILED",
    message: /secret: the schema ignores/,
    remedy: /looseObject/,
  });
  await send(broker, "rows", jsonSchema({ registry, schema: z.looseObject(fields) }), [value]);
  assert.deepEqual(await read(broker, "rows", codec), [{ ns: value.ns }]);
});

test("a stream program gets the large integer of a JSON Schema key as a bigint, and finds its row with it", async () => {
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: true });
  const { platform } = (await broker.connect()).cluster;
  for (const id of [1790000000000000000n, 1790000000000000001n]) {
    const writer = topic("t", { key: jsonSchema({ registry, schema: "{}" }) }).key;
    const bytes = String.fromCharCode(
      ...(await writer.forClient!(platform).encode({ id } as never)),
    );
    for (const codec of [writer, topic("t", { key: jsonSchema({ registry }) }).key]) {
      const keys = createKeyForm(codec, platform);
      assert.deepEqual(await keys.decode(bytes), { id });
      assert.equal(await keys.encodeCanonical({ id }), await keys.identity(bytes));
    }
  }
});

test("a declared header that is not UTF-8 makes a dead letter, and so does an error with half of a surrogate pair", async () => {
  await using broker = await testBroker({ clock: "virtual" });
  const kafka = await broker.connect();
  const decode = (bytes: Buffer): Buffer => (bytes.length > 0 ? bytes : assert.fail("a\ud83d"));
  const typed = topic("t", {
    value: { ...payloads, decode },
    headers: { name: "string?" },
    partitions: 1,
  });
  await kafka.admin.ensure(typed);
  await kafka.admin.ensure(topic("dead", { partitions: 1, config: { "retention.ms": -1 } }));
  await kafka
    .producer()
    .sendAll("t", [{ value: "a", headers: { name: Buffer.of(0xfc) } }, { value: "" }]);
  for await (const record of kafka.consume(typed, {
    until: "end",
    onDecodeError: { deadLetter: "dead" },
  }))
    assert.fail(`record ${record.offset} must not be decoded`);
  assert.equal((await read(broker, "dead", payloads)).length, 2);
});

test("the command line and the console refuse to write top-level Avro bytes", async () => {
  const text = { schemaType: "AVRO", schema, references: [] } as const;
  const writing = { id: 1, schema: await parseSchema("AVRO", schema), text };
  assert.throws(() => encodeJson(writing, '"a"'), { remedy: /topLevelBytes/ });
});
