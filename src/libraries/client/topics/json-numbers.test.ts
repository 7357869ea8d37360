import assert from "node:assert/strict";
import { test } from "node:test";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { type } from "arktype";
import * as v from "valibot";
import { z } from "zod";
import { json, type Codec } from "./codec.ts";
import { keepDigits, shareDigitsIfSpread } from "../../../common/schemas/json-numbers.ts";

const ID = "1790000000000000001";

async function write(codec: Codec<unknown>, value: unknown): Promise<string> {
  return Buffer.from(await codec.encode(value)).toString();
}

test("without bigint, json() gives numbers, and writes unchanged digits", async () => {
  const text = `{"id":${ID},"list":[1790000000000000000,-${ID}],"price":1234567890.1234567891,"tax":99999999.999999999}`;
  const schema = z.object({
    id: z.number(),
    list: z.array(z.number()),
    price: z.number(),
    tax: z.number(),
  });
  const asynchronous = schema.refine(() => Promise.resolve(true));
  const options = { bigint: false };
  for (const codec of [
    json<z.infer<typeof schema>>(options),
    json(schema, options),
    json(asynchronous, options),
  ]) {
    const value = await codec.decode(Buffer.from(text));
    assert.deepEqual(value, JSON.parse(text));
    assert.equal(await write(codec, value), text);
    value.id = 5;
    assert.equal(await write(codec, value), text.replace(ID, "5"));
  }
});

test("json() reads and writes large integers exactly", async () => {
  const text = `[9007199254740991,9007199254740992,-${ID},0.5]`;
  for (const codec of [json(), json({ bigint: true }), json(z.unknown())]) {
    const value = await codec.decode(Buffer.from(text));
    assert.deepEqual(value, [2 ** 53 - 1, 2n ** 53n, -BigInt(ID), 0.5]);
    assert.equal(await write(codec, value), text);
  }
});

const NANOS = 1_790_000_000_123 * 1e6;
/** An id that a number happens to print. */
const ROUND_ID = 1790000000000000000n;

test("a schema that refuses a bigint gets the number with the same digits, and only there", async () => {
  const mixed = { id: ROUND_ID, small: 5n, ns: NANOS };
  const fields = { id: z.bigint(), small: z.bigint(), ns: z.number() };
  const swapped = z.object({ kind: z.literal("a"), id: z.number(), ns: z.bigint() });
  const cases: [StandardSchemaV1, unknown, unknown?][] = [
    [z.number(), NANOS],
    [z.array(z.number().nullable()), [NANOS, null, -NANOS]],
    [z.object(fields), mixed],
    [z.object(fields).refine(async () => true), mixed],
    [z.union([swapped, z.object(fields)]), mixed],
    [v.object({ id: v.bigint(), small: v.bigint(), ns: v.nullable(v.number()) }), mixed],
    [v.union([v.string(), v.object({ id: v.bigint(), small: v.bigint(), ns: v.number() })]), mixed],
    [type({ id: "bigint", small: "bigint", ns: "number | null" }), mixed],
    [type({ id: "bigint", ns: "number" }).or({ other: "string" }), { id: ROUND_ID, ns: NANOS }],
    [
      z.tuple([z.set(z.number()), z.map(z.string(), z.number())]),
      [new Set([NANOS]), new Map([["a", NANOS]])],
    ],
    [z.custom<{ ns: unknown }>((value) => typeof Object(value).ns === "number"), { ns: NANOS }],
    [z.object({ ns: z.any().transform((ns) => ns / 1e6) }), { ns: NANOS }, { ns: NANOS / 1e6 }],
    [z.object({ ns: z.number().catch(0), id: z.bigint().catch(0n) }), { ns: NANOS, id: ROUND_ID }],
  ];
  for (const [schema, value, output = value] of cases) {
    const codec = json(schema);
    const text = await write(codec, value);
    assert.deepEqual(await codec.decode(Buffer.from(text)), output);
  }
});

test("a value that was read without a schema can be sent with a schema of numbers, and is not changed", async () => {
  const text = `{"id":${ROUND_ID},"times":[${NANOS}]}`;
  const value = json().decode(Buffer.from(text));
  const schema = z.object({ id: z.bigint(), times: z.array(z.number()) });
  assert.equal(await write(json(schema), value), text);
  assert.deepEqual(value, json().decode(Buffer.from(text)));
  assert.throws(() => json(z.number()).encode(5n as never), { code: "SCHEMA_MISMATCH" });
});

test("a record is undecodable if its schema wants a number that would have other digits", () => {
  const bytes = Buffer.from(`{"ns":${NANOS},"id":${ID}}`);
  const message = `id: a number would change ${ID}, so let the schema accept a bigint`;
  for (const schema of [
    z.object({ ns: z.number(), id: z.number() }),
    v.object({ ns: v.number(), id: v.number() }),
    type({ ns: "number", id: "number" }),
  ])
    assert.throws(() => json(schema).decode(bytes), { message });
  assert.deepEqual(json(z.object({ id: z.bigint() })).decode(bytes), { id: BigInt(ID) });
});

test("a key that was read keeps its spelling, although the program writes its own bigints as strings", async (t) => {
  t.after(() => Reflect.deleteProperty(BigInt.prototype, "toJSON"));
  Reflect.set(BigInt.prototype, "toJSON", function (this: bigint) {
    return String(this);
  });
  const key = json().decode(Buffer.from(`{"id":${ID}}`));
  assert.equal(await write(json(), [key, 5n]), `[{"id":${ID}},"5"]`);
});

test("json() writes the contents of a Set or a Map, or refuses it", async () => {
  for (const codec of [json(), json(z.unknown())]) {
    assert.equal(
      await write(codec, [new Map([[1, new Set(["a"])]]), {}, null]),
      '[{"1":["a"]},{},null]',
    );
    for (const keys of [[{}], [1, "1"]]) {
      const map = new Map<unknown, number>(keys.map((key) => [key, 0]));
      await assert.rejects(write(codec, map), /a Map has keys that cannot be/);
    }
  }
});

test("the keys of a value without long numbers are not listed, because a buffer has one for each byte", () => {
  keepDigits({}, "id", ID);
  for (const value of [Buffer.alloc(8), [1, 2], { id: 1 }]) {
    const watched = new Proxy(value, { ownKeys: () => assert.fail("the keys must not be listed") });
    const result = {};
    assert.equal(shareDigitsIfSpread(watched, result), result);
  }
});
