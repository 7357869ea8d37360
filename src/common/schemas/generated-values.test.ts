import assert from "node:assert/strict";
import { test } from "node:test";
import { fromBinary, fromJson, toBinary, toJson, type JsonValue } from "@bufbuild/protobuf";
import { Ajv2020 } from "ajv/dist/2020.js";
import avsc from "avsc";
import {
  avroRecord,
  changed,
  Choices,
  jsonType,
  protobufFile,
} from "./generated-values.fixture.ts";
import { parseSchema } from "./parse-schema.ts";
import { protobufFiles } from "./protobuf/proto-files.ts";
import { SchemaProblem } from "./schema-problem.ts";

const SEEDS = 120;
const VALUES = 8;
const REFUSED = Symbol("refused");

/** avsc has no longs beyond 2^53 of its own. */
const exactLong = avsc.types.LongType.__with({
  fromBuffer(bytes: Buffer) {
    const value = bytes.readBigInt64LE();
    return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  },
  toBuffer: (value: number | bigint) => Buffer.from(BigInt64Array.of(BigInt(value)).buffer),
  isValid: (value: unknown) => typeof value === "bigint" || Number.isSafeInteger(value),
  fromJSON: Number,
  toJSON: Number,
  compare: () => 0,
});

function avscType(schema: unknown): avsc.Type {
  const typeHook = (type: unknown): avsc.Type | undefined =>
    type === "long" || (type as { type?: unknown }).type === "long" ? exactLong : undefined;
  return avsc.Type.forSchema(schema as avsc.Schema, { typeHook, wrapUnions: false });
}

/** avsc's records are instances of its classes. */
function plain(value: unknown): unknown {
  if (typeof value !== "object" || value === null || Buffer.isBuffer(value)) return value;
  if (Array.isArray(value)) return value.map(plain);
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, plain(inner)]));
}

function outcome(
  run: () => unknown,
  kind: abstract new (...args: never[]) => Error = Error,
): unknown {
  try {
    return run();
  } catch (thrown) {
    if (thrown instanceof kind) return REFUSED;
    throw thrown;
  }
}

test("Avro has the bytes and values of avsc, also with a later schema, and refuses wrong values and cut bytes", async () => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const choices = new Choices(seed);
    const { schema, reader, make } = avroRecord(choices);
    const [own, later] = [
      await parseSchema("AVRO", JSON.stringify(schema)),
      await parseSchema("AVRO", JSON.stringify(reader)),
    ];
    const [other, otherLater] = [avscType(schema), avscType(reader)];
    const resolver = otherLater.createResolver(other);
    for (let count = 0; count < VALUES; count++) {
      const value = make(choices);
      const bytes = own.encode(value);
      assert.deepEqual(bytes, other.toBuffer(value), `seed ${seed}`);
      assert.deepEqual(own.decode(bytes), value, `seed ${seed}`);
      const evolved = plain(otherLater.fromBuffer(bytes, resolver, true));
      assert.deepEqual(own.decode(bytes, undefined, { reader: later }), evolved, `seed ${seed}`);
      assert.throws(
        () => own.encode(changed(choices, value, [Symbol("wrong"), "\ud800", 2n ** 1024n])),
        SchemaProblem,
      );
      if (bytes.length > 0)
        assert.throws(
          () => own.decode(bytes.subarray(0, choices.below(bytes.length))),
          /it ends too early/,
        );
    }
  }
});

test("Protobuf has the bytes, values and refusals of its library, also for damaged bytes", async () => {
  const others = [
    null,
    0,
    -1,
    1.5,
    2 ** 31,
    2 ** 32,
    1e39,
    "-1",
    "18446744073709551616",
    "\ud800",
    true,
    [],
    [null],
    {},
  ];
  const options = { useProtoFieldName: true, alwaysEmitImplicit: true };
  let written = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const choices = new Choices(seed);
    const { schema, make } = protobufFile(choices);
    const own = await parseSchema("PROTOBUF", schema);
    const type = protobufFiles(schema, []).registry.getMessage("M0")!;
    for (let count = 0; count < VALUES * 2; count++) {
      const value = count < VALUES ? make(choices) : changed(choices, make(choices), others);
      const bytes = outcome(() => own.encode(value), SchemaProblem);
      const expected = outcome(() =>
        Buffer.from(toBinary(type, fromJson(type, value as JsonValue))),
      );
      // We also refuse some values that the library would change.
      if (bytes !== REFUSED || count < VALUES) assert.deepEqual(bytes, expected, `seed ${seed}`);
      if (!Buffer.isBuffer(bytes)) continue;
      written++;
      for (const message of [bytes, choices.damaged(bytes), choices.damaged(bytes)]) {
        const read = outcome(() => own.decode(message), SchemaProblem);
        const wanted = outcome(() => toJson(type, fromBinary(type, message), options));
        assert.deepEqual(read, wanted, `seed ${seed}`);
        assert.equal(JSON.stringify(read), JSON.stringify(wanted), `seed ${seed}`);
      }
    }
  }
  assert.ok(written > SEEDS * VALUES * 0.8, `only ${written} values were written`);
});

