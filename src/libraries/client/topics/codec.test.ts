import assert from "node:assert/strict";
import { test } from "node:test";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { type } from "arktype";
import * as v from "valibot";
import { z } from "zod";
import { codecOf, decodeAtOf, json, type Codec } from "./codec.ts";

test("text of each length is decoded from the middle of a buffer, and malformed text is refused", () => {
  const decode = decodeAtOf(codecOf("string"));
  for (let length = 0; length < 40; length++) {
    for (const last of ["", "\x7f", "\x80", "€"]) {
      const text = "0123456789".repeat(4).slice(0, length) + last;
      const bytes = Buffer.from(`<${text}>`);
      assert.equal(decode(bytes, 1, bytes.length - 1), text);
    }
    const malformed = Buffer.from(`${"a".repeat(length)}\x80`, "latin1");
    assert.throws(() => decode(malformed, 0, malformed.length), /it is not UTF-8/);
  }
});

test("text keeps its byte-order mark, also beside a replacement character", () => {
  assert.equal(codecOf("string").decode(Buffer.from("\ufeff\ufffd")), "\ufeff\ufffd");
});

test("the string codec refuses an array, whose items Node would take for bytes", () => {
  for (const key of [["eu", "ada"], [1, 257], []])
    assert.throws(() => codecOf("string").encode(key as never), /not an array/);
});

test("json(schema) reads back the Date, bigint, Set and Map that its schema asks for", async () => {
  const at = new Date(5);
  const text = at.toISOString();
  const cases: [StandardSchemaV1, unknown][] = [
    [z.date(), at],
    [z.date().refine(() => Promise.resolve(true)), at],
    [z.object({ at: z.array(z.date().nullable()), text: z.string() }), { at: [null, at], text }],
    [z.array(z.bigint()), [5n, 2n ** 60n]],
    [
      z.tuple([z.set(z.number()), z.map(z.string(), z.number())]),
      [new Set([1]), new Map([["a", 1]])],
    ],
    [z.array(z.union([z.date(), z.bigint(), z.null()])), [at, 5n, null]],
    [
      z.array(z.union([z.object({ id: z.bigint() }), z.object({ at: z.date() })])),
      [{ at }, { id: 0n }],
    ],
    [z.union([z.set(z.number()), z.map(z.string(), z.number())]), new Set([1])],
    [z.union([z.date(), z.string()]), text],
    [type({ at: "Date | null", id: "bigint | null" }), { at, id: 5n }],
    [type({ at: "Date", id: "bigint" }), { at, id: 5n }],
    [z.object({ at: z.date().catch(new Date(0)), text: z.string().catch("") }), { at, text }],
    [
      z.array(z.object({ at: z.date(), count: z.number() }).nullable().catch(null)),
      [{ at, count: 1 }],
    ],
    [
      z.lazy(() => z.tuple([z.bigint().catch(0n), z.set(z.number()).catch(new Set())])),
      [5n, new Set([1])],
    ],
    [v.object({ at: v.fallback(v.optional(v.date()), undefined), id: v.bigint() }), { at, id: 5n }],
  ];
  for (const [schema, value] of cases) {
    const codec = json(schema);
    assert.deepEqual(await codec.decode(Buffer.from(await codec.encode(value))), value);
  }
});

test("beside a fallback, a string with a date stays what the schema makes of it", () => {
  const at = new Date(5);
  const year = z.string().transform((text) => text.slice(0, 4));
  const schema = z.object({
    a: year,
    b: year.catch(""),
    c: z.date().catch(new Date(0)),
    d: z.date().catch(at),
  });
  const bytes = Buffer.from(JSON.stringify({ a: at, b: at, c: at, d: "soon", ignored: at }));
  assert.deepEqual(json(schema).decode(bytes), { a: "1970", b: "1970", c: at, d: at });
});

test("json() refuses bytes that are not UTF-8, and reads a replacement character that was written", () => {
  for (const codec of [json(), json(z.string())]) {
    for (const text of ['"M\xfcller"', '"\xed\xa0\xbd"', '"\xef\xbf\xbd\xc3"'])
      assert.throws(() => codec.decode(Buffer.from(text, "latin1")), /it is not UTF-8/);
    assert.equal(codec.decode(Buffer.from('"\ufffd"')), "\ufffd");
  }
});

test("json(schema) converts nothing that it would have written differently", () => {
  for (const schema of [z.date(), z.bigint(), z.set(z.any()), z.map(z.any(), z.any())])
    for (const text of ['"5"', '"2026-02-30T00:00:00.000Z"', "null", "1.5", "1e30", "[1,1]"])
      assert.throws(() => json(schema).decode(Buffer.from(text)), { code: "SCHEMA_MISMATCH" });
});

test("json(schema) warns once if its schema would refuse what it has written", async (t) => {
  const warned = Promise.withResolvers<void>();
  const { mock } = t.mock.method(process, "emitWarning", () => warned.resolve());
  const codec = json(z.object({ at: z.date(), link: z.instanceof(URL).nullable() }));
  for (const link of [null, new URL("a:b"), new URL("a:c")])
    await codec.encode({ at: new Date(5), link });
  await warned.promise;
  assert.equal(mock.callCount(), 1);
  assert.match(String(mock.calls[0]?.arguments[0]), /link: /);
});

test("json(schema) writes the message of an Error unless consumers with the schema would reject or ignore it", async () => {
  const error = Object.assign(new Error("full"), { code: "X" });
  const code = z.string();
  const late = code.refine(async () => true);
  for (const [schema, text] of [
    [z.strictObject({ code }), '{"code":"X"}'],
    [z.strictObject({ code: late }), '{"code":"X"}'],
    [z.object({ code }).catchall(z.number()), '{"code":"X"}'],
    [z.object({ code }), '{"code":"X"}'],
    [z.looseObject({ code }), '{"code":"X","message":"full"}'],
    [z.strictObject({ code: late, message: code }), '{"code":"X","message":"full"}'],
  ] as const) {
    const codec: Codec<unknown> = json(z.array(schema));
    // More values than the codec reads back for its warning.
    for (let count = 0; count < 101; count++)
      assert.equal(String(await codec.encode([error])), `[${text}]`);
  }
});
