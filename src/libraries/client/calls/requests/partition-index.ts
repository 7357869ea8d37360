import type { TopicPartition } from "../../../../common/core/topic-partition.ts";

/** Finds items by topic and partition, without creating a key for each. */
export class PartitionIndex<Item extends TopicPartition> {
  readonly #topics = new Map<string, Map<number, Item>>();

  constructor(items: Iterable<Item> = []) {
    for (const item of items) this.add(item);
  }

  /** Replaces an item with the same topic and partition. */
  add(item: Item): void {
    const partitions = this.#topics.get(item.topic);
    if (partitions === undefined) this.#topics.set(item.topic, new Map([[item.partition, item]]));
    else partitions.set(item.partition, item);
  }

  get(topic: string, partition: number): Item | undefined {
    return this.#topics.get(topic)?.get(partition);
  }

  /** Iterates by topic, in order of first appearance. */
  *[Symbol.iterator](): IterableIterator<Item> {
    for (const partitions of this.#topics.values()) yield* partitions.values();
  }
}
