import assert from "node:assert/strict";
import { test } from "node:test";
import {
  batchAt,
  DENSE_INDEX,
  offsetsFrom,
  Reader,
  setDelay,
  SMALL_CHUNKS,
  writeBatches,
} from "./reader.fixture.ts";
import { TieredCluster } from "./tiered-cluster.fixture.ts";

const SMALL = { set: [SMALL_CHUNKS], configs: DENSE_INDEX };
const CACHE_BYTES = 4096;
const SMALL_CACHE = { set: [`rsm.config.read.cache.bytes=${CACHE_BYTES}`], configs: DENSE_INDEX };

for (const interval of [1, 700, 1_000_000]) {
  test(`every offset is found with an index entry every ${interval} bytes, also in a batch that is larger than the cache`, () =>
    TieredCluster.run(
      { ...SMALL_CACHE, configs: { ...DENSE_INDEX, "index.interval.bytes": interval } },
      async (tiered) => {
        for (const bytes of [9, 100, 5000, 100, 100, 700, 700, 9, 100, 3000])
          await tiered.append(batchAt([0, 0], bytes));
        await writeBatches(tiered, 10);
        await writeBatches(tiered, 10);
        await tiered.offloaded();
        await tiered.append(batchAt([0]));
        const reader = await Reader.of(tiered);
        for (const step of offsetsFrom(1, 62)) {
          const offset = (step * 37) % 61;
          const { offsets } = await reader.fetch(offset, {
            maxWaitMs: 10_000,
            partitionMaxBytes: 1,
          });
          assert.deepEqual(offsets, offsetsFrom(offset, Math.min(61, offset + 2 - (offset % 2))));
        }
        assert.deepEqual(await reader.read(0, 61), offsetsFrom(0, 61));
        assert.deepEqual(tiered.cluster.warnings, []);
      },
    ));
}

test("a consumer reads tiered records from a follower, and a follower is told that they have moved", () =>
  TieredCluster.run({ brokers: 3 }, async (tiered) => {
    await tiered.writeSegments(3);
    await tiered.offloaded();
    await tiered.until(
      "they have left the follower",
      () => tiered.replica(2).log.localStartOffset === 30,
    );
    assert.deepEqual(await (await Reader.of(tiered, 2)).read(0, 30), offsetsFrom(0, 30));
    const atLeader = await Reader.of(tiered);
    tiered.leader().log.advanceLogStartOffset(5);
    assert.equal(
      (await atLeader.fetch(5, { replicaId: 2 })).error,
      "OFFSET_MOVED_TO_TIERED_STORAGE",
    );
    for (const replicaId of [2, -1])
      assert.equal((await atLeader.fetch(4, { replicaId })).error, "OFFSET_OUT_OF_RANGE");
  }));

test("a fetch that does not wait for records still waits for the bucket, and a download outlives its fetch", () =>
  TieredCluster.run({}, async (tiered) => {
    await tiered.writeSegments(3);
    await tiered.offloaded();
    const reader = await Reader.of(tiered);
    assert.equal((await reader.fetch(20, { maxWaitMs: 0, minBytes: 0 })).offsets[0], 20);
    setDelay(tiered, 5000);
    const { get } = tiered.bucket.counts;
    assert.deepEqual(await reader.fetch(0), { error: "NONE", offsets: [], aborted: [] });
    assert.deepEqual(await reader.read(0, 10), offsetsFrom(0, 10));
    assert.equal(tiered.bucket.counts.get - get, 2);
  }));

test("a replay downloads each byte once and ahead of the reader, and an idle broker frees the memory", () =>
  TieredCluster.run({ configs: DENSE_INDEX }, async (tiered) => {
    for (const count of offsetsFrom(1, 41)) {
      await tiered.append(batchAt([0], 400_000));
      if (count % 20 === 0) tiered.roll();
    }
    await tiered.offloaded();
    const reader = await Reader.of(tiered);
    const figures = () => tiered.tiering().reader.figures();
    await reader.fetch(0);
    await tiered.cluster.pause(100);
    assert.ok(figures().downloadedBytes < figures().fetchedBytes + 10_000);
    await reader.read(2, 26, {}, () => tiered.cluster.pause(100));
    tiered.bucket.plan({ operation: "get", times: Infinity });
    assert.deepEqual(await reader.read(26, 40), offsetsFrom(26, 40));
    assert.ok(figures().downloadedBytes < tiered.catalogue().sizeBytes + 10_000);
    assert.ok(figures().downloads < 15, `${figures().downloads} downloads`);
    await tiered.until("the cache is empty", () => figures().cacheBytes === 0);
  }));

