import type {
  LeaderChange,
  LeaderKind,
  ReadState,
  ShareCoordinator,
  WrittenState,
} from "../../coordinator/share/share-coordinator.ts";
import type { SharePartitionKey } from "../../coordinator/share/share-state-records.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  deleteShareGroupStateRequest,
  deleteShareGroupStateResponse,
} from "../../../common/protocol/messages/delete-share-group-state.ts";
import {
  initializeShareGroupStateRequest,
  initializeShareGroupStateResponse,
} from "../../../common/protocol/messages/initialize-share-group-state.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../common/protocol/messages/list-offsets.ts";
import {
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
} from "../../../common/protocol/messages/offset-for-leader-epoch.ts";
import {
  readShareGroupStateRequest,
  readShareGroupStateResponse,
} from "../../../common/protocol/messages/read-share-group-state.ts";
import {
  readShareGroupStateSummaryRequest,
  readShareGroupStateSummaryResponse,
} from "../../../common/protocol/messages/read-share-group-state-summary.ts";
import {
  writeShareGroupStateRequest,
  writeShareGroupStateResponse,
} from "../../../common/protocol/messages/write-share-group-state.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import type { TopicCreator } from "../controller/topic-creator.ts";
import { SHARE_GROUP_STATE_TOPIC } from "../metadata/internal-topics.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { BrokerPeers } from "../peers/broker-peers.ts";
import type { ReplicaManager } from "../partition/replica-manager.ts";

const initializeCall = apiCall(initializeShareGroupStateRequest, initializeShareGroupStateResponse);
const readCall = apiCall(readShareGroupStateRequest, readShareGroupStateResponse);
const summaryCall = apiCall(readShareGroupStateSummaryRequest, readShareGroupStateSummaryResponse);
const writeCall = apiCall(writeShareGroupStateRequest, writeShareGroupStateResponse);
const deleteCall = apiCall(deleteShareGroupStateRequest, deleteShareGroupStateResponse);

const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
const epochEndCall = apiCall(offsetForLeaderEpochRequest, offsetForLeaderEpochResponse);

/** Timestamp of ListOffsets. */
const LATEST = -1;

/** Tells the requests of this client from those of Apache Kafka. */
export function leaderKindOf(clientId: string | null): LeaderKind {
  return /^broker-\d+-coordinators$/.test(clientId ?? "") ? "moldau" : "kafka";
}

export interface ShareStateClientOptions {
  readonly nodeId: number;
  readonly peers: BrokerPeers;
  /** The connections to a leader that waits for this coordinator. Over `peers`, two brokers could wait for each other. */
  readonly leaderPeers: BrokerPeers;
  readonly metadata: MetadataView;
  readonly replicas: ReplicaManager;
  readonly topicCreator: TopicCreator;
  /** The share coordinator of this broker. */
  readonly coordinator: ShareCoordinator;
}

/** The share coordinators of the cluster: calls this broker's own, or sends the request to the one that has the state. */
export class ShareStateClient {
  readonly #options: ShareStateClientOptions;

  constructor(options: ShareStateClientOptions) {
    this.#options = options;
  }

