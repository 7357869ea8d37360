import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeManifest } from "../../src/server/tiering/objects/manifest.ts";
import type { ObjectKind } from "../../src/server/tiering/objects/object-keys.ts";
import {
  batchAt,
  changeObject,
  DENSE_INDEX,
  offloadDuring,
  offsetsFrom,
  Reader,
  SMALL_CHUNKS,
  writeBatches,
} from "./reader.fixture.ts";
import { TieredCluster } from "./tiered-cluster.fixture.ts";

const SMALL = { set: [SMALL_CHUNKS], configs: DENSE_INDEX };
const BATCH_BYTES = batchAt([0, 0]).length;
const LONG = { maxWaitMs: 100_000 };

for (const kind of ["timeout", "slow-down", "denied"] as const) {
  test(`recent records in the same request do not wait for a bucket with the fault "${kind}"`, () =>
    TieredCluster.run({}, async (tiered) => {
      const { clock } = tiered.cluster.world;
      await tiered.writeSegments(2);
      await tiered.offloaded();
      await tiered.createTopic("recent", DENSE_INDEX);
      const heal = tiered.bucket.plan({ kind, operation: "get", times: Infinity });
      const reader = await Reader.of(tiered);
      assert.equal(
        (await reader.fetch(0, { maxWaitMs: kind === "timeout" ? 70_000 : 1000 })).error,
        "KAFKA_STORAGE_ERROR",
      );
      assert.equal(tiered.tiering().reader.figures().failing, 1);
      const waiting = reader.fetchMany({ orders: 0, recent: 0 }, LONG);
      await tiered.cluster.pause(1000);
      const startMs = clock.monotonicMs();
      await tiered.append(batchAt([0]), "recent");
      for (const fetched of [
        await waiting,
        await reader.fetchMany({ orders: 0, recent: 0 }, LONG),
      ]) {
        assert.deepEqual(
          [fetched.get("recent")?.offsets, fetched.get("orders")?.error],
          [[0], "NONE"],
        );
      }
      assert.ok(clock.monotonicMs() - startMs < 50);
      heal();
      assert.deepEqual(await reader.read(0, 20), offsetsFrom(0, 20));
      assert.equal(tiered.tiering().reader.figures().failing, 0);
      assert.equal(
        tiered.cluster.warnings.filter((line) => line.includes("reading from the bucket fails"))
          .length,
        1,
      );
    }));
}

const flip =
  (at: number, bits = 0x40) =>
  (bytes: Buffer): Buffer =>
    bytes.fill(bytes[at]! ^ bits, at, at + 1);
const replace =
  (text: string, by: string) =>
  (bytes: Buffer): Buffer =>
    Buffer.from(String(bytes).replace(text, by));
const DAMAGES: readonly [string, ObjectKind, (bytes: Buffer) => Buffer | undefined, string][] = [
  ["a record", "log", flip(4 * BATCH_BYTES + 100), "CORRUPT_MESSAGE"],
  ["the size of a batch", "log", flip(4 * BATCH_BYTES + 9), "CORRUPT_MESSAGE"],
  ["the offset of a batch", "log", flip(4 * BATCH_BYTES + 6), "CORRUPT_MESSAGE"],
  ["the offset of a batch, by one", "log", flip(4 * BATCH_BYTES + 7, 1), "CORRUPT_MESSAGE"],

  ["a cut log", "log", (bytes) => bytes.subarray(0, 6 * BATCH_BYTES), "CORRUPT_MESSAGE"],
  ["a missing log", "log", () => undefined, "KAFKA_STORAGE_ERROR"],
  ["cut indexes", "indexes", (bytes) => bytes.subarray(0, 9), "CORRUPT_MESSAGE"],
  ["a position in the index", "indexes", flip(2 * 8 + 7, 1), "CORRUPT_MESSAGE"],
  ["a cut manifest", "rsm-manifest", (bytes) => bytes.subarray(1), "CORRUPT_MESSAGE"],
  ["another size", "rsm-manifest", replace('FileSize":', 'FileSize":1'), "CORRUPT_MESSAGE"],
  [
    "compression",
    "rsm-manifest",
    replace('compression":false', 'compression":true'),
    "KAFKA_STORAGE_ERROR",
  ],
];

