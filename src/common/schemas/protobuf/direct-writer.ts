import type { DescMessage } from "@bufbuild/protobuf";
import type { ByteOutput } from "../byte-output.ts";
import { asObject, isPlainObject } from "../plain-value.ts";
import { DIRECT_DEPTH_MAX, type FieldPlan, type MessagePlan } from "./field-plans.ts";
import { SIZED } from "./scalar-forms.ts";

/** The first and the last millisecond that a `Timestamp` can hold, as the library counts. */
const [TIME_MIN_MS, TIME_MAX_MS] = [
  Date.parse("0001-01-01T00:00:00Z"),
  Date.parse("9999-12-31T23:59:59Z"),
];

type LibraryWrite = (type: DescMessage, value: unknown, depth: number) => Uint8Array;

/**
 * Writes usual values in one pass, to the same bytes as the library, which needs two copies of a value first. It refuses nothing:
 * a message with anything unusual goes to the library.
 */
export class DirectWriter {
  readonly #library: LibraryWrite;

  constructor(library: LibraryWrite) {
    this.#library = library;
  }

  message(output: ByteOutput, plan: MessagePlan, value: unknown, depth: number): void {
    const { length } = output;
    const isWritten = plan.isSpecial
      ? writeDate(output, plan, value)
      : this.#fields(output, plan, value, depth);
    if (isWritten) return;
    output.length = length;
    output.raw(this.#library(plan.type, value, depth));
  }

  #fields(output: ByteOutput, plan: MessagePlan, given: unknown, depth: number): boolean {
    const object = isPlainObject(given) ? given : asObject(given, plan.type.fields);
    if (object === undefined || depth > DIRECT_DEPTH_MAX) return false;
    const { fields } = plan;
    const values = plan.positions.valuesOf(object);
    if (values[fields.length] !== undefined) return false;
    let oneofs: Set<object> | undefined;
    for (let at = 0; at < fields.length; at++) {
      const field = fields[at]!;
      const value = values[at];
      if (value === undefined || (value === null && field.isNullUnset)) {
        if (field.isRequired) return false;
        continue;
      }
      if (field.oneof !== undefined) {
        if (oneofs?.has(field.oneof)) return false;
        (oneofs ??= new Set()).add(field.oneof);
      }
      if (!this.#field(output, field, value, depth + 1)) return false;
    }
    return true;
  }

  #field(output: ByteOutput, field: FieldPlan, value: unknown, depth: number): boolean {
    if (field.kind === "list")
      return Array.isArray(value) && this.#list(output, field, value, depth);
    if (field.kind === "map") return this.#map(output, field, value, depth);
    const { length } = output;
    output.varint(field.number * 8 + field.wireType);
    const isDefault = this.#value(output, field, value, depth);
    if (isDefault === true && !field.isOptional) output.length = length;
    return isDefault !== undefined;
  }

  #list(output: ByteOutput, field: FieldPlan, items: readonly unknown[], depth: number): boolean {
    const isPacked = field.isPacked && items.length > 0;
    if (isPacked) output.varint(field.number * 8 + SIZED);
    const start = isPacked ? output.beginSized() : 0;
    for (let index = 0; index < items.length; index++) {
      if (!isPacked) output.varint(field.number * 8 + field.wireType);
      if (this.#value(output, field, items[index], depth) === undefined) return false;
    }
    if (isPacked) output.endSized(start);
    return true;
  }

  #map(output: ByteOutput, field: FieldPlan, given: unknown, depth: number): boolean {
    const keyForm = field.keyForm!;
    const map = given instanceof Map || isPlainObject(given) ? asObject(given) : undefined;
    if (map === undefined) return false;
    for (const key of Object.keys(map)) {
      output.varint(field.number * 8 + SIZED);
      const start = output.beginSized();
      output.byte(8 + keyForm.wireType);
      // Only the shortest spelling of a number is usual, because two spellings would be the same key.
      const typed =
        keyForm.wireType === SIZED ? key : String(Number(key)) === key ? Number(key) : undefined;
      if (keyForm.write(output, typed) === undefined) return false;
      output.byte(16 + field.wireType);
      if (this.#value(output, field, map[key], depth) === undefined) return false;
      output.endSized(start);
    }
    return true;
  }

  /** The result is that of a scalar's `write`. */
  #value(output: ByteOutput, field: FieldPlan, value: unknown, depth: number): boolean | undefined {
    if (field.form !== undefined) return field.form.write(output, value);
    if (value === null || value === undefined) return undefined;
    const start = output.beginSized();
    this.message(output, field.message, value, depth);
    output.endSized(start);
    return false;
  }
}

function writeDate(output: ByteOutput, { type }: MessagePlan, value: unknown): boolean {
  if (type.typeName !== "google.protobuf.Timestamp" || !(value instanceof Date)) return false;
  const timeMs = value.toJSON === Date.prototype.toJSON ? value.getTime() : Number.NaN;
  if (!(timeMs >= TIME_MIN_MS && timeMs <= TIME_MAX_MS)) return false;
  const seconds = Math.floor(timeMs / 1000);
  for (const [index, part] of [seconds, (timeMs - seconds * 1000) * 1e6].entries()) {
    if (part === 0) continue;
    output.byte((index + 1) * 8);
    output.varint(part);
  }
  return true;
}
