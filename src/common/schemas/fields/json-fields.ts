import { ANYTHING, REFERENCE_KEYWORDS, type JsonNode } from "../json/json-node.ts";
import { jsonDeclarations } from "../json/json-parser.ts";
import {
  shortened,
  type DeclaredType,
  type DescribedType,
  type SchemaField,
} from "./schema-field.ts";

/** By the name of a type or format. */
const EXAMPLES: ReadonlyMap<unknown, unknown> = new Map<unknown, unknown>([
  ["string", ""],
  ["number", 0],
  ["integer", 0],
  ["boolean", false],
  ["object", {}],
  ["uuid", "{{uuid}}"],
  ["date-time", "{{now}}"],
]);

/** The objects of a JSON Schema, and then those of its definitions. An object without a name gets that of its place. */
export function jsonFields(text: string): readonly DeclaredType[] {
  const { root, definitions } = jsonDeclarations(text);
  const types: DeclaredType[] = [];

  function describe(node: JsonNode, name: string): DescribedType {
    // References are not followed, so the walk has no cycles.
    const reference = REFERENCE_KEYWORDS.map((keyword) => textAt(node, keyword)).find(
      (target) => target !== undefined,
    );
    if (reference !== undefined) return byName(reference.slice(reference.lastIndexOf("/") + 1));
    if (node.values !== undefined)
      return {
        type: [...node.values.keys()].join(" | "),
        example: node.values.values().next().value,
      };
    if (node.properties !== undefined) return declare(node, node.properties, shortened(name));
    const options = node.all.find(({ choice }) => choice !== undefined)?.choice?.options;
    const parts = (options ?? node.all).map((part, at) => describe(part, `${name} ${at + 1}`));
    if (parts[0] !== undefined)
      return { ...parts[0], type: parts.map(({ type }) => type).join(options ? " | " : " & ") };
    if (node.source["type"] !== "array") return describeScalar(node);
    return { type: `list of ${describe(node.items ?? ANYTHING, `${name}[]`).type}`, example: [] };
  }

  function declare(
    node: JsonNode,
    properties: ReadonlyMap<string, JsonNode>,
    name: string,
  ): DescribedType {
    const isRoot = node === root;
    const fields: SchemaField[] = [];
    types.push({ name, doc: isRoot ? textAt(node, "description") : undefined, fields });
    for (const [field, inner] of properties) {
      fields.push({
        name: field,
        ...describe(inner, isRoot ? field : `${name}.${field}`),
        default: "default" in inner.source ? JSON.stringify(inner.source["default"]) : undefined,
        isRequired: node.required?.has(field) === true,
        doc: textAt(inner, "description"),
      });
    }
    return byName(name);
  }

  describe(root, textAt(root, "title") ?? "value");
  for (const [name, node] of definitions) describe(node, name);
  return types;
}

function byName(name: string): DescribedType {
  return { type: name, example: {}, uses: name };
}

function describeScalar(node: JsonNode): DescribedType {
  const names = [node.source["type"] ?? "any"].flat().filter((name) => typeof name === "string");
  const format = textAt(node, "format");
  return {
    type: `${names.join(" | ")}${format === undefined ? "" : ` (${format})`}`,
    example: node.source["minimum"] ?? EXAMPLES.get(format) ?? EXAMPLES.get(names[0]) ?? null,
  };
}

function textAt({ source }: JsonNode, keyword: string): string | undefined {
  const value = source[keyword];
  return typeof value === "string" ? value : undefined;
}
