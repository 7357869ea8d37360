import type { Timer } from "../../../../common/platform/clock.ts";
import type { FailureNote } from "../../failures/commit-note.ts";
import type { LetterFacts } from "../../retries/dead-letter-topic.ts";
import { RetryLater } from "../../failures/handler-errors.ts";
import { readLetterEntry } from "../../failures/letter-headers.ts";
import { batchOf, ConsumerRecord, placeOf } from "../../reading/consumer-record.ts";
import { copyRecord } from "../../reading/record-copy.ts";
import { AcknowledgeType } from "../../share/acknowledgements.ts";
import type { AcquiredChunk } from "../../share/acquired-chunk.ts";
import { PROBATION, suspectFrom, type FailedJobs } from "../../share/failed-jobs.ts";
import type { ShareCore } from "../../share/share-core.ts";
import type { ShareDecoding } from "../../share/share-decoding.ts";
import type { ShareRecord } from "../../share/share-record.ts";
import type { Delivery } from "../engine/source.ts";
import { JobFailures, type OutageGuard } from "./job-failures.ts";
import { JobLease } from "./job-lease.ts";
import type { WaitingJobs } from "./waiting-jobs.ts";

/** A broker delivers only 2,000 offsets beyond an unfinished job, so a job that has been failing for this long is moved. */
const MOVE_AFTER_MS = 30_000;
/** A shorter call is not worth a lease. */
const LONG_MS = 5_000;
/** Quicker suspects all run alone, which costs less than the further crash that finds one of a group. */
const SLOW_MS = 1_000;
const SUCCEEDED_MAX = 1_000;
const CRASHES = ", so it probably crashes its process";

/** What the jobs of a source share. */
export interface JobContext {
  readonly core: ShareCore;
  readonly decoding: ShareDecoding;
  readonly guard: OutageGuard;
  readonly failedJobs: FailedJobs;
  readonly concurrency: number;
  /** Aborted when the source ends. */
  readonly ending: AbortSignal;
  readonly waiting: WaitingJobs<JobDelivery>;
  /** The jobs whose deliveries have not ended. */
  readonly taken: Set<JobDelivery>;
  /** The running jobs that have lost two deliveries. */
  readonly onProbation: Set<JobDelivery>;
  hasSlowSuspects: boolean;
  /** The job with few deliveries left whose first call is about to begin, or is running. */
  suspect: JobDelivery | undefined;
  /** The jobs that have succeeded after their locks were lost, as a function does that blocks the event loop. They do not run here again. */
  readonly succeeded: Set<string>;
  /** The partitions that were held up at the last check, and the offsets below which a long job would do that again. */
  heldUp: readonly { topic: string; partition: number; below: number }[];
  atWork: number;
  moveRedelivered(): Promise<void>;
}

/** A job, which stays locked until it is done, moved or released. The protocol has no release with a delay. */
export class JobDelivery implements Delivery {
  /** The job as it arrived, or the request of a rerun. */
  records: readonly ConsumerRecord[];
  readonly partition: ConsumerRecord;
  readonly offset: number;
  readonly failures: JobFailures;
  /** The source keeps other jobs away from a suspect, because a long one must not hold all slots. */
  readonly runsAlone = false;
  readonly hasFailed: boolean;
  /** Set if the job has few deliveries left. It resolves when the broker knows how this delivery has ended. */
  readonly settled: PromiseWithResolvers<unknown> | undefined;
  readonly #context: JobContext;
  readonly #chunk: AcquiredChunk;
  readonly #job: ShareRecord;
  readonly #error: Error | undefined;
  readonly #original: ConsumerRecord;
  readonly #isOnProbation: boolean;
  #lease: JobLease | undefined;
  #leaseTimer: Timer | undefined;
  #hasSucceeded = false;
  #wasCalled = false;
  /** When its running call began. */
  #beganMs = Infinity;
  #failedMs = Infinity;
  /** The end of its delay, which holds across a move. */
  #dueMs: number | undefined;
  #wait: { readonly over: AbortController; readonly timer: Timer } | undefined;

