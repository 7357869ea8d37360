import type { GroupPartitionLag } from "../../calls/lag.ts";
import { readLetterEntry } from "../../failures/letter-headers.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { RecordLoop } from "../../reading/reading-core.ts";
import { RecordTaker } from "../../reading/record-taker.ts";
import type { AcquiredChunk } from "../../share/acquired-chunk.ts";
import { PROBATION, SUSPECT, suspectFrom } from "../../share/failed-jobs.ts";
import type { ShareRecord } from "../../share/share-record.ts";
import type { ShareReruns } from "../../share/share-reruns.ts";
import type { Source } from "../engine/source.ts";
import { identityOf, JobDelivery, type JobContext } from "./job-delivery.ts";
import { WaitingJobs } from "./waiting-jobs.ts";
import { AcknowledgeType } from "../../share/acknowledgements.ts";

/** How long new jobs wait for a job that may crash the process. After that they run beside it, but no rerun and no other suspect does. */
const SETTLE_MS = 5_000;
/** How long such a job waits for the running calls. */
const DRAIN_MS = 1_000;

/** Before its last call, a suspect makes way for running calls, but only twice. */
const MADE_WAY = [
  "it had to wait for a job that may crash its process",
  "it had to wait again for a job that may crash its process",
];

/** What outlasts a source. */
export type JobParts = Pick<
  JobContext,
  "core" | "decoding" | "guard" | "failedJobs" | "concurrency"
>;

/** The jobs of a share group, for the engine. Each job is a lane. */
export class JobSource implements Source, RecordLoop<AcquiredChunk> {
  readonly waiting = new WaitingJobs<JobDelivery>();
  readonly #context: JobContext;
  readonly #taker: RecordTaker<AcquiredChunk, ShareRecord>;
  readonly #reruns: ShareReruns;
  readonly #ending = new AbortController();
  /** The number of first deliveries since the last job that came again. */
  #freshInRow = 0;
  /** The end of the last job that was taken, if it has few deliveries left. */
  #suspect: Promise<unknown> | undefined;

