import assert from "node:assert/strict";
import { test } from "node:test";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { decompress, decompressStrictly, type CompressionCodec } from "./compression.ts";
import { decompressInParts } from "./decompress-parts.ts";
import { lz4Frame, lz4Sequence } from "./lz4-frame.fixture.ts";

const BLOCK_BYTES = 64 * 1024;
const memory = Buffer.alloc(4 * BLOCK_BYTES);
const empty = Buffer.alloc(0);
const text = Buffer.from("text");

const repeat = (bytes: Buffer, count: number): Buffer => Buffer.alloc(count * bytes.length, bytes);
const lz4 = (...blocks: [Buffer, boolean][]): Buffer => lz4Frame(0x60, 0x40, blocks);

function lz4Ending({ lastMatchAt = 40, literals = 5 }): Buffer {
  const sequences = [
    lz4Sequence(text, { distance: 4, count: lastMatchAt - 4 }),
    lz4Sequence(empty, { distance: 4, count: 4 }),
    lz4Sequence(Buffer.alloc(literals)),
  ];
  return lz4([Buffer.concat(sequences), true]);
}

/** Twenty blocks of 1,000 equal bytes, and a block with one match of three bytes. */
function zstd({ windowLog = 10, distanceLog = 9 }): Buffer {
  const header = Buffer.of(0x28, 0xb5, 0x2f, 0xfd, 0x80, (windowLog - 10) * 8, 0, 0, 0, 0);
  header.writeUInt32LE(20_003, 6);
  const blocks = Array.from({ length: 20 }, (_, byte) => Buffer.of(0x42, 0x1f, 0, byte));
  const match = Buffer.of(0x45, 0, 0, 0, 1, 0x54, 0, distanceLog, 0, 0, 1 << (distanceLog - 8));
  return Buffer.concat([header, ...blocks, match]);
}

async function readParts(
  codec: CompressionCodec,
  bytes: Buffer,
  isStrict: boolean,
): Promise<Buffer> {
  const parts = decompressInParts(codec, bytes, { isStrict, pause: () => Promise.resolve() });
  const copies: Buffer[] = [];
  for await (const part of parts) copies.push(Buffer.from(part));
  return Buffer.concat(copies);
}

const smallWindow = zstd({ windowLog: 10 });
const gzip = (emptyMembers: number): Buffer =>
  Buffer.concat([repeat(gzipSync(empty), emptyMembers), gzipSync(text)]);

const limits: [codec: CompressionCodec, fault: string, within: Buffer, beyond: Buffer][] = [
  ["lz4", "too few last literals", lz4Ending({ literals: 5 }), lz4Ending({ literals: 4 })],
  [
    "lz4",
    "a match at the end of a full block",
    lz4Ending({ lastMatchAt: BLOCK_BYTES - 12 }),
    lz4Ending({ lastMatchAt: BLOCK_BYTES - 11 }),
  ],
  [
    "lz4",
    "data after an empty stored block",
    lz4([text, false], [empty, false]),
    lz4([empty, false], [text, false]),
  ],
  [
    "lz4",
    "data after an empty compressed block",
    lz4([lz4Sequence(text), true], [Buffer.of(0), true]),
    lz4([Buffer.of(0), true], [text, false]),
  ],
  ["gzip", "too many empty members", gzip(1000), gzip(1001)],
  ["zstd", "too large a window", zstd({ windowLog: 27 }), zstd({ windowLog: 28 })],
  ["zstd", "too small a window", smallWindow, zstd({ distanceLog: 14 })],
  ["zstd", "too many frames with a small window", repeat(smallWindow, 16), repeat(smallWindow, 17)],
];

for (const [codec, fault, within, beyond] of limits) {
  test(`${codec} with ${fault} is refused from a producer, and read from a log`, async () => {
    const content = decompress(codec, within);
    assert.deepEqual(decompressStrictly(codec, within, 1e6, memory), content);
    assert.deepEqual(await readParts(codec, within, true), content);

    assert.deepEqual(await readParts(codec, beyond, false), decompress(codec, beyond));
    assert.throws(() => decompressStrictly(codec, beyond, 1e6, memory), { kind: "damaged" });
    await assert.rejects(readParts(codec, beyond, true), { kind: "damaged" });
  });
}

test("zstd with other bytes behind a frame is refused, in one step and in parts", async () => {
  const frame = zstdCompressSync(text);
  const damaged = { name: "CompressionError", kind: "damaged" };
  for (const rest of [Buffer.alloc(1), Buffer.alloc(8), Buffer.alloc(100, "garbage")]) {
    for (const bytes of [Buffer.concat([frame, rest]), Buffer.concat([frame, rest, frame])]) {
      assert.throws(() => decompressStrictly("zstd", bytes, 1e6, memory), damaged);
      await assert.rejects(readParts("zstd", bytes, true), damaged);
    }
  }
});
