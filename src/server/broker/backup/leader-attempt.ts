import type { LeaderCopies } from "../../backup/copying/leader-copies.ts";
import {
  changesBetween,
  describeCleanup,
  withoutSuddenExpiry,
} from "../../backup/copying/log-changes.ts";
import type { CopyTarget } from "../../backup/copying/log-copies.ts";
import { LogCut } from "../../backup/copying/log-cut.ts";
import { rollBytes } from "../../backup/copying/roll-size.ts";
import type { PartitionBackup, PartitionTimes } from "../../backup/format/schemas.ts";
import { Reason } from "../../backup/history/events.ts";
import { BackupInterruptedError } from "../../backup/interruption.ts";
import { inSlices } from "../../backup/slices.ts";
import type { CommitHold } from "../../coordinator/transaction/commit-gate.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { Log } from "../../storage/log.ts";
import { partitionIdKey } from "../../tiering/catalogue/remote-segment.ts";
import { checkRunning, sleepInTask } from "../../tiering/tasks/sleep.ts";
import { totalBytes } from "../../tiering/tasks/untiered-segments.ts";
import {
  GROUP_METADATA_TOPIC,
  SHARE_GROUP_STATE_TOPIC,
  TRANSACTION_STATE_TOPIC,
} from "../metadata/internal-topics.ts";
import type { Partition } from "../partition/partition.ts";
import { backedUpPartitions, type BackupContext, type LedPartition } from "./backup-context.ts";
import { describeTimes } from "./replica-history.ts";
import {
  emptyStepResult,
  Step,
  StepStatus,
  type PartitionReport,
  type StepRequest,
  type StepResult,
} from "./step-messages.ts";

/**
 * Above this size, a point waits for tiering. In topics that are not tiered it copies the records before the
 * cut, so that the cut is brief.
 */
const LARGE_BYTES = 8 * 1024 * 1024;
/** Maximum wait for the high watermark to pass the segments that were rolled. */
const REPLICATION_MS_MAX = 500;
const CHECK_MS = 20;

/** The step that samples a topic, if it is not `SAMPLE_RECORDS`. */
const SAMPLING_STEPS: ReadonlyMap<string, number> = new Map([
  [GROUP_METADATA_TOPIC, Step.SAMPLE_OFFSETS],
  [SHARE_GROUP_STATE_TOPIC, Step.SAMPLE_OFFSETS],
  ["_schemas", Step.SAMPLE_SCHEMAS],
]);

interface Sample {
  readonly led: LedPartition;
  cut?: LogCut;
  endOffset?: number;
  problem?: string;
  hasLoss?: boolean;
  changes?: readonly string[];
}

/**
 * The work of one broker for one attempt to make a recovery point. Aborting the signal ends the attempt and
 * releases its pins and holds.
 */
export class LeaderAttempt {
  readonly #context: BackupContext;
  readonly #copies: LeaderCopies;
  readonly #next: StepRequest;
  readonly #signal: AbortSignal;
  readonly #samples = new Map<string, Sample>();
  /** The partitions whose state in the previous point was read. */
  #prepared = new Set<string>();
  readonly #times: PartitionTimes[] = [];
  #hasCompacted = false;
  #canHoldCommits = false;
  #hold: CommitHold | undefined;

