import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import * as fc from "fast-check";
import { SimRandom } from "../platform/simulated/random.ts";
import { decompress } from "./compression.ts";
import { portableLz4Frame, portableSnappyBlock } from "./portable-compression.ts";
import { XERIAL_BLOCK_BYTES } from "./snappy.ts";

const load = createRequire(import.meta.url);
const lz4 = load("lz4-napi") as { decompressFrameSync(bytes: Buffer): Buffer };
const snappy = load("snappy") as { uncompressSync(bytes: Buffer): Buffer };
const noise = new SimRandom(1).bytes(140_000);

/** Lengths around those at which a format changes how it writes a length, and around the end of a block. */
const length = fc
  .tuple(
    fc.constantFrom(0, 12, 15, 60, 64, 128, 270, 525, 65_536, 131_072),
    fc.integer({ min: -5, max: 5 }),
  )
  .map(([near, by]) => Math.max(0, near + by));
const part = fc.oneof(
  length.map((bytes) => noise.subarray(0, bytes)),
  fc.tuple(length, fc.string({ minLength: 1 })).map(([bytes, text]) => Buffer.alloc(bytes, text)),
);
const input = fc.array(part, { maxLength: 4 }).map((parts) => Buffer.concat(parts));

test("our readers and the native ones read what the writers in JavaScript have written", async () => {
  await fc.assert(
    fc.property(input, (bytes) => {
      const frame = portableLz4Frame(bytes);
      assert.ok(decompress("lz4", frame).equals(bytes));
      assert.ok(lz4.decompressFrameSync(frame).equals(bytes));
      const small = bytes.subarray(0, XERIAL_BLOCK_BYTES);
      const block = portableSnappyBlock(small);
      assert.ok(decompress("snappy", block).equals(small));
      assert.ok(snappy.uncompressSync(block).equals(small));
    }),
    { numRuns: 200 },
  );
});

test("the writers in JavaScript make JSON smaller", () => {
  const orders = Array.from({ length: 500 }, (_, id) => ({ id, customer: "ada", state: "paid" }));
  const bytes = Buffer.from(JSON.stringify(orders));
  for (const write of [portableLz4Frame, portableSnappyBlock]) {
    assert.ok(write(bytes).length < bytes.length / 4);
  }
});
