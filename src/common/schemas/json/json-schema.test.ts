import assert from "node:assert/strict";
import { test } from "node:test";
import { comparableSchema } from "../compare-schemas.ts";
import { parseSchema } from "../parse-schema.ts";
import { schemaPattern } from "./schema-pattern.ts";

const text = { type: "string" };
const draft = (number: string): string => `http://json-schema.org/draft-${number}/schema#`;

test("schemas are taken as tools write them, and check values", async () => {
  const dependent = {
    properties: { a: text, b: true },
    dependentSchemas: { b: { properties: { c: text } } },
    unevaluatedProperties: false,
  };
  const rows: readonly (readonly [schema: object, fitting: unknown, unfit: unknown])[] = [
    [{ $schema: "https://json-schema.org/draft-07/schema#", ...text }, "a", 1],
    [{ $schema: "https://example.com/own-dialect", ...text }, "a", 1],
    [
      { $schema: draft("04"), properties: { id: text }, enum: [{ id: "a" }] },
      { id: "a" },
      { id: 1 },
    ],
    [{ $schema: draft("07"), type: "array", prefixItems: [text] }, [1], 1],
    [{ prefixItems: [text], items: false }, ["a"], ["a", "b"]],
    [{ items: [text], additionalItems: false }, ["a"], ["a", "b"]],
    [
      {
        id: "urn:jsonschema:A",
        type: "object",
        properties: { a: { $ref: "urn:jsonschema:A" }, b: { ...text, required: true } },
      },
      { a: {} },
      { a: 1 },
    ],
    [{ nullable: true, maxLength: 1 }, null, "ab"],
    [{ nullable: true, ...text }, null, 1],
    [
      { properties: { a: { $id: "/same", ...text }, b: { $id: "/same", type: "null" } } },
      { a: "", b: null },
      { b: "" },
    ],
    [
      {
        properties: { a: { $id: "/a", items: { $ref: "#/definitions/t" } } },
        definitions: { t: text },
      },
      { a: ["x"] },
      { a: [1] },
    ],
    [{ items: { $ref: "#t" }, $defs: { any: { $anchor: "t", ...text } } }, ["a"], [1]],
    [{ items: { $ref: "#/$defs/a~1b%20c" }, $defs: { "a/b c": text } }, ["a"], [1]],
    [{ enum: ["a", "a"], examples: "a", title: 7 }, "a", "b"],
    [{ properties: { constructor: text }, required: ["toString"] }, { toString: 1 }, {}],
    [{ ...text, anyOf: [{ $ref: "#" }] }, "a", 1],
    [
      { patternProperties: { "(?i)^[\\w-.]+$": text }, additionalProperties: false },
      { "A.b": "" },
      { "a b": "" },
    ],
    [{ allOf: [{ properties: { a: text } }], unevaluatedProperties: false }, { a: "" }, { b: "" }],
    [dependent, { a: "" }, { a: "", c: "" }],
    [dependent, { a: "", b: 1, c: "" }, { b: 1, c: 1 }],
    [{ prefixItems: [true, true, text], uniqueItems: true }, [1, 2], [1, 1]],
    [{ prefixItems: [true, text], contains: text }, ["a"], [1]],
    [{ items: { contains: text } }, [["a"], 1], [["a"], []]],
    [{ contains: text, minContains: 0, maxContains: 1 }, [], ["a", "b"]],
  ];
  for (const [schema, fitting, unfit] of rows) {
    const json = JSON.stringify(schema);
    const [one, other] = [
      await comparableSchema("JSON", json, []),
      await comparableSchema("JSON", json, []),
    ];
    assert.deepEqual(one.incompatibilities(other), [], json);
    const parsed = await parseSchema("JSON", json);
    assert.deepEqual(parsed.decode(parsed.encode(fitting)), fitting, json);
    assert.throws(() => parsed.encode(unfit), { code: "SCHEMA_MISMATCH" }, json);
  }
});

test("patterns may be those of Java", () => {
  for (const [pattern, fitting, unfit] of [
    [String.raw`^[\w-.]+\-\_$`, "a-.-_", "a,-_"],
    [String.raw`(?i)^abc\z`, "ABC", "ABCD"],
    [String.raw`\A\p{Alnum}++\p{Punct}\Z`, "a1!\n", "é!"],
    [String.raw`^\Q.*\E{x}]$`, ".*{x}]", "ab{x}]"],
    ["^[a-z&&[^aeiou]]+$", "xyz", "xa"],
    [String.raw`^[^\d[a-c]]\p{IsGreek}\x{1F600}$`, "dα😀", "bα😀"],
    ["(?x) ^(?>a|b) c # a comment", "ac", "a c"],
    [String.raw`^\p{L}.$`, "é😀", "1a"],
  ] as const) {
    assert.deepEqual(
      [fitting, unfit].map((one) => schemaPattern(pattern)?.test(one)),
      [true, false],
      pattern,
    );
  }
});

