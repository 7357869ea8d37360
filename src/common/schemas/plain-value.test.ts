import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { stringifyJson } from "./json-writer.ts";
import { parseSchema } from "./parse-schema.ts";

type RoundTrip = (value: unknown) => unknown;

async function through(...[type, text]: Parameters<typeof parseSchema>): Promise<RoundTrip> {
  const schema = await parseSchema(type, text);
  return (value) =>
    schema.decode(schema.encode(value), undefined, { plainNumbers: true, bigint: true });
}

function avroWith(type: unknown, more = {}): Promise<RoundTrip> {
  return through(
    "AVRO",
    JSON.stringify({ type: "record", name: "R", fields: [{ name: "probe", type, ...more }] }),
  );
}

function protobufWith(type: string): Promise<RoundTrip> {
  const imports = ["struct", "timestamp", "duration"].map(
    (name) => `import "google/protobuf/${name}.proto";`,
  );
  return through(
    "PROTOBUF",
    `syntax = "proto3"; ${imports.join("")} message M { ${type} probe = 1; } enum E { A = 0; }`,
  );
}

async function jsonFormats(): Promise<RoundTrip[]> {
  return [
    (value) => JSON.parse(stringifyJson(value)!),
    await through("JSON", "{}"),
    await protobufWith("google.protobuf.Value"),
  ];
}

async function allFormats(avroType: unknown, protobufType: string): Promise<RoundTrip[]> {
  return [
    await avroWith(avroType),
    await avroWith(["null", avroType]),
    await protobufWith(protobufType),
    ...(await jsonFormats()),
  ];
}

function assertRead(roundTrip: RoundTrip, values: unknown[], expected: unknown): void {
  for (const probe of values)
    assert.deepEqual(roundTrip(Object.freeze({ probe })), { probe: expected });
}

function assertRefused(roundTrip: RoundTrip, values: unknown[]): void {
  for (const probe of values) assert.throws(() => roundTrip({ probe }), { message: /^probe\b/ });
}

class WithField {
  readonly a = 1;
}

class WithGetter {
  readonly #probe = 1;
  get probe(): number {
    return this.#probe;
  }
}

test("every format writes the entries of a Map or an instance, and refuses an object that hides its content", async () => {
  for (const format of await allFormats({ type: "map", values: "int" }, "map<string, int32>")) {
    assertRead(
      format,
      [
        new Map([["a", 1n]]),
        runInNewContext("new Map([['a', 1]])"),
        new WithField(),
        { a: 1, b: undefined },
      ],
      { a: 1 },
    );
    assertRead(format, [new Map(), runInNewContext("({})"), Object.create(null)], {});
    assertRefused(format, [
      new Map([[{}, 1]]),
      Promise.resolve(),
      /a/,
      new URLSearchParams("a=1"),
      new WithGetter(),
      Object.assign(Object.create({ a: 1 }), { b: 2 }),
    ]);
    assertRead(format, [Object.assign(Object.create({ a: 2, method() {} }), { a: 1 })], { a: 1 });
  }
});

test("every format writes a Set or a typed array as an array", async () => {
  for (const format of await allFormats({ type: "array", items: "int" }, "repeated int32")) {
    assertRead(
      format,
      [new Set([1]), Uint8Array.of(1), BigInt64Array.of(1n), Uint8Array.of(1).buffer],
      [1],
    );
    assertRefused(format, [[NaN], [() => 1]]);
  }
});

test("every format takes a Date for a string, unless it is invalid", async () => {
  const text = "1970-01-01T00:00:00.000Z";
  for (const format of await allFormats("string", "string")) {
    assertRead(format, [new Date(0), Object(text)], text);
    assertRefused(format, [new Date(NaN), Symbol("a")]);
  }
});

test("a getter gives a field of a record its value, instead of the default", async () => {
  for (const format of [await avroWith("int", { default: 0 }), await protobufWith("int32")]) {
    assert.deepEqual(format(new WithGetter()), { probe: 1 });
  }
});

