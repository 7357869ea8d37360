/** Offsets and partitions can have another meaning in the topic or cluster to which they are copied. */
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { readDeadLetter } from "../../../libraries/client/failures/letter-formats.ts";
import { partitionOfKey } from "../../../libraries/client/producer/batches/partitioner.ts";
import { copyOfRecord, type SourceRecord } from "../copies/record-copy.ts";
import { headersToWrite } from "../../../libraries/client/topics/headers.ts";
import type { OffsetMove } from "../groups/offset-moves.ts";
import { sentenceAbout } from "./name-list.ts";

/** Finds the first record of each partition that has another offset in a copy, which counts from 0 without gaps. */
export class ShiftedOffsets {
  readonly #counts = new Map<number, number>();
  readonly #shifts = new Map<number, string>();

  /** Takes the records of one topic, in their order. */
  add({ topic, partition, offset }: PartitionOffset): void {
    const copied = this.#counts.get(partition) ?? 0;
    this.#counts.set(partition, copied + 1);
    if (offset === copied || this.#shifts.has(partition)) return;
    this.#shifts.set(
      partition,
      `${topicPartitionName(topic, partition)} (${offset} becomes ${copied})`,
    );
  }

  warnings(): string[] {
    return sentenceAbout(
      [...this.#shifts.values()],
      (list) =>
        `In a copy, the records get other offsets: ${list}. The committed offsets of groups do not fit there, so reset the groups to a time.`,
    );
  }
}

/** Finds the first key that a copy puts into another partition, although both topics have equally many. */
export class MovedKeys {
  readonly #target: string;
  readonly #partitions: number;
  #hasWarned = false;

  private constructor(target: string, partitions: number) {
    this.#target = target;
    this.#partitions = partitions;
  }

  /** Resolves with `undefined` if the numbers of partitions differ. A missing target would be created like the source. */
  static async of(
    cluster: Cluster,
    source: string,
    target: string,
  ): Promise<MovedKeys | undefined> {
    const described = await describeTopics(cluster, [...new Set([source, target])]);
    const [count, ofTarget = count] = described.map(({ value }) => value?.partitions.length);
    return count !== undefined && count === ofTarget ? new MovedKeys(target, count) : undefined;
  }

  /** Returns a warning only once. */
  warningsFor(records: readonly SourceRecord[]): string[] {
    if (this.#hasWarned || !records.some((record) => this.#moves(record))) return [];
    this.#hasWarned = true;
    return [
      `Some keys get another partition in ${this.#target}, because their producer did not use the partitioner of Kafka's Java client. If it writes to ${this.#target}, the records of a key are in two partitions. To prevent this, replay with --keep-partitions.`,
    ];
  }

  #moves(record: SourceRecord): boolean {
    const { key, partition } = record;
    if (key === null || partitionOfKey(key, this.#partitions) === partition) return false;
    // The partition of a dead letter says nothing about that of its record.
    const copy = copyOfRecord(record, { keepPartition: false });
    return (
      readDeadLetter({ ...copy, headers: headersToWrite(copy.headers) })?.topic !== this.#target
    );
  }
}

/** Names the given offsets that are outside their logs. */
export function offsetRisks(moves: readonly OffsetMove[]): string[] {
  const outside = (sign: number): string[] =>
    moves.flatMap(({ topic, partition, offset, given = offset }) =>
      Math.sign(given - offset) === sign
        ? `${topicPartitionName(topic, partition)} (${given} becomes ${offset})`
        : [],
    );
  return [
    ...sentenceAbout(
      outside(1),
      (list) =>
        `These offsets are beyond the end of their logs, so the group skips all records that are there: ${list}. If the topic is a copy, reset the group to a time.`,
    ),
    ...sentenceAbout(
      outside(-1),
      (list) =>
        `These offsets are before the start of their logs, so their records no longer exist: ${list}.`,
    ),
  ];
}
