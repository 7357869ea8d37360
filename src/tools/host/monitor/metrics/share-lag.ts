import { METRICS_REQUEST_MS_MAX, type Broker } from "../../../../server/broker/broker.ts";
import { partitionLag } from "../../../../common/core/counts/lag.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { ownerOfRerunGroup } from "../../../../libraries/client/failures/rerun-group.ts";
import type { LogBounds } from "./log-bounds.ts";

interface ShareState extends TopicPartition {
  readonly group: string;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
}

/** The lag of the share groups that a broker coordinates, for one scrape. That of a rerun group has the name of its share group. */
export class ShareLags {
  readonly #broker: Broker;
  readonly #logs: LogBounds;
  readonly #asked: Promise<void>[] = [];
  readonly #states: ShareState[] = [];

  constructor(broker: Broker, logs: LogBounds) {
    this.#broker = broker;
    this.#logs = logs;
  }

  ask(group: string): void {
    const shared = this.#broker.groups.sharedPartitions(group);
    for (const { topicName: topic, partitions } of typeof shared === "number" ? [] : shared)
      for (const partition of partitions) this.#asked.push(this.#ask(group, { topic, partition }));
  }

  /** A share coordinator that hangs must not fail the scrape. */
  async answered(): Promise<void> {
    const timeout = Promise.withResolvers<void>();
    const timer = this.#broker.clock.setTimer(METRICS_REQUEST_MS_MAX, timeout.resolve);
    await Promise.race([Promise.all(this.#asked), timeout.promise]).finally(() => timer.cancel());
  }

  /** The known lags. */
  *lags(): Generator<TopicPartition & { group: string; lag: number }> {
    for (const state of this.#states) {
      const { group, topic, partition, startOffset, deliveryCompleteCount: done } = state;
      const [log, owner] = [this.#logs.of(state), ownerOfRerunGroup(group)];
      const committed = startOffset < 0 ? undefined : startOffset;
      const isCounted = log !== undefined && committed !== undefined && done >= 0;
      const shareLag = isCounted ? Math.max(0, log.endOffset - committed - done) : undefined;
      const lag = partitionLag({ log, committed, shareLag, mayHaveBegun: owner === undefined });
      if (lag !== undefined) yield { group: owner ?? group, topic, partition, lag: lag.records };
    }
  }

  async #ask(group: string, place: TopicPartition): Promise<void> {
    const { image, shareState } = this.#broker;
    const topicId = image.topic(place.topic)?.id;
    if (topicId === undefined) return;
    this.#logs.want(place);
    const state = await shareState.summary({ groupId: group, topicId, partition: place.partition });
    if (state.errorCode === ErrorCode.NONE) this.#states.push({ ...state, ...place, group });
  }
}
