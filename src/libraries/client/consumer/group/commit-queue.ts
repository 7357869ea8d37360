import { messageOf } from "../../../../common/core/errors.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { ZERO_UUID, type Uuid } from "../../../../common/core/uuid.ts";
import type { Timer } from "../../../../common/platform/clock.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { isRetriableError, KafkaError } from "../../errors/errors.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import type { Membership, OffsetToCommit } from "../../group/membership.ts";
import { RenewalLock } from "../../group/renewal-lock.ts";
import { topicIdOf } from "../../reading/leaders.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { NO_COMMIT, type StoredCommit } from "../state/partition-progress.ts";
import { CommitNotes } from "./commit-notes.ts";

/** A crash has no last commit, so offsets are renewed at this age. Brokers keep them for a week by default. */
const RENEWAL_AGE_MS = 3_600_000;
const RENEWAL_CHECK_MS = 60_000;
/** Offsets of this age are renewed when their partitions are given up. */
const HANDOVER_AGE_MS = 10_000;
/** How long a renewal waits for the offsets, which an open transaction holds back. */
const RENEWAL_FETCH_MS = 2_000;
/** A partition gets at most one note in this time. */
const NOTE_INTERVAL_MS = 1_000;

/**
 * The only place where a consumer commits. It sends one commit at a time and in order, adds the topic id and leader epoch of each
 * offset, and keeps unchanged offsets from expiring. Its callers decide which offsets are processed.
 */
export class CommitQueue {
  readonly lock: RenewalLock = new RenewalLock();
  readonly #core: ConsumerCore;
  readonly #onStored: ((partition: AssignedPartition) => void) | undefined;
  #tail: Promise<unknown> = Promise.resolve();
  #renewalTimer: Timer | undefined;
  #noteTimer: Timer | undefined;
  readonly #notes: CommitNotes;
  /** Whether the program may commit in a way that this queue does not see, such as in a transaction of another library. */
  #mayCommitElsewhere: boolean;
  /** The position of each partition at the last check for renewals, and since when it has been there. */
  readonly #positions = new WeakMap<AssignedPartition, { position: number; sinceMs: number }>();

  /** `onStored` is called for each partition whose offset was committed. */
  constructor(core: ConsumerCore, onStored?: (partition: AssignedPartition) => void) {
    this.#core = core;
    this.#onStored = onStored;
    this.#notes = new CommitNotes(core);
    this.#mayCommitElsewhere = core.options.commit === "manual";
  }

  /** Resolves when the commits so far have ended, well or not. */
  async settled(): Promise<void> {
    await this.#tail;
  }

