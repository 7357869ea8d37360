import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { CompressionError } from "./errors.ts";
import { appendLz4Block } from "./lz4-block.ts";
import { lz4Frame, lz4Sequence } from "./lz4-frame.fixture.ts";
import { decompressLz4Frame, lz4Parts } from "./lz4.ts";
import { CappedOutput } from "./output.ts";

const SMALLEST = { descriptor: 0x40, blockBytesMax: 64 * 1024 };
const LARGEST = { descriptor: 0x70, blockBytesMax: 4 * 1024 * 1024 };

/** The result of the decoder in TypeScript, which is the only one for batches in parts. */
function expectedOf(block: Buffer, { descriptor } = SMALLEST): Buffer | undefined {
  try {
    const parts = lz4Parts(lz4Frame(0x60, descriptor, [[block, true]]), 1 << 20);
    return Buffer.concat(Array.from(parts, (part) => Buffer.from(part)));
  } catch (error) {
    assert.ok(error instanceof CompressionError);
    return undefined;
  }
}

function resultOf(block: Buffer, bytesMax = SMALLEST.blockBytesMax): Buffer | undefined {
  const output = new CappedOutput("lz4", 0, Infinity);
  return appendLz4Block(block, bytesMax, output) ? output.finish() : undefined;
}

const literals = fc.oneof(
  fc.uint8Array({ maxLength: 34, size: "max" }),
  fc.uint8Array({ minLength: 268, maxLength: 272 }),
);
const counts = fc.oneof(fc.integer({ min: 4, max: 50 }), fc.integer({ min: 272, max: 531 }));
const validBlocks = fc
  .tuple(fc.array(fc.tuple(literals, fc.oneof(fc.nat(20), fc.nat(3000)), counts)), literals)
  .map(([sequences, last]) => {
    let length = 0;
    const parts = sequences.map(([bytes, far, count]) => {
      const first = length + bytes.length === 0 ? Buffer.of(7) : bytes;
      const distance = 1 + (far % (length + first.length));
      length += first.length + count;
      return lz4Sequence(first, { distance, count });
    });
    return Buffer.concat([...parts, lz4Sequence(last)]);
  });

test("WebAssembly decompresses each valid block as TypeScript does, and only within its limit", async () => {
  await fc.assert(
    fc.property(validBlocks, (block) => {
      const expected = expectedOf(block);
      assert.ok(expected !== undefined);
      assert.deepEqual(resultOf(block, expected.length), expected);
      if (expected.length > 0) assert.equal(resultOf(block, expected.length - 1), undefined);
    }),
    { numRuns: 500 },
  );
});

test("WebAssembly and TypeScript agree on blocks that are changed or cut", async () => {
  const bytes = fc.oneof(fc.nat(255), fc.constantFrom(0, 15, 240, 255));
  await fc.assert(
    fc.property(validBlocks, fc.nat(), bytes, (block, place, byte) => {
      const at = place % block.length;
      const cut = block.subarray(0, at + 1);
      assert.deepEqual(resultOf(cut), expectedOf(cut));
      block[at] = byte;
      assert.deepEqual(resultOf(block), expectedOf(block));
    }),
    { numRuns: 1000 },
  );
});

test("a match cannot reach the bytes of an earlier block", () => {
  const end = lz4Sequence(Buffer.of(1));
  for (let length = 0; length <= 40; length++) {
    const withMatch = (distance: number): Buffer =>
      Buffer.concat([lz4Sequence(Buffer.alloc(length, 5), { distance, count: 4 }), end]);
    assert.equal(resultOf(withMatch(0)), undefined);
    assert.equal(resultOf(withMatch(length + 1)), undefined);
    if (length > 0) assert.equal(resultOf(withMatch(length))?.length, length + 5);
  }
});

test("blocks of the largest size stay within the memory", () => {
  const { blockBytesMax } = LARGEST;
  const repeated = (count: number): Buffer =>
    Buffer.concat([lz4Sequence(Buffer.alloc(15, 3), { distance: 15, count }), Buffer.of(0)]);
  assert.ok(
    resultOf(repeated(blockBytesMax - 15), Infinity)?.equals(Buffer.alloc(blockBytesMax, 3)),
  );
  assert.equal(resultOf(repeated(blockBytesMax - 14), Infinity), undefined);
  const plain = lz4Sequence(Buffer.alloc(blockBytesMax - 17_000, 9));
  assert.ok(resultOf(plain, Infinity)?.equals(expectedOf(plain, LARGEST)!));
  // The longest lengths that a block can spell, of literals and of a match.
  const ones = Buffer.alloc(blockBytesMax - 5, 255);
  for (const head of [Buffer.of(0xf0), Buffer.of(0x1f, 1, 1, 0)]) {
    assert.equal(resultOf(Buffer.concat([head, ones, Buffer.of(0)]), Infinity), undefined);
  }
  assert.equal(resultOf(Buffer.alloc(3 * blockBytesMax), Infinity), undefined);
});

const REUSED = Buffer.alloc(64);

test("blocks at any alignment follow each other in the decoder's memory, up to the limit", async () => {
  const blocks = fc.array(fc.tuple(validBlocks, fc.boolean()), { minLength: 1 });
  await fc.assert(
    fc.property(blocks, (all) => {
      const frame = lz4Frame(0x60, SMALLEST.descriptor, all);
      const expected = Buffer.concat(
        all.map(([block, isCompressed]) => (isCompressed ? expectedOf(block)! : block)),
      );
      assert.deepEqual(decompressLz4Frame(frame, expected.length, { memory: REUSED }), expected);
      if (expected.length === 0) return;
      assert.throws(() => decompressLz4Frame(frame, expected.length - 1, { memory: REUSED }), {
        kind: "too-large",
      });
    }),
  );
});

test("in the decoder's memory a match cannot reach the block before", () => {
  const reaching = Buffer.concat([
    lz4Sequence(Buffer.of(1), { distance: 2, count: 4 }),
    Buffer.of(0),
  ]);
  const frame = lz4Frame(0x60, SMALLEST.descriptor, [
    [lz4Sequence(Buffer.alloc(20)), true],
    [reaching, true],
  ]);
  assert.throws(
    () => decompressLz4Frame(frame, 100, { memory: REUSED }),
    /a match before the block/,
  );
});

test("a frame that outgrows the decoder's memory keeps its earlier blocks", () => {
  const { descriptor, blockBytesMax } = LARGEST;
  for (const count of [blockBytesMax / 2 - 2, blockBytesMax / 2 - 1, blockBytesMax / 2]) {
    const bytes = [1, 2, 3, 4];
    const blocks = bytes.map((byte) => {
      const repeated = lz4Sequence(Buffer.of(byte), { distance: 1, count });
      return [Buffer.concat([repeated, Buffer.of(0)]), true] as const;
    });
    const output = decompressLz4Frame(lz4Frame(0x60, descriptor, blocks), Infinity, {
      memory: REUSED,
    });
    assert.ok(output.equals(Buffer.concat(bytes.map((byte) => Buffer.alloc(count + 1, byte)))));
  }
});
