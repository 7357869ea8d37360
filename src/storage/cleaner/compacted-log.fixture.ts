import assert from "node:assert/strict";
import type { LogConfig } from "../../config/log-config.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { buildBatch, type BatchOptions } from "../../records/build.ts";
import { anyBatchesIn } from "../../records/legacy.ts";
import { SimWorld, type SimHost } from "../../simulator/sim-platform.ts";
import { silentLogger } from "../../telemetry/logger.ts";
import { LogManager } from "../log-manager.ts";
import type { Log } from "../log.ts";
import { logConfig, settings, TOPIC_ID } from "../storage.fixture.ts";

const topicPartition = { topic: "accounts", partition: 0 };

/** A compacted log on a simulated disk. */
export class CompactedLog {
  readonly world: SimWorld;
  readonly host: SimHost;
  readonly config: LogConfig;
  manager!: LogManager;
  log!: Log;

  constructor(changes: Partial<LogConfig> = {}, world = new SimWorld({ seed: 1 })) {
    this.world = world;
    this.host = world.host("a");
    this.config = logConfig({
      compact: true,
      delete: false,
      segmentBytes: 2000,
      indexIntervalBytes: 300,
      minCleanableDirtyRatio: 0,
      fileDeleteDelayMs: 1000,
      ...changes,
    });
  }

  async open(): Promise<void> {
    this.manager = LogManager.open({
      platform: this.host.start().platform,
      logger: silentLogger,
      // The tests start the cleaner themselves.
      settings: settings("/data", { cleaner: { ...settings("/data").cleaner, enable: false } }),
      nodeId: 1,
      format: { clusterId: "c" },
      poisonReleasedMemory: true,
    });
    await this.world.clock.wait(this.manager.loadLogs(() => this.config));
    this.log =
      this.manager.logOf(topicPartition) ??
      this.manager.createLog(topicPartition, { topicId: TOPIC_ID, config: this.config });
    this.log.assignLeaderEpoch(this.log.leaderEpochs.latestEpoch ?? 0);
    this.log.advanceHighWatermark(this.log.logEndOffset);
  }

  /** Appends records; a value of `null` is a tombstone. Returns the first offset. */
  append(
    records: readonly (readonly [string, string | null])[],
    options: BatchOptions = {},
  ): number {
    const timestamp = this.world.clock.nowMs();
    const batch = buildBatch(
      records.map(([key, value]) => ({
        timestamp,
        key: Buffer.from(key),
        value: value === null ? null : Buffer.from(value),
      })),
      options,
    );
    return this.appendBatch(batch);
  }

  appendBatch(batch: Buffer, origin: "client" | "coordinator" = "client"): number {
    const nowMs = this.world.clock.nowMs();
    const result = this.log.appendAsLeader(batch, 0, { origin, nowMs });
    assert.ok(result.errorCode === ErrorCode.NONE, JSON.stringify(result));
    this.log.advanceHighWatermark(this.log.logEndOffset);
    return result.firstOffset;
  }

  async compact(): Promise<void> {
    this.log.roll();
    await this.world.clock.wait(this.log.flush());
    await this.world.clock.wait(this.manager.compactLogs());
  }

  /** All records of the log. Checks that each batch is found by its offsets. */
  records(): [offset: number, key: string, value: string | null][] {
    const found: [number, string, string | null][] = [];
    const { log } = this;
    for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
      const result = log.read(offset, {
        maxBytes: 1,
        upToOffset: log.logEndOffset,
        minOneBatch: true,
      });
      assert.equal(result.errorCode, ErrorCode.NONE);
      if (result.sizeBytes === 0) break;
      for (const batch of anyBatchesIn(Buffer.concat(result.chunks))) {
        assert.ok(batch.verifyChecksum());
        if ("isControl" in batch && batch.isControl) continue;
        for (const { offset: at, key, value } of batch.records()) {
          found.push([at, String(key), value === null ? null : String(value)]);
        }
      }
      result.release?.();
      assert.ok(result.nextOffset > offset);
      offset = result.nextOffset;
    }
    return found;
  }
}
