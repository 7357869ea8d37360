import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";

/** The partitions of `all` that are not in `others`, in their order. */
export function partitionsWithout<P extends TopicPartition>(
  all: readonly P[],
  others: readonly P[],
  keyOf: (partition: P) => string = nameOfPartition,
): readonly P[] {
  const keys = new Set(others.map(keyOf));
  return all.filter((partition) => !keys.has(keyOf(partition)));
}

/** Whether both lists have the same entries, in any order. */
export function sameWords(some: readonly string[], others: readonly string[]): boolean {
  const set = new Set(others);
  return set.size === new Set(some).size && some.every((word) => set.has(word));
}
