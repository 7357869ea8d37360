import type { TopicPartition } from "../../common/core/topic-partition.ts";
import type { Uuid } from "../../common/core/uuid.ts";
import type { LogConfig } from "../config/log-config.ts";
import { DiskError } from "../../common/platform/disk.ts";
import { yieldToEventLoop } from "../../common/platform/waiting.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import type { AllowedBatches } from "../../common/records/batch-rules.ts";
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
import { basisAt } from "./cleaner/compaction-basis.ts";
import type { LogSpace } from "./disk-space/log-space.ts";
import { LogTruncation } from "./log-truncation.ts";
import { CLEANED_SUFFIX, SWAP_SUFFIX } from "./file-names.ts";
import type { LogDirectory } from "./directories/log-directory.ts";
import { SavedStart } from "./directories/saved-start.ts";
import type { LogEnvironment } from "./log-environment.ts";
import type { WriteThrottle } from "./flushing/write-throttle.ts";
import type { LogParts } from "./log-parts.ts";
import { LogQueries } from "./reading/log-queries.ts";
import type { CachedReadOptions, ReadOptions, ReadResult } from "./reading/log-reader.ts";
import { SEGMENT_OFFSETS_MAX, type AppendFacts, type LogSegment } from "./segments/log-segment.ts";
import type { EpochEndOffset, LeaderEpochCache, LeaderEpochEntry } from "./leader-epoch-cache.ts";
import { findMaxTimestamp, findTimestamp, type TimestampLookup } from "./reading/log-timestamps.ts";
import { failedAppend, offlineAppend } from "./log-failures.ts";
import { LogRetention } from "./log-retention.ts";
import { endsImport } from "./retention.ts";
import { LogPins } from "./tiered/log-pins.ts";
import { LogTiering } from "./tiered/log-tiering.ts";
import { indicatesDamage } from "./storage-error.ts";
import type { ActiveProducer, ProducerState } from "./producers/producer-state.ts";
import type { AbortedTransaction } from "./indexes/transaction-index.ts";
import { LogChecks } from "./damage/log-checks.ts";
import { LogDamage } from "./damage/log-damage.ts";
import { LogListing } from "./inventory/log-listing.ts";
import { allocateAhead } from "./disk-space/blocks-ahead.ts";
import { LocalLog } from "./local-log.ts";
import { HELD_BACK } from "./producers/unwritten-batches.ts";

/**
 * The records of one partition on this node. Appends are synchronous; flushes and fetches of old
 * records are not. Once {@link isOffline}, every operation returns KAFKA_STORAGE_ERROR or does nothing.
 */
