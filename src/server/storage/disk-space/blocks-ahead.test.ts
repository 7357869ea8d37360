import assert from "node:assert/strict";
import * as fs from "node:fs";
import { test, type TestContext } from "node:test";
import { DiskError } from "../../../common/platform/disk.ts";
import { nodeDisk } from "../../../common/platform/node/disk.ts";
import { promisesSettled } from "../../../common/platform/simulated/clock.ts";
import {
  batchOf,
  logConfig,
  NOW_MS,
  openManager,
  realFilesPlatform,
  temporaryFolder,
  TOPIC_ID,
} from "../storage.fixture.ts";
import { FREE_BYTES_MIN } from "./blocks-ahead.ts";

const MIB = 1024 * 1024;
const onLinux = { skip: process.platform !== "linux" && "only Linux allocates blocks ahead" };

/** A log on the real disk that has got 2.5 MB. Its timers without a delay fire. */
async function busyLog(
  t: TestContext,
  { freeBytes = FREE_BYTES_MIN, config = {}, flushes = false, isSyncing = false } = {},
) {
  const folder = temporaryFolder(t);
  const disk = { ...nodeDisk, space: () => ({ freeBytes, totalBytes: 2 * FREE_BYTES_MIN }) };
  const platform = { ...realFilesPlatform(), disk };
  platform.clock.setTimer = (ms, fire) => {
    if (ms === 0) queueMicrotask(fire);
    return { cancel: () => undefined };
  };
  const manager = openManager(t, folder, { platform });
  await manager.loadLogs(() => undefined);
  const place = { topic: "orders", partition: 0 };
  const log = manager.createLog(place, { topicId: TOPIC_ID, config: logConfig(config) });
  const other = nodeDisk.open(`${folder}/other`, "write");
  const syncing = isSyncing ? other.datasync() : undefined;
  for (let count = 0; count < 5; count++) {
    const batch = batchOf(5, { valueBytes: 100_000 });
    assert.equal(log.appendAsLeader(batch, 0, { origin: "client", nowMs: NOW_MS }).errorCode, 0);
    if (flushes) await log.flush();
  }
  await syncing;
  other.close();
  const { path } = log.segments[0]!.file;
  const hasBlocksAhead = () => {
    const { size, blocks } = fs.statSync(path);
    return blocks * 512 - size > MIB / 4;
  };
  return { folder, manager, log, path, hasBlocksAhead };
}

type Scene = Awaited<ReturnType<typeof busyLog>>;

const ENDS: Record<string, (scene: Scene, t: TestContext) => unknown> = {
  "a roll": ({ log }) => log.roll(),
  "a clean stop": ({ manager }) => manager.close(),
  "a crash": async ({ manager, folder }, t) => {
    await manager.close({ clean: false });
    await openManager(t, folder).loadLogs(() => logConfig());
  },
  "two checks of retention without a record": async ({ manager, hasBlocksAhead }) => {
    await manager.deleteOldSegments();
    assert.equal(hasBlocksAhead(), true);
    await manager.deleteOldSegments();
  },
  "a full disk": async ({ log }) => {
    log.directory.survives(new DiskError("full", "write", "another file"));
    await promisesSettled();
  },
};

for (const [name, end] of Object.entries(ENDS)) {
  test(`a busy log has blocks ahead, and gives them back after ${name}`, onLinux, async (t) => {
    const scene = await busyLog(t);
    const records = fs.readFileSync(scene.path);
    assert.equal(records.length, scene.log.segments[0]!.sizeBytes);
    assert.equal(scene.hasBlocksAhead(), true);
    await end(scene, t);
    assert.equal(scene.hasBlocksAhead(), false);
    assert.ok(fs.readFileSync(scene.path).equals(records));
  });
}

for (const [name, options] of Object.entries({
  "with little free space": { freeBytes: FREE_BYTES_MIN - 1 },
  "near the end of a segment": { config: { segmentBytes: 3 * MIB } },
  "during the sync of another file": { isSyncing: true },
  "if its flushes are small": { flushes: true },
})) {
  test(`a log takes no blocks ahead ${name}`, onLinux, async (t) => {
    assert.equal((await busyLog(t, options)).hasBlocksAhead(), false);
  });
}
