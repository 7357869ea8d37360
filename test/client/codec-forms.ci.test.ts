import assert from "node:assert/strict";
import { test } from "node:test";
import { avro, jsonSchema, topic, type Codec } from "../../src/libraries/client/index.ts";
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

test("top-level Avro bytes have the form of the option, and without it that of 0.4.0 and a warning", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: true });
  const values = [Buffer.of(), Buffer.alloc(64, 0xff), Buffer.of(2, 7)];
  const long = "ff".repeat(64);
  for (const [topLevelBytes, expected] of [
    ["raw", ["", long, "0207"]],
    ["length-prefixed", ["00", `8001${long}`, "040207"]],
    [undefined, ["00", `8001${long}`, "040207"]],
  ] as const) {
    const name = topLevelBytes ?? "default";
    const codec = avro({ registry, schema, topLevelBytes });
    assert.equal(warn.mock.callCount(), topLevelBytes === undefined ? 1 : 0);
    await send(broker, name, codec, values);
    assert.deepEqual(await read(broker, name, payloads), expected);
    for (const reader of [codec, avro({ registry, topLevelBytes })])
      assert.deepEqual(await read(broker, name, reader), values);
  }
  assert.equal(warn.mock.callCount(), 2);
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
