import { errorMessageOf } from "../failures/cause.ts";
import { RecordTaker, type LoopOwner } from "../reading/record-taker.ts";
import { CompletionSignal } from "../reading/completion-signal.ts";
import { callInSpan, type RecordWork } from "../reading/record-work.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { count } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import type { RecordLoop } from "../reading/reading-core.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import { FINISH_MS, type ShareCore } from "./share-core.ts";
import type { ShareRecord } from "./share-record.ts";

export const forEachOptions = declareOptions({
  /** How many records are processed at a time. Default 1. */
  concurrency: count().or(1),
});

/** Options of {@link ShareConsumer.forEach}. */
export interface ShareForEachOptions extends TypeOf<typeof forEachOptions>, Named {}

/**
 * Calls a function for each record, several at a time if the options say so. A record is accepted when its call
 * resolves, and released when it rejects. An error ends the loop once the acquired records are processed, unless
 * the consumer tries failed jobs again.
 */
export class ShareForEach implements RecordLoop<AcquiredChunk> {
  readonly isConcurrent = true;
  readonly #core: ShareCore;
  readonly #owner: LoopOwner<AcquiredChunk, ShareRecord>;
  readonly #taker: RecordTaker<AcquiredChunk, ShareRecord>;
  readonly #work: RecordWork<ShareRecord>;
  readonly #concurrency: number;
  #atWork = 0;
  #failure: { readonly thrown: unknown } | undefined;
  #isEnding = false;
  readonly #completion = new CompletionSignal();

  constructor(
    core: ShareCore,
    owner: LoopOwner<AcquiredChunk, ShareRecord>,
    work: RecordWork<ShareRecord>,
    options?: ShareForEachOptions,
  ) {
    this.#core = core;
    this.#owner = owner;
    this.#taker = new RecordTaker(owner);
    this.#work = work;
    this.#concurrency = Math.floor(forEachOptions.read(options).concurrency);
  }

  get isAtWork(): boolean {
    return this.#atWork > 0;
  }

  get room(): number {
    return this.#concurrency - this.#atWork;
  }

  firstUndone(): undefined {
    return undefined;
  }

  abandon(): void {
    this.#taker.abandon();
  }

  async run(): Promise<void> {
    await this.#taker.begin(this);
    try {
      await this.#takeAll();
    } finally {
      while (this.#atWork > 0) await this.#completion.wait();
      this.#owner.ended?.();
    }
    if (this.#failure !== undefined) throw this.#failure.thrown;
    await this.#owner.finish();
  }

  async #takeAll(): Promise<void> {
    for (;;) {
      this.#taker.check(this);
      while (this.#atWork >= this.#concurrency) await this.#completion.wait();
      if (this.#isEnding) return;
      const record = this.#taker.takeNow() ?? (await this.#taker.take());
      if (record === undefined) return;
      this.#taker.acknowledge(this);
      this.#atWork++;
      void this.#workOn(record);
    }
  }

  /** Never rejects. */
  async #workOn(record: ShareRecord): Promise<void> {
    const { core, done, left } = this.#owner;
    try {
      await callInSpan(core, this.#work, record);
      done?.(record);
    } catch (thrown) {
      const { isAcknowledged, topic, partition, offset } = record;
      left?.(record, thrown ?? String(thrown));
      if (this.#core.failedJobs === undefined) this.#fail(thrown);
      else if (isAcknowledged) {
        const facts = { topic, partition, offset, reason: errorMessageOf(thrown) };
        core.cluster.logger.warn("a job failed after its acknowledgement", facts);
      }
    }
    this.#atWork--;
    if (core.watchesProgress) core.progressed();
    this.#completion.notify();
  }

  #fail(thrown: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = { thrown };
    this.#core.afterAcquired(FINISH_MS, () => {
      this.#isEnding = true;
      this.#taker.interrupt();
    });
  }
}
