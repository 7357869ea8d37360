/** Functions for the values that need no conversion and have no fault, which most values are. The writer handles the others. */
import type { ByteOutput } from "../byte-output.ts";
import { fieldStepper, type Step } from "../object-fields.ts";
import { isInt } from "./avro-json.ts";
import { isUuid, logicalOf } from "./avro-logical.ts";
import type { AvroNode, AvroUnion } from "./avro-node.ts";

/** Writes a value or returns false, and then the writer takes back what it has written. */
export type Shortcut = Step<ByteOutput>;

const BY_KIND: Partial<Record<AvroNode["kind"], Shortcut>> = {
  string(output, value) {
    if (typeof value !== "string") return false;
    if (output.shortAscii(value)) return true;
    if (!value.isWellFormed()) return false;
    output.text(value);
    return true;
  },
  int(output, value) {
    if (!isInt(value)) return false;
    output.zigzag32(value);
    return true;
  },
  long(output, value) {
    if (typeof value !== "number" || !Number.isSafeInteger(value)) return false;
    output.zigzag(value);
    return true;
  },
  float(output, value) {
    if (typeof value !== "number" || !Number.isFinite(Math.fround(value))) return false;
    output.floating("float", value);
    return true;
  },
  double(output, value) {
    if (typeof value !== "number") return false;
    output.floating("double", value);
    return true;
  },
  boolean(output, value) {
    if (typeof value !== "boolean") return false;
    output.byte(value ? 1 : 0);
    return true;
  },
};

/** A record has one only if it has no inner records, arrays or maps, so that a failed shortcut wastes little. */
export function shortcutOf(type: AvroNode): Shortcut | undefined {
  if (type.kind !== "record") return scalarShortcut(type);
  const steps = type.fields.flatMap((field) => scalarShortcut(field.type) ?? []);
  const names = type.fields.map(({ name }) => name);
  return steps.length === names.length ? fieldStepper(names, steps) : undefined;
}

function scalarShortcut(type: AvroNode): Shortcut | undefined {
  if (type.kind === "union") return nullableShortcut(type);
  if (type.kind === "enum") {
    const { indexes } = type;
    return (output, value) => typeof value === "string" && BY_KIND.int!(output, indexes.get(value));
  }
  const logical = logicalOf(type)?.name;
  if (logical === "uuid" && type.kind === "string")
    return (output, value) => isUuid(value) && output.shortAscii(value);
  return logical === undefined || logical.endsWith("timestamp") ? BY_KIND[type.kind] : undefined;
}

function nullableShortcut({ branches }: AvroUnion): Shortcut | undefined {
  const nullIndex = branches.findIndex(({ kind }) => kind === "null");
  const other =
    branches.length === 2 && nullIndex >= 0 ? scalarShortcut(branches[1 - nullIndex]!) : undefined;
  if (other === undefined) return undefined;
  return (output, value) => {
    output.zigzag32(value === null ? nullIndex : 1 - nullIndex);
    return value === null || other(output, value);
  };
}
