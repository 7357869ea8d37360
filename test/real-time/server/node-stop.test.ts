import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test, type TestContext } from "node:test";
import { loadNodeConfig } from "../../../src/server/config/node-config.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { nodeHostPlatform } from "../../../src/common/platform/node/host-platform.ts";
import { ErrorCode, errorName } from "../../../src/common/protocol/error-code.ts";
import { encodeRequest } from "../../../src/common/protocol/framing.ts";
import { apiVersionsRequest } from "../../../src/common/protocol/messages/api-versions.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../../src/common/protocol/messages/create-topics.ts";
import { fetchRequest, fetchResponse } from "../../../src/common/protocol/messages/fetch.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../../src/common/protocol/messages/find-coordinator.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../../src/common/protocol/messages/join-group.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../src/common/protocol/messages/list-offsets.ts";
import { produceRequest, produceResponse } from "../../../src/common/protocol/messages/produce.ts";
import { buildBatch } from "../../../src/common/records/build.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { SimWorld } from "../../../src/common/platform/simulated/platform.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import { startNode, type RunningNode } from "../../../src/server/node/node.ts";
import { OpenResources } from "../../../src/server/node/open-resources.fixture.ts";
import { RawClient } from "../../../src/server/node/raw-client.fixture.ts";

const scratch = mkdtempSync(join(tmpdir(), "moldau-stop-"));
after(() => rmSync(scratch, { recursive: true }));

async function start(t: TestContext, folder: string): Promise<RunningNode> {
  const { config } = loadNodeConfig({
    dataDirectory: folder,
    flags: {
      port: 0,
      set: ["offsets.topic.num.partitions=2", "group.initial.rebalance.delay.ms=60000"],
    },
  });
  const node = await startNode({ platform: nodeHostPlatform, config, logger: silentLogger });
  t.after(() => node.close());
  return node;
}

function connectTo({ port }: RunningNode): Promise<RawClient> {
  return RawClient.connect(nodeHostPlatform.network, { host: "127.0.0.1", port });
}

async function createTopic(client: RawClient, config: Readonly<Record<string, string>>) {
  const created = await client.send(createTopicsRequest, createTopicsResponse, 7, {
    topics: [
      {
        name: "orders",
        numPartitions: 2,
        replicationFactor: 1,
        configs: Object.entries(config).map(([name, value]) => ({ name, value })),
      },
    ],
  });
  return created.topics[0]!.topicId;
}

const produceTo = (client: RawClient, acks: number) =>
  client.send(produceRequest, produceResponse, 9, {
    acks,
    timeoutMs: 30_000,
    topicData: [
      {
        name: "orders",
        partitionData: [
          {
            index: 0,
            records: buildBatch([{ key: null, value: Buffer.from("x"), timestamp: Date.now() }]),
          },
        ],
      },
    ],
  });

