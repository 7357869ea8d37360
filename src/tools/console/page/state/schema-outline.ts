/** The types and fields of a schema, for a table and for an example. It shows what it understands, and checks nothing. */
import type { SchemaInfo } from "../../shared/schema-api.ts";
import { protoOutline } from "./proto-outline.ts";
import type { Field, OutlineType } from "./schema-field.ts";
import { unlessThrown } from "../../../../common/core/errors.ts";

/** Deeper types are left out. */
const DEPTH_MAX = 20;

type Json = Readonly<Record<string, unknown>>;
/** The text of a type, and a value of it. */
type Described = Pick<Field, "type" | "example" | "uses">;

/** The records, messages or objects of a schema; the first is the type of its values. */
export function outlineOf({ type, schema }: SchemaInfo): readonly OutlineType[] {
  if (type === "PROTOBUF") return protoOutline(schema);
  const types: OutlineType[] = [];
  const root: unknown = unlessThrown(() => JSON.parse(schema));
  if (root === undefined) return [];
  if (type === "AVRO") avroType(root, { types, named: new Map() }, 0);
  else {
    jsonType(root, textOf(objectOf(root)["title"]) ?? "value", types, 0);
    const definitions = {
      ...objectOf(objectOf(root)["definitions"]),
      ...objectOf(objectOf(root)["$defs"]),
    };
    for (const [name, one] of Object.entries(definitions)) jsonType(one, name, types, 1);
  }
  return types;
}

function objectOf(value: unknown): Json {
  return typeof value === "object" && value !== null ? { ...value } : {};
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function textOf(value: unknown): string | undefined {
  return typeof value === "string" ? value : undefined;
}

function defaultIn(json: Json): Pick<Field, "default"> {
  return "default" in json ? { default: JSON.stringify(json["default"]) } : {};
}

const AVRO_EXAMPLES: ReadonlyMap<string, unknown> = new Map<string, unknown>([
  ["null", null],
  ["boolean", false],
  ["string", ""],
  ["bytes", ""],
  ["int", 0],
  ["long", 0],
  ["float", 0],
  ["double", 0],
  ["decimal", "0"],
  ["uuid", "{{uuid}}"],
]);

interface AvroTypes {
  readonly types: OutlineType[];
  /** Enums and fixed types so far. */
  readonly named: Map<string, Described>;
}

function avroType(schema: unknown, found: AvroTypes, depth: number): Described {
  if (depth > DEPTH_MAX) return { type: "…", example: null };
  if (typeof schema === "string") {
    if (AVRO_EXAMPLES.has(schema)) return { type: schema, example: AVRO_EXAMPLES.get(schema) };
    const name = schema.slice(schema.lastIndexOf(".") + 1);
    return found.named.get(name) ?? { type: name, example: {}, uses: name };
  }
  if (Array.isArray(schema)) {
    const branches = listOf(schema).map((one) => avroType(one, found, depth + 1));
    const type = branches.map((one) => one.type).join(" | ");
    return schema.includes("null")
      ? { type, example: null }
      : { example: null, ...branches[0], type };
  }
  const json = objectOf(schema);
  const name = textOf(json["name"])?.replace(/^.*\./, "") ?? "";
  switch (json["type"]) {
    case "record":
    case "error":
      return avroRecord(name, json, found, depth);
    case "enum": {
      const symbols = listOf(json["symbols"]);
      const described = { type: `${name}: ${symbols.join(", ")}`, example: symbols[0] };
      found.named.set(name, described);
      return described;
    }
    case "array":
      return { type: `list of ${avroType(json["items"], found, depth + 1).type}`, example: [] };
    case "map":
      return { type: `map of ${avroType(json["values"], found, depth + 1).type}`, example: {} };
    default:
      return avroPlain(name, json, found, depth);
  }
}

function avroPlain(name: string, json: Json, found: AvroTypes, depth: number): Described {
  const size = Math.min(Number(json["size"]) || 0, 256);
  const isFixed = json["type"] === "fixed";
  const plain = isFixed
    ? { type: `${Number(json["size"])} bytes`, example: "0".repeat(size) }
    : avroType(json["type"], found, depth + 1);
  const logical = textOf(json["logicalType"]);
  const digits =
    logical === "decimal" ? `(${Number(json["precision"])}, ${Number(json["scale"] ?? 0)})` : "";
  const described =
    logical === undefined
      ? plain
      : { type: `${logical}${digits}`, example: AVRO_EXAMPLES.get(logical) ?? plain.example };
  if (isFixed) found.named.set(name, described);
  return described;
}

function avroRecord(name: string, json: Json, found: AvroTypes, depth: number): Described {
  const fields: Field[] = [];
  found.types.push({ name, doc: textOf(json["doc"]), fields });
  for (const field of listOf(json["fields"]).map(objectOf)) {
    fields.push({
      name: textOf(field["name"]) ?? "",
      ...avroType(field["type"], found, depth + 1),
      ...defaultIn(field),
      isRequired: !("default" in field),
      doc: textOf(field["doc"]),
    });
  }
  return { type: name, example: {}, uses: name };
}

const JSON_EXAMPLES: ReadonlyMap<unknown, unknown> = new Map<unknown, unknown>([
  ["string", ""],
  ["number", 0],
  ["integer", 0],
  ["boolean", false],
  ["object", {}],
  ["uuid", "{{uuid}}"],
  ["date-time", "{{now}}"],
]);

function jsonType(schema: unknown, name: string, types: OutlineType[], depth: number): Described {
  if (depth > DEPTH_MAX) return { type: "…", example: null };
  const json = objectOf(schema);
  const reference = textOf(json["$ref"])?.replace(/^.*\//, "");
  if (reference !== undefined) return { type: reference, example: {}, uses: reference };
  const values = "const" in json ? [json["const"]] : listOf(json["enum"]);
  if (values.length > 0)
    return { type: values.map((one) => JSON.stringify(one)).join(" | "), example: values[0] };
  if ("properties" in json) return jsonObject(name, json, types, depth);
  const branches = listOf(json["anyOf"] ?? json["oneOf"] ?? json["allOf"]).map((one, index) =>
    jsonType(one, `${name} ${index + 1}`, types, depth + 1),
  );
  const [first] = branches;
  if (first !== undefined)
    return {
      ...first,
      type: branches.map(({ type }) => type).join("allOf" in json ? " & " : " | "),
    };
  if (json["type"] === "array") {
    return {
      type: `list of ${jsonType(json["items"], `${name}[]`, types, depth + 1).type}`,
      example: [],
    };
  }
  const names = [json["type"] ?? "any"].flat();
  const format = textOf(json["format"]);
  return {
    type: `${names.join(" | ")}${format === undefined ? "" : ` (${format})`}`,
    example: json["minimum"] ?? JSON_EXAMPLES.get(format) ?? JSON_EXAMPLES.get(names[0]) ?? null,
  };
}

function jsonObject(name: string, json: Json, types: OutlineType[], depth: number): Described {
  const fields: Field[] = [];
  types.push({ name, doc: depth === 0 ? textOf(json["description"]) : undefined, fields });
  const required = new Set(listOf(json["required"]));
  for (const [field, schema] of Object.entries(objectOf(json["properties"]))) {
    fields.push({
      name: field,
      ...jsonType(schema, depth === 0 ? field : `${name}.${field}`, types, depth + 1),
      ...defaultIn(objectOf(schema)),
      isRequired: required.has(field),
      doc: textOf(objectOf(schema)["description"]),
    });
  }
  return { type: name, example: {}, uses: name };
}
