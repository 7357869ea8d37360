import assert from "node:assert/strict";
import { test } from "node:test";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../common/protocol/messages/describe-cluster.ts";
import {
  describeTopicPartitionsRequest,
  describeTopicPartitionsResponse,
} from "../../common/protocol/messages/describe-topic-partitions.ts";
import { fetchRequest, fetchResponse } from "../../common/protocol/messages/fetch.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../common/protocol/messages/find-coordinator.ts";
import { metadataRequest, metadataResponse } from "../../common/protocol/messages/metadata.ts";
import { sleep } from "../../common/platform/waiting.ts";
import type { RunningNode } from "./node.ts";
import type { RawClient } from "./raw-client.fixture.ts";
import { SimulatedCluster } from "./simulated-cluster.fixture.ts";

/** Requests that tell a client which broker to use, behind a request that waits on the same connection. */

const CLUSTER = { roles: "broker,controller" };
/** This is enough time to fence a silent broker. */
const FETCH_WAIT_MS = 25_000;
const GROUPS = Array.from({ length: 20 }, (_, index) => `group-${index}`);
const ORDERS = { topics: [{ name: "orders" }] };

/** Each function returns the ids of the brokers that the response tells a client to use. */
const QUESTIONS: Record<string, (client: RawClient) => Promise<number[]>> = {
  Metadata: async (client) => {
    const { topics } = await client.send(metadataRequest, metadataResponse, 4, ORDERS);
    return topics[0]!.partitions.map(({ leaderId }) => leaderId);
  },
  DescribeTopicPartitions: async (client) => {
    const request = describeTopicPartitionsRequest;
    const { topics } = await client.send(request, describeTopicPartitionsResponse, 0, ORDERS);
    return topics[0]!.partitions.map(({ leaderId }) => leaderId);
  },
  FindCoordinator: async (client) => {
    const body = { coordinatorKeys: GROUPS };
    const found = await client.send(findCoordinatorRequest, findCoordinatorResponse, 4, body);
    return found.coordinators.map(({ nodeId }) => nodeId);
  },
  DescribeCluster: async (client) => {
    const { brokers } = await client.send(describeClusterRequest, describeClusterResponse, 0, {});
    return brokers.map(({ brokerId }) => brokerId);
  },
};

/** Creates the topics, and returns the active controller when it names all three brokers as leaders. */
async function prepare(cluster: SimulatedCluster): Promise<RunningNode> {
  const node = await cluster.elected();
  assert.equal(await cluster.createTopic(node, "orders"), "NONE");
  assert.ok(await node.broker.topicCreator.ensure("__consumer_offsets"));
  await sleep(cluster.world.clock, 1000);
  return node;
}

/** Fetches from an empty partition that the node leads. */
function waitingFetch(client: RawClient, node: RunningNode): Promise<unknown> {
  const { partitions } = node.broker.metadata.image.topicsByName.get("orders")!;
  const partition = [...partitions.values()].findIndex(({ leader }) => leader === node.nodeId);
  return client.send(fetchRequest, fetchResponse, 4, {
    maxWaitMs: FETCH_WAIT_MS,
    minBytes: 1,
    topics: [{ topic: "orders", partitions: [{ partition, partitionMaxBytes: 1024 }] }],
  });
}

for (const [name, ask] of Object.entries(QUESTIONS)) {
  test(`${name} behind a waiting request does not name a broker that has failed meanwhile`, () =>
    SimulatedCluster.run(CLUSTER, async (cluster) => {
      const node = await prepare(cluster);
      const client = await cluster.connect(node);
      assert.deepEqual(new Set(await ask(client)), new Set([1, 2, 3]));

      const responses = Promise.all([waitingFetch(client, node), ask(client), ask(client)]);
      cluster.losePower(cluster.running.find((other) => other !== node)!);
      const [, first, second] = await responses;

      const running = new Set(cluster.running.map(({ nodeId }) => nodeId));
      assert.deepEqual([new Set(first), new Set(second)], [running, running]);
    }));
}

test("a request that waits for its turn ends with its connection", () =>
  SimulatedCluster.run(CLUSTER, async (cluster) => {
    const node = await prepare(cluster);
    const client = await cluster.connect(node);
    const body = { topics: [{ name: "new" }], allowAutoTopicCreation: true };
    const exists = (): boolean => node.broker.metadata.image.topicsByName.has("new");

    const responses = Promise.allSettled([
      waitingFetch(client, node),
      client.send(metadataRequest, metadataResponse, 4, body),
    ]);
    await sleep(cluster.world.clock, 1000);
    assert.equal(exists(), false);
    client.close();
    await responses;

    await cluster.until("the request has been served", exists);
  }));
