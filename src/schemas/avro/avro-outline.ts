import type { ValueKind, ValueOutline } from "../value-outline.ts";
import { logicalOf } from "./avro-logical.ts";
import type { AvroNode } from "./avro-node.ts";

const TIMESTAMPS = ["timestamp-millis", "timestamp-micros", "timestamp-nanos"] as const;

export function avroOutline(node: AvroNode): ValueOutline {
  const kinds = valueKinds(node);
  const branches = node.kind === "union" ? node.branches : [node];
  const [only, second] = branches.filter(({ kind }) => kind !== "null");
  if (second !== undefined) return { kinds };
  if (only?.kind === "map")
    return { kinds, fields: new Map(), otherField: () => valueKinds(only.values) };
  if (only?.kind !== "record") return { kinds };
  return { kinds, fields: new Map(only.fields.map(({ name, type }) => [name, valueKinds(type)])) };
}

function valueKinds(node: AvroNode): ValueKind[] {
  switch (node.kind) {
    case "union":
      return node.branches.flatMap(valueKinds);
    case "null":
    case "boolean":
    case "string":
      return [node.kind];
    case "int":
      return [node.properties["logicalType"] === "date" ? "date" : "integer"];
    case "long": {
      const timestamp = TIMESTAMPS.find((name) => name === node.properties["logicalType"]);
      return timestamp === undefined ? ["integer"] : [timestamp, "integer"];
    }
    case "float":
    case "double":
      return ["float"];
    case "bytes":
    case "fixed":
      return [logicalOf(node)?.name === "decimal" ? "decimal" : "string"];
    case "enum":
      return ["symbol"];
    case "array":
    case "map":
    case "record":
      return ["nested"];
  }
}