test("JSON refuses what it would write as null, and a circular value", async () => {
  const circular: unknown[] = [];
  circular.push(circular, circular);
  for (const format of await jsonFormats()) {
    assertRefused(format, [NaN, -Infinity, { toJSON: () => NaN }, circular]);
    assertRead(format, [{ toJSON: () => ({ a: new Set(), toJSON: () => 1 }) }], { a: [] });
  }
});

test("JSON Schema reads long numbers as numbers and bigints, which can be forwarded with all digits", async () => {
  const schema = await parseSchema("JSON", "{}");
  const long = "9007199254740993,1234567890.1234567891,100000000000000000000";
  const value = schema.decode(Buffer.from(`[1.0,${long}]`), undefined, {
    plainNumbers: true,
    bigint: true,
  });
  assert.deepEqual(value, [1, 2n ** 53n + 1n, 1234567890.1234567, 10n ** 20n]);
  for (const text of [schema.encode(value).toString(), stringifyJson(value)])
    assert.equal(text, `[1,${long}]`);
});

test("the binary formats refuse a lone surrogate, and a bigint that a double would round", async () => {
  const value = await protobufWith("google.protobuf.Value");
  for (const format of [await avroWith("string"), await protobufWith("string"), value])
    assertRefused(format, ["a\ud83d"]);
  for (const format of [await avroWith("double"), await protobufWith("double"), value]) {
    assertRead(format, [2n ** 53n], 2 ** 53);
    assertRead(format, [1790000000123000000n], 1790000000123e6);
    assertRefused(format, [2n ** 53n + 1n]);
  }
});

test("an Avro union takes the first branch that keeps a value, or else the one that changes least", async () => {
  const record = (name: string, type: string): object => ({
    type: "record",
    name,
    fields: [{ name: "x", type }],
  });
  for (const [union, value, read] of [
    [["null", "float", "double"], 1234567.89, { double: 1234567.89 }],
    [
      ["null", "boolean", "int", "long", "float", "double", "string"],
      52.5200066,
      { double: 52.5200066 },
    ],
    [["null", "bytes", "string"], "café", { string: "café" }],
    [["float", "double"], 0.5, { float: 0.5 }],
    [["float", "long"], 2 ** 24 + 1, { long: 2 ** 24 + 1 }],
    [["double", "long"], 5n, { long: 5 }],
    [["int", "long"], 5n, { long: 5 }],
    [["float", "int"], 0.1, { float: Math.fround(0.1) }],
    [[{ type: "bytes", logicalType: "decimal", precision: 3 }, "string"], "007", { string: "007" }],
    [["string", { type: "long", logicalType: "timestamp-millis" }], new Date(5), 5],
    [[{ type: "array", items: "int" }, "bytes"], Buffer.of(1), Buffer.of(1)],
    [[record("A", "float"), record("B", "double")], { x: 0.1 }, { B: { x: 0.1 } }],
    [[record("A", "float"), record("B", "float")], { x: 0.1 }, { A: { x: Math.fround(0.1) } }],
    [[record("A", "int"), { type: "map", values: "int" }], new Map([["x", 1]]), { map: { x: 1 } }],
  ])
    assertRead(await avroWith(union), [value], read);
});

test("a deep value whose floats are rounded in every branch is not too complex", async () => {
  const node = (name: string, next: unknown): object => ({
    type: "record",
    name,
    fields: [
      { name: "x", type: "float" },
      { name: "next", type: next },
    ],
  });
  const format = await avroWith(node("A", ["null", "A", node("B", ["null", "A", "B"])]));
  let probe: unknown = null;
  for (let depth = 0; depth < 40; depth++) probe = { x: 0.1, next: probe };
  assert.doesNotMatch(JSON.stringify(format({ probe })), /"B"/);
});

