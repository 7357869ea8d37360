import assert from "node:assert/strict";
import { Ajv2020 } from "ajv/dist/2020.js";
import avsc from "avsc";
import * as fc from "fast-check";
import { comparableSchema } from "../compare-schemas.ts";
import { isObject } from "../json-text.ts";
import { parseSchema } from "../parse-schema.ts";
import type { SchemaType } from "../schema-format.ts";

/** Makes each choice by its place in a schema, so that two schemas with the same seed differ only in a few places. */
class Dice {
  readonly #seed: string;
  readonly #change: string | undefined;

  constructor(seed: string, change?: string) {
    this.#seed = seed;
    this.#change = change;
  }

  pick<T>(place: string, from: readonly T[]): T {
    const isChanged = this.#change !== undefined && hash(this.#change + place) % 14 === 0;
    return from[hash(`${this.#seed} ${place} ${isChanged}`) % from.length]!;
  }

  /** True for one place in `among`. */
  one(place: string, among: number): boolean {
    return this.pick(place, [...Array.from({ length: among }).keys()]) === 0;
  }
}

function hash(text: string): number {
  let state = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) {
    state = Math.imul(state ^ text.charCodeAt(at), 0x5bd1e995);
    state ^= state >>> 15;
  }
  return state >>> 0;
}

interface Format {
  readonly schema: (dice: Dice) => string;
  /** Checks that the reader reads the writer's values, and returns their number. */
  readonly check: (reader: string, writer: string, dice: Dice) => number | Promise<number>;
}

/** If a generated schema is compatible with a changed one, it reads all values that the changed one writes. */
export async function checkGeneratedPairs(type: SchemaType, numRuns: number): Promise<void> {
  const { schema, check } = FORMATS[type];
  const seen = { refused: 0, withValues: 0 };
  const property = fc.property(fc.noBias(fc.noShrink(fc.nat())), async (seed) => {
    const texts = [schema(new Dice(`${seed}`)), schema(new Dice(`${seed}`, `change ${seed}`))];
    const parsed = await Promise.all(texts.map((text) => comparableSchema(type, text, [])));
    const again = await comparableSchema(type, parsed[0]!.text, []);
    assert.deepEqual(again.incompatibilities(parsed[0]!), [], `${texts[0]} does not read itself`);
    for (const index of texts[0] === texts[1] ? [] : [0, 1]) {
      if (parsed[index]!.incompatibilities(parsed[1 - index]!).length > 0) seen.refused++;
      else if ((await check(texts[index]!, texts[1 - index]!, new Dice(`${seed}`))) > 0)
        seen.withValues++;
    }
  });
  await fc.assert(property, { numRuns });
  // Both verdicts are common, or the property would say nothing.
  assert.ok(Math.min(seen.refused, seen.withValues) > numRuns / 20, JSON.stringify(seen));
}

const AVRO_DEFAULTS: Readonly<Record<string, unknown>> = {
  null: null,
  boolean: true,
  int: 1,
  long: 2,
  float: 0.5,
  double: 1.5,
  string: "s",
  bytes: "b",
};

