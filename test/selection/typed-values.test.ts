/** Keys and fields are compared as what they are, and a constant that fits nothing is named. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { decoderOf } from "../../src/tools/cli/records/types.ts";
import { parseComparisons } from "../../src/tools/selection/comparison.ts";
import { RecordDecoder } from "../../src/tools/selection/record-decoder.ts";
import { RecordFilter } from "../../src/tools/selection/record-filter.ts";
import type { Conditions } from "../../src/tools/selection/selection.ts";
import { Masks } from "../../src/tools/console/messages/masks.ts";
import type { SchemaType } from "../../src/common/schemas/schema-format.ts";
import { serdeForClient } from "../../src/libraries/client/topics/schema-codecs.ts";
import { KitScene } from "../client/kit-scene.fixture.ts";

type Content = Buffer | string;
type Row = readonly [wanted: string, found: readonly number[], note?: RegExp];

const hex = (digits: string): Buffer => Buffer.from(digits, "hex");
const byKey = (key: string): Conditions => ({ key: Buffer.from(key) });
const byWhere = (where: string): Conditions => ({ where: parseComparisons(where) });

/** Each content is both the key and the value of a record. A row without a note expects none. */
async function check(
  contents: readonly Content[],
  conditionsOf: (wanted: string) => Conditions,
  rows: readonly Row[],
  decoder = new RecordDecoder(),
): Promise<void> {
  for (const [wanted, expected, note = /^$/] of rows) {
    const filter = new RecordFilter(conditionsOf(wanted), decoder);
    const found: number[] = [];
    for (const [offset, content] of contents.entries()) {
      const bytes = Buffer.from(content);
      const place = { topic: "orders", partition: 0, offset, timestamp: 0 };
      if (await filter.matches({ ...place, key: bytes, value: bytes, headers: [] }))
        found.push(offset);
    }
    assert.deepEqual(found, expected, wanted);
    assert.match(filter.notes().join("\n"), note, wanted);
  }
}

async function withSchema(scene: KitScene, schemaType: SchemaType, schema: string) {
  const { cluster } = await scene.connect();
  const serde = serdeForClient(scene.broker.schemaRegistry.url, cluster.platform);
  const id = await serde.client.register(schemaType, { schemaType, schema, references: [] });
  const writing = await serde.writingSchemaOf(id);
  return {
    decoder: new RecordDecoder(serde),
    encode: (value: unknown): Buffer => serde.encode(writing, value),
  };
}

function avroRecord(types: Readonly<Record<string, unknown>>): string {
  const fields = Object.entries(types).map(([name, type]) => ({ name, type }));
  return JSON.stringify({ type: "record", name: "Order", fields });
}

test("a key is found as Java's serializers write it, and text is never taken for a number", async () => {
  const uuid = "123e4567-e89b-42d3-a456-426614174000";
  const keys = [
    "17",
    ...["0011", "00000011", "0000000000000011", "4031000000000000"].map(hex),
    ...["ffffffffffffffef", "0020000000000001", "3ff8000000000000", "3fc00000"].map(hex),
    ...[uuid.replaceAll("-", ""), "ff0102", "41880000"].map(hex),
    "AB",
    "17.0",
  ];
  await check(keys, byKey, [
    ["17", [0, 1, 2, 3, 4]],
    ["-17", [5]],
    ["9007199254740993", [6]],
    ["9007199254740992", [], /^No key matches[^\n]*$/],
    ["1.5", [7, 8]],
    [uuid.toUpperCase(), [9]],
    ["0xff0102", [10]],
    ["16706", [], /but are text too/],
  ]);
  await check(keys, (digits) => ({ key: hex(digits) }), [["00000011", [0, 1, 2, 3, 4]]]);
  await check(keys.slice(0, 6), byWhere, [
    ["key = 17", [0, 1, 2, 3, 4]],
    ["key < 0", [5]],
  ]);
  await check([...["3fc00000", "ff0102", "010203", "00000011"].map(hex), "a\u001fb"], byWhere, [
    ["key = 1.5", [0]],
    ["key = 0xFF0102", [1]],
    ["key != 0x010203", [0, 1, 3, 4]],
    ["key = 0x00000011", [3]],
    [String.raw`key = "a\u001fb"`, [4]],
  ]);
  await check([hex("000000000102")], byWhere, [["key != a", [], /cannot be read/]]);
  await check([hex("0000000001020304")], byWhere, [["key > 0", [0], /read as 64-bit integers/]]);
  await check([hex("ff0102"), "a"], byKey, [["b", [], /some keys have another form/]]);
  const masked = new RecordDecoder(undefined, new Masks(["key"]));
  const onlyHidden = /^[^\n]*hidden fields[^\n]*$/;
  await check(
    keys.slice(0, 5).concat("AB"),
    byKey,
    [
      ["17", [], onlyHidden],
      ["16706", [], onlyHidden],
    ],
    masked,
  );
});

