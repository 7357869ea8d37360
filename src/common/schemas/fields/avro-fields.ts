import { lastPart, type AvroNode, type AvroUnion } from "../avro/avro-node.ts";
import { avroDeclarations } from "../avro/avro-parser.ts";
import { shortened, type DeclaredType, type DescribedType } from "./schema-field.ts";

const FIXED_EXAMPLE_MAX = 256;
/** By the name of a primitive or logical type. */
const EXAMPLES: ReadonlyMap<string, unknown> = new Map<string, unknown>([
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

/** The records of an Avro schema. */
export function avroFields(text: string): readonly DeclaredType[] {
  const { declared } = avroDeclarations(text);
  const named = new Map(declared.map((type) => [type.name, describe(type)]));

  function use(type: AvroNode): DescribedType {
    return "name" in type ? (named.get(type.name) ?? byName(type.name)) : describe(type);
  }

  function describe(type: AvroNode): DescribedType {
    switch (type.kind) {
      case "record":
        return byName(type.name);
      case "enum": {
        const { name, symbols } = type;
        return { type: shortened(`${lastPart(name)}: ${symbols.join(", ")}`), example: symbols[0] };
      }
      case "array":
        return { type: `list of ${use(type.items).type}`, example: [] };
      case "map":
        return { type: `map of ${use(type.values).type}`, example: {} };
      case "union": {
        const branches = type.branches.map(use);
        const words = branches.map((branch) => branch.type).join(" | ");
        const isNullable = type.branches.some(({ kind }) => kind === "null");
        return { example: null, ...(isNullable ? {} : branches[0]), type: words };
      }
      default:
        return describeScalar(type);
    }
  }

  return declared
    .filter((type) => type.kind === "record")
    .map(({ name, doc, fields }) => ({
      name: lastPart(name),
      doc,
      fields: fields.map((field) => ({
        name: field.name,
        ...use(field.type),
        default: field.hasDefault ? JSON.stringify(field.default) : undefined,
        isRequired: !field.hasDefault,
        doc: field.doc,
      })),
    }));
}

function byName(fullName: string): DescribedType {
  return { type: lastPart(fullName), example: {}, uses: lastPart(fullName) };
}

/** Every logical type is named, also one that encoding ignores. */
function describeScalar(type: Exclude<AvroNode, AvroUnion>): DescribedType {
  const plain =
    type.kind === "fixed"
      ? { type: `${type.size} bytes`, example: "0".repeat(Math.min(type.size, FIXED_EXAMPLE_MAX)) }
      : { type: type.kind, example: EXAMPLES.get(type.kind) };
  const { logicalType, precision, scale = 0 } = type.properties;
  if (typeof logicalType !== "string") return plain;
  const digits =
    logicalType === "decimal" ? `(${JSON.stringify(precision)}, ${JSON.stringify(scale)})` : "";
  return {
    type: shortened(logicalType + digits),
    example: EXAMPLES.get(logicalType) ?? plain.example,
  };
}
