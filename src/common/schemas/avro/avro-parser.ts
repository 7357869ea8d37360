import { messageOf } from "../../core/errors.ts";
import { isObject, type JsonObject } from "../json-text.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { SchemaProblem, shortText } from "../schema-problem.ts";
import { hasWellFormedDefault } from "./avro-defaults.ts";
import { isInt, parseAvroJson } from "./avro-json.ts";
import {
  branchName,
  describeType,
  looksOf,
  namespaceOf,
  PRIMITIVES,
  type AvroEnum,
  type AvroField,
  type AvroName,
  type AvroNamed,
  type AvroNode,
  type AvroProperties,
  type AvroRecord,
  type AvroUnion,
} from "./avro-node.ts";

export interface ParsedAvro {
  readonly node: AvroNode;
  /** The named types that the references declare. */
  readonly referenced: ReadonlySet<string>;
}

/**
 * Parses a schema of Avro 1.12 and those that it refers to. Names and defaults are checked only in a new schema: older
 * registries did not check them, and messages can be read without them.
 */
export function avroNode(
  text: string,
  references: readonly ReferencedSchema[],
  isNew = false,
): ParsedAvro {
  const names = new Map<string, AvroNamed>();
  for (const { schema } of references) new Parser(names, false).whole(jsonIn(schema));
  const referenced = new Set(names.keys());
  return { node: new Parser(names, isNew).whole(jsonIn(text)), referenced };
}

/** The types that a schema declares, in its order, and the full names of those that it uses without declaring them. */
export function avroDeclarations(text: string): {
  readonly declared: readonly AvroNamed[];
  readonly missing: readonly string[];
} {
  const names = new Map<string, AvroNamed>();
  const missing = new Set<string>();
  new Parser(names, false, missing).whole(jsonIn(text));
  return { declared: [...names.values()], missing: [...missing] };
}

function jsonIn(text: string): unknown {
  try {
    return parseAvroJson(text);
  } catch (thrown) {
    throw invalid(messageOf(thrown).replace(/\s+/g, " "));
  }
}

function invalid(reason: string): SchemaProblem {
  return new SchemaProblem("INVALID_SCHEMA", `not a valid Avro schema: ${reason}`);
}

const NAMED_ATTRIBUTES = ["type", "name", "namespace", "doc", "aliases"];
/** Longest full name. Each use of a type repeats its namespace. */
const NAME_LENGTH_MAX = 1000;
const ORDERS = ["ascending", "descending", "ignore"];

class Parser {
  readonly #names: Map<string, AvroNamed>;
  readonly #isStrict: boolean;
  readonly #declared = new Map<JsonObject, AvroNamed>();
  readonly #missing: Set<string> | undefined;

  /** With `missing`, unknown names are added to it, and are no error. */
  constructor(names: Map<string, AvroNamed>, isStrict: boolean, missing?: Set<string>) {
    this.#missing = missing;
    this.#names = names;
    this.#isStrict = isStrict;
  }

  /** All names are declared first, because a type may be used before its definition. */
  whole(schema: unknown): AvroNode {
    this.#declare(schema, "");
    const node = this.#type(schema, "");
    if (!this.#isStrict) return node;
    for (const type of this.#declared.values()) if (type.kind === "record") checkDefaults(type);
    return node;
  }

  #declare(schema: unknown, namespace: string): void {
    if (Array.isArray(schema)) for (const one of schema) this.#declare(one, namespace);
    if (!isObject(schema)) return;
    const { type } = schema;
    if (type === "record" || type === "error") {
      const named = this.#named(schema, namespace, ["fields"]);
      this.#add(schema, { ...named, kind: "record", isError: type === "error", fields: [] });
      for (const field of listOf(schema, "fields", named.name)) {
        if (isObject(field)) this.#declare(field["type"], namespaceOf(named.name));
      }
    } else if (type === "enum") this.#add(schema, this.#enum(schema, namespace));
    else if (type === "fixed") {
      const named = this.#named(schema, namespace, ["size"]);
      const { size } = schema;
      if (!isInt(size) || size < 0)
        throw invalid(`"${named.name}" has the size ${shortText(size)}`);
      this.#add(schema, { ...named, kind: "fixed", size });
    } else if (type === "array") this.#declare(schema["items"], namespace);
    else this.#declare(type === "map" ? schema["values"] : type, namespace);
  }

  #add(json: JsonObject, type: AvroNamed): void {
    if (this.#names.has(type.name)) throw invalid(`the type "${type.name}" is declared twice`);
    this.#names.set(type.name, type);
    this.#declared.set(json, type);
  }

  #named(json: JsonObject, namespace: string, own: readonly string[]): AvroName {
    const { name, namespace: given, doc } = json;
    if (typeof name !== "string" || name === "")
      throw invalid("a record, enum or fixed has no name");
    const full = fullName(name, typeof given === "string" ? given : namespace);
    if (full.length > NAME_LENGTH_MAX)
      throw invalid(`a full name has more than ${NAME_LENGTH_MAX} characters`);
    if (isPrimitive(full)) throw invalid(`a type cannot have the name "${full}"`);
    for (const part of full.split(".")) this.#checkName(part, `the type "${full}"`);
    return {
      name: full,
      aliases: aliasesOf(json, full).map((alias) => fullName(alias, namespaceOf(full))),
      doc: typeof doc === "string" ? doc : undefined,
      properties: others(json, [...NAMED_ATTRIBUTES, ...own]),
    };
  }

  #checkName(name: string, what: string): void {
    if (!this.#isStrict || /^[A-Za-z_]\w*$/.test(name)) return;
    throw invalid(`${what} has an invalid name; use letters, digits and "_", and no digit first`);
  }