test("long keys ask for a registry only if they could be the wanted key with a schema", async () => {
  const [small, large] = [hex("0000000000000011"), hex("0000000001808001")];
  await check([large], byKey, [
    ["8192", [], /seem to have a schema/],
    ['{"id":8192}', [], /seem to have a schema/],
    ["25198594", []],
    ["order-17", [], /^No key matches[^\n]*$/],
  ]);
  await check([large, small], byKey, [["8192", []]]);
});

test("the type of --decode replaces the guess", async () => {
  const keys = ["11000000", "00000011", "ab"].map(hex);
  const typed = (wanted: string): Conditions => {
    const [type = "", key = ""] = wanted.split(" ");
    return { ...byKey(key), keyType: decoderOf(type) };
  };
  await check(keys, typed, [
    ["int32le 17", [0]],
    ["int32 17", [1]],
    ["hex 0xAB", [2]],
    ["int64 17", [], /another form/],
  ]);
});

test("a key of JSON is found with any spaces, order and escapes, but only with the same values", async () => {
  const keys = [
    '{"id":17,"city":"Zürich"}',
    String.raw`{ "city": "Z\u00fcrich", "id": 17.0 }`,
    '{"id":71,"city":"Zürich"}',
    '{"id":"17","city":"Zürich"}',
    '{"id":17,"city":"Zü rich"}',
    '{"id":17}',
    "[9007199254740993]",
  ];
  await check(keys, byKey, [
    ['{"city": "Zürich", "id": 17}', [0, 1]],
    ['{"id": 17}', [5]],
    ["[ 9007199254740993 ]", [6]],
    ["[9007199254740992]", []],
  ]);
});

test("a key is found inside Connect's wrapper, and by the value of its only field", async () => {
  const wrapped = (payload: unknown, name = "orders.Key"): string =>
    JSON.stringify({ schema: { type: "struct", optional: false, name }, payload });
  const keys = [
    wrapped({ id: 17 }),
    wrapped({ id: 17 }, "payments.Key"),
    '{ "id": 1.7e1 }',
    "17",
    wrapped({ id: 170 }, "17"),
    wrapped({ id: 17, shop: "north" }),
    '{"schema":"mine","payload":17}',
    wrapped("order-17"),
    String.raw`{"id":"\u006frder-17"}`,
    '{"id":9007199254740993}',
    "[17]",
  ];
  const rows: Row[] = [
    ["17", [0, 1, 2, 3]],
    ['{"id":17}', [0, 1, 2]],
    ['{"payload":{"id":17}}', [0, 1]],
    [wrapped({ id: 17 }, "other.Key"), [0, 1, 2]],
    ['{"shop":"north","id":17}', [5]],
    ['{"customer":17}', []],
    ["order-17", [7, 8]],
    ["9007199254740993", [9]],
    ["9007199254740992", []],
  ];
  await check(keys, byKey, rows);
  await check(keys, byWhere, [["key = 17", [0, 1, 2, 3]]]);
  const hidden = new RecordDecoder(undefined, new Masks(["key.id"]));
  await check(keys.slice(0, 3), byKey, [["17", [], /hidden fields/]], hidden);

  await using scene = await KitScene.open({ schemaRegistry: true });
  const avro = await withSchema(scene, "AVRO", avroRecord({ id: "long" }));
  const encoded = [{ id: 17 }, { id: 18 }].map(avro.encode);
  await check(
    encoded,
    byKey,
    [
      ["17", [0]],
      ["19", []],
    ],
    avro.decoder,
  );
  await check(encoded, byWhere, [["key = 17", [0]]], avro.decoder);
});

