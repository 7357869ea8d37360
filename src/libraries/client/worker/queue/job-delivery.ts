import type { Timer } from "../../../../common/platform/clock.ts";
import type { FailureNote } from "../../failures/commit-note.ts";
import { batchOf, ConsumerRecord, placeOf } from "../../reading/consumer-record.ts";
import { copyRecord } from "../../reading/record-copy.ts";
import { AcknowledgeType } from "../../share/acknowledgements.ts";
import type { AcquiredChunk } from "../../share/acquired-chunk.ts";
import type { ShareCore } from "../../share/share-core.ts";
import type { ShareDecoding } from "../../share/share-decoding.ts";
import type { ShareRecord } from "../../share/share-record.ts";
import type { Delivery } from "../engine/source.ts";
import { JobFailures, type OutageGuard } from "./job-failures.ts";
import { wasLetter, type JobMover } from "./job-mover.ts";
import type { WaitingJobs } from "./waiting-jobs.ts";

/** A broker delivers only 2,000 offsets beyond an unfinished job, so a job that has been failing for this long is moved. */
const MOVE_AFTER_MS = 30_000;
/** A job that has been delivered this often may have killed its process twice. */
const ALONE_FROM_DELIVERY = 3;

/** What the jobs of a source share. */
export interface JobContext {
  readonly core: ShareCore;
  readonly decoding: ShareDecoding;
  readonly guard: OutageGuard;
  readonly mover: JobMover;
  readonly concurrency: number;
  /** Aborted when the source ends. */
  readonly ending: AbortSignal;
  readonly waiting: WaitingJobs<JobDelivery>;
  atWork: number;
}

/** Whether the job may have killed its process, and has another delivery left. */
export function isSuspect({ settings }: ShareCore, { deliveryCount }: ShareRecord): boolean {
  const { deliveryLimit } = settings;
  const first = Math.min(ALONE_FROM_DELIVERY, Math.max(2, deliveryLimit - 1));
  return deliveryCount >= first && deliveryCount < deliveryLimit;
}

/** A job, which stays locked until it is done, moved or released. The protocol has no release with a delay. */
export class JobDelivery implements Delivery {
  /** The job as it arrived, or the request of a rerun. */
  records: readonly ConsumerRecord[];
  readonly partition: ConsumerRecord;
  readonly offset: number;
  readonly failures: JobFailures;
  runsAlone: boolean;
  readonly #context: JobContext;
  readonly #chunk: AcquiredChunk;
  readonly #job: ShareRecord;
  readonly #error: Error | undefined;
  #wasCalled = false;
  #beganMs = 0;
  #failedMs = Infinity;
  #wait: { readonly over: AbortController; readonly timer: Timer; forget(): void } | undefined;

  constructor(context: JobContext, chunk: AcquiredChunk, job: ShareRecord) {
    const { core, decoding, guard } = context;
    const record = chunk.request ?? chunk.originalOf(job);
    const verdict = core.verdictOn(job);
    this.records = [record];
    this.partition = record;
    this.offset = record.offset;
    this.failures = new JobFailures(guard, wasLetter(chunk.request));
    this.runsAlone = isSuspect(core, job);
    this.#context = context;
    this.#chunk = chunk;
    this.#job = job;
    this.#error = verdict === undefined ? decoding.errorOf(job) : new Error(verdict);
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
    return this.#job.lockRemainingMs === 0;
  }

  isWanted(nowMs: number): boolean {
    this.#beganMs = nowMs;
    return !this.#context.ending.aborted;
  }

  handOut(): ConsumerRecord[] | Promise<ConsumerRecord[]> {
    const isFresh = !this.#wasCalled && this.#error === undefined;
    this.#wasCalled = true;
    this.runsAlone = false;
    if (isFresh) return [this.#forCall(this.#job)];
    const original = this.#chunk.originalOf(this.#job);
    const decoding = this.#context.decoding.decodeCopies(this.#chunk, [original]);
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

  running(_ageMs: number, isOverdue: boolean): void {
    if (isOverdue) this.#context.waiting.of(this.#job.isRerun).add(this);
  }

  failed(): void {
    if (this.#wait !== undefined) return;
    this.#context.waiting.of(this.#job.isRerun).add(this);
    this.#failedMs = this.#chunk.nowMs();
    const timer = this.#chunk.setTimer(MOVE_AFTER_MS, () => {
      if (!this.#job.isRerun) this.#move();
    });
    const forget = this.#chunk.onEnded(() => this.cancelWait());
    this.#wait = { over: new AbortController(), timer, forget };
  }

  moveIfFailingFor(durationMs: number): void {
    if (this.#chunk.nowMs() - this.#failedMs >= Math.max(durationMs, MOVE_AFTER_MS)) this.#move();
  }

  /** A topic that refuses the letter would refuse the request too. */
  #move(): void {
    if (this.failure?.heldBy !== "deadLetter") this.cancelWait();
  }

  cancelWait(): void {
    this.#wait?.over.abort();
  }

  done(_count: number, outcome: "success" | "letter"): void {
    const { core, concurrency } = this.#context;
    this.records = [];
    this.#job.settle(AcknowledgeType.ACCEPT);
    if (outcome === "letter") return;
    this.failures.succeeded();
    core.pace.finished((this.#chunk.nowMs() - this.#beganMs) / concurrency);
  }

  setAtWork(isAtWork: boolean): void {
    this.#context.atWork += isAtWork ? 1 : -1;
  }

  end(): undefined {
    const { core, mover, waiting, ending } = this.#context;
    this.#wait?.timer.cancel();
    this.#wait?.forget();
    if (waiting.of(this.#job.isRerun).delete(this)) core.wakeLoop();
    if (this.records.length === 0) return;
    // This member may have acquired the job again, and an acknowledgement would apply to that delivery.
    if (this.isLost()) this.#chunk.forget(this.#job.offset);
    // A release costs a delivery, so a few deployments during an outage would make a failed job a letter.
    else if (ending.aborted && this.#wait === undefined) this.#job.settle(AcknowledgeType.RELEASE);
    else void mover.move(this.#chunk, this.#job, this.failure ?? {});
  }
}