  constructor(context: JobContext, chunk: AcquiredChunk, job: ShareRecord) {
    const { core, decoding, guard } = context;
    const record = chunk.sourceOf(job);
    const request = chunk.request && readLetterEntry(record.headers);
    const isSuspect = job.deliveryCount >= suspectFrom(core);
    const verdict = core.verdictOn(job);
    this.records = [record];
    this.partition = record;
    this.offset = record.offset;
    // The request of a moved job has no attempts, unlike one that an operator has made from a letter.
    this.failures = new JobFailures(guard, request !== undefined && request.attempts !== 0);
    if (isSuspect && verdict === undefined) context.suspect = this;
    this.settled = isSuspect ? Promise.withResolvers() : undefined;
    this.#dueMs = request?.dueMs;
    this.#isOnProbation = request?.errorName === PROBATION.errorName;
    this.#context = context;
    this.#chunk = chunk;
    this.#job = job;
    this.#original = chunk.originalOf(job);
    context.taken.add(this);
    const hint = job.deliveryCount >= core.settings.deliveryLimit ? CRASHES : "";
    this.#error = verdict === undefined ? decoding.errorOf(job) : new Error(verdict + hint);
    // One that is not due becomes a retry in `handOut`. A job that may crash its process must not be kept waiting, or be moved.
    const isDue = (this.#dueMs ?? Infinity) <= core.cluster.platform.clock.nowMs();
    this.hasFailed = isDue && !isSuspect && !this.#isOnProbation;
    if (this.hasFailed) this.failed();
  }

  get signal(): AbortSignal {
    return this.#chunk.signal;
  }

  get waits(): AbortSignal {
    const { ending } = this.#context;
    return this.#wait === undefined || ending.aborted ? ending : this.#wait.over.signal;
  }

  /** A job whose lock was lost can be delivered here again while its call still runs. */
  get orderName(): string {
    return `${this.#chunk.place.name}@${this.#job.offset}`;
  }

  /** The last error, with the job's position in its source topic. */
  get failure(): (FailureNote & { topic: string; partition: number }) | undefined {
    const { failure } = this.failures.report(this.offset);
    const { topic, partition, offset } = this.#job;
    return failure && { ...failure, topic, partition, offset };
  }

  errorOf(): Error | undefined {
    return this.#error;
  }

  isLost(): boolean {
    if (this.#lease?.isWritten === true) return this.#lease.isExpired || this.signal.aborted;
    return this.#job.lockRemainingMs === 0;
  }

  /** Gives the running call a lease as soon as it is long, if it may hold up its partition. */
  leaseIfLong(): void {
    if (this.#lease !== undefined || this.#beganMs === Infinity || this.#chunk.isUnmovable) return;
    const { topic, partition, offset } = this.partition;
    const found = this.#context.heldUp.find(
      (one) => one.topic === topic && one.partition === partition,
    );
    if (found === undefined || offset >= found.below) return;
    const leftMs = Math.max(0, this.#beganMs + LONG_MS - this.#chunk.nowMs());
    this.#leaseTimer ??= this.#chunk.clock.setTimer(leftMs, () => this.#beginLease());
  }

  #beginLease(): void {
    const { core, failedJobs } = this.#context;
    if (this.isLost()) return;
    this.#lease = new JobLease(core, failedJobs, this.#original, () => {
      if (this.isLost()) this.#chunk.forget(this.offset);
      else this.#job.settle(AcknowledgeType.ACCEPT);
    });
  }

