import { expiredSegments, type RetentionConfig } from "./retention.ts";
import type { LogSegments } from "./segments/log-segments.ts";
import type { LogPins } from "./tiered/log-pins.ts";
import type { LogTiering } from "./tiered/log-tiering.ts";
import type { TieredLog } from "./tiered/tiered-log.ts";
import type { Hold } from "../logging/background-work.ts";
import { FUTURE_TIMESTAMP, uncommittedHold } from "./log-holds.ts";

type RetainedLog = TieredLog & { readonly pins: LogPins; readonly tiering: LogTiering };

/** A smaller segment is not worth a read of its first timestamp. */
const ESTIMATED_BYTES_MIN = 256 * 1024;

export interface Overhang {
  readonly bytes: number;
  /** How much it will grow within the horizon, before the segment is deleted. */
  readonly growthBytes: number;
}

/** Decides which segments leave the disk: by `retention.*`, or in a tiered log by `local.retention.*`. */
export class LogRetention {
  readonly #log: RetainedLog;
  readonly #segments: LogSegments;
  #awaitedSnapshot: number | undefined;
  #canSaveStart = true;

  constructor(log: RetainedLog, segments: LogSegments) {
    this.#log = log;
    this.#segments = segments;
  }

  /**
   * Whether deleting segments leaves the log start where it is. With `remote.log.copy.disable` that holds until the leader has
   * expired the records that only the object store has.
   */
  get isLocal(): boolean {
    const { config, logStartOffset, localStartOffset } = this.#log;
    return config.tiered && (!config.remoteLogCopyDisable || logStartOffset < localStartOffset);
  }

