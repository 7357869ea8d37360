import { isObject } from "../../json-text.ts";
import {
  asDouble,
  newNode,
  NOTHING,
  typeOfValue,
  valuesByText,
  type JsonNode,
} from "../../json/json-node.ts";
import type { Term, Terms } from "../../json/json-terms.ts";

const literals = new WeakSet<JsonNode>();
const known = new WeakMap<Term, readonly Term[]>();

/** A term for each value of an `enum` or `const`; `undefined` without those, and for such a term itself. */
export function literalsOf(terms: Terms, term: Term): readonly Term[] | undefined {
  if (term.values === undefined || term.members.some((member) => literals.has(member)))
    return undefined;
  let made = known.get(term);
  if (made === undefined) {
    made = [...term.values.values()].map((value) => terms.of(literalNode(terms, value)));
    known.set(term, made);
  }
  return made;
}

/** A schema that says all about one value, in the keywords that others are compared with. */
function literalNode(terms: Terms, exact: unknown): JsonNode {
  const values = valuesByText([exact]);
  const value = asDouble(exact);
  for (const text of values.keys()) terms.count(1 + (text.length >> 6));
  const node = newNode({ types: typeOfValue(value), values });
  literals.add(node);
  if (typeof value === "number")
    node.limits = { minimum: value, maximum: value, multipleOf: Math.abs(value) };
  else if (typeof value === "string") {
    // Lengths count code points.
    const { length } = Array.from(value);
    node.limits = { minLength: length, maxLength: length };
  } else if (Array.isArray(value)) {
    node.limits = { minItems: value.length, maxItems: value.length };
    node.prefixItems = value.map((item) => literalNode(terms, item));
    node.items = NOTHING;
    node.uniqueItems = valuesByText(value).size === value.length ? true : undefined;
  } else if (isObject(value)) {
    node.properties = new Map(
      Object.entries(value).map(([name, inner]) => [name, literalNode(terms, inner)]),
    );
    node.limits = { maxProperties: node.properties.size };
    node.required = new Set(node.properties.keys());
    node.additionalProperties = NOTHING;
  }
  return node;
}
