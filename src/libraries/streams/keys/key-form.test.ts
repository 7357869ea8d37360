import assert from "node:assert/strict";
import { test } from "node:test";
import { codecOf, type CodecName } from "../../client/topics/codec.ts";
import { avro } from "../../client/topics/schema-codecs.ts";
import { encodeUtf8 } from "../operators/plain-data.ts";
import { createKeyForm } from "./key-form.ts";
import { Memo } from "./memo.ts";
import { hasRoundedDate } from "./registry-keys.ts";

const wrapped = (name: string, id: number): string =>
  JSON.stringify({ schema: { type: "struct", optional: false, name }, payload: { id } });

type Relation = "equal in another style" | "different in the same style" | "of another shape";

const CASES: [CodecName, string, string, Relation][] = [
  ["json", '{"id":1}', '{"id": 1}', "equal in another style"],
  ["json", '{"a":[{"x":1,"y":2}]}', '{"a":[{"y":2,"x":1}]}', "equal in another style"],
  ["json", "1", "1.0", "equal in another style"],
  ["json", "[1,1790000000000000001]", "[1.0,1790000000000000001]", "equal in another style"],
  ["json", encodeUtf8('"é"'), '"\\u00e9"', "equal in another style"],
  ["json", '"a/b"', '"a\\/b"', "equal in another style"],
  ["json", wrapped("a.Key", 1), wrapped("b.Key", 1), "equal in another style"],
  ["json", wrapped("a.Key", 1), '{"payload":{"id":1}}', "equal in another style"],
  ["json", wrapped("a.Key", 1), wrapped("a.Key", 2), "different in the same style"],
  [
    "json",
    '{"schema":{"type":1},"payload":1}',
    '{"schema":{"type":2},"payload":1}',
    "different in the same style",
  ],
  ["json", '{"id": 1}', '{"id": -22}', "different in the same style"],
  ["json", '["a b"]', '["a\\"\\u0001"]', "different in the same style"],
  ["json", "1790000000000000001", "1790000000000000002", "different in the same style"],
  ["json", "1234567890.1234567891", "1234567890.1234567892", "different in the same style"],
  ["json", '"\xe9"', '"\xe8"', "different in the same style"],
  ["json", '"e"', '"\\u00e9"', "of another shape"],
  ["json", '"/"', '"\\u00e9"', "of another shape"],
  ["json", '{"a":1}', '{"b":1}', "of another shape"],
  ["json", "1", '"1"', "of another shape"],
  ["json", "{", "[", "of another shape"],
  ["uuid", "0a-ff", "0A-FF", "equal in another style"],
  ["uuid", "0A-FF", "00-11", "of another shape"],
  ["string", "a", "A", "different in the same style"],
];

test("keys are equal by their meaning, and their style tells their writers apart", async () => {
  for (const [codec, a, b, relation] of CASES) {
    const form = createKeyForm(codecOf(codec));
    const [idOfA, idOfB] = [await form.identity(a), await form.identity(b)];
    const [first, second] = [form.styleOf(a, idOfA), form.styleOf(b, idOfB)];
    assert.equal(idOfA === idOfB, relation === "equal in another style", `${a} ${b}`);
    assert.equal(first.shape !== second.shape, relation === "of another shape", `${a} ${b}`);
    if (first.shape === second.shape)
      assert.equal(first.style !== second.style, idOfA === idOfB, `${a} ${b}`);
  }
});

test("a canonical JSON key has sorted fields, and a producer's key keeps their order", async () => {
  const form = createKeyForm(codecOf("json"));
  assert.equal(await form.encodeCanonical({ b: 1, a: 2 }), '{"a":2,"b":1}');
  assert.equal(await form.encodeAsProducer({ b: 1, a: 2 }), '{"b":1,"a":2}');
  assert.equal(await form.asProducer('{"b": 1, "a": 2}'), '{"b":1,"a":2}');
  assert.equal(createKeyForm(codecOf("string")).decode(encodeUtf8("é")), "é");
});

test("a canonical key of a schema codec keeps its values, and needs no registry", async () => {
  const registry = "http://registry.invalid";
  const form = createKeyForm(avro({ registry }));
  const key = {
    id: 1,
    big: 2n ** 60n,
    at: new Date(5),
    bytes: Buffer.of(1),
    list: [{ a: 1, b: 2 }],
  };
  const bytes = await form.encodeCanonical({ ...key, none: null });
  assert.deepEqual(await form.decode(bytes), key);
  const equal = {
    ...key,
    id: 1n,
    big: JSON.rawJSON(`${key.big}`),
    bytes: Uint8Array.of(1),
    list: [{ b: 2, a: 1 }],
    none: undefined,
  };
  assert.equal(await form.encode(equal), await form.identity(bytes));
  assert.equal(await form.identity("no schema id"), "no schema id");

  const schema = { type: "record", name: "Key", fields: [{ name: "id", type: "int", default: 7 }] };
  const withSchema = createKeyForm(avro({ registry, schema }));
  assert.equal(await withSchema.encodeCanonical({}), await form.encodeCanonical({ id: 7 }));
  assert.notEqual(withSchema.fingerprint, form.fingerprint);
});

test("a Date is rounded if its timestamp has a fraction of a millisecond", () => {
  const isRounded = (at: unknown): boolean =>
    hasRoundedDate({ id: 1, none: null, at: [new Date(5)] }, { at: [at] });
  for (const at of [5, 5_000, 5_000_000n, "1970-01-01T00:00:00.005000Z"])
    assert.equal(isRounded(at), false);
  for (const at of [5_001, 5_001_000n, "1970-01-01T00:00:00.005001Z"])
    assert.equal(isRounded(at), true);
});

test("a memo forgets its results when they take too much memory", () => {
  const memo = new Memo();
  for (const key of "abcd") memo.set(key, "x".repeat(key < "c" ? 150_000 : 1));
  assert.deepEqual(
    ["a", "c", "d"].map((key) => memo.get(key)),
    [undefined, "x", "x"],
  );
});

test("a string key with half of a surrogate pair is refused", () => {
  assert.throws(() => createKeyForm(codecOf("string")).encode("a\ud83d"), /surrogate/);
});
