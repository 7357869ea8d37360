import { SegmentState } from "../../tiering/catalogue/remote-segment.ts";
import type { SegmentCatalogue } from "../../tiering/catalogue/segment-catalogue.ts";
import { CatalogueRepair } from "../../tiering/tasks/catalogue-repair.ts";
import type { RepeatedTask } from "../../tiering/tasks/repeated-task.ts";
import { SegmentCopier } from "../../tiering/tasks/segment-copier.ts";
import { SegmentExpiry } from "../../tiering/tasks/segment-expiry.ts";
import { sleepInTask } from "../../tiering/tasks/sleep.ts";
import {
  EVENT_WRITE_MS_MAX,
  writeState,
  type TaskContext,
} from "../../tiering/tasks/task-context.ts";
import type { TaskGroup } from "../../tiering/tasks/task-group.ts";
import { totalBytes, untieredSegments } from "../../tiering/tasks/untiered-segments.ts";
import { within } from "../backup/within.ts";
import type { Partition } from "../partition/partition.ts";
import { CopyCheck } from "./copy-check.ts";
import type { PartitionFigures, RemoteFigures } from "./tiering-figures.ts";

/** DeleteRecords succeeds after this time, even if the catalogue cannot be written. */
const DELETION_WAIT_MS_MAX = 5000;

export interface RecordDeletion {
  readonly offset: number;
  readonly timeoutMs: number;
}

export interface TieredReplicaOptions {
  readonly context: TaskContext;
  readonly copyTasks: TaskGroup;
  readonly deletionTasks: TaskGroup;
  readonly metadataTasks: TaskGroup;
  /**
   * Whether the replica copies and deletes: this broker leads the partition, and the bucket is not read-only.
   */
  readonly isWriter: boolean;
  /** The offset from which the local segments must stay although they are tiered. */
  readonly retainedFrom: (partition: Partition) => number;
  readonly onLostSegment?: () => void;
  /** The same replica in its former role. */
  readonly before: TieredReplica | undefined;
}

/** The tasks of one replica in one role. Every replica tells its log what is in the bucket, and the leader also copies and deletes. */
export class TieredReplica {
  readonly partition: Partition;
  readonly isWriter: boolean;
  readonly isTiered: boolean;
  readonly #context: TaskContext;
  readonly #retainedFrom: TieredReplicaOptions["retainedFrom"];
  readonly #copyTask: RepeatedTask;
  readonly #copyCheck: CopyCheck;
  /** This task starts when local retention first wants to delete a segment. */
  #checkTask: RepeatedTask | undefined;
  #isStopped = false;
  readonly #copier: SegmentCopier | undefined;
  readonly #expiryTask: RepeatedTask | undefined;
  readonly #expiry: SegmentExpiry | undefined;
  /** The requests that wait for the catalogue, with the offsets below which they delete. */
  readonly #deletions = new Map<() => void, number>();
  readonly #repair: CatalogueRepair | undefined;
  readonly #repairTask: RepeatedTask | undefined;
  readonly #unsubscribe: (() => void) | undefined;
  /**
   * Whether tiering was switched off and on again, so that segments in the catalogue may be about to be
   * deleted.
   */
  #isResuming: boolean;

