import assert from "node:assert/strict";
import { sleep } from "../../../common/platform/waiting.ts";
import { errorName } from "../../../common/protocol/error-code.ts";
import {
  shareFetchRequest,
  shareFetchResponse,
  type ShareFetchRequestInput,
} from "../../../common/protocol/messages/share-fetch.ts";
import { SimulatedNode } from "../../node/simulated-node.fixture.ts";
import { RECENT_MS } from "../../storage/reading/recent-records.ts";
import { batchOf } from "../../storage/storage.fixture.ts";
import { CONNECTION_BYTES_MIN, FETCH_MEMORY_BYTES } from "../fetch/memory.ts";
import {
  createJobs,
  initialize,
  ONE_STATE_PARTITION,
  sharedOf,
} from "../share/share-node.fixture.ts";
import { acquiredNow, wanted } from "../share/share-partition.fixture.ts";
import { AcknowledgeType } from "../share/share-partition.ts";

/** The tests append without waiting for a flush. */
const node: SimulatedNode = SimulatedNode.forFile({
  set: [ONE_STATE_PARTITION, "log.flush.interval.ms=60000"],
});

/** A member of a new group, whose topic of the same name has three batches of one record. */
async function memberOf(groupId: string) {
  const topicId = await createJobs(node, groupId);
  await initialize(node, { groupId, topicId, partition: 0 });
  let shareSessionEpoch = 0;
  /** Releases a record, and returns the first offsets of the ranges that it gets, or the error. */
  return async (request: ShareFetchRequestInput, released?: number): Promise<string> => {
    const acknowledgeTypes = [AcknowledgeType.RELEASE];
    const acknowledgementBatches =
      released === undefined
        ? []
        : [{ firstOffset: released, lastOffset: released, acknowledgeTypes }];
    const { errorCode, responses } = await node.send(shareFetchRequest, shareFetchResponse, 2, {
      groupId,
      memberId: "member",
      shareSessionEpoch: shareSessionEpoch++,
      maxBytes: 1_000_000,
      maxRecords: 1,
      topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
      ...request,
    });
    const ranges = responses[0]?.partitions[0]?.acquiredRecords;
    return ranges?.map(({ firstOffset }) => firstOffset).join() ?? errorName(errorCode);
  };
}

node.test(
  "a member that releases a record gets another one, and the same only if there is none",
  async () => {
    const fetch = await memberOf("releasing");
    assert.deepEqual([await fetch({}), await fetch({}, 0)], ["0", "1"]);
    assert.deepEqual([await fetch({}), await fetch({}), await fetch({}, 2)], ["0", "2", "2"]);
  },
);

node.test("without free memory a member waits only for a large batch of a backlog", async () => {
  const fetch = await memberOf("short");
  const { fetchMemory } = node.broker;
  const append = (): Promise<number> =>
    node.produce("short", batchOf(1, { valueBytes: CONNECTION_BYTES_MIN }));
  await append();
  await node.pause(2 * RECENT_MS);
  const release = fetchMemory.hold(FETCH_MEMORY_BYTES);
  assert.deepEqual(
    [await fetch({ maxRecords: 9 }), await fetch({ maxWaitMs: 100 })],
    ["0,1,2", "NONE"],
  );
  const startMs = node.world.clock.monotonicMs();
  const waiting = fetch({ maxWaitMs: 20_000 });
  await node.pause(1000);
  release();
  assert.equal(await waiting, "3");
  assert.ok(node.world.clock.monotonicMs() - startMs < 2000);
  const releaseAgain = fetchMemory.hold(FETCH_MEMORY_BYTES);
  await append();
  assert.equal(await fetch({ maxWaitMs: 1000 }), "4");
  releaseAgain();
  assert.equal(fetchMemory.heldBytes, 0);
});

node.test("a fetch waits for its least number of bytes, but no longer than its limit", async () => {
  const fetch = await memberOf("waiting");
  const { clock } = node.world;
  const startMs = clock.monotonicMs();
  assert.equal(await fetch({ minBytes: 1000, maxWaitMs: 500 }), "0");
  assert.ok(clock.monotonicMs() - startMs >= 500);
  const waiting = fetch({ minBytes: 1000, maxWaitMs: 60_000 });
  await sleep(clock, 1000);
  const options = { origin: "client", nowMs: clock.nowMs(), acks: 1 } as const;
  node.broker.replicas.partitionOf("waiting", 0)!.appendAsLeader(batchOf(100), options);
  assert.equal(await waiting, "1");
  assert.ok(clock.monotonicMs() - startMs < 2000);
});