/** A type and a default for it. */
function avroType(
  dice: Dice,
  place: string,
  depth: number,
  isBranch = false,
): readonly [unknown, unknown] {
  const compound =
    depth < 3 ? ["record", "array", "map", ...(isBranch ? [] : ["union", "union"])] : [];
  const kind =
    depth === 0
      ? "record"
      : dice.pick(place, [...Object.keys(AVRO_DEFAULTS), "enum", "fixed", ...compound]);
  const name = `T${place}`;
  const inner = (step: string): readonly [unknown, unknown] =>
    avroType(dice, place + step, depth + 1, kind === "union");
  if (kind === "array") return [{ type: kind, items: inner("i")[0] }, []];
  if (kind === "map") return [{ type: kind, values: inner("v")[0] }, {}];
  if (kind === "fixed") {
    const size = dice.pick(`${place}size`, [1, 2]);
    return [{ type: kind, name, size }, "x".repeat(size)];
  }
  if (kind === "enum") {
    const symbols = [...["B", "C"].filter((symbol) => !dice.one(place + symbol, 3)), "A"];
    return [
      { type: kind, name, symbols, ...(dice.one(`${place}default`, 2) && { default: "A" }) },
      "A",
    ];
  }
  if (kind === "union") {
    const keyOf = ([type]: readonly [unknown, unknown]): unknown =>
      typeof type === "string"
        ? type
        : ((type as { name?: string }).name ?? (type as { type: string }).type);
    const branches = [
      ...new Map(["x", "y", "z"].map(inner).map((one) => [keyOf(one), one])).values(),
    ];
    return [branches.map(([type]) => type), branches[0]![1]];
  }
  if (kind !== "record") return [kind, AVRO_DEFAULTS[kind]];
  const fields = ["a", "b", "c"]
    .filter((field) => !dice.one(`${place}${field}absent`, 4))
    .map((field) => {
      const [type, value] = inner(field);
      const names = dice.one(`${place}${field}name`, 4)
        ? { name: `${field}2`, aliases: [field] }
        : { name: field };
      return [
        { ...names, type, ...(dice.one(`${place}${field}default`, 2) && { default: value }) },
        value,
      ] as const;
    });
  return [
    { type: kind, name, fields: fields.map(([field]) => field) },
    Object.fromEntries(fields.map(([field, value]) => [field.name, value])),
  ];
}

/** Another library makes the messages, and judges the bytes that ours writes. */
async function checkAvro(readerText: string, writerText: string): Promise<number> {
  const [reader, writer] = [
    await parseSchema("AVRO", readerText),
    await parseSchema("AVRO", writerText),
  ];
  const options = { wrapUnions: true, omitRecordMethods: true };
  const other = avsc.Type.forSchema(JSON.parse(writerText) as avsc.Schema, options);
  const names = (JSON.parse(readerText) as { fields: { name: string }[] }).fields.map(
    ({ name }) => name,
  );
  for (let count = 0; count < 5; count++) {
    const random: unknown = other.random();
    const bytes = other.toBuffer(random);
    assert.deepEqual(
      other.fromBuffer(writer.encode(writer.decode(bytes))),
      other.fromBuffer(bytes),
    );
    // Only bytes that are UTF-8 can be read as a string.
    makeAscii(random);
    const value = writer.decode(other.toBuffer(random), undefined, { reader }) as object;
    assert.deepEqual(Object.keys(value), names);
    assert.deepEqual(reader.decode(reader.encode(value)), value);
  }
  return 5;
}

function makeAscii(value: unknown): void {
  if (Buffer.isBuffer(value)) value.set(value.map((byte) => byte & 0x7f));
  else if (typeof value === "object" && value !== null) Object.values(value).forEach(makeAscii);
}

const PROTO_VALUES: Readonly<Record<string, readonly unknown[]>> = {
  int32: [0, -1, 7],
  int64: ["-9007199254740993", "3"],
  uint32: [4_000_000_000, 1],
  bool: [true, false],
  sint32: [-5, 6],
  sint64: ["-5"],
  fixed32: [9],
  sfixed32: [-9],
  fixed64: ["9"],
  float: [0.5],
  double: [-0.25],
  string: ["", "é"],
  // Only bytes that are UTF-8 can be read as a string.
  bytes: ["YWI="],
  E: [0, 1],
  Inner: [],
  Other: [{}],
};

