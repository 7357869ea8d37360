import type { PartitionDescription } from "../../libraries/client/calls/describe-topics.ts";
import { askEpochEnds } from "../../libraries/client/consumer/positions/epoch-ends.ts";
import type { Kafka } from "../../libraries/client/kafka.ts";
import { READ_LARGE_BATCHES } from "../../libraries/client/options/topic-limits.ts";
import { yieldToEventLoop } from "../../common/platform/waiting.ts";
import { RegistryError } from "./registry-error.ts";
import { decodeRecord, SCHEMAS_TOPIC, type RegistryRecord } from "./registry-records.ts";
import { refuseIfDamaged } from "./topic-damage.ts";

export const PARTITION = { topic: SCHEMAS_TOPIC, partition: 0 };
const POLL_MS = 5;
/** How long a read waits without progress. */
const TIMEOUT_MS = 30_000;
/** A read without progress asks for the reason at this interval. */
const STALL_MS = 1000;
/** After so many bytes other requests get their turn. */
const SLICE_BYTES = 256 * 1024;

type Isolation = "read_committed" | "read_uncommitted";

const open = (kafka: Kafka, isolation: Isolation) =>
  kafka.consume(SCHEMAS_TOPIC, { ...READ_LARGE_BATCHES, from: "earliest", isolation });

/** Passes each record of the topic to a function, once. Only one read may be in progress. */
export class TopicReader {
  readonly #kafka: Kafka;
  readonly #isolation: Isolation;
  readonly #apply: (record: RegistryRecord) => void;
  #consumer: ReturnType<typeof open> | undefined;
  #position = 0;
  #lastRecord: { readonly offset: number; readonly epoch: number } | undefined;
  /** The last leader epoch whose leader has confirmed that record. */
  #confirmedEpoch = -1;

  constructor(kafka: Kafka, isolation: Isolation, apply: (record: RegistryRecord) => void) {
    this.#kafka = kafka;
    this.#isolation = isolation;
    this.#apply = apply;
  }

  /** All records before this offset were passed on. */
  get position(): number {
    return this.#position;
  }

  /** Whether a new leader lacks records that were passed on. A leader that does not answer is asked again by the next call. */
  async isTruncated({ leader, leaderEpoch }: PartitionDescription): Promise<boolean> {
    if (this.#lastRecord === undefined || leader === null || leaderEpoch === null) return false;
    const { offset, epoch } = this.#lastRecord;
    if (epoch < 0 || leaderEpoch <= Math.max(epoch, this.#confirmedEpoch)) return false;
    const { cluster } = this.#kafka;
    const query = { ...PARTITION, epoch, leaderEpoch };
    const deadline = cluster.deadline({ timeoutMs: STALL_MS });
    const [end] = (await askEpochEnds(cluster, leader, [query], deadline).catch(() => [])) ?? [];
    if (end === undefined || end instanceof Error) return false;
    if (end.endOffset <= offset) return true;
    this.#confirmedEpoch = leaderEpoch;
    return false;
  }

  async readTo(end: number): Promise<void> {
    const { clock } = this.#kafka.cluster.platform;
    let untilMs = clock.monotonicMs() + TIMEOUT_MS;
    let askAtMs = clock.monotonicMs() + STALL_MS;
    while (this.#position < end) {
      const before = this.#position;
      try {
        const offset = await this.#poll();
        if (this.#position === before && clock.monotonicMs() >= askAtMs) {
          await refuseIfDamaged(this.#kafka.cluster, offset, this.#isolation === "read_committed");
          askAtMs = clock.monotonicMs() + STALL_MS;
        }
      } catch (thrown) {
        // A consumer that has failed stays so, also when the user gets the right that was missing.
        await this.close();
        throw thrown;
      }
      if (this.#position > before) untilMs = clock.monotonicMs() + TIMEOUT_MS;
      if (clock.monotonicMs() > untilMs) {
        throw new RegistryError(500, 50002, `The topic ${SCHEMAS_TOPIC} cannot be read to its end`);
      }
    }
  }

  async close(): Promise<void> {
    const consumer = this.#consumer;
    this.#consumer = undefined;
    await consumer?.close().catch(() => undefined);
  }

  /** Resolves with the position of the consumer. A new consumer is behind {@link position}. */
  async #poll(): Promise<number> {
    const { clock } = this.#kafka.cluster.platform;
    const consumer = (this.#consumer ??= open(this.#kafka, this.#isolation));
    await consumer.ready();
    const records = await consumer.poll(POLL_MS);
    const position = consumer.position(PARTITION) ?? 0;
    let bytes = 0;
    for (const { partition, offset, leaderEpoch, key, value } of records) {
      if (partition === PARTITION.partition && offset < this.#position) continue;
      if (partition === PARTITION.partition) this.#lastRecord = { offset, epoch: leaderEpoch };
      const record = decodeRecord(key, value);
      if (record !== undefined) this.#apply(record);
      bytes += value?.length ?? 0;
      if (bytes < SLICE_BYTES) continue;
      bytes = 0;
      await yieldToEventLoop(clock);
    }
    this.#position = Math.max(this.#position, position);
    if (records.length > 1) await yieldToEventLoop(clock);
    return position;
  }
}
