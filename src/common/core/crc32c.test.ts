import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { loadFold } from "./crc32c-fold.ts";
import { crc32c, crc32cTable } from "./crc32c.ts";

/** RFC 3720, appendix B.4. */
const vectors: readonly (readonly [string, Buffer, number])[] = [
  ["zeros", Buffer.alloc(32), 0x8a9136aa],
  ["ones", Buffer.alloc(32, 0xff), 0x62a8ab43],
  ["rising", Buffer.from(Array.from({ length: 32 }, (_, i) => i)), 0x46dd794e],
  ["falling", Buffer.from(Array.from({ length: 32 }, (_, i) => 31 - i)), 0x113fdb5c],
  ["digits", Buffer.from("123456789"), 0xe3069283],
  ["nothing", Buffer.alloc(0), 0],
];

for (const [name, bytes, expected] of vectors) {
  test(`CRC-32C of ${name} matches the standard`, () => {
    assert.equal(crc32c(bytes), expected);
    assert.equal(crc32cTable(bytes, 0, bytes.length), expected);
  });
}

test("all implementations give the same checksum for any range, whole or in parts", async () => {
  const bytes = Buffer.from(Array.from({ length: 70_000 }, (_, i) => (i * 31 + (i >> 7)) & 0xff));
  const place = fc.nat(bytes.length);
  await fc.assert(
    fc.property(place, place, place, (a, b, c) => {
      const [start, middle, end] = [a, b, c].sort((x, y) => x - y) as [number, number, number];
      const whole = crc32c(bytes, start, end);
      assert.equal(whole, crc32cTable(bytes, start, end));
      const first = crc32c(bytes, start, middle);
      assert.equal(crc32c(bytes, middle, end, first), whole);
    }),
    { numRuns: 60 },
  );
});

test("the tables match a bit-by-bit division", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat(0xffffffff), (bytes, seed) => {
      let crc = ~seed;
      for (const byte of bytes) {
        crc ^= byte;
        for (let bit = 0; bit < 8; bit++)
          crc = (crc & 1) === 1 ? 0x82f63b78 ^ (crc >>> 1) : crc >>> 1;
      }
      assert.equal(crc32cTable(bytes, 0, bytes.length, seed), ~crc >>> 0);
    }),
  );
});

test("implementations agree on short ranges around the sizes where another is chosen", () => {
  const bytes = Buffer.from(Array.from({ length: 1100 }, (_, i) => (i * 7) & 0xff));
  for (let size = 0; size <= 1030; size++) {
    assert.equal(crc32c(bytes, 11, 11 + size), crc32cTable(bytes, 11, 11 + size));
  }
});

test("folding keeps the checksum for any range and seed, in private and in shared memory", async () => {
  const fold = loadFold()!;
  const size = 200_000;
  const content = Uint8Array.from({ length: size }, (_, i) => Math.imul(i, i + 0x9e3779b1) >>> 13);
  const shared = Buffer.from(new SharedArrayBuffer(size + 5), 5);
  shared.set(content);
  // The edges are the shortest message, the size from which it is folded, and the ends of the pieces.
  const edges = fc.constantFrom(3456 + 70, 12_288, 3392 + 65_536, 3392 + 2 * 65_536);
  const nearEdge = fc
    .tuple(edges, fc.integer({ min: -70, max: 70 }))
    .map(([edge, by]) => edge + by);
  const lengths = fc.oneof(nearEdge, fc.integer({ min: 3456, max: size - 100 }));
  const memories = fc.constantFrom(content, shared, new Uint8Array(shared.buffer, 5));
  await fc.assert(
    fc.property(
      memories,
      fc.nat(100),
      lengths,
      fc.nat(0xffffffff),
      (bytes, start, length, seed) => {
        const end = start + length;
        const expected = crc32cTable(content, start, end, seed);
        const rest = fold(bytes, start, end, seed);
        assert.ok(rest.length < 3456);
        assert.equal(crc32cTable(rest, 0, rest.length, 0xffffffff), expected);
        assert.equal(crc32c(bytes, start, end, seed), expected);
      },
    ),
    { numRuns: 200 },
  );
});

test("the checksum of a range beyond the bytes does not depend on earlier calls", () => {
  const short = Buffer.alloc(20_000, 1);
  const after = (filling: number): number => {
    crc32c(Buffer.alloc(300_000, filling));
    return crc32c(short, 0, 40_000);
  };
  assert.equal(after(2), after(3));
});
