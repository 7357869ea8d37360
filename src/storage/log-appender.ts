import type { LogConfig } from "../config/log-config.ts";
import type { Timer } from "../platform/clock.ts";
import { DiskError } from "../platform/disk.ts";
import { yieldToEventLoop } from "../platform/waiting.ts";
import { ErrorCode } from "../protocol/error-code.ts";
import type { AllowedBatches } from "../records/batch-rules.ts";
import {
  accepted,
  AppendValidator,
  factsOf,
  refused,
  stampAll,
  type AppendOptions,
  type AppendResult,
  type CheckedBatch,
  type LargeBatch,
  type RefusedAppend,
} from "./append.ts";
import type { LogSpace } from "./disk-space/log-space.ts";
import type { CutSync } from "./flushing/cut-sync.ts";
import type { LogDirectory } from "./directories/log-directory.ts";
import type { LogEnvironment } from "./log-environment.ts";
import type { LogFlusher } from "./flushing/log-flusher.ts";
import type { WriteThrottle } from "./flushing/write-throttle.ts";
import type { LogParts } from "./log-parts.ts";
import type { LogQueries } from "./reading/log-queries.ts";
import type { LogSegment } from "./segments/log-segment.ts";
import { SEGMENT_OFFSETS_MAX, type AppendFacts } from "./segments/log-segment.ts";
import type { LogSegments } from "./segments/log-segments.ts";
import type { LeaderEpochCache } from "./leader-epoch-cache.ts";
import type { LogProducers } from "./producers/log-producers.ts";
import { HELD_BACK } from "./producers/unwritten-batches.ts";
import { failedAppend, guarded, offlineAppend } from "./log-failures.ts";
import type { LogChecks } from "./damage/log-checks.ts";
import type { LogDamage } from "./damage/log-damage.ts";
import { indicatesDamage } from "./storage-error.ts";

/** `flush.ms` from here on means never. */
const FLUSH_MS_MAX = Number.MAX_SAFE_INTEGER;

interface AppendedLog {
  readonly name: string;
  readonly directory: LogDirectory;
  readonly config: LogConfig;
  readonly checks: LogChecks;
  readonly damage: LogDamage;
  readonly space: LogSpace;
  readonly throttle: WriteThrottle;
  readonly isOffline: boolean;
  readonly isFlushDue: boolean;
  readonly logEndOffset: number;
  readonly unflushedBytes: number;
  roll(offset: number): void;
  flush(): Promise<void>;
}

/** The private parts of a log that appends need. */
interface AppendedParts extends Pick<LogParts, "segments" | "epochs" | "producers"> {
  readonly queries: LogQueries;
  readonly flusher: LogFlusher;
  readonly cutSync: CutSync;
  /** Called before the active segment is written to. */
  readonly onWrite: () => void;
  readonly setEnd: (offset: number) => void;
}

/** Checks batches and writes them at the end of a log. The methods of `Log` with the same names describe the details. */
export class LogAppender {
  readonly #environment: LogEnvironment;
  readonly #log: AppendedLog;
  readonly #parts: AppendedParts;
  readonly #segments: LogSegments;
  readonly #epochs: LeaderEpochCache;
  readonly #producers: LogProducers;
  #validator: AppendValidator;
  /** The first offset of the newest append, and its position in the active segment. */
  #lastAppendOffset = -1;
  #lastAppendPosition = 0;
  #flushTimer: Timer | undefined;

  constructor(environment: LogEnvironment, log: AppendedLog, parts: AppendedParts) {
    this.#environment = environment;
    this.#log = log;
    this.#parts = parts;
    this.#segments = parts.segments;
    this.#epochs = parts.epochs;
    this.#producers = parts.producers;
    this.#validator = new AppendValidator(log.config);
  }

  configChanged(): void {
    this.#validator = new AppendValidator(this.#log.config);
  }

  checkBatch(
    batches: Buffer,
    nowMs: number,
    allowed?: AllowedBatches,
  ): CheckedBatch | RefusedAppend | LargeBatch {
    return this.#validator.check(batches, nowMs, false, allowed);
  }

