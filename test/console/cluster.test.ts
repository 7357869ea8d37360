/** The console of `moldau start --brokers`: it adds up the figures of all nodes. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { ClusterInfo, RequestFigures } from "../../src/tools/console/shared/cluster-api.ts";
import type { FlowSample } from "../../src/tools/console/shared/flow-api.ts";
import type { GroupDetail } from "../../src/tools/console/shared/group-api.ts";
import type { OverviewSample } from "../../src/tools/console/shared/live-api.ts";
import { ClusterInsight } from "../../src/tools/host/console/insight/cluster-insight.ts";
import { FiguresSource } from "../../src/tools/host/console/insight/figures-source.ts";
import type { RunningNode } from "../../src/server/node/node.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { SIM_PROCESS_USAGE } from "../../src/common/platform/simulated/host-platform.ts";
import { runningNodeOf } from "../../src/testing/test-broker.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";

let cluster: ConsoleCluster;
let console_: ConsoleClient;
let insight: ClusterInsight;
const sources = new WeakMap<RunningNode, FiguresSource>();

before(async () => {
  cluster = await ConsoleCluster.start({ brokers: 3 });
  const { clock, processMeter } = cluster.serving.platform;
  insight = new ClusterInsight({
    clock,
    startedMs: processMeter.startedMs,
    nodeIds: [1, 2, 3],
    // Answers come from another process, as copies.
    ask: async (id, about, question) =>
      structuredClone(await sourceOf(id)?.answer(about, question)),
  });
  console_ = await cluster.startConsole({ insight });
  // Each node leads a partition.
  await cluster.kafka.admin.createTopic({ name: "orders", partitions: 3 });
});

after(async () => {
  await cluster?.close();
  assert.deepEqual(cluster.errors, []);
});

test("each node tells its own state for /health", async () => {
  const working = { whyNotServing: undefined, hasController: true };
  assert.deepEqual(await insight.standings(), [working, working, working]);
});

/** The figures of a node while it runs. After a restart they are those of a new process. */
function sourceOf(nodeId: number): FiguresSource | undefined {
  const node = runningNodeOf(cluster.broker, nodeId);
  if (node === undefined) return undefined;
  const meter = { ...cluster.serving.platform.processMeter, startedMs: cluster.clock.nowMs() };
  if (!sources.has(node)) sources.set(node, new FiguresSource(node, meter, cluster.logger));
  return sources.get(node);
}

async function produce(records: number): Promise<void> {
  const producer = cluster.kafka.producer();
  for (let partition = 0; partition < 3; partition++) {
    for (let index = 0; index < records; index++) {
      await producer.send("orders", { value: "x".repeat(100), partition });
    }
  }
  await producer.close();
}

/** The values of a metric, by its labels. */
async function metric(name: string): Promise<ReadonlyMap<string, number>> {
  const text = await console_.text("/metrics");
  const lines = text.matchAll(new RegExp(`^${name}(?:\\{(.*)\\})? (.+)$`, "gm"));
  return new Map(Array.from(lines, ([, labels = "", value]) => [labels, Number(value)]));
}

test("the overview has the traffic, the clients and the processes of all brokers", async () => {
  const info = await console_.get<ClusterInfo>("/api/cluster");
  assert.equal(info.product, "moldau");
  assert.ok((info.startedMs ?? 0) > 0);
  await using _working = cluster.repeat(200, async () => {
    await produce(3);
    for await (const _ of cluster.kafka.consume("orders", { group: "billing", until: "end" }));
  });
  let [isWritten, isRead] = [false, false];
  const samples = await console_.events<OverviewSample>(
    "/api/live",
    "overview",
    ({ outBytes = 0, inBytes = 0 }) => {
      isWritten ||= inBytes > 0;
      isRead ||= outBytes > 0;
      return isWritten && isRead;
    },
  );
  const { process } = samples.at(-1)!;
  assert.equal(process?.residentBytes, 3 * SIM_PROCESS_USAGE.residentBytes);
  assert.ok((process?.connections ?? 0) >= 3, JSON.stringify(process));
});

test("a producer of several brokers is one on the flow page, with its library", async () => {
  await using _working = cluster.repeat(200, () => produce(3));
  const samples = await console_.events<FlowSample>("/api/live?flow=1", "flow", ({ edges }) =>
    edges.some(({ from, records = 0 }) => from.startsWith("producer:shop@") && records > 0),
  );
  const { producers, edges } = samples.at(-1)!;
  assert.deepEqual(
    producers.map(({ clientId, software }) => [clientId, software?.split(" ")[0]]),
    [["shop", "moldau"]],
  );
  assert.equal(edges.filter(({ from }) => from.startsWith("producer:")).length, 1);
});

test("a group's page has the fetches and commits that different brokers have seen", async () => {
  const consumer = cluster.kafka.consume("orders", { group: "reading" });
  const reading = (async () => {
    for await (const _ of consumer);
  })();
  await produce(1);
  // Until the group has committed the end, the page may take an earlier consumer with this client id for its member.
  const { memberRows, partitionRows } = await eventually(
    cluster.clock,
    "fetches and commits of all partitions",
    () => console_.get<GroupDetail>("/api/groups/reading"),
    {
      holds: (group) =>
        group.partitionRows.length === 3 &&
        group.partitionRows.every(
          ({ lastFetchMs, lastCommitMs, lag }) =>
            lag === 0 && lastFetchMs !== undefined && lastCommitMs !== undefined,
        ),
    },
  );
  assert.match(memberRows[0]?.software ?? "", /^moldau /);
  assert.deepEqual(
    partitionRows.map(({ fetchOffset, endOffset }) => fetchOffset === endOffset),
    [true, true, true],
  );
  await consumer.close();
  await reading;
});

test("metrics of a process have its node, and sums do not fall when a node restarts", async () => {
  const sumOf = (values: ReadonlyMap<string, number>): number =>
    [...values.values()].reduce((sum, value) => sum + value, 0);
  const nodes = (await metric("moldau_connections")).keys();
  assert.deepEqual([...nodes], ['node="1"', 'node="2"', 'node="3"']);
  await produce(5);
  const before = await metric("moldau_topic_records_in_total");
  assert.deepEqual([...before.keys()], ['topic="orders"']);
  const requestsBefore = sumOf(await metric("moldau_requests_total"));
  const rowsBefore = (await console_.get<RequestFigures>("/api/requests")).rows;

  await cluster.broker.faults.kill({ broker: 2 });
  const during = await metric("moldau_topic_records_in_total");
  assert.ok(sumOf(during) >= sumOf(before));
  assert.ok(sumOf(await metric("moldau_requests_total")) >= requestsBefore);
  await cluster.broker.faults.start({ broker: 2 });
  insight.restarted(2);
  await eventually(cluster.clock, "node 2 is back", () => metric("moldau_connections"), {
    holds: (values) => values.size === 3,
  });
  await produce(5);
  assert.equal(sumOf(await metric("moldau_topic_records_in_total")), sumOf(before) + 15);
  const { broker, rows } = await console_.get<RequestFigures>("/api/requests");
  assert.equal(broker, undefined);
  for (const { api, count } of rowsBefore) {
    assert.ok((rows.find((row) => row.api === api)?.count ?? 0) >= count, api);
  }
});
