import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { loadNodeConfig } from "../../../src/server/config/node-config.ts";
import { routes } from "../../../src/server/broker/handlers.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { nodeHostPlatform } from "../../../src/common/platform/node/host-platform.ts";
import { ApiKey, apiName } from "../../../src/common/protocol/apis.ts";
import { ErrorCode, errorName } from "../../../src/common/protocol/error-code.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../../src/common/protocol/messages/api-versions.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../../src/common/protocol/messages/create-topics.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../../src/common/protocol/messages/delete-topics.ts";
import { fetchRequest, fetchResponse } from "../../../src/common/protocol/messages/fetch.ts";
import {
  metadataRequest,
  metadataResponse,
} from "../../../src/common/protocol/messages/metadata.ts";
import { produceRequest, produceResponse } from "../../../src/common/protocol/messages/produce.ts";
import { buildBatch } from "../../../src/common/records/build.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import { startNode, type RunningNode } from "../../../src/server/node/node.ts";
import { RawClient } from "../../../src/server/node/raw-client.fixture.ts";

let folder: string;
let node: RunningNode;
let client: RawClient;

before(async () => {
  folder = mkdtempSync(join(tmpdir(), "moldau-node-"));
  node = await start();
  client = await RawClient.connect(nodeHostPlatform.network, {
    host: "127.0.0.1",
    port: node.port,
  });
});

after(async () => {
  client.close();
  await node.close();
  rmSync(folder, { recursive: true });
});

function start(): Promise<RunningNode> {
  const { config } = loadNodeConfig({
    dataDirectory: folder,
    flags: { port: 0, set: ["offsets.topic.num.partitions=2"] },
  });
  return startNode({ platform: nodeHostPlatform, config, logger: silentLogger });
}

test("every version of every API that is served answers in its own format", async () => {
  for (const route of routes) {
    for (let version = route.lowestVersion; version <= route.maxVersion; version++) {
      const own = await RawClient.connect(nodeHostPlatform.network, {
        host: "127.0.0.1",
        port: node.port,
      });
      await own.send(route.request, route.response, version, bodyFor(route.key));
      own.close();
    }
  }
});

/** The fields that requests need in addition to Kafka's defaults. */
function bodyFor(key: number): object {
  switch (key) {
    case ApiKey.PRODUCE:
      return { acks: 1 };
    case ApiKey.API_VERSIONS:
      return { clientSoftwareName: "test", clientSoftwareVersion: "1" };
    case ApiKey.DESCRIBE_ACLS:
      // 1 is ANY. A request with UNKNOWN is not read.
      return { resourceTypeFilter: 1, patternTypeFilter: 1, operation: 1, permissionType: 1 };
    default:
      return {};
  }
}

test("ApiVersions lists the served APIs, and answers an unknown version in version 0", async () => {
  const response = await client.send(apiVersionsRequest, apiVersionsResponse, 4, {
    clientSoftwareName: "test",
    clientSoftwareVersion: "1",
  });
  assert.equal(errorName(response.errorCode), "NONE");
  assert.deepEqual(
    response.apiKeys.map(({ apiKey }) => apiName(apiKey)),
    routes.map(({ key }) => apiName(key)),
  );
  const features = new Map(
    response.finalizedFeatures.map((feature) => [feature.name, feature.maxVersionLevel]),
  );
  assert.equal(features.get("metadata.version"), 33);
});

test("all partitions of a large topic take records as soon as it is created", async () => {
  const partitions = [...Array(1000).keys()];
  const created = await client.send(createTopicsRequest, createTopicsResponse, 7, {
    topics: [{ name: "large", numPartitions: partitions.length, replicationFactor: 1 }],
  });
  assert.equal(errorName(created.topics[0]!.errorCode), "NONE");
  const produced = await client.send(produceRequest, produceResponse, 9, {
    acks: 1,
    timeoutMs: 60_000,
    topicData: [
      {
        name: "large",
        partitionData: partitions.map((index) => ({ index, records: batchOf("a") })),
      },
    ],
  });
  const codes = produced.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode);
  assert.deepEqual([codes.length, ...new Set(codes)], [partitions.length, ErrorCode.NONE]);
  await client.send(deleteTopicsRequest, deleteTopicsResponse, 5, {
    topicNames: ["large"],
    timeoutMs: 60_000,
  });
});

