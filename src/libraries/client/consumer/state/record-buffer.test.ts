import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger } from "../../../../common/logging/logger.ts";
import type { Clock } from "../../../../common/platform/clock.ts";
import { SimRandom } from "../../../../common/platform/simulated/random.ts";
import { buildBatch, type BatchOptions } from "../../../../common/records/build.ts";
import type { ConsumerMetrics } from "../../diagnostics/client-metrics.ts";
import { clientError } from "../../errors/errors.ts";
import { measureChunk } from "../../reading/record-chunk.ts";
import { AssignedPartition } from "./assigned-partition.ts";
import { FetchedChunk } from "./fetched-chunk.ts";
import { DAMAGED_FETCHES_MIN, RecordBuffer, REPAIR_WAIT_MS } from "./record-buffer.ts";

class BufferScene {
  readonly metrics = { recordsConsumed: 0, bytesConsumed: 0 } as ConsumerMetrics;
  readonly buffer = new RecordBuffer(this, this.metrics, {
    logger: silentLogger,
    platform: { clock: { monotonicMs: () => this.nowMs } as Clock, random: new SimRandom(1) },
  });
  readonly first = new AssignedPartition({ topic: "t", partition: 0 }, undefined);
  readonly second = new AssignedPartition({ topic: "t", partition: 1 }, undefined);
  nowMs = 0;
  filled = 0;
  drained = 0;

  onFilled(): void {
    this.filled++;
  }

  onDrained(): void {
    this.drained++;
  }

  /** Adds a chunk with a record for each letter, and returns its bytes. */
  add(partition: AssignedPartition, letters: string, options: BatchOptions = {}): Buffer {
    const records = letters
      .split("")
      .map((letter) => ({ timestamp: 0, key: null, value: Buffer.from(letter) }));
    const bytes = buildBatch(records, { ...options, baseOffset: partition.fetchOffset });
    const measure = measureChunk(bytes, partition.fetchOffset);
    partition.wanted = undefined;
    partition.fetchOffset = measure.nextOffset;
    const limits = { checkCrcs: true, decompressedMaxBytes: 10, aborted: undefined };
    this.buffer.add(partition, new FetchedChunk(partition, bytes, measure, limits));
    return bytes;
  }

  take(count = 20): string {
    return Array.from({ length: count }, () => String(this.buffer.take()?.value ?? "")).join("");
  }
}

test("partitions take turns chunk by chunk, and the buffer counts what leaves it", () => {
  const scene = new BufferScene();
  const { buffer, first, second, metrics } = scene;
  const bytes = Buffer.concat([
    scene.add(first, "ab"),
    scene.add(first, "c"),
    scene.add(second, "x"),
  ]).length;
  assert.deepEqual([buffer.bytes, scene.filled, scene.take(1)], [bytes, 2, "a"]);
  buffer.setAside(second);
  buffer.enqueue(first);
  assert.deepEqual([scene.filled, scene.take()], [2, "bxc"]);
  buffer.drop(first);
  assert.deepEqual(
    [
      buffer.bytes,
      first.bufferedBytes,
      first.progress.uncommittedFrom,
      scene.filled,
      scene.drained,
    ],
    [0, 0, 0, 3, 3],
  );
  assert.deepEqual(metrics, { recordsConsumed: 4, bytesConsumed: bytes });
});

test("a paused partition wakes no loop and keeps its records", () => {
  const scene = new BufferScene();
  scene.add(scene.first, "a");
  scene.first.isPaused = true;
  assert.equal(scene.take(), "");
  scene.add(scene.first, "b");
  assert.equal(scene.filled, 1);
  scene.first.isPaused = false;
  scene.buffer.enqueue(scene.first);
  assert.equal(scene.take(), "ab");
});

test("a reader of single partitions takes records across chunks, outside the queue", () => {
  const scene = new BufferScene();
  const { buffer, first, second } = scene;
  for (const letter of ["a", "b"]) scene.add(first, letter);
  scene.add(second, "x");
  buffer.dequeue(first);
  buffer.dequeue(first);
  assert.equal(scene.take(), "x");
  assert.deepEqual(
    [0, 1, 2].map(() => buffer.takeFrom(first, true)?.offset),
    [0, 1, undefined],
  );
});

test("records beyond the end of a bounded read are dropped at once", () => {
  const scene = new BufferScene();
  scene.first.untilOffset = 1;
  for (const letter of ["a", "b"]) scene.add(scene.first, letter);
  scene.add(scene.second, "x");
  assert.deepEqual([scene.take(2), scene.buffer.bytes], ["ax", scene.second.bufferedBytes]);
});

test("an error follows the records of its partition, once for each loop", () => {
  const scene = new BufferScene();
  scene.add(scene.first, "a");
  scene.buffer.fail(scene.first, clientError("CLOSED", "an error"));
  assert.equal(scene.take(1), "a");
  for (let loop = 0; loop < 2; loop++) {
    assert.throws(() => scene.take(), /an error/);
    assert.equal(scene.take(), "");
    scene.buffer.requeueFailures([scene.first]);
  }
});

test("corrupt bytes are an error only if they come three times at one offset, however slow the reader is", () => {
  const scene = new BufferScene();
  const takeCorrupt = (): string => {
    scene.nowMs += REPAIR_WAIT_MS;
    scene.add(scene.first, "xy").fill(0xff, 65, 66);
    return scene.take();
  };
  takeCorrupt();
  scene.add(scene.first, "a");
  assert.equal(scene.take(), "a");
  for (let fetch = 1; fetch < DAMAGED_FETCHES_MIN; fetch++) {
    assert.deepEqual([takeCorrupt(), scene.first.fetchOffset], ["", 1]);
  }
  assert.throws(takeCorrupt, { code: "CORRUPT_MESSAGE", remedy: /seek to 2 or later/ });
});

test("a batch that decompresses beyond the limit is an error at once, with the next offset", () => {
  const scene = new BufferScene();
  scene.add(scene.first, "abcde", { compression: "gzip" });
  assert.throws(() => scene.take(), { code: "MESSAGE_TOO_LARGE", remedy: /seek to 5\.$/ });
});