test("Protobuf refuses a string that would arrive as another value, and always names the field", async () => {
  for (const [type, ...values] of [
    ["bytes", "hello world", "hi", "YQ==YQ=="],
    ["int64", " "],
    ["google.protobuf.Timestamp", "2026-02-29T00:00:00Z", "2026-04-31T00:00:00Z", 5],
    ["google.protobuf.Duration", "1s500ms"],
    ["E", "B"],
    ["M", 5, { other: 1 }],
  ] as const)
    assertRefused(await protobufWith(type), values);
  assertRead(await protobufWith("bytes"), ["/w==", "_w", "/w==\n"], "/w==");
  const extended = await through(
    "PROTOBUF",
    "message A {} message B { extensions 1; } extend B { optional int32 x = 1; }",
  );
  assert.throws(() => extended({ "[x]": 1 }), /it extends B, not A/);
});

test("a nested Protobuf message does not hide a top-level message of the same name", async () => {
  const schema = await parseSchema(
    "PROTOBUF",
    "package p; message A { message B {} } message B {}",
  );
  assert.deepEqual(
    ["B", "p.A.B"].map((name) => schema.indexesOf?.(name)),
    [[1], [0, 0]],
  );
});

test("a field that only toJSON or a getter in camel case shows does not get the default", async () => {
  class WithJson extends WithField {
    toJSON(): object {
      return { a: 2, full_name: "Ada" };
    }
  }
  class WithCamelCase extends WithField {
    readonly #name = "Ada";
    get fullName(): string {
      return this.#name;
    }
  }
  const fields = [
    { name: "a", type: "int" },
    { name: "full_name", type: "string", default: "" },
  ];
  const avro = await through("AVRO", JSON.stringify({ type: "record", name: "R", fields }));
  const protobuf = await through(
    "PROTOBUF",
    'syntax = "proto3"; message M { int32 a = 1; string full_name = 2; }',
  );
  for (const read of [
    avro(new WithJson()),
    protobuf(new WithJson()),
    protobuf(new WithCamelCase()),
    protobuf(Object.assign(new WithCamelCase(), { full_name: "Ada" })),
    protobuf(Object.assign(new WithJson(), { fullName: "Ada" })),
  ])
    assert.deepEqual(read, { a: 1, full_name: "Ada" });
});

test("an Avro decimal may have an exponent, as small numbers and Decimal libraries print it", async () => {
  const format = await avroWith({ type: "bytes", logicalType: "decimal", precision: 30, scale: 8 });
  assertRead(format, [1.2e-7, "12E-8", { toJSON: () => "1.2e-7" }], "0.00000012");
  assertRead(format, ["-1.25e1", "-125e-1"], "-12.50000000");
  assertRead(format, ["1.5e+21"], "1500000000000000000000.00000000");
  assertRefused(format, [1e-9, "1e22", "1e999999999", "1e"]);
});

test("without bigint, JSON.stringify prints all digits of what JSON Schema has read, and doubles are numbers", async () => {
  const schema = await parseSchema("JSON", "{}");
  const read = (text: string): unknown =>
    schema.decode(Buffer.from(text), undefined, { plainNumbers: true, bigint: false });
  const long = "[9007199254740993,-9223372036854775807,1234567890.1234567891]";
  assert.equal(JSON.stringify(read(long)), long);
  assert.equal(stringifyJson(read(long)), long);
  assert.deepEqual(
    read("[1.0,0.10000000000000001,1.2345678901234568e-05,2.500000000000000000]"),
    [1, 0.1, 1.2345678901234568e-5, 2.5],
  );
});

