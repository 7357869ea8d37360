import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { emptyRead, type ReadResult } from "../../storage/reading/log-reader.ts";
import { TOPIC_ID } from "../../storage/storage.fixture.ts";
import { PendingRead, Wakeup } from "../../tiering/reading/pending-read.ts";
import type { TieredReader } from "../../tiering/reading/tiered-reader.ts";
import { appendRecords } from "../partition/replica-host.fixture.ts";
import { bucketDeadlineMs, BucketReads } from "./bucket-reads.ts";
import { BATCH_BYTES, batchCounts, FetchScene, FOLLOWER } from "./fetch-scene.fixture.ts";
import { FETCH_MEMORY_BYTES } from "./memory.ts";

const BOTH = { partitions: [{}, {}] } as const;

const changes: readonly (readonly [
  string,
  (scene: FetchScene) => unknown,
  keyof typeof ErrorCode,
  number,
])[] = [
  ["the high watermark rises", ({ first }) => first!.log.advanceHighWatermark(4), "NONE", 3],
  ["the log is truncated", ({ first }) => first!.log.truncateTo(1), "NONE", 1],
  ["memory runs out", (scene) => scene.useUpMemory(), "NONE", 0],
  ["others take the memory", ({ parts }) => parts.fetchMemory.hold(FETCH_MEMORY_BYTES), "NONE", 3],
  ["the leader epoch rises", (scene) => scene.change({ leaderEpoch: 6 }), "FENCED_LEADER_EPOCH", 0],
  ["the broker stops leading", (scene) => scene.change({ leader: 2 }), "NOT_LEADER_OR_FOLLOWER", 0],
  [
    "the topic is deleted",
    (scene) => scene.apply({ kind: "RemoveTopicRecord", version: 0, value: { topicId: TOPIC_ID } }),
    "UNKNOWN_TOPIC_OR_PARTITION",
    0,
  ],
];

/** Holds the result of the next read of the first partition, after the log has produced it. */
function holdResult(t: TestContext, scene: FetchScene): (result: ReadResult) => void {
  const { promise, resolve } = Promise.withResolvers<ReadResult>();
  t.mock.method(scene.first!.log, "fetch", () => promise, { times: 1 });
  return resolve;
}

for (const [name, change, error, batches] of changes) {
  test(`if ${name} during a read of the disk, the fetch gets ${error} and ${batches} batches`, async (t) => {
    const scene = await FetchScene.open();
    const records = scene.first!.log.read(0, { maxBytes: 1000, upToOffset: 3, minOneBatch: true });
    const [deliver, release] = [holdResult(t, scene), t.mock.fn()];
    const fetching = scene.read({ apiVersion: 10, partitions: [{ currentLeaderEpoch: 5 }] });
    await scene.clock.advance(1);
    await change(scene);
    deliver({ ...records, release });
    const reading = await fetching;
    assert.equal([...reading.answers.values()][0]!.errorCode, ErrorCode[error]);
    assert.deepEqual(batchCounts(reading), [batches]);
    assert.equal(release.mock.callCount(), batches === 3 ? 0 : 1);
  });
}

test("records that a fetch already has count as used memory while it waits for the disk", async (t) => {
  const scene = await FetchScene.open();
  const deliver = holdResult(t, scene);
  const fetching = scene.read({ partitions: [{ partition: 1 }, { partition: 0 }] });
  await scene.clock.advance(1);
  assert.equal(scene.parts.fetchMemory.heldBytes, 3 * BATCH_BYTES);
  deliver(emptyRead(ErrorCode.NONE, 0));
  await fetching;
  assert.equal(scene.parts.fetchMemory.heldBytes, 0);
});

