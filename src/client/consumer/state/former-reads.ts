import { topicPartitionName } from "../../../core/topic-partition.ts";
import { ZERO_UUID, type Uuid } from "../../../core/uuid.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { AssignedPartition } from "./assigned-partition.ts";

interface Read {
  readonly topicId: Uuid;
  readonly position: number;
}

/**
 * Remembers how far a consumer had read a partition before a seek or a revocation, for each topic id. A program may
 * commit such an offset after another topic has taken the name.
 */
export class FormerReads {
  /** By partition name, the oldest first. A read is forgotten once a later one has come as far. */
  readonly #reads = new Map<string, Read[]>();

  add({ name, topicId, position }: AssignedPartition): void {
    if (topicId === ZERO_UUID) return;
    const further = this.#reads.get(name)?.filter((read) => read.position > position) ?? [];
    if (further.at(-1)?.topicId === topicId) return;
    this.#reads.set(name, [...further, { topicId, position }]);
  }

  /** The id of the last topic in which the consumer has reached this offset. */
  topicIdOf({ topic, partition, offset }: OffsetToCommit): Uuid | undefined {
    const reads = this.#reads.get(topicPartitionName(topic, partition));
    return reads?.findLast(({ position }) => offset <= position)?.topicId;
  }
}
