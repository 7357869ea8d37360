import { VARINT_BYTES_MAX } from "../byte-output.ts";
import { mismatch, SchemaProblem } from "../schema-problem.ts";
import { utf8Text } from "../utf8.ts";
import { exactNumber } from "./avro-json.ts";

/** Records and items of a message that take no bytes, such as nulls in an array. */
const EMPTY_VALUES_MAX = 100_000;
const DEPTH_MAX = 1000;

/**
 * The bytes of a message in Avro's binary encoding, while it is read. It stops at their end: with the wrong schema a message may
 * claim billions of items.
 */
export class AvroInput {
  readonly bytes: Buffer;
  /** Whether timestamps are read as `Date`. */
  dates: boolean;
  at = 0;
  #depth = 0;
  #emptyValues = 0;

  constructor(bytes: Buffer, dates: boolean) {
    this.bytes = bytes;
    this.dates = dates;
  }

  /** Begins a record, an array or a map. */
  enter(): void {
    if (++this.#depth > DEPTH_MAX) throw unfit(`it is nested deeper than ${DEPTH_MAX} levels`);
  }

  leave(): void {
    this.#depth--;
  }

  /** Counts the record or item that began at `start`, if it took no bytes. */
  countIfEmpty(start: number): void {
    // Real messages have an empty record for each byte at most, as the branch of a union.
    if (this.at === start && ++this.#emptyValues > EMPTY_VALUES_MAX + start) {
      throw unfit(`it has more than ${EMPTY_VALUES_MAX} empty items`);
    }
  }

  /** Items come in blocks with their number; a negative one is followed by the size in bytes. */
  blockCount(): number {
    const count = Number(this.long());
    if (count < 0) this.long();
    return Math.abs(count);
  }

  /** The position of a branch or a symbol. */
  choice(count: number): number {
    const index = this.long();
    if (typeof index === "number" && index >= 0 && index < count) return index;
    throw unfit(`it has choice ${index} of ${count}`);
  }

  length(): number {
    const length = Number(this.long());
    if (length < 0) throw unfit(`it has a string or bytes of length ${length}`);
    return length;
  }

  byte(): number {
    return this.bytes[this.skip(1)]!;
  }

  text(): string {
    const start = this.skip(this.length());
    const text = utf8Text(this.bytes, start, this.at);
    if (text === undefined) throw mismatch("", "a string is not UTF-8");
    return text;
  }

  raw(size: number): Buffer {
    const start = this.skip(size);
    return this.bytes.subarray(start, this.at);
  }

  /** Moves behind the next bytes and returns where they begin. */
  skip(size: number): number {
    const start = this.at;
    if (start + size > this.bytes.length) throw unfit("it ends too early");
    this.at = start + size;
    return start;
  }

  long(): number | bigint {
    const byte = this.byte();
    return byte < 0x80 ? (byte >> 1) ^ -(byte & 1) : this.#longAfter(byte);
  }

  #longAfter(first: number): number | bigint {
    // The lowest bit is the sign. The next 48 bits are exact in numbers, which are faster.
    const sign = first & 1;
    let size = (first & 0x7f) >> 1;
    let factor = 0x40;
    for (let read = 1; read < 7; read++, factor *= 0x80) {
      const byte = this.byte();
      size += (byte & 0x7f) * factor;
      if (byte < 0x80) return read < 4 ? size ^ -sign : sign === 0 ? size : -size - 1;
    }
    let high = 0;
    for (let read = 7; read < VARINT_BYTES_MAX; read++) {
      const byte = this.byte();
      high |= (byte & 0x7f) << (7 * (read - 7));
      if (byte >= 0x80) continue;
      // Timestamps in microseconds have 51 bits.
      if (high < 0x10) return sign === 0 ? size + high * factor : -size - high * factor - 1;
      return exactNumber(BigInt.asIntN(64, ((BigInt(high) << 48n) | BigInt(size)) ^ BigInt(-sign)));
    }
    throw unfit("it has a number of more than 64 bits");
  }
}

export function unfit(reason: string): SchemaProblem {
  return new SchemaProblem("SCHEMA_MISMATCH", `it does not fit the schema: ${reason}`);
}
