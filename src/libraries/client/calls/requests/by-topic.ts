import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { PartitionIndex } from "./partition-index.ts";
import type { Answer, Settle } from "./settle.ts";

/** A topic with an entry for each of its partitions, as most requests and responses have it. */
export interface TopicEntries<Entry> {
  readonly name: string;
  readonly partitions: readonly Entry[];
}

export type PartitionAnswer = Answer & { readonly partitionIndex: number };

/** Lists items by topic for a request. */
export function entriesByTopic<Item extends TopicPartition, Entry>(
  items: readonly Item[],
  entryOf: (item: Item) => Entry,
): TopicEntries<Entry>[] {
  const byTopic = Map.groupBy(items, ({ topic }) => topic);
  return Array.from(byTopic, ([name, of]) => ({ name, partitions: of.map(entryOf) }));
}

/** Lists the numbers of partitions by topic for a request. */
export function indexesByTopic(partitions: readonly TopicPartition[]) {
  const topics = entriesByTopic(partitions, ({ partition }) => partition);
  return topics.map(({ name, partitions: partitionIndexes }) => ({ name, partitionIndexes }));
}

/** Settles the items for which the topics of a response have an answer. */
export function settlePartitions<Item extends TopicPartition, Value, Found extends PartitionAnswer>(
  settle: Settle<Item, Value>,
  items: readonly Item[],
  topics: readonly TopicEntries<Found>[],
  value: (answer: Found) => Value,
): void {
  const asked = new PartitionIndex(items);
  for (const { name, partitions } of topics) {
    for (const answer of partitions) {
      const item = asked.get(name, answer.partitionIndex);
      if (item !== undefined) settle.answered(item, answer, value);
    }
  }
}