  checkLargeBatch(
    batches: Buffer,
    nowMs: number,
    large: LargeBatch,
  ): Promise<CheckedBatch | RefusedAppend> {
    const { clock } = this.#environment;
    const pause = async (): Promise<void> => {
      await yieldToEventLoop(clock);
      if (this.#log.isOffline) throw new Error("the log went offline while a batch was checked");
    };
    return this.#validator.checkLarge(batches, nowMs, large, pause).catch((error: unknown) => {
      if (!this.#log.isOffline) throw error;
      return offlineAppend(this.#log);
    });
  }

  appendAsLeader(batches: Buffer, leaderEpoch: number, options: AppendOptions): AppendResult {
    if (this.#log.isOffline) return offlineAppend(this.#log);
    if (this.#log.damage.isEndLost) return lostEnd(this.#log);
    const prepared = this.#validator.prepare(batches, options);
    if (!Buffer.isBuffer(prepared)) return prepared;
    const answer = this.#producers.check(prepared, options.origin);
    const unwritten = options.origin === "client" ? this.#producers.unwritten : undefined;
    const { clock } = this.#environment;
    if (unwritten?.holdsBack(prepared, answer, this.#log.directory, clock) === true)
      return HELD_BACK;
    if (answer !== undefined) return answer;
    const firstOffset = this.#log.logEndOffset;
    const facts = stampAll(prepared, firstOffset, leaderEpoch);
    const refusal = this.#write(prepared, facts, options.nowMs);
    unwritten?.note(prepared, refusal, clock);
    if (refusal !== undefined) return refusal;
    if (this.#epochs.latestEpoch !== leaderEpoch) {
      this.#guard(undefined, () => this.#epochs.assign(leaderEpoch, firstOffset));
    }
    const isAppendTime =
      options.origin !== "raft" && this.#log.config.messageTimestampType === "LogAppendTime";
    return accepted(facts, isAppendTime ? options.nowMs : -1, this.#afterAppend(facts));
  }

  appendAsFollower(batches: Buffer, nowMs: number): AppendResult {
    if (this.#log.isOffline) return offlineAppend(this.#log);
    const facts = this.#guard(undefined, () => factsOf(batches));
    if (facts === undefined || facts.firstOffset < this.#log.logEndOffset) {
      return refused(
        facts === undefined ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.OFFSET_OUT_OF_RANGE,
        `fetched batches do not continue the log at ${this.#log.logEndOffset}`,
      );
    }
    const refusal = this.#write(batches, facts, nowMs);
    if (refusal !== undefined) return refusal;
    this.#guard(undefined, () => this.#epochs.assignAll(batches));
    return accepted(facts, -1, this.#afterAppend(facts));
  }

  /** The size of the newest append if it began at `offset`, which spares a waiting fetch the search. */
  lastAppendBytes(offset: number): number | undefined {
    if (offset !== this.#lastAppendOffset) return undefined;
    return this.#segments.active.sizeBytes - this.#lastAppendPosition;
  }

  /** The log was truncated. */
  forgetLastAppend(): void {
    this.#lastAppendOffset = -1;
  }

  cancelFlushTimer(): void {
    this.#flushTimer?.cancel();
    this.#flushTimer = undefined;
  }

  #write(batches: Buffer, facts: AppendFacts, nowMs: number): RefusedAppend | undefined {
    const reserveRest = this.#log.space.borrow();
    const refusal = this.#writeBatches(batches, facts, nowMs);
    reserveRest?.();
    return refusal;
  }

  /** Writes whole batches with their final offsets, and updates indexes and producer state. */
  #writeBatches(batches: Buffer, facts: AppendFacts, nowMs: number): RefusedAppend | undefined {
    if (facts.sizeBytes > this.#log.config.segmentBytes) {
      return refused(
        ErrorCode.RECORD_LIST_TOO_LARGE,
        `${facts.sizeBytes} bytes exceed segment.bytes of ${this.#log.config.segmentBytes}`,
      );
    }
    const refusal = this.#prepare(facts, nowMs);
    if (refusal !== undefined) return refusal;
    this.#parts.onWrite();
    const segment = this.#segments.active;
    const position = segment.sizeBytes;
    try {
      this.#log.throttle.write(segment, batches);
    } catch (error) {
      this.#cutBack(segment);
      return failedAppend(this.#log, error);
    }
    try {
      segment.appended(batches);
      this.#producers.appended(batches, segment);
    } catch (error) {
      // The records are written, but their indexes or producers are not.
      if (error instanceof DiskError) this.#log.directory.fail(error);
      return failedAppend(this.#log, error);
    }
    this.#lastAppendOffset = facts.firstOffset;
    this.#lastAppendPosition = position;
    this.#parts.queries.appended(segment, position, batches);
    this.#parts.setEnd(facts.lastOffset + 1);
    return undefined;
  }

  #prepare(facts: AppendFacts, nowMs: number): RefusedAppend | undefined {
    const log = this.#log;
    try {
      try {
        this.#prepareSegment(facts, nowMs);
      } catch (error) {
        if (!indicatesDamage(error)) throw error;
        log.checks.retrying(() => this.#prepareSegment(facts, nowMs));
      }
    } catch (error) {
      return failedAppend(log, error);
    }
    return log.damage.isEndLost ? lostEnd(log) : undefined;
  }

  #prepareSegment(facts: AppendFacts, nowMs: number): void {
    const log = this.#log;
    this.#parts.cutSync.finishNow();
    if (this.#segments.active.shouldRoll(facts, nowMs)) {
      log.checks.checkFiles([this.#segments.first, this.#segments.active]);
      // Recovery takes a gap between unsynced segments for lost records, so a gap of compaction goes into the new segment.
      const fits = facts.lastOffset - log.logEndOffset <= SEGMENT_OFFSETS_MAX;
      if (!log.damage.isEndLost) log.roll(fits ? log.logEndOffset : facts.firstOffset);
    }
    this.#segments.active.prepareAppend();
  }

  /** Begins the flush that the settings ask for before the append is acknowledged. */
  #afterAppend(facts: AppendFacts): Promise<void> | undefined {
    this.#parts.flusher.appended(facts.sizeBytes);
    this.#environment.onUnflushed(this.#log, facts.sizeBytes);
    if (this.#log.isFlushDue) return this.#log.flush();
    if (this.#flushTimer === undefined && this.#log.config.flushMs < FLUSH_MS_MAX) {
      this.#flushTimer = this.#environment.clock.setTimer(this.#log.config.flushMs, () => {
        this.#flushTimer = undefined;
        this.#parts.flusher.flushInBackground();
      });
    }
    return undefined;
  }

  /** Cuts the bytes that a failed write may have left. If that fails too, the next append does it. */
  #cutBack(segment: LogSegment): void {
    try {
      segment.cutToSize();
    } catch (error) {
      this.#log.directory.survives(error);
    }
  }

  #guard<T>(otherwise: T, run: () => T): T {
    return guarded(this.#log, this.#environment.logger, otherwise, run);
  }
}

function lostEnd({ name }: AppendedLog): RefusedAppend {
  return refused(
    ErrorCode.KAFKA_STORAGE_ERROR,
    `${name} is damaged, and has lost its last records`,
  );
}