function protoSchema(dice: Dice): string {
  const isProto3 = dice.one("syntax", 2);
  const body = (place: string, types: readonly string[]): string => {
    const fields = [1, 2, 3, 4]
      .filter((number) => !dice.one(`${place}${number}absent`, 5))
      .map((number) => {
        const labels = [
          isProto3 ? "" : "required",
          "optional",
          "optional",
          "repeated",
          "map",
          "oneof",
          "oneof",
        ];
        const label = dice.pick(`${place}${number}label`, labels);
        const type = dice.pick(`${place}${number}type`, types);
        const end = `${dice.pick(`${place}${number}name`, ["f", "g"])}${number} = ${number};`;
        return label === "map" ? `map<string, ${type}> ${end}` : `${label} ${type} ${end}`;
      });
    const chosen = fields
      .filter((field) => field.startsWith("oneof"))
      .map((field) => field.slice(6));
    const oneof = chosen.length === 0 ? "" : `oneof o { ${chosen.join(" ")} }`;
    return `${fields.filter((field) => !field.startsWith("oneof")).join(" ")} ${oneof}`;
  };
  const types = Object.keys(PROTO_VALUES);
  return `syntax = "proto${isProto3 ? 3 : 2}";
message M { ${body("M", [...types, "Inner", "Inner"])} }
message Inner { ${body(
    "Inner",
    types.filter((type) => type !== "Inner"),
  )} }
message Other {} enum E { A = 0; B = 1; ${dice.one("C", 2) ? "C = 2;" : ""} }`;
}

/** The label, type and name of each field of a generated message. */
function protoFields(text: string, message: string): readonly (readonly string[])[] {
  const line = text.split("\n").find((one) => one.startsWith(`message ${message} `)) ?? "";
  return [
    ...line.matchAll(/(?:(map)<string, |(required|optional|repeated) )?(\w+)>? (\w\d) =/g),
  ].map((match) => {
    const isInOneof = line.lastIndexOf("oneof", match.index) > 0;
    return [match[1] ?? match[2] ?? (isInOneof ? "oneof" : ""), match[3]!, match[4]!];
  });
}

function protoValue(text: string, message: string, dice: Dice, place: string): object {
  const fields = protoFields(text, message);
  const chosen = dice.pick(`${place}oneof`, [
    undefined,
    ...fields.filter(([label]) => label === "oneof"),
  ]);
  const entries = fields.flatMap((field) => {
    const [label, type = "", name = ""] = field;
    if (label === "oneof" ? field !== chosen : label !== "required" && dice.one(place + name, 3))
      return [];
    const value =
      type === "Inner"
        ? protoValue(text, type, dice, place + name)
        : dice.pick(`${place}${name}v`, PROTO_VALUES[type]!);
    return [
      [
        name,
        label === "map" ? { k: value } : label === "repeated" ? [value, value] : value,
      ] as const,
    ];
  });
  return Object.fromEntries(entries);
}

async function checkProtobuf(readerText: string, writerText: string, dice: Dice): Promise<number> {
  const [reader, writer] = [
    await parseSchema("PROTOBUF", readerText),
    await parseSchema("PROTOBUF", writerText),
  ];
  for (let count = 0; count < 5; count++) {
    const written = protoValue(writerText, "M", dice, `${count}`) as Record<string, unknown>;
    const bytes = writer.encode(written);
    const read = writer.decode(bytes, [0], { reader }) as Record<string, unknown>;
    const asWritten = writer.decode(bytes) as Record<string, unknown>;
    for (const [label, type, name = ""] of protoFields(readerText, "M")) {
      const [ownLabel, ownType, ownName = ""] =
        protoFields(writerText, "M").find((one) => one[2]?.[1] === name[1]) ?? [];
      const isSame =
        type === ownType &&
        type !== "Inner" &&
        (label === "repeated") === (ownLabel === "repeated");
      // A field without presence does not write its zero.
      if (isSame && ownName in written && ownLabel !== "") {
        assert.deepEqual(read[name], asWritten[ownName], `${readerText}\n${writerText}`);
      }
    }
  }
  return 5;
}

const SCALARS: readonly unknown[] = [null, true, 0, 1, 2, 3, 1.5, "", "a", "ab", "ba"];
const NAMES = ["a", "b", "x1"];

