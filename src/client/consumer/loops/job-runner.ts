import { isKafkaError } from "../../errors.ts";
import type { Attempt, FailedRecord, RecordRetries } from "../../failures/record-retries.ts";
import { callerLocation } from "../../reading/call-stack.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { isThenable } from "../../reading/record-work.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { CommitQueue } from "../group/commit-queue.ts";
import type { TransactionOffsets } from "../group/transaction-offsets.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ConsumerDecoding } from "./consumer-decoding.ts";
import { HandlerCalls, type Handler } from "./handler-calls.ts";
import { OffsetsAtWork } from "./offsets-at-work.ts";
import { PartitionJobs, type Job } from "./partition-jobs.ts";
import { Slots } from "./slots.ts";

/** How often a record that is due looks whether its partition is still paused. */
const PAUSE_CHECK_MS = 100;

/** The parts of a consumer that run its jobs. */
export interface JobContext {
  readonly core: ConsumerCore;
  readonly decoding: ConsumerDecoding;
  readonly commits: CommitQueue;
  readonly transactions: TransactionOffsets;
  /** Without it, an error of the function ends the loop. */
  readonly retries: RecordRetries | undefined;
}

export interface JobLimits {
  readonly concurrency: number | "partition" | "key";
  readonly maxAtWork: number;
}

/** An error of the program's function. */
export interface Thrown {
  readonly thrown: unknown;
}

/**
 * Runs the jobs of one loop. **A job that has failed waits without a slot**, and holds only its partition or its key. A job that is
 * cancelled stays unfinished, so no commit passes it.
 */
export class JobRunner {
  readonly slots: Slots;
  readonly calls: HandlerCalls;
  readonly offsets = new OffsetsAtWork();
  /** The number of jobs that have been added and have not ended. */
  open = 0;
  /** The error that ends the loop. */
  failure: Thrown | undefined;
  /** The source position of the code that awaits the program's function. */
  bodyLocation = "";
  readonly #context: JobContext;
  readonly #core: ConsumerCore;
  readonly #limits: JobLimits;
  readonly #onIdle: () => void;
  readonly #partitions = new Map<AssignedPartition, PartitionJobs>();
  #writing = 0;
  #isEnding = false;

  /** `onIdle` is called when the last job has ended, and when {@link failure} is set. */
  constructor(context: JobContext, handler: Handler, limits: JobLimits, onIdle: () => void) {
    const { concurrency, maxAtWork } = limits;
    this.#context = context;
    this.#core = context.core;
    this.#limits = limits;
    this.#onIdle = onIdle;
    this.slots = new Slots(typeof concurrency === "number" ? concurrency : maxAtWork);
    this.calls = new HandlerCalls(context.core, handler, isOrdered(limits));
  }

  get isAtWork(): boolean {
    return this.slots.used > 0 || this.#writing > 0;
  }

