import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import type { Consumer } from "../../../libraries/client/consumer/consumer.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import type { Clock } from "../../../common/platform/clock.ts";

/** Time between two commits of a group. */
const COMMIT_INTERVAL_MS = 1_000;

/** Commits the records that a command has passed on. */
export class GroupCommits {
  readonly #consumer: Consumer;
  readonly #clock: Clock;
  /** Each offset is committed once: a partition may return after another member has read more, and its offset must not move back. */
  readonly #passed = new Map<string, PartitionOffset>();
  #committedMs: number;

  constructor(consumer: Consumer, clock: Clock) {
    this.#consumer = consumer;
    this.#clock = clock;
    this.#committedMs = clock.monotonicMs();
  }

  pass({ topic, partition, offset }: PartitionOffset): void {
    this.#passed.set(topicPartitionName(topic, partition), {
      topic,
      partition,
      offset: offset + 1,
    });
  }

  async commitIfDue(): Promise<void> {
    if (this.#clock.monotonicMs() - this.#committedMs >= COMMIT_INTERVAL_MS) await this.commit();
  }

  async commit(): Promise<void> {
    if (this.#passed.size === 0) return;
    this.#committedMs = this.#clock.monotonicMs();
    await this.#consumer.commit([...this.#passed.values()]);
    this.#passed.clear();
  }
}

/** Commits where a member is in each partition, so that a group that begins at the end gets all later records. */
export async function commitPositions(consumer: Consumer): Promise<void> {
  const positions = consumer.assignment.flatMap(({ topic, partition }) => {
    const offset = consumer.position({ topic, partition });
    return offset === undefined ? [] : { topic, partition, offset };
  });
  try {
    if (positions.length > 0) await consumer.commit(positions);
  } catch (thrown) {
    // As with an automatic commit in Java, a rebalance at this moment must not end the program.
    if (!(thrown instanceof KafkaError)) throw thrown;
  }
}
