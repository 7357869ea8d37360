import assert from "node:assert/strict";
import { test } from "node:test";
import { errorName } from "../../common/protocol/error-code.ts";
import {
  alterClientQuotasRequest,
  alterClientQuotasResponse,
} from "../../common/protocol/messages/alter-client-quotas.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../common/protocol/messages/create-topics.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../common/protocol/messages/delete-topics.ts";
import {
  describeClientQuotasRequest,
  describeClientQuotasResponse,
} from "../../common/protocol/messages/describe-client-quotas.ts";
import {
  fetchRequest,
  fetchResponse,
  type FetchResponse,
} from "../../common/protocol/messages/fetch.ts";
import { metadataRequest, metadataResponse } from "../../common/protocol/messages/metadata.ts";
import { produceRequest, produceResponse } from "../../common/protocol/messages/produce.ts";
import { buildBatch } from "../../common/records/build.ts";
import { RawClient } from "./raw-client.fixture.ts";
import { SimulatedNode } from "./simulated-node.fixture.ts";

const TOPIC = "t";
const CLIENT_ADDRESS = "192.0.2.7";
/** One whole window counts before the present one, so a limit allows its bytes of one second at once. */
const WINDOWS = ["quota.window.num=2", "controller.quota.window.num=1"];

const node: SimulatedNode = SimulatedNode.forFile({ set: WINDOWS }, () => node.createTopic(TOPIC));

const createTopic = (name: string, numPartitions: number, version = 7) =>
  node.send(createTopicsRequest, createTopicsResponse, version, {
    topics: [{ name, numPartitions, replicationFactor: 1 }],
    timeoutMs: 5000,
  });

/** Sets the quotas of all clients; `null` removes one. */
async function setQuotas(quotas: Readonly<Record<string, number | null>>): Promise<void> {
  const ops = Object.entries(quotas).map(([key, value]) => {
    return { key, value: value ?? 0, remove: value === null };
  });
  const entity = [{ entityType: "client-id", entityName: null }];
  const answer = await node.send(alterClientQuotasRequest, alterClientQuotasResponse, 1, {
    entries: [{ entity, ops }],
  });
  assert.equal(answer.entries[0]?.errorCode, 0);
}

const produce = (bytes: number, acks = -1) => {
  const records = buildBatch([{ timestamp: 1, key: null, value: Buffer.alloc(bytes) }]);
  return node.send(produceRequest, produceResponse, 9, {
    acks,
    timeoutMs: 1000,
    topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }],
  });
};

const fetch = (fetchOffset = 0) =>
  node.send(fetchRequest, fetchResponse, 12, {
    maxWaitMs: 0,
    maxBytes: 1_000_000,
    topics: [
      { topic: TOPIC, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }] },
    ],
  });

node.test("a producer above its quota has its answer at once, and then has to wait", async () => {
  assert.equal((await produce(2000)).throttleTimeMs, 0);
  await setQuotas({ producer_byte_rate: 100_000 });
  const startMs = node.world.clock.monotonicMs();
  const { throttleTimeMs, responses } = await produce(150_000);
  assert.equal(responses[0]?.partitionResponses[0]?.errorCode, 0);
  assert.ok(throttleTimeMs > 100 && throttleTimeMs <= 600, String(throttleTimeMs));
  const other = await node.connect();
  const answered: string[] = [];
  const ask = async (client: Pick<RawClient, "send">, name: string): Promise<void> => {
    await client.send(metadataRequest, metadataResponse, 12, { topics: [] });
    answered.push(name);
  };
  await Promise.all([ask(node, "muted"), ask(other, "other")]);
  other.close();
  assert.deepEqual(answered, ["other", "muted"]);
  assert.ok(
    node.world.clock.monotonicMs() - startMs >= throttleTimeMs,
    "the connection was not muted",
  );
  const [usage] = node.broker.quotas.usages();
  assert.equal(usage?.quota, "producer_byte_rate");
  assert.equal(usage?.limit, 100_000);
  assert.equal(usage?.throttledMs, throttleTimeMs);
  await setQuotas({ producer_byte_rate: null });
  assert.equal((await produce(120_000)).throttleTimeMs, 0);
});

node.test("a consumer above its quota has no records until it has waited", async () => {
  const sizeOf = ({ responses }: FetchResponse): number =>
    responses[0]?.partitions[0]?.records?.length ?? 0;
  const whole = sizeOf(await fetch());
  assert.ok(whole > 240_000);
  await setQuotas({ consumer_byte_rate: 160_000 });
  const first = await fetch();
  assert.equal(first.throttleTimeMs, 0);
  assert.ok(sizeOf(first) > 0 && sizeOf(first) <= 160_000, "it got more than its quota allows");
  const second = await fetch();
  assert.deepEqual([second.responses.length, second.errorCode], [0, 0]);
  assert.ok(second.throttleTimeMs > 0);
  await setQuotas({ consumer_byte_rate: null });
  assert.equal(sizeOf(await fetch()), whole);
});

