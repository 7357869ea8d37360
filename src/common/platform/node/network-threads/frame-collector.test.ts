import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { handOn } from "../receiving.ts";
import { FRAME_BYTES_MIN, FrameCollector } from "./frame-collector.ts";
import { bytesOfSpan, PAGE_BYTES, SharedPages, type Span } from "./shared-pages.ts";

const PAGES = 4;
const FRAME_BYTES_MAX = 100_000;
const content = Buffer.from(Uint32Array.from({ length: 40_000 }, (_, index) => index).buffer);

function lengthField(length: number): Buffer {
  const field = Buffer.alloc(4);
  field.writeInt32BE(length);
  return field;
}

const frameOf = (length: number): Buffer =>
  Buffer.concat([lengthField(length), content.subarray(0, length)]);

/** A collector whose frames stay allocated until `release`, as they do while the main thread is behind. */
function collecting(missingBytes = 0) {
  const pages = new SharedPages(new SharedArrayBuffer(PAGES * PAGE_BYTES));
  const output: (Buffer | Span)[] = [];
  const collector = new FrameCollector(
    { pages, readBuffer: new Uint8Array(PAGE_BYTES) },
    { bytes: (bytes) => output.push(Buffer.from(bytes)), frame: (frame) => output.push(frame) },
    missingBytes,
  );
  collector.frameBytesMax = FRAME_BYTES_MAX;
  const receiver = {
    receiveBuffer: () => collector.receiveBuffer(),
    received: (length: number) => collector.received(length),
    closed: () => undefined,
  };
  const frames = (): Span[] => output.flatMap((part) => (Buffer.isBuffer(part) ? [] : [part]));
  return {
    frames,
    receive: (bytes: Buffer) => handOn(receiver, bytes),
    /** Everything that came out, in the form in which it was sent. */
    stream: () =>
      Buffer.concat(
        output.flatMap((part) =>
          Buffer.isBuffer(part)
            ? [part]
            : [lengthField(part.length), bytesOfSpan(pages.memory, part)],
        ),
      ),
    /** Returns whether all memory is free after the connection has closed. */
    release(): boolean {
      collector.close();
      for (const frame of frames()) pages.free(frame);
      return pages.allocate(PAGES * PAGE_BYTES) !== undefined;
    },
  };
}

test("the bytes of a connection come out unchanged, however its reads split them", async () => {
  const length = fc.oneof(fc.nat(8), fc.integer({ min: FRAME_BYTES_MIN - 1, max: 120_000 }));
  // The cuts lie near the lengths, where the state changes.
  const frame = fc.record({ length, cuts: fc.array(fc.nat(6), { maxLength: 3 }) });
  await fc.assert(
    fc.property(fc.nat(10), fc.array(frame, { maxLength: 8 }), (missingBytes, frames) => {
      const scene = collecting(missingBytes);
      const sent = Buffer.concat([
        Buffer.alloc(missingBytes, 0x7f),
        ...frames.map((each) => frameOf(each.length)),
      ]);
      let from = 0;
      let frameAt = missingBytes;
      for (const each of frames) {
        for (const cut of each.cuts) {
          const to = Math.max(from, frameAt + cut);
          scene.receive(sent.subarray(from, to));
          from = to;
        }
        frameAt += 4 + each.length;
      }
      scene.receive(sent.subarray(from));
      assert.ok(scene.stream().equals(sent));
      assert.ok(scene.release());
    }),
  );
});

test("only frames within the limits are collected, and only while memory is free", () => {
  const scene = collecting();
  const lengths = [
    FRAME_BYTES_MIN - 1,
    FRAME_BYTES_MIN,
    FRAME_BYTES_MAX + 1,
    FRAME_BYTES_MAX,
    70_000,
    20_000,
  ];
  for (const length of lengths) scene.receive(frameOf(length));
  assert.deepEqual(
    scene.frames().map((frame) => frame.length),
    [FRAME_BYTES_MIN, FRAME_BYTES_MAX, 20_000],
  );
});

test("the rest of a frame that began on the main thread is not taken for a length", () => {
  const rest = frameOf(20_000);
  const scene = collecting(rest.length);
  scene.receive(Buffer.concat([rest, frameOf(30_000)]));
  assert.deepEqual(
    scene.frames().map((frame) => frame.length),
    [30_000],
  );
});

test("no frame is collected after a negative length", () => {
  const scene = collecting();
  const sent = Buffer.concat([lengthField(-1), frameOf(20_000)]);
  scene.receive(sent);
  assert.deepEqual(scene.frames(), []);
  assert.ok(scene.stream().equals(sent));
});

test("a connection that closes within a frame frees its memory", () => {
  const scene = collecting();
  scene.receive(frameOf(90_000).subarray(0, 70_000));
  assert.ok(scene.release());
});
