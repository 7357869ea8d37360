import type { Deadline } from "../../../client/cluster/deadline.ts";
import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { KafkaError } from "../../../client/errors.ts";
import { OffsetCommitError } from "../../../client/group/group-offsets.ts";
import type { OffsetToCommit } from "../../../client/group/membership.ts";
import { OffsetSpec } from "../../../client/consumer/positions/list-offsets.ts";
import type { Timer } from "../../../platform/clock.ts";
import type { TopicOffsets } from "../../producer/types.ts";
import type { Position } from "../arguments.ts";
import { events } from "../events.ts";
import type { RunContext } from "./run-context.ts";

/** How long a consumer that is stopping waits for the coordinator, for each request. */
export const STOPPING_TIMEOUT_MS = 5_000;

/** How far the handlers have come in a partition, since the consumer got it. */
export interface Progress {
  /** The offset after the processed records. */
  resolved: number;
  /** The last commit, or else the offset at which reading began. */
  committed: number;
  /** Whether `resolved` has changed since the last commit. */
  isDirty: boolean;
  /** Counts the seeks of the program. A handler from before a seek resolves nothing after it. */
  seeks: number;
}

/**
 * Keeps the resolved offsets, and commits them. Commits are sent one at a time and in order. An automatic commit reads
 * its offsets when its turn has come, so it has none of a partition that the consumer has lost meanwhile.
 */
export class OffsetLedger {
  readonly #run: RunContext;
  readonly #progress = new WeakMap<AssignedPartition, Progress>();
  /** Without `autoCommit`: the offsets that must replace committed offsets beyond the end of their logs. */
  readonly #corrections = new Map<AssignedPartition, number>();
  #tail: Promise<unknown> = Promise.resolve();
  #lastCommitMs: number;
  /** The number of resolved offsets that are not committed. */
  #uncommitted = 0;
  /** Whether an automatic commit has failed, and no other one is under way. */
  #isBehind = false;
  readonly #impatience = new AbortController();
  #stopTimer: Timer | undefined;

  constructor(run: RunContext) {
    this.#run = run;
    this.#lastCommitMs = this.#nowMs();
  }

  /** A batch begins at this offset. It differs from the resolved one only if the log no longer has that offset. */
  begin(partition: AssignedPartition, from: number): Progress {
    const isFirst = !this.#progress.has(partition);
    const progress = this.#progressOf(partition, from);
    this.resolve(progress, from);
    if (isFirst) this.#inBackground(this.#commitStarts([partition]));
    return progress;
  }

  resolve(progress: Progress, offset: number): void {
    if (offset === progress.resolved) return;
    this.#uncommitted += offset - progress.resolved;
    progress.resolved = offset;
    progress.isDirty = true;
  }