test("produced records are fetched from the offset in the response", async () => {
  const created = await client.send(createTopicsRequest, createTopicsResponse, 7, {
    topics: [{ name: "orders", numPartitions: 3, replicationFactor: 1 }],
  });
  const topicId = created.topics[0]!.topicId;
  assert.equal(
    errorName(created.topics[0]!.errorCode),
    "NONE",
    created.topics[0]!.errorMessage ?? "",
  );
  for (const acks of [1, -1]) {
    const produced = await client.send(produceRequest, produceResponse, 9, {
      acks,
      timeoutMs: 60_000,
      topicData: [{ name: "orders", partitionData: [{ index: 1, records: batchOf("a", "b") }] }],
    });
    const answer = produced.responses[0]!.partitionResponses[0]!;
    assert.equal(errorName(answer.errorCode), "NONE", answer.errorMessage ?? "");
    const fetched = await client.send(fetchRequest, fetchResponse, 13, {
      maxWaitMs: 60_000,
      minBytes: 1,
      topics: [
        {
          topicId,
          partitions: [
            { partition: 1, fetchOffset: answer.baseOffset, partitionMaxBytes: 1_000_000 },
          ],
        },
      ],
    });
    const part = fetched.responses[0]!.partitions[0]!;
    assert.equal(errorName(part.errorCode), "NONE");
    assert.equal(part.highWatermark, answer.baseOffset + 2);
    assert.ok(part.records!.includes(Buffer.from("b")));
  }
});

test("a fetch at the log end waits for the next append", async () => {
  const other = await RawClient.connect(nodeHostPlatform.network, {
    host: "127.0.0.1",
    port: node.port,
  });
  const metadata = await client.send(metadataRequest, metadataResponse, 12, {
    topics: [{ name: "waited-for" }],
    allowAutoTopicCreation: true,
  });
  const { topicId, errorCode } = metadata.topics[0]!;
  assert.equal(errorName(errorCode), "NONE", "a topic is created on first use, and can be used");
  const waiting = other.send(fetchRequest, fetchResponse, 13, {
    maxWaitMs: 60_000,
    minBytes: 1,
    topics: [{ topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
  });
  await client.send(produceRequest, produceResponse, 9, {
    acks: 1,
    topicData: [{ name: "waited-for", partitionData: [{ index: 0, records: batchOf("x") }] }],
  });
  const woken = await waiting;
  assert.ok(woken.responses[0]!.partitions[0]!.records!.length > 0);
  other.close();
});

test("a waiting fetch ends when its client disconnects", async () => {
  const other = await RawClient.connect(nodeHostPlatform.network, {
    host: "127.0.0.1",
    port: node.port,
  });
  const partition = node.broker.replicas.partitionOf("waited-for", 0)!;
  const waiting = other.send(fetchRequest, fetchResponse, 13, {
    maxWaitMs: 600_000,
    minBytes: 1,
    topics: [
      {
        topicId: partition.topicId,
        partitions: [{ partition: 0, fetchOffset: 1, partitionMaxBytes: 1000 }],
      },
    ],
  });
  await eventually(nodeClock, "the fetch waits", () => partition.hasWaiting);
  other.close();
  await assert.rejects(waiting);
  await eventually(nodeClock, "the fetch has ended", () => !partition.hasWaiting);
});

test("a node has all topics and records after a restart", async () => {
  client.close();
  await node.close();
  node = await start();
  client = await RawClient.connect(nodeHostPlatform.network, {
    host: "127.0.0.1",
    port: node.port,
  });
  const { topics } = await client.send(metadataRequest, metadataResponse, 12, { topics: null });
  assert.deepEqual(topics.map(({ name }) => name).sort(), [
    "__consumer_offsets",
    "orders",
    "waited-for",
  ]);
  const { topicId } = topics.find(({ name }) => name === "orders")!;
  const fetched = await client.send(fetchRequest, fetchResponse, 13, {
    maxWaitMs: 0,
    topics: [
      { topicId, partitions: [{ partition: 1, fetchOffset: 0, partitionMaxBytes: 1_000_000 }] },
    ],
  });
  assert.equal(fetched.responses[0]!.partitions[0]!.highWatermark, 4);
});

function batchOf(...values: string[]): Buffer {
  const timestamp = Date.now();
  return buildBatch(values.map((value) => ({ key: null, value: Buffer.from(value), timestamp })));
}
