import assert from "node:assert/strict";
import { test } from "node:test";
import { ID } from "../../backup/points/bucket-scene.fixture.ts";
import { emptyLog } from "../../backup/points/empty-log.fixture.ts";
import { PAYMENTS, topicRecords } from "../../backup/points/saved-topics.fixture.ts";
import { Machine } from "../../controller/machine.fixture.ts";
import { recordsOfImage } from "../../metadata/image-writer.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { ORDERS, segmentOf } from "../../tiering/catalogue/segments.fixture.ts";
import type { BucketPolicy } from "../../tiering/tasks/bucket-policy.ts";
import { appendRecords } from "../partition/replica-host.fixture.ts";
import { RestoreScene } from "../topic-restore/restore-scene.fixture.ts";
import { BrokerBackup, type BrokerBackupOptions } from "./broker-backup.ts";

const CATALOGUE = topicRecords({ ...PAYMENTS, topic: "__remote_log_metadata" });
const FEATURES = [...recordsOfImage(Machine.withBrokers(0).image)];

/** The backup of a single broker, which makes a point every 4 s. Its log has one record. */
function arrange(scene: RestoreScene) {
  const { context } = scene;
  const { log, disk } = emptyLog(scene.bucket);
  appendRecords(log, [0]);
  log.advanceHighWatermark(1);
  const creation: { failure?: string | undefined } = {};
  const ensure = (): boolean => {
    if (creation.failure === undefined)
      scene.setMetadata([...FEATURES, ...topicRecords(), ...CATALOGUE]);
    return creation.failure === undefined;
  };
  const policy: BucketPolicy = context.policy;
  const tiering = {
    context,
    policy,
    settings: { backup: { intervalMs: 8000, retentionMs: 0 } },
    retainLocally: () => undefined,
  };
  const backup = new BrokerBackup({
    ...context,
    disk,
    tiering,
    claim: { check: () => ({ generation: 1, ownerId: ID }) },
    topicCreator: { ensure, failureOf: () => creation.failure },
    replicas: {
      partitions: () => [].values(),
      partitionOf: () => ({
        ...ORDERS,
        log,
        isLeader: true,
        leaderEpoch: 0,
        flushAcknowledged: () => undefined,
        claimLoss: () => false,
      }),
    },
    transactions: { commits: { finishDecided: () => false } },
  } as unknown as BrokerBackupOptions);
  return { backup, creation, log, tiering };
}

test("an empty cluster leaves the bucket alone, even when it stops", () =>
  RestoreScene.run(async (scene, { clock }) => {
    const { backup } = arrange(scene);
    backup.start();
    await sleep(clock, 5000);
    await backup.finish();
    await backup.warnOfUnsaved();
    assert.partialDeepStrictEqual(backup.figures(), {
      isActive: false,
      intervalMs: 8000,
      pointTimeMs: undefined,
      errors: 0,
    });
    assert.deepEqual([scene.bucket.keys(), scene.bucket.warnings], [[], []]);
  }));

test("points are made, verified and removed as soon as the cluster has an owner id", () =>
  RestoreScene.run(async (scene, { clock }) => {
    const { backup, creation, log, tiering } = arrange(scene);
    scene.setMetadata(topicRecords());
    creation.failure = "too few brokers";
    backup.start();
    await sleep(clock, 1000);
    assert.equal(backup.figures().failure?.code, "BUCKET_NOT_CLAIMED");
    assert.match(
      scene.bucket.warnings.join(),
      /^the backup fails .* cannot be created: too few brokers/,
    );
    assert.equal(await tiering.policy.keeps(segmentOf(0, [0])), true);
    creation.failure = undefined;
    await sleep(clock, 20_000);
    assert.partialDeepStrictEqual(backup.figures(), {
      isActive: true,
      failure: undefined,
      stalePartitions: 0,
      copiedBytes: log.sizeBytes,
      verification: { damagedObjects: 0 },
    });
    backup.close();
    await sleep(clock, 20_000);
    assert.deepEqual(
      scene.bucket.keys(".point").map((key) => Number(key.split("-")[1])),
      [3, 4, 5],
    );
    assert.deepEqual(
      scene.infos.filter((line) => line.endsWith("is complete")),
      ["recovery point 1 in s3://bucket is complete"],
    );
  }));

test("a stop makes one last point, even before the first regular one", () =>
  RestoreScene.run(async (scene, { clock }) => {
    const { backup } = arrange(scene);
    scene.setMetadata(topicRecords());
    backup.start();
    await backup.finish();
    await backup.warnOfUnsaved();
    await sleep(clock, 10_000);
    assert.deepEqual(
      [
        scene.bucket.keys(".point").length,
        scene.bucket.warnings,
        scene.metadata.image.topicsByName.size,
      ],
      [1, [], 2],
    );
  }));

test("a stop gives up a bucket that does not answer, and names the records at risk", () =>
  RestoreScene.run(async (scene) => {
    const { backup } = arrange(scene);
    scene.setMetadata(topicRecords());
    scene.bucket.calls.hold("list");
    await backup.finish();
    scene.bucket.calls.hold("list");
    await backup.warnOfUnsaved();
    assert.deepEqual(scene.bucket.warnings, [
      "gave up making a last recovery point after 4000 ms",
      "gave up reading the last recovery point after 1000 ms",
      "the broker stops with records that may not be backed up: orders-0",
    ]);
  }));
