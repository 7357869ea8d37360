import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { RecordLoop } from "../../reading/reading-core.ts";
import { RecordTaker } from "../../reading/record-taker.ts";
import type { AcquiredChunk } from "../../share/acquired-chunk.ts";
import type { ShareRecord } from "../../share/share-record.ts";
import type { Source } from "../engine/source.ts";
import { isSuspect, JobDelivery, type JobContext } from "./job-delivery.ts";
import { WaitingJobs } from "./waiting-jobs.ts";

/** The jobs of a share group, for the engine. Each job is a lane. */
export class JobSource implements Source, RecordLoop<AcquiredChunk> {
  readonly waiting = new WaitingJobs<JobDelivery>();
  readonly #context: JobContext;
  readonly #taker: RecordTaker<AcquiredChunk, ShareRecord>;
  readonly #ending = new AbortController();
  /** The number of first deliveries since the last job that came again. */
  #freshInRow = 0;

  constructor(
    parts: Omit<JobContext, "ending" | "waiting" | "atWork">,
    start: () => Promise<void>,
  ) {
    this.#context = { ...parts, ending: this.#ending.signal, waiting: this.waiting, atWork: 0 };
    parts.core.isFull = (ofReruns) => this.waiting.isFull(ofReruns);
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
    const job = this.#taker.takeNow();
    if (job !== undefined) return this.#deliver(job);
    return this.#taker.take().then((later) => later && this.#deliver(later));
  }

  #deliver(job: ShareRecord): JobDelivery | Promise<JobDelivery> {
    const { buffer } = this.#context.core;
    this.#taker.acknowledge(this);
    this.#freshInRow = job.deliveryCount === 1 ? this.#freshInRow + 1 : 0;
    const delivery = new JobDelivery(this.#context, buffer.takenFrom!, job);
    if (!delivery.runsAlone || !buffer.hasUntaken) return delivery;
    const moves = this.#moveSuspects();
    return this.#context.core.cluster
      .deadline({ timeoutMs: Infinity, signal: this.#ending.signal })
      .within(Promise.all(moves))
      .catch(() => undefined)
      .then(() => delivery);
  }

  /** **A job that kills its process takes no other job with it.** Each crash would cost a delivery of those that were acquired with it. */
  #moveSuspects(): Promise<unknown>[] {
    const { core, mover } = this.#context;
    const { buffer } = core;
    const cause = { message: "it was delivered together with a job that may crash its process" };
    const moves: Promise<unknown>[] = [];
    const others: [AcquiredChunk, ShareRecord][] = [];
    for (let job = buffer.take(); job !== undefined; job = buffer.take()) {
      if (isSuspect(core, job)) moves.push(mover.move(buffer.takenFrom!, job, cause));
      else others.unshift([buffer.takenFrom!, job]);
    }
    for (const [chunk, job] of others) buffer.putBack(chunk, job);
    return moves;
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
