import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { buildBatch } from "../../../common/records/build.ts";
import { rerunGroupOf } from "../failures/rerun-group.ts";
import { ConsumerMetrics } from "../diagnostics/client-metrics.ts";
import { readLetterEntry, splitLetterHeaders } from "../failures/letter-headers.ts";
import { acceptRequest } from "../retries/rerun-decoder.ts";
import { TopicSelection } from "../reading/topic-selection.ts";
import { AcknowledgeType } from "./acknowledgements.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import { PROBATION, SUSPECT, suspectFrom, type FailedJobs } from "./failed-jobs.ts";
import { watchLease } from "./lease-watch.ts";
import { ShareCore } from "./share-core.ts";
import { resolveShareOptions } from "./share-options.ts";
import { SharePartition } from "./share-partition.ts";
import type { ShareRecord } from "./share-record.ts";

/** The acknowledgement of a rerun may wait this long behind a request for more. */
const FETCH_WAIT_MS_MAX = 500;
/** Limits the entries of one response while the reader skips letters, and so the reruns that it may acquire ahead. */
const SKIPPED_MAX = 100;

/**
 * A member of the rerun group. It has no loop: it turns each request of the consumer's group into a job in the consumer's buffer, and
 * accepts all other entries of the dead letter topic. The request stays locked until that job is acknowledged.
 */
export class RerunReader extends ShareCore {
  /** Resolves with the error that has ended the reading. */
  readonly failure = Promise.withResolvers<unknown>();
  readonly #consumer: ShareCore;
  readonly #failedJobs: FailedJobs;
  /** The number of entries in the last response, if none of them was a request. */
  #skipped = 0;
  #skipsToEnd = false;

  constructor(consumer: ShareCore, deadLetter: string, failedJobs: FailedJobs) {
    const { group, rack, maxRecords, maxPollIntervalMs, fetchWaitMs } = consumer.options;
    const own = {
      group: rerunGroupOf(group),
      deadLetter: false,
      maxRecords,
      maxPollIntervalMs,
    } as const;
    const options = { ...own, fetchWaitMs: Math.min(fetchWaitMs, FETCH_WAIT_MS_MAX) };
    super(
      consumer.cluster,
      new TopicSelection(deadLetter),
      resolveShareOptions(options, rack),
      new ConsumerMetrics(own.group, undefined),
      consumer.settings,
    );
    this.#consumer = consumer;
    this.#failedJobs = failedJobs;
  }

  /** Skipping does not wait for the loop, because a request may follow a long backlog of letters. */
  override get room(): number {
    const consumer = this.#consumer;
    if (this.#skipsToEnd) return consumer.buffer.hasUntaken ? 0 : 1 + this.#skipped;
    if (this.isFailing || consumer.isEnding || consumer.isFull?.(true) === true) return 0;
    return Math.max(consumer.roomFor(true), Math.min(2 * this.#skipped, SKIPPED_MAX));
  }

  skipToEnd(): void {
    this.#skipsToEnd = true;
    this.retry();
  }

  override fail(thrown: unknown): void {
    super.fail(thrown);
    this.failure.resolve(thrown);
  }

  /** A response has arrived. */
  override wakeLoop(): void {
    if (this.isEnding || this.isFailing) return;
    let [entries, hasRequest] = [0, false];
    try {
      for (let entry = this.buffer.take(); entry !== undefined; entry = this.buffer.take()) {
        entries++;
        if (!acceptRequest(entry, this.#consumer.options.group))
          entry.settle(AcknowledgeType.ACCEPT);
        else if (readLetterEntry(entry.headers)?.lease !== undefined)
          void watchLease(this, this.#failedJobs, entry);
        else {
          this.#queue(this.buffer.takenFrom!, entry);
          hasRequest = true;
        }
      }
    } catch (thrown) {
      this.fail(thrown);
    }
    this.#skipped = hasRequest ? 0 : entries;
    if (hasRequest) this.#consumer.wakeLoop();
  }

  #queue(chunk: AcquiredChunk, request: ShareRecord): void {
    const { selection, buffer, jobs, settings } = this.#consumer;
    const { topic, partition, offset, timestamp } = request.origin;
    const { own: headers } = splitLetterHeaders(request.headers);
    // In a compacted topic, the letter of a job without a key has got its origin as the key.
    const key =
      String(request.keyBytes) === `${topic}-${partition}@${offset}` ? null : request.keyBytes;
    // The job is read from a batch like the one in its source topic, so it looks like the first delivery.
    const record = { key, value: request.valueBytes, timestamp, headers };
    const batch = buildBatch([record], { baseOffset: offset });
    const place = new SharePartition(request.origin, ZERO_UUID, selection.decoderOf(topic));
    const { errorName } = readLetterEntry(request.headers)!;
    const lost = Math.min(suspectFrom(this.#consumer) - 1, settings.deliveryLimit - 2);
    let { deliveryCount } = request;
    if (errorName === SUSPECT.errorName) deliveryCount += lost;
    if (errorName === PROBATION.errorName) deliveryCount += Math.max(0, lost - 1);
    buffer.add(chunk.asRerun(request, place, { batch, deliveryCount, jobs }));
  }
}
