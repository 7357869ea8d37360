import { equal, ok } from "node:assert/strict";
import { test } from "node:test";
import { ColdReader, ReadAhead } from "./read-ahead.ts";

const READ_BYTES = 1024 * 1024;

/** Reads a segment from its start in reads that take `tookMs` each. Returns the bytes that were read ahead. */
async function readAhead(tookMs: readonly number[], isFromDevice: boolean): Promise<number> {
  let nowMs = 0;
  let deviceReadBytes = 5000;
  let aheadBytes = 0;
  const ahead = new ReadAhead({
    clock: { monotonicMs: () => nowMs },
    disk: { deviceReadBytes: () => deviceReadBytes },
  });
  const readAsync = (_target: Uint8Array, length: number): Promise<number> => {
    aheadBytes += length;
    return Promise.resolve(length);
  };
  const segment = { sizeBytes: 100 * READ_BYTES, file: { readAsync } };
  const reader = new ColdReader(ahead);
  for (const [i, ms] of tookMs.entries()) {
    nowMs += ms;
    if (isFromDevice) deviceReadBytes += READ_BYTES;
    reader.noteRead(segment, i * READ_BYTES, (i + 1) * READ_BYTES, ms);
    await Promise.resolve();
  }
  return aheadBytes;
}

test("records are read ahead from a slow device", async () => {
  ok((await readAhead([8, 8, 8, 8, 8, 8], true)) > 0);
});

test("records in the page cache or on a fast device are not read twice, also on a busy machine", async () => {
  equal(await readAhead([8, 8, 8, 8, 8, 8, 8, 8], false), 0);
  equal(await readAhead([0.4, 8, 0.4, 0.4, 12, 8, 0.4, 0.4, 0.4, 8], true), 0);
});
