import assert from "node:assert/strict";
import { test } from "node:test";
import { batchOf, logConfig, openManager, temporaryFolder, TOPIC_ID } from "../storage.fixture.ts";

const client = { origin: "client", nowMs: 1_700_000_000_000 } as const;

test("a sequential reader finds its records, however many others have read since", (t) => {
  const manager = openManager(t, temporaryFolder(t));
  // A log remembers where a few readers stopped; the numbers here are below and above that.
  for (let others = 0; others < 20; others++) {
    const place = { topic: "orders", partition: others };
    const log = manager.createLog(place, { topicId: TOPIC_ID, config: logConfig() });
    for (let i = 0; i < 40; i++) log.appendAsLeader(batchOf(1), 0, client);
    for (let offset = 0; offset <= others; offset++) {
      log.read(offset, { maxBytes: 1, upToOffset: 40, minOneBatch: true });
    }
    const result = log.read(1, { maxBytes: 1_000_000, upToOffset: 30, minOneBatch: true });
    assert.equal(result.nextOffset, 30, `after ${others} others`);
  }
});