const fetchFrom = (client: RawClient, topicId: string, partition: number) =>
  client.send(fetchRequest, fetchResponse, 13, {
    maxWaitMs: 60_000,
    minBytes: 1,
    topics: [{ topicId, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
  });

test("a stop answers all received requests, also waiting ones, and reads no more", async (t) => {
  const folder = mkdtempSync(join(scratch, "node-"));
  const node = await start(t, folder);
  const clients = await Promise.all(Array.from({ length: 3 }, () => connectTo(node)));
  const [producer, consumer, member] = clients;
  const topicId = await createTopic(producer!, { "flush.messages": "1" });
  await member!.send(findCoordinatorRequest, findCoordinatorResponse, 3, { key: "group" });
  const fetching = fetchFrom(consumer!, topicId, 1);
  const joining = member!.send(joinGroupRequest, joinGroupResponse, 3, {
    groupId: "group",
    sessionTimeoutMs: 10_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: "consumer",
    protocols: [{ name: "range", metadata: Buffer.alloc(4) }],
  });
  await eventually(
    nodeClock,
    "the fetch waits",
    () => node.broker.replicas.partitionOf("orders", 1)?.hasWaiting === true,
  );
  const { groups } = node.broker;
  const request = { groups: ["group"], includeAuthorizedOperations: false };
  const context = { apiVersion: 5, clientId: "", clientHost: "" };
  await eventually(
    nodeClock,
    "the member waits",
    () => groups.describeGroups(context, request).groups![0]!.members!.length === 1,
  );
  const producing = Array.from({ length: 20 }, () => produceTo(producer!, -1));
  await eventually(
    nodeClock,
    "all records are appended",
    () => node.broker.replicas.partitionOf("orders", 0)!.log.logEndOffset === 20,
  );

  const closing = node.close();
  assert.equal(node.close(), closing, "asked again it is the same stop");
  const fetched = (await fetching).responses[0]!.partitions[0]!;
  assert.ok([ErrorCode.NONE, ErrorCode.NOT_LEADER_OR_FOLLOWER].includes(fetched.errorCode as 0));
  assert.equal(errorName((await joining).errorCode), "NOT_COORDINATOR");
  const answers = await Promise.all(producing);
  for (const { responses } of answers) {
    assert.equal(errorName(responses[0]!.partitionResponses[0]!.errorCode), "NONE");
  }
  await closing;
  for (const client of clients) await assert.rejects(produceTo(client, 1), /connection closed/);
  await assert.rejects(connectTo(node), /ECONNREFUSED|cannot connect/);

  const again = await start(t, folder);
  const client = await connectTo(again);
  const { topics } = await client.send(listOffsetsRequest, listOffsetsResponse, 7, {
    topics: [{ name: "orders", partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
  });
  assert.equal(topics[0]!.partitions[0]!.offset, 20);
  client.close();
  await again.close();
});

test("a client that reads no responses does not delay the stop", async (t) => {
  const node = await start(t, mkdtempSync(join(scratch, "node-")));
  const { network } = nodeHostPlatform;
  const deaf = await network.connect({ host: "127.0.0.1", port: node.port, timeoutMs: 5000 });
  const client = await connectTo(node);
  const topicId = await createTopic(client, {});
  const fetching = fetchFrom(client, topicId, 0);
  const producer = await connectTo(node);
  await Promise.all([fetching, produceTo(producer, 1)]);
  // The responses are larger than socket buffers, and the client never reads them.
  const request = encodeRequest(apiVersionsRequest, 0, { correlationId: 1, clientId: "deaf" }, {});
  deaf.write(Array.from({ length: 30_000 }, () => request).flat());
  await produceTo(client, 1);
  await node.close();
  deaf.destroy();
});

test("a failed metadata log ends the node, which releases everything", async () => {
  const world = new SimWorld({ seed: 5 });
  const host = world.host("broker");
  const open = new OpenResources(host.start().platform);
  const { config } = loadNodeConfig({
    dataDirectory: "/data",
    flags: {
      set: [
        "process.roles=broker,controller",
        "node.id=1",
        "listeners=PLAINTEXT://broker:9092,CONTROLLER://broker:9093",
        "controller.listener.names=CONTROLLER",
        "controller.quorum.voters=1@broker:9093",
      ],
    },
  });
  const fatal: Error[] = [];
  const onFatal = (error: Error): void => void fatal.push(error);
  const { platform } = open;
  const starting = startNode({ platform, config, logger: silentLogger, onFatal });
  const node = await world.clock.wait(starting);
  const { network } = world.host("client").start().platform;
  const work = async (): Promise<void> => {
    const client = await RawClient.connect(network, { host: "broker", port: 9092 });
    host.disk.faults.plan({ operation: "sync", path: "__cluster_metadata" });
    await assert.rejects(createTopic(client, {}), /connection closed/);
  };
  await world.clock.wait(work());
  assert.equal(fatal.length, 1);
  assert.match(fatal[0]!.message, /metadata log/);
  await world.clock.wait(node.close());
  await world.clock.run({ eventsMax: 50 });
  assert.deepEqual(open.names, []);
});
