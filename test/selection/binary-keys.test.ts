/** Programs, counts and spreadsheets get a binary key in the same form. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { connect, selectRecords, type SelectOptions } from "../../src/index.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { Features, REGISTRY } from "../console/pairs/features.fixture.ts";

const hex = (digits: string): Buffer => Buffer.from(digits, "hex");
const UUID = "123e4567-e89b-42d3-a456-426614174000";
const KEYS = new Map([
  ["17", hex("0000000000000011")],
  ["-1", hex("ffffffffffffffff")],
  [UUID, hex(UUID.replaceAll("-", ""))],
  ["0xff0102", hex("ff0102")],
  ["0x010203", hex("010203")],
  ["tenant\u001fid", Buffer.from("tenant\u001fid")],
]);

function column(csv: string, index: number): (string | undefined)[] {
  const lines = csv.trimEnd().split("\r\n").slice(1);
  return lines.map((line) => line.split(",")[index]);
}

async function select({ cluster }: Features, options: SelectOptions = {}) {
  const platform = { ...cluster.broker.platform(), registryHttp: cluster.serving.platform.http };
  await using kafka = await connect(cluster.bootstrap, { platform });
  const warn = test.mock.method(kafka.cluster.logger, "warn", () => {});
  const records = [];
  for await (const record of selectRecords(kafka, "orders", options)) records.push(record);
  const warnings = warn.mock.calls.map((call) => call.arguments[0]);
  return { records, warnings };
}

test("binary keys are numbers, UUIDs or hexadecimal digits, and no bytes are lost silently", async () => {
  await using features = await Features.start({ partitions: 1, schemas: true });
  const producer = features.kafka.producer();
  const written = [...KEYS.values()].map((key) => ({ key, value: "\ufffd" }));
  await producer.sendAll("orders", written);
  const { records, warnings } = await select(features);
  const keys = records.map(({ key, keyBytes }) => [key, keyBytes]);
  assert.deepEqual(keys, [...KEYS]);
  assert.deepEqual(warnings, []);
  assert.doesNotMatch(JSON.stringify(records), /Bytes/);

  const { ok } = commandsOf(features, { schemas: true });
  const shown = [...KEYS.keys()];
  assert.deepEqual(new Set(column(await ok("count orders --by key -o csv"), 0)), new Set(shown));
  for (const flags of ["", " --registry="]) {
    assert.deepEqual(column(await ok(`consume orders -e -o spreadsheet${flags}`), 4), shown);
  }
  assert.equal(column(await ok("consume orders -e -o csv --registry="), 4)[3], "/wEC");

  for (const value of [hex("ff01"), hex("000000000102")]) {
    await producer.sendAll("orders", [{ value }, { value }]);
    const last = await select(features, { from: { last: 2 } });
    assert.deepEqual(last.records[0]?.valueBytes, value);
    assert.equal(last.warnings.length, 1);
    assert.match(String(last.warnings[0]), /values in orders are not text.*valueBytes/);
  }
});

test("a long that is decoded with the schema of another topic has a warning", async () => {
  await using features = await Features.start({ partitions: 1, schemas: true });
  const { kafka, registry: client } = features;
  const schema = { schemaType: "AVRO", schema: '"long"', references: [] } as const;
  const key = hex("0000000000808001");
  key.writeInt32BE(await client.register("other-key", schema), 1);
  await kafka.producer().send("orders", { key, value: "v" });
  const { run, ok } = commandsOf(features, { schemas: true });
  const warnings = async (): Promise<string[]> => [
    (await run("consume orders -e")).stderr,
    (await run("count orders --by key")).stderr,
    (await run("count orders --where key>1")).stderr,
    (await select(features, { registry: REGISTRY })).warnings.join("\n"),
  ];
  for (const warning of await warnings()) assert.match(warning, /not registered for its keys/);
  assert.equal((await run("consume orders -e -d key=int64")).stderr, "");
  const plain = await ok("consume orders -e -o spreadsheet --registry=");
  assert.deepEqual(column(plain, 4), [String(key.readBigInt64BE())]);
  await client.register("orders-key", schema);
  assert.deepEqual(await warnings(), ["", "", "", ""]);
});
