import assert from "node:assert/strict";
import * as fs from "node:fs";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/error-code.ts";
import { buildBatch } from "../../records/build.ts";
import { compressionCodecs } from "../../records/compression.ts";
import { openManager, logConfig, temporaryFolder, TOPIC_ID } from "../storage.fixture.ts";

const client = { origin: "client", nowMs: 1_700_000_000_000 } as const;
const place = { topic: "orders", partition: 0 };
const START_MS = 1_700_000_000_000;

test("a record is found by its time in batches of any codec that decompress to much", async (t) => {
  const manager = openManager(t, temporaryFolder(t));
  await manager.loadLogs(() => undefined);
  const config = logConfig({ maxMessageBytes: 20_000_000 });
  const log = manager.createLog(place, { topicId: TOPIC_ID, config });
  for (const [index, compression] of compressionCodecs.entries()) {
    const records = Array.from({ length: 4 }, (_, record) => ({
      timestamp: START_MS + index * 1000 + record * 10,
      key: null,
      value: Buffer.alloc(1_500_000, record),
    }));
    const result = log.appendAsLeader(buildBatch(records, { compression }), 0, client);
    assert.equal(result.errorCode, ErrorCode.NONE);
  }
  for (let offset = 0; offset < log.logEndOffset; offset++) {
    const timestamp = START_MS + Math.floor(offset / 4) * 1000 + (offset % 4) * 10;
    for (const wanted of [timestamp - 5, timestamp]) {
      const { errorCode, found } = await log.offsetForTimestamp(wanted);
      assert.deepEqual([errorCode, found?.offset, found?.timestamp], [0, offset, timestamp]);
    }
  }
  const none = await log.offsetForTimestamp(START_MS + 1_000_000);
  assert.deepEqual(none, { errorCode: ErrorCode.NONE, found: undefined });
  assert.equal((await log.maxTimestamp()).found?.offset, log.logEndOffset - 1);
  log.advanceHighWatermark(log.logEndOffset);
  log.advanceLogStartOffset(6);
  assert.equal((await log.offsetForTimestamp(0)).found?.offset, 6);
});

test('a failed search by time has an error, and not the answer "no record"', async (t) => {
  const folder = temporaryFolder(t);
  const manager = openManager(t, folder);
  await manager.loadLogs(() => undefined);
  const log = manager.createLog(place, { topicId: TOPIC_ID, config: logConfig() });
  const records = [{ timestamp: START_MS, key: null, value: Buffer.alloc(5000, "abc") }];
  for (const compression of ["gzip", "zstd"] as const) {
    log.appendAsLeader(buildBatch(records, { compression }), 0, client);
  }
  const { path } = log.segments[0]!.file;
  const bytes = fs.readFileSync(path);
  bytes.fill(0xff, 70, 80);
  fs.writeFileSync(path, bytes);
  const damaged = await log.offsetForTimestamp(START_MS);
  assert.deepEqual(damaged, { errorCode: ErrorCode.CORRUPT_MESSAGE, found: undefined });
  log.abandon();
  const gone = await log.offsetForTimestamp(START_MS);
  assert.deepEqual(gone, { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, found: undefined });
});

test("other events are handled during a search over many segments", async (t) => {
  const folder = temporaryFolder(t);
  const config = logConfig({ segmentBytes: 200, retentionMs: -1 });
  const count = 200;
  let manager = openManager(t, folder);
  await manager.loadLogs(() => config);
  const log = manager.createLog(place, { topicId: TOPIC_ID, config });
  for (let i = 0; i < count; i++) {
    const value = Buffer.alloc(100);
    log.appendAsLeader(buildBatch([{ timestamp: START_MS + i, key: null, value }]), 0, client);
  }
  assert.equal(log.segments.length, count);
  await manager.close();
  manager = openManager(t, folder);
  await manager.loadLogs(() => config);
  const again = manager.logOf(place)!;
  const search = again.offsetForTimestamp(START_MS + 150);
  assert.ok(search instanceof Promise);
  assert.equal((await search).found?.offset, 150);
  assert.equal((await again.maxTimestamp()).found?.offset, count - 1);
  assert.equal((await again.offsetForTimestamp(START_MS)).found?.offset, 0);
});
