import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyLog } from "../../backup/points/empty-log.fixture.ts";
import { savePack, savePoint } from "../../backup/points/saved-topics.fixture.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { ORDERS } from "../../tiering/catalogue/segments.fixture.ts";
import { TaskGroup } from "../../tiering/tasks/task-group.ts";
import { Partition, type PartitionState } from "../partition/partition.ts";
import {
  alone,
  following,
  leading,
  ReplicaHost,
  storedBatches,
  type ReplicaOptions,
} from "../partition/replica-host.fixture.ts";
import { PartitionFills } from "./partition-fills.ts";
import { hasRefillMark, writeRefillMark } from "./refill-mark.ts";
import type { RestoreContext } from "./restore-context.ts";
import { RestoreScene, restoringRecords } from "./restore-scene.fixture.ts";

const unclean = { ...leading, isr: alone.isr, leaderRecovering: true };
const clean = { ...unclean, leaderRecovering: false };
const offline = { ...leading, leader: -1 };
const halfFilled = { isMarked: true, records: [1] };

interface Replica extends ReplicaOptions {
  readonly isMarked?: boolean;
}

const rows: [string, Replica, PartitionState[], isFilling: boolean][] = [
  ["a new partition", { folderState: "new" }, [alone], false],
  ["an empty leader after a crash", {}, [unclean], false],
  ["a new replica that is elected uncleanly", { folderState: "new" }, [following, unclean], true],
  [
    "a new replica that has fetched records",
    { folderState: "new", records: [1] },
    [unclean],
    false,
  ],
  ["a leader whose folder is gone", { folderState: "missing" }, [offline, clean], true],
  ["a leader with followers in sync", { folderState: "missing" }, [leading], false],
  ["an empty replica that was in sync", { folderState: "missing" }, [following, clean], false],
  ["a former leader", { folderState: "missing" }, [unclean, { ...unclean, leader: 2 }], false],
  [
    "the log of transactions",
    { folderState: "missing", topic: "__transaction_state" },
    [unclean],
    false,
  ],
  [
    "the list of segments",
    { folderState: "missing", topic: "__remote_log_metadata" },
    [unclean],
    false,
  ],
  ["a half-filled leader", halfFilled, [offline, { ...unclean, leader: 2 }, clean], true],
  [
    "a half-filled replica that has followed a leader",
    halfFilled,
    [unclean, following, unclean],
    false,
  ],
  ["a recovering leader in a restore", { isRestoring: true, records: [1] }, [unclean], true],
  ["a recovered leader in a restore", { isRestoring: true }, [clean], false],
];

for (const [name, replica, states, isFilling] of rows) {
  test(`${name} is ${isFilling ? "" : "not "}filled from the bucket`, async () => {
    const host = new ReplicaHost();
    const { platform, config, logger } = host;
    const partition = host.replica(offline, replica);
    if (replica.isMarked === true)
      await host.clock.wait(writeRefillMark(platform.disk, partition.log));
    // The clock stands still from here on, so no task needs the rest of the context.
    const context = { ...platform, points: new Map() } as unknown as RestoreContext;
    const listener = { filled: () => assert.fail(), reportRecovered: () => assert.fail() };
    const fills = new PartitionFills(
      context,
      new TaskGroup({ ...platform, config, logger }, ""),
      listener,
    );
    for (const [index, state] of states.entries()) {
      partition.update({ ...state, leaderEpoch: 10 + index });
      fills.update(partition);
    }
    assert.equal(partition.isFilling, isFilling);
    assert.equal(fills.refills().length, Number(isFilling && !partition.isRestoring));
    assert.equal(
      hasRefillMark(platform.disk, partition.log),
      isFilling && replica.isMarked === true,
    );
    fills.close();
    assert.deepEqual(fills.refills(), []);
  });
}

/** Begins to fill a recovering leader from a point that has one record. */
function beginFill(scene: RestoreScene) {
  const { bucket, context } = scene;
  savePoint(bucket, 1, {
    partitions: [{ endOffset: 1, copies: savePack(bucket, 1, [storedBatches(0, [0])]) }],
  });
  const { log, disk } = emptyLog(bucket);
  const partition = new Partition({
    ...ORDERS,
    log,
    nodeId: 1,
    state: unclean,
    clock: context.clock,
    folderState: "missing",
  });
  const calls: string[] = [];
  const fills = new PartitionFills({ ...context, disk }, new TaskGroup(context, "filling"), {
    filled: () => calls.push("filled"),
    reportRecovered: () => calls.push("recovered"),
  });
  fills.update(partition);
  return { fills, partition, calls };
}

test("a refilled leader reports its recovery until it is accepted, and its loss for a week", () =>
  RestoreScene.run(async (scene, { clock }) => {
    const { fills, partition, calls } = beginFill(scene);
    assert.deepEqual(fills.refills(), [{ topic: "orders", partition: 0, offset: -1 }]);
    await sleep(clock, 1000);
    fills.update(partition);
    await sleep(clock, 1000);
    partition.update({ ...clean, partitionEpoch: 11 });
    fills.update(partition);
    await sleep(clock, 7 * 86_400_000 - 5000);
    assert.deepEqual(calls, ["filled", "recovered", "recovered"]);
    assert.deepEqual(
      [partition.folderState, partition.claimLoss(2), partition.log.highWatermark],
      ["found", true, 1],
    );
    assert.match(scene.bucket.warnings.join(), /empty disk, and continues at offset 1/);
    assert.deepEqual(fills.refills(), [{ topic: "orders", partition: 0, offset: 1 }]);
    await sleep(clock, 5000);
    assert.deepEqual(fills.refills(), []);
  }));

for (const [name, arrange, endOffset] of [
  ["a restored topic", (scene: RestoreScene) => scene.setMetadata(restoringRecords()), 1],
  ["a partition without saved records", (scene: RestoreScene) => savePoint(scene.bucket, 2), 0],
] as const) {
  test(`${name} reports no loss`, () =>
    RestoreScene.run(async (scene, { clock }) => {
      arrange(scene);
      const { fills, partition } = beginFill(scene);
      await sleep(clock, 1000);
      assert.deepEqual(
        [partition.log.logEndOffset, fills.refills(), scene.bucket.warnings],
        [endOffset, [], []],
      );
      fills.close();
    }));
}

test("the restore of an erased topic stalls until the partition is removed", () =>
  RestoreScene.run(async (scene, { clock }) => {
    scene.setMetadata(restoringRecords());
    const { fills, partition, calls } = beginFill(scene);
    savePoint(scene.bucket, 1, { forgottenTopicIds: [ORDERS.topicId] });
    await sleep(clock, 1000);
    const failure = fills.failureOf(partition);
    assert.match(
      `${failure?.message}. ${failure?.remedy}`,
      /was erased .* Delete the unfinished topic/,
    );
    fills.remove(partition);
    assert.deepEqual([fills.failureOf(partition), calls], [undefined, []]);
  }));