test("an instance without fields is empty, unless a getter returns private state", async () => {
  const secrets = new WeakMap<object, number>();
  let ticks = 0;
  const withGetter = (get: (this: { name?: string }) => unknown): object =>
    Object.create(Object.defineProperty(class {}.prototype, "shown", { get }));
  class Private {
    readonly #name: string | undefined;
    constructor(name?: string) {
      this.#name = name;
    }
    get shown(): string | undefined {
      return this.#name;
    }
  }
  class Lazy {
    readonly #name = Promise.resolve("Ada");
    get shown(): Promise<string> {
      return (async () => await this.#name)();
    }
  }
  const empty = [
    withGetter(function () {
      return [this.name ?? "none"];
    }),
    withGetter(function () {
      return this.name!.length;
    }),
    withGetter(() => ticks++),
    new Private(),
  ];
  const inWeakMap = withGetter(function () {
    return secrets.get(this);
  });
  secrets.set(inWeakMap, 1);
  const key = Symbol("state");
  const inSymbol = withGetter(function () {
    return Reflect.get(this, key);
  });
  Reflect.set(inSymbol, key, 1);
  const record = { type: "record", name: "Patch", fields: [] };
  for (const format of [
    ...(await allFormats({ type: "map", values: "int" }, "map<string, int32>")),
    await avroWith(record),
    await protobufWith("M"),
  ]) {
    assertRead(format, empty, {});
    assertRefused(format, [new Private("Ada"), new Lazy(), inWeakMap, inSymbol]);
  }
});

test("a DOMException is written with its message, also where it is no native error", async () => {
  const prototype = Object.create(Error.prototype, {
    message: { get: () => "late" },
    [Symbol.toStringTag]: { value: "DOMException" },
  });
  const errors = [new DOMException("late", "TimeoutError"), Object.create(prototype)];
  for (const format of await allFormats({ type: "map", values: "string" }, "map<string, string>"))
    assertRead(format, errors, { message: "late" });
});

test("an Error has only its own properties where the schema has no place for the message", async () => {
  const error = Object.assign(new Error("full"), { code: 5 });
  const jsonWith = (probe: object): Promise<RoundTrip> =>
    through("JSON", JSON.stringify({ properties: { probe } }));
  const numbers = { type: "map", values: "int" };
  for (const format of [
    await jsonWith({ properties: { code: {} }, additionalProperties: false }),
    await jsonWith({ additionalProperties: { type: "number" } }),
    await jsonWith({ anyOf: [{ type: "null" }, { propertyNames: { const: "code" } }] }),
    await avroWith(numbers),
    await avroWith(["null", { type: "map", values: ["null", "int"] }]),
    await protobufWith("map<string, int32>"),
  ]) {
    assertRead(format, [error], { code: 5 });
    assertRefused(format, [new Error("lost"), { code: 5, message: "full" }]);
  }
  for (const format of [
    await avroWith({ type: "map", values: ["int", "string"] }),
    await protobufWith("map<string, google.protobuf.Value>"),
  ])
    assertRead(format, [error], { code: 5, message: "full" });
});

test("an Error is written with its message, or with the fields that a record names", async () => {
  const error = Object.assign(new Error("full"), { probe: "ENOSPC" });
  for (const format of await allFormats({ type: "map", values: "string" }, "map<string, string>")) {
    assertRead(format, [error], { probe: "ENOSPC", message: "full" });
    assertRead(format, [new Error("full")], { message: "full" });
  }
  for (const format of [await avroWith("string", { default: "" }), await protobufWith("string")]) {
    assert.deepEqual(format(error), { probe: "ENOSPC" });
    assert.throws(() => format(new Error("lost")), /content of this Error/);
  }
});

test("no format reads a string that is not UTF-8", async () => {
  for (const [type, text] of [
    ["AVRO", '{"type":"map","values":"string"}'],
    ["PROTOBUF", 'syntax = "proto3"; message M { string a = 1; }'],
    ["JSON", "{}"],
  ] as const) {
    const schema = await parseSchema(type, text);
    const bytes = schema.encode({ a: "\ufffdx" });
    assert.deepEqual(schema.decode(bytes), { a: "\ufffdx" });
    bytes[bytes.indexOf("x")] = 0xfc;
    assert.throws(() => schema.decode(bytes), { code: "SCHEMA_MISMATCH" });
  }
});
