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
  return log.fetch(offset, { maxBytes, upToOffset: log.logEndOffset, minOneBatch: true });
}

/** Reads to the log end like a consumer, with a prefetch after each response. */
async function consume(
  log: Log,
  from: number,
  sizeOf: (turn: number) => number = () => FETCH_BYTES,
) {
  const parts: Buffer[] = [];
  for (let offset = from; offset < log.logEndOffset;) {
    const result = await read(log, offset, sizeOf(parts.length));
    parts.push(Buffer.concat(result.chunks));
    assert.ok(result.nextOffset > offset, "a read goes forward");
    offset = result.nextOffset;
    result.release?.();
    result.prefetch?.();
  }
  return Buffer.concat(parts);
}

test("the read after a prefetch does not touch the file", async (t) => {
  const { log, file } = longLog(t);
  const first = await read(log, 0);
  first.prefetch!();
  const reads = t.mock.method(file, "read");
  assert.ok((await read(log, first.nextOffset)).sizeBytes > FETCH_BYTES / 2);
  assert.equal(reads.mock.callCount(), 0);
});

test("a consumer gets the bytes of the file, also if it changes the size of its fetches", async (t) => {
  const { log, file } = longLog(t);
  const whole = fs.readFileSync(file.path);
  for (const sizes of [[FETCH_BYTES], [70_000, 70_000, 300_000, 1], [1_200_000, 100_000]]) {
    const got = await consume(log, 0, (turn) => sizes[turn % sizes.length]!);
    assert.ok(got.equals(whole), `sizes ${sizes.join()}`);
  }
});

test("a prefetch does not bring back truncated records", async (t) => {
  const { log, file } = longLog(t);
  const first = await read(log, 0);
  first.prefetch!();
  log.truncateTo(first.nextOffset + 3);
  fill(log, 3000);
  const rest = fs.readFileSync(file.path).subarray(first.sizeBytes);
  assert.ok((await consume(log, first.nextOffset)).equals(rest));
});

test("a prefetch does not open the file of a segment that is gone", async (t) => {
  const { log, file } = longLog(t);
  const first = await read(log, 0);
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
    readAsync(_target: Uint8Array, length: number): Promise<number> {
      bytesRead += length;
      return Promise.resolve(length);
    },
  };
  const prefetch = (position: number): Promise<void> =>
    prefetched.prefetch(file, { file, position, length: MEBIBYTE });
  await Promise.all(Array.from({ length: 100 }, (_, position) => prefetch(position)));
  assert.equal(bytesRead, PREFETCHED_BYTES_MAX);
  await clock.advance(PREFETCH_KEPT_MS);
  await prefetch(100);
  assert.equal(prefetched.take(file, 0, MEBIBYTE), undefined);
  assert.equal(prefetched.take(file, 100, MEBIBYTE)?.length, MEBIBYTE);
});
