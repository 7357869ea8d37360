import type { KeywordDefinition, ValidateFunction } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import { messageOf } from "../../core/errors.ts";
import type { JsonObject } from "../json-text.ts";
import { schemaPattern } from "./schema-pattern.ts";
import { ANYTHING, keywordsOf, type JsonNode } from "./json-node.ts";
import { checkResolved, invalidJson, type JsonDocument } from "./json-parser.ts";
import { STRING_FORMATS } from "./string-formats.ts";

/** To stop at the first error, the library nests the code for each property in that of the one before. */
const NESTED_PROPERTIES_MAX = 500;

/** The library's form for an engine of regular expressions. */
const regExp = Object.assign(
  (pattern: string): RegExp => {
    const compiled = schemaPattern(pattern);
    if (compiled === undefined) throw new Error(`"${pattern}" is not a regular expression`);
    return compiled;
  },
  { code: "schemaPattern" },
);

/** The library divides floating-point numbers, for which 19.99 is no multiple of 0.01. */
const MULTIPLE_OF: KeywordDefinition = {
  keyword: "multipleOf",
  type: "number",
  errors: false,
  error: { message: ({ schema }) => `must be multiple of ${schema}` },
  validate(factor: number, value: number): boolean {
    if (Number.isInteger(factor) || !Number.isFinite(value)) return value % factor === 0;
    const [one, other] = [decimalOf(value), decimalOf(factor)];
    const least = Math.min(one.exponent, other.exponent);
    const scaled = ({ digits, exponent }: Decimal): bigint =>
      digits * 10n ** BigInt(exponent - least);
    return scaled(one) % scaled(other) === 0n;
  },
};

interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

/** A number as JSON writes it. */
function decimalOf(value: number): Decimal {
  const [mantissa = "", exponent] = value.toExponential().split("e");
  const [whole, fraction = ""] = mantissa.split(".");
  return { digits: BigInt(whole + fraction), exponent: Number(exponent) - fraction.length };
}

/**
 * Compiles the check of values. The library gets the parsed schema written out again, so that it meets one draft, no
 * annotations, and each target of a `$ref` once. The check is faster if it is told that objects inherit only the usual members.
 */
export function compileValidator(
  document: JsonDocument,
  { inheritsOnlyUsual = false } = {},
): ValidateFunction {
  checkResolved(document);
  const { root, nodes } = document;
  const keywords = (node: JsonNode): unknown => {
    const all = keywordsOf(withRoundedValues(node), inner);
    const rules = withDependentsApart(withArrayRulesApart(all));
    const { format } = node.source;
    const isChecked = typeof format === "string" && Object.hasOwn(STRING_FORMATS, format);
    return rules !== false && isChecked ? { ...rules, format } : rules;
  };
  const inner = (node: JsonNode): unknown => {
    if (node === ANYTHING) return true;
    return node.name === undefined ? keywords(node) : { $ref: `#/$defs/n${node.id}` };
  };
  const targets = nodes.filter(({ name }) => name !== undefined);
  try {
    const $defs = Object.fromEntries(targets.map((node) => [`n${node.id}`, keywords(node)]));
    const schema = { allOf: [inner(root)], $defs };
    return new Ajv2020({
      strict: false,
      meta: false,
      validateSchema: false,
      logger: false,
      inlineRefs: false,
      ownProperties: !inheritsOnlyUsual || namesUsualMember(schema),
      allErrors: nodes.some(({ properties }) => (properties?.size ?? 0) > NESTED_PROPERTIES_MAX),
      formats: STRING_FORMATS,
      code: { regExp },
    })
      .removeKeyword("multipleOf")
      .addKeyword(MULTIPLE_OF)
      .compile(schema);
  } catch (thrown) {
    throw invalidJson(messageOf(thrown));
  }
}

/** The library knows only doubles. */
function withRoundedValues(node: JsonNode): JsonNode {
  if (node.values === undefined) return node;
  const texts = [...node.values.keys()];
  return { ...node, values: new Map(texts.map((text) => [text, JSON.parse(text)])) };
}

/** Whether a schema has a name such as `toString`, which every object inherits. */
function namesUsualMember(schema: JsonObject): boolean {
  const text = JSON.stringify(schema);
  return Object.getOwnPropertyNames(Object.prototype).some((name) =>
    text.includes(JSON.stringify(name)),
  );
}

/** Ajv 8.20 skips these keywords for an array that is shorter than its `prefixItems`, and `contains` for an empty one. */
function withArrayRulesApart(rules: JsonObject | false): JsonObject | false {
  if (rules === false || !("contains" in rules || "uniqueItems" in rules)) return rules;
  const { contains, minContains, maxContains, uniqueItems, allOf = [], ...rest } = rules;
  const minItems = contains === undefined || minContains === 0 ? 0 : 1;
  const apart = { contains, minContains, maxContains, uniqueItems, minItems };
  return { ...rest, allOf: [apart, allOf].flat() };
}

/** Beside a dependent schema that does not apply, Ajv 8.21 takes all `properties` for unevaluated. */
function withDependentsApart(rules: JsonObject | false): JsonObject | false {
  if (rules === false || !("dependentSchemas" in rules)) return rules;
  const { dependentSchemas, allOf = [], ...rest } = rules;
  return { ...rest, allOf: [{ dependentSchemas }, allOf].flat() };
}
