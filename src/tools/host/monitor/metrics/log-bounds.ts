import { METRICS_REQUEST_MS_MAX, type Broker } from "../../../../server/broker/broker.ts";
import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import type { CountedLog } from "../../../../common/core/counts/record-counts.ts";
import { ListOffsetsTimestamp, ReplicaId } from "../../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../../common/protocol/messages/list-offsets.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import { WireError } from "../../../../common/wire/wire-error.ts";

const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
/** Partitions in one request, so that it is a short step for both brokers. */
const REQUEST_PARTITIONS_MAX = 2000;

/** The start offsets and high watermarks of partitions for one scrape: from this broker's replica if it is in sync, else from the leader. */
export class LogBounds {
  readonly #broker: Broker;
  readonly #starts = new Map<string, number>();
  readonly #ends = new Map<string, number | undefined>();
  readonly #byLeader = new Map<number, TopicPartition[]>();

  constructor(broker: Broker) {
    this.#broker = broker;
  }

  want({ topic, partition }: TopicPartition): void {
    const name = topicPartitionName(topic, partition);
    if (this.#ends.has(name)) return;
    const { replicas, nodeId, image } = this.#broker;
    const own = replicas.partitionOf(topic, partition);
    const isInSync = own !== undefined && !own.isOffline && own.state.isr.includes(nodeId);
    this.#ends.set(name, isInSync ? own.highWatermark : undefined);
    if (isInSync) this.#starts.set(name, own.log.logStartOffset);
    const leader = image.partition(topic, partition)?.leader ?? -1;
    if (isInSync || leader < 0) return;
    const wanted = this.#byLeader.getOrInsert(leader, []);
    wanted.push({ topic, partition });
  }

  /** A leader that hangs must not fail the scrape of this broker, so the wait is short. */
  async askLeaders(): Promise<void> {
    const timeout = Promise.withResolvers<void>();
    const timer = this.#broker.clock.setTimer(METRICS_REQUEST_MS_MAX, timeout.resolve);
    const asked = Array.from(this.#byLeader, async ([leader, wanted]) => {
      try {
        while (wanted.length > 0) {
          const some = wanted.splice(0, REQUEST_PARTITIONS_MAX);
          await this.#ask(leader, some, ListOffsetsTimestamp.EARLIEST, this.#starts);
          await this.#ask(leader, some, ListOffsetsTimestamp.LATEST, this.#ends);
        }
      } catch (thrown) {
        if (!(thrown instanceof WireError)) throw thrown;
      }
    });
    await Promise.race([Promise.all(asked), timeout.promise]).finally(() => timer.cancel());
  }

  /** `undefined` if the partition has no leader, or its leader has not answered. */
  of({ topic, partition }: TopicPartition): CountedLog | undefined {
    const name = topicPartitionName(topic, partition);
    const [startOffset, endOffset] = [this.#starts.get(name), this.#ends.get(name)];
    return startOffset === undefined || endOffset === undefined
      ? undefined
      : { startOffset, endOffset };
  }

  async #ask(
    leader: number,
    wanted: readonly TopicPartition[],
    timestamp: number,
    found: Map<string, number | undefined>,
  ): Promise<void> {
    const byTopic = Map.groupBy(wanted, ({ topic }) => topic);
    const { topics } = await this.#broker.metricsPeers.request(leader, listOffsetsCall, {
      replicaId: ReplicaId.CONSUMER,
      topics: Array.from(byTopic, ([name, partitions]) => ({
        name,
        partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, timestamp })),
      })),
    });
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, errorCode, offset } of partitions) {
        if (errorCode !== ErrorCode.NONE) continue;
        found.set(topicPartitionName(name, partitionIndex), offset);
      }
    }
  }
}