  /**
   * Commits the offsets that `offsetsOf` returns when its turn has come, and resolves with them.
   * The starts of partitions without a commit are saved too: the next owner would otherwise begin at a later end.
   */
  commit(
    offsetsOf: () => readonly OffsetToCommit[],
    deadlineOf: () => Deadline,
  ): Promise<readonly OffsetToCommit[]> {
    return this.#inTurn(async () => {
      const offsets = this.bind(offsetsOf());
      const isManual = this.#core.options.commit === "manual";
      if (offsets.length === 0 && isManual) return offsets;
      this.#mayCommitElsewhere = false;
      await this.#sendWithNotes(isManual ? offsets : this.#withStarts(offsets), deadlineOf());
      if (isManual) this.saveStarts();
      return offsets;
    });
  }

  /** Gives offsets that the program has named the topic id and leader epoch with which they were read, and binds them. */
  identify(offsets: readonly OffsetToCommit[]): OffsetToCommit[] {
    const { history } = this.#core;
    return this.bind(
      offsets.map((given) => ({
        ...given,
        ...history
          .find(nameOfPartition(given))
          ?.identify(given, this.#core.find(given.topic, given.partition)?.position),
      })),
    );
  }

  /**
   * Prepares offsets for a commit or a transaction. Leaves out those of topics that are known to be replaced: committed to a
   * re-created topic, they would make the group skip its first records.
   */
  bind(offsets: readonly OffsetToCommit[]): OffsetToCommit[] {
    return offsets.flatMap(({ topicId, ...offset }) => {
      const metadata = this.#notes.metadataOf(offset);
      return (
        this.#withTopicId(metadata === undefined ? offset : { ...offset, metadata }, topicId) ?? []
      );
    });
  }

  /** Whether a commit of the stored offset would have another note. */
  hasNewNote(offset: OffsetToCommit, { metadata = "" }: StoredCommit): boolean {
    const plain = { ...offset, metadata: this.#notes.metadataOf(offset) };
    return (this.#notes.withFailures(plain).metadata ?? "") !== metadata;
  }

  /** A transaction has committed these offsets. */
  storedByTransaction(offsets: readonly OffsetToCommit[]): void {
    this.#stored(offsets);
    this.saveStarts();
  }

  /** Saves the starts for a program that commits by itself. It may have committed them in another way, which a renewal finds out. */
  saveStarts(): void {
    const { partitions, cluster } = this.#core;
    const unsaved = [...partitions.values()].filter(lacksStart);
    if (this.#savesStarts) void this.#renew(unsaved, () => cluster.deadline());
  }

  get #savesStarts(): boolean {
    return this.#core.rules.mayNeverCommit !== true || this.#core.history.hasCommits;
  }

  /** Renews offsets from now on, and keeps their notes up to date. */
  startRenewals(): void {
    const { cluster, partitions, options } = this.#core;
    if (options.retryPolicy !== undefined) this.#noteTimer ??= this.#scheduleNotes();
    this.#renewalTimer ??= cluster.platform.clock.setTimer(RENEWAL_CHECK_MS, () => {
      const timer = this.#renewalTimer;
      // Looking a topic up keeps it in the metadata cache. The topic of a paused partition would otherwise count as deleted.
      const existing = [...partitions.values()].filter((one) => this.#exists(one));
      const due = existing.filter((one) => this.#isOlder(one, RENEWAL_AGE_MS));
      void this.#renew(due, () => cluster.deadline()).then(() => {
        if (this.#renewalTimer !== timer) return;
        this.#renewalTimer = undefined;
        this.startRenewals();
      });
    });
  }

  stopRenewals(): void {
    this.#renewalTimer?.cancel();
    this.#renewalTimer = undefined;
    this.#noteTimer?.cancel();
    this.#noteTimer = undefined;
  }

  /**
   * Commits outdated notes again, and with manual commits passes dead letters. The offsets are fetched as for a renewal, so no
   * commit of the program is undone. Never rejects, because the next call tries again.
   */
  async updateNotes(
    partitions: readonly AssignedPartition[],
    deadlineOf: () => Deadline,
  ): Promise<void> {
    const core = this.#core;
    const isDue = (one: AssignedPartition): boolean => this.#exists(one) && this.#notes.isDue(one);
    if (core.options.retryPolicy === undefined || !partitions.some(isDue)) return;
    const update = async (): Promise<void> => {
      // A worker commits only through the lock, so a call that hangs before its first commit gets a note too.
      const isGuarded =
        this.#mayCommitElsewhere && !this.lock.isUsed && !core.history.expectsCommits;
      const due = partitions.filter(
        (one) => isDue(one) && !(isGuarded && core.loop?.isAtWorkOn?.(one) === true),
      );
      const held = isGuarded ? due : [];
      for (const partition of held) core.setRenewing(partition, true);
      try {
        await this.#sendUpdates(due, deadlineOf);
      } catch (thrown) {
        if (this.#notes.handleRefusal(thrown)) return;
        const reason = messageOf(thrown);
        core.cluster.logger.debug("the notes of commits are updated later", { reason });
      } finally {
        for (const partition of held) core.setRenewing(partition, false);
      }
    };
    await this.#inTurn(() => this.lock.renewNext(update));
  }

  #scheduleNotes(): Timer {
    const { cluster, partitions } = this.#core;
    const timer = cluster.platform.clock.setTimer(NOTE_INTERVAL_MS, () => {
      void this.updateNotes([...partitions.values()], () => cluster.deadline()).then(() => {
        if (this.#noteTimer === timer) this.#noteTimer = this.#scheduleNotes();
      });
    });
    return timer;
  }

  async #sendUpdates(
    partitions: readonly AssignedPartition[],
    deadlineOf: () => Deadline,
  ): Promise<void> {
    const { cluster, membership } = this.#core;
    if (partitions.length === 0 || membership === undefined) return;
    const deadline = cluster.deadline({ timeoutMs: RENEWAL_FETCH_MS });
    const fetched = await membership.fetchCommitted(partitions, deadline);
    const byName = new Map(fetched.map((offset) => [nameOfPartition(offset), offset]));
    const updates = partitions.flatMap((partition) => {
      if (!this.#exists(partition)) return [];
      const stored: StoredCommit =
        byName.get(partition.name) ?? lostCommitOf(partition) ?? NO_COMMIT;
      partition.progress.found(stored);
      const update = this.#notes.updateOf(partition, stored);
      if (update === undefined) return [];
      const { topicId, ...place } = update;
      const offset = this.#withTopicId(place, topicId);
      return offset === undefined
        ? []
        : [{ partition, offset, isMoved: offset.offset !== stored.offset }];
    });
    if (updates.length === 0) return;
    await membership.commit(
      updates.map(({ offset }) => offset),
      deadlineOf(),
    );
    for (const { partition, offset } of updates) partition.progress.found(offset);
    this.#stored(updates.filter(({ isMoved }) => isMoved).map(({ offset }) => offset));
  }

  /**
   * Renews the offsets of partitions that the member gives up. With the consumer protocol, their retention counts from their last
   * commit, so they would expire as soon as the group is empty. Never rejects.
   */
  handOver(partitions: readonly AssignedPartition[], deadlineOf: () => Deadline): Promise<void> {
    const expires = this.#core.membership?.protocol === "consumer";
    const due = partitions.filter(
      (one) =>
        lacksStart(one) ||
        endsBeforeMarkers(one, one.progress.committed.offset) ||
        (expires && this.#isOlder(one, HANDOVER_AGE_MS)),
    );
    return this.#renew(due, deadlineOf);
  }

  #withTopicId(offset: OffsetToCommit, readId: Uuid | undefined): OffsetToCommit | undefined {
    const { cluster, history } = this.#core;
    const partition = this.#core.find(offset.topic, offset.partition);
    const topicId = readId ?? partition?.topicId ?? ZERO_UUID;
    if (topicId === ZERO_UUID) return offset;
    const isPast = history.pastIds.has(topicId);
    // Brokers disagree about the newer id, so the coordinator decides whether a former one is valid.
    if (history.pastIds.has(topicIdOf(cluster, offset.topic)))
      return isPast ? { ...offset, topicId } : offset;
    if (!isPast && partition?.isOfOtherTopic(topicId) !== true) return { ...offset, topicId };
    cluster.logger.warn("an offset of a deleted topic was not committed to the re-created topic", {
      topic: offset.topic,
      partition: offset.partition,
      offset: offset.offset,
    });
    return undefined;
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const working = this.#tail.then(work);
    this.#tail = working.catch(() => undefined);
    return working;
  }

  /** **A note that the broker refuses fails no commit.** */
  async #sendWithNotes(offsets: readonly OffsetToCommit[], deadline: Deadline): Promise<void> {
    if (this.#core.options.retryPolicy === undefined) return this.#send(offsets, deadline);
    const send = (): Promise<void> =>
      this.#send(
        offsets.map((offset) => this.#notes.withFailures(offset)),
        deadline,
      );
    await send().catch((thrown: unknown) => {
      if (!this.#notes.handleRefusal(thrown)) throw thrown;
      return send();
    });
  }

  async #send(offsets: readonly OffsetToCommit[], deadline: Deadline): Promise<void> {
    const { cluster, membership, metrics } = this.#core;
    if (offsets.length === 0 || membership === undefined) return;
    const { clock } = cluster.platform;
    const sentMs = clock.monotonicMs();
    try {
      await membership.commit(offsets, deadline);
      this.#stored(offsets);
    } catch (thrown) {
      // Offsets of partitions without an error were stored.
      if (thrown instanceof OffsetCommitError) {
        const failed = new Set(thrown.failures.map(nameOfPartition));
        this.#stored(offsets.filter((offset) => !failed.has(nameOfPartition(offset))));
      }
      throw thrown;
    } finally {
      metrics.commitLatencyMs.add(clock.monotonicMs() - sentMs);
    }
  }

  #stored(offsets: readonly OffsetToCommit[]): void {
    const core = this.#core;
    for (const stored of offsets) {
      const { topic, partition, offset, topicId } = stored;
      const known = core.find(topic, partition);
      if (known === undefined || known.isOfOtherTopic(topicId)) continue;
      known.reads.onCommitted(stored);
      known.progress.stored(stored, this.#nowMs(), known.reads.isTruncated(stored));
      known.progress.failures?.forgetBefore(Math.min(offset, core.doneOffset(known)));
      this.#onStored?.(known);
    }
    if (core.watchesProgress) core.progressed();
  }

  #withStarts(offsets: readonly OffsetToCommit[]): readonly OffsetToCommit[] {
    const unsaved = [...this.#core.partitions.values()].filter(lacksStart);
    if (unsaved.length === 0) return offsets;
    const names = new Set(offsets.map(nameOfPartition));
    return [...offsets, ...this.#startsOf(unsaved.filter(({ name }) => !names.has(name)))];
  }

  #startsOf(partitions: readonly AssignedPartition[]): OffsetToCommit[] {
    return this.bind(
      partitions.filter((one) => this.#exists(one)).flatMap(({ progress }) => progress.start ?? []),
    );
  }

  /** An offset of a deleted topic would fail the commit of the others. */
  #exists(partition: AssignedPartition): boolean {
    const core = this.#core;
    return (
      !partition.isGone &&
      core.cluster.knownTopic(partition.topic) !== undefined &&
      !core.isReplaced(partition)
    );
  }

  /**
   * A renewal could undo a commit that takes no {@link lock}. So until the program has shown how it commits, only partitions without
   * records in process are renewed, and they give out no records meanwhile.
   */
  #renew(partitions: readonly AssignedPartition[], deadlineOf: () => Deadline): Promise<void> {
    const core = this.#core;
    if (partitions.length === 0) return Promise.resolve();
    const renew = async (): Promise<void> => {
      const isGuarded = this.#mayCommitElsewhere && !this.lock.isUsed;
      const due = partitions.filter(
        (one) => this.#exists(one) && (!isGuarded || this.#isAtRest(one)),
      );
      const { membership } = core;
      if (due.length === 0 || membership === undefined) return;
      const held = isGuarded ? due : [];
      for (const partition of held) core.setRenewing(partition, true);
      try {
        const offsets = await this.#offsetsToRenew(membership, due);
        if (offsets.length > 0) await membership.commit(offsets, deadlineOf());
        const renewed = new Map(offsets.map((offset) => [nameOfPartition(offset), offset]));
        for (const partition of due.filter(({ name }) => renewed.has(name))) {
          partition.reads.lastCommit = renewed.get(partition.name);
          partition.progress.renewed(this.#nowMs());
        }
      } catch (thrown) {
        const level = isTransient(thrown) ? "info" : "warn";
        core.cluster.logger[level]("committed offsets could not be renewed", {
          reason: messageOf(thrown),
        });
      } finally {
        for (const partition of held) core.setRenewing(partition, false);
      }
    };
    return this.#inTurn(() => this.lock.renew(renew));
  }

  /** The offsets are fetched, because this consumer knows neither their metadata nor every transaction. */
  async #offsetsToRenew(
    membership: Membership,
    partitions: readonly AssignedPartition[],
  ): Promise<OffsetToCommit[]> {
    const { cluster } = this.#core;
    const deadline = cluster.deadline({ timeoutMs: RENEWAL_FETCH_MS });
    const fetched = await membership.fetchCommitted(partitions, deadline);
    const byName = new Map(fetched.map((offset) => [nameOfPartition(offset), offset]));
    for (const { name, progress } of partitions) {
      if (progress.startReplaces(byName.get(name)?.offset)) byName.delete(name);
    }
    const unsaved = partitions.filter(
      ({ name, progress }) => progress.start !== undefined && !byName.has(name),
    );
    const savesStarts =
      unsaved.length > 0 &&
      (this.#savesStarts || (await membership.listCommitted(deadline)).length > 0);
    const unchanged = partitions.flatMap((partition) => {
      const { name, topicId, isGone } = partition;
      const stored = byName.get(name) ?? lostCommitOf(partition);
      if (stored === undefined || isGone) return [];
      const moved = endsBeforeMarkers(partition, stored.offset)
        ? partition.offsetToCommit(partition.position)
        : undefined;
      return this.#withTopicId({ ...stored, ...moved }, topicId) ?? [];
    });
    return savesStarts ? [...unchanged, ...this.#startsOf(unsaved)] : unchanged;
  }

  /** Whether the program has no uncommitted record, or got its last one longer ago than a transaction can last. */
  #isAtRest(partition: AssignedPartition): boolean {
    const { position, progress } = partition;
    const nowMs = this.#core.cluster.platform.clock.monotonicMs();
    const last = this.#positions.get(partition);
    const sinceMs = last?.position === position ? last.sinceMs : nowMs;
    this.#positions.set(partition, { position, sinceMs });
    return progress.uncommittedFrom < 0 || nowMs - sinceMs >= RENEWAL_AGE_MS;
  }

  #isOlder({ progress }: AssignedPartition, ageMs: number): boolean {
    return Math.abs(this.#nowMs() - progress.committedAtMs) >= ageMs;
  }

  /** Offsets expire by the wall clock, which also runs while a machine is suspended. */
  #nowMs(): number {
    return this.#core.cluster.platform.clock.nowMs();
  }
}

/** Whether a later commit may succeed, or the partitions are being revoked, as those of a deleted topic are. */
export function isTransient(thrown: unknown): boolean {
  if (thrown instanceof OffsetCommitError)
    return thrown.failures.every(({ error }) => error.retriable);
  return isRetriableError(thrown) || (thrown instanceof KafkaError && thrown.needsRejoin);
}

function lacksStart({ progress }: AssignedPartition): boolean {
  return progress.startReplaces(progress.committed.offset);
}

/** Renewals move such an offset to the position. Once retention has deleted the markers, they would look like lost records. */
function endsBeforeMarkers({ progress, resetsTo }: AssignedPartition, offset: number): boolean {
  return resetsTo === undefined && progress.hasNoRecordFrom(offset);
}

/** The last known commit of a partition for which the coordinator has none, as after a power failure. */
function lostCommitOf(assigned: AssignedPartition): OffsetToCommit | undefined {
  const { topic, partition, topicId, progress, reads } = assigned;
  const last = reads.lastCommit;
  const isValid = progress.start === undefined && last?.topicId === topicId && last.offset >= 0;
  return isValid ? { ...last, topic, partition } : undefined;
}