test("a Date in Protobuf has the bytes of its text", async () => {
  const own = await parseSchema(
    "PROTOBUF",
    'syntax = "proto3"; import "google/protobuf/timestamp.proto"; message M { google.protobuf.Timestamp at = 1; }',
  );
  for (const timeMs of [
    0, 1, -1, 1000, -1500, 1_700_000_000_123, -62_135_596_800_001, 253_402_300_800_000,
  ]) {
    const date = new Date(timeMs);
    assert.deepEqual(
      outcome(() => own.encode({ at: date })),
      outcome(() => own.encode({ at: date.toJSON() })),
    );
  }
});

test("JSON Schema judges a value by the text that is written", async () => {
  const hidden = (name: string, value: unknown): object =>
    Object.defineProperty({}, name, { value });
  const others = [
    undefined,
    null,
    1.5,
    "x",
    new Date(0),
    [undefined],
    {},
    hidden("f0", 1),
    hidden("f0", "x"),
    hidden("toJSON", () => 1),
    Object.create(hidden("f0", 1)),
  ];
  const ajv = new Ajv2020({ ownProperties: true, strict: false });
  for (let seed = 0; seed < SEEDS / 2; seed++) {
    const choices = new Choices(seed);
    const { schema, make } = jsonType(choices);
    const [own, validate] = [
      await parseSchema("JSON", JSON.stringify(schema)),
      ajv.compile(schema),
    ];
    for (const value of [
      make(choices),
      ...others,
      ...others.map((other) => changed(choices, make(choices), [other])),
    ]) {
      const text: string | undefined = JSON.stringify(value);
      const expected = text !== undefined && validate(JSON.parse(text)) ? text : REFUSED;
      assert.equal(
        outcome(() => own.encode(value).toString(), SchemaProblem),
        expected,
        `seed ${seed}`,
      );
    }
  }
});

test("JSON Schema does not take a member that all objects inherit for a property", async () => {
  for (const name of Object.getOwnPropertyNames(Object.prototype)) {
    const own = await parseSchema("JSON", JSON.stringify({ required: [name] }));
    assert.throws(() => own.encode({}), /must have required property/);
  }
});

test("a getter may encode another value, and a message keeps its bytes after the next one", async () => {
  const own = await parseSchema("AVRO", '{"type":"array","items":"string"}');
  const first = own.encode(["first"]);
  const value = Object.defineProperty(["a", ""], 1, {
    get: () => own.encode(["inner"]).toString("hex"),
  });
  assert.deepEqual(own.decode(own.encode(value)), [...value]);
  assert.deepEqual(own.decode(first), ["first"]);
});

test("Avro has a limit of 1,000 levels, whatever the innermost record is", async () => {
  const leaf = { type: "record", name: "Leaf", fields: [{ name: "n", type: "int" }] };
  const own = await parseSchema(
    "AVRO",
    JSON.stringify({ type: "record", name: "R", fields: [{ name: "next", type: [leaf, "R"] }] }),
  );
  const nested = (levels: number): object =>
    levels === 2 ? { next: { Leaf: { n: 1 } } } : { next: { R: nested(levels - 1) } };
  const bytes = own.encode(nested(1000));
  assert.equal(JSON.stringify(own.decode(bytes)), JSON.stringify(nested(1000)));
  assert.throws(() => own.encode(nested(1001)), /nested too deeply/);
  assert.throws(() => own.decode(Buffer.concat([Buffer.of(2), bytes])), /deeper than 1000/);
});

test("an Avro reader goes on after it has dropped the functions of too many pairs of types", async () => {
  const fields = Array.from({ length: 1001 }, (_, at) => ({
    name: `f${at}`,
    type: "null",
    default: null,
  }));
  const branches = Array.from({ length: 120 }, (_, at) => ({
    type: "record",
    name: `n${at}.R`,
    fields: [],
  }));
  const writer = await parseSchema("AVRO", JSON.stringify(branches));
  const reader = await parseSchema("AVRO", JSON.stringify({ type: "record", name: "R", fields }));
  for (const { name } of [...branches, branches[0]!]) {
    assert.equal(
      Object.keys(writer.decode(writer.encode({ [name]: {} }), undefined, { reader }) as object)
        .length,
      fields.length,
    );
  }
});
