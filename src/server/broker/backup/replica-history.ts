import {
  isComplete,
  type PartitionBackup,
  type PartitionTimes,
  type RecoveryPoint,
} from "../../backup/format/schemas.ts";
import { encodeRuns } from "../../backup/timeline/runs.ts";
import { WatermarkRecorder } from "../../backup/timeline/watermark-recorder.ts";
import type { Log } from "../../storage/log.ts";
import { epochAt } from "../../tiering/catalogue/log-history.ts";
import {
  REMOTE_LOG_METADATA_TOPIC,
  SHARE_GROUP_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from "../metadata/internal-topics.ts";
import type { Partition } from "../partition/partition.ts";
import type { BackupContext } from "./backup-context.ts";

/** Without a complete point for so long, an hour by default, compaction continues, so that no disk fills up. */
export const WAITED_PERIODS_MAX = 24;

/** No point saves these topics, so none would take their times. */
const UNSAVED = [REMOTE_LOG_METADATA_TOPIC, TRANSACTION_STATE_TOPIC];

/** Prepares the replicas of a broker for restores to a time between two points. */
export class ReplicaHistory {
  readonly #context: BackupContext;
  /** The leader epoch in which each log got its recorder. */
  readonly #epochs = new WeakMap<Log, number>();
  /** The stable offsets of compacted and pruned logs, and the sequence of the first point that was listed after them. */
  #pending:
    | { readonly offsets: Map<Log, number>; readonly atMs: number; sequence?: number }
    | undefined;
  #savedAtMs: number;
  #isOverdue = false;

  constructor(context: BackupContext) {
    this.#context = context;
    this.#savedAtMs = context.clock.monotonicMs();
  }

  /** A replica was opened or moved, or has another state. */
  update({ log, topic, isLeader, isRestoring, leaderEpoch }: Partition): void {
    const { clock, retentionMs } = this.#context;
    if (this.#delaysCompaction && log.pins.savedOffset === Infinity) log.pins.savedOffset = 0;
    if (!isLeader || isRestoring || retentionMs === 0 || UNSAVED.includes(topic))
      log.watermarks = undefined;
    else if (log.watermarks === undefined || this.#epochs.get(log) !== leaderEpoch) {
      log.watermarks = new WatermarkRecorder(clock, log);
      this.#epochs.set(log, leaderEpoch);
    }
  }

  /**
   * Lets compaction reach the records that a complete point has. Otherwise a value that lives only between two
   * points would be in no backup. Followers wait too, because they may lead at the next point.
   */
  noteListing(newest: RecoveryPoint | undefined, listedAtMs: number): void {
    const { clock, replicas, compactedRetentionMs } = this.#context;
    if (compactedRetentionMs === 0) return;
    const pending = this.#pending;
    const sequence = newest?.sequence ?? 0;
    if (pending !== undefined) {
      if (listedAtMs < pending.atMs) return;
      pending.sequence = Math.min(pending.sequence ?? Infinity, sequence);
      // The next point may have taken its samples already. Only the one after it surely has the records.
      if (newest === undefined || !isComplete(newest) || sequence < pending.sequence + 2) return;
      for (const { log } of replicas.partitions())
        log.pins.savedOffset = Math.min(pending.offsets.get(log) ?? 0, log.logEndOffset);
      this.#savedAtMs = clock.monotonicMs();
      this.#isOverdue = false;
    }
    const offsets = new Map<Log, number>();
    for (const { log, topic } of replicas.partitions())
      if (log.config.compact || topic === SHARE_GROUP_STATE_TOPIC)
        offsets.set(log, log.lastStableOffset);
    this.#pending = { offsets, atMs: clock.monotonicMs() };
  }

  /** Ends a wait that has lasted too long. Returns the milliseconds until the next check. */
  checkWait(): number {
    const { clock, replicas, periodMs, logger } = this.#context;
    if (replicas.partitions().next().done === true) this.#savedAtMs = clock.monotonicMs();
    const leftMs = this.#savedAtMs + WAITED_PERIODS_MAX * periodMs - clock.monotonicMs();
    if (leftMs > 0 || !this.#delaysCompaction) return periodMs;
    this.#isOverdue = true;
    for (const { log } of replicas.partitions()) log.pins.savedOffset = Infinity;
    logger.info(
      "compaction no longer waits for the backup, because no complete recovery point is being made",
    );
    return periodMs;
  }

  get #delaysCompaction(): boolean {
    return this.#context.compactedRetentionMs > 0 && !this.#isOverdue;
  }
}

/** The entry of a partition in the timeline. `savedOffset` is its end in the previous point. */
export function describeTimes(
  { watermarks }: Log,
  backup: PartitionBackup,
  savedOffset: number,
): PartitionTimes {
  const { topicId, partition, logStartOffset, endOffset } = backup;
  const recorder = watermarks instanceof WatermarkRecorder ? watermarks : undefined;
  const runs = encodeRuns(recorder?.since(savedOffset) ?? []);
  const hasTransactions = recorder?.hasTransactions ?? true;
  const lastEpoch = epochAt(backup.leaderEpochs, endOffset - 1);
  return { topicId, partition, lastEpoch, logStartOffset, endOffset, runs, hasTransactions };
}
