import { messageOf } from "../../../../common/core/errors.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { DeadLetterTopic } from "../../retries/dead-letter-topic.ts";
import { remedyIn } from "../../diagnostics/cause.ts";
import type { LetterListener } from "../../retries/record-retries.ts";
import { retryLaterIn } from "../../failures/handler-errors.ts";
import { acceptRequest } from "../../retries/rerun-decoder.ts";
import { RecordDecoding, registryOutage } from "../../reading/record-decoding.ts";
import { RecordDecodeError } from "../../reading/topic-decoder.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import { RerunHandover } from "../group/rerun-handover.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

/** Applies `onDecodeError` of a consumer. After an error the next loop begins with the record. */
export class ConsumerDecoding extends RecordDecoding<AssignedPartition, ConsumerRecord> {
  readonly #core: ConsumerCore;
  /** Set for a worker. It gets the letters in a topic that only `onDecodeError` names. */
  readonly #onLetter: LetterListener | undefined;
  readonly #handover: RerunHandover;
  readonly #deadLetters: DeadLetterTopic | undefined;

  constructor(
    core: ConsumerCore,
    deadLetters: DeadLetterTopic | undefined,
    onLetter?: LetterListener,
  ) {
    super(core);
    this.#core = core;
    this.#handover = new RerunHandover(core);
    this.#onLetter = onLetter;
    this.#deadLetters = deadLetters;
  }

  /** Of the dead letter topic, the program gets only the requests for its own group. */
  override decode(
    partition: AssignedPartition,
    record: ConsumerRecord,
  ): boolean | Promise<boolean> {
    const { deadLetter, options } = this.#core;
    if (deadLetter === undefined || partition.topic !== deadLetter)
      return super.decode(partition, record);
    if (!acceptRequest(record, options.group)) {
      partition.progress.passedOver(record.offset);
      return false;
    }
    if (this.#handover.holds(partition, record)) return false;
    return super.decode(partition, record);
  }

  /** The same rules for another reader, whose records go to the same loop. */
  forReader(core: ConsumerCore): ConsumerDecoding {
    return new ConsumerDecoding(core, this.#deadLetters, this.#onLetter);
  }

  protected override onOutage(
    { progress }: AssignedPartition,
    { offset }: ConsumerRecord,
    outage: unknown,
  ): void {
    progress.failures?.failed(
      offset,
      registryOutage(outage),
      this.#core.cluster.platform.clock.nowMs(),
    );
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
      (options.retryPolicy !== undefined && retryLaterIn(thrown) !== undefined) ||
      (typeof onDecodeError === "object" && onDecodeError.deadLetter === deadLetter);
    if (isForLoop && thrown instanceof RecordDecodeError) return this.keepError(record, thrown);
    if (!(thrown instanceof RecordDecodeError) || onDecodeError === "throw") {
      this.#core.putBack(partition, record.offset);
      throw thrown;
    }
    const isOfWorker = this.#onLetter !== undefined && onDecodeError !== "skip";
    this.#core.cluster.logger[isOfWorker ? "error" : "warn"]("a record cannot be decoded", {
      topic: partition.topic,
      partition: partition.partition,
      offset: record.offset,
      part: thrown.part,
      reason: messageOf(thrown.cause),
      goesTo: onDecodeError === "skip" ? "nowhere" : onDecodeError.deadLetter,
      ...(isOfWorker && { remedy: remedyIn(thrown.cause) }),
    });
    if (this.#deadLetters !== undefined) return this.#sendTo(this.#deadLetters, partition, thrown);
    partition.progress.passedOver(record.offset);
    return false;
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
    await this.#onLetter?.({ record: error.record, error, attempts: 1 });
    if (partition.position > error.offset) partition.progress.passedOver(error.offset);
    return false;
  }
}
