import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { Semaphore } from "../../core/semaphore.ts";
import { SimWorld } from "../../simulator/sim-platform.ts";
import type { Log } from "../log.ts";
import { batchOf, logConfig, marker, NOW_MS, openManager, TOPIC_ID } from "../storage.fixture.ts";
import { COLD_READ_BYTES_MAX, readCold } from "./file-reads.ts";
import type { ReadResult } from "./log-reader.ts";
import { RECENT_BYTES, RECENT_MS, RecentRecords } from "./recent-records.ts";

const READ_MS = 10;
const client = { origin: "client", nowMs: NOW_MS } as const;
const LIMITS = { maxBytes: 500, upToOffset: 30, minOneBatch: true, withAborted: true };

/** Each even offset is a transaction, which the next offset aborts. The segment is rolled, and no record is recent. */
async function oldLog(t: TestContext, transactions = 20) {
  const world = new SimWorld({ seed: 1 });
  const host = world.host("one", {
    diskDelays: { syncMs: [1, 1], readMs: [READ_MS, READ_MS], blocks: true },
  });
  const { platform, life } = host.start();
  const manager = openManager(t, "/data", { platform });
  const config = logConfig({ indexIntervalBytes: 200, fileDeleteDelayMs: 0 });
  const log = manager.createLog({ topic: "old", partition: 0 }, { topicId: TOPIC_ID, config });
  const producer = { producerId: 7, producerEpoch: 0, isTransactional: true };
  for (let n = 0; n < transactions; n++) {
    log.appendAsLeader(
      batchOf(1, { ...producer, baseSequence: n, timestamp: NOW_MS + n }),
      0,
      client,
    );
    log.appendAsLeader(marker("abort", 0), 0, { ...client, origin: "coordinator" });
  }
  assert.equal(log.logEndOffset, 2 * transactions);
  assert.ok(!(log.fetch(0, LIMITS) instanceof Promise), "recent records are read at once");
  log.roll();
  await world.clock.advance(3 * RECENT_MS);
  return { log, life, clock: world.clock };
}

function contentOf({ errorCode, chunks, nextOffset, aborted }: ReadResult): unknown {
  return { errorCode, bytes: Buffer.concat(chunks), nextOffset, aborted };
}

test("no fetch or search of old records blocks the process", async (t) => {
  const { log, life, clock } = await oldLog(t);
  const blocks = t.mock.method(life, "block");
  const [read, byTime, greatest] = await clock.wait(
    Promise.all([log.fetch(12, LIMITS), log.offsetForTimestamp(NOW_MS + 9), log.maxTimestamp()]),
  );
  assert.deepEqual(
    [read.aborted?.[0]?.firstOffset, byTime.found?.offset, greatest.found?.offset],
    [12, 18, 38],
  );
  assert.ok(log.bytesBetween(3, 9) > 0);
  assert.equal(blocks.mock.callCount(), 0);
});

const changes: Record<string, (log: Log) => void> = {
  grows: (log) => void log.appendAsLeader(batchOf(1), 0, client),
  "is cut below the offset": (log) => log.truncateTo(4),
  "is cut and grows again": (log) => {
    log.truncateTo(4);
    for (let n = 0; n < 20; n++) log.appendAsLeader(batchOf(2), 1, client);
  },
  "gets a later start": (log) => log.advanceLogStartOffset(20),
  "loses the segment": (log) => {
    log.advanceLogStartOffset(40);
    log.deleteOldSegments(NOW_MS);
  },
  "is compacted": (log) => {
    const cleaned = log.beginCleanedSegment(0);
    const kept = batchOf(1, { baseOffset: 25 });
    cleaned.write(kept);
    cleaned.appended(kept);
    assert.ok(log.replaceSegments([log.segments[0]!], cleaned));
  },
  "is closed": (log) => log.abandon(),
};

for (const [name, change] of Object.entries(changes)) {
  test(`a fetch has the new state if the log ${name} during any of its reads`, async (t) => {
    // The index, a header, the records, and the aborted transactions.
    for (let reads = 0; reads < 4; reads++) {
      const { log, clock } = await oldLog(t);
      const fetched = Promise.resolve(log.fetch(12, LIMITS));
      await clock.advance((reads + 0.5) * READ_MS);
      change(log);
      assert.deepEqual(contentOf(await clock.wait(fetched)), contentOf(log.read(12, LIMITS)));
      assert.ok(!log.directory.isOffline);
    }
  });
}

test("aborted transactions are found with a few reads anywhere in a long index", async (t) => {
  const { log, clock } = await oldLog(t, 1500);
  for (let offset = 0; offset < 3000; offset += 19) {
    const startMs = clock.monotonicMs();
    const found = await clock.wait(log.abortedTransactions(offset, offset + 1));
    assert.deepEqual(
      found?.map(({ firstOffset }) => firstOffset),
      [offset - (offset % 2)],
    );
    assert.ok(clock.monotonicMs() - startMs <= 6 * READ_MS);
  }
});

test("reads beyond the bound of memory wait, and a failed read frees its share", async () => {
  const memory = new Semaphore(COLD_READ_BYTES_MAX);
  let begun = 0;
  const file = { read: () => 0, readAsync: () => Promise.reject(new Error(`read ${++begun}`)) };
  function* begin() {
    yield { file, target: Buffer.alloc(1), length: 1, position: 0 };
  }
  const reads = [0.5, 0.5, 3, 0.5].map(async (part) =>
    readCold(memory, { begin, version: () => 0, bytes: part * COLD_READ_BYTES_MAX }),
  );
  assert.equal(begun, 2);
  await Promise.allSettled(reads);
  assert.equal(begun, 4);
});

test("records are no longer recent when the log has grown far beyond them", () => {
  const recent = new RecentRecords();
  for (const offset of [0, 1, 2]) recent.appended(offset, RECENT_BYTES, 0);
  assert.deepEqual(
    [0, 1, 2].map((offset) => recent.has(offset, 0)),
    [false, true, true],
  );
});