test("a malformed keyword is refused in a new schema, and does not keep a stored one from being read", async () => {
  for (const [schema, message] of [
    [{ type: "text" }, /there is no type "text"/],
    [{ properties: { a: { minLength: "1" } } }, /"minLength" must be a number, not "1"/],
    [{ properties: { a: "string" } }, /"a" in "properties" must be a schema/],
    [{ required: "a" }, /"required" must be a list of names/],
    [{ pattern: "(" }, /"\(" is not a regular expression/],
    [{ pattern: "[a" }, /is not a regular expression/],
    [{ items: { $ref: "#/definitions/gone" } }, /no schema for the \$ref "#\/definitions\/gone"/],
    [{ $ref: "https://example.com/remote.json" }, /no schema for the \$ref/],
  ] as const) {
    const json = JSON.stringify(schema);
    await assert.rejects(comparableSchema("JSON", json, []), { code: "INVALID_SCHEMA", message });
    await comparableSchema("JSON", json, [], { isNew: false });
    assert.deepEqual((await parseSchema("JSON", json)).decode(Buffer.from("[1]")), [1]);
  }
  const unresolved = await parseSchema("JSON", '{"$ref":"gone.json"}');
  assert.throws(() => unresolved.encode(1), { code: "INVALID_SCHEMA" });
});

test("a change in a referenced document is found, also where that document refers to its own parts", async () => {
  const withLine = (type: string) =>
    comparableSchema("JSON", '{"items":{"$ref":"line.json"},"definitions":{"qty":{}}}', [
      {
        name: "line.json",
        schema: `{"items":{"$ref":"#/definitions/qty"},"definitions":{"qty":{"type":"${type}"}}}`,
      },
    ]);
  const [problem] = (await withLine("string")).incompatibilities(await withLine("integer"));
  assert.deepEqual([problem?.type, problem?.path], ["TYPE_CHANGED", "/items/items"]);
});

test("a value gets the reader's defaults, behind references and in the option that it is meant for", async () => {
  const event = (kind: string): object => ({
    properties: { kind: { const: kind }, by: { default: kind } },
  });
  const reader = await parseSchema(
    "JSON",
    JSON.stringify({
      properties: {
        currency: { default: "EUR" },
        note: { ...text, default: null },
        tags: { default: [] },
        lines: { items: { anyOf: [{ $ref: "#/$defs/line" }, { type: "null" }] } },
        events: { additionalProperties: { oneOf: [event("a"), event("b")] } },
      },
      $defs: {
        line: { type: "object", allOf: [{ properties: { count: { $ref: "#/$defs/one" } } }] },
        one: { default: 1 },
      },
    }),
  );
  const writer = await parseSchema("JSON", "{}");
  const bytes = writer.encode({
    currency: null,
    lines: [{}, null, { count: 2 }],
    events: { x: { kind: "b" }, y: {} },
  });
  const [first, second] = [1, 2].map(
    () => writer.decode(bytes, undefined, { reader }) as { tags: unknown },
  );
  assert.deepEqual(first, {
    currency: null,
    tags: [],
    lines: [{ count: 1 }, null, { count: 2 }],
    events: { x: { kind: "b", by: "b" }, y: {} },
  });
  assert.notEqual(first?.tags, second?.tags);
});

test("the canonical text keeps the order of names and the digits of numbers, and the normalized one sorts the names", async () => {
  const json =
    '{ "properties": {"404": {}, "200": {}}, "enum": [1.0, 1e3, 0.0000001, -0, "\\u0041 b"] }';
  const values = '"enum":[1.0,1E+3,1E-7,0,"A b"]';
  const [plain, normalized] = await Promise.all(
    [false, true].map((normalize) => comparableSchema("JSON", json, [], { normalize })),
  );
  assert.equal(plain?.text, `{"properties":{"404":{},"200":{}},${values}}`);
  assert.equal(normalized?.text, `{${values},"properties":{"200":{},"404":{}}}`);
  // Moldau has stored the numbers as JavaScript writes them.
  assert.equal(
    (await comparableSchema("JSON", JSON.stringify(JSON.parse(json)), [])).identity,
    plain?.identity,
  );
});

test("the common formats of strings are checked, and other formats are annotations", async () => {
  const rows = [
    ["uuid", "123e4567-e89b-12d3-a456-426614174000", "x"],
    ["date", "2024-02-29", "2026-02-29", "2026-13-01", "2026"],
    ["time", "23:59:60.5+01:00", "24:00:00"],
    ["date-time", "2026-01-31T12:00:00", "2026-01-31", "2026-01-32T12:00Z", "2026-01-31x12:00Z"],
    ["email", "ada@example.com", "ada"],
    ["uri", "urn:isbn:1", "/path"],
    ["ipv4", "10.0.0.255", "10.0.0.256", "10.0.0"],
    ["ipv6", "::1", "1::2::3"],
    ["constructor", "anything"],
  ] as const;
  const properties = Object.fromEntries(rows.map(([format]) => [format, { ...text, format }]));
  const schema = await parseSchema("JSON", JSON.stringify({ properties }));
  for (const [format, valid, ...invalid] of rows) {
    assert.deepEqual(schema.decode(schema.encode({ [format]: valid })), { [format]: valid });
    for (const value of invalid)
      assert.throws(() => schema.encode({ [format]: value }), /must match format/, value);
  }
});

