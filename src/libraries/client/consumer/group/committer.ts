import { messageOf } from "../../../../common/core/errors.ts";
import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Timer } from "../../../../common/platform/clock.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import { CommitQueue, isTransient } from "./commit-queue.ts";

/**
 * Commits what the program has processed. A commit takes all offsets that are processed when its turn has come, so a busy loop costs
 * one request per interval.
 */
export class Committer {
  readonly queue: CommitQueue;
  readonly #core: ConsumerCore;
  /** `undefined` if only the program commits. */
  readonly #everyMs: number | undefined;
  #isStarted = false;
  #timer: Timer | undefined;
  #stopWatching: (() => void) | undefined;
  #isFlushing = false;
  #isFlushWanted = false;

  constructor(core: ConsumerCore) {
    this.#core = core;
    this.queue = new CommitQueue(core);
    core.onStartToSave = () =>
      this.#everyMs === undefined ? this.queue.saveStarts() : this.flushSoon();
    this.#everyMs = core.options.commitEveryMs;
  }

  /** Starts renewals, and automatic commits if the options say so. */
  start(): void {
    this.queue.startRenewals();
    if (this.#everyMs === undefined || this.#isStarted) return;
    this.#isStarted = true;
    if (this.#everyMs > 0) this.#schedule(this.#everyMs);
    else this.#stopWatching = this.#core.onProgress(() => this.flushSoon());
  }

  stop(): void {
    this.queue.stopRenewals();
    this.#isStarted = false;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#stopWatching?.();
    this.#stopWatching = undefined;
  }

  /**
   * Commits processed offsets of these partitions, or of all, unless only the program commits. Errors that a later
   * commit can resolve are logged; others reject.
   */
  async flush(partitions?: readonly AssignedPartition[]): Promise<void> {
    if (this.#everyMs === undefined) return;
    try {
      const offsetsOf = (): OffsetToCommit[] =>
        this.#news(partitions ?? [...this.#core.partitions.values()]);
      await this.queue.commit(offsetsOf, this.#deadline);
    } catch (thrown) {
      if (!isTransient(thrown)) throw thrown;
      const reason = messageOf(thrown);
      this.#core.cluster.logger.debug("a commit failed and is retried later", { reason });
    }
  }

  /**
   * Commits offsets for the program, but only of partitions that this member owns: the new owners of others may have
   * committed more. That also holds for a partition that it gives up and gets again while the commit waits for its turn.
   * Rejects with the error of the group.
   */
  async commit(offsets: readonly OffsetToCommit[]): Promise<void> {
    const before = offsets.map(({ topic, partition }) => this.#core.find(topic, partition));
    await this.queue.commit(() => {
      // Throws for a partition that this member never owned, which is a mistake of the program.
      for (const offset of offsets) {
        if (this.#core.history.find(nameOfPartition(offset)) === undefined)
          this.#core.assigned(offset);
      }
      const owned = offsets.filter(
        (offset, index) => this.#isOwned(offset) && before[index]?.isGone !== true,
      );
      if (owned.length < offsets.length) {
        const left = offsets.filter((offset) => !owned.includes(offset)).map(nameOfPartition);
        const { logger } = this.#core.cluster;
        logger.info("offsets of partitions that other members own were not committed", { left });
      }
      return owned;
    }, this.#deadline);
  }

  /** Like {@link flush}, and also stores the notes that the next owner continues with. */
  async finish(partitions?: readonly AssignedPartition[]): Promise<void> {
    await this.flush(partitions);
    await this.queue.updateNotes(partitions ?? [...this.#core.partitions.values()], this.#deadline);
  }

  /** The last commit before the member gives up these partitions. Rejects like {@link flush}. */
  async handOver(partitions: readonly AssignedPartition[]): Promise<void> {
    await this.finish(partitions);
    await this.queue.handOver(partitions, this.#deadline);
  }

  readonly #deadline = (): Deadline => this.#core.cluster.deadline();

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
      const { committed, keys } = partition.progress;
      const done = partition.offsetToCommit(offset);
      const isStill = keys !== undefined && offset === committed.offset;
      if (isStill && this.queue.hasNewNote(done, committed)) news.push(done);
      else if (!partition.progress.allowsCommit(offset)) continue;
      // After a truncation, the same offset may follow a record of a later epoch.
      else if (offset !== committed.offset || done.leaderEpoch > committed.leaderEpoch)
        news.push(done);
    }
    return news;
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

  /** Like {@link flush}, but without a wait. It sends one commit at a time, and an error ends the loop. */
  flushSoon(): void {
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
      // The next loop starts it again.
      this.stop();
      this.#core.fail(thrown);
    }
  }
}