  isWanted(nowMs: number): boolean {
    this.#beganMs = nowMs;
    if (this.#context.heldUp.length > 0) this.leaseIfLong();
    return !this.#context.ending.aborted;
  }

  handOut(): ConsumerRecord[] | Promise<ConsumerRecord[]> {
    if (this.#dueMs !== undefined && this.#wait === undefined) {
      const afterMs = this.#dueMs - this.#context.core.cluster.platform.clock.nowMs();
      const { error } = readLetterEntry(this.partition.headers)!;
      if (afterMs > 0) throw new RetryLater(error, { afterMs });
    }
    const isFirst = !this.#wasCalled;
    this.#wasCalled = true;
    if (this.#context.suspect !== this) return this.#copies(isFirst);
    return this.#context.moveRedelivered().then(() => this.#copies(isFirst));
  }

  #copies(isFirst: boolean): ConsumerRecord[] | Promise<ConsumerRecord[]> {
    if (isFirst && this.#error === undefined) return [this.#forCall(this.#job)];
    const decoding = this.#context.decoding.decodeCopies(this.#chunk, [this.#original]);
    return decoding.then((copies) => copies.map((copy) => this.#forCall(copy)));
  }

  /** The function must not acknowledge the job, so it gets a plain record. */
  #forCall(decoded: ConsumerRecord): ConsumerRecord {
    const { request } = this.#chunk;
    const record =
      request === undefined
        ? new ConsumerRecord(batchOf(decoded), placeOf(decoded, decoded.offset))
        : copyRecord(request);
    record.decoded(decoded.key, decoded.value, decoded.header);
    return record;
  }

  /** **Crashes make no waiting job a letter.** Each costs it a delivery, so a job that has lost one is moved, and a suspect at once. */
  failed(): void {
    this.#callEnded();
    if (this.#wait !== undefined) return;
    const { isRerun } = this.#job;
    const isUrgent = this.settled !== undefined && !this.#error && !this.#chunk.isUnmovable;
    this.#context.waiting.of(isRerun).add(this);
    this.#failedMs = this.#chunk.nowMs();
    const timer = this.#chunk.clock.setTimer(isUrgent ? 0 : MOVE_AFTER_MS, () => {
      if (isUrgent || !isRerun) this.#move();
      else this.moveIfRedelivered();
    });
    this.signal.addEventListener("abort", this);
    this.#wait = { over: new AbortController(), timer };
  }

  waitsFor(delayMs: number): void {
    this.#dueMs = Math.ceil(this.#context.core.cluster.platform.clock.nowMs() + delayMs);
  }

  moveIfRedelivered(): void {
    if (this.#job.deliveryCount > 1) this.#move();
  }

  moveIfFailingFor(durationMs: number): void {
    if (this.#chunk.nowMs() - this.#failedMs >= Math.max(durationMs, MOVE_AFTER_MS)) this.#move();
  }

  /** A topic that refuses the letter would refuse the request too. */
  #move(): void {
    if (this.failure?.heldBy !== "deadLetter") this.cancelWait();
  }

  /** The session has ended. */
  handleEvent(): void {
    this.cancelWait();
  }

  cancelWait(): void {
    this.#wait?.over.abort();
  }

  done(_count: number, outcome: "success" | "letter"): void {
    const { core, concurrency, succeeded } = this.#context;
    this.records = [];
    if (outcome === "letter") return;
    if (this.isLost()) {
      if (succeeded.size >= SUCCEEDED_MAX) succeeded.clear();
      succeeded.add(identityOf(this.partition));
    }
    this.#hasSucceeded = true;
    this.failures.succeeded();
    core.pace.finished(this.#callEnded() / concurrency);
  }

  /** Returns how long the call has taken. */
  #callEnded(): number {
    const durationMs = this.#chunk.nowMs() - this.#beganMs;
    this.#beganMs = Infinity;
    this.#leaseTimer?.cancel();
    this.#leaseTimer = undefined;
    if (this.settled !== undefined && durationMs >= SLOW_MS) this.#context.hasSlowSuspects = true;
    return durationMs;
  }

  setAtWork(isAtWork: boolean): void {
    this.#context.atWork += isAtWork ? 1 : -1;
    if (isAtWork && this.#isOnProbation) this.#context.onProbation.add(this);
    if (isAtWork) return;
    this.#endProbation();
    if (this.#context.core.watchesProgress) this.#context.core.progressed();
  }

  stuck(): void {
    this.#context.hasSlowSuspects ||= this.settled !== undefined;
    this.#endProbation();
  }

  #endProbation(): void {
    const context = this.#context;
    const wasSuspect = context.suspect === this;
    if (wasSuspect) context.suspect = undefined;
    if (context.onProbation.delete(this) || wasSuspect) context.core.wakeLoop();
  }

  end(): undefined {
    const { core, waiting, taken, failedJobs } = this.#context;
    taken.delete(this);
    this.#endProbation();
    this.#leaseTimer?.cancel();
    this.#wait?.timer.cancel();
    if (this.#wait !== undefined) this.signal.removeEventListener("abort", this);
    if (waiting.of(this.#job.isRerun).delete(this)) core.wakeLoop();
    const telling = this.#lease
      ? failedJobs.track(this.#endLease(this.#lease))
      : this.#tellBroker();
    this.settled?.resolve(telling);
  }

  async #endLease(lease: JobLease): Promise<void> {
    const { failedJobs } = this.#context;
    await lease.end();
    if (!lease.isWritten) return this.#tellBroker();
    if (this.#hasSucceeded) return failedJobs.endLease(this.#original, "success");
    // A letter ends the lease too, and an expired one becomes a request anyway.
    if (this.records.length > 0 && !lease.isExpired)
      return failedJobs.endLease(this.#original, this.#news);
  }

  get #news(): LetterFacts {
    const { failure } = this;
    return failure ? { error: failure.message, errorName: failure.name, dueMs: this.#dueMs } : {};
  }

  #tellBroker(): Promise<void> | void {
    const { failedJobs, ending } = this.#context;
    const [chunk, job] = [this.#chunk, this.#job];
    if (this.records.length === 0)
      return this.settled
        ? job.accept().catch(() => undefined)
        : job.settle(AcknowledgeType.ACCEPT);
    // This member may have acquired the job again, and an acknowledgement would apply to that delivery.
    if (this.isLost()) return chunk.forget(job.offset);
    // A release costs a delivery, so a few deployments would make a job a letter.
    if (ending.aborted && this.#wait === undefined && job.deliveryCount === 1)
      return job.settle(AcknowledgeType.RELEASE);
    return failedJobs.move(chunk, job, this.#news);
  }
}

/** The timestamp tells a job from that of a re-created topic. */
export function identityOf({ topic, partition, offset, timestamp }: ConsumerRecord): string {
  return `${topic}-${partition}@${offset} ${timestamp}`;
}
