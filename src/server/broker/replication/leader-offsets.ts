import type { BrokerConfig } from "../../config/broker-config.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import {
  epochEndsWithBasesRequest,
  epochEndsWithBasesResponse,
} from "../../../common/protocol/compaction-report.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../common/protocol/messages/list-offsets.ts";
import type { EpochEndOffset } from "../../storage/leader-epoch-cache.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import { fetchPartitionKey } from "../fetch/session.ts";
import type { Followed } from "./followed-partitions.ts";

const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
const epochEndCall = apiCall(epochEndsWithBasesRequest, epochEndsWithBasesResponse);

/** Timestamps of ListOffsets. */
export const LATEST = -1;
export const EARLIEST = -2;
export const EARLIEST_LOCAL = -4;
export const EARLIEST_PENDING_UPLOAD = -6;

/** Where the last epoch of a follower's compaction basis ends in the leader's log. */
export interface BasisAnswer extends EpochEndOffset {
  readonly errorCode: number;
  /** From the leader's own basis. */
  readonly incompleteSince: number;
  /** The end of the leader's own basis, or -1 if it reports none. */
  readonly compactedTo: number;
}

/** Asks a leader about its logs. Answers are by the names of the partitions, and lack those that it refuses. */
export class LeaderOffsets {
  readonly #connection: BrokerConnection;
  readonly #replicaId: number;
  readonly #timeoutMs: number;

  constructor(
    connection: BrokerConnection,
    { nodeId, config }: { readonly nodeId: number; readonly config: BrokerConfig },
  ) {
    this.#connection = connection;
    this.#replicaId = nodeId;
    this.#timeoutMs = config.get("replica.socket.timeout.ms");
  }

  async list(wanted: Iterable<Followed>, timestamp: number): Promise<Map<string, number>> {
    const byTopic = Map.groupBy(wanted, ({ partition }) => partition.topic);
    const topics = Array.from(byTopic, ([name, followed]) => ({
      name,
      partitions: followed.map(({ partition, leaderEpoch }) => ({
        partitionIndex: partition.partition,
        currentLeaderEpoch: leaderEpoch,
        timestamp,
      })),
    }));
    const response = await this.#connection.request(
      listOffsetsCall,
      { replicaId: this.#replicaId, topics },
      { timeoutMs: this.#timeoutMs },
    );
    const offsets = new Map<string, number>();
    for (const { name, partitions } of response.topics) {
      for (const { partitionIndex, errorCode, offset } of partitions) {
        if (errorCode !== ErrorCode.NONE || offset < 0) continue;
        offsets.set(topicPartitionName(name, partitionIndex), offset);
      }
    }
    return offsets;
  }

  /** Asks where the compaction basis of each replica ends in the leader's log. These answers include the refusals. */
  async compareBases(wanted: readonly Followed[]): Promise<Map<string, BasisAnswer>> {
    const byTopic = Map.groupBy(wanted, ({ partition }) => partition.topic);
    const topics = Array.from(byTopic, ([topic, followed]) => ({
      topic,
      partitions: followed.map(({ partition: { partition, log }, leaderEpoch: current }) => {
        const { lastEpoch } = log.listing.basis;
        const leaderEpoch = lastEpoch < 0 ? current : lastEpoch;
        return { partition, currentLeaderEpoch: current, leaderEpoch };
      }),
    }));
    const response = await this.#connection.request(
      epochEndCall,
      { replicaId: this.#replicaId, topics, includeBases: true },
      { timeoutMs: this.#timeoutMs },
    );
    const bases = new Map(
      response.bases.map((one) => [fetchPartitionKey(one.topicId, one.partitionIndex), one.basis]),
    );
    const answers = new Map<string, BasisAnswer>();
    for (const { topic, partitions } of response.topics) {
      const topicId = byTopic.get(topic)?.[0]?.partition.topicId ?? "";
      for (const { partition, errorCode, leaderEpoch: epoch, endOffset } of partitions) {
        const { incompleteSince = -1, endOffset: compactedTo = -1 } =
          bases.get(fetchPartitionKey(topicId, partition)) ?? {};
        const answer = { errorCode, epoch, endOffset, incompleteSince, compactedTo };
        answers.set(topicPartitionName(topic, partition), answer);
      }
    }
    return answers;
  }

  /** Where an epoch ends in the leader's log; `undefined` if the log does not have it. */
  async endOfEpoch(followed: Followed, leaderEpoch: number): Promise<number | undefined> {
    const { topic, partition } = followed.partition;
    const partitions = [{ partition, currentLeaderEpoch: followed.leaderEpoch, leaderEpoch }];
    const response = await this.#connection.request(
      epochEndCall,
      { replicaId: this.#replicaId, topics: [{ topic, partitions }] },
      { timeoutMs: this.#timeoutMs },
    );
    const answer = response.topics[0]?.partitions[0];
    const isKnown = answer?.errorCode === ErrorCode.NONE && answer.leaderEpoch === leaderEpoch;
    return isKnown ? answer.endOffset : undefined;
  }
}
