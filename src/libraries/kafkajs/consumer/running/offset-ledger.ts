import type { Deadline } from "../../../client/cluster/deadline.ts";
import { CommitQueue, isTransient } from "../../../client/consumer/group/commit-queue.ts";
import { TransactionOffsets } from "../../../client/consumer/group/transaction-offsets.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { KafkaError } from "../../../client/errors/errors.ts";
import { OffsetCommitError } from "../../../client/group/group-offsets.ts";
import type { OffsetToCommit } from "../../../client/group/membership.ts";
import { isCommitNote } from "../../../client/failures/commit-note.ts";
import { OffsetSpec } from "../../../client/consumer/positions/list-offsets.ts";
import { messageOf } from "../../../../common/core/errors.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import type { Timer } from "../../../../common/platform/clock.ts";
import type { TopicOffsets } from "../../producer/types.ts";
import type { Position } from "../arguments.ts";
import { events } from "../events.ts";
import { RerunOffsets } from "./rerun-offsets.ts";
import type { RunContext } from "./run-context.ts";

/** How long a consumer that is stopping waits for the coordinator, for each request. */
export const STOPPING_TIMEOUT_MS = 5_000;

/** How far the handlers have come in a partition, since the consumer got it. */
export interface LedgerEntry {
  /** The offset after the processed records. */
  resolved: number;
  /** The last commit, or else the offset at which reading began. */
  committed: number;
  /** Whether `resolved` has changed since the last commit. */
  isDirty: boolean;
  /** The offset of an automatic commit that has not succeeded yet. */
  owed: number | undefined;
  /** The log was truncated to this offset while a handler was running. */
  resolvedMax: number;
  /** Whether the position comes from a batch or an uncommitted seek, and not from a commit. */
  hasBegun: boolean;
  /** Counts the seeks of the program. A handler from before a seek resolves nothing after it. */
  seeks: number;
  /** The offset that the running call of a handler had committed before its last transaction, or -1. */
  committedInCall: number;
  /** With the option `failures`, the first record that a running `eachBatch` has left out when it resolved a later one. */
  gap: number;
  /** What `commitOffsetsIfNecessary` would have committed beyond the gap. */
  heldBack: Position | undefined;
}

/**
 * Keeps the resolved offsets, and decides when they are committed: never further than kafkajs would commit them. An automatic commit
 * reads its offsets when its turn has come, so it has none of a partition that the consumer has lost meanwhile.
 */
export class OffsetLedger {
  readonly queue: CommitQueue;
  readonly reruns = new RerunOffsets();
  readonly #run: RunContext;
  readonly #entries = new WeakMap<AssignedPartition, LedgerEntry>();
  #lastCommitMs: number;
  /** The number of resolved offsets that are not committed. */
  #uncommitted = 0;
  #isCounted = true;
  /** Whether an automatic commit has failed, and no other one is under way. */
  #isBehind = false;
  readonly #impatience = new AbortController();
  #hasWarnedOfRefusal = false;
  #stopTimer: Timer | undefined;

