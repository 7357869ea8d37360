import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { FrameReceiver } from "./frame-receiver.ts";

function frameOf(body: Buffer): Buffer {
  const frame = Buffer.alloc(4 + body.length);
  frame.writeInt32BE(body.length, 0);
  body.copy(frame, 4);
  return frame;
}

/** Gives the receiver the bytes in pieces of these sizes, repeated. */
function feed(receiver: FrameReceiver, bytes: Buffer, sizes: readonly number[]): void {
  for (let at = 0, turn = 0; at < bytes.length; turn++) {
    const place = receiver.receiveBuffer();
    const size = Math.min(sizes[turn % sizes.length]!, place.length, bytes.length - at);
    place.set(bytes.subarray(at, at + size));
    at += size;
    receiver.received(size);
  }
}

test("frames are received whole, however their bytes arrive, and do not change while views are in use", async () => {
  const bodySize = fc.oneof(
    fc.integer({ min: 4, max: 50 }),
    fc.integer({ min: 1_000, max: 20_000 }),
    fc.integer({ min: 60_000, max: 70_000 }),
    fc.integer({ min: 100_000, max: 300_000 }),
  );
  await fc.assert(
    fc.property(
      fc.array(bodySize, { minLength: 1, maxLength: 12 }),
      fc.array(fc.integer({ min: 1, max: 90_000 }), { minLength: 1, maxLength: 5 }),
      fc.array(fc.boolean(), { minLength: 1, maxLength: 5 }),
      (bodySizes, pieces, keeps) => {
        const bodies = bodySizes.map((size, i) => Buffer.alloc(size, i + 1));
        const frames: Buffer[] = [];
        const receiver = new FrameReceiver({
          frame(bytes, start, end) {
            const isKept = keeps[frames.length % keeps.length]!;
            const frame = bytes.subarray(start, end);
            frames.push(isKept ? frame : Buffer.from(frame));
            return isKept;
          },
          badFrame: () => assert.fail("no frame is bad"),
          closed: () => undefined,
        });
        // The last size keeps the number of steps low.
        feed(receiver, Buffer.concat(bodies.map(frameOf)), [...pieces, 40_000]);
        assert.equal(frames.length, bodies.length);
        for (const [i, frame] of frames.entries()) assert.ok(frame.equals(bodies[i]!));
      },
    ),
    { numRuns: 200 },
  );
});

test("a frame longer than the bound is refused by its length, and later bytes are ignored", () => {
  const sizes: number[] = [];
  const refused: number[] = [];
  const handler = {
    frame: (_: Buffer, start: number, end: number) => sizes.push(end - start) === 0,
    badFrame: (length: number) => refused.push(length),
    closed: () => undefined,
  };
  const frames = [100, 101, 99].map((size) => frameOf(Buffer.alloc(size)));
  feed(new FrameReceiver(handler, 100), Buffer.concat(frames), [40]);
  assert.deepEqual([sizes, refused], [[100], [101]]);
  feed(new FrameReceiver(handler), Buffer.from("HTTP/1.1 400 Bad Request\r\n"), [5, 100]);
  assert.deepEqual([sizes, refused], [[100], [101, 0x48545450]]);
});

test("memory is reused while no view of it is in use", () => {
  const places = new Set<Buffer>();
  const receiver = new FrameReceiver({
    frame(bytes) {
      places.add(bytes);
      return false;
    },
    badFrame: () => assert.fail("no frame is bad"),
    closed: () => undefined,
  });
  const frames = Buffer.concat(Array.from({ length: 5_000 }, () => frameOf(Buffer.alloc(100, 1))));
  feed(receiver, frames, [3_000]);
  assert.equal(places.size, 1);
});

test("a frame that fits where it is received is not copied", () => {
  const kept: Buffer[] = [];
  const receiver = new FrameReceiver({
    frame(bytes, start, end) {
      kept.push(bytes.subarray(start, end));
      return true;
    },
    badFrame: () => assert.fail("no frame is bad"),
    closed: () => undefined,
  });
  const place = receiver.receiveBuffer();
  const bytes = Buffer.concat([frameOf(Buffer.alloc(1_000, 1)), frameOf(Buffer.alloc(2_000, 2))]);
  place.set(bytes);
  receiver.received(bytes.length);
  assert.ok(kept.every((frame) => frame.buffer === place.buffer));
  receiver.receiveBuffer().fill(9);
  assert.deepEqual([kept[0]![999], kept[1]![1_999]], [1, 2]);
});

/** Receives frames of these sizes, and releases all after those that say so. Returns how many buffers they were in. */
function receiveAndRelease(
  frames: readonly (readonly [number, boolean])[],
  pieceBytes: number,
): number {
  const buffers = new Set<ArrayBufferLike>();
  const views: Buffer[] = [];
  const bodies: Buffer[] = [];
  const receiver = new FrameReceiver({
    frame(bytes, start, end) {
      buffers.add(bytes.buffer);
      views.push(bytes.subarray(start, end));
      return true;
    },
    badFrame: () => assert.fail("no frame is bad"),
    closed: () => undefined,
  });
  for (const [index, [size, releases]] of frames.entries()) {
    bodies.push(Buffer.alloc(size, index + 1));
    feed(receiver, frameOf(bodies.at(-1)!), [pieceBytes]);
    // Node asks for the next buffer right after each read.
    receiver.receiveBuffer();
    assert.ok(bodies.every((body, i) => body.equals(views[i]!)));
    if (!releases) continue;
    views.length = 0;
    bodies.length = 0;
    receiver.release();
  }
  return buffers.size;
}

test("frames do not change until they are released", async () => {
  const frames = fc.array(fc.tuple(fc.integer({ min: 4, max: 150_000 }), fc.boolean()));
  const pieceBytes = fc.integer({ min: 1000, max: 90_000 });
  await fc.assert(
    fc.property(frames, pieceBytes, (all, bytes) => void receiveAndRelease(all, bytes)),
  );
});

test("frames that are released one by one need no new memory after the first ones", () => {
  const sizes = [50, 40_000, 64_000, 200_000, 70_000];
  const buffersFor = (length: number): number =>
    receiveAndRelease(
      Array.from({ length }, (_, i) => [sizes[i % sizes.length]!, true]),
      90_000,
    );
  assert.equal(buffersFor(100), buffersFor(20));
});
