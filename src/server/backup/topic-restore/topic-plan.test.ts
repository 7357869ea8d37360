import assert from "node:assert/strict";
import { test } from "node:test";
import { loadNodeConfig } from "../../config/node-config.ts";
import { formatRestoreOrder, RESTORE_SETTING } from "../../metadata/restore-order.ts";
import type { RestoreChoice } from "../../../common/protocol/topic-restore.ts";
import { ORDERS, segmentOf } from "../../tiering/catalogue/segments.fixture.ts";
import { BucketScene, keyOf } from "../points/bucket-scene.fixture.ts";
import {
  brokerRecords,
  savedPartition,
  savePack,
  savePoint,
  saveSegmentKeys,
  settingRecord,
  topicRecords,
} from "../points/saved-topics.fixture.ts";
import { imageOf } from "../restore/saved-image.fixture.ts";
import { planTopicRestore } from "./topic-plan.ts";

const { config } = loadNodeConfig({ dataDirectory: "/data", flags: { set: [] } });

function planOrders(
  { context }: BucketScene,
  changes: Partial<RestoreChoice> = {},
  current = brokerRecords(1, 2, 3),
): ReturnType<typeof planTopicRestore> {
  const choice = { topic: "orders", target: "orders", point: "", timeMs: -1, withGroups: false };
  return planTopicRestore({ ...context, config }, imageOf(current), { ...choice, ...changes });
}

test("a plan adds up the partitions, and has no more replicas than the cluster has brokers", () =>
  BucketScene.run(async (scene) => {
    const { key } = savePoint(scene, 1, {
      timeMs: 7,
      records: topicRecords(ORDERS, [
        { leaderEpoch: 4 },
        { replicas: [1, 2, 3], removingReplicas: [3] },
        {},
      ]),
      partitions: [
        { logStartOffset: 1, endOffset: 2, tiered: [saveSegmentKeys(scene, segmentOf(0, [0, 0]))] },
        { partition: 1, endOffset: 5, copies: savePack(scene, 1, ["abc"]) },
      ],
    });
    const { plan, order } = await planOrders(scene);
    assert.deepEqual(order, {
      pointKey: key,
      sourceId: ORDERS.topicId,
      leaderEpoch: 10_004,
      sizeBytes: 5,
      withGroups: false,
    });
    assert.partialDeepStrictEqual(plan, {
      point: "1.1",
      timeMs: 7,
      partitions: 3,
      replicas: 2,
      offsets: 6,
      isUnderWay: false,
      settings: [{ name: RESTORE_SETTING, value: formatRestoreOrder(order) }],
    });
    assert.deepEqual([plan.warnings, plan.groups], [[], []]);
    assert.partialDeepStrictEqual((await planOrders(scene, {}, brokerRecords(1))).plan, {
      replicas: 1,
      differences: [{ message: "The topic had 2 replicas, but the cluster has only 1 broker." }],
    });
  }));

test("invalid, internal and taken names are refused", () =>
  BucketScene.run(async (scene) => {
    for (const [choice, message, remedy] of [
      [{ topic: "a b" }, /a b/, /Correct the name/],
      [{ target: "a b" }, /a b/, /Correct the name/],
      [{ topic: "__consumer_offsets" }, /^__consumer_offsets holds/, /--groups/],
      [{ target: "__transaction_state" }, /^__transaction_state holds/, /--groups/],
      [{}, /topic orders exists/, /--as orders-old/],
    ] as const)
      await assert.rejects(planOrders(scene, choice, topicRecords()), {
        code: "TOPIC_RESTORE_REFUSED",
        message,
        remedy,
      });
  }));

test("a repeated command means the running restore, unless its options differ", () =>
  BucketScene.run(async (scene) => {
    savePoint(scene, 1);
    const { order } = await planOrders(scene);
    const current = [
      ...topicRecords(),
      settingRecord("orders", RESTORE_SETTING, formatRestoreOrder(order)),
    ];
    savePoint(scene, 2, { keeps: [1] });
    assert.partialDeepStrictEqual(await planOrders(scene, {}, current), {
      order,
      plan: { isUnderWay: true },
    });
    for (const choice of [{ point: "1.2" }, { timeMs: 0 }, { withGroups: true }])
      await assert.rejects(planOrders(scene, choice, current), {
        message: /with other options/,
        remedy: /Wait for that restore/,
      });
  }));

test("a restore does not begin while packs or segments are missing", () =>
  BucketScene.run(async (scene, { store }) => {
    savePoint(scene, 1, {
      partitions: [{ tiered: [segmentOf(0, [0])], copies: savePack(scene, 1, ["a"]) }],
    });
    await store.delete(keyOf("pack", 1));
    await assert.rejects(planOrders(scene), {
      code: "BACKUP_DAMAGED",
      message: /lacks 4 objects of orders, such as .*\.pack/,
      remedy: /--point/,
    });
  }));

test("a topic gets the cleanup policy that was in effect, if the point has it", () =>
  BucketScene.run(async (scene) => {
    for (const [expiryOffset, compactionLagMs, policy] of [
      [0, 0, "compact"],
      [0, -1, undefined],
      [-1, 0, undefined],
    ] as const) {
      const cleanup = { ...savedPartition().cleanup, expiryOffset, compactionLagMs };
      savePoint(scene, 1, { partitions: [{ cleanup }] });
      const { settings } = (await planOrders(scene)).plan;
      assert.equal(settings.find(({ name }) => name === "cleanup.policy")?.value, policy);
    }
  }));
