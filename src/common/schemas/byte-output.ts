import { wellFormed } from "./plain-value.ts";

const START_BYTES = 256;
/** The largest buffer that is kept for the next message. */
const KEPT_BYTES_MAX = 1024 * 1024;
/** Bytes of a 64-bit varint. */
export const VARINT_BYTES_MAX = 10;
/** Below this, twice a number is still exact. */
const SMALL_MAX = 2 ** 52;
/** Up to this length a loop is faster than a call to Node, and the length takes one byte. */
const SHORT_TEXT_MAX = 40;

type LengthForm = "zigzag" | "varint";

let spare: ByteOutput | undefined;

/** The bytes that a function writes. It may call this function again, as a getter of a value could. */
export function writtenBytes(write: (output: ByteOutput) => void): Buffer {
  const output = spare ?? new ByteOutput();
  spare = undefined;
  output.length = 0;
  write(output);
  if (output.capacity <= KEPT_BYTES_MAX) spare = output;
  return output.copyFrom(0);
}

/** The bytes of a message of Avro or Protobuf, while it is written. */
export class ByteOutput {
  /** The bytes written so far; a smaller value takes back the rest. */
  length = 0;
  capacity = START_BYTES;
  #buffer = Buffer.allocUnsafeSlow(START_BYTES);
  #view = new DataView(this.#buffer.buffer, this.#buffer.byteOffset);

  copyFrom(start: number): Buffer {
    const copy = Buffer.allocUnsafe(this.length - start);
    this.#buffer.copy(copy, 0, start, this.length);
    return copy;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.length++] = value;
  }

  /** A varint of a whole number. A negative one is in two's complement with 64 bits. */
  varint(value: number | bigint): void {
    if (typeof value === "number" && value >>> 0 === value) return this.#varint32(value);
    let rest = value;
    if (typeof rest === "bigint" || rest < 0) {
      rest = BigInt.asUintN(64, BigInt(rest));
      for (; rest >= SMALL_MAX; rest >>= 7n) this.byte(Number(rest & 0x7fn) | 0x80);
      rest = Number(rest);
    }
    for (; rest > 0xffffffff; rest = Math.floor(rest / 0x80)) this.byte(rest | 0x80);
    this.#varint32(rest);
  }

  zigzag(value: number | bigint): void {
    if (typeof value === "number" && Math.abs(value) < SMALL_MAX) {
      this.varint(value < 0 ? -value * 2 - 1 : value * 2);
    } else this.varint((BigInt(value) << 1n) ^ (BigInt(value) >> 63n));
  }

  /** As {@link zigzag}, but faster. */
  zigzag32(value: number): void {
    this.#varint32((value << 1) ^ (value >> 31));
  }

  floating(kind: "float" | "double", value: number): void {
    this.#reserve(8);
    if (kind === "float") this.#view.setFloat32(this.length, value, true);
    else this.#view.setFloat64(this.length, value, true);
    this.length += kind === "float" ? 4 : 8;
  }

  fixed(size: 4 | 8, value: number | bigint): void {
    this.#reserve(size);
    if (size === 4) this.#view.setInt32(this.length, Number(value), true);
    else this.#view.setBigInt64(this.length, BigInt(value), true);
    this.length += size;
  }

  /** UTF-8 after its length, which Avro writes in zigzag form. */
  text(value: string, lengthForm: LengthForm = "zigzag"): void {
    if (this.shortAscii(value, lengthForm)) return;
    const size = Buffer.byteLength(value);
    if (size !== value.length) wellFormed(value);
    this.varint(lengthForm === "zigzag" ? size * 2 : size);
    this.#reserve(size);
    this.length += this.#buffer.write(value, this.length, size);
  }

  /** Bytes without their length. */
  raw(bytes: Uint8Array): void {
    if (bytes.length === 1) return this.byte(bytes[0]!);
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.length);
    this.length += bytes.length;
  }

  /** Leaves a byte for the length of what follows, and returns the argument of {@link endSized}. */
  beginSized(): number {
    this.byte(0);
    return this.length;
  }

  endSized(start: number): void {
    const size = this.length - start;
    if (size >= 0x80) {
      this.#reserve(VARINT_BYTES_MAX);
      const moreBytes = Math.floor((31 - Math.clz32(size)) / 7);
      this.#buffer.copyWithin(start + moreBytes, start, this.length);
    }
    this.length = start - 1;
    this.varint(size);
    this.length += size;
  }

  /** As {@link text}, but writes nothing and returns false unless the text is short and has only ASCII. */
  shortAscii(value: string, lengthForm: LengthForm = "zigzag"): boolean {
    const { length } = value;
    if (length > SHORT_TEXT_MAX) return false;
    this.#reserve(length + 1);
    const buffer = this.#buffer;
    const start = this.length + 1;
    for (let index = 0; index < length; index++) {
      const code = value.charCodeAt(index);
      if (code > 0x7f) return false;
      buffer[start + index] = code;
    }
    buffer[start - 1] = lengthForm === "zigzag" ? length * 2 : length;
    this.length = start + length;
    return true;
  }

  /** Takes the 32 bits as a number without a sign. */
  #varint32(bits: number): void {
    this.#reserve(5);
    const buffer = this.#buffer;
    let at = this.length;
    let rest = bits | 0;
    for (; (rest & ~0x7f) !== 0; rest >>>= 7) buffer[at++] = rest | 0x80;
    buffer[at++] = rest;
    this.length = at;
  }

  #reserve(size: number): void {
    if (this.length + size > this.capacity) this.#grow(size);
  }

  /** Also copies the bytes behind `length`, which {@link endSized} needs. */
  #grow(size: number): void {
    this.capacity = Math.max(this.length + size, this.capacity * 2);
    const larger = Buffer.allocUnsafeSlow(this.capacity);
    larger.set(this.#buffer);
    this.#buffer = larger;
    this.#view = new DataView(larger.buffer, larger.byteOffset);
  }
}
