import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { ReadBuffers } from "../../storage/reading/read-buffers.ts";
import { batchOf, marker, NOW_MS } from "../../storage/storage.fixture.ts";
import { appendRecords, OTHER_TOPIC_ID } from "../partition/replica-host.fixture.ts";
import { topicRecords } from "../partition/replica-manager.fixture.ts";
import {
  BATCH_BYTES,
  batchCounts,
  FetchScene,
  FOLLOWER,
  type Fetch,
} from "./fetch-scene.fixture.ts";
import { FETCH_MEMORY_BYTES, PLENTY_BYTES } from "./memory.ts";
import { grownBytes } from "./read.ts";

const BOTH = { partitions: [{}, {}] } as const;
const READ_COMMITTED = { isolationLevel: 1 } as const;
const WITHOUT_RECORDS = {
  partitionIndex: 0,
  errorCode: ErrorCode.NONE,
  highWatermark: 3,
  lastStableOffset: 3,
  logStartOffset: 0,
  abortedTransactions: null,
  records: [],
};

interface Refusal {
  readonly fetch?: Fetch;
  readonly prepare?: (scene: FetchScene) => unknown;
  readonly error: keyof typeof ErrorCode;
  readonly leader?: readonly [id: number, epoch: number];
  /** Whether the fetch still waits for its other partitions. */
  readonly waits?: true;
}

const resign = (scene: FetchScene): void => scene.change({ leader: 3, leaderEpoch: 6 });
const failRead = ({ disk }: FetchScene): void => disk.faults.plan({ operation: "read" });
const NO_REPLICA = { replicaState: { replicaId: 0, replicaEpoch: -1 } };

function useZstd({ first }: FetchScene): void {
  first!.log.config = { ...first!.log.config, compressionType: "zstd" };
}

const refusals: Readonly<Record<string, Refusal>> = {
  "an unknown topic id": {
    fetch: { topicId: OTHER_TOPIC_ID, apiVersion: 13 },
    error: "UNKNOWN_TOPIC_ID",
    waits: true,
  },
  "an empty topic name": {
    fetch: { topic: "", apiVersion: 12 },
    error: "UNKNOWN_TOPIC_OR_PARTITION",
    waits: true,
  },
  "a denied topic": {
    fetch: { access: { topicsFor: () => new Set() } },
    error: "TOPIC_AUTHORIZATION_FAILED",
    waits: true,
  },
  "a follower that may not replicate": {
    fetch: { ...FOLLOWER, access: { toCluster: () => false } },
    error: "TOPIC_AUTHORIZATION_FAILED",
    waits: true,
  },
  "a partition on other brokers": {
    prepare: (scene) =>
      scene.apply(...topicRecords(1, { replicas: [2], topicId: OTHER_TOPIC_ID }, "other")),
    fetch: { topicId: OTHER_TOPIC_ID },
    error: "NOT_LEADER_OR_FOLLOWER",
    leader: [2, 0],
  },
  "a replica of an earlier topic with this name": {
    prepare(scene) {
      scene.parts.metadata.topicName = () => "orders";
    },
    fetch: { topicId: OTHER_TOPIC_ID },
    error: "INCONSISTENT_TOPIC_ID",
  },
  "an old epoch": {
    fetch: { apiVersion: 16, partitions: [{ currentLeaderEpoch: 4 }] },
    error: "FENCED_LEADER_EPOCH",
    leader: [1, 5],
  },
  "an old epoch in version 15": {
    fetch: { apiVersion: 15, partitions: [{ currentLeaderEpoch: 4 }] },
    error: "FENCED_LEADER_EPOCH",
  },
  "a future epoch": {
    fetch: { partitions: [{ currentLeaderEpoch: 6 }] },
    error: "UNKNOWN_LEADER_EPOCH",
  },
  "an old client at a follower": {
    prepare: resign,
    fetch: { apiVersion: 10 },
    error: "NOT_LEADER_OR_FOLLOWER",
  },
  "a follower at another follower": {
    prepare: resign,
    fetch: FOLLOWER,
    error: "NOT_LEADER_OR_FOLLOWER",
    leader: [3, 6],
  },
  "a broker without a replica": {
    fetch: NO_REPLICA,
    error: "NOT_LEADER_OR_FOLLOWER",
    leader: [1, 5],
  },
  "a broker that may know of a new replica": {
    fetch: { ...NO_REPLICA, partitions: [{ currentLeaderEpoch: 5 }] },
    error: "UNKNOWN_LEADER_EPOCH",
  },
  "a follower that has registered again since": {
    prepare: (scene) => scene.registerAgain(2),
    fetch: FOLLOWER,
    error: "NOT_LEADER_OR_FOLLOWER",
    leader: [1, 5],
  },
  "zstd in version 9": {
    prepare: useZstd,
    fetch: { apiVersion: 9 },
    error: "UNSUPPORTED_COMPRESSION_TYPE",
  },
  "an unknown last epoch": {
    fetch: { partitions: [{ lastFetchedEpoch: 9 }] },
    error: "OFFSET_OUT_OF_RANGE",
  },
  "an offset beyond the log": {
    fetch: { partitions: [{ fetchOffset: 5 }] },
    error: "OFFSET_OUT_OF_RANGE",
  },
  "a deleted offset while memory is short": {
    prepare({ first, parts }) {
      first!.log.advanceLogStartOffset(1);
      parts.fetchMemory.hold(FETCH_MEMORY_BYTES);
    },
    error: "OFFSET_OUT_OF_RANGE",
  },
  "a failed read": { prepare: failRead, fetch: { apiVersion: 6 }, error: "KAFKA_STORAGE_ERROR" },
  "a failed read in version 5": {
    prepare: failRead,
    fetch: { apiVersion: 5 },
    error: "NOT_LEADER_OR_FOLLOWER",
  },
};