  isAtWorkOn(partition: AssignedPartition): boolean {
    return (this.#partitions.get(partition)?.atWork ?? 0) > 0;
  }

  jobsOf(partition: AssignedPartition): PartitionJobs {
    const known = this.#partitions.get(partition);
    if (known !== undefined) return known;
    const jobs = new PartitionJobs(partition, this.#limits.maxAtWork);
    if (!partition.isGone) this.#partitions.set(partition, jobs);
    return jobs;
  }

  /** The partitions that may have unfinished records. */
  get partitions(): Iterable<AssignedPartition> {
    return this.#partitions.keys();
  }

  /** The records that wait in this partition are no longer wanted here. */
  cancelWaits(partition: AssignedPartition): void {
    const jobs = this.#partitions.get(partition);
    if (jobs === undefined) return;
    jobs.cancelWaits();
    for (const job of jobs.left.splice(0)) this.#leave(job);
    if (partition.isGone) this.#partitions.delete(partition);
  }

  /** The loop ends: all waits are cancelled, and no new one begins. */
  endWaits(): void {
    this.#isEnding = true;
    for (const jobs of this.#partitions.values()) jobs.cancelWaits();
  }

  /** Counts a job as unfinished, before it may start. */
  add(job: Job): void {
    this.open++;
    this.offsets.begin(job.jobs.partition, job.records[0]!.offset);
  }

  /** Takes back a job that was added and not started. */
  remove(job: Job): void {
    this.open--;
    this.offsets.end(job.jobs.partition, job.records[0]!.offset);
  }

  /** Gives a job the slot that its caller has taken. */
  giveSlot(job: Job): void {
    job.hasSlot = true;
    job.jobs.atWork++;
  }

  /** Starts an added job, after the earlier ones of its key. `failed` is the error of a first attempt that the caller has made. */
  start(job: Job, failed?: Thrown): void {
    const { jobs } = job;
    const key = this.#limits.concurrency === "key" ? job.records[0]!.keyBytes : null;
    const isFirst = key === null || jobs.join(key.toString("latin1"), job);
    if (jobs.isParked(job.lane)) this.#releaseSlot(job);
    if (jobs.isBlocked) this.#updateHold(jobs);
    if (isFirst) void this.#run(job, failed);
  }

  /** The function has finished the record. */
  succeeded(partition: AssignedPartition, offset: number): void {
    if (offset >= partition.handledEnd) partition.handledEnd = offset + 1;
    const failures = partition.handlerFailures;
    if (failures?.isClean === false) failures.succeeded(offset);
  }

  /** Runs a job, and then the later ones of its lane. Never rejects. */
  async #run(first: Job, firstFailed: Thrown | undefined): Promise<void> {
    if (this.bodyLocation === "") this.bodyLocation = callerLocation();
    let failed = firstFailed;
    for (let job: Job | undefined = first; job !== undefined; job = this.#end(job)) {
      const { records } = job;
      const { partition } = job.jobs;
      /** The records before this index belong to a batch that has failed. */
      let singlyUntil = 0;
      while (job.index < records.length) {
        const record = records[job.index]!;
        const undecodable = this.#context.decoding.errorOf(record);
        if (failed === undefined) {
          if (!job.hasSlot && !(await this.#takeSlot(job, this.#signalOf(job)))) break;
          if (job.isStale || this.failure !== undefined) break;
          if (job.index > 0 && this.#isCancelled(job)) break;
        }
        const count = job.index < singlyUntil ? 1 : this.#batchLength(job);
        if (failed === undefined && undecodable === undefined) {
          try {
            const working = this.#call(job, count);
            if (isThenable(working)) await working;
          } catch (thrown) {
            failed = { thrown };
          }
          this.calls.end(partition);
          if (failed === undefined) {
            this.#advance(job, count, "succeeded");
            continue;
          }
        }
        const end = job.index + count;
        const outcome = await this.#recover(job, count, failed, undecodable);
        failed = undefined;
        if (outcome === "cancelled") break;
        if (outcome === "split") singlyUntil = end;
        else this.#advance(job, count, outcome);
      }
    }
  }

  /** The number of records for the next call. A batch ends before a record that cannot be decoded, or that has failed before. */
  #batchLength({ records, index, jobs }: Job): number {
    if (records.length === 1) return 1;
    const failures = jobs.partition.handlerFailures;
    const isSingle = (record: ConsumerRecord): boolean =>
      this.#context.decoding.errorOf(record) !== undefined ||
      (failures?.isClean === false && failures.attemptsOf(record.offset) > 0);
    let end = index;
    while (end < records.length && !isSingle(records[end]!)) end++;
    return Math.max(1, end - index);
  }

  #call({ jobs: { partition }, records, index }: Job, count: number): unknown {
    const endOffset = index + count < records.length ? records[index + count]!.offset : Infinity;
    return count === 1
      ? this.calls.one(partition, records[index]!, endOffset)
      : this.calls.several(partition, records.slice(index, index + count), endOffset);
  }

  /** The next records of the job are done. */
  #advance(job: Job, count: number, outcome: "succeeded" | "dead"): void {
    const { records, index } = job;
    const { partition } = job.jobs;
    const { offset } = records[index + count - 1]!;
    if (outcome === "succeeded") this.succeeded(partition, offset);
    else if (!job.isStale) partition.passOver(offset);
    job.index += count;
    this.offsets.end(partition, records[index]!.offset);
    if (job.index === records.length) return;
    this.offsets.begin(partition, records[job.index]!.offset);
    // A batch takes much longer if its records are passed singly.
    this.#core.membership?.polled();
  }

  /** Decides what becomes of the next records of a job after an error. `split` means that they are passed on singly. */
  async #recover(
    job: Job,
    count: number,
    failed: Thrown | undefined,
    undecodable: Error | undefined,
  ): Promise<"succeeded" | "dead" | "cancelled" | "split"> {
    const { retries } = this.#context;
    const record = job.records[job.index]!;
    const failures = job.jobs.partition.handlerFailures;
    if (retries === undefined || failures === undefined) return this.fail(failed?.thrown);
    this.offsets.reopen(job.jobs.partition, record.offset);
    this.#park(job);
    const signal = this.#signalOf(job);
    const failedRecord: FailedRecord = {
      record,
      failures,
      signal,
      attempt: () => this.#attemptAgain(job, signal),
      onWriting: (isWriting) => this.#onWriting(job, isWriting),
    };
    if (undecodable !== undefined) return retries.reject(failedRecord, undecodable);
    const attempt = await this.#judge(job, count, failed?.thrown, signal);
    if (typeof attempt === "string") return attempt;
    if (count === 1) return await retries.recover(failedRecord, attempt.thrown);
    const { topic, partition, offset } = record;
    const { cluster, options } = this.#core;
    const fields = { group: options.group, topic, partition, offset, records: count };
    const error = attempt.thrown instanceof Error ? attempt.thrown : undefined;
    cluster.logger.warn("a batch failed, so its records are passed singly", { ...fields, error });
    return "split";
  }

  async #attemptAgain(job: Job, signal: AbortSignal): Promise<Attempt> {
    if (!(await this.#takeSlot(job, signal))) return "cancelled";
    let failed: Thrown | undefined;
    try {
      await this.#call(job, 1);
    } catch (thrown) {
      failed = { thrown };
    }
    this.calls.end(job.jobs.partition);
    if (failed === undefined) return "succeeded";
    this.offsets.reopen(job.jobs.partition, job.records[job.index]!.offset);
    this.#releaseSlot(job);
    return this.#judge(job, 1, failed.thrown, signal);
  }

  /** Whether an error of the function counts as a failed attempt. */
  async #judge(job: Job, count: number, thrown: unknown, signal: AbortSignal): Promise<Attempt> {
    // A retry would fence the process that has taken over.
    if (isKafkaError(thrown) && FENCED.has(thrown.code)) return this.fail(thrown);
    if (job.isStale) return "cancelled";
    if (!isOrdered(this.#limits)) return this.failure === undefined ? { thrown } : "cancelled";
    const { partition } = job.jobs;
    const committed = await this.#context.transactions.committedByLastCall(partition, signal);
    if (committed === undefined) return "cancelled";
    const { offset } = job.records[job.index]!;
    if (committed <= offset) return { thrown };
    // A function may commit its batch in several transactions.
    const called = job.records.slice(job.index, job.index + count);
    const done = called.filter((one) => one.offset < committed).length;
    if (done < count) {
      this.#advance(job, done, "succeeded");
      return { thrown };
    }
    const { cluster, options } = this.#core;
    cluster.logger.warn("a function failed although its transaction was committed", {
      group: options.group,
      partition: partition.name,
      offset,
      records: count,
      error: thrown instanceof Error ? thrown : undefined,
    });
    return "succeeded";
  }

  /** Ends the loop with this error. */
  fail(thrown: unknown): "cancelled" {
    this.failure ??= { thrown };
    this.endWaits();
    this.#onIdle();
    return "cancelled";
  }

  /** Holds the partition or the key of a failed job, and only then frees its slot. */
  #park(job: Job): void {
    const { jobs, lane } = job;
    if (this.#limits.concurrency === "key") {
      // A record without a key has a lane of its own, which limits how far the partition gets past it.
      job.lane = lane ?? { key: undefined, first: job, last: job };
      jobs.park(job.lane);
    } else if (!job.hasFailed) {
      jobs.failedHolds++;
      this.hold(job);
      job.hasFailed = true;
    }
    this.#updateHold(jobs);
    for (let one: Job | undefined = job; one !== undefined; one = one.next) this.#releaseSlot(one);
  }

  #isCancelled(job: Job): boolean {
    return this.#isEnding || this.#core.isStopping || job.isStale || job.jobs.partition.isRevoked;
  }

  #signalOf(job: Job): AbortSignal {
    return this.#isCancelled(job) ? AbortSignal.abort() : job.jobs.signal;
  }

