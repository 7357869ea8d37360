import assert from "node:assert/strict";
import { test } from "node:test";
import { ApiKey } from "../../common/protocol/apis.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../common/protocol/messages/api-versions.ts";
import { fetchRequest, fetchResponse } from "../../common/protocol/messages/fetch.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../common/protocol/messages/offset-commit.ts";
import { produceRequest, produceResponse } from "../../common/protocol/messages/produce.ts";
import { buildBatch } from "../../common/records/build.ts";
import { Observer } from "../broker/observer/observer.ts";
import { OBSERVED_ROWS_MAX } from "../broker/observer/recent-rows.ts";
import { SimClock } from "../../common/platform/simulated/clock.ts";
import { SimulatedNode } from "./simulated-node.fixture.ts";

const node: SimulatedNode = SimulatedNode.forFile({}, () =>
  node.createTopic("orders", { partitions: 2 }),
);

const produceTwo = () =>
  node.send(produceRequest, produceResponse, 9, {
    acks: -1,
    timeoutMs: 1000,
    topicData: [
      {
        name: "orders",
        partitionData: [
          {
            index: 1,
            records: buildBatch(
              ["a", "b"].map((text) => ({ timestamp: 1, key: null, value: Buffer.from(text) })),
            ),
          },
        ],
      },
    ],
  });

const fetchFrom = (fetchOffset: number) =>
  node.send(fetchRequest, fetchResponse, 12, {
    maxWaitMs: 0,
    minBytes: 1,
    sessionEpoch: -1,
    topics: [
      {
        topic: "orders",
        partitions: [{ partition: 1, fetchOffset, partitionMaxBytes: 1_000_000 }],
      },
    ],
  });

node.test("clients are counted from the first look at them on", async () => {
  const { broker } = node;
  await produceTwo();
  assert.equal(broker.observer, undefined);

  const observer = broker.observe();
  assert.equal(broker.observe(), observer);
  await produceTwo();
  const [written] = observer.producers.values();
  assert.equal(written?.clientId, "test");
  assert.equal(written?.topic, "orders");
  assert.equal(written?.records, 2);
  assert.ok((written?.bytes ?? 0) > 60);

  await fetchFrom(0);
  await fetchFrom(0);
  await fetchFrom(0);
  const place = observer.placeOf("orders", 1, "test", "client");
  const [reader] = place?.readers ?? [];
  assert.deepEqual([place?.topic, place?.partition, reader?.offset], ["orders", 1, 0]);
  assert.equal(reader?.repeats, 2, "the same records again and again are noticed");
  await fetchFrom(4);
  assert.deepEqual([reader?.offset, reader?.repeats], [4, 0]);
  await fetchFrom(2);
  await fetchFrom(4);
  await fetchFrom(2);
  assert.deepEqual([reader?.backTo, reader?.backs], [2, 2], "so is going back");
  assert.equal([...observer.fetched.values()][0]?.records, 6);

  await node.send(offsetCommitRequest, offsetCommitResponse, 9, {
    groupId: "billing",
    generationIdOrMemberEpoch: -1,
    topics: [{ name: "orders", partitions: [{ partitionIndex: 1, committedOffset: 3 }] }],
  });
  assert.deepEqual(
    [...observer.commits.values()].map(({ group, offset }) => [group, offset]),
    [["billing", 3]],
  );

  const latency = observer.latencies[ApiKey.FETCH];
  assert.equal(latency?.count, 7);
  assert.equal(
    latency?.counts.reduce((sum, count) => sum + count, 0),
    7,
  );
});

node.test("the software name of a client is kept by client id and host", async () => {
  await node.send(apiVersionsRequest, apiVersionsResponse, 3, {
    clientSoftwareName: "some-client",
    clientSoftwareVersion: "1.2",
  });
  const { clientSoftware } = node.broker;
  assert.equal(clientSoftware.of("test", "client"), "some-client 1.2");
  assert.equal(clientSoftware.of("nobody", "client"), undefined);
});

test("under load only some latencies are measured", () => {
  let nowMs = 0;
  const clock = {
    nowMs: () => nowMs,
    monotonicMs: () => nowMs,
    setTimer: () => ({ cancel: () => undefined }),
    defer: () => undefined,
  };
  const observer = new Observer(clock);
  const serve = (apartMs: number): boolean => {
    nowMs += apartMs;
    const arrivedMs = observer.arrived(ApiKey.PRODUCE);
    if (arrivedMs === undefined) return false;
    nowMs += 0.01;
    observer.answeredRequest(ApiKey.PRODUCE, arrivedMs);
    return true;
  };
  const measuredOf = (count: number, apartMs: number): number =>
    Array.from({ length: count }, () => serve(apartMs)).filter(Boolean).length;
  assert.equal(measuredOf(100, 1), 100, "slow ones each");
  assert.ok(measuredOf(1600, 0.01) < 130, "of quick ones one in sixteen");
  const { count = 0, sumMs = 0 } = observer.latencies[ApiKey.PRODUCE] ?? {};
  assert.ok(count > 1684 && count <= 1700, `${count} stand for 1700`);
  assert.ok(Math.abs(sumMs / count - 0.01) < 1e-9);
  measuredOf(20, 1);
  assert.equal(measuredOf(100, 1), 100, "slow ones each, again");
});

test("full tables evict their least recently used rows, and the sums of a topic stay", async () => {
  const clock = new SimClock();
  const observer = new Observer(clock);
  const use = (clientId: string): void => {
    const client = { clientId, clientAddress: "host" };
    const topic = `topic-${clientId.slice(-3)}`;
    observer.appended(client, topic, 1, 1, clock.nowMs());
    observer.answered(client, 0, { topic, partition: 0, offset: 0 }, 1);
    observer.joined(client, clientId);
    observer.committed(client, clientId, [
      { name: topic, partitions: [{ partitionIndex: 0, committedOffset: 1 }] },
    ]);
  };
  const tablesWith = (id: string): number =>
    [
      observer.producers.find(`topic-${id}`, id, "host"),
      observer.placeOf(`topic-${id}`, 0, id, "host"),
      observer.joinedTo(id)[0],
      observer.commits.get(`${id}\0topic-${id}\0${0}`),
    ].filter((row) => row !== undefined).length;
  for (let id = 0; id < OBSERVED_ROWS_MAX; id++) use(String(id));
  await clock.advance(1);
  for (const id of ["0", "new"]) use(id);
  assert.deepEqual(["0", "1", "new"].map(tablesWith), [4, 0, 4]);
  assert.equal(observer.produced.get("topic-1")?.records, 1);
  assert.equal(observer.hasLostCommits, true);
  observer.forgetGroups(new Set(["0"]));
  observer.forgetTopics((topic) => topic === "topic-new");
  assert.deepEqual(["0", "new"].map(tablesWith), [2, 1]);
  await clock.advance(8 * 86_400_000);
  observer.sweep(() => false);
  assert.deepEqual(["0", "new", "999"].map(tablesWith), [0, 0, 0]);
  assert.equal(observer.hasLostCommits, false);
});