  /** The program has moved the position. As in kafkajs, the commit of a seek emits no event. */
  moved(partition: AssignedPartition, offset: number): void {
    const progress = this.#progressOf(partition, partition.committedOffset);
    progress.seeks++;
    progress.resolved = offset;
    progress.isDirty = true;
    this.#count();
    if (!this.#run.settings.autoCommit) return;
    // Until the commit succeeds, the group's offset may differ from any that this consumer knows.
    progress.committed = -1;
    const offsetsOf = (): Position[] =>
      partition.isGone ? [] : this.#positionOf(partition, offset);
    this.#inBackground(this.#commitAutomatically(offsetsOf, false));
  }

  /**
   * The client has moved a position that the log does not have. A commit beyond the end of the log must not stay, even
   * without `autoCommit`: once the log has grown, it would be valid, and the next owner would skip the records before it.
   */
  reset(partition: AssignedPartition): void {
    const { position, committedOffset } = partition;
    this.moved(partition, position);
    if (this.#run.settings.autoCommit || committedOffset <= position) return;
    this.#corrections.set(partition, position);
    this.#inBackground(this.#commitCorrections());
  }

  /** Binds the offsets of this consumer's partitions for a transaction. The others may be those of another consumer. */
  withTopicIds(offsets: readonly OffsetToCommit[]): OffsetToCommit[] {
    const { core } = this.#run;
    return offsets.flatMap((offset) =>
      core.find(offset.topic, offset.partition) === undefined
        ? offset
        : core.withTopicIds([offset]),
    );
  }

  /** Offsets were committed, by this consumer or in a transaction. */
  stored(offsets: readonly OffsetToCommit[]): void {
    for (const { topic, partition, offset, topicId } of offsets) {
      const assigned = this.#run.core.find(topic, partition);
      if (assigned === undefined || assigned.isOfOtherTopic(topicId)) continue;
      assigned.committedOffset = offset;
      this.#corrections.delete(assigned);
      const progress = this.#progress.get(assigned);
      if (progress === undefined) continue;
      progress.committed = offset;
      if (progress.resolved === offset) progress.isDirty = false;
    }
    this.#count();
  }

  /** The resolved offsets that are not committed. Partitions are strings at run time, as in kafkajs. */
  uncommitted(): TopicOffsets[] {
    return byTopic(this.#news(), String);
  }

  /** Whether `autoCommitInterval` or `autoCommitThreshold` is reached. */
  isDue(nowMs: number): boolean {
    const { commitIntervalMs, commitThreshold } = this.#run.settings;
    return this.#uncommitted >= commitThreshold || nowMs - this.#lastCommitMs >= commitIntervalMs;
  }

  /** Commits the resolved offsets if `autoCommit` is on. Rejects only with errors that a later commit would get too. */
  async autoCommit(): Promise<void> {
    if (this.#run.settings.autoCommit) await this.#commitAutomatically(() => this.#news(), true);
  }

  /** Repeats an automatic commit that has failed, because no further batch may come. */
  catchUp(): void {
    if (!this.#isBehind) return;
    this.#isBehind = false;
    this.#inBackground(this.autoCommit());
    this.#inBackground(this.#commitCorrections());
  }

  /** Commits for the program: the given offsets, or else the resolved ones. Rejects with an error of kafkajs. */
  async commit(given?: readonly Position[]): Promise<void> {
    const { owner } = this.#run;
    const offsetsOf = (): readonly Position[] => given ?? this.#news();
    try {
      await this.#enqueue(offsetsOf, this.#deadline(owner.callTimeoutMs), given ? Number : String);
    } catch (thrown) {
      throw owner.errorOf(thrown);
    }
  }

  /** The last commit before the consumer gives up partitions. Also waits for the commits that are under way. */
  async handOver(partitions: readonly AssignedPartition[], isRebalance: boolean): Promise<void> {
    if (isRebalance) await this.#commitStarts(partitions);
    await this.#commitCorrections();
    const isOwed = (partition: AssignedPartition): boolean =>
      this.#run.settings.autoCommit && this.#progress.get(partition)?.isDirty === true;
    await this.#commitAutomatically(() => this.#news(partitions.filter(isOwed)), true);
  }

  /** The consumer is stopping, so an unavailable coordinator must not hold it up for long. */
  hurry(): void {
    const { clock } = this.#run.core.cluster.platform;
    this.#stopTimer ??= clock.setTimer(STOPPING_TIMEOUT_MS, () => this.#impatience.abort());
  }

  close(): void {
    this.#stopTimer?.cancel();
    this.#impatience.abort();
  }

  /**
   * Commits where reading began, in partitions that are read from their end and have no commit. Otherwise the next
   * owner would begin at a later end, and its first commit would skip the records in between.
   */
  async #commitStarts(partitions: readonly AssignedPartition[]): Promise<void> {
    const lacksStart = (partition: AssignedPartition): boolean =>
      partition.resetsTo === "latest" &&
      partition.committedOffset < 0 &&
      partition.wanted?.kind !== "start" &&
      !partition.isGone;
    if (!this.#run.settings.autoCommit || !partitions.some(lacksStart)) return;
    const startOf = (partition: AssignedPartition): Position[] =>
      this.#positionOf(partition, this.#progress.get(partition)?.committed ?? partition.position);
    await this.#commitAutomatically(() => partitions.filter(lacksStart).flatMap(startOf), false);
  }

  async #commitCorrections(): Promise<void> {
    const corrections = this.#corrections;
    if (corrections.size === 0) return;
    const offsetsOf = (): Position[] => {
      for (const partition of corrections.keys())
        if (partition.isGone) corrections.delete(partition);
      return [...corrections].flatMap(([partition, offset]) => this.#positionOf(partition, offset));
    };
    await this.#commitAutomatically(offsetsOf, false);
  }

  #progressOf(partition: AssignedPartition, from: number): Progress {
    const known = this.#progress.get(partition);
    const progress = known ?? { resolved: from, committed: from, isDirty: false, seeks: 0 };
    this.#progress.set(partition, progress);
    return progress;
  }

  #news(partitions: Iterable<AssignedPartition> = this.#run.core.partitions.values()): Position[] {
    const news: Position[] = [];
    for (const partition of partitions) {
      const progress = this.#progress.get(partition);
      if (progress === undefined || partition.isGone) continue;
      const [position] = this.#positionOf(partition, progress.resolved);
      if (position !== undefined && position.offset !== progress.committed) news.push(position);
    }
    return news;
  }

  /** A handler that seeks back has not processed the records from there on, so no commit passes a waiting seek. */
  #positionOf({ topic, partition, name }: AssignedPartition, resolved: number): Position[] {
    const seek = this.#run.controls.seeks.get(name) ?? OffsetSpec.latest;
    const offset = seek === OffsetSpec.latest ? resolved : Math.min(resolved, seek);
    return offset < 0 ? [] : [{ topic, partition, offset }];
  }

  #count(): void {
    if (this.#run.settings.commitThreshold === Infinity) return;
    this.#uncommitted = 0;
    for (const partition of this.#run.core.partitions.values()) {
      const { resolved = 0, committed = 0 } = this.#progress.get(partition) ?? {};
      if (committed >= 0) this.#uncommitted += Math.max(0, resolved - committed);
    }
  }

  async #commitAutomatically(offsetsOf: () => Position[], isEvent: boolean): Promise<void> {
    const { owner, logger } = this.#run;
    if (isEvent) this.#isBehind = false;
    try {
      const deadline = this.#deadline(owner.requestTimeoutMs);
      await this.#enqueue(offsetsOf, deadline, isEvent ? String : undefined);
    } catch (thrown) {
      if (!isTransient(thrown)) throw owner.errorOf(thrown);
      this.#isBehind = true;
      const { group: groupId } = this.#run.member.metadata;
      logger.warn("Offsets could not be committed for now", { groupId, error: thrown.message });
    }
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
  #enqueue(
    offsetsOf: () => readonly Position[],
    deadline: Deadline,
    showPartition: ShowPartition | undefined,
  ): Promise<void> {
    const { core, member, owner } = this.#run;
    const committing = this.#tail.then(async () => {
      const offsets = core.withTopicIds(
        offsetsOf().map((offset) => ({ ...offset, leaderEpoch: -1 })),
      );
      const { group: groupId, memberId, generationId: groupGenerationId } = member.metadata;
      await member.commit(offsets, deadline);
      this.stored(offsets);
      if (showPartition === undefined) return;
      this.#lastCommitMs = this.#nowMs();
      if (offsets.length === 0 || !owner.instrumentation.has(events.COMMIT_OFFSETS)) return;
      const topics = byTopic(offsets, showPartition);
      const payload = { groupId, memberId, groupGenerationId, topics };
      owner.instrumentation.emit(events.COMMIT_OFFSETS, payload);
    });
    this.#tail = committing.catch(() => undefined);
    return committing;
  }

  #nowMs(): number {
    return this.#run.core.cluster.platform.clock.monotonicMs();
  }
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
      ...(metadata === undefined ? {} : { metadata }),
    })),
  }));
}

/** Whether a later commit may succeed, or the partitions are about to be revoked. */
function isTransient(thrown: unknown): thrown is KafkaError {
  if (thrown instanceof OffsetCommitError)
    return thrown.failures.every(({ error }) => error.retriable);
  if (!(thrown instanceof KafkaError)) return false;
  return thrown.retriable || thrown.needsRejoin || ["TIMED_OUT", "CANCELLED"].includes(thrown.code);
}
