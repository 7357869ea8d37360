import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { compress, decompress } from "./compression.ts";
import { CompressionError } from "./errors.ts";
import { lz4Memory } from "./lz4-block.ts";

const memory = Buffer.alloc(64 * 1024);
const texts = fc
  .array(fc.tuple(fc.string({ maxLength: 30 }), fc.nat(30)), { minLength: 5, maxLength: 50 })
  .map((parts) => Buffer.from(parts.map(([text, count]) => text.repeat(count)).join("")));

for (const codec of ["lz4", "snappy", "zstd"] as const) {
  const outcome = (bytes: Buffer, into?: Buffer): Buffer | string => {
    try {
      return Buffer.from(decompress(codec, bytes, memory.length, into));
    } catch (error) {
      assert.ok(error instanceof CompressionError);
      return error.message;
    }
  };

  test(`${codec}: earlier batches, whole or damaged, have no effect on the next one`, async () => {
    await fc.assert(
      fc.property(texts, fc.nat(), fc.nat(255), (text, at, byte) => {
        const bytes = compress(codec, text);
        const output = decompress(codec, bytes, memory.length, memory);
        assert.deepEqual(output, text);
        assert.ok(output.buffer === (codec === "lz4" ? lz4Memory()! : memory).buffer);
        bytes[at % bytes.length] = byte;
        assert.deepEqual(outcome(bytes, memory), outcome(bytes));
      }),
    );
  });
}
