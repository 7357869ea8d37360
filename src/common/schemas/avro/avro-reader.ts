import { define } from "../json-text.ts";
import { mismatch, SchemaProblem } from "../schema-problem.ts";
import { utf8Text } from "../utf8.ts";
import { exactNumber } from "./avro-json.ts";
import { decimalText, inUnits, logicalOf } from "./avro-logical.ts";
import {
  branchName,
  describeType,
  type AvroField,
  type AvroNode,
  type AvroRecord,
} from "./avro-node.ts";
import { VARINT_BYTES_MAX } from "./avro-output.ts";
import { branchFor, isPromoted, matchFields, namesMatch, symbolFor } from "./avro-resolution.ts";
import { defaultBytes } from "./default-bytes.ts";

/** Records and items of a message that take no bytes, such as nulls in an array. */
const EMPTY_VALUES_MAX = 100_000;
const DEPTH_MAX = 1000;

/**
 * Reads a message that was written with one schema as a value of another, which may be the same. It stops at the end of the
 * bytes: with the wrong schema a message may claim billions of items.
 */
export class AvroReader {
  readonly #bytes: Buffer;
  #dates: boolean;
  #at = 0;
  #depth = 0;
  #emptyValues = 0;

  /** With `dates`, timestamps are read as `Date`. */
  constructor(bytes: Buffer, dates: boolean) {
    this.#bytes = bytes;
    this.#dates = dates;
  }

  /** A topic may have several types of records. One that the reader does not know is read as it was written. */
  whole(writer: AvroNode, reader: AvroNode): unknown {
    const written = writer.kind === "union" ? this.#choice(writer.branches) : writer;
    const value = this.#value(written, isOtherRecord(reader, written) ? writer : reader);
    const rest = this.#bytes.length - this.#at;
    if (rest > 0) throw unfit(`${rest} bytes are left after its last field`);
    return value;
  }

  /** Each level of a message takes only a few small frames, so that the stack has room for `DEPTH_MAX` levels. */
  #value(written: AvroNode, wanted: AvroNode): unknown {
    const writer = written.kind === "union" ? this.#choice(written.branches) : written;
    const reader = wanted.kind === "union" ? branchFor(wanted, writer) : wanted;
    if (reader === undefined) throw unread(`its union has no type for ${describeType(writer)}`);
    if (writer !== reader) checkMatch(reader, writer);
    let value: unknown;
    if (writer.kind === "record" || writer.kind === "array" || writer.kind === "map") {
      if (++this.#depth > DEPTH_MAX) throw unfit(`it is nested deeper than ${DEPTH_MAX} levels`);
      value = this.#compound(writer, reader);
      this.#depth--;
    } else {
      value = this.#scalar(writer, reader);
    }
    const isWrapped = wanted.kind === "union" && wanted.isAmbiguous && value !== null;
    return isWrapped ? { [branchName(reader)]: value } : value;
  }

  #scalar(writer: AvroNode, reader: AvroNode): unknown {
    switch (writer.kind) {
      case "boolean":
        return this.#byte() !== 0;
      case "int":
      case "long":
        return this.#wholeNumber(writer, reader);
      case "float":
        return this.#bytes.readFloatLE(this.#skip(4));
      case "double":
        return this.#bytes.readDoubleLE(this.#skip(8));
      case "string":
      case "bytes":
        if (reader.kind === "string") return this.#text();
        return bytesValue(this.#raw(this.#length()), writer, reader);
      case "fixed":
        return bytesValue(this.#raw(writer.size), writer, reader);
      case "enum": {
        const written = this.#choice(writer.symbols);
        const symbol = reader.kind === "enum" ? symbolFor(reader, written) : undefined;
        if (symbol === undefined) throw unread(`${describeType(reader)} lacks ${written}`);
        return symbol;
      }
      default:
        return null;
    }
  }

  #wholeNumber(writer: AvroNode, reader: AvroNode): unknown {
    const number = this.#long();
    if (reader.kind === "float") return Math.fround(Number(number));
    if (reader.kind === "double") return Number(number);
    const wanted = logicalOf(reader);
    if (wanted === undefined || !("perMs" in wanted)) return number;
    const written = logicalOf(writer);
    // The time stays the same if the reader has another unit.
    const perMs = written?.name === wanted.name ? written.perMs : wanted.perMs;
    if (!this.#dates || wanted.name !== "timestamp") return inUnits(number, perMs, wanted.perMs);
    const date = new Date(Number(inUnits(number, perMs, 1)));
    if (Number.isNaN(date.getTime())) throw unfit(`no Date can hold the timestamp ${number}`);
    return date;
  }

  #compound(writer: AvroNode, reader: AvroNode): unknown {
    if (writer.kind === "array" && reader.kind === "array") {
      const items: unknown[] = [];
      this.#blocks(() => items.push(this.#value(writer.items, reader.items)));
      return items;
    }
    if (writer.kind === "map" && reader.kind === "map") {
      const map: Record<string, unknown> = {};
      this.#blocks(() => define(map, this.#text(), this.#value(writer.values, reader.values)));
      return map;
    }
    const before = this.#at;
    const record = this.#record(writer as AvroRecord, reader as AvroRecord);
    // Records of empty records can double on each level.
    if (this.#at === before) this.#countEmpty();
    return record;
  }

  #record(writer: AvroRecord, reader: AvroRecord): unknown {
    const record: Record<string, unknown> = {};
    if (writer === reader) {
      for (const { name, type } of writer.fields) define(record, name, this.#value(type, type));
      return record;
    }
    const { targets, sources } = matchFields(reader, writer);
    const values: unknown[] = [];
    for (let index = 0; index < targets.length; index++) {
      const { type } = writer.fields[index]!;
      const target = targets[index];
      if (target === undefined) this.#skipValue(type);
      else values[target] = this.#value(type, reader.fields[target]!.type);
    }
    for (let index = 0; index < sources.length; index++) {
      const field = reader.fields[index]!;
      define(
        record,
        field.name,
        sources[index] === undefined ? this.#default(field) : values[index],
      );
    }
    return record;
  }

  /** A timestamp that the reader does not want need not fit a Date. */
  #skipValue(type: AvroNode): void {
    const dates = this.#dates;
    this.#dates = false;
    this.#value(type, type);
    this.#dates = dates;
  }

