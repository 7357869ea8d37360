/** The console of `moldau start --brokers`: it shows the figures of all nodes, each a process. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { connect } from "../../src/client/connect.ts";
import type { Kafka } from "../../src/client/kafka.ts";
import type {
  ClusterInfo,
  FlowSample,
  GroupDetail,
  OverviewSample,
  RequestFigures,
} from "../../src/console/shared/api.ts";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { startBroker, type BrokerProcess } from "../real-time/cli/process.fixture.ts";
import { eventsFrom, eventually } from "./console.fixture.ts";

const scratch = scratchFolder();
let cluster: BrokerProcess;
let kafka: Kafka;
let address: string;

before(async () => {
  const args = ["dev", "--brokers", "3", "--port", "0", "--console", "0"];
  cluster = await startBroker(args, { folder: scratch.path });
  address = cluster.ready.console ?? "";
  kafka = await connect(cluster.ready.bootstrap, { clientId: "shop" });
  // Each node leads a partition.
  await kafka.admin.createTopic({ name: "orders", partitions: 3 });
});

after(async () => {
  await kafka.close();
  const { stdout, stderr } = await cluster.stop();
  scratch.remove();
  assert.doesNotMatch(stdout + stderr, /the console failed|cannot be read/);
});

async function ask<T>(path: string): Promise<T> {
  const response = await fetch(`${address}${path}`);
  assert.equal(response.status, 200, path);
  return (await response.json()) as T;
}

async function produce(records: number): Promise<void> {
  const producer = kafka.producer();
  for (let partition = 0; partition < 3; partition++) {
    for (let index = 0; index < records; index++) {
      await producer.send("orders", { value: "x".repeat(100), partition });
    }
  }
  await producer.close();
}

/** The values of a metric, by its labels. */
async function metric(name: string): Promise<ReadonlyMap<string, number>> {
  const text = await (await fetch(`${address}/metrics`)).text();
  const lines = text.matchAll(new RegExp(`^${name}(?:\\{(.*)\\})? (.+)$`, "gm"));
  return new Map(Array.from(lines, ([, labels = "", value]) => [labels, Number(value)]));
}

test("the overview has the traffic, the clients and the processes of all brokers", async () => {
  const info = await ask<ClusterInfo>("/api/cluster");
  assert.equal(info.product, "moldau");
  assert.ok((info.startedMs ?? 0) > 0);
  const isWorking = new AbortController();
  const work = (async () => {
    while (!isWorking.signal.aborted) {
      await produce(3);
      for await (const _ of kafka.consume("orders", { group: "billing", until: "end" }));
    }
  })();
  let [isWritten, isRead] = [false, false];
  const samples = await eventsFrom<OverviewSample>(
    `${address}/api/live`,
    "overview",
    {},
    ({ outBytes = 0, inBytes }) => {
      isWritten ||= inBytes > 0;
      isRead ||= outBytes > 0;
      return isWritten && isRead;
    },
  );
  isWorking.abort();
  await work;
  const { process } = samples.at(-1)!;
  // Each process needs more than this.
  assert.ok((process?.residentBytes ?? 0) > 3 * 40_000_000, JSON.stringify(process));
  assert.ok((process?.connections ?? 0) >= 3, JSON.stringify(process));
});

test("a producer of several brokers is one on the flow page, with its library", async () => {
  const isWorking = new AbortController();
  const work = (async () => {
    while (!isWorking.signal.aborted) await produce(3);
  })();
  const samples = await eventsFrom<FlowSample>(`${address}/api/flow`, "flow", {}, ({ edges }) =>
    edges.some(({ from, records }) => from.startsWith("producer:shop@") && records > 0),
  );
  isWorking.abort();
  await work;
  const { producers, edges } = samples.at(-1)!;
  assert.deepEqual(
    producers.map(({ clientId, software }) => [clientId, software?.split(" ")[0]]),
    [["shop", "moldau"]],
  );
  assert.equal(edges.filter(({ from }) => from.startsWith("producer:")).length, 1);
});

test("a group's page has the fetches and commits that different brokers have seen", async () => {
  const consumer = kafka.consume("orders", { group: "reading" });
  const reading = (async () => {
    for await (const _ of consumer);
  })();
  await produce(1);
  // Until the group has committed the end, the page may take an earlier consumer with this client id for its member.
  const { memberRows, partitionRows } = await eventually(
    "fetches and commits of all partitions",
    () => ask<GroupDetail>("/api/groups/reading"),
    (group) =>
      group.partitionRows.length === 3 &&
      group.partitionRows.every(
        ({ lastFetchMs, lastCommitMs, lag }) =>
          lag === 0 && lastFetchMs !== undefined && lastCommitMs !== undefined,
      ),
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
  const rowsBefore = (await ask<RequestFigures>("/api/requests")).rows;

  process.kill(cluster.ready.nodes![1]!.pid, "SIGKILL");
  const during = await metric("moldau_topic_records_in_total");
  assert.ok(sumOf(during) >= sumOf(before));
  assert.ok(sumOf(await metric("moldau_requests_total")) >= requestsBefore);
  await eventually(
    "node 2 is back",
    () => metric("moldau_connections"),
    (values) => values.size === 3,
  );
  await produce(5);
  assert.equal(sumOf(await metric("moldau_topic_records_in_total")), sumOf(before) + 15);
  const { broker, rows } = await ask<RequestFigures>("/api/requests");
  assert.equal(broker, undefined);
  for (const { api, count } of rowsBefore) {
    assert.ok((rows.find((row) => row.api === api)?.count ?? 0) >= count, api);
  }
});
