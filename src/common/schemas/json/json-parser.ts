import { messageOf } from "../../core/errors.ts";
import { hasLongNumber, parseWithNumbers } from "../../core/exact-json.ts";
import { isObject, type JsonObject } from "../json-text.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { SchemaProblem, shortText } from "../schema-problem.ts";
import { schemaPattern } from "./schema-pattern.ts";
import {
  ALL_TYPES,
  ANYTHING,
  asDouble,
  LIMITS,
  newNode,
  NOTHING,
  REFERENCE_KEYWORDS,
  schemasInPlace,
  TYPE,
  TYPE_BITS,
  typeOfValue,
  valuesByText,
  type JsonNode,
  type LimitKeyword,
} from "./json-node.ts";
import { isSchema, JsonReferences, type RawSchema } from "./json-references.ts";

export interface JsonDocument {
  readonly root: JsonNode;
  /** All schemas that the root uses. */
  readonly nodes: readonly JsonNode[];
  /** The first `$ref` without a target. It allows any value in a comparison, and no value can be written. */
  readonly unresolved: string | undefined;
}

/**
 * Parses a JSON Schema of draft 4 to 2020-12. A keyword with a value of the wrong kind is refused in a new schema, and
 * ignored in a stored one. Annotations are never checked.
 */
export function jsonDocument(
  text: string,
  references: readonly ReferencedSchema[],
  isNew = false,
): JsonDocument {
  const root = parseJson(text);
  const others = new Map(references.map(({ name, schema }) => [name, parseJson(schema)]));
  const document = new Parser(root, new JsonReferences(root, others), isNew).document();
  if (isNew) checkResolved(document);
  return document;
}

/** A schema without the documents that it refers to, and all its definitions by name, also the unused ones. */
export function jsonDeclarations(text: string): {
  readonly root: JsonNode;
  readonly definitions: ReadonlyMap<string, JsonNode>;
} {
  const source = parseJson(text);
  const parser = new Parser(source, new JsonReferences(source, new Map()), false);
  const definitions = parser.addDefinitions();
  return { root: parser.document().root, definitions };
}

/** The names of the other documents that a schema refers to. */
export function missingDocuments(text: string): readonly string[] {
  return new JsonReferences(parseJson(text), new Map()).missing();
}

export function checkResolved({ unresolved }: JsonDocument): void {
  if (unresolved !== undefined)
    throw invalidJson(`there is no schema for the $ref "${unresolved}"`);
}

export function invalidJson(reason: string): SchemaProblem {
  return new SchemaProblem("INVALID_SCHEMA", `not a valid JSON Schema: ${reason}`);
}

