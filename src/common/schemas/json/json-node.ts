import { orderedText, type JsonObject } from "../json-text.ts";

/** A bit for each type of value. `number` is both `integer` and `fraction`. */
export const TYPE = {
  null: 1,
  boolean: 2,
  integer: 4,
  fraction: 8,
  string: 16,
  object: 32,
  array: 64,
} as const;
export const NUMBER = TYPE.integer | TYPE.fraction;
export const ALL_TYPES = 127;

/** The bits of each name that `type` may have. */
export const TYPE_BITS: ReadonlyMap<unknown, number> = new Map([
  ["string", TYPE.string],
  ["number", NUMBER],
  ["integer", TYPE.integer],
  ["boolean", TYPE.boolean],
  ["object", TYPE.object],
  ["array", TYPE.array],
  ["null", TYPE.null],
]);

/** Keywords with a number, and the types that they apply to. */
export const LIMITS = {
  maxLength: TYPE.string,
  minLength: TYPE.string,
  maximum: NUMBER,
  minimum: NUMBER,
  exclusiveMaximum: NUMBER,
  exclusiveMinimum: NUMBER,
  multipleOf: NUMBER,
  maxItems: TYPE.array,
  minItems: TYPE.array,
  maxContains: TYPE.array,
  minContains: TYPE.array,
  maxProperties: TYPE.object,
  minProperties: TYPE.object,
} as const;
export type LimitKeyword = keyof typeof LIMITS;

export const REFERENCE_KEYWORDS = ["$ref", "$dynamicRef", "$recursiveRef"] as const;

export interface Choice {
  readonly keyword: "anyOf" | "oneOf";
  readonly options: readonly JsonNode[];
}

export interface Condition {
  readonly test: JsonNode;
  readonly ifTrue: JsonNode;
  readonly ifFalse: JsonNode;
}

/** A schema of any draft, with its references resolved. Nodes may contain themselves. */
export interface JsonNode {
  readonly id: number;
  /** The schema as it is written, for its annotations. A number that a double would change is a `JSON.rawJSON`. */
  readonly source: JsonObject;
  /** The types that `type` allows. */
  types: number;
  /** The types that are left by `type`, `enum` and the schemas in `all`. */
  possibleTypes: number;
  /** The values of `enum` or `const`, by their ordered JSON. */
  values?: ReadonlyMap<string, unknown> | undefined;
  limits?: Partial<Record<LimitKeyword, number>> | undefined;
  pattern?: string | undefined;
  properties?: ReadonlyMap<string, JsonNode> | undefined;
  patternProperties?: ReadonlyMap<string, JsonNode> | undefined;
  additionalProperties?: JsonNode | undefined;
  unevaluatedProperties?: JsonNode | undefined;
  propertyNames?: JsonNode | undefined;
  required?: ReadonlySet<string> | undefined;
  dependentRequired?: ReadonlyMap<string, readonly string[]> | undefined;
  dependentSchemas?: ReadonlyMap<string, JsonNode> | undefined;
  prefixItems?: readonly JsonNode[] | undefined;
  /** For the items behind `prefixItems`. */
  items?: JsonNode | undefined;
  unevaluatedItems?: JsonNode | undefined;
  contains?: JsonNode | undefined;
  uniqueItems?: true | undefined;
  not?: JsonNode | undefined;
  condition?: Condition | undefined;
  /** A node with a choice has no other keyword, and stands in `all` of the schema that has it. */
  choice?: Choice | undefined;
  /** Further schemas that a value must fit: the target of `$ref`, those of `allOf`, and choices. */
  all: readonly JsonNode[];
  /** For the target of a `$ref`: the last part of that reference. */
  name?: string | undefined;
}

let lastId = 0;

export function newNode(parts: Partial<Omit<JsonNode, "id">> = {}): JsonNode {
  const types = parts.types ?? ALL_TYPES;
  return { id: ++lastId, source: {}, types, possibleTypes: types, all: [], ...parts };
}

/** The schemas `true` and `false`. */
export const ANYTHING = newNode();
export const NOTHING = newNode({ types: 0 });

/** Rounds a number that has kept its digits. Other values stay as they are. */
export function asDouble(value: unknown): unknown {
  return JSON.isRawJSON(value) ? Number(JSON.stringify(value)) : value;
}

