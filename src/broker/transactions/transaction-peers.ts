import type { TransactionalWriter } from "../../coordinator/transaction/add-partitions.ts";
import type { TransactionMarker } from "../../coordinator/transaction/marker-sender.ts";
import type { TransactionCoordinator } from "../../coordinator/transaction/transaction-coordinator.ts";
import type { TransactionPartition } from "../../coordinator/transaction/transaction-metadata.ts";
import { partitionOfKey } from "../../coordinator/runtime/partition-of-key.ts";
import type { Clock } from "../../platform/clock.ts";
import { yieldToEventLoop } from "../../platform/waiting.ts";
import { ApiKey } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from "../../protocol/messages/add-partitions-to-txn.ts";
import {
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
} from "../../protocol/messages/write-txn-markers.ts";
import { apiCall } from "../../wire/api-call.ts";
import { WireError } from "../../wire/wire-error.ts";
import { TRANSACTION_STATE_TOPIC } from "../metadata/internal-topics.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { BrokerPeers } from "../peers/broker-peers.ts";

const addPartitionsCall = {
  ...apiCall(ApiKey.ADD_PARTITIONS_TO_TXN, addPartitionsToTxnRequest, addPartitionsToTxnResponse),
  // Earlier versions are for clients.
  minVersion: 4,
};
const writeMarkersCall = apiCall(
  ApiKey.WRITE_TXN_MARKERS,
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
);

/** A producer and the partitions that it writes to. */
export interface WriterPartitions extends TransactionalWriter {
  readonly partitions: readonly TransactionPartition[];
}

export interface TransactionPeersOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly metadata: MetadataView;
  readonly peers: BrokerPeers;
  readonly markerPeers: BrokerPeers;
  /** The coordinator of this broker. */
  readonly ofTransactions: () => TransactionCoordinator;
}

/** The markers of one turn for one broker. */
interface Batch {
  readonly markers: Map<TransactionMarker, TransactionPartition[]>;
  readonly answer: Promise<MarkerErrors>;
}

/** The error for a partition in the answer to a marker. */
type MarkerErrors = (marker: TransactionMarker, partition: TransactionPartition) => ErrorCode;

/**
 * Transactions whose partitions and coordinator are on different brokers: leaders of partitions ask the coordinator, and
 * the coordinator lets the leaders write its markers.
 */
export class TransactionPeers {
  readonly #options: TransactionPeersOptions;
  readonly #batches = new Map<number, Batch>();

  constructor(options: TransactionPeersOptions) {
    this.#options = options;
  }

  /** Whether this broker coordinates the transactions of an id. */
  isCoordinator(transactionalId: string): boolean {
    return this.#coordinatorOf(transactionalId) === this.#options.nodeId;
  }

  /** Adds partitions to an open transaction, or begins one with them (KIP-890). */
  addPartitions(writer: WriterPartitions, clientVersion: number): Promise<ErrorCode> {
    if (!this.isCoordinator(writer.transactionalId)) return this.#askCoordinator(writer, false);
    return this.#options.ofTransactions().addPartitions({ ...writer, clientVersion });
  }

  /** Checks that partitions are in the open transaction of a producer. */
  async verify(writer: WriterPartitions): Promise<ErrorCode> {
    if (!this.isCoordinator(writer.transactionalId)) return this.#askCoordinator(writer, true);
    const coordinator = this.#options.ofTransactions();
    for (const partition of writer.partitions) {
      const error = coordinator.verify(writer, partition);
      if (error !== ErrorCode.NONE) return error;
    }
    return ErrorCode.NONE;
  }

  /** Lets another broker write the marker of a transaction on a partition that it leads. */
  async writeMarker(
    leader: number,
    partition: TransactionPartition,
    marker: TransactionMarker,
  ): Promise<ErrorCode> {
    const batch = this.#batchFor(leader);
    const partitions = batch.markers.get(marker);
    if (partitions === undefined) batch.markers.set(marker, [partition]);
    else partitions.push(partition);
    return (await batch.answer)(marker, partition);
  }

  #coordinatorOf(transactionalId: string): number {
    const topic = this.#options.metadata.image.topic(TRANSACTION_STATE_TOPIC);
    if (topic === undefined) return -1;
    return topic.partitions[partitionOfKey(transactionalId, topic.partitions.length)]?.leader ?? -1;
  }

  async #askCoordinator(
    { transactionalId, producerId, producerEpoch, partitions }: WriterPartitions,
    verifyOnly: boolean,
  ): Promise<ErrorCode> {
    const coordinator = this.#coordinatorOf(transactionalId);
    if (coordinator < 0) return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    const transaction = {
      transactionalId,
      producerId,
      producerEpoch,
      verifyOnly,
      topics: byTopic(partitions).map(([name, indexes]) => ({ name, partitions: indexes })),
    };
    try {
      const request = { transactions: [transaction] };
      const response = await this.#options.peers.request(coordinator, addPartitionsCall, request);
      // It is this broker that lacks a right, not the producer.
      if (response.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
        return ErrorCode.INVALID_TXN_STATE;
      if (response.errorCode !== ErrorCode.NONE) return response.errorCode as ErrorCode;
      const errors = response.resultsByTransaction
        .flatMap(({ topicResults }) => topicResults)
        .flatMap(({ resultsByPartition }) => resultsByPartition)
        .map(({ partitionErrorCode }) => partitionErrorCode as ErrorCode);
      return errors.find((error) => error !== ErrorCode.NONE) ?? ErrorCode.NONE;
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    }
  }

  /** The markers of one turn go to a broker in one request. */
  #batchFor(leader: number): Batch {
    const open = this.#batches.get(leader);
    if (open !== undefined) return open;
    const markers: Batch["markers"] = new Map();
    const answer = yieldToEventLoop(this.#options.clock).then(() => {
      this.#batches.delete(leader);
      return this.#send(leader, markers);
    });
    const batch = { markers, answer };
    this.#batches.set(leader, batch);
    return batch;
  }

  async #send(leader: number, markers: Batch["markers"]): Promise<MarkerErrors> {
    const request = {
      markers: Array.from(markers, ([marker, partitions]) => ({
        producerId: marker.producerId,
        producerEpoch: marker.producerEpoch,
        transactionResult: marker.commit,
        coordinatorEpoch: marker.coordinatorEpoch,
        transactionVersion: marker.transactionVersion,
        topics: byTopic(partitions).map(([name, partitionIndexes]) => ({ name, partitionIndexes })),
      })),
    };
    try {
      const response = await this.#options.markerPeers.request(leader, writeMarkersCall, request);
      const errors = new Map<string, ErrorCode>();
      for (const { producerId, topics } of response.markers) {
        for (const { name, partitions } of topics) {
          for (const { partitionIndex, errorCode } of partitions) {
            errors.set(keyOf(producerId, name, partitionIndex), errorCode as ErrorCode);
          }
        }
      }
      return ({ producerId }, { topic, partition }) =>
        errors.get(keyOf(producerId, topic, partition)) ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    } catch (thrown) {
      if (!(thrown instanceof WireError)) throw thrown;
      return () => ErrorCode.NETWORK_EXCEPTION;
    }
  }
}

function keyOf(producerId: number | bigint, topic: string, partition: number): string {
  return `${producerId}:${partition}:${topic}`;
}

function byTopic(partitions: readonly TransactionPartition[]): [string, number[]][] {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) {
    const indexes = topics.get(topic);
    if (indexes === undefined) topics.set(topic, [partition]);
    else indexes.push(partition);
  }
  return [...topics];
}
