import { messageOf } from "../../../core/errors.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { DeadLetterTopic } from "../../failures/dead-letter-topic.ts";
import { acceptRequest } from "../../failures/rerun-decoder.ts";
import { RecordDecoding } from "../../reading/record-decoding.ts";
import { RecordDecodeError } from "../../reading/topic-decoder.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

/** Applies `onDecodeError` of a consumer. After an error the next loop begins with the record. */
export class ConsumerDecoding extends RecordDecoding<AssignedPartition, ConsumerRecord> {
  readonly #core: ConsumerCore;
  readonly #deadLetters: DeadLetterTopic | undefined;
  /** The errors of records for the topic `deadLetter`. The loop writes their letters, so that only their partitions wait. */
  #errors: WeakMap<ConsumerRecord, RecordDecodeError> | undefined;

  constructor(core: ConsumerCore, deadLetters: DeadLetterTopic | undefined) {
    super(core);
    this.#core = core;
    this.#deadLetters = deadLetters;
  }

  /** Of the dead letter topic, the program gets only the requests for its own group. */
  override decode(
    partition: AssignedPartition,
    record: ConsumerRecord,
  ): boolean | Promise<boolean> {
    const { deadLetter, options } = this.#core;
    if (
      deadLetter === undefined ||
      partition.topic !== deadLetter ||
      acceptRequest(record, options.group)
    )
      return super.decode(partition, record);
    partition.passOver(record.offset);
    return false;
  }

  /** The error of a record that the loop has got although it cannot be decoded. */
  errorOf(record: ConsumerRecord): RecordDecodeError | undefined {
    return this.#errors?.get(record);
  }

  protected postpone(partition: AssignedPartition, record: ConsumerRecord): void {
    this.#core.putBack(partition, record.offset);
  }

  protected failed(
    partition: AssignedPartition,
    record: ConsumerRecord,
    thrown: unknown,
  ): boolean | Promise<false> {
    const { options, deadLetter } = this.#core;
    const { onDecodeError } = options;
    // A request that was skipped would count as done, so it becomes a letter again.
    const isForLoop =
      partition.topic === deadLetter ||
      (typeof onDecodeError === "object" && onDecodeError.deadLetter === deadLetter);
    if (isForLoop && thrown instanceof RecordDecodeError) {
      (this.#errors ??= new WeakMap()).set(record, thrown);
      return true;
    }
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
