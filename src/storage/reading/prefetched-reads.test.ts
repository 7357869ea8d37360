import assert from "node:assert/strict";
import * as fs from "node:fs";
import { test, type TestContext } from "node:test";
import { SimClock } from "../../simulator/sim-clock.ts";
import type { Log } from "../log.ts";
import { PREFETCH_KEPT_MS, PREFETCHED_BYTES_MAX, PrefetchedReads } from "./prefetched-reads.ts";
import { ReadBuffers } from "./read-buffers.ts";
import { batchOf, logConfig, openManager, temporaryFolder, TOPIC_ID } from "../storage.fixture.ts";

const MEBIBYTE = 1024 * 1024;
const FETCH_BYTES = 200_000;
const client = { origin: "client", nowMs: 1_700_000_000_000 } as const;

function fill(log: Log, valueBytes: number): void {
  while (log.sizeBytes < 3 * MEBIBYTE) log.appendAsLeader(batchOf(3, { valueBytes }), 0, client);
}

function longLog(t: TestContext) {
  const place = { topic: "orders", partition: 0 };
  const manager = openManager(t, temporaryFolder(t));
  const log = manager.createLog(place, { topicId: TOPIC_ID, config: logConfig() });
  fill(log, 5000);
  return { log, file: log.segments[0]!.file };
}

function read(log: Log, offset: number, maxBytes = FETCH_BYTES) {
  return log.read(offset, { maxBytes, upToOffset: log.logEndOffset, minOneBatch: true });
}

/** Reads to the log end like a consumer, with a prefetch after each response. */
function consume(log: Log, from: number, sizeOf: (turn: number) => number = () => FETCH_BYTES) {
  const parts: Buffer[] = [];
  for (let offset = from; offset < log.logEndOffset;) {
    const result = read(log, offset, sizeOf(parts.length));
    parts.push(Buffer.concat(result.chunks));
    assert.ok(result.nextOffset > offset, "a read goes forward");
    offset = result.nextOffset;
    result.release?.();
    result.prefetch?.();
  }
  return Buffer.concat(parts);
}

test("the read after a prefetch does not touch the file", (t) => {
  const { log, file } = longLog(t);
  const first = read(log, 0);
  first.prefetch!();
  const reads = t.mock.method(file, "read");
  assert.ok(read(log, first.nextOffset).sizeBytes > FETCH_BYTES / 2);
  assert.equal(reads.mock.callCount(), 0);
});

test("a consumer gets the bytes of the file, also if it changes the size of its fetches", (t) => {
  const { log, file } = longLog(t);
  const whole = fs.readFileSync(file.path);
  for (const sizes of [[FETCH_BYTES], [70_000, 70_000, 300_000, 1], [1_200_000, 100_000]]) {
    const got = consume(log, 0, (turn) => sizes[turn % sizes.length]!);
    assert.ok(got.equals(whole), `sizes ${sizes.join()}`);
  }
});

test("a prefetch does not bring back truncated records", (t) => {
  const { log, file } = longLog(t);
  const first = read(log, 0);
  first.prefetch!();
  log.truncateTo(first.nextOffset + 3);
  fill(log, 3000);
  const rest = fs.readFileSync(file.path).subarray(first.sizeBytes);
  assert.ok(consume(log, first.nextOffset).equals(rest));
});

test("a prefetch does not open the file of a segment that is gone", (t) => {
  const { log, file } = longLog(t);
  const first = read(log, 0);
  log.abandon();
  fs.rmSync(file.path);
  first.prefetch!();
  assert.equal(fs.existsSync(file.path), false);
});

test("prefetched reads stay within their memory, and old ones give way", async () => {
  const clock = new SimClock();
  const prefetched = new PrefetchedReads(clock, new ReadBuffers());
  let bytesRead = 0;
  const file = {
    read(_target: Uint8Array, _offset: number, length: number): number {
      bytesRead += length;
      return length;
    },
  };
  const prefetch = (position: number): void =>
    prefetched.prefetch(file, { file, position, length: MEBIBYTE });
  for (let position = 0; position < 100; position++) prefetch(position);
  assert.equal(bytesRead, PREFETCHED_BYTES_MAX);
  await clock.advance(PREFETCH_KEPT_MS);
  prefetch(100);
  assert.equal(prefetched.take(file, 0, MEBIBYTE), undefined);
  assert.equal(prefetched.take(file, 100, MEBIBYTE)?.length, MEBIBYTE);
});