node.test(
  "partitions above the quota of the controller are refused, or older clients delayed",
  async () => {
    await setQuotas({ controller_mutation_rate: 10 });
    const topics = [
      { name: "a", numPartitions: 12, replicationFactor: 1 },
      { name: "b", numPartitions: 1, replicationFactor: 1 },
    ];
    const strict = await node.send(createTopicsRequest, createTopicsResponse, 7, {
      topics,
      timeoutMs: 5000,
    });
    const codes = strict.topics.map(({ name, errorCode }) => `${name} ${errorName(errorCode)}`);
    assert.deepEqual(codes, ["a NONE", "b THROTTLING_QUOTA_EXCEEDED"]);
    assert.ok(strict.throttleTimeMs > 0 && strict.throttleTimeMs <= 200);
    const permissive = await createTopic("c", 10, 5);
    assert.equal(permissive.topics[0]?.errorCode, 0);
    assert.ok(permissive.throttleTimeMs > 0);
    const deleted = await node.send(deleteTopicsRequest, deleteTopicsResponse, 5, {
      topicNames: ["a", "c"],
      timeoutMs: 5000,
    });
    assert.deepEqual(
      deleted.responses.map(({ errorCode }) => errorName(errorCode)),
      ["NONE", "THROTTLING_QUOTA_EXCEEDED"],
    );
    await setQuotas({ controller_mutation_rate: null });
  },
);

node.test("quotas are described by filter", async () => {
  const entities = [{ user: "ada" }, { user: null }, { user: "ada", "client-id": "app" }];
  const entries = entities.map((entity) => ({
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: [{ key: "producer_byte_rate", value: 1e9, remove: false }],
  }));
  await node.send(alterClientQuotasRequest, alterClientQuotasResponse, 1, { entries });
  const describe = async (
    strict: boolean,
    ...components: { entityType: string; matchType: number; match: string | null }[]
  ) => {
    const answer = await node.send(describeClientQuotasRequest, describeClientQuotasResponse, 1, {
      components,
      strict,
    });
    return answer.entries?.map(({ entity }) => entity.map(({ entityName }) => entityName)).sort();
  };
  const ada = { entityType: "user", matchType: 0, match: "ada" };
  assert.equal((await describe(false))?.length, 3);
  assert.deepEqual(await describe(true, ada), [["ada"]]);
  assert.deepEqual(await describe(false, ada), [["ada"], ["ada", "app"]]);
  assert.deepEqual(await describe(true, { ...ada, matchType: 1, match: null }), [[null]]);
  assert.equal((await describe(true, { ...ada, matchType: 2, match: null }))?.length, 2);
});

node.test(
  "an address with too many new connections has the next ones closed after a while",
  async () => {
    const setRate = async (rate: number | null) => {
      const answer = await node.send(alterClientQuotasRequest, alterClientQuotasResponse, 1, {
        entries: [
          {
            entity: [{ entityType: "ip", entityName: CLIENT_ADDRESS }],
            ops: [{ key: "connection_creation_rate", value: rate ?? 0, remove: rate === null }],
          },
        ],
      });
      assert.equal(answer.entries[0]?.errorCode, 0);
    };
    await setRate(5);
    const { network } = node.world.host(CLIENT_ADDRESS).start().platform;
    const startMs = node.world.clock.monotonicMs();
    const clients = await Promise.all(
      Array.from({ length: 10 }, () => RawClient.connect(network, { host: "broker", port: 9092 })),
    );
    const asked = await Promise.allSettled(
      clients.map((client) => client.send(metadataRequest, metadataResponse, 12, { topics: [] })),
    );
    const refused = asked.filter(({ status }) => status === "rejected").length;
    assert.ok(refused >= 1 && refused <= 5, String(refused));
    assert.ok(node.world.clock.monotonicMs() - startMs > 100, "it was closed at once");
    for (const client of clients) client.close();
    await setRate(null);
  },
);

test("a listener starts new connections no faster than max.connection.creation.rate", () =>
  SimulatedNode.run(
    async (other) => {
      const { clock } = other.world;
      const startMs = clock.monotonicMs();
      const clients = await Promise.all(Array.from({ length: 6 }, () => other.connect()));
      await Promise.all(
        clients.map((client) => client.send(metadataRequest, metadataResponse, 12, { topics: [] })),
      );
      assert.ok(clock.monotonicMs() - startMs > 150, "the last connection did not wait");
    },
    { set: [...WINDOWS, "max.connection.creation.rate=5"] },
  ));
