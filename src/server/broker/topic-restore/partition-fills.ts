import type { MoldauError } from "../../../common/core/errors.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { restoreOrderOf } from "../../metadata/restore-order.ts";
import type { RestoreReport } from "../../../common/protocol/topic-restore.ts";
import type { Log } from "../../storage/log.ts";
import type { RepeatedTask } from "../../tiering/tasks/repeated-task.ts";
import { checkRunning } from "../../tiering/tasks/sleep.ts";
import type { TaskGroup } from "../../tiering/tasks/task-group.ts";
import { REMOTE_LOG_METADATA_TOPIC, TRANSACTION_STATE_TOPIC } from "../metadata/internal-topics.ts";
import type { Partition } from "../partition/partition.ts";
import { restorePartition } from "./partition-restore.ts";
import { dropRefillMark, hasRefillMark } from "./refill-mark.ts";
import { refillPartition } from "./refill.ts";
import type { FillContext } from "./restore-context.ts";

export const RETRY_MS_MAX = 5000;
/** How often a filled leader repeats to the controller that it has recovered. */
const REPORT_MS = 1000;
const REFILL_REPORTED_MS = 7 * 24 * 3_600_000;

export interface FillListener {
  /** The leader has its records, and serves from now on. */
  filled(partition: Partition): void;
  /** Tells the controller that the leader has recovered (KIP-704). */
  reportRecovered(partition: Partition): void;
}

interface Fill {
  readonly leaderEpoch: number;
  readonly log: Log;
  readonly task: RepeatedTask;
}

/**
 * Fills the logs of recovering leaders from the bucket: those of a topic that is being restored, and
 * those that were elected with an empty disk.
 */
export class PartitionFills {
  readonly #context: FillContext;
  readonly #tasks: TaskGroup;
  readonly #listener: FillListener;
  readonly #fills = new Map<Partition, Fill>();
  readonly #refilled = new Map<Partition, { readonly offset: number; readonly atMs: number }>();
  /** The logs that are known to have no mark of a refill. */
  readonly #unmarked = new WeakSet<Log>();

  constructor(context: FillContext, tasks: TaskGroup, listener: FillListener) {
    this.#context = context;
    this.#tasks = tasks;
    this.#listener = listener;
  }

  /** A replica was opened or moved, or has another state. No request has reached it since. */
  update(partition: Partition): void {
    const { leaderEpoch, log, isRecovering, isFilling } = partition;
    const fill = this.#fills.get(partition);
    if ((isFilling || isRecovering) && fill?.leaderEpoch === leaderEpoch && fill.log === log)
      return;
    this.#stop(partition);
    if (!this.#needsFill(partition)) {
      partition.stopFill();
      return this.#endRefill(partition);
    }
    partition.beginFill();
    this.#unmarked.delete(log);
    const task = this.#tasks.start(
      log.name,
      (signal) => this.#run(partition, signal),
      RETRY_MS_MAX,
    );
    this.#fills.set(partition, { leaderEpoch, log, task });
  }

  remove(partition: Partition): void {
    this.#stop(partition);
    this.#refilled.delete(partition);
  }

  close(): void {
    for (const partition of this.#fills.keys()) this.#stop(partition);
  }

  failureOf(partition: Partition): MoldauError | undefined {
    return this.#fills.get(partition)?.task.failure;
  }

  refills(): RestoreReport["refills"] {
    const sinceMs = this.#context.clock.monotonicMs() - REFILL_REPORTED_MS;
    const waiting = [...this.#fills.keys()].filter(
      ({ isFilling, isRestoring }) => isFilling && !isRestoring,
    );
    const recent = [...this.#refilled].filter(([, { atMs }]) => atMs > sinceMs);
    return [
      ...waiting.map(({ topic, partition }) => ({ topic, partition, offset: -1 })),
      ...recent.map(([{ topic, partition }, { offset }]) => ({ topic, partition, offset })),
    ];
  }

  /** A leader that has only crashed does not ask the bucket, so it also starts during an outage. */
  #needsFill(partition: Partition): boolean {
    const { topic, log, state, folderState, isRecovering } = partition;
    // Recovery points do not have these topics.
    if (topic === REMOTE_LOG_METADATA_TOPIC || topic === TRANSACTION_STATE_TOPIC) return false;
    if (this.#context.usesOnlySegments && !log.config.tiered) return false;
    if (!partition.isLeader || state.isr.length > 1) return false;
    if (partition.isFilling || (isRecovering && partition.isRestoring)) return true;
    // The controller does not notice if only the folder was removed after a clean stop.
    const mayBeLost = isRecovering
      ? folderState !== "found"
      : folderState === "missing" && !this.#unmarked.has(log);
    return (mayBeLost && log.logEndOffset === 0) || hasRefillMark(this.#context.disk, log);
  }

  /** A follower gets its records from the leader, so its interrupted refill must never continue. */
  #endRefill({ log, state }: Partition): void {
    if (state.leader === NO_LEADER || state.leaderRecovering === true || this.#unmarked.has(log))
      return;
    this.#unmarked.add(log);
    dropRefillMark(this.#context.disk, log);
  }

  async #run(partition: Partition, signal: AbortSignal): Promise<number> {
    if (partition.isFilling) {
      const order = restoreOrderOf(this.#context.metadata.image, partition.topic);
      if (order === undefined) await refillPartition(this.#context, partition, signal);
      else await restorePartition(this.#context, partition, order, signal);
      checkRunning(signal);
      const hasLoss = order === undefined && partition.log.logEndOffset > 0;
      if (hasLoss) this.#noteRefill(partition);
      partition.finishFill({ hasLoss });
      this.#listener.filled(partition);
    }
    if (partition.isRecovering) this.#listener.reportRecovered(partition);
    else this.#stop(partition);
    return REPORT_MS;
  }

  #noteRefill(partition: Partition): void {
    const { clock, logger } = this.#context;
    const { name, logEndOffset: offset } = partition.log;
    this.#refilled.set(partition, { offset, atMs: clock.monotonicMs() });
    logger.warn(
      `${name} was elected with an empty disk, and continues at offset ${offset} after its records in the bucket; later records are lost`,
      {
        code: "PARTITION_REFILLED",
        remedy: "Produce the lost records again; see docs/operate/restore.md#lost-disks.",
      },
    );
  }

  #stop(partition: Partition): void {
    this.#fills.get(partition)?.task.stop();
    if (this.#fills.delete(partition) && this.#fills.size === 0) this.#context.points.clear();
  }
}
