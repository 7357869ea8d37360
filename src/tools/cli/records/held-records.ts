import { compress, decompress } from "../../../common/records/compression.ts";
import { decodeHeaderList, encodeHeaderList } from "../../../common/records/encoded-headers.ts";
import type { MadeRecord } from "./record-maker.ts";

const BLOCK_BYTES = 256 * 1024;
/** A record begins with its line, partition and timestamp as doubles, which are NaN if they are missing. */
const NUMBERS_BYTES = 24;
/** Key, value and headers follow, each after its length, which is -1 for null. */
const LENGTH_BYTES = 4;
/** Blocks are compressed once the records take this much more than their input, as the rows of CSV do in JSON. */
const GROWTH_MAX = 1.25;

interface Block {
  readonly codec: "none" | "lz4";
  readonly bytes: Buffer;
}

/** The checked records of one file, until they are sent. As objects they would take several times the size of the file. */
export class HeldRecords {
  /** The memory of the finished blocks. */
  sizeBytes = 0;
  /** The line of the last record, if there is one. */
  lastLine: number | undefined;
  /** Whether these are all records of the file. */
  isComplete = false;
  readonly #inputBytes: () => number;
  readonly #blocks: Block[] = [];
  #open = Buffer.alloc(0);
  #end = 0;

  /** `inputBytes` tells how much of the file has been read. */
  constructor(inputBytes: () => number) {
    this.#inputBytes = inputBytes;
  }

  add({ key, value, headers, partition, timestamp }: MadeRecord, line: number): void {
    const encoded = headers === undefined ? null : encodeHeaders(headers);
    const contentBytes = (key?.length ?? 0) + (value?.length ?? 0) + (encoded?.length ?? 0);
    const size = NUMBERS_BYTES + 3 * LENGTH_BYTES + contentBytes;
    if (this.#end + size > this.#open.length) {
      this.#finishBlock();
      if (size > this.#open.length) this.#open = Buffer.allocUnsafe(Math.max(size, BLOCK_BYTES));
    }
    const open = this.#open;
    this.#end = open.writeDoubleLE(line, this.#end);
    this.#end = open.writeDoubleLE(partition ?? NaN, this.#end);
    this.#end = open.writeDoubleLE(timestamp ?? NaN, this.#end);
    this.#write(key);
    this.#write(value);
    this.#write(encoded);
    this.lastLine = line;
  }

  /** Gives the records back once, in runs, and keeps `position` at the line of the current one. */
  *take(position: { line: number }): Generator<Iterable<MadeRecord>> {
    this.#finishBlock();
    for (let block = this.#blocks.shift(); block !== undefined; block = this.#blocks.shift())
      yield recordsIn(decompress(block.codec, block.bytes, this.#open.length), position);
  }

  #write(field: Buffer | null): void {
    this.#end = this.#open.writeInt32LE(field?.length ?? -1, this.#end);
    if (field === null) return;
    this.#open.set(field, this.#end);
    this.#end += field.length;
  }

  #finishBlock(): void {
    if (this.#end === 0) return;
    const codec = this.sizeBytes + this.#end > GROWTH_MAX * this.#inputBytes() ? "lz4" : "none";
    // The copy has no unused room, and the open block is used again.
    const bytes = Buffer.from(compress(codec, this.#open.subarray(0, this.#end)));
    this.#blocks.push({ codec, bytes });
    this.sizeBytes += bytes.length;
    this.#end = 0;
  }
}

function encodeHeaders(headers: NonNullable<MadeRecord["headers"]>): Buffer {
  return encodeHeaderList(
    headers.map(([key, value]) => ({
      key,
      value: typeof value === "string" ? Buffer.from(value) : value,
    })),
  );
}

function* recordsIn(block: Buffer, position: { line: number }): Generator<MadeRecord> {
  let at = 0;
  const number = (): number | undefined => {
    const found = block.readDoubleLE(at);
    at += NUMBERS_BYTES / 3;
    return Number.isNaN(found) ? undefined : found;
  };
  const field = (): Buffer | null => {
    const length = block.readInt32LE(at);
    at += LENGTH_BYTES;
    return length < 0 ? null : block.subarray(at, (at += length));
  };
  while (at < block.length) {
    position.line = number() ?? 0;
    const record = { partition: number(), timestamp: number(), key: field(), value: field() };
    const encoded = field();
    if (encoded === null) yield record;
    else
      yield { ...record, headers: decodeHeaderList(encoded).map(({ key, value }) => [key, value]) };
  }
}
