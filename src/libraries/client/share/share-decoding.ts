import { messageOf } from "../../../common/core/errors.ts";
import { DeadLetterTopic } from "../retries/dead-letter-topic.ts";
import { retryLaterIn } from "../failures/handler-errors.ts";
import type { LetterListener } from "../retries/record-retries.ts";
import { RecordDecoding } from "../reading/record-decoding.ts";
import { RecordDecodeError } from "../reading/topic-decoder.ts";
import { AcknowledgeType } from "./acknowledgements.ts";
import type { AcquiredChunk } from "./acquired-chunk.ts";
import type { ShareCore } from "./share-core.ts";
import type { ShareRecord } from "./share-record.ts";

const REMEDY =
  'Share with onDecodeError "reject", "release" or { deadLetter: "topic" } to continue after it, or acknowledge its record.';

/** Applies `onDecodeError` of a share consumer. */
export class ShareDecoding extends RecordDecoding<AcquiredChunk, ShareRecord> {
  readonly #core: ShareCore;
  readonly #deadLetters: DeadLetterTopic | undefined;
  /** Set for a worker. It gets the letters in a topic that only `onDecodeError` names. */
  readonly #onLetter: LetterListener | undefined;
  /** The record of the last error. The program may acknowledge it until the next loop begins. */
  #failed: ShareRecord | undefined;

  constructor(core: ShareCore, onLetter?: LetterListener) {
    super(core);
    this.#core = core;
    this.#deadLetters = DeadLetterTopic.forDecodeErrors(core.cluster, core.options.onDecodeError);
    this.#onLetter = onLetter;
  }

  /** A job that will not run is not decoded, because its codec may be what crashes the process. */
  override decode(chunk: AcquiredChunk, record: ShareRecord): boolean | Promise<boolean> {
    return this.#core.verdictOn(record) !== undefined || super.decode(chunk, record);
  }

  /** A loop begins: the record of the last error is released, unless the program has acknowledged it. */
  releaseFailed(): void {
    this.#failed?.settle(AcknowledgeType.RELEASE);
    this.#failed = undefined;
  }

  /** Drops the letters that are not written: their jobs were released. */
  async close(): Promise<void> {
    await this.#deadLetters?.close({ drainMs: 0 });
  }

  protected postpone(chunk: AcquiredChunk, record: ShareRecord): void {
    this.#core.buffer.putBack(chunk, record);
  }

  protected failed(
    chunk: AcquiredChunk,
    record: ShareRecord,
    thrown: unknown,
  ): boolean | Promise<false> {
    const { onDecodeError, deadLetter } = this.#core.options;
    // A rerun that was released or rejected would leave the list of letters without having run.
    const getsLetter =
      chunk.request !== undefined ||
      (typeof onDecodeError === "object" && onDecodeError.deadLetter === deadLetter);
    const isForWorker =
      this.#onLetter !== undefined && (getsLetter || retryLaterIn(thrown) !== undefined);
    if (thrown instanceof RecordDecodeError && isForWorker) return this.keepError(record, thrown);
    if (thrown instanceof RecordDecodeError && getsLetter) {
      void record.reject(thrown);
      return false;
    }
    if (!(thrown instanceof RecordDecodeError) || onDecodeError === "throw") {
      this.#failed = record;
      record.finished();
      if (!(thrown instanceof RecordDecodeError)) throw thrown;
      throw new RecordDecodeError(record, thrown.part, thrown.cause, REMEDY);
    }
    const { topic, partition, offset } = record;
    this.#core.cluster.logger.warn("a record cannot be decoded", {
      topic,
      partition,
      offset,
      part: thrown.part,
      reason: messageOf(thrown.cause),
      deliveryCount: record.deliveryCount,
      becomes: typeof onDecodeError === "string" ? onDecodeError : onDecodeError.deadLetter,
    });
    if (onDecodeError === "reject") record.settle(AcknowledgeType.REJECT);
    else if (onDecodeError === "release" || this.#deadLetters === undefined) {
      record.settle(AcknowledgeType.RELEASE);
    } else return this.#sendTo(this.#deadLetters, record, thrown);
    return false;
  }

  async #sendTo(
    deadLetters: DeadLetterTopic,
    record: ShareRecord,
    error: RecordDecodeError,
  ): Promise<false> {
    try {
      await deadLetters.send(error);
    } catch (thrown) {
      record.settle(AcknowledgeType.RELEASE);
      throw thrown;
    }
    await this.#onLetter?.({ record, error, attempts: 1 });
    record.settle(AcknowledgeType.ACCEPT);
    return false;
  }
}