  #enum(json: JsonObject, namespace: string): AvroEnum {
    const named = this.#named(json, namespace, ["symbols", "default"]);
    const symbols = listOf(json, "symbols", named.name).map(String);
    const indexes = new Map<string, number>();
    for (const [index, symbol] of symbols.entries()) {
      this.#checkName(symbol, `the symbol "${symbol}"`);
      if (indexes.has(symbol)) throw invalid(`"${named.name}" has the symbol "${symbol}" twice`);
      indexes.set(symbol, index);
    }
    const byDefault = typeof json["default"] === "string" ? json["default"] : undefined;
    if (this.#isStrict && byDefault !== undefined && !indexes.has(byDefault)) {
      throw invalid(`the default "${byDefault}" of "${named.name}" is not one of its symbols`);
    }
    return { ...named, kind: "enum", symbols, indexes, default: byDefault };
  }

  #type(schema: unknown, namespace: string): AvroNode {
    if (typeof schema === "string") return this.#find(schema, namespace, {});
    if (Array.isArray(schema)) return this.#union(schema, namespace);
    if (!isObject(schema)) throw invalid(`expected a type, not ${shortText(schema)}`);
    const named = this.#declared.get(schema);
    if (named?.kind === "record") this.#addFields(named, schema);
    if (named !== undefined) return named;
    const { type } = schema;
    if (type === "array") {
      const items = this.#type(schema["items"], namespace);
      return { kind: "array", items, properties: others(schema, ["type", "items"]) };
    }
    if (type === "map") {
      const values = this.#type(schema["values"], namespace);
      return { kind: "map", values, properties: others(schema, ["type", "values"]) };
    }
    if (typeof type !== "string") return this.#type(type, namespace);
    return this.#find(type, namespace, others(schema, ["type"]));
  }

  #find(name: string, namespace: string, properties: AvroProperties): AvroNode {
    if (isPrimitive(name)) return { kind: name, properties };
    const found = this.#names.get(fullName(name, namespace)) ?? this.#names.get(name);
    if (found !== undefined) return found;
    if (this.#missing === undefined) throw invalid(`there is no type "${name}"`);
    const full = fullName(name, namespace);
    this.#missing.add(full);
    return { kind: "fixed", name: full, size: 0, aliases: [], doc: undefined, properties };
  }

  #union(schemas: readonly unknown[], namespace: string): AvroUnion {
    const branches = schemas.map((one) => this.#type(one, namespace));
    const names = new Set<string>();
    for (const branch of branches) {
      if (branch.kind === "union") throw invalid("a union has a union as a branch");
      if (names.has(branchName(branch))) throw invalid(`a union has ${describeType(branch)} twice`);
      names.add(branchName(branch));
    }
    const isAmbiguous = new Set(branches.map(looksOf)).size < branches.length;
    return { kind: "union", branches, isAmbiguous };
  }

  #addFields(record: AvroRecord, json: JsonObject): void {
    const names = new Set<string>();
    for (const field of listOf(json, "fields", record.name)) {
      const name = isObject(field) ? field["name"] : undefined;
      if (!isObject(field) || typeof name !== "string") {
        throw invalid(`a field of "${record.name}" has no name`);
      }
      if (names.has(name)) throw invalid(`"${record.name}" has two fields with the name "${name}"`);
      names.add(name);
      record.fields.push(this.#field(record, name, field));
    }
  }

  #field(record: AvroRecord, name: string, json: JsonObject): AvroField {
    const place = `the field "${name}" of "${record.name}"`;
    this.#checkName(name, place);
    const { doc, type } = json;
    if (type === undefined) throw invalid(`${place} has no type`);
    const order = typeof json["order"] === "string" ? json["order"].toLowerCase() : undefined;
    if (this.#isStrict && order !== undefined && !ORDERS.includes(order)) {
      throw invalid(`${place} has the order "${order}"; use one of ${ORDERS.join(", ")}`);
    }
    return {
      name,
      aliases: aliasesOf(json, name),
      doc: typeof doc === "string" ? doc : undefined,
      type: this.#type(type, namespaceOf(record.name)),
      hasDefault: Object.hasOwn(json, "default"),
      default: json["default"],
      order,
      properties: others(json, [...NAMED_ATTRIBUTES, "default", "order"]),
    };
  }
}

function checkDefaults({ name, fields }: AvroRecord): void {
  const field = fields.find((one) => one.hasDefault && !hasWellFormedDefault(one));
  if (field === undefined) return;
  throw invalid(
    `the default ${shortText(field.default)} of the field "${field.name}" of "${name}" does not fit its type, ${describeType(field.type)}`,
  );
}

function isPrimitive(name: string): name is (typeof PRIMITIVES)[number] {
  return PRIMITIVES.some((one) => one === name);
}

function fullName(name: string, namespace: string): string {
  // A leading dot stands for no namespace.
  if (name.startsWith(".")) return name.slice(1);
  return name.includes(".") || namespace === "" ? name : `${namespace}.${name}`;
}

function listOf(json: JsonObject, attribute: string, owner: string): readonly unknown[] {
  const value = json[attribute];
  if (Array.isArray(value)) return value;
  throw invalid(`"${attribute}" of "${owner}" is not a list`);
}

function aliasesOf(json: JsonObject, owner: string): readonly string[] {
  return json["aliases"] === undefined ? [] : listOf(json, "aliases", owner).map(String);
}

function others(json: JsonObject, known: readonly string[]): AvroProperties {
  return Object.fromEntries(Object.entries(json).filter(([key]) => !known.includes(key)));
}
