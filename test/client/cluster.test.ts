import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { apiCall } from "../../src/common/wire/api-call.ts";
import type { Cluster } from "../../src/libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../src/libraries/client/errors/errors.ts";
import { ErrorCode } from "../../src/common/protocol/error-code.ts";
import { fetchRequest, fetchResponse } from "../../src/common/protocol/messages/fetch.ts";
import { produceRequest, produceResponse } from "../../src/common/protocol/messages/produce.ts";
import { buildBatch } from "../../src/common/records/build.ts";
import { BrokerConnection } from "../../src/common/wire/connection.ts";
import { createServedTopic } from "./served-topic.fixture.ts";
import { startTarget, uniqueName, type Target } from "./target.fixture.ts";

const produceCall = apiCall(produceRequest, produceResponse);
const fetchCall = apiCall(fetchRequest, fetchResponse);

let target: Target;
let cluster: Cluster;

before(async () => {
  target = await startTarget();
  ({ cluster } = await target.connect());
});

after(async () => {
  cluster.close();
  await target.close();
});

function failureOf(promise: Promise<unknown>): Promise<KafkaError> {
  return promise.then(
    () => assert.fail("it should have failed"),
    (thrown: unknown) => {
      assert.ok(thrown instanceof KafkaError, String(thrown));
      return thrown;
    },
  );
}

test("a topic is found by name and by id, with leaders and their epochs", async () => {
  const name = uniqueName("known");
  await createServedTopic(cluster, name, 3);
  const topic = await cluster.topic(name);
  assert.deepEqual(
    topic.partitions.map(({ partitionIndex }) => partitionIndex),
    [0, 1, 2],
  );
  assert.equal(cluster.topicById(topic.topicId)?.name, name);
  assert.equal(cluster.knownTopic(name)?.partitions.length, 3);
  for (const partition of [0, 1, 2]) {
    const leader = await cluster.leaderOf({ topic: name, partition });
    assert.ok(cluster.brokers.has(leader));
    assert.equal(cluster.knownLeaderOf(name, partition), leader);
    const known = cluster.leaderAndEpoch(name, partition);
    assert.ok(known !== undefined && known.leaderId === leader && known.leaderEpoch >= 0);
  }
  assert.ok(typeof cluster.clusterId === "string");
  assert.ok((cluster.versions?.feature("metadata.version") ?? 0) > 0);
});

test("a missing topic is an error that is not retriable", async () => {
  const error = await failureOf(cluster.topic(uniqueName("absent")));
  assert.deepEqual([error.code, error.retriable], ["UNKNOWN_TOPIC_OR_PARTITION", false]);
  assert.match(error.remedy ?? "", /moldau topic create/);
});

test("coordinators of several groups are found in one request", async () => {
  const deadline = cluster.deadline();
  const groups = Array.from({ length: 30 }, () => uniqueName("group"));
  const found = groups.map((group) =>
    deadline.retry(() => cluster.coordinatorNodeOf(group, deadline)),
  );
  for (const nodeId of await Promise.all(found)) assert.ok(cluster.brokers.has(nodeId));
  const connection = await cluster.coordinatorOf(groups[0]!, deadline);
  assert.equal(connection.isOpen, true);
  const options = { type: "transaction" } as const;
  const tx = await deadline.retry(() => cluster.coordinatorOf(uniqueName("tx"), deadline, options));
  assert.equal(tx.isOpen, true);
});

test("a connection to the wrong broker is refused", async () => {
  const { host, port } = cluster.brokers.values().next().value!;
  const { network, clock } = target.platform();
  const options = { network, clock, clientId: "c", timeoutMs: 10_000 };
  const wrong = { ...options, nodeId: 4711, clusterId: cluster.clusterId! };
  await assert.rejects(BrokerConnection.open({ host, port }, wrong), {
    code: "REFUSED",
    errorCode: ErrorCode.REBOOTSTRAP_REQUIRED,
  });
  const [nodeId] = cluster.brokers.keys();
  const right = { ...options, nodeId, clusterId: cluster.clusterId! };
  const connection = await BrokerConnection.open({ host, port }, right);
  assert.equal(connection.nodeId, nodeId);
  connection.close();
});

test("records pass through pipelined requests unchanged", async () => {
  const name = uniqueName("pipelined");
  await createServedTopic(cluster, name);
  const { topicId } = await cluster.topic(name);
  const leader = await cluster.leaderOf({ topic: name, partition: 0 });
  const deadline = cluster.deadline();
  const connection = await cluster.connectionTo(leader, deadline);
  const bounds = cluster.bounds(deadline);
  const values = Array.from({ length: 40 }, (_, i) => Buffer.alloc(((i * 7919) % 60_000) + 1, i));
  const isById = (connection.versionOf(produceCall) ?? 0) >= 13;
  const sent = values.map((value) => {
    const records = buildBatch([{ timestamp: 1, key: null, value }]);
    const partitionData = [{ index: 0, records }];
    const topic = isById ? { topicId, partitionData } : { name, partitionData };
    const body = { acks: -1, timeoutMs: 10_000, topicData: [topic] };
    return connection.request(produceCall, body, bounds);
  });
  for (const [i, response] of (await Promise.all(sent)).entries()) {
    const answer = response.responses[0]!.partitionResponses[0]!;
    assert.deepEqual([answer.errorCode, answer.baseOffset], [ErrorCode.NONE, i]);
  }
  const fetched: Buffer[] = [];
  const own = await cluster.connectionTo(leader, deadline, cluster.newChannel("fetch"));
  for (let offset = 0; offset < values.length; offset++) {
    const partition = { partition: 0, fetchOffset: offset, partitionMaxBytes: 1 };
    const topic = { topicId, topic: name, partitions: [partition] };
    const isNamed = (own.versionOf(fetchCall) ?? 0) < 13;
    const body = {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [isNamed ? { ...topic, topicId: undefined } : { ...topic, topic: undefined }],
    };
    const { responses } = await own.request(fetchCall, body, bounds);
    fetched.push(responses[0]!.partitions[0]!.records!);
  }
  for (const [i, records] of fetched.entries()) {
    assert.ok(records.includes(values[i]!), `record ${i}`);
  }
});