  /** The tasks keep `options`, which must not include `before`, or each role would keep all former ones in memory. */
  constructor(partition: Partition, { before, ...options }: TieredReplicaOptions) {
    const { context, isWriter } = options;
    const { name } = partition.log;
    this.partition = partition;
    this.isWriter = isWriter;
    this.isTiered = partition.log.config.tiered;
    this.#isResuming =
      this.isTiered && before !== undefined && (!before.isTiered || before.#isResuming);
    this.#context = context;
    this.#retainedFrom = options.retainedFrom;
    this.#copyTask = options.copyTasks.start(name, async (signal) => {
      if (this.#isResuming) await this.#resume(signal);
      if (this.#isResuming) return context.intervalMs;
      this.#updateHighestOffset();
      return (await this.#copier?.copyNext(signal)) === true ? 0 : context.intervalMs;
    });
    const checkCopies = async (signal: AbortSignal): Promise<number> => {
      if ((await this.#copyCheck.run(signal)) && !signal.aborted) this.#updateHighestOffset();
      return context.intervalMs;
    };
    this.#copyCheck = new CopyCheck(context, partition, {
      onWanted: () => {
        if (!this.#isStopped)
          (this.#checkTask ??= options.copyTasks.start(name, checkCopies)).wake();
      },
      onLoss: () => options.onLostSegment?.(),
    });
    if (!isWriter) return;
    const copier = new SegmentCopier(context, partition);
    const expiry = new SegmentExpiry(context, partition, copier);
    const repair = new CatalogueRepair(context, partition);
    this.#copier = copier;
    this.#expiry = expiry;
    // Switching tiering off has raised the log start.
    if (this.#isResuming) expiry.confirm(partition.log.logStartOffset);
    this.#repair = repair;
    this.#repairTask = options.metadataTasks.start(name, (signal) => repair.run(signal));
    this.#expiryTask = options.deletionTasks.start(name, (signal) => expiry.run(signal));
    this.#unsubscribe = partition.onHighWatermark(() => {
      if (partition.lastStableOffset >= copier.awaitedOffset) this.#copyTask.wake();
    });
  }

  /** Called when the replica's settings or cluster state have changed, or its log was replaced. */
  update(): void {
    this.partition.log.tiering.confirmedBelow = this.#copyCheck.confirmedBelow;
    this.partition.log.onRoll = () => this.#copyTask.wake();
    this.catalogueChanged();
    this.#expiryTask?.wake();
  }

  catalogueChanged(): void {
    this.#updateHighestOffset();
    this.#copyTask.wake();
    if (this.#context.journal.catalogueOf(this.partition)?.awaitsSearch === true)
      this.#repairTask?.wake();
    if (this.#deletions.size > 0) this.#expiryTask?.wake();
    for (const [resolve, offset] of this.#deletions) if (this.#isDeletedBelow(offset)) resolve();
  }

  /** Resolves when the catalogue shows the deletion, because the next leader does not trust the log start alone. */
  confirmDeletion({ offset, timeoutMs }: RecordDeletion): Promise<unknown> | undefined {
    this.#expiry?.confirm(offset);
    if (this.#expiryTask === undefined || this.#isDeletedBelow(offset)) return undefined;
    this.#expiryTask.wake();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#deletions.set(resolve, offset);
    // The client gives up at its timeout, so the answer has to come earlier.
    const waitMs = Math.max(0, Math.min(timeoutMs / 2, DELETION_WAIT_MS_MAX));
    return within(this.#context.clock, waitMs, promise).finally(() =>
      this.#deletions.delete(resolve),
    );
  }

  stop(): void {
    for (const resolve of this.#deletions.keys()) resolve();
    this.partition.log.onRoll = undefined;
    this.#unsubscribe?.();
    this.#isStopped = true;
    this.#copyTask.stop();
    this.#checkTask?.stop();
    this.#expiryTask?.stop();
    this.#repairTask?.stop();
  }

  figures(): PartitionFigures {
    const { topic, topicId, partition, isLeader, log } = this.partition;
    const catalogue = this.#context.journal.catalogueOf(this.partition);
    return {
      topic,
      topicId,
      partition,
      isLeader,
      logStartOffset: log.logStartOffset,
      localStartOffset: log.localStartOffset,
      remote: catalogue && this.#remoteFigures(catalogue),
      copyWaitingMs: this.#copier?.waitingMs ?? 0,
      loss: this.#expiry?.lostRecords.loss,
      missing: this.#repair?.missing,
      failure: this.#copyTask.failure ?? this.#expiryTask?.failure,
    };
  }

  #isDeletedBelow(offset: number): boolean {
    const catalogue = this.#context.journal.catalogueOf(this.partition);
    return catalogue !== undefined && (catalogue.finished[0]?.endOffset ?? offset) >= offset;
  }

  #remoteFigures({ sizeBytes, finished, deleting }: SegmentCatalogue): RemoteFigures {
    const { log } = this.partition;
    const waiting = log.config.remoteLogCopyDisable ? [] : untieredSegments(log).slice(0, -1);
    return {
      sizeBytes,
      segments: finished.length,
      highestOffset: log.tiering.highestOffset,
      copyLagSegments: waiting.length,
      copyLagBytes: totalBytes(waiting),
      deleteLagSegments: deleting.size,
      deleteLagBytes: totalBytes([...deleting.values()]),
    };
  }

  /**
   * Writes a duplicate event as a barrier. Once it has been read back, all earlier deletions have been read
   * too.
   */
  async #resume(signal: AbortSignal): Promise<void> {
    const context = this.#context;
    const catalogue = context.journal.catalogueOf(this.partition);
    if (catalogue === undefined) return;
    if (catalogue.finished.length > 0) await sleepInTask(context.clock, EVENT_WRITE_MS_MAX, signal);
    await writeState(context, catalogue.finished.slice(-1), SegmentState.COPY_FINISHED, signal);
    this.#isResuming = false;
  }

  #updateHighestOffset(): void {
    const { log } = this.partition;
    const catalogue = this.#context.journal.catalogueOf(this.partition);
    if (log.isOffline || this.#isResuming) return;
    log.tiering.retainedFrom = this.#retainedFrom(this.partition);
    log.tiering.highestOffset = catalogue?.highestOffset(log, log.localStartOffset) ?? -1;
  }
}