  constructor(run: RunContext) {
    this.#run = run;
    this.queue = new CommitQueue(run.core, (partition) => this.#onStored(partition));
    this.queue.startRenewals();
    run.core.onStartToSave = () =>
      run.settings.autoCommit
        ? this.#inBackground(this.#commitOwed(false))
        : this.queue.saveStarts();
    this.#lastCommitMs = this.#nowMs();
  }

  /** A batch begins at this offset. It differs from the resolved one only if the log no longer has that offset. */
  begin(partition: AssignedPartition, from: number): LedgerEntry {
    const entry = this.entryOf(partition, from);
    this.resolve(entry, from);
    entry.hasBegun = true;
    return entry;
  }

  hasBegun(partition: AssignedPartition): boolean {
    return this.#entries.get(partition)?.hasBegun === true;
  }

  /** The first offset that is not processed, if a handler has had the partition. */
  firstUndone(partition: AssignedPartition): number | undefined {
    const entry = this.#entries.get(partition);
    return entry && Math.min(entry.resolved, entry.gap, this.#waitingSeek(partition));
  }

  /**
   * A handler has thrown, perhaps after its transaction was committed. Resolves the offset of such a transaction, because a retry
   * would repeat its results. Returns false if the signal is aborted before the outcome is known.
   */
  async settleTransaction(partition: AssignedPartition, signal: AbortSignal): Promise<boolean> {
    const entry = this.#entries.get(partition);
    if (partition.progress.lastOffer === undefined || entry === undefined) return true;
    const transactions = new TransactionOffsets(this.#run.core, this.queue);
    const byLast = await transactions.committedByLastCall(partition, signal);
    if (byLast === undefined) return false;
    const committed = Math.max(byLast, entry.committedInCall);
    partition.progress.forgetOffer();
    if (committed > entry.resolved) {
      this.resolve(entry, Math.min(committed, partition.position));
      partition.progress.takeBackHandled(entry.resolved);
    }
    // The offset of an aborted transaction has counted as committed.
    this.#noteCommitted(partition, partition.progress.committed.offset);
    return true;
  }

  resolve(entry: LedgerEntry, wanted: number): void {
    const offset = Math.min(wanted, entry.resolvedMax);
    if (offset === entry.resolved) return;
    this.#uncommitted += offset - entry.resolved;
    entry.resolved = offset;
    entry.isDirty = true;
  }

  /** `eachBatch` has thrown, so the records from this offset on are not known to be processed. */
  takeBack(entry: LedgerEntry, offset: number): void {
    this.resolve(entry, Math.min(entry.resolved, offset));
    if (entry.owed !== undefined) entry.owed = Math.min(entry.owed, offset);
    entry.gap = Infinity;
    entry.heldBack = undefined;
  }

  /** Returns the offsets that pass no gap, and keeps the others for {@link commitHeldBack}. The default is the resolved ones. */
  holdBack(given: readonly Position[] | undefined): readonly Position[] | undefined {
    if (this.#run.retries === undefined) return given;
    const free: Position[] = [];
    for (const position of given ?? this.#news("resolved", true)) {
      const known = this.#run.core.find(position.topic, position.partition);
      const entry = known && this.#entries.get(known);
      if (entry !== undefined && position.offset > entry.gap) entry.heldBack = position;
      else free.push(position);
    }
    return given && free;
  }

  /** `eachBatch` has returned, so the records in its gaps are processed. */
  async commitHeldBack(partition: AssignedPartition): Promise<void> {
    const entry = this.entryOf(partition, partition.position);
    const { heldBack, committed, resolvedMax } = entry;
    entry.heldBack = undefined;
    if (heldBack === undefined || partition.isGone) return;
    const limit = Math.min(resolvedMax, this.#waitingSeek(partition));
    if (heldBack.offset > committed && heldBack.offset <= limit) await this.commit([heldBack]);
  }

  /** The program has moved the position. As in kafkajs, the commit of a seek emits no event. */
  moved(partition: AssignedPartition, offset: number): void {
    const entry = this.entryOf(partition, partition.progress.committed.offset);
    entry.seeks++;
    entry.hasBegun = !this.#run.settings.autoCommit;
    entry.resolvedMax = Infinity;
    entry.resolved = offset;
    entry.isDirty = true;
    this.#isCounted = false;
    if (!this.#run.settings.autoCommit) return;
    // Until the commit succeeds, the group's offset may differ from any that this consumer knows.
    entry.committed = -1;
    entry.owed = offset;
    this.#inBackground(this.#commitOwed(false));
  }

  /** The client has moved the position. A running handler has records that the log has lost, and must not resolve their offsets. */
  limit(partition: AssignedPartition): void {
    const entry = this.#entries.get(partition);
    if (entry === undefined) return;
    entry.resolvedMax = partition.position;
    entry.owed = undefined;
    this.resolve(entry, entry.resolved);
  }

  /**
   * The client has moved a position that the log does not have. A commit beyond the end of the log must not stay, even
   * without `autoCommit`: once the log has grown, it would be valid, and the next owner would skip the records before it.
   */
  reset(partition: AssignedPartition): void {
    const { position } = partition;
    const committedOffset = partition.progress.committed.offset;
    this.moved(partition, position);
    if (this.#run.settings.autoCommit || committedOffset <= position) return;
    this.entryOf(partition, position).owed = position;
    this.#inBackground(this.#commitOwed(false));
  }

  /** Completes the offsets for a transaction. Those of partitions that this consumer never had may be those of another one. */
  identify(offsets: readonly OffsetToCommit[]): OffsetToCommit[] {
    const { history } = this.#run.core;
    return this.reruns
      .translate(offsets)
      .flatMap((offset) =>
        history.find(topicPartitionName(offset.topic, offset.partition)) === undefined
          ? offset
          : this.queue.identify([offset]),
      );
  }

  /** The resolved offsets that are not committed. Partitions are strings at run time, as in kafkajs. */
  uncommitted(): TopicOffsets[] {
    return byTopic(this.#news("resolved", true), String);
  }

  /** Whether `autoCommitInterval` or `autoCommitThreshold` is reached. */
  isDue(nowMs: number): boolean {
    if (!this.#isCounted) this.#count();
    const { commitIntervalMs, commitThreshold } = this.#run.settings;
    return this.#uncommitted >= commitThreshold || nowMs - this.#lastCommitMs >= commitIntervalMs;
  }

  /**
   * Commits the resolved offsets if `autoCommit` is on. Rejects only with errors that a later commit would get too.
   * `handled` is the partition of which a handler has just got records.
   */
  async autoCommit(handled: AssignedPartition | undefined): Promise<void> {
    if (!this.#run.settings.autoCommit) return;
    for (const entry of this.#allEntries()) entry.owed = entry.resolved;
    await this.#commitOwed(true, handled);
  }

  /** Repeats an automatic commit that has failed, because no further batch may come. */
  catchUp(): void {
    if (this.#isBehind) this.#inBackground(this.#commitOwed(this.#run.settings.autoCommit));
  }

  /** Commits for the program: the given offsets, or else the resolved ones. Rejects with an error of kafkajs. */
  async commit(given?: readonly Position[]): Promise<void> {
    const { owner } = this.#run;
    const named =
      given &&
      this.queue.identify(
        this.reruns.translate(given).map((offset) => ({ ...offset, leaderEpoch: -1 })),
      );
    try {
      await this.#enqueue(
        () => named ?? this.#news(),
        owner.callTimeoutMs,
        given ? Number : String,
      );
    } catch (thrown) {
      throw owner.errorOf(thrown);
    }
  }

  /** Commits what was resolved since the last commit, because the group is rebalancing. */
  async commitForRebalance(): Promise<void> {
    for (const entry of this.#allEntries()) {
      if (entry.isDirty && this.#run.settings.autoCommit) entry.owed = entry.resolved;
    }
    await this.#commitOwed(this.#run.settings.autoCommit);
  }

  /**
   * The last commit before the consumer gives up its partitions. kafkajs commits nothing when it stops, so this only completes the
   * commits that were due, and a waiting seek that goes back.
   */
  async handOver(): Promise<void> {
    const { core, settings, owner } = this.#run;
    const partitions = [...core.partitions.values()];
    for (const partition of settings.autoCommit ? partitions : []) {
      const seek = this.#waitingSeek(partition);
      if (seek < partition.position) this.entryOf(partition, partition.position).owed = seek;
    }
    await this.#commitOwed(settings.autoCommit);
    if (this.#run.retries !== undefined)
      await this.queue.updateNotes(partitions, () => this.#deadline(owner.requestTimeoutMs));
    if (!settings.autoCommit)
      await this.queue.handOver(partitions, () => this.#deadline(owner.requestTimeoutMs));
  }

  /** The consumer is stopping, so an unavailable coordinator must not hold it up for long. */
  hurry(): void {
    const { clock } = this.#run.core.cluster.platform;
    this.#stopTimer ??= clock.setTimer(STOPPING_TIMEOUT_MS, () => this.#impatience.abort());
  }

  close(): void {
    this.queue.stopRenewals();
    this.#stopTimer?.cancel();
    this.#impatience.abort();
  }

  /** As in kafkajs, the offsets of a transaction count as committed before it ends. The queue learns of them only at its commit. */
  sentInTransaction(offsets: readonly OffsetToCommit[]): void {
    for (const sent of offsets) {
      const { topic, partition, offset, topicId } = sent;
      const known = this.#run.core.find(topic, partition);
      if (known?.isOfOtherTopic(topicId) !== false) continue;
      if (this.#run.retries !== undefined) this.#noteOffer(known, sent);
      this.#noteCommitted(known, offset);
    }
  }

  /** Keeps what {@link settleTransaction} needs. One call of `eachBatch` may run several transactions. */
  #noteOffer(partition: AssignedPartition, offset: OffsetToCommit): void {
    const { lastOffer, committed } = partition.progress;
    const entry = this.#entries.get(partition);
    if (entry === undefined) return;
    if (lastOffer === undefined) entry.committedInCall = -1;
    else if (lastOffer.beforeOffset !== committed.offset) entry.committedInCall = committed.offset;
    partition.progress.offer(offset);
  }

  #onStored(partition: AssignedPartition): void {
    // An offset of truncated records is replaced, even by the same number.
    this.#noteCommitted(
      partition,
      partition.progress.mayCommitBack ? -1 : partition.progress.committed.offset,
    );
  }

  #noteCommitted(partition: AssignedPartition, offset: number): void {
    const entry = this.#entries.get(partition);
    if (entry === undefined) return;
    entry.committed = offset;
    this.#isCounted = false;
    if (entry.resolved === entry.committed) entry.isDirty = false;
    if (entry.owed === entry.committed || !this.#run.settings.autoCommit) entry.owed = undefined;
  }

  #allEntries(): LedgerEntry[] {
    return [...this.#run.core.partitions.values()].flatMap((one) => this.#entries.get(one) ?? []);
  }

  /** `from` is where the entry begins, if the partition has none yet. */
  entryOf(partition: AssignedPartition, from: number): LedgerEntry {
    const known = this.#entries.get(partition);
    const entry = known ?? {
      resolved: from,
      committed: from,
      isDirty: false,
      owed: undefined,
      resolvedMax: Infinity,
      hasBegun: false,
      seeks: 0,
      committedInCall: -1,
      gap: Infinity,
      heldBack: undefined,
    };
    this.#entries.set(partition, entry);
    return entry;
  }

  /** The offsets that differ from the committed ones. A transaction needs those beyond gaps too, or its results would repeat. */
  #news(kind: "resolved" | "owed" = "resolved", passesGaps = false): OffsetToCommit[] {
    const news: OffsetToCommit[] = [];
    for (const partition of this.#run.core.partitions.values()) {
      const entry = this.#entries.get(partition);
      const wanted = entry?.[kind];
      if (entry === undefined || wanted === undefined) continue;
      // A gap does not undo a commit of the program.
      const gap = passesGaps ? Infinity : Math.max(entry.gap, entry.committed);
      // A handler that seeks back has not processed the records from there on, so no commit passes a waiting seek.
      const offset = Math.min(wanted, gap, this.#waitingSeek(partition));
      if (offset !== entry.committed) news.push(partition.offsetToCommit(offset));
      else if (kind === "owed") entry.owed = undefined;
    }
    return news;
  }

  #waitingSeek({ name }: AssignedPartition): number {
    const seek = this.#run.controls.seeks.get(name) ?? OffsetSpec.latest;
    return seek === OffsetSpec.latest ? Infinity : Math.max(0, seek);
  }

  async #commitOwed(isEvent: boolean, handled?: AssignedPartition): Promise<void> {
    const { owner, logger } = this.#run;
    this.#isBehind = false;
    try {
      await this.#enqueue(
        () => this.#news("owed"),
        owner.requestTimeoutMs,
        isEvent ? String : undefined,
      );
      this.#hasWarnedOfRefusal = false;
    } catch (thrown) {
      const isCancelled = thrown instanceof KafkaError && thrown.code === "CANCELLED";
      const isExtra = isRefusedExtra(thrown, handled);
      if (!isCancelled && !isExtra && !isTransient(thrown)) throw owner.errorOf(thrown);
      this.#isBehind = true;
      if (isExtra && this.#hasWarnedOfRefusal) return;
      this.#hasWarnedOfRefusal = isExtra;
      const { group: groupId } = this.#run.member.metadata;
      logger.warn("Offsets could not be committed for now", { groupId, error: messageOf(thrown) });
    }
  }

  #count(): void {
    this.#isCounted = true;
    if (this.#run.settings.commitThreshold === Infinity) return;
    this.#uncommitted = this.#allEntries().reduce((sum, one) => sum + uncommittedOf(one), 0);
  }

  #inBackground(commit: Promise<void>): void {
    commit.catch((thrown: unknown) => this.#run.core.fail(thrown));
  }

  #deadline(timeoutMs: number): Deadline {
    const { cluster } = this.#run.core;
    return this.#stopTimer === undefined
      ? cluster.deadline({ timeoutMs, signal: this.#impatience.signal })
      : cluster.deadline({ timeoutMs: Math.min(timeoutMs, STOPPING_TIMEOUT_MS) });
  }

  /** `showPartition` converts the partitions for the event. Without it there is no event. */
  async #enqueue(
    offsetsOf: () => readonly OffsetToCommit[],
    timeoutMs: number,
    showPartition: ShowPartition | undefined,
  ): Promise<void> {
    const { member, owner } = this.#run;
    const deadline = this.#deadline(timeoutMs);
    const offsets = await this.queue.commit(offsetsOf, () => deadline);
    if (showPartition === undefined) return;
    this.#lastCommitMs = this.#nowMs();
    if (offsets.length === 0 || !owner.instrumentation.has(events.COMMIT_OFFSETS)) return;
    const { group: groupId, memberId, generationId: groupGenerationId } = member.metadata;
    const topics = byTopic(offsets, showPartition);
    owner.instrumentation.emit(events.COMMIT_OFFSETS, {
      groupId,
      memberId,
      groupGenerationId,
      topics,
    });
  }

  #nowMs(): number {
    return this.#run.core.cluster.platform.clock.monotonicMs();
  }
}

/** Whether a permission is missing only for offsets that kafkajs would not have committed yet, such as starts and markers. */
function isRefusedExtra(thrown: unknown, handled: AssignedPartition | undefined): boolean {
  if (!(thrown instanceof KafkaError) || !thrown.code.endsWith("_AUTHORIZATION_FAILED"))
    return false;
  if (handled === undefined) return true;
  return (
    thrown instanceof OffsetCommitError &&
    thrown.failures.every(({ topic }) => topic !== handled.topic)
  );
}

type ShowPartition = (partition: number) => number | string;

function byTopic(
  offsets: readonly Omit<OffsetToCommit, "leaderEpoch">[],
  showPartition: ShowPartition,
): TopicOffsets[] {
  return [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topic, of]) => ({
    topic,
    partitions: of.map(({ partition, offset, metadata }) => ({
      partition: showPartition(partition) as number,
      offset: String(offset),
      ...(metadata === undefined || isCommitNote(metadata) ? {} : { metadata }),
    })),
  }));
}

function uncommittedOf({ resolved, committed }: LedgerEntry): number {
  return committed < 0 ? 0 : Math.max(0, resolved - committed);
}