  /** Each record gets a value of its own, which the program may change. */
  #default(field: AvroField): unknown {
    const bytes = defaultBytes(field);
    if (bytes === undefined) {
      throw unread(`its field "${field.name}" has no default, and the message does not have it`);
    }
    return new AvroReader(Buffer.from(bytes), this.#dates).#value(field.type, field.type);
  }

  #countEmpty(): void {
    // Real messages have an empty record for each byte at most, as the branch of a union.
    if (++this.#emptyValues > EMPTY_VALUES_MAX + this.#at) {
      throw unfit(`it has more than ${EMPTY_VALUES_MAX} empty items`);
    }
  }

  /** Items come in blocks with their number; a negative one is followed by the size in bytes. */
  #blocks(readItem: () => void): void {
    for (;;) {
      let count = Number(this.#long());
      if (count === 0) return;
      if (count < 0) {
        count = -count;
        this.#long();
      }
      for (; count > 0; count--) {
        const before = this.#at;
        readItem();
        if (this.#at === before) this.#countEmpty();
      }
    }
  }

  #choice<T>(from: readonly T[]): T {
    const index = this.#long();
    const chosen = from[Number(index)];
    if (chosen === undefined) throw unfit(`it has choice ${index} of ${from.length}`);
    return chosen;
  }

  #length(): number {
    const length = Number(this.#long());
    if (length < 0) throw unfit(`it has a string or bytes of length ${length}`);
    return length;
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw unfit("it ends too early");
    this.#at++;
    return byte;
  }

  #text(): string {
    const start = this.#skip(this.#length());
    const text = utf8Text(this.#bytes, start, this.#at);
    if (text === undefined) throw mismatch("", "a string is not UTF-8");
    return text;
  }

  #raw(size: number): Buffer {
    const start = this.#skip(size);
    return this.#bytes.subarray(start, this.#at);
  }

  /** Moves behind the next bytes and returns where they begin. */
  #skip(size: number): number {
    const start = this.#at;
    if (start + size > this.#bytes.length) throw unfit("it ends too early");
    this.#at = start + size;
    return start;
  }

  #long(): number | bigint {
    let small = 0;
    let factor = 1;
    // Up to 42 bits are exact in numbers, which are faster.
    for (let read = 0; read < 6; read++) {
      const byte = this.#byte();
      small += (byte & 0x7f) * factor;
      factor *= 0x80;
      if (byte < 0x80) return small % 2 === 0 ? small / 2 : -(small + 1) / 2;
    }
    let value = BigInt(small);
    for (let read = 6; read < VARINT_BYTES_MAX; read++) {
      const byte = this.#byte();
      value |= BigInt(byte & 0x7f) << BigInt(7 * read);
      if (byte < 0x80) return exactNumber(BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n)));
    }
    throw unfit("it has a number of more than 64 bits");
  }
}

function unfit(reason: string): SchemaProblem {
  return new SchemaProblem("SCHEMA_MISMATCH", `it does not fit the schema: ${reason}`);
}

function unread(reason: string): SchemaProblem {
  return new SchemaProblem("SCHEMA_MISMATCH", `the reader's schema cannot read it: ${reason}`);
}

function isOtherRecord(reader: AvroNode, writer: AvroNode): boolean {
  if (writer.kind !== "record") return false;
  if (reader.kind === "union") return branchFor(reader, writer) === undefined;
  return reader.kind === "record" && !namesMatch(reader, writer);
}

function checkMatch(reader: AvroNode, writer: AvroNode): void {
  const matches =
    reader.kind === writer.kind
      ? !("name" in reader && "name" in writer) || namesMatch(reader, writer)
      : isPromoted(reader, writer);
  if (!matches) throw unread(`${describeType(writer)} cannot be read as ${describeType(reader)}`);
  if (reader.kind === "fixed" && writer.kind === "fixed" && reader.size !== writer.size) {
    throw unread(`${describeType(reader)} has ${reader.size} bytes, not ${writer.size}`);
  }
}

/** A decimal keeps its amount if the reader has another scale. */
function bytesValue(bytes: Buffer, writer: AvroNode, reader: AvroNode): Buffer | string {
  const wanted = logicalOf(reader);
  if (wanted?.name !== "decimal") return bytes;
  const written = logicalOf(writer);
  return decimalText(bytes, (written?.name === "decimal" ? written : wanted).scale, wanted.scale);
}