test("a reader stops before any damage, and goes on without a gap after the repair", () =>
  TieredCluster.run(SMALL, async (tiered) => {
    const reader = await Reader.of(tiered);
    for (const [index, [what, kind, change, expected]] of DAMAGES.entries()) {
      await writeBatches(tiered, 10);
      await tiered.offloaded();
      const repair = changeObject(tiered, index, kind, change);
      const [from, to] = [index * 20, index * 20 + 20];
      const read: number[] = [];
      const fetch = async (): Promise<string> => {
        const { error, offsets } = await reader.fetch(from + read.length);
        read.push(...offsets);
        return error;
      };
      await tiered.until(what, async () => (await fetch()) === expected);
      repair();
      await tiered.until(
        `the repair of ${what}`,
        async () => (await fetch()) === "NONE" && read.length >= 20,
      );
      assert.deepEqual(read, offsetsFrom(from, to), what);
    }
  }));

test("an index whose offsets are too low makes no reader skip records", () =>
  TieredCluster.run(SMALL, async (tiered) => {
    await writeBatches(tiered, 10);
    await tiered.offloaded();
    let sizeBytes = 0;
    changeObject(tiered, 0, "rsm-manifest", (bytes) => {
      sizeBytes = decodeManifest(bytes, "").indexes.offset.size;
      return bytes;
    });
    changeObject(tiered, 0, "indexes", (bytes) => {
      for (let at = 0; at < sizeBytes; at += 8) bytes.writeInt32BE(bytes.readInt32BE(at) - 2, at);
      return bytes;
    });
    assert.equal((await (await Reader.of(tiered)).fetch(5)).error, "CORRUPT_MESSAGE");
  }));

test("an offset that the catalogue lacks is waited for, and is never out of range", (t) =>
  TieredCluster.run({}, async (tiered) => {
    await tiered.writeSegments(2);
    await tiered.offloaded();
    const reader = await Reader.of(tiered);
    const loading = t.mock.method(tiered.tiering(), "catalogueOf", () => undefined);
    assert.deepEqual(await reader.fetch(0), { error: "NONE", offsets: [], aborted: [] });
    assert.deepEqual(tiered.cluster.warnings, []);
    assert.equal((await reader.fetch(0, { maxWaitMs: 15_000 })).error, "KAFKA_STORAGE_ERROR");
    assert.equal(await reader.listOffset(0), "KAFKA_STORAGE_ERROR");
    assert.match(
      tiered.cluster.warnings.join(),
      /knows no tiered segment with offset 0 of orders-0/,
    );
    loading.mock.restore();
    assert.equal((await reader.fetch(0, LONG)).offsets[0], 0);
  }));

test("records that leave the disk while they are read come from the bucket", (t) =>
  TieredCluster.run({ configs: { "local.retention.bytes": 1e9 } }, async (tiered) => {
    await tiered.writeSegments(2);
    offloadDuring(t, tiered, "fetch");
    assert.equal((await (await Reader.of(tiered)).fetch(0, LONG)).offsets[0], 0);
  }));

test("a broker stops while readers wait for its bucket, and serves them after its start", () =>
  TieredCluster.run({}, async (tiered) => {
    await tiered.writeSegments(2);
    await tiered.offloaded();
    const heal = tiered.bucket.plan({ kind: "timeout", operation: "get", times: Infinity });
    const [fetcher, lister] = [await Reader.of(tiered), await Reader.of(tiered)];
    const waiting = Promise.allSettled([fetcher.fetch(0, LONG), lister.listOffset(0)]);
    await tiered.cluster.pause(100);
    const { clock } = tiered.cluster.world;
    const startMs = clock.monotonicMs();
    await tiered.stop();
    await waiting;
    assert.ok(clock.monotonicMs() - startMs < 10_000);
    heal();
    await tiered.start();
    assert.deepEqual(await (await Reader.of(tiered)).read(0, 20), offsetsFrom(0, 20));
  }));