test("a constant that fits no value of JSON is named, with every operator", async () => {
  const values = [
    '{"n":5,"paid":true,"total":"7.25","flag":"true","zip":"01500","at":"2026-01-31T10:00","o":{"a":1,"b":2}}',
    '{"n":1200,"paid":false,"total":"1200.00","flag":"false","zip":"12345","w":0.10000000149011612}',
  ];
  const misfits =
    "n 1,000|n 1_000|n many|n true|paid 1|paid yes|total 1,000|total 1_000|total $100|total abc|flag 1|flag True|o 1|w NULL";
  for (const operator of ["=", "!=", "<", "<=", ">", ">="]) {
    for (const misfit of misfits.split("|")) {
      const where = `value.${misfit.replace(" ", ` ${operator} `)}`;
      const filter = new RecordFilter(byWhere(where), new RecordDecoder());
      const place = {
        topic: "orders",
        partition: 0,
        offset: 0,
        timestamp: 0,
        key: null,
        headers: [],
      };
      for (const value of values) await filter.matches({ ...place, value: Buffer.from(value) });
      assert.notDeepEqual(filter.notes(), [], where);
    }
  }
  await check(values, byWhere, [
    ["value.paid = True", [0]],
    ["value.paid != FALSE", [0]],
    ["value.total > 1,000", [], /1,000 is not a number/],
    ['value.total > "200"', [0], /ordered as text/],
    ['value.n >= "1200.0"', [1]],
    ["value.zip >= 01600", [1]],
    ["value.zip = 01500", [0]],
    ["value.flag = other", []],
    ["value.at = 2026-01-31", [], /fits none of the values/],
    ["value.at >= 2026-01-31", [0]],
    ["value.w = 0.1", [], /nearest 32-bit float/],
    [`value.o = '{"b": 2, "a": 1}'`, [0]],
  ]);
});

