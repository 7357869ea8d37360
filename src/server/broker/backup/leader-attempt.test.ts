import assert from "node:assert/strict";
import { test } from "node:test";
import { LeaderCopies } from "../../backup/copying/leader-copies.ts";
import { readObject } from "../../backup/format/framing.ts";
import { partSchema } from "../../backup/format/schemas.ts";
import { silentLogger } from "../../../common/logging/logger.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { LogManager } from "../../storage/log-manager.ts";
import { batchOf, logConfig, NOW_MS, settings } from "../../storage/storage.fixture.ts";
import type { BackupContext } from "./backup-context.ts";
import { CoordinatorScene, PERIOD_MS } from "./coordinator-scene.fixture.ts";
import { LeaderAttempt } from "./leader-attempt.ts";
import { LeaderScene } from "./leader-scene.fixture.ts";
import { Step } from "./step-messages.ts";

interface Conditions {
  /** How the replica changes after its log was opened for the cut. */
  readonly replica?: object;
  readonly areCommitsStuck?: boolean;
  readonly quietEpoch?: number;
  readonly coordinatorTimeMs?: number;
}

/** Runs all steps on broker 1, whose log has one committed record and one that is not. */
async function attempt(scene: CoordinatorScene, conditions: Conditions = {}) {
  const {
    areCommitsStuck = false,
    quietEpoch = 0,
    coordinatorTimeMs: timeMs = NOW_MS,
  } = conditions;
  scene.addTopic("__transaction_state");
  const { platform } = scene.bucket.world.host("leader").start();
  const manager = LogManager.open({
    platform,
    logger: silentLogger,
    settings: settings("/data"),
    nodeId: 1,
    format: { clusterId: "c" },
  });
  const config = logConfig({ retentionMs: 60_000 });
  await manager.loadLogs(() => config);
  const topicId = scene.controller.image.topic("orders")!.id;
  const log = manager.createLog({ topic: "orders", partition: 0 }, { topicId, config });
  for (const batch of [batchOf(1), batchOf(1)])
    log.appendAsLeader(batch, 0, { origin: "coordinator", nowMs: NOW_MS });
  log.advanceHighWatermark(1);
  const replica = {
    topicId,
    log,
    isLeader: true,
    leaderEpoch: 0,
    flushAcknowledged: () => undefined,
    claimLoss: () => false,
  };
  const commits = {
    finishDecided: () => !areCommitsStuck,
    hold: () => ({ release: () => new Map([[0, quietEpoch]]) }),
  };
  const context = {
    ...scene.context,
    brokerId: 1,
    replicas: { partitionOf: () => replica },
    transactions: { commits },
  } as unknown as BackupContext;
  const request = {
    step: Step.PREPARE,
    attemptId: "a",
    coordinatorId: 2,
    generation: 1,
    sequence: 1,
    contentsKey: null,
    missingKeys: [],
    timeMs,
  };
  const leader = new LeaderAttempt(
    context,
    new LeaderCopies(context),
    request,
    scene.bucket.signal,
  );
  for (let step: number = Step.PREPARE; step < Step.UPLOAD; step++) {
    await leader.run(step);
    if (step === Step.OPEN) Object.assign(replica, conditions.replica);
  }
  return leader.run(Step.UPLOAD);
}

// prettier-ignore
const cases: [Conditions, RegExp][] = [
  [{}, /^,$/],
  [{ replica: { isOffline: true } }, /^its log is not open,$/],
  [{ replica: { topicId: "another" } }, /^its log is not open,$/],
  [{ replica: { isLeader: false } }, /^its leader has changed,$/],
  [{ replica: { leaderEpoch: 1 } }, /^its leader has changed,$/],
  [{ replica: { isFilling: true } }, /being filled/],
  [{ replica: { isWatermarkLagging: true } }, /waits for in-sync replicas/],
  [{ replica: { log: { damage: {} } } }, /another directory/],
  [{ replica: { log: { damage: { isDamaged: true } } } }, /its log is damaged/],
  [{ areCommitsStuck: true }, /^,.*a commit was under way/],
  [{ quietEpoch: 1 }, /^,.*a commit was under way/],
];

for (const [conditions, problems] of cases) {
  test(`a leader reports the problems of ${JSON.stringify(conditions)}`, () =>
    CoordinatorScene.run(async (scene) => {
      const { reports, parts } = await attempt(scene, conditions);
      assert.match(reports.map(({ problem }) => problem).join(), problems);
      assert.equal(parts.length, conditions.replica === undefined ? 1 : 0);
    }));
}

for (const [laterMs, expiryOffset] of [
  [40_000, 0],
  [50_000, 2],
] as const) {
  test(`a leader whose clock is ahead expects expiry by the coordinator's clock, at an age of ${laterMs} ms`, () =>
    CoordinatorScene.run(async (scene) => {
      scene.bucket.world.clock.shiftWallClock(1e12);
      const { parts } = await attempt(scene, { coordinatorTimeMs: NOW_MS + laterMs });
      const { partitions } = await readObject(scene.context.store, partSchema, parts[0]!.key);
      assert.partialDeepStrictEqual(partitions, [{ endOffset: 1, cleanup: { expiryOffset } }]);
    }));
}

const LARGE_BYTES = 8 * 1024 * 1024;
const TIERED = { tiered: true, remoteCopyLagMs: 0, remoteCopyLagBytes: 1 };

