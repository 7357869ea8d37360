/** Gets the next offset to read of a partition. */
export type SentOffsetListener = (topic: string, partition: number, offset: number) => void;

/**
 * Passes the offsets of `transaction.sendOffsets` to the consumers of the same `Kafka`. As in kafkajs, they count as
 * committed from then on, so `uncommittedOffsets()` leaves them out.
 */
export class SentOffsets {
  readonly #subscriptions = new Set<{ groupId: string; listener: SentOffsetListener }>();

  /** Returns the function that removes the listener. */
  subscribe(groupId: string, listener: SentOffsetListener): () => void {
    const subscription = { groupId, listener };
    this.#subscriptions.add(subscription);
    return () => void this.#subscriptions.delete(subscription);
  }

  publish(groupId: string, topic: string, partition: number, offset: number): void {
    for (const subscription of this.#subscriptions) {
      if (subscription.groupId === groupId) subscription.listener(topic, partition, offset);
    }
  }
}
