import { clientError } from "../../errors.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { Named, TypeOf } from "../../options/kind.ts";
import { oneOf } from "../../options/kinds.ts";
import { declareOptions } from "../../options/options.ts";
import { batchesOptions } from "../../reading/batch-loop.ts";
import { callerLocation } from "../../reading/call-stack.ts";
import { CompletionSignal } from "../../reading/completion-signal.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { POLLED_MS, RecordTaker } from "../../reading/record-taker.ts";
import { isThenable } from "../../reading/record-work.ts";
import type {
  ConsumerCore,
  ConsumerLoop,
  ConsumerLoopOwner,
  ConsumerRecordTaker,
} from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { Handler } from "./handler-calls.ts";
import {
  isOrdered,
  JobRunner,
  type JobContext,
  type JobLimits,
  type Thrown,
} from "./job-runner.ts";
import type { NamedOffsets } from "./offsets-at-work.ts";
import { Job } from "./partition-jobs.ts";

export const forEachBatchOptions = declareOptions({
  ...batchesOptions.fields,
  /** `1`: one batch at a time. `"partition"`: one batch of each partition at a time. Default 1. */
  concurrency: oneOf(1, "partition").or(1),
});

/** The size of batches, and how many are processed at a time. */
export interface ForEachBatchOptions extends TypeOf<typeof forEachBatchOptions>, Named {}

type BatchLimits = ReturnType<typeof batchesOptions.read>;

/**
 * The loop of `forEachBatch`, and of `forEach` with retries. It takes records and makes jobs of them, which {@link JobRunner} runs.
 * It keeps asking for records while jobs wait, so a back-off counts as polling.
 */
export class JobLoop implements ConsumerLoop {
  readonly isConcurrent = true;
  readonly #owner: ConsumerLoopOwner;
  readonly #core: ConsumerCore;
  readonly #context: JobContext;
  readonly #taker: ConsumerRecordTaker;
  readonly #runner: JobRunner;
  readonly #limits: JobLimits;
  readonly #batches: BatchLimits | undefined;
  readonly #idle = new CompletionSignal();
  /** The partition of a record that is processed without a job. */
  #single: AssignedPartition | undefined;
  #singleOffset = -1;
  #singleLocation = "";
  /** Whether the loop waits for the jobs, because it has taken all records. */
  #isFinishing = false;
  #hasEnded = false;

  constructor(
    owner: ConsumerLoopOwner,
    context: JobContext,
    handler: Handler,
    options: JobLimits & { readonly batches?: BatchLimits },
  ) {
    this.#owner = owner;
    this.#core = owner.core;
    this.#context = context;
    this.#taker = new RecordTaker(owner);
    this.#limits = options;
    this.#batches = options.batches;
    this.#runner = new JobRunner(context, handler, options, () => this.#onIdle());
  }

  get isAtWork(): boolean {
    return this.#single !== undefined || this.#runner.isAtWork;
  }

  isAtWorkOn(partition: AssignedPartition): boolean {
    return this.#single === partition || this.#runner.isAtWorkOn(partition);
  }

  get bodyLocation(): string {
    return this.#single === undefined ? this.#runner.bodyLocation : this.#singleLocation;
  }