export class Log implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  /** The name of its folder, such as `orders-0`. Checkpoints use it as the key. */
  readonly name: string;
  readonly topicId: Uuid | undefined;
  readonly directory: LogDirectory;
  readonly folder: string;
  /** The throttle of the log's directory. Writers of many bytes ask it how long to wait. */
  readonly throttle: WriteThrottle;
  readonly truncation: LogTruncation;
  readonly retention: LogRetention;
  readonly tiering: Omit<LogTiering, "truncated" | "startedAt">;
  readonly pins: Omit<LogPins, "truncated" | "revokeBelow" | "deletable">;
  readonly space: Omit<LogSpace, "borrow">;
  readonly damage: LogDamage;
  readonly checks: LogChecks;
  readonly listing: Omit<LogListing, "dropStart" | "dropEnd">;
  readonly savedStart: SavedStart;
  /** The recorder that notes each rise of the high watermark for the backup. */
  watermarks: { note(): void } | undefined;
  /** Whether all replicas of the partition are in sync, and so have the records below the high watermark. */
  areReplicasInSync = true;
  readonly #local: LocalLog;
  readonly #queries: LogQueries;
  #validator: AppendValidator;

  constructor(environment: LogEnvironment, parts: LogParts) {
    // Each part gets only parts that were made before it, and none gets this object.
    const local = (this.#local = new LocalLog(environment, parts));
    const listing = (this.listing = new LogListing(local));
    const damage = (this.damage = new LogDamage(local, listing, parts.marker));
    const checks = (this.checks = new LogChecks(local, listing, damage));
    const queries = (this.#queries = new LogQueries(local, damage, checks));
    const pins = (this.pins = new LogPins(local, damage, checks, queries));
    const tiering = (this.tiering = new LogTiering(local, listing, pins));
    this.retention = new LogRetention(local, listing, damage, pins, tiering);
    this.truncation = new LogTruncation(local, { listing, damage, checks, queries, pins, tiering });
    this.savedStart = new SavedStart(local, listing);
    this.topic = local.topic;
    this.partition = local.partition;
    this.name = local.name;
    this.topicId = local.topicId;
    this.directory = local.directory;
    this.folder = local.folder;
    this.space = local.space;
    this.throttle = environment.throttleOf(parts.directory);
    this.#validator = new AppendValidator(parts.config);
    if (parts.unflushedBytes > 0) environment.onUnflushed(this, parts.unflushedBytes);
  }

  /** Called when its offsets or settings change, or it is closed. The change may be under way, so the listener only takes note. */
  set onChange(listener: () => void) {
    this.#local.onChange = listener;
  }

  /** Called when a segment is closed. An append may be under way, so the listener only takes note. */
  get onRoll(): (() => void) | undefined {
    return this.#local.onRoll;
  }

  set onRoll(listener: (() => void) | undefined) {
    this.#local.onRoll = listener;
  }

  /** The directory is offline, or the log was closed or deleted. */
  get isOffline(): boolean {
    return this.#local.isOffline;
  }

  get config(): LogConfig {
    return this.#local.config;
  }

  /** Takes effect with the next append. */
  set config(config: LogConfig) {
    const wasTiered = this.config.tiered;
    this.#local.config = config;
    if (config.tiered !== wasTiered) {
      this.tiering.switched();
      // Without tiering the log has only its local records (KIP-950).
      if (!config.tiered) this.advanceLogStartOffset(this.localStartOffset);
    }
    this.#validator = new AppendValidator(config);
    this.#local.onChange?.();
  }

  /** The first offset that can be read, from the disk or from an object store. */
  get logStartOffset(): number {
    return this.#local.logStartOffset;
  }

  /** The first offset that can be read from the disk. It differs from the log start only in a tiered log. */
  get localStartOffset(): number {
    return this.#local.localStartOffset;
  }

  /** The offset that the next record gets. */
  get logEndOffset(): number {
    return this.#local.logEndOffset;
  }

  /** Offset after the last record that every in-sync replica has. The partition sets it. */
  get highWatermark(): number {
    return this.#local.highWatermark;
  }

  /** The first offset that read_committed consumers do not see. It is at most the high watermark. */
  get lastStableOffset(): number {
    return this.#local.lastStableOffset;
  }

  /** The first offset that may not be on the disk. */
  get recoveryPoint(): number {
    return this.#local.flusher.recoveryPoint;
  }

  /** The recovery point for the checkpoint, from which recovery can begin after a crash. */
  get safeRecoveryPoint(): number {
    return this.#local.safeRecoveryPoint;
  }

  /** Bytes of all segments. */
  get sizeBytes(): number {
    return this.#local.segments.sizeBytes;
  }

  /** Whether `flush.messages` asks for a flush. */
  get isFlushDue(): boolean {
    return this.logEndOffset - this.#local.flusher.requestedTo >= this.config.flushMessages;
  }

  /** Bytes that were appended since the last sync began. */
  get unflushedBytes(): number {
    return this.#local.flusher.unflushedBytes;
  }

  get segments(): readonly LogSegment[] {
    return this.#local.segments.all;
  }

  get producerSnapshotOffsets(): readonly number[] {
    return this.#local.producers.snapshots.offsets;
  }

  get leaderEpochs(): LeaderEpochCache {
    return this.#local.epochs;
  }

  /** Raises the high watermark. It never moves back, nor beyond the log end. */
  advanceHighWatermark(offset: number): void {
    if (offset <= this.highWatermark) return;
    this.#local.advanceHighWatermark(offset);
    this.watermarks?.note();
    this.#local.onChange?.();
  }

  /** Begins a leader epoch at the log end, before its first append. */
  assignLeaderEpoch(epoch: number): void {
    this.truncation.abortStart();
    this.#local.guard(undefined, () => this.#local.epochs.assign(epoch, this.logEndOffset));
    const { endOffset } = this.listing.basis;
    // A damaged leader must not make its followers give up their records.
    if (endOffset <= this.logEndOffset || this.damage.isDamaged) return;
    this.#local.environment.logger.warn(
      `${this.name} leads with an unfinished copy of a compacted log: the offsets ${this.logEndOffset} to ${endOffset - 1} ` +
        "are lost, and their keys may also lack earlier values",
    );
    this.listing.setBasis(basisAt(this, this.logEndOffset, epoch));
    this.#local.guard(undefined, () => this.listing.saveNow());
  }

  /**
   * Checks a client's batch, for {@link AppendOptions.checked}. A batch that takes long gives a
   * {@link LargeBatch}, for {@link checkLargeBatch}.
   */
  checkBatch(
    batches: Buffer,
    nowMs: number,
    allowed?: AllowedBatches,
  ): CheckedBatch | RefusedAppend | LargeBatch {
    return this.#validator.check(batches, nowMs, false, allowed);
  }

  /** Checks a batch in steps, between which other events are handled. It must not change meanwhile. */
  checkLargeBatch(
    batches: Buffer,
    nowMs: number,
    large: LargeBatch,
  ): Promise<CheckedBatch | RefusedAppend> {
    const { clock } = this.#local.environment;
    const pause = async (): Promise<void> => {
      await yieldToEventLoop(clock);
      if (this.isOffline) throw new Error("the log went offline while a batch was checked");
    };
    return this.#validator.checkLarge(batches, nowMs, large, pause).catch((error: unknown) => {
      if (!this.isOffline) throw error;
      return offlineAppend(this);
    });
  }

  /**
   * Appends batches as the leader of `leaderEpoch`. It writes offset and epoch into the given
   * bytes, which the caller may reuse afterwards. A batch that a producer repeats gets the answer
   * of the first one.
   */
  appendAsLeader(batches: Buffer, leaderEpoch: number, options: AppendOptions): AppendResult {
    if (this.isOffline) return offlineAppend(this);
    if (this.damage.isEndLost) return lostEnd(this);
    const prepared = this.#validator.prepare(batches, options);
    if (!Buffer.isBuffer(prepared)) return prepared;
    const answer = this.#local.producers.check(prepared, options.origin);
    const unwritten = options.origin === "client" ? this.#local.producers.unwritten : undefined;
    const { clock } = this.#local.environment;
    if (unwritten?.holdsBack(prepared, answer, this.directory, clock) === true) return HELD_BACK;
    if (answer !== undefined) return answer;
    const firstOffset = this.logEndOffset;
    const facts = stampAll(prepared, firstOffset, leaderEpoch);
    facts.isNew = true;
    const refusal = this.#write(prepared, facts, options.nowMs);
    unwritten?.note(prepared, refusal, clock);
    if (refusal !== undefined) return refusal;
    if (this.#local.epochs.latestEpoch !== leaderEpoch) {
      this.#local.guard(undefined, () => this.#local.epochs.assign(leaderEpoch, firstOffset));
    }
    const isAppendTime =
      options.origin !== "raft" && this.config.messageTimestampType === "LogAppendTime";
    return accepted(facts, isAppendTime ? options.nowMs : -1, this.#afterAppend(facts));
  }

  /**
   * Appends batches with the offsets of the leader. They must begin at the log end or, after a gap,
   * above it. The caller has verified their checksums.
   */
  appendAsFollower(batches: Buffer, nowMs: number): AppendResult {
    if (this.isOffline) return offlineAppend(this);
    const facts = this.#local.guard(undefined, () => factsOf(batches));
    if (facts === undefined || facts.firstOffset < this.logEndOffset) {
      return refused(
        facts === undefined ? ErrorCode.CORRUPT_MESSAGE : ErrorCode.OFFSET_OUT_OF_RANGE,
        `fetched batches do not continue the log at ${this.logEndOffset}`,
      );
    }
    const refusal = this.#write(batches, facts, nowMs);
    if (refusal !== undefined) return refusal;
    this.#local.guard(undefined, () => this.#local.epochs.assignAll(batches));
    return accepted(facts, -1, this.#afterAppend(facts));
  }

  /** Reads whole batches from the one with `fromOffset` on. It blocks the event loop; see {@link fetch}. */
  read(fromOffset: number, options: ReadOptions): ReadResult {
    return this.#queries.read(fromOffset, options);
  }

  /** Like {@link read}, but gives a promise instead of waiting for the disk. The result is that of the log when it resolves. */
  fetch(fromOffset: number, options: ReadOptions): ReadResult | Promise<ReadResult> {
    return this.#queries.fetch(fromOffset, options);
  }

  /**
   * All records up to `upToOffset`, from the tail cache. With `withAborted`, none of them is aborted. Returns `undefined` if the
   * caller has to use {@link fetch}.
   */
  readCached(fromOffset: number, options: CachedReadOptions): ReadResult | undefined {
    return this.#queries.readCached(fromOffset, options);
  }

  /** Whether the records from `offset` on are taken to be in the page cache. */
  isRecent(offset: number): boolean {
    return this.#queries.isRecent(offset);
  }

  /** Reads old records on other threads, `last` included, so that a blocking read finds them in the page cache. */
  loadIntoPageCache(offsets: Record<"first" | "last", number>): Promise<void> {
    return this.#queries.loadIntoPageCache(offsets);
  }

  /** Bytes of the batches between two offsets, for fetches that wait for a number of bytes. For old records it may be more. */
  bytesBetween(fromOffset: number, toOffset: number): number {
    return this.#queries.bytesBetween(fromOffset, toOffset);
  }

  /**
   * The aborted transactions with records in `[fromOffset, upToOffset)`. `undefined` when they
   * cannot be read, because a consumer must not take their records for committed ones.
   */
  abortedTransactions(
    fromOffset: number,
    upToOffset: number,
  ): Promise<AbortedTransaction[] | undefined> {
    return this.#queries.abortedTransactions(fromOffset, upToOffset);
  }

  /** The first record with this timestamp or a later one. */
  offsetForTimestamp(timestamp: number): TimestampLookup | Promise<TimestampLookup> {
    return this.#queries.lookUp((options) =>
      findTimestamp(options, timestamp, this.logStartOffset),
    );
  }

  /** The first record with the greatest timestamp. */
  maxTimestamp(): TimestampLookup | Promise<TimestampLookup> {
    return this.#queries.lookUp(findMaxTimestamp);
  }

  /** The leader epoch of an offset, or `undefined`. */
  epochOf(offset: number): number | undefined {
    return this.#local.epochs.epochOf(offset);
  }

  /**
   * The end of the greatest epoch up to `epoch` (OffsetForLeaderEpoch), or `undefined` if `epoch`
   * is above the newest one.
   */
  endOffsetForEpoch(epoch: number): EpochEndOffset | undefined {
    return this.#local.epochs.endOffsetFor(epoch, this.logEndOffset);
  }

  /** To read only. */
  get producerState(): ProducerState {
    return this.#local.producers.state;
  }

  activeProducers(): ActiveProducer[] {
    return this.#local.producers.state.activeProducers();
  }

  /** Drops everything from the batch with `offset` on. It blocks the event loop; see {@link truncation}. */
  truncateTo(offset: number): void {
    this.truncation.runNow(offset);
  }

  /** Drops everything. The log continues at `offset`, which may be above its old end. */
  truncateFullyAndStartAt(offset: number): void {
    this.truncation.restartAt(offset);
  }

  /** Moves the damaged segments out of the log, so that it can be fetched again; see {@link LogDamage.setAside}. */
  setDamageAside(): boolean {
    return this.damage.setAside((offset) => {
      if (offset <= this.localStartOffset) this.truncateFullyAndStartAt(this.logStartOffset);
      else this.truncateTo(offset);
    });
  }

  /** Takes records of the object store back into the log, which then starts with the first of these epochs. */
  lowerLogStart(epochs: readonly LeaderEpochEntry[]): void {
    this.#local.lowerStart(epochs);
  }

  /**
   * Raises the log start offset (DeleteRecords, snapshots, retention). The caller has checked it
   * against the high watermark. {@link deleteOldSegments} deletes the segments below.
   */
  advanceLogStartOffset(offset: number): void {
    this.retention.advanceLogStartOffset(offset);
  }

  /** Deletes the segments that {@link retention} does not keep, from the oldest on. Returns how many. */
  deleteOldSegments(nowMs: number, segmentsMax = Infinity, isDiskFull = false): number {
    return this.retention.deleteOldSegments(nowMs, segmentsMax, isDiskFull);
  }

  /** A segment for the cleaner to fill; the next start removes it unless {@link replaceSegments} had it. */
  beginCleanedSegment(baseOffset: number): LogSegment {
    return this.#local.beginCleanedSegment(baseOffset);
  }

  /**
   * Puts a compacted segment, which is on the device, in the place of those that it was made of. False when
   * the log does not have them any more, or one is pinned. The files get their names in the background; see {@link renamed}.
   */
  replaceSegments(sources: readonly LogSegment[], cleaned: LogSegment): boolean {
    const index = this.#local.segments.all.indexOf(sources[0]!);
    const areThere = sources.every((source, i) => this.#local.segments.at(index + i) === source);
    if (this.isOffline || index < 0 || !areThere || this.pins.hasAny(sources)) return false;
    if (sources.some(({ loss }) => loss !== undefined) && !this.damage.announce(cleaned))
      return false;
    this.#local.change(() => {
      this.listing.beginSwap(cleaned, sources);
      this.listing.saveNow();
      for (const source of sources) this.damage.replaced(source);
      this.#local.reader.invalidate();
      const swap = (): void => {
        cleaned.renameSuffix(CLEANED_SUFFIX, SWAP_SUFFIX);
        this.#local.segments.replace(index, sources.length, cleaned);
        this.#local.discard(sources, this.config.fileDeleteDelayMs, cleaned.baseOffset);
        cleaned.renameSuffix(SWAP_SUFFIX, "");
      };
      this.#local.environment.renames.defer(this.folder, swap, (error) =>
        this.directory.fail(error),
      );
    });
    this.listing.endSwap();
    return true;
  }

  /** Resolves when the renames of {@link replaceSegments} have ended. Until then, using one of their files blocks the event loop. */
  async renamed(): Promise<void> {
    await this.#local.environment.renames.finished(this.folder);
  }

  /** Removes producers that have not written for `producer.id.expiration.ms`. */
  removeExpiredProducers(nowMs: number): void {
    this.producerState.removeExpired(nowMs, this.#local.environment.producerIdExpirationMs);
  }

  /** Begins a new segment at the log end, or at `offset` above it. */
  roll(offset = this.logEndOffset): void {
    this.#local.roll(offset);
  }

  /**
   * Resolves when everything that was appended before is on the disk. Calls made meanwhile share
   * one sync. With `complete` that includes indexes and producer state, so that recovery can begin
   * there. Rejects with `OfflineDirectoryError`, or with `FlushRefusedError` when the disk is full.
   */
  flush(options: { readonly complete?: boolean } = {}): Promise<void> {
    return this.#local.flush(options);
  }

  /** Resolves when the names of its files and the leader epochs are on the disk. */
  flushNames(): Promise<void> {
    return this.#local.flusher.flushNames();
  }

  /** Whether names of files or leader epochs may not be on the disk. */
  get hasUnsyncedNames(): boolean {
    return this.#local.flusher.hasUnsyncedNames;
  }

  /**
   * Closes the log: writes the producer state, trims the indexes to their entries (unless
   * `keepIndexSize`), flushes, and closes the files.
   */
  async close(options: { readonly keepIndexSize?: boolean } = {}): Promise<void> {
    if (this.#local.isClosed) return;
    this.damage.saveAgain();
    // Only now is it certain where a deleted last segment ended. The next start would have to skip offsets.
    this.checks.checkFiles(this.segments.slice(-1));
    await this.#local.close(options, () => this.damage.removeEmptyFiles());
  }

  /** Closes a log whose files will be deleted. Nothing is written any more. */
  abandon(): void {
    this.#local.abandon();
  }

  /** Gives back the blocks that were allocated ahead. */
  freeUnusedBlocks(): void {
    const { file, sizeBytes } = this.#local.segments.active;
    if (file.allocatedBytes > sizeBytes)
      this.#local.guard(undefined, () => file.freeUnusedBlocks());
  }

  #write(batches: Buffer, facts: AppendFacts, nowMs: number): RefusedAppend | undefined {
    const reserveRest = this.#local.space.borrow();
    const refusal = this.#writeBatches(batches, facts, nowMs);
    reserveRest?.();
    return refusal;
  }

  /** Writes whole batches with their final offsets, and updates indexes and producer state. */
  #writeBatches(batches: Buffer, facts: AppendFacts, nowMs: number): RefusedAppend | undefined {
    if (facts.sizeBytes > this.config.segmentBytes) {
      return refused(
        ErrorCode.RECORD_LIST_TOO_LARGE,
        `${facts.sizeBytes} bytes exceed segment.bytes of ${this.config.segmentBytes}`,
      );
    }
    const refusal = this.#prepare(facts, nowMs);
    if (refusal !== undefined) return refusal;
    const segment = this.#local.beginWrite();
    const position = segment.sizeBytes;
    try {
      allocateAhead(this.#local);
      this.throttle.write(segment, batches);
    } catch (error) {
      this.#undoWrite(segment);
      return failedAppend(this, error);
    }
    try {
      segment.appended(batches);
      this.#local.producers.appended(batches, segment);
    } catch (error) {
      // The records are written, but their indexes or producers are not.
      if (error instanceof DiskError) this.directory.fail(error);
      return failedAppend(this, error);
    }
    this.#queries.appended(segment, position, batches, facts.firstOffset);
    this.#local.advanceEnd(facts.lastOffset + 1);
    return undefined;
  }

  #prepare(facts: AppendFacts, nowMs: number): RefusedAppend | undefined {
    try {
      try {
        this.#prepareSegment(facts, nowMs);
      } catch (error) {
        if (!indicatesDamage(error)) throw error;
        this.checks.retrying(() => this.#prepareSegment(facts, nowMs));
      }
    } catch (error) {
      return failedAppend(this, error);
    }
    return this.damage.isEndLost ? lostEnd(this) : undefined;
  }

  #prepareSegment(facts: AppendFacts, nowMs: number): void {
    this.#local.truncationSync.finishNow();
    const { active } = this.#local.segments;
    if (active.shouldRoll(facts, nowMs) || endsImport(this.config, active, facts, nowMs)) {
      this.checks.checkFiles([this.#local.segments.first, this.#local.segments.active]);
      // Recovery takes a gap between unsynced segments for lost records, so a gap of compaction goes into the new segment.
      const fits = facts.lastOffset - this.logEndOffset <= SEGMENT_OFFSETS_MAX;
      if (!this.damage.isEndLost) this.roll(fits ? this.logEndOffset : facts.firstOffset);
    }
    this.#local.segments.active.prepareAppend();
  }

  /** Begins the flush that the settings ask for before the append is acknowledged. */
  #afterAppend(facts: AppendFacts): Promise<void> | undefined {
    this.#local.flusher.appended(facts.sizeBytes);
    this.#local.environment.onUnflushed(this, facts.sizeBytes);
    if (this.isFlushDue) return this.flush();
    this.#local.scheduleFlush();
    return undefined;
  }

  /** Removes the bytes that a failed write may have left. If that fails too, the next append does it. */
  #undoWrite(segment: LogSegment): void {
    try {
      segment.cutToSize();
    } catch (error) {
      this.directory.survives(error);
    }
  }
}

function lostEnd({ name }: Log): RefusedAppend {
  return refused(
    ErrorCode.KAFKA_STORAGE_ERROR,
    `${name} is damaged, and has lost its last records`,
  );
}
