import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger } from "../../../common/logging/logger.ts";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import { WRITE_WATCH_MS } from "../../../common/platform/write-watch.ts";
import { fetchRequest, fetchResponse } from "../../../common/protocol/messages/fetch.ts";
import { SimulatedNode } from "../../node/simulated-node.fixture.ts";
import { batchOf, marker } from "../../storage/storage.fixture.ts";
import { FetchRegions, REGIONS_UNSENT_MS_MAX } from "./regions.ts";

const WITH_REGIONS = { regionBytesMin: 1 };
const READ_COMMITTED = 1;

type Client = Awaited<ReturnType<SimulatedNode["connect"]>>;

async function fetch(client: Client, version: number, isolationLevel = 0) {
  const partitions = [0, 1].map((partition) => ({ partition, partitionMaxBytes: 1e6 }));
  const request = { maxBytes: 2e6, isolationLevel, topics: [{ topic: "orders", partitions }] };
  return (await client.send(fetchRequest, fetchResponse, version, request)).responses[0]!
    .partitions;
}

test("responses with regions equal those with copies, also with aborted transactions", async () => {
  const responsesOf = async (regionBytesMin: number | undefined) => {
    const found = { responses: [] as unknown[], recordBytes: 0, regionBytes: 0 };
    const work = async (node: SimulatedNode): Promise<void> => {
      await node.createTopic("orders", { partitions: 2 });
      const transaction = { producerId: 7, producerEpoch: 0, isTransactional: true };
      const batches = [
        batchOf(3, { ...transaction, baseSequence: 0 }),
        marker("abort", 0),
        batchOf(20, { valueBytes: 1000 }),
        batchOf(1, { ...transaction, baseSequence: 3 }),
      ];
      const { log } = node.broker.replicas.partitionOf("orders", 0)!;
      for (const batch of batches)
        log.appendAsLeader(batch, 0, { origin: "coordinator", nowMs: 0 });
      log.advanceHighWatermark(log.logEndOffset);
      await node.produce("orders", batchOf(1), { partition: 1 });
      const client = await node.connect();
      for (const version of [4, 12]) {
        const all = await fetch(client, version);
        const committed = await fetch(client, version, READ_COMMITTED);
        assert.equal(committed[0]!.abortedTransactions?.length, 1);
        assert.equal(all[0]!.records!.length - committed[0]!.records!.length, batches[3]!.length);
        found.responses.push(all, committed);
        for (const { records } of [...all, ...committed]) found.recordBytes += records!.length;
      }
      found.regionBytes = node.broker.fetchRegions.sentBytes;
    };
    await SimulatedNode.run(work, { regionBytesMin });
    return found;
  };
  const [copied, sent] = [await responsesOf(undefined), await responsesOf(1)];
  assert.deepEqual(sent.responses, copied.responses);
  assert.deepEqual([copied.regionBytes, sent.regionBytes], [0, sent.recordBytes]);
});

test("a reader that stalls is closed, so that a deleted file is freed", async () => {
  await SimulatedNode.run(async (node) => {
    await node.createTopic("orders", { partitions: 2 });
    await node.produce("orders", batchOf(10, { valueBytes: 90_000 }));
    const { broker, host, world } = node;
    const [quick, stalled] = [await node.connect(), await node.connect()];
    const stalledEnd = world.network.connections().findLast(({ isClient }) => isClient)!;
    await fetch(quick, 12);
    await node.pause(1000);
    const resume = stalledEnd.hold();
    const fetched = assert.rejects(fetch(stalled, 12), /connection closed/);
    await node.pause(1000);
    broker.logManager.deleteLog({ topic: "orders", partition: 0 });
    await node.pause(REGIONS_UNSENT_MS_MAX - 2000);
    assert.equal(broker.fetchMemory.heldBytes, 0, "regions must take no memory");
    const { usedBytes } = host.disk;
    await node.pause(2000 + WRITE_WATCH_MS);
    assert.ok(host.disk.usedBytes < usedBytes - 800_000);
    assert.equal(
      node.warnings.filter((line) => line.includes("keeps segment files open")).length,
      1,
    );
    resume();
    await fetched;
    assert.equal(quick.isClosed, false);
  }, WITH_REGIONS);
});

test("a reader that needs very long for a response is neither closed nor taken for idle", async () => {
  await SimulatedNode.run(async (node) => {
    await node.createTopic("orders", { partitions: 2 });
    await node.produce("orders", batchOf(10, { valueBytes: 90_000 }));
    const client = await node.connect();
    const { clock, network } = node.world;
    network.conditions = { ...network.conditions, windowBytes: 1000, delayMs: [1000, 1000] };
    const [first] = await fetch(client, 12);
    assert.ok(first!.records!.length > 900_000 && clock.monotonicMs() > 2 * REGIONS_UNSENT_MS_MAX);
  }, WITH_REGIONS);
});

test("the log says once for each listener which path serves, and why", () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, info: (line: string) => void lines.push(line) };
  const regions = new FetchRegions({ clock: new SimWorld({ seed: 1 }).clock, logger });
  const listeners = {
    PLAIN: { sendsRegions: true },
    OFF: { sendsRegions: false, whyNoRegions: "MOLDAU_SENDFILE is off" },
    SSL: {},
    THREADS: { sendsRegions: true, encryptsRegions: true },
  };
  for (const [listenerName, link] of [...Object.entries(listeners), ...Object.entries(listeners)]) {
    const connection = { ...link, whenClosed: () => undefined };
    const areAccepted = regions.areAccepted({ connection, listenerName, clientAddress: "host" });
    assert.equal(areAccepted, ["PLAIN", "THREADS"].includes(listenerName));
  }
  assert.deepEqual(lines, [
    "large fetches on the listener PLAIN use sendfile",
    "large fetches on the listener OFF copy their records: MOLDAU_SENDFILE is off",
    "large fetches on the listener SSL copy their records: sendfile works only on listeners without TLS",
    "large fetches on the listener THREADS are read and encrypted by network threads",
  ]);
});
