import { assert } from "../../../common/core/assert.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { UNDEFINED_EPOCH } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { AllowedBatches } from "../../../common/records/batch-rules.ts";
import {
  refused,
  type AcceptedAppend,
  type AppendOptions,
  type CheckedBatch,
  type LargeBatch,
  type RefusedAppend,
} from "../../storage/append.ts";
import type { Log } from "../../storage/log.ts";
import { FollowerProgress, NOT_REPLICATED, UNKNOWN_BROKER_EPOCH } from "./follower-progress.ts";
import { HeldFlushes } from "./held-flushes.ts";
import type { PartitionWatcher, RepeatedFetch } from "./partition-watcher.ts";
import type { Damage, DamagedService, FolderState, RestoreState } from "./replica-states.ts";
import { SmallSet } from "./small-set.ts";
import { ACKS_ALL, ACKS_NONE, WaitingAppends, type Acks } from "./waiting-appends.ts";
import { WaitingFetches, type WaitingFetch } from "./waiting-fetches.ts";
import type { DamageAdvice } from "../../../common/protocol/damage-advice.ts";

/** The state of a partition in the cluster's metadata. */
export interface PartitionState {
  readonly leader: number;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  readonly isr: readonly number[];
  readonly replicas: readonly number[];
  /** The replicas that a reassignment is still copying. */
  readonly addingReplicas?: readonly number[];
  /** The leader was elected uncleanly, or has to restore the partition (KIP-704). */
  readonly leaderRecovering?: boolean;
}

/** In-sync replicas that the leader asks the controller for. */
export interface InSyncChange {
  readonly isr: readonly { readonly brokerId: number; readonly brokerEpoch: number }[];
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
}

/** Decides on the followers that are not in sync. */
export interface FollowerRules {
  /** `replica.lag.time.max.ms`. */
  readonly lagMaxMs: number;
  /** Whether a broker may be in sync: it is active, fetches with its present registration, and has space for the partition. */
  isEligible(brokerId: number, brokerEpoch: number, partition?: TopicPartition): boolean;
  /** An eligible follower has everything below the high watermark: it may join the in-sync replicas. */
  caughtUp(partition: Partition, brokerId: number): void;
}

/** `NONE`, or why this broker cannot serve a request as the leader. */
export type LeaderCheck =
  | typeof ErrorCode.NONE
  | typeof ErrorCode.NOT_LEADER_OR_FOLLOWER
  | typeof ErrorCode.FENCED_LEADER_EPOCH
  | typeof ErrorCode.UNKNOWN_LEADER_EPOCH
  | typeof ErrorCode.KAFKA_STORAGE_ERROR;

export interface LeaderAppendOptions extends AppendOptions {
  readonly acks: Acks;
  /** How long the append may wait for followers; without it there is no limit. */
  readonly timeoutMs?: number;
}

/** An append that this broker made as the leader. */
export interface LeaderAppend extends AcceptedAppend {
  /**
   * Resolves when the append may be acknowledged, with `NONE` or the error that the producer gets.
   * Absent if it may be acknowledged now.
   */
  readonly acknowledged?: Promise<ErrorCode>;
}

/**
 * This broker's replica of a partition: its log and, on the leader, the progress of the followers.
 * It owns the high watermark, and wakes the fetches and appends that wait for it.
 */
export class Partition implements TopicPartition {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid;
  /** `undefined` while the replica is sound. */
  #damage: Damage | undefined;
  #restore: RestoreState;
  #folderState: FolderState;
  #sealToken: number | undefined;
  /** The sequence of the recovery point that reports the loss of this leader's disk. */
  #lossPoint: number | "next" | undefined;
  #log: Log;
  readonly #nodeId: number;
  #state: PartitionState;
  /** Fetches of consumers, which read up to the high watermark. */
  readonly #consumers = new WaitingFetches();
  /** Fetches of followers, which read up to the log end. */
  readonly followerFetches = new WaitingFetches();
  /** Deletions of records that wait for the {@link lowWatermark}. They are woken whenever it may have moved. */
  readonly deletions = new WaitingFetches();
  #watermarkListeners: ((highWatermark: number) => void)[] = [];
  #watchers: SmallSet<PartitionWatcher> | undefined;
  readonly #flushes: HeldFlushes;
  readonly #appends: WaitingAppends;
  readonly #clock: Clock;
  readonly #rules: FollowerRules | undefined;
  /** Their progress in this leader epoch; `undefined` without followers. */
  #followers: FollowerProgress | undefined;
  /** The end of the log when this broker began to lead. */
  #epochStartOffset = 0;
  #electedAtMs = -Infinity;
  /** The end of the last append that an only replica has acknowledged before its flush. */
  #acknowledgedTo = 0;
  /** The controller has not answered it yet. */
  #inSyncChange: InSyncChange | undefined;

