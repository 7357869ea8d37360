import { assert } from "../core/assert.ts";
import { topicPartitionName, type TopicPartition } from "../core/topic-partition.ts";
import type { Uuid } from "../core/uuid.ts";
import type { LogConfig } from "../config/log-config.ts";
import { DiskError } from "../platform/disk.ts";
import type { AllowedBatches } from "../records/batch-rules.ts";
import type {
  AppendOptions,
  AppendResult,
  CheckedBatch,
  LargeBatch,
  RefusedAppend,
} from "./append.ts";
import { basisAt, NO_BASIS } from "./cleaner/compaction-basis.ts";
import { LogSpace } from "./disk-space/log-space.ts";
import { CutSync } from "./flushing/cut-sync.ts";
import { LogAppender } from "./log-appender.ts";
import { LogTruncation } from "./log-truncation.ts";
import { CLEANED_SUFFIX, SWAP_SUFFIX } from "./file-names.ts";
import type { LogDirectory } from "./directories/log-directory.ts";
import { SavedStart } from "./directories/saved-start.ts";
import type { LogEnvironment } from "./log-environment.ts";
import { LogFlusher } from "./flushing/log-flusher.ts";
import type { WriteThrottle } from "./flushing/write-throttle.ts";
import type { LogParts } from "./log-parts.ts";
import { LogQueries } from "./reading/log-queries.ts";
import type { CachedReadOptions, ReadOptions, ReadResult } from "./reading/log-reader.ts";
import { LogSegment, rollJitter, type SegmentPlace } from "./segments/log-segment.ts";
import type { LogSegments } from "./segments/log-segments.ts";
import type { EpochEndOffset, LeaderEpochCache } from "./leader-epoch-cache.ts";
import { findMaxTimestamp, findTimestamp, type TimestampLookup } from "./reading/log-timestamps.ts";
import type { LogProducers } from "./producers/log-producers.ts";
import { guarded, reportDamage } from "./log-failures.ts";
import { LogRetention } from "./log-retention.ts";
import { LogPins } from "./tiered/log-pins.ts";
import { LogTiering } from "./tiered/log-tiering.ts";
import type { KeptCopy } from "./regions/kept-copy.ts";
import type { SentRegions } from "./regions/sent-regions.ts";
import { FlushRefusedError, indicatesDamage, OfflineDirectoryError } from "./storage-error.ts";
import type { ActiveProducer, ProducerState } from "./producers/producer-state.ts";
import type { AbortedTransaction } from "./indexes/transaction-index.ts";
import { LogChecks } from "./damage/log-checks.ts";
import { LogDamage, LOST_END } from "./damage/log-damage.ts";
import { LogListing } from "./inventory/log-listing.ts";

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
  readonly tiering: LogTiering;
  readonly pins: LogPins;
  readonly space: LogSpace;
  readonly damage: LogDamage;
  readonly checks: LogChecks;
  readonly listing: LogListing;
  readonly savedStart: SavedStart;
  /** Called when its offsets or settings change, or it is closed. The change may be under way, so the listener only takes note. */
  onChange: (() => void) | undefined;
  /** The recorder that notes each rise of the high watermark for the backup. */
  watermarks: { note(): void } | undefined;
  /** Whether all replicas of the partition are in sync, and so have the records below the high watermark. */
  areReplicasInSync = true;
  readonly #environment: LogEnvironment;
  readonly #place: SegmentPlace;
  readonly #segments: LogSegments;
  readonly #epochs: LeaderEpochCache;
  readonly #producers: LogProducers;
  readonly #queries: LogQueries;
  readonly #flusher: LogFlusher;
  readonly #appender: LogAppender;
  readonly #cutSync: CutSync;
  readonly #sent: SentRegions;
  #config: LogConfig;
  #logStartOffset: number;
  #logEndOffset: number;
  #highWatermark: number;
  #isClosed = false;
  /** Whether something was written since the log was opened. */
  #isTouched: boolean;

  constructor(environment: LogEnvironment, parts: LogParts) {
    this.topic = parts.topicPartition.topic;
    this.partition = parts.topicPartition.partition;
    this.name = topicPartitionName(this.topic, this.partition);
    this.topicId = parts.topicId;
    this.directory = parts.directory;
    this.throttle = environment.throttleOf(parts.directory);
    this.#environment = environment;
    this.folder = parts.folder;
    this.#isTouched = parts.namesUnsynced;
    this.#config = parts.config;
    this.#place = parts.place;
    this.#segments = parts.segments;
    this.#epochs = parts.epochs;
    this.#producers = parts.producers;
    this.#logStartOffset = parts.logStartOffset;
    this.#logEndOffset = parts.logEndOffset;
    this.#highWatermark = parts.highWatermark;
    this.#cutSync = new CutSync(environment.disk, parts.folder);
    this.#sent = parts.sent;
    this.#queries = new LogQueries(this, parts, environment);
    const { folder, segments, epochs, producers } = parts;
    this.space = new LogSpace(environment.reserves, parts.directory);
    const flushed = { folder, segments, epochs, producers, space: this.space };
    this.#flusher = new LogFlusher(environment, parts.directory, flushed, {
      ...parts,
      logEndOffset: () => this.#logEndOffset,
    });
    this.#appender = this.#makeAppender();
    const invalidateReads = (): void => this.#queries.invalidate();
    const checked = {
      environment,
      directory: this.directory,
      segments,
      epochs,
      producers,
      invalidateReads,
    };
    this.damage = new LogDamage(this, checked, parts.marker);
    this.checks = new LogChecks(this, checked);
    this.listing = new LogListing(this, this.#flusher);
    this.savedStart = new SavedStart(environment, this);
    this.retention = new LogRetention(this, segments);
    this.pins = new LogPins(environment, this, parts);
    this.tiering = this.#makeTiering();
    this.truncation = new LogTruncation(environment, this, {
      flusher: this.#flusher,
      sync: this.#cutSync,
      sent: parts.sent,
      cutStep: (offset, copy) => this.#cutStep(offset, copy),
    });
    this.#flusher.appended(parts.unflushedBytes);
    if (parts.unflushedBytes > 0) environment.onUnflushed(this, parts.unflushedBytes);
  }

  #makeAppender(): LogAppender {
    return new LogAppender(this.#environment, this, {
      segments: this.#segments,
      epochs: this.#epochs,
      producers: this.#producers,
      queries: this.#queries,
      flusher: this.#flusher,
      cutSync: this.#cutSync,
      onWrite: () => {
        this.#isTouched = true;
      },
      setEnd: (offset) => {
        this.#logEndOffset = offset;
        this.onChange?.();
      },
    });
  }

  #makeTiering(): LogTiering {
    return new LogTiering(this.#environment, this, {
      producers: this.#producers,
      tryRoll: () => this.#guard(undefined, () => this.roll()),
      skipTo: (offset) => this.#restartAt(offset, { keepsStart: true }),
      setStart: (offset) => {
        this.#logStartOffset = offset;
        this.onChange?.();
      },
    });
  }

  /** The directory is offline, or the log was closed or deleted. */
  get isOffline(): boolean {
    return this.#isClosed || this.directory.isOffline;
  }

  get config(): LogConfig {
    return this.#config;
  }

  /** Takes effect with the next append. */
  set config(config: LogConfig) {
    const wasTiered = this.#config.tiered;
    this.#config = config;
    if (config.tiered !== wasTiered) this.tiering.switched();
    this.#place.config = config;
    this.#appender.configChanged();
    this.onChange?.();
  }

  /** The first offset that can be read, from the disk or from an object store. */
  get logStartOffset(): number {
    return this.#logStartOffset;
  }

  /** The first offset that can be read from the disk. It differs from the log start only in a tiered log. */
  get localStartOffset(): number {
    return Math.max(this.#logStartOffset, this.#segments.first.baseOffset);
  }

  /** The offset that the next record gets. */
  get logEndOffset(): number {
    return this.#logEndOffset;
  }

  /** Offset after the last record that every in-sync replica has. The partition sets it. */
  get highWatermark(): number {
    return this.#highWatermark;
  }

  /** The first offset that read_committed consumers do not see. It is at most the high watermark. */
  get lastStableOffset(): number {
    const unstable = this.#producers.state.firstUnstableOffset;
    if (unstable === undefined || unstable >= this.#highWatermark) return this.#highWatermark;
    return Math.max(unstable, this.#logStartOffset);
  }

  /** The first offset that may not be on the disk. */
  get recoveryPoint(): number {
    return this.#flusher.recoveryPoint;
  }

  /** The recovery point for the checkpoint, from which recovery can begin after a crash. */
  get safeRecoveryPoint(): number {
    return this.#isClosed ? this.#flusher.recoveryPoint : this.#flusher.safeRecoveryPoint;
  }

  /** Bytes of all segments. */
  get sizeBytes(): number {
    return this.#segments.sizeBytes;
  }

  /** Whether `flush.messages` asks for a flush. */
  get isFlushDue(): boolean {
    return this.#logEndOffset - this.#flusher.requestedTo >= this.#config.flushMessages;
  }

  /** Bytes that were appended since the last sync began. */
  get unflushedBytes(): number {
    return this.#flusher.unflushedBytes;
  }

  get segments(): readonly LogSegment[] {
    return this.#segments.all;
  }

  get producerSnapshotOffsets(): readonly number[] {
    return this.#producers.snapshots.offsets;
  }

  get leaderEpochs(): LeaderEpochCache {
    return this.#epochs;
  }

  /** Raises the high watermark. It never moves back, nor beyond the log end. */
  advanceHighWatermark(offset: number): void {
    if (offset <= this.#highWatermark) return;
    assert(offset <= this.#logEndOffset, "the high watermark must not exceed the log end offset", {
      offset,
      logEndOffset: this.#logEndOffset,
    });
    this.#highWatermark = offset;
    this.#producers.state.onHighWatermark(offset);
    this.watermarks?.note();
    this.onChange?.();
  }

  /** Begins a leader epoch at the log end, before its first append. */
  assignLeaderEpoch(epoch: number): void {
    this.tiering.abortStart();
    this.#guard(undefined, () => this.#epochs.assign(epoch, this.#logEndOffset));
    const { endOffset } = this.listing.basis;
    // A damaged leader must not make its followers give up their records.
    if (endOffset <= this.#logEndOffset || this.damage.isDamaged) return;
    this.#environment.logger.warn(
      `${this.name} leads with an unfinished copy of a compacted log: the offsets ${this.#logEndOffset} to ${endOffset - 1} ` +
        "are lost, and their keys may also lack earlier values",
    );
    this.listing.setBasis(basisAt(this, this.#logEndOffset, epoch));
    this.#guard(undefined, () => this.listing.saveNow());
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
    return this.#appender.checkBatch(batches, nowMs, allowed);
  }

  /** Checks a batch in steps, between which other events are handled. It must not change meanwhile. */
  checkLargeBatch(
    batches: Buffer,
    nowMs: number,
    large: LargeBatch,
  ): Promise<CheckedBatch | RefusedAppend> {
    return this.#appender.checkLargeBatch(batches, nowMs, large);
  }

  /**
   * Appends batches as the leader of `leaderEpoch`. It writes offset and epoch into the given
   * bytes, which the caller may reuse afterwards. A batch that a producer repeats gets the answer
   * of the first one.
   */
  appendAsLeader(batches: Buffer, leaderEpoch: number, options: AppendOptions): AppendResult {
    return this.#appender.appendAsLeader(batches, leaderEpoch, options);
  }

  /**
   * Appends batches with the offsets of the leader. They must begin at the log end or, after a gap,
   * above it. The caller has verified their checksums.
   */
  appendAsFollower(batches: Buffer, nowMs: number): AppendResult {
    return this.#appender.appendAsFollower(batches, nowMs);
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

  /** Bytes of the batches between two offsets, for fetches that wait for a number of bytes. For old records it may be more. */
  bytesBetween(fromOffset: number, toOffset: number): number {
    if (fromOffset >= toOffset) return 0;
    const isToEnd = toOffset >= this.#logEndOffset;
    const known = isToEnd ? this.#appender.lastAppendBytes(fromOffset) : undefined;
    return known ?? this.#guard(0, () => this.#queries.bytesBetween(fromOffset, toOffset));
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
      findTimestamp(options, timestamp, this.#logStartOffset),
    );
  }

  /** The first record with the greatest timestamp. */
  maxTimestamp(): TimestampLookup | Promise<TimestampLookup> {
    return this.#queries.lookUp(findMaxTimestamp);
  }

  /** The leader epoch of an offset, or `undefined`. */
  epochOf(offset: number): number | undefined {
    return this.#epochs.epochOf(offset);
  }

  /**
   * The end of the greatest epoch up to `epoch` (OffsetForLeaderEpoch), or `undefined` if `epoch`
   * is above the newest one.
   */
  endOffsetForEpoch(epoch: number): EpochEndOffset | undefined {
    return this.#epochs.endOffsetFor(epoch, this.#logEndOffset);
  }

  /** To read only. */
  get producerState(): ProducerState {
    return this.#producers.state;
  }

  activeProducers(): ActiveProducer[] {
    return this.#producers.state.activeProducers();
  }

  /** Drops everything from the batch with `offset` on. It blocks the event loop; see {@link truncation}. */
  truncateTo(offset: number): void {
    this.truncation.runNow(offset);
  }

  /** Removes the segments behind the one with `offset`, or else cuts that one. False if damage keeps the log as it is. */
  #cutStep(offset: number, copy: KeptCopy | undefined): boolean {
    if (this.#segments.first.baseOffset > offset) {
      // A higher start would make this replica, as a leader, delete the older records from the object store.
      this.truncateFullyAndStartAt(Math.min(offset, this.#logStartOffset));
      // A power loss would bring back the old segments, and with them the tiered records that were cut.
      if (this.#config.tiered) this.#cutSync.owe(this.#segments.active, { withFolder: true });
      return true;
    }
    let isCut = false;
    this.#change(() => {
      this.#cutSync.finishNow();
      this.#queries.invalidate();
      const index = this.#segments.floorIndex(offset);
      const last = this.#segments.at(index)!;
      const next = this.#segments.at(index + 1);
      const end = next?.baseOffset ?? this.checks.retrying(() => last.endBelow(offset));
      this.listing.dropEnd(Math.min(end, offset));
      this.listing.saveNow();
      isCut = true;
      this.#logEndOffset = end;
      this.#logStartOffset = Math.min(this.#logStartOffset, end);
      this.#highWatermark = Math.min(this.#highWatermark, end);
      this.#epochs.truncateFromEnd(end);
      this.#flusher.truncated(end, last);
      this.#beforeTruncation(end);
      if (next !== undefined) this.#discard(this.#segments.removeFrom(index + 1).reverse(), 0);
      this.#cutSync.owe(last, { withFolder: next !== undefined || copy !== undefined });
      this.checks.retrying(() => last.truncateTo(end, this.#environment.clock.nowMs(), copy));
      this.checks.retrying(() =>
        this.#producers.rebuild(this.#segments, this.#logStartOffset, end),
      );
      this.#producers.state.onHighWatermark(this.#highWatermark);
    });
    if (offset >= this.#logEndOffset) this.#updateDamage();
    return isCut;
  }

  /** Drops everything. The log continues at `offset`, which may be above its old end. */
  truncateFullyAndStartAt(offset: number): void {
    this.#restartAt(offset, { keepsStart: false });
  }

  #restartAt(offset: number, { keepsStart }: { readonly keepsStart: boolean }): void {
    if (this.isOffline) return;
    this.#change(() => {
      this.#cutSync.finishNow();
      this.#queries.invalidate();
      this.listing.dropAll();
      this.listing.saveNow();
      this.listing.basis = NO_BASIS;
      if (keepsStart) this.#unlink(this.#segments.active.handOverTo(offset), 0);
      // From the end on, or a crash would leave a later log start, which the other replicas would adopt.
      else
        for (const one of this.#segments.all.toReversed()) this.#unlink(one.renameToDeleted(), 0);
      this.#flusher.removed(this.#segments.all);
      // A tiered log starts where its epochs do. After a crash the old ones would claim the skipped offsets.
      if (!keepsStart && this.config.tiered && offset > this.#logStartOffset)
        this.#epochs.clearFileNow();
      this.#segments.replaceAll(this.#newSegment(offset));
      this.#logEndOffset = offset;
      this.#highWatermark = offset;
      if (!keepsStart) {
        this.#logStartOffset = offset;
        this.#epochs.clear();
        this.#producers.restartAt(offset);
      }
      this.#flusher.restarted(offset);
      this.#beforeTruncation(0);
    });
    this.#updateDamage();
  }

  /** Damage ends with its records. The marker must not go before their removal is on the disk. */
  #updateDamage(): void {
    if (this.damage.ranges.length === 0) return;
    this.#guard(undefined, () => {
      this.#cutSync.finishNow();
      this.#environment.disk.syncDirectory(this.folder);
      this.listing.dropStart(0);
      this.listing.saveNow();
      this.damage.update();
    });
  }

  /**
   * Raises the log start offset (DeleteRecords, snapshots, retention). The caller has checked it
   * against the high watermark. {@link deleteOldSegments} deletes the segments below.
   */
  advanceLogStartOffset(offset: number): void {
    if (this.isOffline || offset <= this.#logStartOffset) return;
    assert(
      offset <= this.#logEndOffset,
      "the log start offset must not exceed the log end offset",
      { offset },
    );
    this.#logStartOffset = offset;
    this.#highWatermark = Math.max(this.#highWatermark, offset);
    this.#epochs.truncateFromStart(offset);
    this.#producers.state.onLogStart(offset);
    if (offset > (this.damage.ranges[0]?.fromOffset ?? offset)) this.#updateDamage();
    this.onChange?.();
  }

  /** Deletes the segments that {@link retention} does not keep, from the oldest on. Returns how many. */
  deleteOldSegments(nowMs: number, segmentsMax = Infinity, isDiskFull = false): number {
    return this.#guard(0, () => {
      const expired = this.retention.deletable(nowMs, segmentsMax, isDiskFull);
      if (expired === 0) return 0;
      // The active segment is replaced last: on a full disk the new one needs the space of the
      // others.
      const areAll = expired === this.#segments.length;
      const count = areAll && expired > 1 ? expired - 1 : expired;
      const isReplaced = count === this.#segments.length;
      this.listing.dropStart(this.#segments.at(count)?.baseOffset ?? this.#logEndOffset);
      this.listing.saveNow();
      if (isReplaced) this.#replaceActive();
      this.#deleteFirst(count);
      if (isReplaced) this.#flusher.flushInBackground();
      return count === expired ? count : count + this.deleteOldSegments(nowMs, 1, isDiskFull);
    });
  }

  /** Takes the segments that retention will delete out of the inventory. Once that is saved, deleting them needs no sync. */
  unlistOldSegments(nowMs: number, segmentsMax: number, isDiskFull = false): void {
    const count = this.#guard(0, () => this.retention.deletable(nowMs, segmentsMax, isDiskFull));
    if (count > 0)
      this.listing.keepFrom(this.#segments.at(count)?.baseOffset ?? this.#logEndOffset);
  }

  /** Raises the start of a tiered log on a full disk; see {@link LogRetention.expireUncopied}. */
  expireUncopied(nowMs: number): void {
    this.#guard(undefined, () => this.retention.expireUncopied(nowMs));
  }

  /** Closes the active segment of a tiered log if it is past local retention. */
  rollIfExpired(nowMs: number): void {
    if (this.#guard(false, () => this.retention.isRollDue(nowMs))) this.tiering.roll();
  }

  /** Adds lost offsets to the end of a damaged log, so that no append gets them. */
  extendLostEnd(offset: number): void {
    this.roll();
    const { active } = this.#segments;
    const expected = { ...active.summary(), endOffset: offset };
    active.file.holes = [
      { position: 0, endPosition: 0, fromOffset: active.baseOffset, toOffset: offset },
    ];
    active.loss = { expected, reason: LOST_END, areAbortsUnknown: true };
    active.digest.endOffset = offset;
    this.#logEndOffset = offset;
    this.#queries.invalidate();
    this.onChange?.();
    this.damage.update();
  }

  /** A segment for the cleaner to fill; the next start removes it unless {@link replaceSegments} had it. */
  beginCleanedSegment(baseOffset: number): LogSegment {
    const createdMs = this.#environment.clock.nowMs();
    const options = { createdMs, rollJitterMs: 0, suffix: CLEANED_SUFFIX };
    const segment = new LogSegment(this.#place, baseOffset, options);
    segment.create();
    return segment;
  }

  /**
   * Puts a compacted segment, which is on the device, in the place of those that it was made of. False when
   * the log does not have them any more, or one is pinned.
   */
  replaceSegments(sources: readonly LogSegment[], cleaned: LogSegment): boolean {
    const index = this.#segments.all.indexOf(sources[0]!);
    const areThere = sources.every((source, i) => this.#segments.at(index + i) === source);
    if (this.isOffline || index < 0 || !areThere || this.pins.hasAny(sources)) return false;
    if (sources.some(({ loss }) => loss !== undefined) && !this.damage.announce(cleaned))
      return false;
    this.#change(() => {
      this.listing.beginSwap(cleaned, sources);
      this.listing.saveNow();
      for (const source of sources) this.damage.replaced(source);
      this.#queries.invalidate();
      cleaned.renameSuffix(CLEANED_SUFFIX, SWAP_SUFFIX);
      this.#segments.replace(index, sources.length, cleaned);
      this.#discard(sources, this.#config.fileDeleteDelayMs, cleaned.baseOffset);
      cleaned.renameSuffix(SWAP_SUFFIX, "");
    });
    this.listing.endSwap();
    return true;
  }

  #deleteFirst(count: number): void {
    const { isLocal } = this.retention;
    const deleted = this.#segments.removeFirst(count);
    this.#queries.invalidate();
    this.pins.revokeBelow(this.#segments.first.baseOffset);
    if (!isLocal) this.advanceLogStartOffset(this.#segments.first.baseOffset);
    // With the delay a busy disk would hold far more than `local.retention.bytes`.
    this.#discard(deleted, isLocal ? 0 : this.#config.fileDeleteDelayMs);
    this.#updateDamage();
  }

  /** Rolls the active segment because its records will be deleted. */
  #replaceActive(): void {
    this.#isTouched = true;
    try {
      this.#producers.takeSnapshotAt(this.#logEndOffset);
    } catch (error) {
      // Records must be deleted on a full disk too. Closing the log writes the snapshot.
      if (!(error instanceof DiskError && this.directory.survives(error))) throw error;
    }
    this.#segments.push(this.#newSegment(this.#logEndOffset));
  }

  /** Removes producers that have not written for `producer.id.expiration.ms`. */
  removeExpiredProducers(nowMs: number): void {
    this.#producers.state.removeExpired(nowMs, this.#environment.producerIdExpirationMs);
  }

  /** Begins a new segment at the log end, or at `offset` above it. */
  roll(offset = this.#logEndOffset): void {
    const { active } = this.#segments;
    if (active.baseOffset === offset && active.sizeBytes === 0) return;
    this.#isTouched = true;
    active.trimFile();
    active.finish();
    this.#producers.takeSnapshotAt(offset);
    this.#segments.push(this.#newSegment(offset));
    this.#flusher.flushRolled();
    this.tiering.onRoll?.();
  }

  /**
   * Resolves when everything that was appended before is on the disk. Calls made meanwhile share
   * one sync. With `complete` that includes indexes and producer state, so that recovery can begin
   * there. Rejects with `OfflineDirectoryError`, or with `FlushRefusedError` when the disk is full.
   */
  flush(options: { readonly complete?: boolean } = {}): Promise<void> {
    this.#appender.cancelFlushTimer();
    return this.#flusher.flush(options);
  }

  /** Resolves when the names of its files and the leader epochs are on the disk. */
  flushNames(): Promise<void> {
    return this.#flusher.flushNames();
  }

  /** Whether names of files or leader epochs may not be on the disk. */
  get hasUnsyncedNames(): boolean {
    return this.#flusher.hasUnsyncedNames;
  }

  /**
   * Closes the log: writes the producer state, cuts the indexes to their entries (unless
   * `keepIndexSize`), flushes, and closes the files.
   */
  async close(options: { readonly keepIndexSize?: boolean } = {}): Promise<void> {
    if (this.#isClosed) return;
    this.damage.saveAgain();
    // Only now is it certain where a deleted last segment ended. The next start would have to skip offsets.
    this.checks.checkFiles(this.segments.slice(-1));
    this.#isClosed = true;
    this.onChange?.();
    this.#appender.cancelFlushTimer();
    try {
      if (this.directory.isOffline) return;
      const { active, all } = this.#segments;
      // Also of segments that were only recovered: after a clean stop their files are trusted.
      for (const segment of all) segment.transactionIndex.writePending();
      if (this.#isTouched) {
        active.trimFile();
        if (options.keepIndexSize === true) active.writeIndexes();
        else active.finish();
      }
      if (this.#isTouched && !this.#flusher.isUnwritten) {
        this.#producers.takeSnapshotAt(this.#logEndOffset);
        this.#flusher.folderChanged();
        await active.datasyncAll();
      }
      await this.#flusher.flush();
      this.damage.removeEmptyFiles();
    } catch (error) {
      if (
        indicatesDamage(error) ||
        error instanceof DiskError ||
        error instanceof FlushRefusedError
      ) {
        // The next start recovers the log.
        if (indicatesDamage(error) || this.directory.survives(error))
          this.directory.isLoaded = false;
      } else if (!(error instanceof OfflineDirectoryError)) throw error;
    } finally {
      this.#closeFiles();
    }
  }

  /** Closes a log whose files will be deleted. Nothing is written any more. */
  abandon(): void {
    this.#isClosed = true;
    this.#flusher.abandon();
    this.onChange?.();
    this.#appender.cancelFlushTimer();
    this.#closeFiles();
  }

  #closeFiles(): void {
    this.#queries.invalidate();
    for (const file of [...this.#segments.all, this.#sent]) {
      try {
        file.close();
      } catch (error) {
        // Flushed records are on the disk, and a failed flush was reported.
        if (!(error instanceof DiskError)) throw error;
      }
    }
  }

  /** Runs a change in several steps. If one fails, the directory goes offline, because the log is in an unknown state. */
  #change(run: () => void): void {
    this.onChange?.();
    try {
      run();
    } catch (error) {
      if (error instanceof DiskError) this.directory.fail(error);
      else reportDamage(this, error, this.#environment.logger);
    }
  }

  #guard<T>(otherwise: T, run: () => T): T {
    return guarded(this, this.#environment.logger, otherwise, run);
  }

  #newSegment(baseOffset: number): LogSegment {
    this.#cutSync.finishNow();
    const { clock, random } = this.#environment;
    const segment = new LogSegment(this.#place, baseOffset, {
      createdMs: clock.nowMs(),
      rollJitterMs: rollJitter(random, this.#config),
    });
    try {
      segment.create();
    } catch (error) {
      // At the next start an empty segment within the active one would end the log there.
      segment.remove();
      throw error;
    }
    this.#flusher.added(segment);
    return segment;
  }

  /** Renames the files of removed segments, to delete them later. */
  #discard(segments: readonly LogSegment[], delayMs: number, remainingBase?: number): void {
    for (const segment of segments) {
      const { baseOffset } = segment;
      const isNeeded = baseOffset === remainingBase;
      // Recovery cannot rebuild a snapshot from tiered records, so no crash may leave the segment without it.
      const renamed = this.#config.tiered ? segment.renameToDeleted() : undefined;
      const snapshot = isNeeded ? undefined : this.#producers.snapshots.renameToDeleted(baseOffset);
      const paths = renamed ?? segment.renameToDeleted();
      this.#unlink(snapshot === undefined ? paths : [...paths, snapshot], delayMs);
    }
    this.#flusher.removed(segments);
  }

  #unlink(paths: readonly string[], delayMs: number): void {
    this.#environment.unlinkLater(this.directory, paths, delayMs);
  }

  /** Checkpoints must not contain offsets above the new log end. */
  #beforeTruncation(droppedFrom: number): void {
    this.pins.truncated(droppedFrom);
    this.tiering.truncated(droppedFrom);
    this.#isTouched = true;
    this.#appender.forgetLastAppend();
    this.#environment.onTruncated(this);
  }
}
