import assert from "node:assert/strict";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
} from "../../common/protocol/messages/delete-records.ts";
import { fetchRequest, fetchResponse } from "../../common/protocol/messages/fetch.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../common/protocol/messages/list-offsets.ts";
import { produceRequest, produceResponse } from "../../common/protocol/messages/produce.ts";
import { batchOf } from "../storage/storage.fixture.ts";
import { SimulatedNode } from "./simulated-node.fixture.ts";

const node: SimulatedNode = SimulatedNode.forFile();

async function append(name: string): Promise<void> {
  const topicData = [{ name, partitionData: [{ index: 0, records: batchOf(1) }] }];
  await node.send(produceRequest, produceResponse, 9, { acks: 1, timeoutMs: 1000, topicData });
}

/** Creates a topic with one record that is acknowledged, and not yet flushed. Resolves with its id. */
async function produceUnflushed(name: string): Promise<string> {
  const topicId = await node.createTopic(name);
  await append(name);
  const { log } = node.broker.replicas.partitionOf(name, 0)!;
  assert.deepEqual([log.logEndOffset, log.recoveryPoint, log.highWatermark], [1, 0, 0]);
  return topicId;
}

node.test(
  "the end of a partition includes a record that was just acknowledged with acks=1",
  async () => {
    await produceUnflushed("listed");
    const { topics } = await node.send(listOffsetsRequest, listOffsetsResponse, 7, {
      replicaId: -1,
      topics: [{ name: "listed", partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
    });
    assert.equal(topics[0]!.partitions[0]!.offset, 1);
  },
);

node.test("a record that was just acknowledged with acks=1 can be deleted", async () => {
  await produceUnflushed("deleted");
  const { topics } = await node.send(deleteRecordsRequest, deleteRecordsResponse, 2, {
    timeoutMs: 1000,
    topics: [{ name: "deleted", partitions: [{ partitionIndex: 0, offset: 1 }] }],
  });
  assert.equal(topics[0]!.partitions[0]!.lowWatermark, 1);
});

for (const [version, maxWaitMs, minBytes] of [
  [12, 0, 1],
  [13, 500, 0],
] as const) {
  node.test(
    `a fetch v${version} that does not wait finds a record that was just acknowledged with acks=1`,
    async () => {
      const topic = `fetched-${version}`;
      const topicId = await produceUnflushed(topic);
      const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }];
      const { responses } = await node.send(fetchRequest, fetchResponse, version, {
        maxWaitMs,
        minBytes,
        maxBytes: 1_000,
        topics: [version < 13 ? { topic, partitions } : { topicId, partitions }],
      });
      const { highWatermark, records } = responses[0]!.partitions[0]!;
      assert.deepEqual([highWatermark, records?.length], [1, batchOf(1).length]);
    },
  );
}

node.test("a fetch that waits for a flush stays before the next one of its session", async () => {
  const topic = "pipelined";
  await produceUnflushed(topic);
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }];
  const fetch = (sessionId: number, sessionEpoch: number, maxWaitMs = 0) =>
    node.send(fetchRequest, fetchResponse, 12, {
      maxWaitMs,
      minBytes: 1,
      maxBytes: 1_000,
      sessionId,
      sessionEpoch,
      topics: [{ topic, partitions }],
    });
  const { sessionId } = await fetch(0, 0);
  await append(topic);
  const responses = await Promise.all([fetch(sessionId, 1), fetch(sessionId, 2, 500)]);
  assert.deepEqual(
    responses.map(({ errorCode }) => errorCode),
    [0, 0],
  );
});
