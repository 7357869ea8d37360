import assert from "node:assert/strict";
import { test } from "node:test";
import {
  batchOf,
  logConfig,
  NOW_MS,
  openManager,
  temporaryFolder,
  TOPIC_ID,
} from "./storage.fixture.ts";

test("a truncation writes a checkpoint only if that is ahead of the log", async (t) => {
  const manager = openManager(t, temporaryFolder(t));
  await manager.loadLogs(() => undefined);
  const log = manager.createLog(
    { topic: "orders", partition: 0 },
    { topicId: TOPIC_ID, config: logConfig() },
  );
  for (let offset = 0; offset < 8; offset++) {
    if (offset === 5) await log.flush({ complete: true });
    log.appendAsLeader(batchOf(1), 0, { origin: "client", nowMs: NOW_MS });
  }
  log.advanceLogStartOffset(3);
  await manager.checkpoint();
  const files = [log.directory.recoveryPoints, log.directory.logStartOffsets];
  const writes = files.map((file) => t.mock.method(file, "writeNow").mock);
  for (const [end, offsets, counts] of [
    [5, [5, 3], [0, 0]],
    [4, [4, 3], [1, 0]],
    [2, [2, 2], [2, 1]],
  ] as const) {
    log.truncateTo(end);
    assert.deepEqual(
      files.map((file) => file.read().get(log.name)),
      offsets,
    );
    assert.deepEqual(
      writes.map((write) => write.callCount()),
      counts,
    );
  }
});
