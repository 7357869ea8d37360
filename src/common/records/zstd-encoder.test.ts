import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { compressZstd } from "./zstd-encoder.ts";

test("each frame has its level and its own memory, whatever was compressed before and after it", () => {
  const text = Buffer.from(Array.from({ length: 30_000 }, (_, n) => `record ${n * n}`).join());
  const noise = hash("shake128", "seed", { outputEncoding: "buffer", outputLength: 300_000 });
  const cases = [3, -5, 1, 4].flatMap((level) =>
    [0, 1, 65_536, 262_144, 262_145].flatMap((size) =>
      [text, noise].map((source) => {
        const bytes = source.subarray(0, size);
        return { bytes, level, frame: compressZstd(bytes, level) };
      }),
    ),
  );
  for (const { bytes, level, frame } of cases) {
    assert.ok(zstdDecompressSync(frame).equals(bytes));
    const params = { [constants.ZSTD_c_compressionLevel]: level };
    // Beyond one block, zstd divides its input by the room for the output.
    if (bytes.length <= 65_536) assert.ok(frame.equals(zstdCompressSync(bytes, { params })));
  }
});
