/** JSON leaves out the getters of a class, so a property of the schema would be lost without a word. */
import { isDate } from "node:util/types";
import { asArray, asObject, gettersOf, unwrapped } from "../plain-value.ts";
import { pathText, SchemaProblem } from "../schema-problem.ts";
import { schemasInPlace, type JsonNode } from "./json-node.ts";
import { schemaPattern } from "./schema-pattern.ts";

type Step = string | number;

/** Throws if the schema names a getter that has a value. The value must have a JSON form. */
export function refuseNamedGetters(root: JsonNode, given: unknown, path: Step[] = []): void {
  const value = isDate(given) ? undefined : unwrapped(given);
  const items = asArray(value);
  const object = items === undefined ? asObject(value) : undefined;
  if (object !== undefined && object === value) {
    for (const name of gettersOf(object)) {
      const isNamed = schemasAt(root, path).some(({ properties }) => properties?.has(name));
      if (!isNamed || Object.hasOwn(object, name) || object[name] === undefined) continue;
      throw new SchemaProblem(
        "SCHEMA_MISMATCH",
        `${pathText([...path, name])}: the schema has this field, but it is no own property and would not be written`,
        { remedy: "Send plain data, or give the class a method toJSON." },
      );
    }
  }
  for (const [step, inner] of items?.entries() ?? Object.entries(object ?? {})) {
    if (typeof inner === "object") refuseNamedGetters(root, inner, [...path, step]);
  }
}

/** The schemas that may apply to a part of a value. */
function schemasAt(root: JsonNode, path: readonly Step[]): JsonNode[] {
  const last = path.at(-1);
  const found = new Set(
    last === undefined
      ? [root]
      : schemasAt(root, path.slice(0, -1)).flatMap((node) => schemaOfMember(node, last) ?? []),
  );
  for (const node of found) for (const inner of schemasInPlace(node)) found.add(inner);
  return [...found];
}

function schemaOfMember(node: JsonNode, step: Step): JsonNode | undefined {
  if (typeof step === "number") return node.prefixItems?.[step] ?? node.items;
  const patterns = [...(node.patternProperties ?? [])];
  return (
    node.properties?.get(step) ??
    patterns.find(([pattern]) => schemaPattern(pattern)?.test(step))?.[1] ??
    node.additionalProperties
  );
}
