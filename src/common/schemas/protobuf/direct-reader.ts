import type { DescMessage } from "@bufbuild/protobuf";
import { BinaryReader } from "@bufbuild/protobuf/wire";
import { define } from "../json-text.ts";
import { DIRECT_DEPTH_MAX, type FieldPlan, type MessagePlan } from "./field-plans.ts";
import { SIZED, type ProtoInput } from "./scalar-forms.ts";

const START_GROUP = 3;

type LibraryRead = (type: DescMessage, bytes: Uint8Array, depth: number) => unknown;

/**
 * Reads usual messages in one pass, to the same JSON as the library, which builds its own objects first. The result is `undefined`
 * for anything unusual, such as a field that comes twice and must be merged.
 */
export class DirectReader implements ProtoInput {
  readonly reader: BinaryReader;
  readonly bytes: Buffer;
  /** Reads the special types. */
  readonly #library: LibraryRead;

  constructor(bytes: Buffer, library: LibraryRead) {
    this.reader = new BinaryReader(bytes);
    this.bytes = bytes;
    this.#library = library;
  }

  message(plan: MessagePlan, end: number, depth: number): unknown {
    const { reader } = this;
    if (depth > DIRECT_DEPTH_MAX || end > reader.len) return undefined;
    if (plan.isSpecial)
      return this.#library(plan.type, this.bytes.subarray(reader.pos, (reader.pos = end)), depth);
    const { fields, byNumber } = plan;
    const values = new Array<unknown>(fields.length);
    let oneofs: Set<object> | undefined;
    while (reader.pos < end) {
      const tag = this.#tag();
      const field = byNumber[tag >>> 3];
      if (field === undefined) {
        if (tag < 8 || (tag & 7) === START_GROUP || plan.isExtensible) return undefined;
        reader.skip(tag & 7);
        continue;
      }
      if (field.oneof !== undefined) {
        if (oneofs?.has(field.oneof)) return undefined;
        (oneofs ??= new Set()).add(field.oneof);
      }
      const value = this.#field(field, tag & 7, values[field.position], depth + 1);
      if (value === undefined) return undefined;
      values[field.position] = value;
    }
    for (let at = 0; at < fields.length; at++) {
      if (values[at] !== undefined) continue;
      const { kind, isOptional, isRequired, form } = fields[at]!;
      if (isRequired) return undefined;
      if (!isOptional) values[at] = kind === "list" ? [] : kind === "map" ? {} : form?.zero;
    }
    return reader.pos === end ? plan.make(values) : undefined;
  }

  /** Is 0, which no field has, if it takes more than four bytes. */
  #tag(): number {
    const { pos } = this.reader;
    const tag = this.reader.uint32();
    return this.reader.pos - pos > 4 ? 0 : tag;
  }

  /** `before` is the value of the field so far. */
  #field(field: FieldPlan, wireType: number, before: unknown, depth: number): unknown {
    if (field.kind === "map")
      return wireType === SIZED ? this.#entry(field, before ?? {}, depth) : undefined;
    if (field.kind !== "list") {
      return wireType === field.wireType && before === undefined
        ? this.#value(field, depth)
        : undefined;
    }
    const { reader } = this;
    const items = (before ?? []) as unknown[];
    if (wireType === field.wireType) {
      const item = this.#value(field, depth);
      items.push(item);
      return item === undefined ? undefined : items;
    }
    if (wireType !== SIZED) return undefined;
    for (const end = reader.uint32() + reader.pos; reader.pos < end;) {
      if (this.#field(field, field.wireType, items, depth) === undefined) return undefined;
    }
    return items;
  }

  #entry(field: FieldPlan, map: object, depth: number): unknown {
    const { reader } = this;
    const keyForm = field.keyForm!;
    const end = reader.uint32() + reader.pos;
    const key = this.#tag() === 8 + keyForm.wireType ? keyForm.read(this) : undefined;
    const hasValue = key !== undefined && this.#tag() === 16 + field.wireType;
    const value = hasValue ? this.#value(field, depth) : undefined;
    if (value === undefined || reader.pos !== end) return undefined;
    define(map as Record<string, unknown>, String(key), value);
    return map;
  }

  #value(field: FieldPlan, depth: number): unknown {
    const { reader } = this;
    if (field.form === undefined)
      return this.message(field.message, reader.uint32() + reader.pos, depth);
    const value = field.form.read(this);
    return reader.pos > reader.len ? undefined : value;
  }
}