  initialize(
    key: SharePartitionKey,
    state: { readonly stateEpoch: number; readonly startOffset: number },
  ): Promise<ErrorCode> {
    const { peers } = this.#options;
    return this.#at(
      key,
      (own) => own.initialize(key, state),
      async (leader) => {
        const body = inRequest(key, { partition: key.partition, ...state });
        const { results } = await peers.request(leader, initializeCall, body);
        return codeOf(results);
      },
      (error) => error,
    );
  }

  read(key: SharePartitionKey, leaderEpoch: number): Promise<ReadState> {
    const { peers } = this.#options;
    return this.#at(
      key,
      (own) => own.read(key, leaderEpoch),
      async (leader) => {
        const body = inRequest(key, { partition: key.partition, leaderEpoch });
        const { results } = await peers.request(leader, readCall, body);
        const state = results[0]?.partitions[0];
        if (state === undefined) return failedRead(ErrorCode.UNKNOWN_SERVER_ERROR);
        const { stateEpoch, startOffset, stateBatches } = state;
        const errorCode = state.errorCode as ErrorCode;
        const batches = stateBatches;
        return {
          errorCode,
          stateEpoch,
          leaderEpoch,
          startOffset,
          deliveryCompleteCount: -1,
          batches,
        };
      },
      failedRead,
    );
  }

  summary(key: SharePartitionKey): Promise<Omit<ReadState, "batches">> {
    const { peers } = this.#options;
    return this.#at<Omit<ReadState, "batches">>(
      key,
      (own) => own.summary(key),
      async (leader) => {
        const body = inRequest(key, { partition: key.partition, leaderEpoch: -1 });
        const { results } = await peers.request(leader, summaryCall, body);
        const state = results[0]?.partitions[0];
        if (state === undefined) return failedRead(ErrorCode.UNKNOWN_SERVER_ERROR);
        return { ...state, errorCode: state.errorCode as ErrorCode };
      },
      failedRead,
    );
  }

  write(key: SharePartitionKey, change: WrittenState): Promise<ErrorCode> {
    const { peers } = this.#options;
    return this.#at(
      key,
      (own) => own.write(key, change),
      async (leader) => {
        const { batches, ...state } = change;
        const stateBatches = [...batches];
        const body = inRequest(key, { partition: key.partition, ...state, stateBatches });
        const { results } = await peers.request(leader, writeCall, body);
        return codeOf(results);
      },
      (error) => error,
    );
  }

  delete(key: SharePartitionKey): Promise<ErrorCode> {
    const { peers } = this.#options;
    return this.#at(
      key,
      (own) => own.delete(key),
      async (leader) => {
        const body = inRequest(key, { partition: key.partition });
        const { results } = await peers.request(leader, deleteCall, body);
        return codeOf(results);
      },
      (error) => error,
    );
  }

  /** The end of the log of a partition that consumers can read; `undefined` when its leader does not answer. */
  async logEndOffset(topic: string, partition: number): Promise<number | undefined> {
    const { metadata, nodeId, peers, replicas } = this.#options;
    const leader = metadata.image.partition(topic, partition)?.leader ?? -1;
    if (leader === nodeId) return replicas.partitionOf(topic, partition)?.highWatermark;
    if (leader < 0) return undefined;
    try {
      const partitions = [{ partitionIndex: partition, timestamp: LATEST }];
      const body = { topics: [{ name: topic, partitions }] };
      const { topics } = await peers.request(leader, listOffsetsCall, body);
      const found = topics[0]?.partitions[0];
      return found?.errorCode === ErrorCode.NONE ? found.offset : undefined;
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      return undefined;
    }
  }

  /** Where the former epoch ends in the log of the new leader. Infinite if the log has no later epoch, `undefined` without an answer. */
  async epochEnd(
    { topicId, partition }: SharePartitionKey,
    { formerEpoch, leaderEpoch }: LeaderChange,
  ): Promise<number | undefined> {
    const { metadata, nodeId, leaderPeers, replicas } = this.#options;
    const topic = metadata.topicName(topicId) ?? "";
    const leader = metadata.image.partition(topic, partition)?.leader ?? -1;
    if (leader < 0) return undefined;
    if (leader === nodeId) {
      const own = replicas.partitionOf(topic, partition);
      if (own?.checkLeader(leaderEpoch) !== ErrorCode.NONE) return undefined;
      return own.log.endOffsetForEpoch(formerEpoch)?.endOffset ?? Infinity;
    }
    try {
      const partitions = [{ partition, currentLeaderEpoch: leaderEpoch, leaderEpoch: formerEpoch }];
      const body = { replicaId: -1, topics: [{ topic, partitions }] };
      const { topics } = await leaderPeers.request(leader, epochEndCall, body);
      const found = topics[0]?.partitions[0];
      if (found?.errorCode !== ErrorCode.NONE) return undefined;
      return found.endOffset < 0 ? Infinity : found.endOffset;
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      return undefined;
    }
  }

  async #at<T>(
    key: SharePartitionKey,
    here: (coordinator: ShareCoordinator) => Promise<T>,
    there: (leader: number) => Promise<T>,
    failed: (error: ErrorCode) => T,
  ): Promise<T> {
    const { coordinator, metadata, nodeId, topicCreator } = this.#options;
    if (!(await topicCreator.ensure(SHARE_GROUP_STATE_TOPIC))) {
      return failed(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
    const partition = coordinator.partitionFor(key);
    const leader =
      partition === undefined
        ? undefined
        : metadata.image.partition(SHARE_GROUP_STATE_TOPIC, partition)?.leader;
    if (leader === undefined || leader < 0) return failed(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    if (leader === nodeId) return here(coordinator);
    try {
      return await there(leader);
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      return failed(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }
}

function inRequest<P>({ groupId, topicId }: SharePartitionKey, partition: P) {
  return { groupId, topics: [{ topicId, partitions: [partition] }] };
}

function codeOf(
  results: readonly { readonly partitions: readonly { readonly errorCode: number }[] }[],
): ErrorCode {
  return (results[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR) as ErrorCode;
}

function failedRead(errorCode: ErrorCode): ReadState {
  return {
    errorCode,
    stateEpoch: 0,
    leaderEpoch: 0,
    startOffset: -1,
    deliveryCompleteCount: -1,
    batches: [],
  };
}
