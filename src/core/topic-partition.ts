/** A partition of a topic by name. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** `topic-partition`, which is also the name of its directory. */
export function topicPartitionName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** A key for maps. `topic` is a name or an id; different partitions never have the same key. */
export function partitionKey(topic: string, partition: number): string {
  return `${topic}:${partition}`;
}