  firstUndone(partition: AssignedPartition): number | undefined {
    // The position of the partition is then that of the first unprocessed record.
    if (this.#hasEnded) return undefined;
    if (partition === this.#single) return this.#singleOffset;
    return this.#runner.offsets.first(partition) ?? this.#taker.firstUndone(partition);
  }

  firstExcluded(partition: AssignedPartition): number | undefined {
    const own = this.#limits.concurrency === 1 ? this.#runner.calls.own : undefined;
    return own?.partition === partition ? own.endOffset : this.firstUndone(partition);
  }

  get callerPartition(): AssignedPartition | undefined {
    return this.#runner.calls.own?.partition;
  }

  get callerEndOffset(): number | undefined {
    return this.#runner.calls.own?.endOffset;
  }

  /** An offset cannot say which records are done if they end in any order, so their results would be repeated or lost. */
  checkTransaction(): void {
    if (this.#hasEnded || isOrdered(this.#limits)) return;
    const concurrency = JSON.stringify(this.#limits.concurrency);
    const error = clientError(
      "INVALID_ARGUMENT",
      `a transaction cannot commit the offsets of a loop with concurrency ${concurrency}`,
      { remedy: 'Use a concurrency of 1 or "partition".' },
    );
    this.#runner.fail(error);
    throw error;
  }

  limitCommit(partition: AssignedPartition, named: NamedOffsets): OffsetToCommit | undefined {
    if (this.#hasEnded || isOrdered(this.#limits)) return named.highest;
    return this.#runner.offsets.limitCommit(partition, named, this.#taker.firstUndone(partition));
  }

  cancelWaits(partition: AssignedPartition): void {
    this.#runner.cancelWaits(partition);
  }

  abandon(): void {
    this.#runner.endWaits();
    this.#giveBack();
    this.#taker.abandon();
  }

  async run(): Promise<void> {
    const runner = this.#runner;
    await this.#taker.begin(this);
    try {
      await this.#takeAll();
    } finally {
      runner.endWaits();
      while (runner.open > 0) await this.#idle.wait();
      this.#giveBack();
      if (this.#core.loop === this) this.#owner.ended?.();
    }
    if (runner.failure !== undefined) throw runner.failure.thrown;
    await this.#owner.finish();
  }

  async #takeAll(): Promise<void> {
    const core = this.#core;
    const runner = this.#runner;
    for (;;) {
      if (this.#batches !== undefined) await this.#takeBatches(this.#batches);
      else await this.#takeRecords();
      if (runner.open === 0 || runner.failure !== undefined) return;
      if (core.isStopping || core.closing.aborted) return;
      // All records up to the end were taken, and some wait for a retry. A seek or a rebalance may bring more.
      core.throwFailure();
      core.membership?.polled();
      this.#isFinishing = true;
      await core.waitForChange(POLLED_MS);
      this.#isFinishing = false;
    }
  }

  #onIdle(): void {
    this.#idle.notify();
    if (this.#runner.failure !== undefined) this.#taker.interrupt();
    else if (this.#isFinishing) this.#core.wakeLoop();
  }

  async #takeRecords(): Promise<void> {
    const runner = this.#runner;
    const { slots } = runner;
    for (;;) {
      if (runner.open === 0 && this.#limits.concurrency === 1 && !(await this.#takeSingly()))
        return;
      this.#taker.check(this);
      // No record is taken before a slot is free, but no slot is kept during the wait for a record.
      if (!slots.tryTake()) await slots.take();
      let record: ConsumerRecord | undefined;
      try {
        if (runner.failure === undefined) record = this.#taker.takeNow();
      } finally {
        if (record === undefined) this.#releaseSlot();
      }
      if (runner.failure !== undefined) return;
      const hasSlot = record !== undefined;
      record ??= await this.#taker.take();
      if (record === undefined) return;
      const job = this.#newJob(record);
      if (this.#limits.concurrency === "partition") runner.hold(job);
      if (!hasSlot && !slots.tryTake()) await slots.take();
      // A revocation has not waited for a record without a slot.
      if (job.jobs.partition.isRevoked) this.#releaseSlot();
      else runner.giveSlot(job);
      runner.start(job);
    }
  }

  #releaseSlot(): void {
    this.#runner.slots.release();
    if (this.#core.watchesProgress) this.#core.progressed();
  }

  #newJob(record: ConsumerRecord): Job {
    this.#taker.acknowledge(this);
    const partition = this.#core.buffer.takenFrom!;
    const job = new Job(this.#runner.jobsOf(partition), record, partition.seeks);
    this.#runner.add(job);
    return job;
  }

  /**
   * Processes one record after the other until one needs a job. This saves the cost of jobs while nothing fails. Returns false
   * if there are no more records.
   */
  async #takeSingly(): Promise<boolean> {
    const core = this.#core;
    const runner = this.#runner;
    const { calls } = runner;
    const { decoding } = this.#context;
    if (this.#singleLocation === "") this.#singleLocation = callerLocation();
    while (runner.failure === undefined) {
      this.#taker.check(this);
      const record = this.#taker.takeNow() ?? (await this.#taker.take());
      if (record === undefined) break;
      if (decoding.errorOf(record) !== undefined) {
        const job = this.#newJob(record);
        runner.hold(job);
        runner.start(job);
        return true;
      }
      this.#taker.acknowledge(this);
      const partition = core.buffer.takenFrom!;
      const { seeks } = partition;
      const { offset } = record;
      this.#single = partition;
      this.#singleOffset = offset;
      try {
        const working = calls.one(partition, record, Infinity);
        if (isThenable(working)) await working;
      } catch (thrown) {
        calls.end(partition);
        const job = new Job(runner.jobsOf(partition), record, seeks);
        runner.add(job);
        this.#single = undefined;
        runner.start(job, { thrown });
        if (core.watchesProgress) core.progressed();
        return true;
      }
      calls.end(partition);
      runner.succeeded(partition, offset);
      this.#single = undefined;
      if (core.watchesProgress) core.progressed();
    }
    return false;
  }

  async #takeBatches(limits: BatchLimits): Promise<void> {
    const runner = this.#runner;
    for (;;) {
      this.#taker.check(this);
      await runner.slots.take();
      this.#releaseSlot();
      if (runner.failure !== undefined) return;
      const first = this.#taker.takeNow() ?? (await this.#taker.take());
      if (first === undefined) return;
      const batches = new Map<AssignedPartition, Batch>();
      let failed: Thrown | undefined;
      try {
        await this.#gather(batches, first, limits);
      } catch (thrown) {
        failed = { thrown };
      }
      for (const { job } of batches.values()) {
        runner.hold(job);
        if (runner.slots.tryTake()) runner.giveSlot(job);
        runner.start(job);
      }
      if (failed === undefined) continue;
      // The records before an error get their turn, or the next loop would meet the same error before it processes them.
      await runner.slots.take();
      this.#releaseSlot();
      throw failed.thrown;
    }
  }

  /** Collects records by partition, until one batch is full or the time has passed. */
  async #gather(
    batches: Map<AssignedPartition, Batch>,
    first: ConsumerRecord,
    { max, maxBytes = Infinity, withinMs }: BatchLimits,
  ): Promise<void> {
    const { clock } = this.#core.cluster.platform;
    const untilMs = clock.monotonicMs() + withinMs;
    for (let record: ConsumerRecord | undefined = first; record !== undefined;) {
      const batch = this.#addTo(batches, record);
      if (batch.job.records.length >= max || batch.sizeBytes >= maxBytes) return;
      record =
        this.#taker.takeMore() ??
        (await this.#taker.take(Math.max(0, untilMs - clock.monotonicMs())));
    }
  }

  #addTo(batches: Map<AssignedPartition, Batch>, record: ConsumerRecord): Batch {
    const partition = this.#core.buffer.takenFrom!;
    const known = batches.get(partition);
    if (known !== undefined && !known.job.isStale && known.lastOffset < record.offset) {
      this.#taker.acknowledge(this);
      known.job.records.push(record);
      known.lastOffset = record.offset;
      known.sizeBytes += record.sizeBytes;
      return known;
    }
    // After a seek the batch is not wanted. After a truncation, only the records that the log still has are.
    const kept = known?.job.isStale === false ? known.job.records : [];
    const records = [...kept.filter(({ offset }) => offset < record.offset), record];
    const job = this.#newJob(records[0]!);
    for (const later of records.slice(1)) job.records.push(later);
    if (known !== undefined) this.#runner.remove(known.job);
    const sizeBytes = records.reduce((sum, one) => sum + one.sizeBytes, 0);
    const batch = { job, sizeBytes, lastOffset: record.offset };
    batches.set(partition, batch);
    return batch;
  }

  /** The next loop begins with the first record that was not processed. Later ones are processed again. */
  #giveBack(): void {
    const core = this.#core;
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    for (const partition of this.#runner.partitions) {
      const offset = this.#runner.offsets.first(partition);
      if (offset !== undefined) core.leaveAt(partition, offset, partition.seeks);
    }
  }
}

/** A job whose records are being collected. */
interface Batch {
  readonly job: Job;
  sizeBytes: number;
  lastOffset: number;
}