test("keys and fields of Avro and Protobuf are compared by their types", async () => {
  await using scene = await KitScene.open({ schemaRegistry: true });
  const logical = (type: string, logicalType: string) => ({ type, logicalType });
  const avro = await withSchema(
    scene,
    "AVRO",
    avroRecord({
      day: ["null", logical("int", "date")],
      at: { type: "array", items: logical("long", "timestamp-micros") },
      local: logical("long", "local-timestamp-millis"),
      time: logical("int", "time-millis"),
      price: { ...logical("bytes", "decimal"), precision: 6, scale: 2 },
      weight: "float",
      exact: "double",
      state: { type: "enum", name: "State", symbols: ["NEW", "PAID", "SENT"] },
    }),
  );
  const noonMs = Date.parse("2026-01-31T12:00:00Z");
  const orders = [0, 1].map((n) => ({
    day: 20_484 + n,
    at: [noonMs * 1000 + n],
    local: noonMs + n,
    time: 43_200_000 + n,
    price: ["12.50", "100.00"][n],
    weight: [0.1, 0.2][n],
    exact: Math.fround(0.1),
    state: ["NEW", "PAID"][n],
  }));
  await check(
    orders.map(avro.encode),
    byWhere,
    [
      ["value.day = 2026-01-31", [0]],
      ["value.day != 2026-01-31", [1]],
      ['value.day > "2026-01-31"', [1]],
      ["value.day = 31.01.2026", [], /a date, which is written like/],
      ["value.at[0] = 2026-01-31T13:00:00.000001+01:00", [1]],
      ["value.at[0] = 2026-01-31", [], /a timestamp, which is written like/],
      ["value.at[0] > 31.01.2026", [], /a timestamp, which is written like/],
      ["value.at[0] > 2026-01-31", [0, 1]],
      ["value.at[0] <= 2026-01-31", []],
      ["value.at[0] < 2026-02", [0, 1]],
      ["value.at[0] > 2026-01-31T12:00", [0, 1]],
      ["value.at[0] >= 2026-01-31T12:01", []],
      ["value.local >= 2026-01-31", [0, 1]],
      ["value.local >= 2026-02-01", []],
      ["value.local <= 2026-01-31T12:00", [0]],
      ["value.time > 12:00", [1]],
      ['value.price = "12.5"', [0]],
      ['value.price > "20"', [1]],
      ["value.weight = 0.1", [0]],
      ["value.weight > 0.1", [1]],
      ["value.exact = 0.1", []],
      ["value.state = SENT", []],
      ["value.state != paid", [0, 1], /fits none of the values/],
    ],
    avro.decoder,
  );
  const reversed = Object.entries({ ...orders[0], price: 0 }).toReversed();
  const spaced = JSON.stringify(Object.fromEntries(reversed), null, 1).replace(
    '"price": 0',
    '"price": 12.50',
  );
  await check(
    orders.map(avro.encode),
    byKey,
    [
      [spaced, [0]],
      ["17", [], /another form/],
      ['{"day":20484}', [], /another form/],
    ],
    avro.decoder,
  );

  const proto = await withSchema(
    scene,
    "PROTOBUF",
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message Key { int64 id = 1; float weight = 2; google.protobuf.Timestamp at = 3; }',
  );
  const keys = [
    { id: "17", weight: 0.1, at: "2026-01-31T12:00:00Z" },
    { id: "9007199254740993", weight: 0.5, at: "2026-01-31T12:00:00.500Z" },
  ].map(proto.encode);
  await check(
    keys,
    byWhere,
    [
      ["key.weight <= 0.1", [0]],
      ["key.at > 2026-01-31T13:00:00+01:00", [1]],
    ],
    proto.decoder,
  );
  const rest = '"at": "2026-01-31T12:00:00.500Z", "weight": 0.5';
  await check(
    [...keys, hex("0000018b00000000")],
    byKey,
    [
      [`{${rest}, "id": 9007199254740993}`, [1]],
      [String(0x18b_0000_0000), [2]],
    ],
    proto.decoder,
  );
});

test("a text is found in Greek, Turkish and German in either case", async () => {
  const values = [
    "ΚΩΣΤΑΣ",
    "Κώστας",
    "İSTANBUL",
    "istanbul",
    "ISPARTA",
    "ısparta",
    "Straße",
    "STRASSE",
  ];
  await check(values, (text) => ({ text }), [
    ["ΚΩΣ", [0, 1]],
    ["κώστας", [0, 1]],
    ["Σ", [0, 1]],
    ["istanbul", [2, 3]],
    ["İstanbul", [2, 3]],
    ["ISP", [4, 5]],
    ["ısp", [4, 5]],
    ["strasse", [6, 7]],
    ["ße", [6, 7]],
  ]);
});

test("a very long part of JSON is found with any spaces", async () => {
  const json = {
    list: Array.from({ length: 10_000 }, (_, n) => `n ${n}`),
    long: "x".repeat(70_000),
  };
  const text = JSON.stringify(json);
  const values = [JSON.stringify(json, null, 2), text.replace("n 9999", "n9999"), text];
  await check(values, (wanted) => ({ text: wanted }), [
    [text, [0, 2]],
    [`"long": "${json.long}"`, [0, 1, 2]],
  ]);
});