  /** The number of segments to delete now, from the oldest on. */
  deletable(nowMs: number, segmentsMax: number, isDiskFull: boolean): number {
    const log = this.#log;
    this.#awaitedSnapshot = undefined;
    let count: number;
    if (!this.isLocal) count = this.#expired(log.config, nowMs, segmentsMax);
    else {
      // Recovery cannot rebuild epochs and producer state from records that have left the disk, so those are flushed first.
      const { highestOffset, retainedFrom } = log.tiering;
      const copiedTo = Math.min(highestOffset + 1, retainedFrom, log.safeRecoveryPoint);
      // If even the reserve has no space for the log start, only a deletion can make some.
      const savedStart =
        isDiskFull && !this.#canSaveStart ? Infinity : log.leaderEpochs.savedStartOffset;
      const upTo = Math.max(copiedTo, Math.min(log.logStartOffset, savedStart));
      const countMax = Math.min(segmentsMax, this.#segments.floorIndex(upTo));
      // Reads from the object store are better than refused writes.
      count = this.#expired(isDiskFull ? KEEP_NOTHING : this.#localConfig, nowMs, countMax);
      const savedCount = this.#segments.floorIndex(log.tiering.snapshotsSavedTo);
      if (count > savedCount) this.#awaitedSnapshot = this.#segments.at(count)!.baseOffset;
      count = this.#withConfirmedCopies(Math.min(count, savedCount));
    }
    return isDiskFull ? count : log.pins.deletable(count);
  }

  /**
   * On a full disk, moves the start of a tiered log past local segments that total retention does not keep. Otherwise they
   * would wait for their copy, and lowering the retention would free nothing while the object store is down.
   */
  expireUncopied(nowMs: number): void {
    const log = this.#log;
    if (!this.isLocal || log.logStartOffset < log.localStartOffset) return;
    const count = this.#expired(log.config, nowMs, this.#segments.length - 1);
    log.advanceLogStartOffset(this.#segments.at(count)!.baseOffset);
  }

  /** Brings to the disk what {@link deletable} waits for in a tiered log. */
  async prepare(): Promise<void> {
    const log = this.#log;
    const copiedTo = Math.min(log.tiering.highestOffset + 1, this.#segments.active.baseOffset);
    // The log directory handles a failure.
    if (!log.isOffline && log.safeRecoveryPoint < copiedTo)
      await log.flush({ complete: true }).catch(() => undefined);
    if (this.#segments.length > 1) this.#canSaveStart = await log.tiering.saveLogStart();
  }

  /** Saves the producer snapshots for which {@link deletable} has kept segments, if any. Resolves with whether those may go now. */
  saveAwaitedSnapshots(): Promise<boolean> | undefined {
    const offset = this.#awaitedSnapshot;
    this.#awaitedSnapshot = undefined;
    return offset === undefined ? undefined : this.#log.tiering.saveSnapshots(offset);
  }

  /** Whether only the active segment is left and is past local retention. It has to be closed before it can be copied. */
  isRollDue(nowMs: number): boolean {
    return (
      this.isLocal &&
      this.#segments.length === 1 &&
      this.#expired(this.#localConfig, nowMs, 1) === 1
    );
  }

  /** Why the oldest segment is still on the disk, if it is past retention. */
  hold(nowMs: number): Hold | undefined {
    const { logStartOffset, highWatermark, logEndOffset, tiering, pins } = this.#log;
    const config = this.#diskConfig;
    const ifCommitted = {
      nowMs,
      logStartOffset,
      highWatermark: logEndOffset,
      logEndOffset,
      segmentsMax: 1,
    };
    if (expiredSegments(this.#segments, { ...config, isLocal: true }, ifCommitted) === 0)
      return undefined;
    const nextOffset = this.#segments.at(1)?.baseOffset;
    if ((nextOffset ?? logEndOffset) > highWatermark) return uncommittedHold(highWatermark);
    const oldest = this.#segments.at(0)!;
    const progress = oldest.baseOffset;
    if (this.#expired(config, nowMs, 1) === 0) return { ...FUTURE_TIMESTAMP, progress };
    const copiedTo = Math.min(tiering.highestOffset + 1, tiering.retainedFrom);
    if (this.isLocal && nextOffset !== undefined && nextOffset > Math.max(copiedTo, logStartOffset))
      return { cause: "bucket", detail: "the oldest segment is not in the bucket", progress };
    if (pins.hasAny([oldest]))
      return { cause: "backup", detail: "the oldest segment is being copied", progress };
    return { cause: "backlog", detail: "an expired segment has not been deleted", progress };
  }

  /** Estimates the records that are past retention and wait for the rest of their segment, as if it was written evenly. */
  overhang(nowMs: number, horizonMs: number): Overhang | undefined {
    const { delete: deletes, retentionBytes, retentionMs } = this.#diskConfig;
    const oldest = this.#segments.at(0)!;
    if (!deletes || oldest.sizeBytes < ESTIMATED_BYTES_MIN) return undefined;
    const firstMs = oldest.firstTimestampMs();
    const bytesPerMs = oldest.sizeBytes / Math.max(1, oldest.largestTimestampMs() - firstMs);
    const bySize = retentionBytes < 0 ? 0 : this.#segments.sizeBytes - retentionBytes;
    const byAge = retentionMs < 0 ? 0 : bytesPerMs * (nowMs - retentionMs - firstMs);
    const bytes = Math.min(Math.max(bySize, byAge), oldest.sizeBytes);
    if (bytes <= 0) return undefined;
    const { segmentBytes, segmentMs } = this.#log.config;
    const finalBytes =
      this.#segments.length > 1 ? oldest.sizeBytes : Math.min(segmentBytes, bytesPerMs * segmentMs);
    return {
      bytes,
      growthBytes: Math.max(0, Math.min(finalBytes - bytes, bytesPerMs * horizonMs)),
    };
  }

  get #diskConfig(): RetentionConfig {
    return this.isLocal ? this.#localConfig : this.#log.config;
  }

  /** Reduces a number of segments to those that are below the log start, or whose copies still exist. */
  #withConfirmedCopies(count: number): number {
    const { logStartOffset, tiering } = this.#log;
    const offset = count > 0 ? this.#segments.at(count)!.baseOffset : 0;
    if (offset <= logStartOffset) return count;
    const confirmed = Math.max(logStartOffset, tiering.confirmedBelow(offset));
    return Math.min(count, Math.max(0, this.#segments.floorIndex(confirmed)));
  }

  /** Local retention also applies with an empty `cleanup.policy`. */
  get #localConfig(): RetentionConfig {
    const { config } = this.#log;
    if (config.remoteLogCopyDisable) return config;
    return {
      delete: true,
      isLocal: true,
      retentionMs: config.localRetentionMs,
      retentionBytes: config.localRetentionBytes,
    };
  }

  #expired(config: RetentionConfig, nowMs: number, segmentsMax: number): number {
    const { logStartOffset, highWatermark, logEndOffset } = this.#log;
    const state = { nowMs, logStartOffset, highWatermark, logEndOffset, segmentsMax };
    return expiredSegments(this.#segments, config, state);
  }
}

const KEEP_NOTHING: RetentionConfig = { delete: true, retentionMs: -1, retentionBytes: 0 };
