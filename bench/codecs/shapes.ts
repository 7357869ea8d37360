/** The values of the benchmarks of codecs, each with a schema in every format. */

export const FORMATS = ["AVRO", "PROTOBUF", "JSON"] as const;
export type Format = (typeof FORMATS)[number];
export const FORMAT_TITLES = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" } as const;

export interface Shape {
  readonly title: string;
  /** The name of the message is `Row`. */
  readonly schemas: Readonly<Record<Format, string>>;
  readonly values: readonly object[];
}

const VALUE_COUNT = 64;
const COLUMNS = 120;

/** The types in Avro, Protobuf and JSON Schema. */
const TYPES = {
  text: ["string", "string", "string"],
  int: ["int", "int32", "integer"],
  long: ["long", "int64", "integer"],
  double: ["double", "double", "number"],
  flag: ["boolean", "bool", "boolean"],
} as const;
type Fields = Readonly<Record<string, keyof typeof TYPES>>;

const ORDER: Fields = {
  id: "long",
  customer: "text",
  status: "text",
  total: "double",
  paid: "flag",
};
const ITEM: Fields = { sku: "text", count: "int", price: "double", gift: "flag" };

function schemasOf(fields: Fields, { items = false, isNullable = false } = {}): Shape["schemas"] {
  const avro = (name: string, own: Fields, more: object[] = []): object => ({
    type: "record",
    name,
    fields: [
      ...Object.entries(own).map(([name, type]) =>
        isNullable
          ? { name, type: ["null", TYPES[type][0]], default: null }
          : { name, type: TYPES[type][0] },
      ),
      ...more,
    ],
  });
  const proto = (own: Fields): string =>
    Object.entries(own)
      .map(
        ([name, type], at) =>
          `${isNullable ? "optional " : ""}${TYPES[type][1]} ${name} = ${at + 1};`,
      )
      .join(" ");
  const json = (own: Fields, more = {}): object => {
    const properties = Object.entries(own).map(([name, type]) => [
      name,
      { type: isNullable ? ["null", TYPES[type][2]] : TYPES[type][2] },
    ]);
    const required = isNullable ? [] : Object.keys(own);
    return { type: "object", required, properties: { ...Object.fromEntries(properties), ...more } };
  };
  const list = (of: object): object => ({ type: "array", items: of });
  return {
    AVRO: JSON.stringify(
      avro("Row", fields, items ? [{ name: "items", type: list(avro("Item", ITEM)) }] : []),
    ),
    PROTOBUF: `syntax = "proto3"; message Row { ${proto(fields)} ${items ? "repeated Item items = 15;" : ""} } message Item { ${proto(ITEM)} }`,
    JSON: JSON.stringify(json(fields, items ? { items: list(json(ITEM)) } : {})),
  };
}

function valueOf(fields: Fields, seed: number, isNullable = false): object {
  const entries = Object.entries(fields).map(([name, type], at) => {
    const n = seed * 31 + at * 7;
    const all = {
      text: `${name}-${(n * 7919) % 5000}`,
      int: n % 300,
      long: 1_700_000_000_000 + n,
      double: (1999 + n) / 100,
      flag: n % 2 === 0,
    };
    return [name, isNullable && n % 3 === 0 ? null : all[type]];
  });
  return Object.fromEntries(entries);
}

/** Parsed from JSON, as the body of a request is. */
function valuesOf(make: (seed: number) => object): object[] {
  return JSON.parse(JSON.stringify(Array.from({ length: VALUE_COUNT }, (_, seed) => make(seed))));
}

export function orderShape(itemCount: number): Shape {
  const items = (seed: number): object[] =>
    Array.from({ length: itemCount }, (_, at) => valueOf(ITEM, seed + at));
  return {
    title: itemCount === 0 ? "5 fields" : `${itemCount} nested items`,
    schemas: schemasOf(ORDER, { items: itemCount > 0 }),
    values: valuesOf((seed) => ({
      ...valueOf(ORDER, seed),
      ...(itemCount > 0 && { items: items(seed) }),
    })),
  };
}

export function tableShape(): Shape {
  const types = ["text", "int", "double", "text", "long", "flag", "text"] as const;
  const columns = Object.fromEntries(
    Array.from({ length: COLUMNS }, (_, at) => [`column${at}`, types[at % types.length]!]),
  );
  return {
    title: `${COLUMNS} nullable columns`,
    schemas: schemasOf(columns, { isNullable: true }),
    values: valuesOf((seed) => valueOf(columns, seed, true)),
  };
}