test("a value that changes while it is read is never written in a form that the schema rejects", async () => {
  const number = { type: "number" };
  const schema = await parseSchema(
    "JSON",
    JSON.stringify({ properties: { a: number, list: { items: number } } }),
  );
  for (let fittingReads = 1; fittingReads <= 4; fittingReads++) {
    const changing = (holder: object, key: string): object => {
      let reads = 0;
      const get = (): unknown => (++reads <= fittingReads ? 1 : "text");
      return Object.defineProperty(holder, key, { get, enumerable: true });
    };
    for (const value of [changing({}, "a"), { list: changing([0], "0") }]) {
      const written = await Promise.try(() => schema.encode(value)).then(
        String,
        ({ code }) => code,
      );
      assert.match(written, /^(SCHEMA_MISMATCH|\{"a":1\}|\{"list":\[1\]\})$/);
    }
  }
});

test("a field of an instance that the schema names and JSON leaves out is refused at any depth", async () => {
  class User {
    readonly id = 1;
    readonly #name = "Ada";
    get name(): string {
      return this.#name;
    }
  }
  const user = new User();
  const named = { properties: { name: text } };
  const rows = [
    [named, user, "name"],
    [named, new TypeError("wrong"), "name"],
    [{ properties: { cause: text } }, new Error("wrong", { cause: "full" }), "cause"],
    [named, Object.assign(new Map(), { name: "Ada" }), "name"],
    [{ unevaluatedProperties: named }, { first: user }, "first"],
    [{ properties: { all: { contains: named } } }, { all: [user] }, "all"],
    [{ anyOf: [text, { $ref: "#/$defs/user" }], $defs: { user: named } }, user, "name"],
    [{ properties: { all: { items: named } } }, { all: new Set([user]) }, "all"],
    [{ additionalProperties: named }, new Map([["first", user]]), "first"],
    [{ patternProperties: { "^f": named } }, { toJSON: () => ({ first: user }) }, "first"],
  ] as const;
  for (const [schema, value, start] of rows) {
    const parsed = await parseSchema("JSON", JSON.stringify(schema));
    assert.throws(() => parsed.encode(value), new RegExp(`: ${start}.*JSON would leave it out`));
  }
  const outer = await parseSchema(
    "JSON",
    JSON.stringify({ properties: { name: text, size: text } }),
  );
  assert.equal(String(outer.encode(new Map([["a", 1]]))), '{"a":1}');
  assert.equal(String(outer.encode({ user })), '{"user":{"id":1}}');
});

test("multipleOf is judged by the decimal digits that are written", async () => {
  const cents = await parseSchema("JSON", '{"multipleOf":0.01}');
  for (const whole of [0, 19, -7, 123_456_789_012]) {
    for (let part = 0; part < 100; part++) {
      const price = `${whole}.${String(part).padStart(2, "0")}`;
      assert.equal(cents.decode(cents.encode(Number(price))), Number(price));
      assert.throws(() => cents.encode(Number(`${price}1`)), /must be multiple of 0\.01/);
    }
  }
});

/** A double rounds it to 2^53. */
const ODD = 2n ** 53n + 1n;

test("a default beyond 2^53 is read as the same number in a message is", async () => {
  const reader = await parseSchema(
    "JSON",
    `{"properties":{"id":{"type":"integer","default":${ODD}},"all":{"default":[${ODD}]},"one":{"default":1.0}}}`,
  );
  const full = Buffer.from(`{"id":${ODD},"all":[${ODD}],"one":1}`);
  for (const form of [{}, { plainNumbers: true }, { plainNumbers: true, bigint: false }]) {
    const reading = { reader, ...form };
    assert.deepEqual(
      reader.decode(Buffer.from("{}"), undefined, reading),
      reader.decode(full, undefined, reading),
    );
  }
});

test("a comparison tells constants beyond 2^53 apart, and such numbers still check values", async () => {
  const problems = async (reader: string, writer: string): Promise<number> =>
    (await comparableSchema("JSON", reader, [])).incompatibilities(
      await comparableSchema("JSON", writer, []),
    ).length;
  const constant = `{"const":${ODD}}`;
  assert.equal(await problems(`{"enum":[${ODD - 1n}]}`, constant), 1);
  const onlyIf = (id: bigint): string => `{"if":{"const":${id}},"else":{"type":"string"}}`;
  assert.ok((await problems(onlyIf(ODD - 1n), onlyIf(ODD))) > 0);
  for (const fitting of [
    `{"enum":[1,${ODD}]}`,
    `{"type":"integer","minimum":0,"maximum":${ODD}}`,
  ]) {
    assert.equal(await problems(fitting, constant), 0);
    const schema = await parseSchema("JSON", fitting);
    assert.equal(String(schema.encode(ODD)), String(ODD));
    assert.throws(() => schema.encode(2n * ODD), { code: "SCHEMA_MISMATCH" });
  }
});