for (const [name, { prepare, fetch, error, leader, waits = false }] of Object.entries(refusals)) {
  test(`${name} gets ${error}, and no offsets or records`, async () => {
    const scene = await FetchScene.open();
    await prepare?.(scene);
    const { answers, failed } = await scene.read(fetch);
    const expected = {
      ...WITHOUT_RECORDS,
      errorCode: ErrorCode[error],
      highWatermark: -1,
      lastStableOffset: -1,
      logStartOffset: -1,
      abortedTransactions: waits ? [] : null,
      ...(leader && { currentLeader: { leaderId: leader[0], leaderEpoch: leader[1] } }),
    };
    assert.deepEqual([...answers.values(), failed], [expected, !waits]);
  });
}

type Delivery = [
  name: string,
  fetch: Fetch,
  batches: number[],
  isFull: boolean,
  prepare?: Refusal["prepare"],
];

const deliveries: readonly Delivery[] = [
  ["a consumer reads up to the high watermark", { ...BOTH, apiVersion: 4 }, [3, 3], false],
  ["a follower reads up to the log end", { ...FOLLOWER, ...READ_COMMITTED }, [4], false],
  ["a follower need not send its broker epoch", { replicaId: 2, apiVersion: 12 }, [4], false],
  ["version 11 reads from a follower", { apiVersion: 11, rackId: "near" }, [3], false, resign],
  ["version 10 reads zstd", { apiVersion: 10 }, [3], false, useZstd],
  ["only the first batch may exceed the limit", { ...BOTH, maxBytes: 0 }, [1, 0], true],
  ["partitions share the limit", { ...BOTH, maxBytes: 4 * BATCH_BYTES }, [3, 1], true],
  [
    "the first partition can use up the limit",
    { ...BOTH, maxBytes: 3 * BATCH_BYTES },
    [3, 0],
    true,
  ],
  [
    "a response that leaves no records behind is not full",
    { partitions: [{}, { fetchOffset: 3 }], maxBytes: 3 * BATCH_BYTES },
    [3, 0],
    false,
  ],
  [
    "the limits of partitions do not fill a response",
    { partitions: [{ partitionMaxBytes: -1 }, { partitionMaxBytes: 1 }] },
    [1, 0],
    false,
  ],
  [
    "a partition whose limit is that of the response fills it",
    { partitions: [{ partitionMaxBytes: 100 }], maxBytes: 100 },
    [1],
    true,
  ],
  ["an offset above the high watermark waits", { partitions: [{ fetchOffset: 4 }] }, [0], false],
  [
    "a client at the end of its last epoch continues",
    { partitions: [{ fetchOffset: 2, lastFetchedEpoch: 1 }] },
    [1],
    false,
  ],
];

for (const [name, fetch, batches, isFull, prepare] of deliveries) {
  test(name, async () => {
    const scene = await FetchScene.open();
    prepare?.(scene);
    const reading = await scene.read(fetch);
    assert.deepEqual([batchCounts(reading), reading.isFull], [batches, isFull]);
    assert.deepEqual([reading.failed, reading.lacksMemory, reading.prefetches], [false, false, []]);
    assert.equal(reading.bytes, BATCH_BYTES * batches.reduce((sum, count) => sum + count));
    assert.equal(reading.releases.length, batches.filter((count) => count > 0).length);
    assert.equal(reading.waitFor.length, batches.length);
    for (const answer of reading.answers.values()) assert.equal(answer.abortedTransactions, null);
  });
}

test("a client whose log has diverged learns at once where to truncate", async () => {
  const scene = await FetchScene.open();
  for (const [lastFetchedEpoch, fetchOffset, epoch, endOffset] of [
    [1, 3, 1, 2],
    [2, 2, 1, 2],
    [0, 1, 0, 0],
  ] as const) {
    const { answers, failed } = await scene.read({
      partitions: [{ lastFetchedEpoch, fetchOffset }],
    });
    const expected = { ...WITHOUT_RECORDS, divergingEpoch: { epoch, endOffset } };
    assert.deepEqual([...answers.values(), failed], [expected, true]);
  }
});