function parseJson(text: string): RawSchema {
  let parsed: unknown;
  try {
    parsed = hasLongNumber(text) ? parseWithNumbers(text, exactDigits) : JSON.parse(text);
  } catch (thrown) {
    throw invalidJson(
      /^\s*\/[/*]/.test(text)
        ? "it begins with a comment, which JSON does not allow"
        : messageOf(thrown).replace(/\s+/g, " "),
    );
  }
  if (isSchema(parsed)) return parsed;
  throw invalidJson("it is not an object");
}

/** Only a number that a double would change keeps its text, so that `1.0` and `1` are the same constant. */
function exactDigits(digits: string): string {
  return hasLongNumber(digits) ? digits : String(Number(digits));
}

/** A schema that names draft 7 or an older one does not mean these. */
const LATER_KEYWORDS: ReadonlySet<string> = new Set([
  "prefixItems",
  "unevaluatedItems",
  "unevaluatedProperties",
  "dependentRequired",
  "dependentSchemas",
  "minContains",
  "maxContains",
]);

/** A kind of value that a keyword must have. */
type Kind<T> = readonly [words: string, is: (value: unknown) => value is T];
const A_SCHEMA: Kind<RawSchema> = ["a schema", isSchema];
const A_TEXT: Kind<string> = ["text", (value) => typeof value === "string"];
const A_NUMBER: Kind<number> = ["a number", (value) => typeof value === "number"];
const A_LIST: Kind<readonly unknown[]> = ["a list", Array.isArray];
const AN_OBJECT: Kind<JsonObject> = ["an object", isObject];
const SCHEMAS: Kind<readonly RawSchema[]> = [
  "a list of schemas",
  (value): value is RawSchema[] => Array.isArray(value) && value.every(isSchema),
];
const NAMES: Kind<readonly string[]> = [
  "a list of names",
  (value): value is string[] =>
    Array.isArray(value) && value.every((one) => typeof one === "string"),
];

function isLimitKeyword(keyword: string): keyword is LimitKeyword {
  return keyword in LIMITS;
}

class Parser {
  readonly #root: RawSchema;
  readonly #references: JsonReferences;
  readonly #isNew: boolean;
  /** Also the queue of nodes to fill: a chain of references needs no stack. */
  readonly #nodes = new Map<JsonObject, JsonNode>();
  #unresolved: string | undefined;
  /** Whether the node that is being filled is checked strictly. */
  #isStrict = false;
  #isOldDraft = false;

  constructor(root: RawSchema, references: JsonReferences, isNew: boolean) {
    this.#root = root;
    this.#references = references;
    this.#isNew = isNew;
  }

  /** Makes the nodes of the root's definitions, which {@link document} fills. */
  addDefinitions(): ReadonlyMap<string, JsonNode> {
    const { source } = this.#node(this.#root);
    return new Map(
      ["definitions", "$defs"].flatMap((keyword) => [...(this.#byName(source, keyword) ?? [])]),
    );
  }

  document(): JsonDocument {
    const root = this.#node(this.#root);
    for (const node of this.#nodes.values()) this.#fill(node);
    const nodes = [...this.#nodes.values()];
    finish(nodes);
    return { root, nodes, unresolved: this.#unresolved };
  }

  #node(source: RawSchema): JsonNode {
    if (typeof source === "boolean") return source ? ANYTHING : NOTHING;
    let node = this.#nodes.get(source);
    if (node === undefined) this.#nodes.set(source, (node = newNode({ source })));
    return node;
  }

  #fill(node: JsonNode): void {
    const { source } = node;
    const document = this.#references.documentOf(source);
    const draft = typeof document === "object" ? document["$schema"] : undefined;
    this.#isOldDraft = typeof draft === "string" && /\/draft-0\d\//.test(draft.slice(0, 100));
    this.#isStrict = this.#isNew && document === this.#root;
    node.types = this.#types(source);
    const listed = this.#get(source, "enum", A_LIST);
    node.values = listed && valuesByText(listed);
    if ("const" in source) {
      const only = [...valuesByText([source["const"]])];
      node.values = new Map(only.filter(([text]) => node.values?.has(text) ?? true));
    }
    node.limits = this.#limits(node);
    if ((node.types & TYPE.string) !== 0)
      node.pattern = this.#pattern(this.#get(source, "pattern", A_TEXT));
    if ((node.types & TYPE.object) !== 0) this.#fillObject(node);
    if ((node.types & TYPE.array) !== 0) this.#fillArray(node);
    this.#fillInPlace(node);
  }

  #types(source: JsonObject): number {
    const { type, nullable } = source;
    if (type === undefined) return ALL_TYPES;
    let types = nullable === true ? TYPE.null : 0;
    for (const name of Array.isArray(type) ? type : [type]) {
      const bits = TYPE_BITS.get(name);
      if (bits === undefined) this.#refuse(`there is no type ${shortText(name)}`);
      types |= bits ?? ALL_TYPES;
    }
    return types;
  }

  #limits({ source, types }: JsonNode): JsonNode["limits"] {
    const limits: NonNullable<JsonNode["limits"]> = {};
    for (const keyword of Object.keys(LIMITS).filter(isLimitKeyword)) {
      const isFlag = keyword.startsWith("exclusive") && typeof source[keyword] === "boolean";
      if (isFlag || (types & LIMITS[keyword]) === 0) continue;
      const limit = this.#get(source, keyword, A_NUMBER);
      if (limit !== undefined) limits[keyword] = limit;
    }
    // In draft 4 a flag makes a limit exclusive.
    for (const [keyword, exclusive] of [
      ["minimum", "exclusiveMinimum"],
      ["maximum", "exclusiveMaximum"],
    ] as const) {
      const limit = limits[keyword];
      if (source[exclusive] !== true || limit === undefined) continue;
      limits[exclusive] = limit;
      delete limits[keyword];
    }
    return Object.keys(limits).length === 0 ? undefined : limits;
  }

  #pattern(pattern: string | undefined): string | undefined {
    if (this.#isStrict && pattern !== undefined && schemaPattern(pattern) === undefined) {
      this.#refuse(`${shortText(pattern)} is not a regular expression`);
    }
    return pattern;
  }

  #fillObject(node: JsonNode): void {
    const { source } = node;
    node.properties = this.#byName(source, "properties");
    node.patternProperties = this.#byName(source, "patternProperties");
    for (const pattern of node.patternProperties?.keys() ?? []) this.#pattern(pattern);
    node.additionalProperties = this.#inner(source, "additionalProperties");
    node.unevaluatedProperties = this.#inner(source, "unevaluatedProperties");
    node.propertyNames = this.#inner(source, "propertyNames");
    // In draft 3, which Jackson writes, a property has a flag instead.
    const required =
      typeof source["required"] === "boolean" ? undefined : this.#get(source, "required", NAMES);
    node.required = required && new Set(required);
    const names = new Map<string, readonly string[]>();
    const schemas = new Map<string, JsonNode>();
    for (const keyword of ["dependencies", "dependentRequired", "dependentSchemas"]) {
      for (const [name, value] of Object.entries(this.#get(source, keyword, AN_OBJECT) ?? {})) {
        if (isSchema(value)) schemas.set(name, this.#node(value));
        else if (NAMES[1](value)) names.set(name, value);
        else this.#refuse(`"${name}" in "${keyword}" must be a schema or a list of names`);
      }
    }
    node.dependentRequired = names.size === 0 ? undefined : names;
    node.dependentSchemas = schemas.size === 0 ? undefined : schemas;
  }

  #fillArray(node: JsonNode): void {
    const { source } = node;
    const isOldTuple = Array.isArray(source["items"]);
    const first = this.#list(source, isOldTuple ? "items" : "prefixItems");
    node.prefixItems = first?.length === 0 ? undefined : first;
    node.items = this.#inner(source, isOldTuple ? "additionalItems" : "items");
    node.unevaluatedItems = this.#inner(source, "unevaluatedItems");
    node.contains = this.#inner(source, "contains");
    node.uniqueItems = source["uniqueItems"] === true ? true : undefined;
  }

  #fillInPlace(node: JsonNode): void {
    const { source } = node;
    const targets = REFERENCE_KEYWORDS.flatMap((keyword) => {
      const reference = this.#get(source, keyword, A_TEXT);
      return reference === undefined ? [] : this.#target(reference, source, keyword !== "$ref");
    });
    const choices = (["anyOf", "oneOf"] as const).flatMap((keyword) => {
      const options = this.#list(source, keyword) ?? [];
      return options.length === 0 ? [] : newNode({ choice: { keyword, options } });
    });
    node.all = [...targets, ...(this.#list(source, "allOf") ?? []), ...choices];
    node.not = this.#inner(source, "not");
    const test = this.#inner(source, "if");
    if (test === undefined) return;
    const [ifTrue = ANYTHING, ifFalse = ANYTHING] = ["then", "else"].map((keyword) =>
      this.#inner(source, keyword),
    );
    node.condition = { test, ifTrue, ifFalse };
  }

  #target(reference: string, source: JsonObject, isDynamic: boolean): JsonNode {
    const found = this.#references.target(reference, source, isDynamic);
    if (found === undefined) this.#unresolved ??= reference;
    const target = this.#node(found ?? true);
    if (isObject(found)) target.name ??= reference.slice(reference.lastIndexOf("/") + 1);
    return target;
  }

  #inner(source: JsonObject, keyword: string): JsonNode | undefined {
    const schema = this.#get(source, keyword, A_SCHEMA);
    return schema === undefined ? undefined : this.#node(schema);
  }

  #list(source: JsonObject, keyword: string): JsonNode[] | undefined {
    return this.#get(source, keyword, SCHEMAS)?.map((schema) => this.#node(schema));
  }

  #byName(source: JsonObject, keyword: string): ReadonlyMap<string, JsonNode> | undefined {
    const schemas = this.#get(source, keyword, AN_OBJECT);
    if (schemas === undefined) return undefined;
    const nodes = new Map<string, JsonNode>();
    for (const [name, schema] of Object.entries(schemas)) {
      if (!isSchema(schema))
        this.#refuse(`"${name}" in "${keyword}" must be a schema, not ${shortText(schema)}`);
      nodes.set(name, this.#node(isSchema(schema) ? schema : true));
    }
    return nodes;
  }

  #get<T>(source: JsonObject, keyword: string, [words, is]: Kind<T>): T | undefined {
    const value = asDouble(source[keyword]);
    if (value === undefined || (this.#isOldDraft && LATER_KEYWORDS.has(keyword))) return undefined;
    if (is(value)) return value;
    this.#refuse(`"${keyword}" must be ${words}, not ${shortText(value)}`);
    return undefined;
  }

  #refuse(reason: string): void {
    if (this.#isStrict) throw invalidJson(reason);
  }
}

/**
 * Works out the possible types of each node. A schema that applies itself to the same value, such as `{ "$ref": "#" }`, has
 * no end; there it allows anything.
 */
function finish(nodes: readonly JsonNode[]): void {
  const isOpen = new Map([ANYTHING, NOTHING].map((node) => [node, false]));
  const stack = nodes.toReversed();
  for (let node = stack.at(-1); node !== undefined; node = stack.at(-1)) {
    if (!isOpen.has(node)) {
      isOpen.set(node, true);
      replaceInPlace(node, (inner) => (isOpen.get(inner) === true ? ANYTHING : inner));
      for (const inner of schemasInPlace(node)) if (!isOpen.has(inner)) stack.push(inner);
      continue;
    }
    if (isOpen.get(node) === true) node.possibleTypes = possibleTypes(node);
    isOpen.set(node, false);
    stack.pop();
  }
}

function replaceInPlace(node: JsonNode, replace: (inner: JsonNode) => JsonNode): void {
  const { all, choice, not, condition, dependentSchemas } = node;
  node.all = all.map(replace);
  node.choice = choice && { keyword: choice.keyword, options: choice.options.map(replace) };
  node.not = not && replace(not);
  node.condition = condition && {
    test: replace(condition.test),
    ifTrue: replace(condition.ifTrue),
    ifFalse: replace(condition.ifFalse),
  };
  node.dependentSchemas =
    dependentSchemas && new Map([...dependentSchemas].map(([name, one]) => [name, replace(one)]));
}

function possibleTypes({ types, values, choice, all }: JsonNode): number {
  const either = (bits: readonly number[] | undefined): number =>
    bits?.reduce((sum, one) => sum | one, 0) ?? ALL_TYPES;
  const ofValues = either(values && [...values.values()].map(typeOfValue));
  const ofOptions = either(choice?.options.map((option) => option.possibleTypes));
  return all.reduce((left, inner) => left & inner.possibleTypes, types & ofValues & ofOptions);
}