export function typeOfValue(value: unknown): number {
  if (value === null) return TYPE.null;
  if (Array.isArray(value)) return TYPE.array;
  if (typeof value === "bigint") return TYPE.integer;
  if (JSON.isRawJSON(value)) return typeOfValue(asDouble(value));
  if (typeof value === "number") return Number.isInteger(value) ? TYPE.integer : TYPE.fraction;
  return TYPE_BITS.get(typeof value) ?? 0;
}

/** The names for `type`; a fraction counts as a number. */
export function typeNames(types: number): string[] {
  const names = [...TYPE_BITS].flatMap(([name, bits]) =>
    (types & bits) === 0 ? [] : String(name),
  );
  const needless = (types & TYPE.fraction) === 0 ? "number" : "integer";
  return names.filter((name) => name !== needless);
}

export function valuesByText(values: readonly unknown[]): ReadonlyMap<string, unknown> {
  return new Map(values.map((value) => [orderedText(value), value]));
}

const NO_RULES: ReadonlySet<string> = new Set([
  "id",
  "source",
  "types",
  "possibleTypes",
  "all",
  "name",
]);

/** Whether a node refuses any value by itself, without those in `all`. */
export function hasRules(node: JsonNode): boolean {
  return (
    node.types !== ALL_TYPES ||
    Object.entries(node).some(([key, value]) => value !== undefined && !NO_RULES.has(key))
  );
}

/** The schemas that apply to the same value as a node, not to a part of it. */
export function schemasInPlace({
  all,
  choice,
  not,
  condition,
  dependentSchemas,
}: JsonNode): JsonNode[] {
  return [
    ...all,
    ...(choice?.options ?? []),
    ...(not === undefined ? [] : [not]),
    ...(condition === undefined ? [] : [condition.test, condition.ifTrue, condition.ifFalse]),
    ...(dependentSchemas?.values() ?? []),
  ];
}

/** A node in the keywords of draft 2020-12, without annotations. `inner` writes each schema inside of it. */
export function keywordsOf(node: JsonNode, inner: (node: JsonNode) => unknown): JsonObject | false {
  if (node.types === 0 || node.values?.size === 0) return false;
  const one = (schema: JsonNode | undefined): unknown => schema && inner(schema);
  const each = (schemas: ReadonlyMap<string, JsonNode> | undefined): unknown =>
    schemas && Object.fromEntries([...schemas].map(([name, schema]) => [name, inner(schema)]));
  const values = node.values && [...node.values.values()];
  const isConst = values !== undefined && "const" in node.source;
  const keywords: (readonly [string, unknown])[] = [
    ["type", node.types === ALL_TYPES ? undefined : typeNames(node.types)],
    isConst ? ["const", values[0]] : ["enum", values],
    ...Object.entries(node.limits ?? {}),
    ["pattern", node.pattern],
    ["properties", each(node.properties)],
    ["patternProperties", each(node.patternProperties)],
    ["additionalProperties", one(node.additionalProperties)],
    ["unevaluatedProperties", one(node.unevaluatedProperties)],
    ["propertyNames", one(node.propertyNames)],
    ["required", node.required && [...node.required]],
    ["dependentRequired", node.dependentRequired && Object.fromEntries(node.dependentRequired)],
    ["dependentSchemas", each(node.dependentSchemas)],
    ["prefixItems", node.prefixItems?.map(inner)],
    ["items", one(node.items)],
    ["unevaluatedItems", one(node.unevaluatedItems)],
    ["contains", one(node.contains)],
    ["uniqueItems", node.uniqueItems],
    ["not", one(node.not)],
    ["if", one(node.condition?.test)],
    ["then", one(node.condition?.ifTrue)],
    ["else", one(node.condition?.ifFalse)],
    [node.choice?.keyword ?? "", node.choice?.options.map(inner)],
    ["allOf", node.all.length === 0 ? undefined : node.all.map(inner)],
  ];
  return Object.fromEntries(keywords.filter(([, value]) => value !== undefined));
}

/** The default of a schema or of one that it refers to, if its type is allowed there. */
export function defaultOf(node: JsonNode): { readonly value: unknown } | undefined {
  const owner = [node, ...node.all, ...node.all.flatMap(({ all }) => all)].find(
    ({ source }) => "default" in source,
  );
  const value = owner?.source["default"];
  return (typeOfValue(value) & node.possibleTypes) === 0 ? undefined : { value };
}