  /** Resolves with whether the job has a slot and may call the function. */
  async #takeSlot(job: Job, signal: AbortSignal): Promise<boolean> {
    const { partition } = job.jobs;
    const deadline = this.#core.cluster.deadline({ timeoutMs: Infinity, signal });
    while (await this.slots.take(signal)) {
      this.giveSlot(job);
      // The loop may wait for its own slot behind many such jobs.
      this.#core.membership?.polled();
      if (signal.aborted || this.#isCancelled(job)) return false;
      if (!partition.isPaused && !partition.isRenewing) return true;
      this.#releaseSlot(job);
      if (partition.isPaused) await deadline.wait(PAUSE_CHECK_MS);
      else await deadline.within(this.#context.commits.settled()).catch(() => undefined);
    }
    return false;
  }

  #releaseSlot(job: Job): void {
    if (!job.hasSlot) return;
    job.hasSlot = false;
    job.jobs.atWork--;
    this.slots.release();
    if (this.#core.watchesProgress) this.#core.progressed();
  }

  #onWriting(job: Job, isWriting: boolean): void {
    if (isWriting) {
      this.#writing++;
      job.jobs.atWork++;
      return;
    }
    // The job's result is known a few promises later. A revocation that continued now would commit without it.
    this.#core.cluster.platform.clock.defer(() => {
      this.#writing--;
      job.jobs.atWork--;
      if (this.#core.watchesProgress) this.#core.progressed();
    });
  }

  /** Keeps the loop from taking more records of the partition until the job has ended. */
  hold(job: Job): void {
    if (job.holdsPartition) return;
    job.holdsPartition = true;
    job.jobs.holds++;
    this.#updateHold(job.jobs);
  }

  #updateHold({ partition, holds, isBlocked }: PartitionJobs): void {
    const core = this.#core;
    const isHeld = holds > 0 || isBlocked;
    if (isHeld && !partition.isHeld) core.hold(partition);
    else if (!isHeld && partition.isHeld) core.endHold(partition);
    if (partition.isBlocked === isBlocked) return;
    partition.isBlocked = isBlocked;
    core.requestRecords();
  }

  /** A job stays unfinished. After a seek, only the position decides where the next commit and the next loop begin. */
  #leave(job: Job): void {
    if (job.isStale) this.offsets.end(job.jobs.partition, job.records[job.index]!.offset);
    else job.jobs.left.push(job);
  }

  /** Returns the next job of the lane. */
  #end(job: Job): Job | undefined {
    const { jobs, lane, records, index } = job;
    const { partition } = jobs;
    if (index < records.length) this.#leave(job);
    if (job.holdsPartition) jobs.holds--;
    if (job.hasFailed) jobs.failedHolds--;
    const next = lane === undefined ? undefined : jobs.shift(lane);
    if (partition.isHeld) this.#updateHold(jobs);
    this.open--;
    if (job.hasSlot) this.#releaseSlot(job);
    else if (this.#core.watchesProgress) this.#core.progressed();
    if (this.open === 0) this.#onIdle();
    return next;
  }
}

const FENCED: ReadonlySet<string> = new Set(["PRODUCER_FENCED", "FENCED_INSTANCE_ID"]);

/** Whether one record or batch of a partition is processed at a time. */
export function isOrdered({ concurrency }: JobLimits): boolean {
  return concurrency === 1 || concurrency === "partition";
}
