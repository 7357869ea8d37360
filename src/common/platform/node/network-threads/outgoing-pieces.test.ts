import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { isRegion, type Chunk } from "../../file-region.ts";
import type { Piece } from "./messages.ts";
import { OutgoingPieces, PIECE_BYTES_MAX } from "./outgoing-pieces.ts";
import { bytesOfSpan, PAGE_BYTES, SharedPages } from "./shared-pages.ts";

/** Chunks are parts of these bytes, which also stand for the file of the regions. */
const content = Buffer.from(Uint32Array.from({ length: 200_000 }, (_, index) => index).buffer);

const bytesOfChunk = (chunk: Chunk): Uint8Array =>
  isRegion(chunk) ? content.subarray(chunk.position, chunk.position + chunk.length) : chunk;

function sending(pageCount: number) {
  const pages = new SharedPages(new SharedArrayBuffer(pageCount * PAGE_BYTES));
  const posted: Piece[] = [];
  const outgoing = new OutgoingPieces(pages, (piece) => posted.push(piece));
  const isAllFree = (): boolean => pages.allocate(pageCount * PAGE_BYTES) !== undefined;
  return { pages, posted, outgoing, isAllFree };
}

function bytesOfPiece({ bytes, parts }: Piece, pages: SharedPages): Buffer {
  const all = bytes instanceof Uint8Array ? bytes : bytesOfSpan(pages.memory, bytes);
  let at = 0;
  return Buffer.concat(
    parts.map((part) =>
      typeof part === "number" ? all.subarray(at, (at += part)) : bytesOfChunk(part),
    ),
  );
}

test("writes reach the thread whole and in order, and each is done when its last byte is sent", async () => {
  const chunk = fc
    .tuple(fc.boolean(), fc.nat(1000), fc.oneof(fc.nat(100), fc.nat(700_000)))
    .map(([isFile, position, length]): Chunk =>
      isFile ? { descriptor: 3, position, length } : content.subarray(position, position + length),
    );
  const writes = fc.array(fc.array(chunk, { maxLength: 4 }), { maxLength: 4 });
  await fc.assert(
    fc.property(writes, fc.constantFrom(1, 32), (all, pageCount) => {
      const { pages, posted, outgoing, isAllFree } = sending(pageCount);
      const received: Buffer[] = [];
      const doneAt: number[] = [];
      let receivedBytes = 0;
      for (const chunks of all) outgoing.add(chunks, () => doneAt.push(receivedBytes));
      while (posted.length > 0) {
        const copiedBytes = posted.reduce((sum, piece) => sum + piece.bytes.length, 0);
        assert.ok(copiedBytes <= 2 * PIECE_BYTES_MAX, "a slow reader holds two pieces at most");
        received.push(bytesOfPiece(posted.shift()!, pages));
        receivedBytes += received.at(-1)!.length;
        outgoing.sent();
      }
      const expected = all.map((chunks) => Buffer.concat(chunks.map(bytesOfChunk)));
      let end = 0;
      assert.ok(Buffer.concat(received).equals(Buffer.concat(expected)));
      assert.deepEqual(
        doneAt,
        expected.map(({ length }) => (end += length)),
      );
      assert.deepEqual([outgoing.pendingBytes, isAllFree()], [0, true]);
    }),
    { numRuns: 50 },
  );
});

test("closing ends each write once, and frees its memory", () => {
  const { outgoing, isAllFree } = sending(32);
  const done: number[] = [];
  for (const write of [0, 1, 2]) outgoing.add([content], () => done.push(write));
  assert.equal(outgoing.isAllPosted, false);
  outgoing.close();
  assert.deepEqual([done, outgoing.pendingBytes, isAllFree()], [[0, 1, 2], 0, true]);
});
