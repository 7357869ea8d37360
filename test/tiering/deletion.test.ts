import assert from "node:assert/strict";
import { test } from "node:test";
import { segmentOf } from "../../src/tiering/catalogue/segments.fixture.ts";
import { objectKey, partitionPrefix } from "../../src/tiering/objects/object-keys.ts";
import { BUCKET, TieredCluster } from "./tiered-cluster.fixture.ts";

test("a topic that is deleted during an outage leaves the bucket after a restart, and its namesake stays", () =>
  TieredCluster.run({}, async (tiered) => {
    await tiered.writeSegments(3);
    await tiered.offloaded();
    tiered.bucket.plan({ operation: "delete", skip: 4, times: Infinity });
    await tiered.deleteTopic();
    await tiered.logged("warnings", /deleting from the bucket fails for deleted topics/);
    await tiered.createTopic("orders");
    await tiered.writeSegments(1);
    await tiered.offloaded();
    tiered.cluster.losePower(tiered.node());
    tiered.bucket.heal();
    await tiered.start();
    await tiered.logged("infos", /because its topic was deleted/);
    const prefix = partitionPrefix(tiered.leader());
    assert.deepEqual(
      tiered.objects().map((key) => key.startsWith(prefix)),
      [true, true, true],
    );
  }));

test("the sweep deletes uploads that land late, and no object that the cluster does not know", () =>
  TieredCluster.run({}, async (tiered) => {
    const { store } = tiered.tiering();
    const remains = (keys: string[]): Promise<void> =>
      tiered.until("the orphans are gone", () =>
        assert.deepEqual(
          tiered.bucket.keys(BUCKET).filter((key) => !key.startsWith("moldau/")),
          keys.toSorted(),
        ),
      );
    await tiered.writeSegments(1);
    await tiered.offloaded();
    const segment = tiered.catalogue().finished[0]!;
    const late = objectKey(segment, "log");
    const unknown = objectKey({ ...segment, id: segmentOf(0, [0]).id }, "log");
    const foreign = [
      objectKey(segmentOf(0, [0]), "log"),
      `${partitionPrefix(segment)}notes.txt`,
      `staging/${late}`,
    ];
    for (const key of [unknown, ...foreign]) await store.put(key, Buffer.of(1));
    const listings = tiered.bucket.counts.list;
    await tiered.alter({ "retention.ms": 1 });
    await tiered.until("a sweep has run", () => tiered.bucket.counts.list > listings);
    await tiered.cluster.pause(1000);
    await store.put(late, Buffer.of(1));
    await remains([unknown, ...foreign]);
    await tiered.deleteTopic();
    await remains(foreign);
  }));

test("a broker that has not seen the deletion of a topic warns before it deletes the segments", () =>
  TieredCluster.run({ set: ["remote.log.manager.task.interval.ms=100"] }, async (tiered) => {
    await tiered.writeSegments(1);
    await tiered.offloaded();
    tiered.tiering().close();
    await tiered.deleteTopic();
    await tiered.stop();
    await tiered.start();
    await tiered.logged(
      "warnings",
      /the topic orders .* is gone, so its segments leave the bucket in 12 s/,
    );
    await tiered.cluster.pause(10_000);
    assert.equal(tiered.objects().length, 3);
    await tiered.until("the bucket is empty", () => tiered.objects().length === 0);
  }));
