import { ZERO_UUID, type Uuid } from "../../../../common/core/uuid.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { TopicMetadata } from "../../cluster/cluster.ts";
import { PartitionReads } from "./partition-reads.ts";

interface FirstSeen {
  readonly topicId: Uuid;
  readonly partitions: number;
}

const MISSING: FirstSeen = { topicId: ZERO_UUID, partitions: 0 };

/** What a consumer remembers through all its assignments and memberships. */
export class ReadHistory {
  /** Set for a worker. A consumer with manual commits may never commit. */
  expectsCommits = false;
  /** The ids of topics that were deleted and created again while the consumer read them. */
  readonly pastIds = new Set<Uuid>();
  readonly #partitions = new Map<string, PartitionReads>();
  readonly #topics = new Map<string, FirstSeen>();
  #hasAllTopics = false;

  /** The reads of a partition that the consumer has owned at some time, by `topic-partition`. */
  find(name: string): PartitionReads | undefined {
    return this.#partitions.get(name);
  }

  /** The same for a partition that the consumer gets now. */
  open(name: string): PartitionReads {
    const reads = this.find(name) ?? new PartitionReads();
    this.#partitions.set(name, reads);
    return reads;
  }

  /** The topics of the partitions that {@link forget} may remove. */
  topicsOutside(owned: ReadonlyMap<string, unknown>): string[] {
    return [...new Set(this.#forgettable(owned).map(topicOf))];
  }

  forget(owned: ReadonlyMap<string, unknown>, isDeleted: (topic: string) => boolean): void {
    for (const name of this.#forgettable(owned))
      if (isDeleted(topicOf(name))) this.#partitions.delete(name);
  }

  /** Only the reads can tell an old offset of the program from an offset in a re-created topic. */
  #forgettable(owned: ReadonlyMap<string, unknown>): string[] {
    return [...this.#partitions]
      .filter(([name, reads]) => !owned.has(name) && !reads.hasNamedOffsets)
      .map(([name]) => name);
  }

  /** Whether the group has had a commit for one of the consumer's partitions, or is certain to get one. */
  get hasCommits(): boolean {
    if (this.expectsCommits) return true;
    return [...this.#partitions.values()].some(({ lastCommit }) => lastCommit !== undefined);
  }

  /** The consumer was stopped on purpose, so its offsets may be deleted on purpose too. */
  forgetCommits(): void {
    for (const reads of this.#partitions.values()) reads.lastCommit = undefined;
  }

  /** Notes the topics before the consumer joins its group. Only the first note of a topic counts. */
  noteTopics(topics: readonly TopicMetadata[], areAll: boolean): void {
    if (this.#hasAllTopics) return;
    this.#hasAllTopics = areAll;
    for (const { name, errorCode, topicId, partitions } of topics) {
      if (name === null || this.#topics.has(name)) continue;
      if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) this.#topics.set(name, MISSING);
      else this.#topics.set(name, { topicId, partitions: partitions.length || Infinity });
    }
  }

  /** Another member has known the topic with this many partitions. */
  notePartitions(topic: string, topicId: Uuid, count: number): void {
    if (count < this.firstPartitions(topic, topicId))
      this.#topics.set(topic, { topicId, partitions: count });
  }

  /** How many partitions the topic had when the group started: 0 for a later topic, and `Infinity` if that is not known. */
  firstPartitions(topic: string, topicId: Uuid): number {
    const first = this.#topics.get(topic);
    if (first === undefined) return this.#hasAllTopics ? 0 : Infinity;
    const isSame =
      first.topicId === topicId || first.topicId === ZERO_UUID || topicId === ZERO_UUID;
    return isSame ? first.partitions : 0;
  }
}

function topicOf(partitionName: string): string {
  return partitionName.slice(0, partitionName.lastIndexOf("-"));
}