  constructor(
    context: BackupContext,
    copies: LeaderCopies,
    next: StepRequest,
    signal: AbortSignal,
  ) {
    this.#context = context;
    this.#copies = copies;
    this.#next = next;
    this.#signal = signal;
    signal.addEventListener("abort", () => {
      this.#hold?.release();
      for (const { cut } of this.#samples.values()) cut?.release();
    });
  }

  async run(step: number): Promise<StepResult> {
    if (step === Step.UPLOAD) return this.#upload();
    if (step === Step.PREPARE) await this.#prepare();
    else if (step === Step.OPEN) await this.#openAll();
    else if (step === Step.HOLD_COMMITS) await this.#holdCommits();
    else if (step === Step.RELEASE_COMMITS) this.#releaseCommits();
    else await this.#sample(step);
    return {
      ...emptyStepResult(StepStatus.DONE),
      clockMs: Math.floor(this.#context.clock.nowMs()),
    };
  }

  /**
   * The led partitions without `__transaction_state`, which a restore does not need because it aborts open
   * transactions.
   */
  #ledPartitions(): LedPartition[] {
    const { metadata, brokerId } = this.#context;
    return [...backedUpPartitions(metadata.image, brokerId)].filter(
      ({ topic }) => topic !== TRANSACTION_STATE_TOPIC,
    );
  }

  async #prepare(): Promise<void> {
    const { policy, clock } = this.#context;
    await policy.checkWritable();
    const partitions = this.#ledPartitions();
    await this.#copies.load(this.#next, partitions, this.#signal);
    this.#prepared = new Set(partitions.map(partitionIdKey));
    const target = this.#copies.target(this.#next, this.#signal);
    for await (const led of inSlices(clock, partitions)) {
      await this.#recordingProblem({ led }, target, async () => {
        const { log } = this.#requireLeader(led);
        if (log.sizeBytes > LARGE_BYTES && !isTieredWithoutLag(log))
          await this.#copyAhead(led, target);
      });
    }
    await target.packs.finish();
  }

  async #copyAhead(led: LedPartition, target: CopyTarget): Promise<void> {
    const cut = await this.#openCut(led);
    try {
      await this.#copies.of(led).copies.update(cut, cut.log.highWatermark, target);
    } finally {
      cut.release();
    }
  }

  async #openAll(): Promise<void> {
    const { clock, transactions } = this.#context;
    for await (const led of inSlices(clock, this.#ledPartitions())) await this.#open(led);
    await this.#rollLarge();
    // If a commit is stuck, as at a partition without a leader, holding the others would only delay them.
    this.#canHoldCommits = await transactions.commits.finishDecided(this.#signal);
  }

  async #rollLarge(): Promise<void> {
    const { clock } = this.#context;
    const rolled = new Map<Log, number>();
    for await (const { cut } of inSlices(clock, this.#samples.values())) {
      if (cut === undefined || cut.log.isOffline || !isTieredWithoutLag(cut.log)) continue;
      const { log, tiered } = cut;
      const sizes = { tieredBytes: totalBytes(tiered), segmentBytes: log.config.segmentBytes };
      const isLarge = log.segments.at(-1)!.sizeBytes > rollBytes(sizes);
      if (isLarge && log.tiering.roll()) rolled.set(log, log.logEndOffset);
    }
    const untilMs = clock.monotonicMs() + REPLICATION_MS_MAX;
    for (const [log, offset] of rolled)
      await this.#waitFor(() => log.highWatermark >= offset, untilMs);
  }

  async #open(led: LedPartition): Promise<Sample> {
    const sample: Sample = { led };
    this.#samples.set(partitionIdKey(led), sample);
    await this.#recordingProblem(sample, undefined, async () => {
      // Without the previous state, a deletion or a loss under the former leader would go unnoticed.
      if (led.leaderEpoch > 0 && !this.#prepared.has(partitionIdKey(led)))
        throw new BackupInterruptedError("its leader has changed");
      await this.#requireLeader(led).flushAcknowledged();
      sample.cut = await this.#openCut(led);
      if (this.#signal.aborted) sample.cut.release();
    });
    return sample;
  }

  #openCut(led: LedPartition, endOffset = Infinity): Promise<LogCut> {
    const { clock, journal } = this.#context;
    const { log } = this.#requireLeader(led);
    const catalogue = log.config.tiered ? journal.catalogueOf(led) : undefined;
    const isSmall = log.localStartOffset <= log.logStartOffset && log.sizeBytes <= LARGE_BYTES;
    if (log.config.tiered && catalogue === undefined && !isSmall)
      throw new BackupInterruptedError("its list of tiered segments is not loaded");
    return LogCut.open(clock, log, { catalogue, endOffset, saved: this.#copies.of(led).saved });
  }

  async #holdCommits(): Promise<void> {
    if (!this.#canHoldCommits) return;
    this.#hold = this.#context.transactions.commits.hold(this.#signal);
    await this.#hold.settled;
  }

  async #sample(step: number): Promise<void> {
    const due = this.#ledPartitions().filter(
      ({ topic }) => (SAMPLING_STEPS.get(topic) ?? Step.SAMPLE_RECORDS) === step,
    );
    for await (const led of inSlices(this.#context.clock, due)) {
      const sample =
        this.#samples.get(partitionIdKey(led)) ??
        (led.leaderEpoch === 0 ? await this.#open(led) : undefined);
      if (sample?.cut === undefined) continue;
      await this.#recordingProblem(sample, undefined, () => {
        const { log } = this.#requireLeader(sample.led);
        if (log !== sample.cut?.log)
          throw new BackupInterruptedError("it has moved to another directory");
        sample.endOffset = log.highWatermark;
      });
    }
  }

  #releaseCommits(): void {
    const { metadata, brokerId } = this.#context;
    const quietEpochs = this.#hold?.release();
    for (const led of backedUpPartitions(metadata.image, brokerId)) {
      if (led.topic !== TRANSACTION_STATE_TOPIC) continue;
      const isQuiet = quietEpochs?.get(led.partition) === led.leaderEpoch;
      this.#samples.set(
        partitionIdKey(led),
        isQuiet
          ? { led }
          : { led, problem: "its coordinator was loading, or a commit was under way" },
      );
    }
  }

  async #upload(): Promise<StepResult> {
    const target = this.#copies.target(this.#next, this.#signal);
    const untilMs = this.#context.clock.monotonicMs() + this.#context.periodMs / 4;
    const backups: PartitionBackup[] = [];
    const reports: PartitionReport[] = [];
    for await (const sample of inSlices(this.#context.clock, this.#samples.values())) {
      const { led } = sample;
      await this.#recordingProblem(sample, target, async () => {
        await this.#awaitTiering(sample, untilMs);
        if (sample.cut !== undefined) backups.push(await this.#backUp(sample, sample.cut, target));
      });
      sample.cut?.release();
      const { problem = null, hasLoss = false, changes = [] } = sample;
      reports.push({ ...led, problem, hasLoss, changes });
    }
    await target.packs.finish();
    return {
      ...emptyStepResult(StepStatus.DONE),
      reports,
      times: this.#times,
      hasCompacted: this.#hasCompacted,
      parts: await this.#copies.writeParts(this.#next, backups, this.#signal),
    };
  }

  /**
   * Waits for closed segments to be tiered, which saves a second upload. Segments that are late, or wait for
   * a transaction, are copied.
   */
  async #awaitTiering(sample: Sample, untilMs: number): Promise<void> {
    const { led, cut, endOffset } = sample;
    if (cut === undefined || endOffset === undefined || !isTieredWithoutLag(cut.log)) return;
    const { log } = cut;
    const stableOffset = Math.min(endOffset, log.lastStableOffset);
    const stable = log.segments.filter(({ baseOffset }) => baseOffset <= stableOffset);
    const closed = stable.filter(
      (_, index) => (stable[index + 1]?.baseOffset ?? -1) > cut.copyStartOffset,
    );
    if (totalBytes(closed) <= LARGE_BYTES) return;
    const hasLostStart = (): boolean => log.isOffline || log.logStartOffset > cut.logStartOffset;
    await this.#waitFor(
      () => hasLostStart() || log.tiering.highestOffset + 1 >= stable.at(-1)!.baseOffset,
      untilMs,
    );
    const later = await this.#openCut(led, endOffset);
    const isSame = later.logStartOffset === cut.logStartOffset && later.log === log;
    if (isSame) sample.cut = later;
    (isSame && !this.#signal.aborted ? cut : later).release();
  }

  async #waitFor(holds: () => boolean, untilMs: number): Promise<void> {
    const { clock } = this.#context;
    while (!holds() && clock.monotonicMs() < untilMs)
      await sleepInTask(clock, CHECK_MS, this.#signal);
  }

  async #backUp(sample: Sample, cut: LogCut, target: CopyTarget): Promise<PartitionBackup> {
    const { led, endOffset } = sample;
    if (endOffset === undefined) throw new BackupInterruptedError("its leader has changed");
    const { copies, saved, isPartLost } = this.#copies.of(led);
    const { logStartOffset, copyStartOffset, tiered, openTransactions } = cut;
    sample.hasLoss =
      this.#reportsRefill(led) || (saved !== undefined && cut.hasLost(saved, endOffset));
    const { clock, periodMs } = this.#context;
    // Use the earlier of the two clocks, so that expiry caused by a clock that is ahead does not count as
    // expected.
    const nowMs = Math.min(clock.nowMs(), this.#next.timeMs);
    const cleanup = describeCleanup(cut, nowMs + 2 * periodMs);
    const expectedOffset = Math.max(logStartOffset, saved?.cleanup.expiryOffset ?? 0);
    const backup = {
      topicId: led.topicId,
      partition: led.partition,
      logStartOffset,
      copyStartOffset,
      endOffset,
      leaderEpochs: cut.leaderEpochs.filter(({ startOffset }) => startOffset < endOffset),
      tiered,
      openTransactions,
      cleanup: withoutSuddenExpiry(cut, cleanup, { nowMs, expectedOffset }),
      copies: await copies.update(cut, endOffset, target),
    };
    refuseDamaged(cut.log);
    const changes = saved === undefined ? [] : changesBetween(saved, backup, copies.isCompacted);
    // Without this event, the last points with records that were deleted meanwhile would be thinned out.
    sample.changes = isPartLost === true ? [...changes, Reason.BACKUP_DAMAGED] : changes;
    this.#hasCompacted ||= copies.isCompacted;
    this.#times.push(describeTimes(cut.log, backup, saved?.endOffset ?? 0));
    return backup;
  }

  #reportsRefill({ topic, partition }: LedPartition): boolean {
    const replica = this.#context.replicas.partitionOf(topic, partition);
    return replica?.claimLoss(this.#next.sequence) === true;
  }

  #requireLeader({ topic, topicId, partition, leaderEpoch }: LedPartition): Partition {
    const replica = this.#context.replicas.partitionOf(topic, partition);
    if (replica?.topicId !== topicId || replica.isOffline)
      throw new BackupInterruptedError("its log is not open");
    if (!replica.isLeader || replica.leaderEpoch !== leaderEpoch)
      throw new BackupInterruptedError("its leader has changed");
    refuseDamaged(replica.log);
    if (replica.isFilling) throw new BackupInterruptedError("it is being filled from the bucket");
    // The former leader may have acknowledged records and markers above this high watermark.
    if (replica.isWatermarkLagging)
      throw new BackupInterruptedError("its new leader waits for in-sync replicas");
    return replica;
  }

  /**
   * Records an error of one partition without failing the step. A failed pack fails the step, because other
   * partitions share it.
   */
  async #recordingProblem(
    sample: Sample,
    target: CopyTarget | undefined,
    work: () => void | Promise<void>,
  ): Promise<void> {
    checkRunning(this.#signal);
    try {
      await work();
    } catch (error) {
      if (
        !(error instanceof MoldauError) ||
        target?.packs.hasFailed === true ||
        error.code === "BUCKET_UNAVAILABLE"
      )
        throw error;
      sample.problem ??= error.message;
    }
  }
}

/** The point then keeps the partition's previous state, which its repair needs. */
function refuseDamaged({ damage }: Log): void {
  if (damage.isDamaged) throw new BackupInterruptedError("its log is damaged");
}

function isTieredWithoutLag({ config }: Log): boolean {
  return (
    config.tiered &&
    !config.remoteLogCopyDisable &&
    (config.remoteCopyLagMs === 0 || config.remoteCopyLagBytes === 0)
  );
}
