/** A whole node with network threads: which connections they take, and that the node's rules still hold for those. */
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { connect } from "../../../src/libraries/client/index.ts";
import { fileBudget } from "../../../src/common/platform/file-budget.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { nodeHostPlatform } from "../../../src/common/platform/node/host-platform.ts";
import { nodeNetworkThreads } from "../../../src/common/platform/node/network-threads/thread-pool.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { errorName } from "../../../src/common/protocol/error-code.ts";
import { encodeRequest } from "../../../src/common/protocol/framing.ts";
import { fetchRequest, fetchResponse } from "../../../src/common/protocol/messages/fetch.ts";
import { produceRequest, produceResponse } from "../../../src/common/protocol/messages/produce.ts";
import { buildBatch } from "../../../src/common/records/build.ts";
import type { RawClient } from "../../../src/server/node/raw-client.fixture.ts";
import { startRealNode } from "../client/real-target.fixture.ts";
import { connect as connectSocket, connectTo } from "./server.fixture.ts";

const TOPIC = "orders";
const LARGE_BYTES = 500_000;
/** A batch is stamped with its offset and leader epoch before this position. */
const UNSTAMPED_AT = 16;
const content = Buffer.from(Uint32Array.from({ length: 200_000 }, (_, index) => index).buffer);

const batchOf = (index: number, sizeBytes = LARGE_BYTES): Buffer =>
  buildBatch([
    {
      timestamp: 1,
      key: Buffer.from(`${index}`),
      value: content.subarray(index, index + sizeBytes),
    },
  ]);

const bodyOf = (records: Buffer, acks = 1) => ({
  acks,
  timeoutMs: 60_000,
  topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }],
});

async function produce(client: RawClient, records: Buffer) {
  const response = await client.send(produceRequest, produceResponse, 9, bodyOf(records));
  const { errorCode, baseOffset } = response.responses[0]!.partitionResponses[0]!;
  return { error: errorName(errorCode), baseOffset, throttleTimeMs: response.throttleTimeMs };
}

async function fetchBatch(client: RawClient, fetchOffset: number, maxWaitMs = 0): Promise<Buffer> {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: LARGE_BYTES + 1000 }];
  const body = { maxWaitMs, minBytes: 1, topics: [{ topic: TOPIC, partitions }] };
  const response = await client.send(fetchRequest, fetchResponse, 12, body);
  return response.responses[0]!.partitions[0]!.records!;
}

/** Only its responses make a connection without TLS move. */
async function produceAndFetch(client: RawClient): Promise<void> {
  await fetchBatch(client, (await produce(client, batchOf(0))).baseOffset);
}

/**
 * Starts a node on a machine with this number of cores. Its clock runs a hundred times too slowly for durations, so that the
 * loads of these tests count as high on any machine.
 */
async function start(
  t: TestContext,
  cores: number,
  settings: readonly string[] = [],
  openFilesMax = Infinity,
) {
  const poolSizes: number[] = [];
  const threads: typeof nodeNetworkThreads = {
    usableCores: () => cores,
    takesEveryConnection: false,
    createPool(options) {
      poolSizes.push(options.threadsMax);
      return nodeNetworkThreads.createPool(options);
    },
  };
  const clock = { ...nodeClock, monotonicMs: () => nodeClock.monotonicMs() / 100 };
  const platform = {
    ...nodeHostPlatform,
    clock,
    disk: { ...nodeHostPlatform.disk, openFilesMax: () => openFilesMax },
    network: { ...nodeHostPlatform.network, threads },
  };
  // With a sync before each answer, the disk would decide whether a load counts as high.
  const all = ["log.flush.interval.ms=1000", ...settings];
  const { node, close } = await startRealNode(() => all, platform);
  const clients: RawClient[] = [];
  const kafka = await connect(`127.0.0.1:${node.port}`);
  t.after(async () => {
    for (const client of clients) client.close();
    await kafka.close();
    await close();
  });
  await kafka.admin.createTopic({ name: TOPIC, partitions: 1 });
  const newClient = async (): Promise<RawClient> => {
    clients.push(await connectTo(node.port));
    return clients.at(-1)!;
  };
  const movedCount = (): number => node.state.threadConnectionCounts().reduce((a, b) => a + b, 0);
  /** Repeats a step until one more connection has moved. */
  const untilMoved = async (step: () => Promise<unknown>): Promise<void> => {
    const before = movedCount();
    const hasMoved = (): Promise<boolean> => step().then(() => movedCount() > before);
    await eventually(nodeClock, "the connection moves", hasMoved, { everyMs: 5 });
  };
  return { node, admin: kafka.admin, poolSizes, newClient, movedCount, untilMoved };
}

for (const [cores, setting, threadsMax] of [
  [3, undefined, 0],
  [4, undefined, 2],
  [2, 3, 2],
  [64, 1, 0],
] as const) {
  test(`a node with ${cores} cores and num.network.threads=${setting} may start ${threadsMax} threads, but starts none while idle`, async (t) => {
    const settings = setting === undefined ? [] : [`num.network.threads=${setting}`];
    const { node, poolSizes } = await start(t, cores, settings);
    assert.deepEqual([poolSizes, node.state.threadConnectionCounts()], [[threadsMax], []]);
  });
}

