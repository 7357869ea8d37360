import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { EventSubscribers } from "../../reading/event-subscribers.ts";

/** Partitions that were assigned to this consumer, or revoked. */
export interface Rebalance {
  /**
   * What happened. `lost`: nothing could be committed first, and other members may already be reading the partitions.
   */
  readonly kind: "assigned" | "revoked" | "lost";
  readonly partitions: readonly TopicPartition[];
}

/** Passes rebalances on to `for await` loops. */
export class RebalanceEvents extends EventSubscribers<Rebalance> {}