test("a steady reader has the index of the next segment before its downloads get there", () =>
  TieredCluster.run(
    { configs: DENSE_INDEX, set: ["rsm.config.chunk.size=1024"] },
    async (tiered) => {
      for (const count of offsetsFrom(1, 121)) {
        await tiered.append(batchAt([0], 900));
        if (count % 40 === 0) tiered.roll();
      }
      await tiered.offloaded();
      const reader = await Reader.of(tiered);
      const pause = () => tiered.cluster.pause(100);
      await reader.read(0, 4, {}, pause);
      const ofOneSegment = tiered.tiering().reader.figures().indexCacheBytes;
      await reader.read(4, 20, {}, pause);
      const { indexCacheBytes, downloadedBytes } = tiered.tiering().reader.figures();
      assert.equal(indexCacheBytes, 2 * ofOneSegment);
      assert.ok(downloadedBytes < tiered.catalogue().finished[0]!.sizeBytes);
    },
  ));

for (const [kind, delayMs, pauseMs] of [
  ["quick", 10, 0],
  ["slow", 1000, 10_000],
] as const) {
  test(`many ${kind} readers all make progress within a small cache`, () =>
    TieredCluster.run(SMALL_CACHE, async (tiered) => {
      await writeBatches(tiered, 120);
      await tiered.offloaded();
      setDelay(tiered, delayMs);
      const pause = (): Promise<void> => {
        assert.ok(tiered.tiering().reader.figures().cacheBytes <= CACHE_BYTES);
        return tiered.cluster.pause(pauseMs);
      };
      const read = async (index: number): Promise<void> => {
        const [from, to] = [index * 12, index * 12 + 12];
        await tiered.cluster.pause((index * pauseMs) / 20);
        assert.deepEqual(
          await (await Reader.of(tiered)).read(from, to, {}, pause),
          offsetsFrom(from, to),
        );
      };
      await Promise.all(offsetsFrom(0, 20).map(read));
    }));
}

test("a session with more partitions than the cache has room for gets all records, and each is downloaded once", () =>
  TieredCluster.run(SMALL_CACHE, async (tiered) => {
    const read = new Map(
      offsetsFrom(0, 20).map((index): [string, number[]] => [`topic-${index}`, []]),
    );
    for (const topic of read.keys()) {
      await tiered.createTopic(topic, DENSE_INDEX);
      for (let count = 0; count < 3; count++) await tiered.append(batchAt([0], 900), topic);
      tiered.roll(topic);
    }
    for (const topic of read.keys()) await tiered.offloaded(topic);
    let downloads = 0;
    tiered.bucket.listeners.add(({ url }) => void (downloads += Number(url.endsWith(".log"))));
    const reader = await Reader.of(tiered);
    let changed = Object.fromEntries([...read.keys()].map((topic) => [topic, 0]));
    for (
      let sessionEpoch = 0;
      [...read.values()].some(({ length }) => length < 3);
      sessionEpoch++
    ) {
      assert.ok(sessionEpoch < 100);
      const fetched = await reader.fetchMany(changed, {
        sessionId: reader.sessionId,
        sessionEpoch,
      });
      changed = {};
      for (const [topic, { offsets }] of fetched)
        changed[topic] = read.get(topic)!.push(...offsets);
    }
    for (const offsets of read.values()) assert.deepEqual(offsets, [0, 1, 2]);
    assert.equal(downloads, 60);
  }));

test("the fetch quota holds back tiered records without an error, and no others", () =>
  TieredCluster.run(SMALL, async (tiered) => {
    await writeBatches(tiered, 10);
    await tiered.offloaded();
    await tiered.append(batchAt([0]));
    await tiered.alter({ "remote.log.manager.fetch.max.bytes.per.second": 10 }, "");
    const reader = await Reader.of(tiered);
    assert.equal((await reader.fetch(0)).offsets[0], 0);
    assert.deepEqual(await reader.fetch(0, { maxWaitMs: 5000 }), {
      error: "NONE",
      offsets: [],
      aborted: [],
    });
    assert.deepEqual((await reader.fetch(20)).offsets, [20]);
    assert.ok(tiered.tiering().reader.figures().throttledMs > 5000);
    await tiered.alter({ "remote.log.manager.fetch.max.bytes.per.second": 1000 }, "");
    assert.equal((await reader.fetch(0, { maxWaitMs: 5000 })).offsets[0], 0);
  }));

test("the records of a response that is not sent yet stay intact when their chunk is evicted", () =>
  TieredCluster.run(
    {
      set: ["rsm.config.read.cache.bytes=4500000", "rsm.config.chunk.size=400000"],
      configs: DENSE_INDEX,
    },
    async (tiered) => {
      for (const timestamp of offsetsFrom(0, 8)) await tiered.append(batchAt([timestamp], 300_000));
      tiered.roll();
      await tiered.offloaded();
      const options = { maxBytes: 1, upToOffset: 8, minOneBatch: true, timeoutMs: 10_000 };
      const read = async () =>
        (await tiered.tiering().reader.readWaiting(tiered.leader(), 0, options))!;
      const [unsent, sent] = [await read(), await read()];
      const before = Buffer.concat(unsent.chunks);
      sent.release!();
      sent.release!();
      assert.deepEqual(await (await Reader.of(tiered)).read(0, 8), offsetsFrom(0, 8));
      assert.ok(before.equals(Buffer.concat(unsent.chunks)));
    },
  ));
