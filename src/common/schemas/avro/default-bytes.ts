import { ByteOutput } from "../byte-output.ts";
import type { JsonObject } from "../json-text.ts";
import { SchemaProblem } from "../schema-problem.ts";
import { defaultBranch, floatingDefault, hasUsableDefault } from "./avro-defaults.ts";
import { plainNumber } from "./avro-json.ts";
import type { AvroField, AvroNode } from "./avro-node.ts";

/** Values and bytes of one default. Defaults of records contain those of their fields, so they can double on each level. */
const SIZE_MAX = 1024 * 1024;

const known = new WeakMap<AvroField, Buffer>();

/** The default of a field as a message has it; `undefined` without a usable default. */
export function defaultBytes(field: AvroField): Buffer | undefined {
  let bytes = known.get(field);
  if (bytes === undefined && hasUsableDefault(field)) {
    const writer = new DefaultWriter(field.name);
    writer.write(field.type, field.default);
    bytes = writer.output.copyFrom(0);
    known.set(field, bytes);
  }
  return bytes;
}

/** Writes a default that fits its type. A default has the form of the underlying type, not of the logical one. */
class DefaultWriter {
  readonly output = new ByteOutput();
  readonly #name: string;
  #values = 0;

  constructor(name: string) {
    this.#name = name;
  }

  write(type: AvroNode, value: unknown): void {
    const { output } = this;
    if (++this.#values + output.length + (type.kind === "fixed" ? type.size : 0) > SIZE_MAX) {
      throw new SchemaProblem("SCHEMA_MISMATCH", `the default of "${this.#name}" is over 1 MiB`);
    }
    switch (type.kind) {
      case "null":
        return;
      case "boolean":
        return output.byte(value === true ? 1 : 0);
      case "int":
      case "long":
        return output.zigzag(plainNumber(value) as number | bigint);
      case "float":
      case "double":
        return output.floating(type.kind, floatingDefault(value)!);
      case "string":
        return output.text(value as string);
      case "enum":
        return output.zigzag(type.indexes.get(value as string)!);
      case "bytes":
        output.zigzag((value as string).length);
        return output.raw(Buffer.from(value as string, "latin1"));
      case "fixed":
        // Java cuts or fills a default of another length too.
        return output.raw(Buffer.concat([Buffer.from(value as string, "latin1")], type.size));
      default:
        return this.#compound(type, value);
    }
  }

  #compound(type: AvroNode, value: unknown): void {
    const { output } = this;
    if (type.kind === "union") {
      const index = defaultBranch(type, value);
      output.zigzag(index);
      this.write(type.branches[index]!, value);
    } else if (type.kind === "record") {
      const given = value as JsonObject;
      for (const { name, type: inner, default: own } of type.fields) {
        this.write(inner, Object.hasOwn(given, name) ? given[name] : own);
      }
    } else if (type.kind === "array" || type.kind === "map") {
      const entries = Object.entries(value as object);
      if (entries.length > 0) output.zigzag(entries.length);
      for (const [key, item] of entries) {
        if (type.kind === "map") output.text(key);
        this.write(type.kind === "map" ? type.values : type.items, item);
      }
      output.zigzag(0);
    }
  }
}