test("with few open files a node has fewer threads, and connections leave them their files", async (t) => {
  const { node, poolSizes, newClient } = await start(t, 2, ["num.network.threads=17"], 256);
  assert.deepEqual(poolSizes, [3]);
  const { connections } = fileBudget(256);
  const clients = await Promise.all(Array.from({ length: connections }, newClient));
  await eventually(nodeClock, "the last client is refused", () => clients.at(-1)!.isClosed);
  assert.equal(node.connectionCount, connections - 3 * 6);
});

test("clients with large responses move and keep every byte, and a client that only produces stays", async (t) => {
  const { newClient, movedCount, untilMoved } = await start(t, 4);
  const [producer, consumer, other] = [await newClient(), await newClient(), await newClient()];
  let count = 0;
  const produceFive = () =>
    Promise.all([0, 1, 2, 3, 4].map(() => produce(producer, batchOf(count++))));
  await untilMoved(() => produceFive().then(() => fetchBatch(producer, 0)));
  const offsets = (await produceFive()).map(({ baseOffset }) => baseOffset);
  assert.deepEqual(
    offsets,
    [5, 4, 3, 2, 1].map((back) => count - back),
  );
  const check = async (offset: number): Promise<void> => {
    const fetched = await fetchBatch(consumer, offset);
    const expected = batchOf(offset);
    assert.ok(
      fetched.subarray(UNSTAMPED_AT, expected.length).equals(expected.subarray(UNSTAMPED_AT)),
    );
  };
  await untilMoved(() => check(0));
  for (let offset = 0; offset < count; offset++) await check(offset);
  for (let i = 0; i < 300; i++)
    assert.equal((await produce(other, batchOf(i, 100_000))).error, "NONE");
  assert.equal(movedCount(), 2);
});

test("a connection on a thread is refused what any other is refused", async (t) => {
  const { newClient, untilMoved, admin } = await start(t, 4, ["socket.request.max.bytes=700000"]);
  const producer = await newClient();
  await untilMoved(() => produceAndFetch(producer));
  const damaged = Buffer.from(batchOf(0));
  damaged[1000]! ^= 1;
  assert.equal((await produce(producer, damaged)).error, "CORRUPT_MESSAGE");
  await admin.alterConfigs({ type: "topic", name: TOPIC }, { "cleanup.policy": "compact" });
  const keyless = buildBatch([
    { timestamp: 1, key: null, value: content.subarray(0, LARGE_BYTES) },
  ]);
  const isRefused = async (): Promise<boolean> =>
    (await produce(producer, keyless)).error === "INVALID_RECORD";
  await eventually(nodeClock, "a record without a key is refused", isRefused);
  await assert.rejects(produce(producer, batchOf(0, 750_000)), /connection closed/);
});

test("a quota delays the requests of a connection on a thread", async (t) => {
  const { newClient, untilMoved, admin } = await start(t, 4);
  const [producer, consumer] = [await newClient(), await newClient()];
  await untilMoved(() => produceAndFetch(producer));
  await admin.alterClientQuotas([
    { entity: { "client-id": "test" }, quotas: { producer_byte_rate: 1 } },
  ]);
  const { baseOffset } = await eventually(
    nodeClock,
    "the quota holds",
    () => produce(producer, batchOf(0)),
    {
      holds: ({ throttleTimeMs }) => throttleTimeMs > 0,
    },
  );
  void produce(producer, batchOf(1)).catch(() => undefined);
  assert.equal((await fetchBatch(consumer, baseOffset + 1, 200)).length, 0);
});

test("a producer with acks=0 may close as soon as it has sent, and its place among the connections is free again", async (t) => {
  const { node, newClient, untilMoved, movedCount } = await start(t, 4);
  const consumer = await newClient();
  const socket = await connectSocket(node.port);
  let count = 0;
  const send = (): Promise<unknown> => {
    const head = { correlationId: count, clientId: "test" };
    const request = Buffer.concat(
      encodeRequest(produceRequest, 9, head, bodyOf(batchOf(count++), 0)),
    );
    return new Promise((resolve) => socket.write(request, resolve));
  };
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: LARGE_BYTES }];
  const body = { topics: [{ topic: TOPIC, partitions }] };
  const fetch = encodeRequest(fetchRequest, 12, { correlationId: 0, clientId: "test" }, body);
  socket.resume();
  await untilMoved(() => send().then(() => socket.write(Buffer.concat(fetch))));
  const connectionCount = node.connectionCount;
  for (let i = 0; i < 20; i++) void send();
  socket.end();
  await eventually(nodeClock, "the connection ends", () => node.connectionCount < connectionCount);
  assert.equal(movedCount(), 0);
  assert.ok((await fetchBatch(consumer, count - 1)).length > LARGE_BYTES);
});

test("the setting turns the threads on and off in a running node", async (t) => {
  const { node, newClient, untilMoved, admin } = await start(t, 2);
  const producer = await newClient();
  await admin.alterConfigs(
    { type: "broker", name: `${node.nodeId}` },
    { "num.network.threads": "3" },
  );
  await untilMoved(() => produceAndFetch(producer));
  await admin.alterConfigs(
    { type: "broker", name: `${node.nodeId}` },
    { "num.network.threads": "1" },
  );
  await eventually(nodeClock, "the thread's connection is closed", () => producer.isClosed);
  assert.deepEqual(node.state.threadConnectionCounts(), []);
  assert.equal((await produce(await newClient(), batchOf(0))).error, "NONE");
});
