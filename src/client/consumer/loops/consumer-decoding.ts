import { messageOf } from "../../../core/errors.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { DeadLetterTopic } from "../../reading/dead-letters.ts";
import { RecordDecoding } from "../../reading/record-decoding.ts";
import { RecordDecodeError } from "../../reading/topic-decoder.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

/** Applies `onDecodeError` of a consumer. After an error the next loop begins with the record. */
export class ConsumerDecoding extends RecordDecoding<AssignedPartition, ConsumerRecord> {
  readonly #core: ConsumerCore;
  readonly #deadLetters: DeadLetterTopic | undefined;

  constructor(core: ConsumerCore, deadLetters: DeadLetterTopic | undefined) {
    super(core);
    this.#core = core;
    this.#deadLetters = deadLetters;
  }

  protected postpone(partition: AssignedPartition, record: ConsumerRecord): void {
    this.#core.putBack(partition, record.offset);
  }

  protected failed(
    partition: AssignedPartition,
    record: ConsumerRecord,
    thrown: unknown,
  ): false | Promise<false> {
    const { onDecodeError } = this.#core.options;
    if (!(thrown instanceof RecordDecodeError) || onDecodeError === "throw") {
      this.#core.putBack(partition, record.offset);
      throw thrown;
    }
    this.#core.cluster.logger.warn("a record cannot be decoded", {
      topic: partition.topic,
      partition: partition.partition,
      offset: record.offset,
      part: thrown.part,
      reason: messageOf(thrown.cause),
      goesTo: onDecodeError === "skip" ? "nowhere" : onDecodeError.deadLetter,
    });
    if (onDecodeError === "skip" || this.#deadLetters === undefined) return false;
    return this.#sendTo(this.#deadLetters, partition, thrown);
  }

  async #sendTo(
    deadLetters: DeadLetterTopic,
    partition: AssignedPartition,
    error: RecordDecodeError,
  ): Promise<false> {
    try {
      await deadLetters.send(error);
    } catch (thrown) {
      this.#core.putBack(partition, error.offset);
      throw thrown;
    }
    return false;
  }
}