test("read_committed stops before an open transaction, and lists the aborted ones", async () => {
  const scene = await FetchScene.open();
  const { log } = scene.first!;
  const batch = batchOf(1, {
    producerId: 7,
    producerEpoch: 0,
    baseSequence: 0,
    isTransactional: true,
  });
  log.appendAsLeader(batch, 5, { origin: "client", nowMs: NOW_MS });
  log.advanceHighWatermark(5);
  const fromTransaction = { ...READ_COMMITTED, partitions: [{ fetchOffset: 4 }] };
  assert.deepEqual(batchCounts(await scene.read(READ_COMMITTED)), [4]);
  assert.deepEqual(batchCounts(await scene.read()), [5]);
  assert.deepEqual((await scene.answer(fromTransaction)).abortedTransactions, []);
  log.appendAsLeader(marker("abort", 0), 5, { origin: "coordinator", nowMs: NOW_MS });
  log.advanceHighWatermark(6);
  assert.equal((await scene.answer(fromTransaction)).abortedTransactions?.[0]?.firstOffset, 4);
});

test("a follower's offset counts when its fetch arrives, and not again after the wait", async () => {
  const scene = await FetchScene.open();
  scene.first!.followerFetched(3, 4, 300, 0);
  const fetch = { ...FOLLOWER, partitions: [{ fetchOffset: 4 }] };
  assert.equal(
    (await scene.read(fetch, { isRepeated: true })).waitFor[0],
    scene.first!.followerFetches,
  );
  assert.equal(scene.first!.highWatermark, 3);
  assert.equal((await scene.answer(fetch)).highWatermark, 4);
});

test("the replication quota holds back only throttled followers that are out of sync", async () => {
  const scene = await FetchScene.open({ settings: ["leader.replication.throttled.rate=1"] });
  const { log } = scene.first!;
  log.config = { ...log.config, leaderThrottledReplicas: ["*"] };
  for (const partition of [0, 1]) scene.change({ isr: [1, 3] }, partition);
  const counts = [];
  for (const fetch of [{}, FOLLOWER, FOLLOWER, { replicaId: 3 }, {}]) {
    counts.push(batchCounts(await scene.read({ ...fetch, ...BOTH })).join());
  }
  assert.deepEqual(counts, ["3,3", "4,4", "0,4", "4,4", "3,3"]);
});

test("without free memory a fetch reads nothing, and waits for memory if there are records", async () => {
  const scene = await FetchScene.open();
  const { fetchMemory } = scene.parts;
  scene.useUpMemory();
  for (const [fetchOffset, waits] of [
    [2, true],
    [3, false],
  ] as const) {
    const { answers, lacksMemory, waitFor } = await scene.read({ partitions: [{ fetchOffset }] });
    assert.deepEqual([...answers.values()], [WITHOUT_RECORDS]);
    assert.deepEqual([lacksMemory, waitFor.includes(fetchMemory)], [waits, waits]);
  }
});

test("while memory is short, the limit of a new connection holds for all its partitions together", async () => {
  const scene = await FetchScene.open();
  scene.parts.fetchMemory.hold(PLENTY_BYTES);
  const batch = batchOf(1, { valueBytes: 20_000 });
  for (const { log } of scene.partitions) {
    for (let count = 0; count < 2; count++)
      log.appendAsLeader(Buffer.from(batch), 5, { origin: "client", nowMs: NOW_MS });
    log.advanceHighWatermark(log.logEndOffset);
  }
  const partition = { fetchOffset: 4, partitionMaxBytes: 1e6 };
  const reading = await scene.read({ maxBytes: 1e6, partitions: [partition, partition] });
  assert.deepEqual(
    [reading.bytes, reading.isFull, reading.lacksMemory],
    [3 * batch.length, true, false],
  );
});

test("only consumers get their next records prefetched", async () => {
  const scene = await FetchScene.open();
  const { log } = scene.first!;
  for (const valueBytes of [700_000, 700_000]) {
    log.appendAsLeader(batchOf(1, { valueBytes }), 5, { origin: "client", nowMs: NOW_MS });
  }
  log.advanceHighWatermark(6);
  const large = { maxBytes: 100_000, partitions: [{ partitionMaxBytes: 100_000 }] };
  assert.equal((await scene.read(large)).prefetches.length, 1);
  assert.equal((await scene.read({ ...large, ...FOLLOWER })).prefetches.length, 0);
});

test("an unexpected error frees the records that were already read", async (t) => {
  const scene = await FetchScene.open();
  t.mock.method(scene.partitions[1]!.log, "fetch", () => assert.fail("a bug"));
  const { mock } = t.mock.method(ReadBuffers.prototype, "give");
  await assert.rejects(scene.read(BOTH), /a bug/);
  assert.equal(mock.callCount(), 1);
});

test("a fetch notices the records and elections that came after it read a partition", async () => {
  const scene = await FetchScene.open();
  const fetch = { ...FOLLOWER, ...BOTH, sessionEpoch: 0 };
  const [plan, reading] = [await scene.plan(fetch), await scene.read(fetch)];
  assert.equal(grownBytes(plan, reading), 0);
  for (const { log } of scene.partitions) appendRecords(log, [5]);
  assert.equal(grownBytes({ ...plan, session: undefined }, reading), 2 * BATCH_BYTES);
  scene.change({ leaderEpoch: 6 });
  assert.equal(grownBytes(plan, reading), Infinity);
});
