import { messageOf } from "../../../core/errors.ts";
import { topicPartitionName, type TopicPartition } from "../../../core/topic-partition.ts";
import type { Timer } from "../../../platform/clock.ts";
import { isRetriableError, KafkaError } from "../../errors.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";

/**
 * Commits what the program has processed. One commit is under way at a time and takes all offsets processed by then, so
 * commits are in order and a busy loop costs one request per interval.
 */
export class Committer {
  readonly #core: ConsumerCore;
  /** `undefined` if only the program commits. */
  readonly #everyMs: number | undefined;
  #isStarted = false;
  #timer: Timer | undefined;
  #stopWatching: (() => void) | undefined;
  /** The commit under way, and those that wait for it. */
  #tail: Promise<void> = Promise.resolve();
  #isFlushing = false;
  #isFlushWanted = false;

  constructor(core: ConsumerCore) {
    this.#core = core;
    this.#everyMs = core.options.commitEveryMs;
  }

  /** Starts automatic commits, if the options say so. */
  start(): void {
    if (this.#everyMs === undefined || this.#isStarted) return;
    this.#isStarted = true;
    if (this.#everyMs > 0) this.#schedule(this.#everyMs);
    else this.#stopWatching = this.#core.onProgress(() => this.#flushSoon());
  }

  stop(): void {
    this.#isStarted = false;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#stopWatching?.();
    this.#stopWatching = undefined;
  }

  /** Resolves when the commits so far have ended, well or not. */
  settled(): Promise<void> {
    return this.#tail;
  }

  /**
   * Commits processed offsets of these partitions, or of all, unless only the program commits. Errors that a later
   * commit can resolve are logged; others reject.
   */
  async flush(partitions?: readonly AssignedPartition[]): Promise<void> {
    if (this.#everyMs === undefined) return;
    try {
      await this.#enqueue(() => this.#news(partitions ?? [...this.#core.partitions.values()]));
    } catch (thrown) {
      if (!isPassing(thrown)) throw thrown;
      const reason = messageOf(thrown);
      this.#core.cluster.logger.debug("a commit failed and is retried later", { reason });
    }
  }

  /**
   * Commits offsets for the program, but only of partitions that this member owns: the new owners of others may have
   * committed more. That also holds for a partition that it gives up and gets again while the commit waits for its turn.
   * Rejects with the error of the group.
   */
  commit(offsets: readonly OffsetToCommit[]): Promise<void> {
    const before = offsets.map(({ topic, partition }) => this.#core.find(topic, partition));
    return this.#enqueue(() => {
      // Throws for a partition that this member never owned, which is a mistake of the program.
      for (const offset of offsets) {
        if (!this.#core.readPartitions.has(nameOf(offset))) this.#core.assigned(offset);
      }
      const owned = offsets.filter(
        (offset, index) => this.#isOwned(offset) && before[index]?.isGone !== true,
      );
      if (owned.length < offsets.length) {
        const left = offsets.filter((offset) => !owned.includes(offset)).map(nameOf);
        const { logger } = this.#core.cluster;
        logger.info("offsets of partitions that other members own were not committed", { left });
      }
      return owned;
    });
  }

  #isOwned({ topic, partition }: TopicPartition): boolean {
    return this.#core.find(topic, partition) !== undefined;
  }

  /**
   * Processed offsets that were not committed. Includes the first position of a partition, so that the next member
   * begins there even if nothing was read.
   */
  #news(partitions: readonly AssignedPartition[]): OffsetToCommit[] {
    const news: OffsetToCommit[] = [];
    for (const partition of partitions) {
      if (partition.wanted?.kind === "start" || partition.isGone) continue;
      if (this.#core.isReplaced(partition)) continue;
      const offset = this.#core.doneOffset(partition);
      if (offset === partition.committedOffset || undoesCommit(partition, offset)) continue;
      news.push(partition.offsetToCommit(offset));
    }
    return news;
  }

  #enqueue(offsetsOf: () => readonly OffsetToCommit[]): Promise<void> {
    const committing = this.#tail.then(() => this.#send(this.#core.withTopicIds(offsetsOf())));
    this.#tail = committing.catch(() => undefined);
    return committing;
  }

  async #send(offsets: readonly OffsetToCommit[]): Promise<void> {
    const { cluster, membership, metrics } = this.#core;
    if (offsets.length === 0 || membership === undefined) return;
    const { clock } = cluster.platform;
    const sentMs = clock.monotonicMs();
    try {
      await membership.commit(offsets, cluster.deadline());
      this.stored(offsets);
    } catch (thrown) {
      // Offsets of partitions without an error were stored.
      if (thrown instanceof OffsetCommitError) {
        const failed = new Set(thrown.failures.map(nameOf));
        this.stored(offsets.filter((offset) => !failed.has(nameOf(offset))));
      }
      throw thrown;
    } finally {
      metrics.commitLatencyMs.add(clock.monotonicMs() - sentMs);
    }
  }

  /** Call this after a commit of these offsets. */
  stored(offsets: readonly OffsetToCommit[]): void {
    for (const { topic, partition, offset, topicId } of offsets) {
      const known = this.#core.find(topic, partition);
      if (known === undefined || known.isOfOtherTopic(topicId)) continue;
      known.committedOffset = offset;
      known.mayCommitBack = false;
      if (offset > known.uncommittedFrom) {
        known.uncommittedFrom = offset < known.position ? offset : -1;
      }
    }
    if (this.#core.watchesProgress) this.#core.progressed();
  }

  #schedule(delayMs: number): void {
    const timer = this.#core.cluster.platform.clock.setTimer(delayMs, () => {
      void this.#flushOrFail().finally(() => {
        // If the timer was replaced, these intervals have ended.
        if (this.#timer === timer) this.#schedule(delayMs);
      });
    });
    this.#timer = timer;
  }

  #flushSoon(): void {
    this.#isFlushWanted = true;
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    void this.#flushWanted().finally(() => {
      this.#isFlushing = false;
    });
  }

  async #flushWanted(): Promise<void> {
    while (this.#isFlushWanted && this.#isStarted) {
      this.#isFlushWanted = false;
      await this.#flushOrFail();
    }
  }

  async #flushOrFail(): Promise<void> {
    try {
      await this.flush();
    } catch (thrown) {
      // The member has left or failed meanwhile.
      if (!this.#isStarted) return;
      if (isAboutUnknownPartitions(thrown)) {
        const reason = messageOf(thrown);
        this.#core.cluster.logger.debug("a commit failed and is retried later", { reason });
        return;
      }
      // The next loop starts it again.
      this.stop();
      this.#core.fail(thrown);
    }
  }
}

/** Only a seek or a reset moves a committed offset back. Otherwise the group would lose its progress, and repeat records. */
function undoesCommit(partition: AssignedPartition, offset: number): boolean {
  return offset < partition.committedOffset && !partition.mayCommitBack;
}

/** Whether a later commit may succeed, or the partitions are being revoked. */
function isPassing(thrown: unknown): boolean {
  return isRetriableError(thrown) || (thrown instanceof KafkaError && thrown.needsRejoin);
}

/** The metadata of the coordinator are behind, or the topic is deleted and the group will revoke its partitions. */
function isAboutUnknownPartitions(thrown: unknown): boolean {
  return (
    thrown instanceof OffsetCommitError &&
    thrown.failures.every(
      ({ error }) =>
        error.code === "UNKNOWN_TOPIC_OR_PARTITION" || error.code === "UNKNOWN_TOPIC_ID",
    )
  );
}

function nameOf({ topic, partition }: TopicPartition): string {
  return topicPartitionName(topic, partition);
}