for (const [topic, samplingStep] of [
  ["__consumer_offsets", Step.SAMPLE_OFFSETS],
  ["__share_group_state", Step.SAMPLE_OFFSETS],
  ["payments", Step.SAMPLE_RECORDS],
  ["_schemas", Step.SAMPLE_SCHEMAS],
] as const) {
  test(`${topic} is sampled in step ${samplingStep}`, () =>
    CoordinatorScene.run(async (scene) => {
      const leader = new LeaderScene(scene, {}, topic);
      for (let step: number = Step.PREPARE; step < Step.UPLOAD; step++) {
        leader.append();
        await leader.runThrough(step);
      }
      assert.deepEqual(scene.bucket.keys(".pack"), []);
      const { endOffset, hasLoss, changes } = await leader.finish();
      assert.deepEqual([endOffset, hasLoss, changes], [samplingStep, false, []]);
    }));
}

test("a point has the records that an only replica has acknowledged before their flush", () =>
  CoordinatorScene.run(async (scene) => {
    const leader = new LeaderScene(scene);
    leader.append(10, false);
    leader.replica.flushAcknowledged = async () => {
      await sleep(scene.context.clock, 1_000);
      leader.log.advanceHighWatermark(1);
    };
    assert.equal((await leader.finish()).endOffset, 1);
  }));

test("a stopped attempt releases the commits, and takes no further sample", () =>
  CoordinatorScene.run(async (scene) => {
    const leader = new LeaderScene(scene);
    await leader.runThrough(Step.HOLD_COMMITS);
    assert.equal(leader.areCommitsHeld, true);
    leader.abort.abort();
    assert.equal(leader.areCommitsHeld, false);
    await assert.rejects(leader.runThrough(Step.SAMPLE_RECORDS), { code: "TASK_STOPPED" });
  }));

test("no attempt begins in the bucket of another cluster", () =>
  CoordinatorScene.run(async (scene) => {
    scene.bucket.isWritable = false;
    await assert.rejects(new LeaderScene(scene).runThrough(Step.PREPARE), {
      code: "BUCKET_CLAIMED",
    });
  }));

for (const [lossPoint, hasLoss] of [
  [1, true],
  [0, false],
] as const) {
  test(`point 1 ${hasLoss ? "notes" : "omits"} a refill that belongs to the point "${lossPoint}"`, () =>
    CoordinatorScene.run(async (scene) => {
      const leader = new LeaderScene(scene);
      leader.replica.claimLoss = (sequence) => sequence === lossPoint;
      assert.equal((await leader.finish()).hasLoss, hasLoss);
    }));
}

for (const config of [{ tiered: false }, { remoteLogCopyDisable: true }, { remoteCopyLagMs: 1 }]) {
  test(`a large log with ${JSON.stringify(config)} is copied before the cut, and is not rolled`, () =>
    CoordinatorScene.run(async (scene) => {
      const leader = new LeaderScene(scene, { ...TIERED, ...config });
      leader.append();
      leader.append(LARGE_BYTES, false);
      await leader.runThrough(Step.OPEN);
      assert.deepEqual([scene.bucket.keys(".pack").length, leader.log.segments.length], [1, 1]);
    }));
}

test("a large tiered log is rolled, and the point waits for its replicas and its tiering", () =>
  CoordinatorScene.run(async (scene) => {
    const { clock } = scene.context;
    const leader = new LeaderScene(scene, TIERED);
    leader.append(LARGE_BYTES, false);
    await leader.runThrough(Step.PREPARE);
    const startMs = clock.monotonicMs();
    clock.setTimer(200, () => leader.log.advanceHighWatermark(1));
    clock.setTimer(1500, () => leader.tierFirstRecord());
    await leader.runThrough(Step.OPEN);
    assert.ok(clock.monotonicMs() - startMs < 400, "the wait must end with the replication");
    assert.partialDeepStrictEqual(await leader.finish(), {
      problem: null,
      copyStartOffset: 1,
      endOffset: 1,
    });
    assert.ok(
      clock.monotonicMs() - startMs < PERIOD_MS / 2,
      "the wait for tiering must be limited",
    );
    assert.deepEqual(scene.bucket.keys(".pack"), []);
  }));

for (const [valueBytes, problem] of [
  [10, null],
  [LARGE_BYTES, "its list of tiered segments is not loaded"],
] as const) {
  test(`a tiered log of ${valueBytes} bytes ${problem === null ? "does without" : "needs"} its catalogue`, () =>
    CoordinatorScene.run(async (scene) => {
      const leader = new LeaderScene(scene, TIERED);
      leader.catalogue = undefined;
      leader.append(valueBytes);
      assert.deepEqual([(await leader.finish()).problem, leader.log.segments.length], [problem, 1]);
    }));
}

for (const problem of [null, "its leader has changed"]) {
  test(`a broker that is elected ${problem === null ? "before" : "after"} it reads the previous point ${problem === null ? "backs up" : "does not back up"} the partition`, () =>
    CoordinatorScene.run(async (scene) => {
      const leader = new LeaderScene(scene);
      scene.controller.heartbeat(1, { wantFence: true });
      if (problem !== null) await leader.runThrough(Step.PREPARE);
      scene.controller.heartbeat(1);
      Object.assign(leader.replica, { leaderEpoch: 2 });
      assert.equal((await leader.finish()).problem, problem);
    }));
}
