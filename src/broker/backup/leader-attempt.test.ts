import assert from "node:assert/strict";
import { test } from "node:test";
import { LeaderCopies } from "../../backup/copying/leader-copies.ts";
import { readObject } from "../../backup/format/framing.ts";
import { partSchema } from "../../backup/format/schemas.ts";
import { silentLogger } from "../../logging/logger.ts";
import { LogManager } from "../../storage/log-manager.ts";
import { batchOf, logConfig, NOW_MS, settings } from "../../storage/storage.fixture.ts";
import type { BackupContext } from "./backup-context.ts";
import { CoordinatorScene } from "./coordinator-scene.fixture.ts";
import { LeaderAttempt } from "./leader-attempt.ts";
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
  const replica = { topicId, log, isLeader: true, leaderEpoch: 0 };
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
  [{ replica: { log: {} } }, /another directory/],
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
