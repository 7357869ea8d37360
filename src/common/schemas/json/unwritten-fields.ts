/** JSON leaves out what an instance inherits or hides, such as a getter or the `cause` of an error. */
import { isDate, isMap } from "node:util/types";
import type { JsonObject } from "../json-text.ts";
import { asArray, asObject, isPlainObject, unwrapped } from "../plain-value.ts";
import { pathText, SchemaProblem } from "../schema-problem.ts";
import { schemasInPlace, type JsonNode } from "./json-node.ts";
import { schemaPattern } from "./schema-pattern.ts";

type Step = string | number;

/** Throws if an instance has a value for a property of the schema that would not be written. The value must have a JSON form. */
export function refuseUnwrittenFields(root: JsonNode, given: unknown, path: Step[] = []): void {
  const value = isDate(given) ? undefined : unwrapped(given);
  const items = asArray(value);
  const written = items === undefined ? asObject(value) : undefined;
  if (written !== undefined && !isPlainObject(value)) {
    const names = schemasAt(root, path).flatMap(({ properties }) => [
      ...(properties?.keys() ?? []),
    ]);
    const lost = names.find((name) => isLost(value as JsonObject, written, name));
    if (lost !== undefined)
      throw new SchemaProblem(
        "SCHEMA_MISMATCH",
        `${pathText([...path, lost])}: the schema has this field, but JSON would leave it out`,
        { remedy: "Send plain data, or give the class a method toJSON." },
      );
  }
  for (const [step, inner] of items?.entries() ?? Object.entries(written ?? {})) {
    if (typeof inner === "object") refuseUnwrittenFields(root, inner, [...path, step]);
  }
}

function isLost(instance: JsonObject, written: JsonObject, name: string): boolean {
  if (Object.prototype.propertyIsEnumerable.call(written, name)) return false;
  if (name in (isMap(instance) ? Map.prototype : Object.prototype)) return false;
  const field = instance[name];
  return field !== undefined && typeof field !== "function";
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
  if (typeof step === "number")
    return node.prefixItems?.[step] ?? node.items ?? node.contains ?? node.unevaluatedItems;
  const patterns = [...(node.patternProperties ?? [])];
  return (
    node.properties?.get(step) ??
    patterns.find(([pattern]) => schemaPattern(pattern)?.test(step))?.[1] ??
    node.additionalProperties ??
    node.unevaluatedProperties
  );
}
