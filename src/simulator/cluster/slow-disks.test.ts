import assert from "node:assert/strict";
import { test } from "node:test";
import { fetchRequest, fetchResponse } from "../../protocol/messages/fetch.ts";
import { SYNC_WAIT_MS_MAX } from "../../raft/log/repeated-fetch.ts";
import { batchOf } from "../../storage/storage.fixture.ts";
import { CACHED_MS, type DiskDelays } from "../sim-disk.ts";
import { SimWorld } from "../sim-platform.ts";
import { SimulatedCluster } from "../simulated-cluster.fixture.ts";

const SLOW: DiskDelays = { syncMs: [5000, 5000], readMs: [3000, 3000], blocks: true };
const FAST: DiskDelays = { syncMs: [1, 1], readMs: [1, 1] };
const NODES = { roles: "broker,controller", voters: [1, 2, 3] };

function setDelays(cluster: SimulatedCluster, ids: readonly number[], delays: DiskDelays): void {
  for (const id of ids) cluster.world.host(cluster.hostOf(id)).disk.delays = delays;
}

function takeChanges({ infos, warnings }: SimulatedCluster): string[] {
  return [...infos.splice(0), ...warnings.splice(0)].filter((line) =>
    /of the quorum|fenced/.test(line),
  );
}

test("synchronous syncs and reads of old data block a process, and its events keep their order", async () => {
  const world = new SimWorld({ seed: 1 });
  const { disk, clock } = world.host("one", { diskDelays: SLOW }).start().platform;
  const file = disk.open("/file", "write");
  const read = (): number => file.read(Buffer.alloc(1), 0, 1, 0);
  const events: string[] = [];
  for (const call of [read, read, () => file.datasyncNow(), () => disk.syncDirectory("/")]) {
    const startMs = clock.monotonicMs();
    for (const name of "ab")
      clock.defer(() => events.push(`${name} ${Math.round(clock.monotonicMs() - startMs)}`));
    call();
    await world.clock.advance(2 * CACHED_MS);
  }
  assert.deepEqual(
    events,
    [0, 3000, 5000, 5000].flatMap((ms) => [`a ${ms}`, `b ${ms}`]),
  );
});

for (const which of ["the active controller", "all nodes"]) {
  test(`slow syncs and reads on ${which} cause no election and no fencing`, () =>
    SimulatedCluster.run(
      { ...NODES, set: ["metadata.log.max.snapshot.interval.ms=10000"] },
      async (cluster) => {
        const node = await cluster.elected();
        await cluster.createTopic(node, "old");
        await cluster.pause(1000);
        const led = [0, 1, 2]
          .map((index) => node.broker.replicas.partitionOf("old", index))
          .find((one) => one?.isLeader === true)!;
        const batch = batchOf(3);
        led.appendAsLeader(batch, {
          origin: "client",
          nowMs: cluster.world.clock.nowMs(),
          acks: 1,
        });
        await cluster.pause(CACHED_MS + 1000);
        assert.notDeepEqual(takeChanges(cluster), []);
        setDelays(cluster, which === "all nodes" ? NODES.voters : [node.nodeId], SLOW);
        const client = await cluster.connect(node);
        const topics = [
          {
            topic: "old",
            partitions: [{ partition: led.partition, fetchOffset: 0, partitionMaxBytes: 1000 }],
          },
        ];
        const { responses } = await client.send(fetchRequest, fetchResponse, 12, { topics });
        assert.equal(responses[0]!.partitions[0]!.records?.length, batch.length);
        await cluster.pause(30_000);
        assert.deepEqual(takeChanges(cluster), []);
        setDelays(cluster, NODES.voters, FAST);
        await cluster.pause(6000);
      },
    ));
}

test("a leader commits nothing while the disks of its followers hang, and resigns in the end", () =>
  SimulatedCluster.run(NODES, async (cluster) => {
    const node = await cluster.elected();
    await cluster.pause(2000);
    const hangMs = SYNC_WAIT_MS_MAX + 10_000;
    setDelays(
      cluster,
      NODES.voters.filter((id) => id !== node.nodeId),
      { ...FAST, syncMs: [hangMs, hangMs] },
    );
    await cluster.pause(100);
    const committed = (): number => node.broker.metadata.image.provenance.offset;
    const before = committed();
    assert.ok(before > 0);
    await cluster.pause(SYNC_WAIT_MS_MAX - 1000);
    assert.ok(node.quorum.isLeader);
    assert.equal(committed(), before);
    await cluster.pause(8000);
    assert.ok(!node.quorum.isLeader);
    setDelays(cluster, NODES.voters, FAST);
    await cluster.elected();
  }));