for (const [waitMs, firstBatches, second, secondBatches] of [
  [199, 4, "old", 4],
  [200, 4, "old", 0],
  [200, 0, "old", 4],
  [200, 4, "recent", 1],
] as const) {
  test(`after ${waitMs} ms for ${firstBatches} batches, a fetch adds ${secondBatches} ${second} ones`, async (t) => {
    const scene = await FetchScene.open();
    await scene.age();
    if (second === "recent") appendRecords(scene.partitions[1]!.log, [5]);
    const deliver = holdResult(t, scene);
    const fetching = scene.read({
      ...FOLLOWER,
      partitions: [{}, { fetchOffset: second === "old" ? 0 : 4 }],
    });
    await scene.clock.advance(waitMs);
    deliver(
      scene.first!.log.read(0, { maxBytes: 1000, upToOffset: firstBatches, minOneBatch: true }),
    );
    assert.deepEqual(batchCounts(await scene.clock.wait(fetching)), [firstBatches, secondBatches]);
  });
}

/** From now on the first two offsets of the first partition are only in the bucket. */
function moveToBucket(t: TestContext, scene: FetchScene, fetch: TieredReader["fetch"]): void {
  const { log } = scene.first!;
  log.config = { ...log.config, tiered: true };
  t.mock.getter(log, "localStartOffset", () => 2);
  Object.assign(scene.parts, { tiering: { reader: { fetch } } });
}

test("a follower learns that its offset is in the bucket, also if it moved there during the read", async (t) => {
  const scene = await FetchScene.open();
  const deliver = holdResult(t, scene);
  const answer = scene.answer(FOLLOWER);
  await scene.clock.advance(1);
  moveToBucket(t, scene, () => assert.fail("a follower must not cause a download"));
  deliver(emptyRead(ErrorCode.OFFSET_OUT_OF_RANGE, 0));
  const { errorCode, highWatermark } = await answer;
  assert.deepEqual([errorCode, highWatermark], [ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE, 3]);
});

test("a fetch waits for a download, and not for more records once it has those of the bucket", async (t) => {
  const scene = await FetchScene.open();
  const records = scene.first!.log.read(0, { maxBytes: 1000, upToOffset: 2, minOneBatch: true });
  const wakeup = new Wakeup();
  const results = [new PendingRead(wakeup, true), records];
  moveToBucket(t, scene, (_partition, offset, { mayDownload, upToOffset }) => {
    assert.deepEqual([offset, mayDownload, upToOffset], [0, true, 3]);
    return results.shift()!;
  });
  const waiting = await scene.read({ maxBytes: 500, isolationLevel: 1 });
  assert.deepEqual([waiting.waitFor.includes(wakeup), waiting.isFull], [true, false]);
  assert.deepEqual([...waiting.answers.values()][0]!.abortedTransactions, []);
  const done = await scene.read(BOTH);
  assert.deepEqual([batchCounts(done), done.isFull], [[2, 3], true]);
});

test("a failed download is reported only in a response without other records", async (t) => {
  const scene = await FetchScene.open();
  moveToBucket(t, scene, () => new PendingRead(new Wakeup(), false, ErrorCode.KAFKA_STORAGE_ERROR));
  assert.equal((await scene.answer(BOTH)).errorCode, ErrorCode.NONE);
  assert.equal((await scene.answer()).errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
});

test("one fetch starts at most 16 downloads, and paused or failed ones do not count", () => {
  const reads = new BucketReads<number>();
  reads.add(-1, new PendingRead(new Wakeup(), false));
  reads.add(-2, new PendingRead(new Wakeup(), true, ErrorCode.CORRUPT_MESSAGE));
  for (let key = 0; key < 16; key++) {
    assert.ok(reads.mayDownload);
    reads.add(key, new PendingRead(new Wakeup(), true));
  }
  assert.equal(reads.mayDownload, false);
  assert.deepEqual([...reads.failures], [[-2, ErrorCode.CORRUPT_MESSAGE]]);
});

test("a fetch waits for the bucket for at least remote.fetch.max.wait.ms", () => {
  const { config } = new FetchScene(["remote.fetch.max.wait.ms=300"]);
  const deadlines = [1100, 2000].map((untilMs) =>
    bucketDeadlineMs({ startMs: 1000, untilMs }, config),
  );
  assert.deepEqual(deadlines, [1300, 2000]);
});
