import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { TestContext } from "node:test";
import type { LogConfig } from "../config/log-config.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { nodeDisk } from "../../common/platform/node/disk.ts";
import { nodeRandom } from "../../common/platform/node/random.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import { buildBatch, buildControlBatch, type BatchOptions } from "../../common/records/build.ts";
import { promisesSettled } from "../../common/platform/simulated/clock.ts";
import { SimWorld } from "../../common/platform/simulated/platform.ts";
import { silentLogger, type Logger } from "../../common/logging/logger.ts";
import { LogManager, type LogManagerOptions } from "./log-manager.ts";
import type { TimestampLookup } from "./reading/log-timestamps.ts";
import type { StorageSettings } from "./storage-settings.ts";
import { makeDurableDirectory } from "./directories/log-directory.ts";
import { writeInventoryId } from "./inventory/inventory-id.ts";

export const TOPIC_ID = "HE14e3UeSH6ELAgpE2hYkQ";
/** The time of the records that tests write. */
export const NOW_MS = 1_700_000_000_000;

/**
 * Real files, and a clock that stands still. Its timers never fire, so a test runs periodic tasks itself. Deferred
 * work runs in the next turn of the event loop.
 */
export function realFilesPlatform(nowMs = NOW_MS): Platform {
  return {
    disk: nodeDisk,
    random: nodeRandom,
    network: new SimWorld({ seed: 1 }).host("storage").start().platform.network,
    clock: {
      nowMs: () => nowMs,
      monotonicMs: () => 0,
      setTimer: () => ({ cancel: () => undefined }),
      defer: (fire) => void promisesSettled().then(fire),
    },
  };
}

/** A topic's configuration with Kafka's defaults, small indexes, and what the test wants. */
export function logConfig(changes: Partial<LogConfig> = {}): LogConfig {
  return {
    segmentBytes: 1024 * 1024 * 1024,
    segmentMs: 604_800_000,
    segmentJitterMs: 0,
    segmentIndexBytes: 64 * 1024,
    indexIntervalBytes: 4096,
    retentionMs: 604_800_000,
    retentionBytes: -1,
    flushMessages: Number.MAX_SAFE_INTEGER,
    flushMs: Number.MAX_SAFE_INTEGER,
    flushesOnlyReplica: false,
    keepsOldRecords: false,
    fileDeleteDelayMs: 60_000,
    maxMessageBytes: 1_048_588,
    maxDecompressedMessageBytes: 64 * 1024 * 1024,
    messageTimestampType: "CreateTime",
    messageTimestampBeforeMaxMs: Infinity,
    messageTimestampAfterMaxMs: Infinity,
    compressionType: "producer",
    compressionGzipLevel: -1,
    compressionLz4Level: 9,
    compressionZstdLevel: 3,
    compact: false,
    delete: true,
    preallocate: false,
    minInsyncReplicas: 1,
    uncleanLeaderElectionEnable: false,
    leaderThrottledReplicas: [],
    followerThrottledReplicas: [],
    minCompactionLagMs: 0,
    maxCompactionLagMs: Infinity,
    deleteRetentionMs: 86_400_000,
    minCleanableDirtyRatio: 0.5,
    tiered: false,
    remoteLogCopyDisable: false,
    remoteLogDeleteOnDisable: false,
    localRetentionMs: 604_800_000,
    localRetentionBytes: -1,
    remoteCopyLagMs: 0,
    remoteCopyLagBytes: -1,
    ...changes,
  };
}

export function settings(logDir: string, changes: Partial<StorageSettings> = {}): StorageSettings {
  return {
    logDirs: [logDir],
    metadataLogDir: logDir,
    initialTaskDelayMs: 30_000,
    retentionCheckIntervalMs: 300_000,
    recoveryPointCheckpointIntervalMs: 60_000,
    logStartCheckpointIntervalMs: 60_000,
    highWatermarkCheckpointIntervalMs: 5_000,
    folderDeleteDelayMs: 60_000,
    producerIdExpirationMs: 86_400_000,
    producerIdExpirationCheckIntervalMs: 600_000,
    cleaner: {
      enable: true,
      threads: 1,
      backoffMs: 15_000,
      dedupeBufferBytes: 1024 * 1024,
      loadFactor: 0.9,
      bytesPerSecondMax: Infinity,
    },
    ...changes,
  };
}

/** A folder that is deleted after the test. */
export function temporaryFolder(context: TestContext): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "moldau-storage-"));
  // The inner hook runs after all others, which close the files. Windows may not delete a folder with open files.
  context.after(() => context.after(() => fs.rmSync(folder, { recursive: true, force: true })));
  return folder;
}

/** A log manager for a folder, which is formatted if it is empty. It is closed after the test. */
export function openManager(
  context: TestContext,
  logDir: string,
  changes: Partial<LogManagerOptions> & { readonly platform?: Platform } = {},
): LogManager {
  const manager = LogManager.open({
    platform: realFilesPlatform(),
    logger: silentLogger,
    settings: settings(logDir),
    nodeId: 1,
    format: { clusterId: "kqRcYTpmTYqc3Vb-Q2Zt0A" },
    poisonReleasedMemory: true,
    ...changes,
  });
  context.after(() => manager.close({ clean: false }));
  return manager;
}

/** Opens a manager whose inventory counts at the next start, as on a node with a metadata log. */
export function openWithInventory(options: LogManagerOptions): LogManager {
  const manager = LogManager.open(options);
  makeDurableDirectory(manager.disk, manager.metadataFolder);
  writeInventoryId(manager.disk, manager.metadataFolder, manager.inventoryId);
  manager.disk.syncDirectory(manager.metadataFolder);
  return manager;
}

/** For tests with crashes but without damage: a report of damage fails the test. */
export const noAlarmLogger: Logger = { ...silentLogger, warn: refuseAlarm, error: refuseAlarm };

function refuseAlarm(line: string): void {
  assert.doesNotMatch(line, /damaged/, "a crash must not look like damage");
}

/** The result of a search by time that must not fail. */
export function foundBy(lookup: TimestampLookup): TimestampLookup["found"] {
  assert.equal(lookup.errorCode, ErrorCode.NONE);
  return lookup.found;
}

/** A batch of `count` records, as a producer sends it. */
export function batchOf(
  count: number,
  options: BatchOptions & { readonly valueBytes?: number; readonly timestamp?: number } = {},
): Buffer {
  const { valueBytes = 10, timestamp = NOW_MS, ...rest } = options;
  const records = Array.from({ length: count }, (_, index) => ({
    timestamp: timestamp + index,
    key: Buffer.from(`key-${index}`),
    value: Buffer.alloc(valueBytes, index),
  }));
  return buildBatch(records, rest);
}

/** The marker that ends a transaction of producer 7. */
export function marker(type: "abort" | "commit", epoch: number, coordinatorEpoch = 0): Buffer {
  const key = Buffer.from([0, 0, 0, type === "abort" ? 0 : 1]);
  const value = Buffer.alloc(6);
  value.writeInt32BE(coordinatorEpoch, 2);
  return buildControlBatch(
    { timestamp: NOW_MS, key, value },
    { producerId: 7, producerEpoch: epoch, isTransactional: true },
  );
}