for (const [event, expected] of [
  ["append", "4"],
  ["close", "0"],
  ["withdraw", ""],
] as const) {
  node.test(
    `a member that has lost a record to another one waits on, and notices: ${event}`,
    async () => {
      const groupId = `late-${event}`;
      const fetch = await memberOf(groupId);
      const { clock } = node.world;
      const partition = node.broker.replicas.partitionOf(groupId, 0)!;
      const append = (): unknown =>
        partition.appendAsLeader(batchOf(1), { origin: "client", nowMs: clock.nowMs(), acks: 1 });
      await fetch({ maxRecords: 3 });
      const shared = await node.broker.shareGroups.find(groupId, partition);
      assert.ok(typeof shared !== "number");
      const startMs = clock.monotonicMs();
      const waiting = fetch({ maxWaitMs: 10_000 });
      await sleep(clock, 100);
      append();
      acquiredNow(shared.acquire(wanted));
      await sleep(clock, 100);
      if (event === "append") append();
      else {
        partition.limitService("withdrawn");
        if (event === "close") node.broker.shareGroups.onMetadata(node.broker.metadata.image);
        partition.limitService(event === "withdraw" ? "withdrawn" : "serving");
        partition.endWaits();
      }
      assert.equal(await waiting, expected);
      assert.ok(clock.monotonicMs() - startMs < 1000);
    },
  );
}

node.test("a fetch that renews locks must not ask for records", async () => {
  const fetch = await memberOf("renewing");
  await fetch({});
  assert.equal(await fetch({ isRenewAck: true }), "INVALID_REQUEST");
});

node.test(
  "a connection that closes while its acknowledgements are stored ends the session",
  async () => {
    const groupId = "closing";
    const topicId = await createJobs(node, groupId);
    const key = { groupId, topicId, partition: 0 };
    await initialize(node, key);
    const client = await node.connect();
    const acknowledgementBatches = [
      { firstOffset: 0, lastOffset: 0, acknowledgeTypes: [AcknowledgeType.ACCEPT] },
    ];
    const member = { groupId, memberId: "member", maxBytes: 1_000_000, maxRecords: 2 };
    // The session begins on another connection, so that only the waiting request can end it.
    await node.send(shareFetchRequest, shareFetchResponse, 2, {
      ...member,
      shareSessionEpoch: 0,
      topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }],
    });
    const { shareState, shareGroups } = node.broker;
    const write = shareState.write.bind(shareState);
    shareState.write = async (...parts) => {
      shareState.write = write;
      client.close();
      await node.pause(100);
      return write(...parts);
    };
    await assert.rejects(
      client.send(shareFetchRequest, shareFetchResponse, 2, {
        ...member,
        shareSessionEpoch: 1,
        topics: [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }],
      }),
      /connection closed/,
    );
    await node.pause(1000);
    assert.equal(shareGroups.sessions.hasGroup(groupId), false);
    const acquired = acquiredNow(
      (await sharedOf(node, key)).acquire({ ...wanted, memberId: "next" }),
    );
    assert.equal(acquired.ranges[0]?.firstOffset, 1);
  },
);

node.test(
  "no record is locked while the fetch waits for the state of another partition",
  async () => {
    const groupId = "loading";
    const topicIds = [await createJobs(node, "loaded"), await createJobs(node, "not-loaded")];
    for (const topicId of topicIds) await initialize(node, { groupId, topicId, partition: 0 });
    const loaded = await sharedOf(node, { groupId, topicId: topicIds[0]!, partition: 0 });
    const { shareGroups } = node.broker;
    const find = shareGroups.find.bind(shareGroups);
    const state = Promise.withResolvers<void>();
    shareGroups.find = (group, where) =>
      where.topicId === topicIds[1]
        ? state.promise.then(() => find(group, where))
        : find(group, where);
    // A session starts its turn at its second partition.
    const topics = topicIds
      .toReversed()
      .map((topicId) => ({ topicId, partitions: [{ partitionIndex: 0 }] }));
    const request = { groupId, memberId: "member", maxBytes: 1_000_000, maxRecords: 10, topics };
    const response = node.send(shareFetchRequest, shareFetchResponse, 2, request);
    await sleep(node.world.clock, 1000);
    assert.equal(loaded.hasRecords, true);
    state.resolve();
    assert.equal((await response).responses.length, 2);
    assert.equal(loaded.hasRecords, false);
  },
);