  constructor(parts: JobParts, reruns: ShareReruns, start: () => Promise<void>) {
    this.#reruns = reruns;
    const own = {
      ending: this.#ending.signal,
      waiting: this.waiting,
      atWork: 0,
      heldUp: [],
      hasSlowSuspects: false,
      suspect: undefined,
      succeeded: new Set<string>(),
      onProbation: new Set<JobDelivery>(),
      taken: new Set<JobDelivery>(),
    };
    this.#context = { ...parts, ...own, moveRedelivered: () => this.#moveRedelivered() };
    // This many make the fewest rounds: those of all groups, and one for each job of the group that crashes.
    const probationMax = Math.ceil(Math.sqrt(parts.concurrency));
    parts.core.isFull = (ofReruns) =>
      this.#suspect !== undefined ||
      this.waiting.isFull(ofReruns) ||
      (ofReruns && (this.#context.suspect !== undefined || own.onProbation.size >= probationMax));
    this.#taker = new RecordTaker({ ...parts, start, finish: () => Promise.resolve() });
  }

  open(): Promise<void> {
    return this.#taker.begin(this);
  }

  get decodings(): ReadonlyMap<ConsumerRecord, Promise<unknown>> {
    return this.#taker.decodings;
  }

  take(): ReturnType<Source["take"]> {
    if (this.#ending.signal.aborted) return undefined;
    // If the next job crashed the process, the suspect would lose a delivery. After its last one, it would not even have a letter.
    if (this.#suspect !== undefined) {
      return this.#waitFor(this.#suspect).then(() => {
        this.#suspect = undefined;
        return this.take();
      });
    }
    const job = this.#taker.takeNow();
    if (job !== undefined) return this.#deliver(job);
    return this.#taker.take().then((later) => later && this.#deliver(later));
  }

  #deliver(job: ShareRecord): ReturnType<Source["take"]> {
    const chunk = this.#context.core.buffer.takenFrom!;
    this.#taker.acknowledge(this);
    this.#freshInRow = job.deliveryCount === 1 ? this.#freshInRow + 1 : 0;
    if (job.deliveryCount > 1 && this.#context.succeeded.delete(identityOf(chunk.sourceOf(job)))) {
      job.settle(AcknowledgeType.ACCEPT);
      return Promise.resolve().then(() => this.take());
    }
    const isSuspect = job.deliveryCount >= suspectFrom(this.#context.core);
    const reason = isSuspect && this.#reasonToRenew(chunk, job);
    if (reason) {
      this.#suspect = this.#context.failedJobs.move(chunk, job, reason);
      return this.take();
    }
    const delivery = new JobDelivery(this.#context, chunk, job);
    this.#suspect = delivery.settled?.promise;
    return delivery;
  }

  /** The crashes of other jobs must not cost a job its last deliveries. Each reason is limited, so that a crashing job ends. */
  #reasonToRenew(chunk: AcquiredChunk, job: ShareRecord): typeof SUSPECT | undefined {
    const { core, hasSlowSuspects, suspect } = this.#context;
    const left = core.settings.deliveryLimit - job.deliveryCount;
    const former = chunk.request && readLetterEntry(chunk.sourceOf(job).headers);
    if (chunk.isUnmovable) return undefined;
    const { attempts, error, errorName } = former ?? {};
    const isMarked = errorName === SUSPECT.errorName || errorName === PROBATION.errorName;
    if (left <= 0)
      return attempts === 0 && errorName !== undefined && !isMarked ? SUSPECT : undefined;
    if ((hasSlowSuspects || suspect !== undefined) && !isMarked) return PROBATION;
    if (suspect !== undefined) return SUSPECT;
    const isLastCall = left === 1 && job.deliveryCount > 3;
    const next = isLastCall && this.isAtWork && MADE_WAY[MADE_WAY.indexOf(error ?? "") + 1];
    return next ? { ...SUSPECT, error: next } : undefined;
  }

  /** **A job that kills its process takes no other job with it.** Each crash costs a delivery of all jobs that the member has acquired. */
  async #moveRedelivered(): Promise<void> {
    const context = this.#context;
    const { core, failedJobs } = context;
    const { buffer } = core;
    await core.untilProgress(() => context.atWork <= 1, DRAIN_MS, context.ending);
    await this.#waitFor(this.#acquired());
    for (const job of this.waiting.all) job.moveIfRedelivered();
    const others: [AcquiredChunk, ShareRecord][] = [];
    for (let job = buffer.take(); job !== undefined; job = buffer.take()) {
      if (job.deliveryCount > 1) void failedJobs.move(buffer.takenFrom!, job, SUSPECT);
      else others.unshift([buffer.takenFrom!, job]);
    }
    for (const [chunk, job] of others) buffer.putBack(chunk, job);
    await failedJobs.written(SETTLE_MS);
  }

  #waitFor(step: Promise<unknown>): Promise<unknown> {
    const { core, ending: signal } = this.#context;
    const deadline = core.cluster.deadline({ timeoutMs: SETTLE_MS, signal });
    return deadline.within(step).catch(() => undefined);
  }

  /** **A long call does not stop its partition.** It gives up its lock once half a window of later jobs has finished. */
  leaseLongJobs(partitions: readonly GroupPartitionLag[]): void {
    const context = this.#context;
    const half = context.core.settings.window / 2;
    context.heldUp = partitions.flatMap(({ topic, partition, committed, end, lag }) =>
      committed === null || end === null || lag === null || end - committed - lag < half
        ? []
        : { topic, partition, below: end - half },
    );
    for (const job of context.taken) job.leaseIfLong();
  }

  keepAlive(): void {
    const { core } = this.#context;
    core.membership?.polled();
    core.onPolled?.();
  }

  end(): void {
    this.#ending.abort();
    this.#taker.interrupt();
    for (const job of this.waiting.all) job.cancelWait();
    // Other instances need not wait for the running calls to get these jobs.
    void this.#acquired().then(() => this.#context.core.buffer.releaseUntaken());
  }

  /** Resolves when the jobs that are on their way have arrived. */
  #acquired(): Promise<unknown> {
    return Promise.all([...this.#context.core.acquiring, ...this.#reruns.acquiring]);
  }

  close(): Promise<void> {
    this.abandon();
    return Promise.resolve();
  }

  // What the member asks of its loop

  get isAtWork(): boolean {
    return this.#context.atWork > 0;
  }

  /** After a start or a redelivery, the next job may be one that must run alone. So the requests begin with one job, and then double. */
  get room(): number {
    const { concurrency, atWork } = this.#context;
    return Math.max(1, Math.min(concurrency - atWork, this.#freshInRow));
  }

  firstUndone(): undefined {
    return undefined;
  }

  abandon(): void {
    this.#taker.abandon();
  }
}