/** Ways to choose the keywords of the schema at one place. */
interface Place {
  readonly dice: Dice;
  readonly place: string;
  readonly maybe: (keyword: string, among: number, value: () => unknown) => object;
  readonly oneOf: (keyword: string, among: number, values: readonly unknown[]) => object;
  readonly inner: (step: string, kind?: string) => unknown;
}

const COMPOUND = [
  "object",
  "object",
  "object",
  "array",
  "array",
  "anyOf",
  "allOf",
  "oneOf",
  "not",
  "if",
];

function jsonSchema(dice: Dice, place: string, depth: number, forced?: string): unknown {
  const maybe = (keyword: string, among: number, value: () => unknown): object =>
    dice.one(`${place}/${keyword}?`, among) ? { [keyword]: value() } : {};
  const oneOf = (keyword: string, among: number, values: readonly unknown[]): object =>
    maybe(keyword, among, () => dice.pick(`${place}/${keyword}`, values));
  const inner = (step: string, kind?: string): unknown =>
    jsonSchema(dice, `${place}/${step}`, depth + 1, kind);
  // A definition that applied itself to the same value would never end.
  const mayRefer = !place.startsWith("$") || /properties|items/.test(place);
  const leaves = [
    "string",
    "number",
    "integer",
    "types",
    "enum",
    "any",
    ...(mayRefer ? ["ref", "ref"] : []),
  ];
  const kind =
    forced ??
    dice.pick(
      place,
      depth === 0 ? COMPOUND : depth < 3 ? [...leaves, ...leaves, ...COMPOUND] : leaves,
    );
  const here = { dice, place, maybe, oneOf, inner };
  const kinds = { ...simpleKinds(here), ...compoundKinds(here) };
  const limits = ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"];
  return (
    kinds[kind]?.() ??
    Object.assign({ type: kind }, ...limits.map((keyword) => oneOf(keyword, 4, [1, 2, 3])))
  );
}

function simpleKinds({ dice, place, oneOf }: Place): Readonly<Record<string, () => unknown>> {
  return {
    any: () => !dice.one(`${place}!`, 5),
    ref: () => ({ $ref: `#/$defs/${dice.pick(`${place}$`, ["p", "q"])}` }),
    types: () => ({
      type: dice.pick(`${place}t`, [
        ["string", "null"],
        ["integer", "boolean", "null"],
        ["object", "string"],
      ]),
    }),
    enum: () => ({
      enum: [
        "a",
        ...[1, 1.5, null, "ab", [1], { a: 1 }].filter((_, index) => dice.one(place + index, 3)),
      ],
    }),
    string: () => ({
      type: "string",
      ...oneOf("maxLength", 3, [0, 1, 2]),
      ...oneOf("minLength", 3, [1, 2]),
      ...oneOf("pattern", 4, ["^a", "b"]),
    }),
  };
}

function compoundKinds({
  dice,
  place,
  maybe,
  oneOf,
  inner,
}: Place): Readonly<Record<string, () => unknown>> {
  return {
    array: () => ({
      type: "array",
      ...maybe("items", 2, () => inner("items")),
      ...maybe("prefixItems", 3, () => [inner("items0")]),
      ...maybe("contains", 6, () => inner("items?")),
      ...oneOf("maxContains", 6, [1, 2]),
      ...oneOf("maxItems", 4, [1, 2]),
      ...oneOf("minItems", 6, [1, 2]),
      ...oneOf("uniqueItems", 6, [true]),
    }),
    object: () => ({
      type: "object",
      properties: Object.fromEntries(
        NAMES.filter((name) => dice.one(place + name, 2)).map((name) => [
          name,
          inner(`properties${name}`),
        ]),
      ),
      required: NAMES.filter((name) => dice.one(`${place}${name}!`, 6)),
      ...maybe(
        "additionalProperties",
        2,
        () => !dice.one(`${place}closed`, 2) && inner("properties*"),
      ),
      ...maybe("patternProperties", 5, () => ({
        [dice.pick(`${place}^`, ["^x", "1$"])]: inner("properties^"),
      })),
      ...oneOf("dependentRequired", 8, [{ a: ["b"] }, { b: ["x1"] }]),
      ...maybe("dependentSchemas", 10, () => ({ a: inner("dependent", "object") })),
      ...maybe("propertyNames", 10, () => inner("names", "string")),
      ...oneOf("maxProperties", 8, [1, 2]),
    }),
    anyOf: () => ({
      anyOf: [inner("0"), inner("1"), ...(dice.one(`${place}2?`, 2) ? [inner("2")] : [])],
    }),
    allOf: () => ({
      allOf: [inner("0", "object"), inner("1", "object")],
      ...oneOf("unevaluatedProperties", 3, [false]),
    }),
    // Several objects in a oneOf may overlap: see the rules in docs/develop/schema-formats.md.
    oneOf: () => ({
      oneOf: [
        inner("0"),
        ...["1", "2"].map((step) =>
          inner(step, dice.pick(`${place}${step}k`, ["string", "number", "integer", "array"])),
        ),
      ],
    }),
    not: () => ({ not: inner("not") }),
    if: () =>
      Object.fromEntries(["if", "then", "else"].map((keyword) => [keyword, inner(keyword)])),
  };
}

