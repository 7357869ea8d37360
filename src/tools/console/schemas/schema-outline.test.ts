import assert from "node:assert/strict";
import { test } from "node:test";
import { declaredTypes } from "../../../common/schemas/fields/declared-types.ts";
import type { DeclaredType } from "../../../common/schemas/fields/schema-field.ts";
import type { SchemaType } from "../../../common/schemas/schema-format.ts";
import { exampleOf } from "./schema-example.ts";
import { outlineOf } from "./schema-outline.ts";

const schemaOf = (schemaType: SchemaType, schema: unknown): Promise<readonly DeclaredType[]> =>
  declaredTypes({
    schemaType,
    schema: typeof schema === "string" ? schema : JSON.stringify(schema),
  });
const rowsOf = (schema: readonly DeclaredType[]): string[] =>
  outlineOf(schema).types.flatMap(({ name, fields }) =>
    fields.map((one) =>
      [`${name}.${one.name}`, one.type, one.number ?? one.default, one.doc]
        .filter(Boolean)
        .join("; "),
    ),
  );

test("Avro: records within records, unions, enums and logical types", async () => {
  const address = {
    type: "record",
    name: "shop.Address",
    fields: [{ name: "city", type: "string" }],
  };
  const schema = await schemaOf("AVRO", {
    type: "record",
    name: "Order",
    fields: [
      {
        name: "total",
        type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 },
        doc: "In euros.",
      },
      { name: "state", type: { type: "enum", name: "State", symbols: ["OPEN", "PAID"] } },
      { name: "to", type: address },
      { name: "from", type: "shop.Address" },
      { name: "next", type: ["null", "Order"], default: null },
    ],
  });
  assert.deepEqual(rowsOf(schema), [
    "Order.total; decimal(9, 2); In euros.",
    "Order.state; State: OPEN, PAID",
    "Order.to; Address",
    "Order.from; Address",
    "Order.next; null | Order; null",
    "Address.city; string",
  ]);
  assert.deepEqual(JSON.parse(exampleOf(schema)), {
    total: "0",
    state: "OPEN",
    to: { city: "" },
    from: { city: "" },
    next: null,
  });
});

test("Protobuf: nested messages, oneof, maps, options and comments", async () => {
  const text = `syntax = "proto3"; option java_package = "a;b{";
    message Order {
      option deprecated = true;
      // The number.
      int64 id = 1 [(rule) = { min: 1 }]; // Not about the next one.
      message Item { string sku = 1; }
      enum State { OPEN = 0; }
      repeated Item items = 2;
      map<string, int32> counts = 3;
      oneof pay { string card = 4; }
      Order parent = 5;
    }`;
  assert.deepEqual(rowsOf(await schemaOf("PROTOBUF", text)), [
    "Order.id; int64; 1; The number.",
    "Order.items; list of Item; 2",
    "Order.counts; map<string, int32>; 3",
    "Order.parent; Order; 5",
    "Order.card; string (one of pay); 4",
    "Item.sku; string; 1",
  ]);
  assert.deepEqual(JSON.parse(exampleOf(await schemaOf("PROTOBUF", text))), {
    id: "0",
    items: [],
    counts: {},
  });
});

test("JSON Schema: properties and definitions", async () => {
  const schema = await schemaOf("JSON", {
    title: "Order",
    properties: { id: { type: "string", format: "uuid" }, item: { $ref: "#/$defs/Item" } },
    $defs: { Item: { properties: { count: { type: "integer", minimum: 1, default: 1 } } } },
  });
  assert.deepEqual(rowsOf(schema), [
    "Order.id; string (uuid)",
    "Order.item; Item",
    "Item.count; integer; 1",
  ]);
  assert.deepEqual(JSON.parse(exampleOf(schema)), { id: "{{uuid}}", item: { count: 1 } });
});

test("types that use each other twice give a short example", async () => {
  const messages = Array.from(
    { length: 60 },
    (_, at) => `message M${at} { M${at + 1} a = 1; M${at + 1} b = 2; }`,
  );
  assert.ok(exampleOf(await schemaOf("PROTOBUF", messages.join("\n"))).split("\n").length < 2000);
});

test("types of other schemas appear by name, and unused definitions are listed", async () => {
  const avro = { type: "record", name: "A", fields: [{ name: "b", type: ["shop.B", "int"] }] };
  assert.deepEqual(rowsOf(await schemaOf("AVRO", avro)), ["A.b; B | int"]);
  const proto = 'import "b.proto"; message A { optional shop.B b = 1; }';
  assert.deepEqual(rowsOf(await schemaOf("PROTOBUF", proto)), ["A.b; optional shop.B; 1"]);
  const json = {
    properties: {
      b: { anyOf: [{ $ref: "shop/b.json" }, { enum: ["x", 1] }] },
      self: { $ref: "#" },
    },
    definitions: {
      C: { properties: { d: { type: "array", items: { type: ["null", "string"] } } } },
    },
  };
  assert.deepEqual(rowsOf(await schemaOf("JSON", json)), [
    'value.b; b.json | "x" | 1',
    "value.self; #",
    "C.d; list of null | string",
  ]);
});

test("an invalid schema has no fields and no example", async () => {
  for (const format of ["AVRO", "PROTOBUF", "JSON"] as const) {
    const schema = await schemaOf(format, "{");
    assert.deepEqual([rowsOf(schema), exampleOf(schema)], [[], ""]);
  }
});

test("a long enum in many fields gives a bounded outline and example", async () => {
  const long = { type: "enum", name: "Long", symbols: ["A".repeat(100_000)] };
  const fields = Array.from({ length: 1200 }, (_, at) => ({
    name: `f${at}`,
    type: at === 0 ? long : "Long",
  }));
  const schema = await schemaOf("AVRO", { type: "record", name: "Wide", fields });
  assert.equal(outlineOf(schema).omittedFields, 200);
  assert.ok(JSON.stringify(outlineOf(schema)).length < 2_200_000);
  assert.ok(exampleOf(schema).length < 600_000);
});