  constructor(options: {
    readonly topic: string;
    readonly partition: number;
    readonly topicId: Uuid;
    readonly log: Log;
    readonly nodeId: number;
    readonly state: PartitionState;
    readonly clock: Clock;
    /** Without them no follower can join the in-sync replicas. */
    readonly rules?: FollowerRules;
    /** Default `found`. */
    readonly folderState?: FolderState;
    readonly isRestoring?: boolean;
  }) {
    this.topic = options.topic;
    this.partition = options.partition;
    this.topicId = options.topicId;
    this.#restore = options.isRestoring === true ? "restore-waiting" : "none";
    this.#folderState = options.folderState ?? "found";
    this.#log = options.log;
    this.#log.onChange = () => this.tellWatchers();
    this.#nodeId = options.nodeId;
    this.#state = options.state;
    this.#tellLogOfReplicas();
    this.#clock = options.clock;
    this.#rules = options.rules;
    this.#appends = new WaitingAppends(options.clock);
    this.#flushes = new HeldFlushes(options.clock, {
      onFlushed: () => this.#advance(),
      onFailed: (toOffset) => this.#appends.fail(toOffset, this.#flushError()),
      canFlush: () => !this.isOffline,
      flush: () => this.log.flush(),
    });
  }

  /** The replica's log, which is replaced when the replica moves to another directory. */
  get log(): Log {
    return this.#log;
  }

  #tellLogOfReplicas(): void {
    const { replicas, isr } = this.#state;
    this.#log.areReplicasInSync = replicas.every((id) => isr.includes(id));
  }

  /** Goes on with a copy of the log in another directory. */
  replaceLog(log: Log): void {
    const unflushedFrom = this.#flushes.from;
    this.tellWatchers();
    this.#log = log;
    this.#tellLogOfReplicas();
    log.onChange = () => this.tellWatchers();
    // The last epoch has no records yet, if the copy does not know it.
    if (this.isLeader) log.assignLeaderEpoch(this.leaderEpoch);
    if (unflushedFrom !== undefined) this.#flushes.add(unflushedFrom, log.flush());
  }

  get state(): PartitionState {
    return this.#state;
  }

  get leaderEpoch(): number {
    return this.#state.leaderEpoch;
  }

  get isLeader(): boolean {
    return this.#state.leader === this.#nodeId;
  }

  get isInSync(): boolean {
    return this.#state.isr.includes(this.#nodeId);
  }

  get isRecovering(): boolean {
    return this.isLeader && this.#state.leaderRecovering === true;
  }

  /** When this broker last began to lead in a new epoch; monotonic. */
  get electedAtMs(): number {
    return this.#electedAtMs;
  }

  get isOffline(): boolean {
    return this.log.isOffline;
  }

  /** Whether damage has taken the last records, so that other replicas and consumers may rightly be ahead. */
  get isEndUnknown(): boolean {
    const { damage } = this.log;
    return damage.isEndLost || damage.refetchTo !== undefined;
  }

  /** Offset after the last record that every in-sync replica has. It never moves back. */
  get highWatermark(): number {
    return this.log.highWatermark;
  }

  /**
   * Whether the high watermark of a new leader may be below that of the former one: it lags until the in-sync replicas
   * have everything from before the election (KIP-207).
   */
  get isWatermarkLagging(): boolean {
    return this.isLeader && this.highWatermark < this.#epochStartOffset;
  }

  /** On the leader: the least log start of the replicas whose brokers are running and have space. */
  get lowWatermark(): number {
    let least = this.log.logStartOffset;
    for (const brokerId of this.#state.replicas) {
      if (brokerId === this.#nodeId) continue;
      if (this.#rules?.isEligible(brokerId, UNKNOWN_BROKER_EPOCH, this) !== true) continue;
      least = Math.min(least, this.#followers?.startOffsetOf(brokerId) ?? NOT_REPLICATED);
    }
    return least;
  }

  /** First offset that a read_committed consumer does not see. */
  get lastStableOffset(): number {
    return this.log.lastStableOffset;
  }

  /**
   * Whether fewer replicas are in sync than `min.insync.replicas`. A partition with fewer replicas than
   * that needs all of them. Nothing is committed meanwhile, because the replicas that have left can still be elected
   * (KIP-966), and would lose those records.
   */
  get isUnderMinIsr(): boolean {
    return this.#state.isr.length < this.minIsr;
  }

  /** The number of in-sync replicas that the partition needs. */
  get minIsr(): number {
    return Math.min(this.log.config.minInsyncReplicas, this.#state.replicas.length);
  }

  /**
   * Applies a change by the controller. A new leader epoch begins at the log end. The answer to a change of the in-sync replicas
   * may come before the metadata: an older state is ignored.
   */
  update(state: PartitionState): void {
    const { partitionEpoch } = this.#state;
    if (state.partitionEpoch < partitionEpoch) return;
    this.tellWatchers();
    const becomesLeader =
      state.leader === this.#nodeId && (!this.isLeader || state.leaderEpoch > this.leaderEpoch);
    if (state.leader !== this.#nodeId) this.endWaits();
    // Followers fetch again in the new epoch.
    else if (state.leaderEpoch > this.leaderEpoch) this.followerFetches.end();
    if (state.leaderEpoch > this.leaderEpoch) this.#damage?.stuckFollowers.clear();
    this.#state = state;
    this.#tellLogOfReplicas();
    // Appends may still wait for a replica that a reassignment has just removed.
    const { highWatermark, logEndOffset } = this.log;
    if (
      this.#flushesBeforeCommit &&
      highWatermark < logEndOffset &&
      this.#flushes.from === undefined
    )
      this.#flushes.add(highWatermark, this.log.flush());
    if (becomesLeader || state.partitionEpoch > partitionEpoch) this.#inSyncChange = undefined;
    if (becomesLeader) this.startLeading();
    else this.#advance();
  }

  /** Begins to lead in the leader epoch of {@link state}. */
  startLeading(): void {
    if (this.isOffline) return;
    const { isr, replicas } = this.#state;
    this.#electedAtMs = this.#clock.monotonicMs();
    this.#followers =
      replicas.length === 1 ? undefined : new FollowerProgress(isr, this.#electedAtMs);
    this.#epochStartOffset = this.log.logEndOffset;
    this.log.assignLeaderEpoch(this.#state.leaderEpoch);
    this.#advance();
  }

  /** Whether damage keeps it from serving clients. */
  get isWithdrawn(): boolean {
    return this.#damage !== undefined && this.#damage.service !== "serving";
  }

  get isElectable(): boolean {
    return this.#damage?.service !== "unelectable";
  }

  get damageAdvice(): DamageAdvice | undefined {
    return this.#damage?.advice;
  }

  /** The end of the records that a follower shares with this leader, if damage keeps it from fetching more. */
  stuckOffsetOf(followerId: number): number | undefined {
    return this.#damage?.stuckFollowers.get(followerId);
  }

  limitService(service: DamagedService): void {
    this.#damaged().service = service;
  }

  adviseClients(advice: DamageAdvice): void {
    this.#damaged().advice = advice;
  }

  followerStuck(followerId: number, offset: number): void {
    this.#damaged().stuckFollowers.set(followerId, offset);
  }

  followerServed(followerId: number): void {
    this.#damage?.stuckFollowers.delete(followerId);
  }

  #damaged(): Damage {
    return (this.#damage ??= { service: "serving", advice: undefined, stuckFollowers: new Map() });
  }

  /** The log is no longer damaged. */
  returnToService(): void {
    this.#damage = undefined;
    this.tellWatchers();
    if (!this.isLeader) return;
    // The repair may have rebuilt the leader epochs, and appended markers.
    this.log.assignLeaderEpoch(this.leaderEpoch);
    this.followerFetches.end();
    this.#advance();
  }

  /** Whether its topic is being restored from the backup. */
  get isRestoring(): boolean {
    return this.#restore === "restore-filling" || this.#restore === "restore-waiting";
  }

  /** Whether this leader is filling its log from the bucket. */
  get isFilling(): boolean {
    return this.#restore === "restore-filling" || this.#restore === "refilling";
  }

  get folderState(): FolderState {
    return this.#folderState;
  }

  beginFill(): void {
    this.#restore = this.isRestoring ? "restore-filling" : "refilling";
  }

  /** The replica is not to be filled, or no longer. */
  stopFill(): void {
    this.#restore = this.isRestoring ? "restore-waiting" : "none";
  }

  /** The log has its records from the bucket. It `hasLoss` if they replace those of a lost disk. */
  finishFill({ hasLoss }: { readonly hasLoss: boolean }): void {
    this.stopFill();
    this.#folderState = "found";
    if (hasLoss) this.#lossPoint = "next";
    this.startLeading();
  }

  /** The metadata no longer orders a restore of its topic. */
  endRestore(): void {
    this.#restore = this.isFilling ? "refilling" : "none";
  }

  /**
   * Whether the recovery point with this sequence reports a lost disk. Only the first point that asks after a refill does, so
   * that the alert survives a restart of this broker.
   */
  claimLoss(sequence: number): boolean {
    if (this.#lossPoint === "next") this.#lossPoint = sequence;
    return this.#lossPoint === sequence;
  }

  /** Set while its topic is sealed, because a restore is about to replace it. */
  get sealToken(): number | undefined {
    return this.#sealToken;
  }

  /** Applies the seal that the metadata has, or lifts the present one. */
  updateSeal(token: number | undefined): void {
    this.#sealToken = token;
  }

  /**
   * A follower fetches from `fetchOffset` on, so it has everything below.
   *
   * It joins the in-sync replicas only if it `hasCommitted`: it has reached the high watermark and the start of this leader
   * epoch. The former leader may have committed records above this broker's high watermark, and they would be lost if a
   * follower without them were elected.
   */
  followerFetched(
    brokerId: number,
    fetchOffset: number,
    brokerEpoch = UNKNOWN_BROKER_EPOCH,
    startOffset = 0,
  ): void {
    // A reassignment adds replicas without a new leader epoch.
    this.#followers ??= new FollowerProgress(this.#state.isr, this.#clock.monotonicMs());
    this.#followers.fetched(brokerId, {
      endOffset: fetchOffset,
      leaderEndOffset: this.log.logEndOffset,
      atMs: this.#clock.monotonicMs(),
      brokerEpoch,
      startOffset,
    });
    const hasCommitted = fetchOffset >= Math.max(this.highWatermark, this.#epochStartOffset);
    if (hasCommitted && !this.#state.isr.includes(brokerId)) {
      if (this.#rules?.isEligible(brokerId, brokerEpoch, this) === true) {
        this.#rules.caughtUp(this, brokerId);
      }
    }
    this.#advance();
  }

  /**
   * Whether further fetches of a follower at the log end would change only the time of its last fetch. Otherwise they may let
   * it join the in-sync replicas, move the high watermark, or confirm a deletion.
   */
  isSettledFor(brokerId: number): boolean {
    const isCommitted = this.highWatermark === this.log.logEndOffset;
    return isCommitted && this.#state.isr.includes(brokerId) && this.deletions.isEmpty;
  }

  /** Takes the time of a follower's last fetch from its session, or no longer. The session must {@link watch} meanwhile. */
  setRepeatedFetch(brokerId: number, fetch: RepeatedFetch | undefined): void {
    this.#followers?.setRepeated(brokerId, fetch);
  }

  watch(watcher: PartitionWatcher): void {
    this.#watchers ??= new SmallSet();
    this.#watchers.add(watcher);
  }

  unwatch(watcher: PartitionWatcher): void {
    this.#watchers?.delete(watcher);
  }

  /** Makes the fetches that leave this partition out look at it again. */
  tellWatchers(): void {
    if (this.#watchers === undefined || this.#watchers.size === 0) return;
    for (const watcher of this.#watchers.list()) watcher.changed();
  }

  /** How far a follower is behind, for the log; `undefined` without followers. */
  describeLag(brokerId: number): string | undefined {
    return this.#followers?.describeLag(brokerId, this.log.logEndOffset, this.#clock.monotonicMs());
  }

  /** The records that a follower lacks; `undefined` until it has fetched in this leader epoch. */
  lagOf(brokerId: number): number | undefined {
    const endOffset = this.#followers?.endOffsetOf(brokerId) ?? NOT_REPLICATED;
    return endOffset === NOT_REPLICATED ? undefined : this.log.logEndOffset - endOffset;
  }

  /** In-sync followers that have the records from `offset` on, with the ends of their logs. */
  *followersWith(
    offset: number,
  ): IterableIterator<{ readonly brokerId: number; readonly endOffset: number }> {
    const followers = this.#followers;
    if (followers === undefined) return;
    for (const brokerId of this.#state.isr) {
      if (brokerId === this.#nodeId || !followers.hasOffset(brokerId, offset)) continue;
      yield { brokerId, endOffset: followers.endOffsetOf(brokerId) };
    }
  }

  /**
   * Whether every replica that could be the next leader has fetched from this one since `sinceMs`. Below
   * `min.insync.replicas` those out of sync can be elected too (KIP-966).
   */
  isFollowedSince(sinceMs: number): boolean {
    const { isr, replicas } = this.#state;
    return (this.isUnderMinIsr ? replicas : isr).every(
      (id) => id === this.#nodeId || this.#followers?.hasFetchedSince(id, sinceMs) === true,
    );
  }

  /** In-sync followers that have not had the whole log since `sinceMs`. */
  laggingSince(sinceMs: number): number[] {
    const { logEndOffset } = this.log;
    return this.#state.isr.filter(
      (id) =>
        id !== this.#nodeId && this.#followers?.isCaughtUp(id, logEndOffset, sinceMs) === false,
    );
  }

  /**
   * Begins a change of the in-sync replicas. `undefined` while another change is under way.
   *
   * Until the controller has answered, those that join count for the high watermark, and so do those that leave. The
   * controller may elect any of them meanwhile, and committed records that the new leader lacks would be lost.
   */
  beginInSyncChange(isr: readonly number[]): InSyncChange | undefined {
    if (!this.isLeader || this.#inSyncChange !== undefined) return undefined;
    const { leaderEpoch, partitionEpoch } = this.#state;
    this.#inSyncChange = {
      isr: isr.map((brokerId) => ({
        brokerId,
        brokerEpoch: this.#followers?.brokerEpochOf(brokerId) ?? UNKNOWN_BROKER_EPOCH,
      })),
      leaderEpoch,
      partitionEpoch,
    };
    return this.#inSyncChange;
  }

  /** Whether this change is under way. */
  isChanging(change: InSyncChange): boolean {
    return this.#inSyncChange === change;
  }

  /** The controller has answered with a new state, or without one has refused the change. */
  endInSyncChange(granted?: Pick<PartitionState, "leaderEpoch" | "partitionEpoch" | "isr">): void {
    this.#inSyncChange = undefined;
    // A new leader epoch comes with the metadata.
    if (granted?.leaderEpoch !== this.leaderEpoch) return;
    const { isr, partitionEpoch } = granted;
    this.update({ ...this.#state, isr, partitionEpoch });
  }

  /** Whether another broker has a replica, and may fetch it from this one. */
  hasFollower(brokerId: number): boolean {
    return brokerId !== this.#nodeId && this.#state.replicas.includes(brokerId);
  }

  /**
   * Takes over the leader's high watermark, as far as this log has the records, and its log start. The log has
   * everything that the leader's answer to a fetch brought.
   */
  followLeader(leader: { readonly highWatermark: number; readonly logStartOffset: number }): void {
    const { log } = this;
    const highWatermark = Math.min(leader.highWatermark, log.logEndOffset);
    if (highWatermark > log.highWatermark) this.#raiseHighWatermark(highWatermark);
    log.advanceLogStartOffset(Math.min(leader.logStartOffset, log.logEndOffset));
  }

  /** Whether this broker leads in `currentLeaderEpoch`, the epoch that a client knows (−1 = none). */
  checkLeader(currentLeaderEpoch: number, replicaId = -1): LeaderCheck {
    const check = this.checkReplica(currentLeaderEpoch, replicaId);
    if (check !== ErrorCode.NONE) return check;
    return this.isLeader ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** Whether a client that knows this epoch can read here, from the leader or from a follower (KIP-392). */
  checkReplica(currentLeaderEpoch: number, replicaId = -1): LeaderCheck {
    if (this.isOffline) return ErrorCode.KAFKA_STORAGE_ERROR;
    // Followers may still copy the sound end of the log. All clients retry after this error, and look for the next leader.
    if (this.isWithdrawn && !this.hasFollower(replicaId)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (currentLeaderEpoch !== UNDEFINED_EPOCH) {
      if (currentLeaderEpoch < this.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
      if (currentLeaderEpoch > this.leaderEpoch) return ErrorCode.UNKNOWN_LEADER_EPOCH;
      // Only the controller asks in an epoch without a leader, to compare the logs for an election.
      if (this.#state.leader === NO_LEADER) return ErrorCode.NONE;
    }
    if (this.#restore === "none") return ErrorCode.NONE;
    // Nobody may take a half-restored log for the whole one, or append to it. All clients retry.
    const isClosed = this.isFilling || !this.hasFollower(replicaId);
    return isClosed ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.NONE;
  }

  /**
   * Checks a client's batch before {@link appendAsLeader}. The check of a {@link LargeBatch} goes
   * on in `log.checkLargeBatch`, in steps.
   */
  checkBatch(
    batch: Buffer,
    nowMs: number,
    acks: Acks,
    allowed: AllowedBatches,
  ): CheckedBatch | RefusedAppend | LargeBatch {
    if (acks === ACKS_ALL && this.isUnderMinIsr) return this.#notEnoughReplicas();
    return this.log.checkBatch(batch, nowMs, allowed);
  }

  /** Appends batches as the leader. `acks=all` is refused while too few replicas are in sync. */
  appendAsLeader(batches: Buffer, options: LeaderAppendOptions): LeaderAppend | RefusedAppend {
    assert(this.isLeader, "a broker must lead a partition to append as its leader", {
      topic: this.topic,
    });
    const { acks } = options;
    if (this.isWithdrawn)
      return refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, "the replica is damaged");
    if (acks === ACKS_ALL && this.isUnderMinIsr) return this.#notEnoughReplicas();
    const result = this.log.appendAsLeader(batches, this.leaderEpoch, options);
    if (result.errorCode !== ErrorCode.NONE) return result;
    const { firstOffset } = result;
    const flushesFirst = this.#flushesBeforeCommit;
    if (result.flushed !== undefined) this.#flushes.add(firstOffset, result.flushed);
    else if (this.#flushes.needsFlush) this.#flushes.add(firstOffset, this.log.flush());
    // A repeated batch may be committed already.
    else if (flushesFirst && result.lastOffset >= this.highWatermark) {
      if (acks === ACKS_ALL || this.hasWaiting) this.#flushes.add(firstOffset, this.log.flush());
      else this.#flushes.delay(firstOffset);
    }
    if (flushesFirst && acks !== ACKS_ALL) this.#acknowledgedTo = this.log.logEndOffset;
    this.followerFetches.grown(batches.length);
    this.#advance();
    const endOffset = result.lastOffset + 1;
    const doneTo = acks === ACKS_ALL ? this.highWatermark : this.#writtenTo();
    if (acks === ACKS_NONE || endOffset <= doneTo) return result;
    const hasFollowers = acks === ACKS_ALL && this.#state.replicas.length > 1;
    const timeoutMs = hasFollowers ? options.timeoutMs : undefined;
    return { ...result, acknowledged: this.#appends.add(endOffset, acks, timeoutMs) };
  }

  /**
   * An only replica acknowledges `acks=1` before its flush. This resolves when those records are below the high watermark, so
   * that a producer finds what it has written. It is `undefined` if there is nothing to wait for.
   */
  flushAcknowledged(): Promise<void> | undefined {
    if (this.#acknowledgedTo <= this.highWatermark) return undefined;
    this.#flushes.beginDelayed();
    return this.#flushes.ended();
  }

  /** Calls `listener` whenever the high watermark moves. Returns a function that ends this. */
  onHighWatermark(listener: (highWatermark: number) => void): () => void {
    this.#watermarkListeners.push(listener);
    return () => {
      this.#watermarkListeners = this.#watermarkListeners.filter((other) => other !== listener);
    };
  }

  addWaiting(fetch: WaitingFetch): void {
    this.#consumers.addWaiting(fetch);
    this.#flushes.beginDelayed();
  }

  removeWaiting(fetch: WaitingFetch): void {
    this.#consumers.removeWaiting(fetch);
  }

  /** Whether a fetch waits for records of this partition. */
  get hasWaiting(): boolean {
    return !this.#consumers.isEmpty;
  }

  /**
   * Ends the waits of requests, because this broker leads no more, has no replica any more, or stops.
   * Appends that wait for followers are refused, because the next leader may not have their records.
   * Without other replicas an append waits only for a flush, and is still acknowledged after it.
   */
  endWaits(): void {
    this.tellWatchers();
    this.#flushes.beginDelayed();
    // The in-sync replicas say nothing: too few of them are the reason why appends wait.
    if (this.#state.replicas.length > 1) this.#appends.refuseReplicated();
    this.#consumers.end();
    this.followerFetches.end();
    this.deletions.end();
  }

  /**
   * The disk of an only replica takes the place of followers. Otherwise a power loss would destroy records that were acknowledged
   * with `acks=all` or read, and a group that has committed them would skip the next records with their offsets.
   */
  get #flushesBeforeCommit(): boolean {
    const { replicas, addingReplicas } = this.#state;
    const isOnly = replicas.length - (addingReplicas?.length ?? 0) === 1;
    return isOnly && this.isLeader && this.log.config.flushesOnlyReplica;
  }

  /** Offset after the last record that `acks=1` need not wait for. */
  #writtenTo(): number {
    return this.#flushesBeforeCommit ? this.log.logEndOffset : this.#flushedTo();
  }

  /** Offset after the last record that counts as replicated on this broker. */
  #flushedTo(): number {
    const { logEndOffset } = this.log;
    return Math.min(this.#flushes.from ?? logEndOffset, logEndOffset);
  }

  /** Offset after the last record that every in-sync follower has, and every one that is about to join. */
  #replicatedTo(): number {
    const { replicas } = this.#state;
    if (replicas.length === 1) return Infinity;
    let least = Infinity;
    for (const brokerId of replicas) {
      if (brokerId === this.#nodeId || !this.#isWaitedFor(brokerId)) continue;
      least = Math.min(least, this.#followers?.endOffsetOf(brokerId) ?? NOT_REPLICATED);
    }
    return least;
  }

  #isWaitedFor(brokerId: number): boolean {
    if (this.#state.isr.includes(brokerId)) return true;
    if (this.#inSyncChange?.isr.some((replica) => replica.brokerId === brokerId) === true)
      return true;
    // Otherwise the high watermark could run away from a follower that has nearly caught up.
    const followers = this.#followers;
    const rules = this.#rules;
    if (followers === undefined || rules === undefined) return false;
    const sinceMs = this.#clock.monotonicMs() - rules.lagMaxMs;
    return (
      followers.isCaughtUp(brokerId, this.log.logEndOffset, sinceMs) &&
      rules.isEligible(brokerId, followers.brokerEpochOf(brokerId), this)
    );
  }

  /** Moves the high watermark up to what every in-sync replica has, and wakes what waits for it. */
  #advance(): void {
    const flushedTo = this.#flushedTo();
    if (!this.isLeader) {
      this.#appends.acknowledge(flushedTo, flushedTo);
      return;
    }
    const target = Math.min(flushedTo, this.#replicatedTo());
    if (target > this.highWatermark && !this.isUnderMinIsr) this.#raiseHighWatermark(target);
    this.#appends.acknowledge(flushedTo, this.highWatermark);
    this.deletions.grown(0);
  }

  #raiseHighWatermark(offset: number): void {
    const { log } = this;
    const before = log.highWatermark;
    log.advanceHighWatermark(offset);
    // Counting may read the log.
    const grown = this.hasWaiting ? log.bytesBetween(before, offset) : 0;
    for (const listener of this.#watermarkListeners) listener(offset);
    this.#consumers.grown(grown);
  }

  #notEnoughReplicas(): RefusedAppend {
    const { isr } = this.#state;
    const { minInsyncReplicas } = this.log.config;
    const message = `${isr.length} in-sync replicas, and min.insync.replicas is ${minInsyncReplicas}`;
    return refused(ErrorCode.NOT_ENOUGH_REPLICAS, message);
  }

  /** The error for a failed flush. Closing or deleting the log ends a flush without a disk error. */
  #flushError(): ErrorCode {
    const isGone = this.isOffline && !this.log.directory.isOffline;
    return isGone ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.KAFKA_STORAGE_ERROR;
  }
}