function jsonValue(dice: Dice, place: string, depth: number): unknown {
  const kind = dice.pick(
    place,
    depth === 0
      ? ["object", "object", "array"]
      : depth < 3
        ? ["", "", "", "object", "array"]
        : [""],
  );
  if (kind === "") return dice.pick(`${place}v`, SCALARS);
  const names = [...NAMES, "y"].filter((name) => dice.one(`${place}${name}?`, 3));
  const entries = names.map((name) => [name, jsonValue(dice, place + name, depth + 1)] as const);
  return kind === "array" ? entries.map(([, value]) => value) : Object.fromEntries(entries);
}

const JSON_VALUES = [
  ...SCALARS,
  ...Array.from({ length: 600 }, (_, index) => jsonValue(new Dice("values"), `${index}`, 0)),
];

/** Ajv may accept an empty array despite `contains`, as after `prefixItems`. So it also gets the `minItems` that `contains` implies. */
function withImpliedLength(value: unknown): unknown {
  return isObject(value) && "contains" in value ? { minItems: 1, ...value } : value;
}

/** Ajv forgets the evaluated `properties` beside a dependent schema that does not apply. In `allOf` it means the same. */
function withDependentsApart(value: unknown): unknown {
  if (!isObject(value) || !("dependentSchemas" in value)) return value;
  const { dependentSchemas, allOf = [], ...rest } = value;
  return { ...rest, allOf: [{ dependentSchemas }, allOf].flat() };
}

/** The library judges the schemas as they are written. */
function checkJson(readerText: string, writerText: string): number {
  const ajv = new Ajv2020({
    strict: false,
    meta: false,
    validateSchema: false,
    code: { optimize: false },
  });
  const [reads, writes] = [readerText, writerText].map((text) =>
    ajv.compile(
      JSON.parse(text, (_key, value) => withDependentsApart(withImpliedLength(value))) as object,
    ),
  );
  const values = JSON_VALUES.filter((value) => writes!(value));
  const unread = values.filter((value) => !reads!(value));
  assert.deepEqual(
    unread.slice(0, 1),
    [],
    `${readerText}\ndoes not read ${JSON.stringify(unread[0])} of\n${writerText}`,
  );
  return values.length;
}

const FORMATS: Readonly<Record<SchemaType, Format>> = {
  AVRO: { schema: (dice) => JSON.stringify(avroType(dice, "", 0)[0]), check: checkAvro },
  PROTOBUF: { schema: protoSchema, check: checkProtobuf },
  JSON: {
    schema(dice) {
      const $defs = { p: jsonSchema(dice, "$p", 1), q: jsonSchema(dice, "$q", 1, "object") };
      return JSON.stringify({ ...(jsonSchema(dice, "", 0) as object), $defs });
    },
    check: checkJson,
  },
};
