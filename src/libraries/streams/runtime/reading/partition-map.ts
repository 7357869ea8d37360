import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";

/** Finds items by their partition. */
export function byPartition<T extends TopicPartition>(
  items: readonly T[],
): (wanted: TopicPartition) => T | undefined {
  const named = new Map(items.map((item) => [nameOfPartition(item), item]));
  return (wanted) => named.get(nameOfPartition(wanted));
}
