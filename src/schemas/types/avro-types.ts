import type { AvroNode } from "../avro/avro-node.ts";
import { avroNode } from "../avro/avro-parser.ts";
import type { ReferencedSchema } from "../schema-format.ts";
import { arrayOf, Declarations, docText, interfaceText } from "./declarations.ts";

/** The types of values that `avro(…)` reads and writes. */
export function typesOfAvro(
  schema: string,
  references: readonly ReferencedSchema[],
  name: string,
): string {
  const { node } = avroNode(schema, references);
  const declarations = new Declarations();
  const type = typeOf(node, declarations);
  if (node.kind === "record" || node.kind === "enum") return declarations.text;
  declarations.nameOf(schema, name, (own) => `export type ${own} = ${type};\n`);
  return declarations.text;
}

function typeOf(node: AvroNode, declarations: Declarations): string {
  switch (node.kind) {
    case "null":
      return "null";
    case "boolean":
      return "boolean";
    case "int":
    case "float":
    case "double":
      return "number";
    case "long":
      return "number | bigint";
    case "string":
      return "string";
    case "bytes":
      return node.properties["logicalType"] === "decimal" ? "string" : "Buffer";
    case "fixed":
      return node.properties["logicalType"] === "decimal" ? "string" : "Buffer";
    case "array":
      return arrayOf(typeOf(node.items, declarations));
    case "map":
      return `Record<string, ${typeOf(node.values, declarations)}>`;
    case "enum": {
      const symbols = node.symbols.map((symbol) => JSON.stringify(symbol)).join(" | ");
      const declare = (name: string): string =>
        `${docText(node.doc, "")}export type ${name} = ${symbols};\n`;
      return declarations.nameOf(node, lastPart(node.name), declare);
    }
    case "record":
      return declarations.nameOf(node, lastPart(node.name), (name) => {
        const fields = node.fields.map((field) => ({
          name: field.name,
          doc: field.doc,
          type: typeOf(field.type, declarations),
        }));
        return interfaceText(name, fields, node.doc);
      });
    case "union": {
      // Values of branches that look the same in JSON have the name of their branch.
      const looks = node.branches.map(looksOf);
      const isAmbiguous = new Set(looks).size < looks.length;
      return node.branches
        .map((branch) => {
          const type = typeOf(branch, declarations);
          if (!isAmbiguous || branch.kind === "null") return type;
          return `{ ${JSON.stringify("name" in branch ? branch.name : branch.kind)}: ${type} }`;
        })
        .join(" | ");
    }
  }
}

function lastPart(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}

function looksOf({ kind }: AvroNode): string {
  if (["int", "long", "float", "double"].includes(kind)) return "number";
  if (["string", "enum", "bytes", "fixed"].includes(kind)) return "string";
  return kind === "map" ? "record" : kind;
}
