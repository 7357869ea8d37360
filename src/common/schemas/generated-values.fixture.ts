/** Generates schemas of the three formats with values, from a seed. Some values and bytes are wrong on purpose. */

/** Makes choices from a seed. */
export class Choices {
  #state: number;

  constructor(seed: number) {
    this.#state = seed;
  }

  below(end: number): number {
    let mixed = (this.#state = (this.#state + 0x9e3779b9) | 0);
    mixed = Math.imul(mixed ^ (mixed >>> 16), 0x21f0aaad);
    mixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return ((mixed ^ (mixed >>> 15)) >>> 0) % end;
  }

  pick<T>(from: readonly T[]): T {
    return from[this.below(from.length)]!;
  }

  /** True once in `among` times. */
  one(among: number): boolean {
    return this.below(among) === 0;
  }

  list<T>(lengthMax: number, make: (index: number) => T): T[] {
    return Array.from({ length: this.below(lengthMax + 1) }, (_, index) => make(index));
  }

  /** A number near a power of two, which fits this many bits with its sign. It is a `bigint` only if a number cannot hold it. */
  whole(bits: number): number | bigint {
    const near = 2n ** BigInt(this.below(bits)) + BigInt(this.below(3) - 1);
    const value = BigInt.asIntN(bits, this.one(2) ? near : -near);
    return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  }

  text(): string {
    const length = this.pick([0, 1, 5, 24, 25, 40, 41, 63, 64, 127, 128, 300]);
    return "t".repeat(length) + this.pick(["", "", "", "é", "😀", "\uFFFD"]);
  }

  /** A copy that is cut, longer, or has another byte. */
  damaged(bytes: Buffer): Buffer {
    if (this.one(3)) return bytes.subarray(0, this.below(bytes.length + 1));
    if (this.one(4)) return Buffer.concat([bytes, bytes]);
    const copy = Buffer.from(bytes);
    copy[this.below(bytes.length + 1)] = this.pick([0, 1, 2, 0x7f, 0x80, 0xff, this.below(256)]);
    return copy;
  }
}

/** Makes a value of a type. */
export type Make = (choices: Choices) => unknown;

export interface Generated<Schema> {
  readonly schema: Schema;
  readonly make: Make;
}

const pickOf =
  (...values: unknown[]): Make =>
  (choices) =>
    choices.pick(values);
const int: Make = (choices) => choices.whole(32);
const long: Make = (choices) => choices.whole(64);
const text: Make = (choices) => choices.text();
const bytes: Make = (choices) => Buffer.from(choices.text());
const flag = pickOf(true, false);
const float = pickOf(0, -0, 1.5, -2.25, 2 ** 100);
const double = pickOf(0, -0, 0.1, -1e300, 7);
const listOf =
  (item: Make): Make =>
  (choices) =>
    choices.list(3, () => item(choices));
const mapOf =
  (value: Make, keys = ["k", "é", "", "7"]): Make =>
  (choices) =>
    Object.fromEntries(choices.list(3, () => [choices.pick(keys), value(choices)]));

/** The fields come in any order. */
function objectOf(fields: readonly (readonly [string, Make])[]): Make {
  return (choices) => {
    const entries = fields.map(([name, make]) => [name, make(choices)]);
    return Object.fromEntries(
      (choices.one(3) ? entries.toReversed() : entries).filter(([, value]) => value !== undefined),
    );
  };
}

const logical = (type: string, logicalType: string): object => ({ type, logicalType });
/** Each type with its values, a default, and a type that can read it. */
const AVRO_SCALARS: readonly (readonly [unknown, Make, unknown, unknown?])[] = [
  ["boolean", flag, true],
  ["int", int, 1, "double"],
  ["long", long, 2],
  ["float", float, 0.5, "double"],
  ["double", double, 1.5],
  ["string", text, "s", "bytes"],
  ["bytes", bytes, "b", "string"],
  [logical("long", "timestamp-micros"), (choices) => choices.whole(53), 3],
  [logical("int", "time-millis"), pickOf(0, 86_399_999), 4],
  [logical("string", "uuid"), pickOf("123e4567-e89b-12d3-a456-426614174000"), ""],
];

interface AvroType extends Generated<unknown> {
  /** A later version of the type. */
  readonly reader: unknown;
  readonly byDefault: unknown;
}

/** A record whose unions have `null` and one other type. */
export function avroRecord(choices: Choices, name = "R"): AvroType {
  const fields = choices.list(5, (at) => ({
    name: `f${at}`,
    ...avroType(choices, `${name}${at}`),
  }));
  const added = choices.list(1, () => avroType(choices, `${name}new`));
  const readerFields = [
    ...added.map(({ schema, byDefault }) => ({ name: "added", type: schema, default: byDefault })),
    ...fields
      .filter(() => !choices.one(5))
      .map((field) => ({ name: field.name, type: field.reader })),
  ];
  return {
    schema: {
      type: "record",
      name,
      fields: fields.map((field) => ({ name: field.name, type: field.schema })),
    },
    reader: {
      type: "record",
      name,
      fields: choices.one(2) ? readerFields.toReversed() : readerFields,
    },
    make: objectOf(fields.map((field) => [field.name, field.make])),
    byDefault: Object.fromEntries(fields.map((field) => [field.name, field.byDefault])),
  };
}

function avroType(choices: Choices, name: string, isBranch = false): AvroType {
  const kind = name.length > 4 ? 0 : choices.below(isBranch ? 9 : 11);
  if (kind < 5) {
    const [schema, make, byDefault, wider = schema] = choices.pick(AVRO_SCALARS);
    return { schema, make, byDefault, reader: choices.one(2) ? wider : schema };
  }
  if (kind === 5) return avroRecord(choices, name);
  if (kind === 6) {
    const schema = { type: "enum", name, symbols: ["A", "B"] };
    return {
      schema,
      make: pickOf("A", "B"),
      byDefault: "B",
      reader: { ...schema, symbols: ["C", "B", "A"] },
    };
  }
  const { schema, reader, make } = avroType(choices, `${name}i`, kind > 8);
  if (kind === 7)
    return {
      schema: { type: "array", items: schema },
      reader: { type: "array", items: reader },
      make: listOf(make),
      byDefault: [],
    };
  if (kind === 8)
    return {
      schema: { type: "map", values: schema },
      reader: { type: "map", values: reader },
      make: mapOf(make),
      byDefault: {},
    };
  return {
    schema: ["null", schema],
    reader: [reader, "null"],
    make: (own) => (own.one(3) ? null : make(own)),
    byDefault: null,
  };
}

const unsigned =
  (bits: number): Make =>
  (choices) =>
    BigInt.asUintN(bits, BigInt(choices.whole(bits)));
const asNumber =
  (make: Make): Make =>
  (choices) =>
    Number(make(choices));
const asText =
  (make: Make): Make =>
  (choices) =>
    String(make(choices));
const PROTO_TYPES: Readonly<Record<string, Make>> = {
  int32: int,
  sint32: int,
  sfixed32: int,
  uint32: asNumber(unsigned(32)),
  fixed32: asNumber(unsigned(32)),
  int64: (choices) => choices.pick([choices.whole(53), String(long(choices))]),
  sint64: asText(long),
  sfixed64: asText(long),
  uint64: asText(unsigned(64)),
  fixed64: asText(unsigned(64)),
  float,
  double,
  bool: flag,
  string: text,
  bytes: (choices) => Buffer.from(choices.text()).toString("base64"),
  E: pickOf("A", "B", "C", 1),
  "google.protobuf.Timestamp": pickOf("1970-01-01T00:00:00Z", "1969-12-31T23:59:59.250Z"),
  "google.protobuf.Value": pickOf(1, "v", { list: [null] }),
  "google.protobuf.Int32Value": int,
};
const PROTO_KEYS = {
  string: ["k", "é", ""],
  int32: ["0", "-1"],
  uint64: ["0", "18446744073709551615"],
  bool: ["true"],
};

/** A file with the messages `M0` to `M2`, and values of the first in Protobuf's JSON. */
export function protobufFile(choices: Choices): Generated<string> {
  const isProto2 = choices.one(3);
  const types = { ...PROTO_TYPES };
  const messages = [2, 1, 0].map((level) => {
    const names = [
      ...Object.keys(types),
      ...Object.keys(types)
        .filter((name) => /^M\d/.test(name))
        .flatMap((name) => [name, name, name]),
    ];
    const fields = choices.list(6, (at) => {
      const type = choices.pick(names);
      const [key, keys] = choices.pick(Object.entries(PROTO_KEYS));
      const declared = `f_${at} = ${at + choices.pick([1, 10, 3000])};`;
      const make = types[type]!;
      const [line, values] = choices.pick<readonly [string, Make]>([
        [`${isProto2 ? "required" : ""} ${type} ${declared}`, make],
        [`optional ${type} ${declared}`, make],
        [`repeated ${type} ${declared}`, listOf(make)],
        [`map<${key}, ${type}> ${declared}`, mapOf(make, keys)],
        [`oneof o${at} { ${type} ${declared} bool other${at} = ${at + 20}; }`, make],
      ]);
      return {
        line,
        name: choices.one(4) ? `f${at}` : `f_${at}`,
        make: (own: Choices) => (own.one(8) ? undefined : values(own)),
      };
    });
    types[`M${level}`] = objectOf(fields.map(({ name, make }) => [name, make]));
    return `message M${level} { ${fields.map(({ line }) => line).join(" ")} }`;
  });
  const imports = ["timestamp", "struct", "wrappers"].map(
    (name) => `import "google/protobuf/${name}.proto";`,
  );
  const schema = [
    `syntax = "proto${isProto2 ? 2 : 3}";`,
    ...imports,
    ...messages.toReversed(),
    "enum E { A = 0; B = 1; C = -1; }",
  ];
  return { schema: schema.join("\n"), make: types["M0"]! };
}

export function jsonType(choices: Choices, depth = 0): Generated<object> {
  const kind = depth === 0 ? 0 : depth > 2 ? 2 : choices.below(5);
  if (kind > 1) {
    const [type, make] = choices.pick([
      ["string", text],
      ["number", double],
      ["integer", int],
      ["boolean", flag],
    ] as const);
    return { schema: { type }, make };
  }
  if (kind === 1) {
    const { schema, make } = jsonType(choices, depth + 1);
    return {
      schema: { type: "array", items: schema, uniqueItems: choices.one(4) },
      make: listOf(make),
    };
  }
  const fields = choices.list(4, (at) => ({
    name: choices.one(9) && at === 0 ? "toString" : `f${at}`,
    ...jsonType(choices, depth + 1),
  }));
  const schema = {
    type: "object",
    properties: Object.fromEntries(fields.map((field) => [field.name, field.schema])),
    required: fields.filter(() => choices.one(2)).map(({ name }) => name),
    ...(choices.one(2) ? { additionalProperties: false } : { minProperties: fields.length }),
  };
  return { schema, make: objectOf(fields.map(({ name, make }) => [name, make])) };
}

/** A copy of a value in which one part is replaced with one of `others`, or has a further field. */
export function changed(choices: Choices, value: unknown, others: readonly unknown[]): unknown {
  const isCompound = typeof value === "object" && value !== null && !Buffer.isBuffer(value);
  if (!isCompound || choices.one(8)) return choices.pick(others);
  const entries: [string, unknown][] = Object.entries(value);
  const entry = entries[choices.below(entries.length + 1)];
  if (entry !== undefined) entry[1] = changed(choices, entry[1], others);
  else entries.push([choices.pick(["f0", "f_0", "other0", "further"]), choices.pick(others)]);
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}
