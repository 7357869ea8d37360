import type { TransactionalWriter } from "../../coordinator/transaction/add-partitions.ts";
import type { TransactionMarker } from "../../coordinator/transaction/marker-sender.ts";
import type { TransactionCoordinator } from "../../coordinator/transaction/transaction-coordinator.ts";
import type { TransactionPartition } from "../../coordinator/transaction/transaction-metadata.ts";
import { partitionOfKey } from "../../coordinator/runtime/partition-of-key.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { yieldToEventLoop } from "../../../common/platform/waiting.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from "../../../common/protocol/messages/add-partitions-to-txn.ts";
import {
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
  type WriteTxnMarkersResponse,
} from "../../../common/protocol/messages/write-txn-markers.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import { TRANSACTION_STATE_TOPIC } from "../metadata/internal-topics.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { BrokerPeers } from "../peers/broker-peers.ts";
import type { ExclusivePeers } from "./exclusive-peers.ts";

const addPartitionsCall = {
  ...apiCall(addPartitionsToTxnRequest, addPartitionsToTxnResponse),
  // Earlier versions are for clients.
  minVersion: 4,
};
const writeMarkersCall = apiCall(writeTxnMarkersRequest, writeTxnMarkersResponse);

/** The end of the client id of {@link TransactionPeersOptions.exclusiveJoins}. */
export const JOINER_PURPOSE = "txn-joiner";

/** Whether a broker's AddPartitionsToTxn has its connection to itself. That is not so for Apache Kafka. */
export function isExclusiveJoin(clientId: string | null): boolean {
  return clientId?.endsWith(`-${JOINER_PURPOSE}`) === true;
}

/** A producer and the partitions that it writes to. */
export interface WriterPartitions extends TransactionalWriter {
  readonly partitions: readonly TransactionPartition[];
}

export interface TransactionPeersOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly metadata: MetadataView;
  /** For requests that the coordinator answers without waiting for markers. */
  readonly peers: BrokerPeers;
  /** For requests that add partitions. The coordinator lets them wait for the markers of the previous transaction. */
  readonly exclusiveJoins: ExclusivePeers;
  /** For the markers of one transaction, which wait for the followers of their partitions. */
  readonly exclusiveMarkers: ExclusivePeers;
  /** For the markers that find no free exclusive connection. */
  readonly markerPeers: BrokerPeers;
  /** The coordinator of this broker. */
  readonly ofTransactions: () => TransactionCoordinator;
}

/** The markers of one turn for one broker. */
interface Batch {
  readonly markers: Map<TransactionMarker, TransactionPartition[]>;
  /** Resolves at the end of the turn. */
  readonly answers: Promise<(marker: TransactionMarker) => Promise<MarkerErrors>>;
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
    batch.markers.getOrInsert(marker, []).push(partition);
    const errorOf = await (await batch.answers)(marker);
    return errorOf(marker, partition);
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
      const { peers, exclusiveJoins } = this.#options;
      const joining = verifyOnly
        ? undefined
        : exclusiveJoins.request(coordinator, addPartitionsCall, request);
      const response = await (joining ?? peers.request(coordinator, addPartitionsCall, request));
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

  #batchFor(leader: number): Batch {
    const open = this.#batches.get(leader);
    if (open !== undefined) return open;
    const markers: Batch["markers"] = new Map();
    const answers = yieldToEventLoop(this.#options.clock).then(() => {
      this.#batches.delete(leader);
      return this.#send(leader, markers);
    });
    const batch = { markers, answers };
    this.#batches.set(leader, batch);
    return batch;
  }

  /** Each transaction gets its own request, so that stuck markers delay no others. Those that find no free connection share one. */
  #send(leader: number, markers: Batch["markers"]): Awaited<Batch["answers"]> {
    const { exclusiveMarkers, markerPeers } = this.#options;
    const answers = new Map<TransactionMarker, Promise<MarkerErrors>>();
    const rest: ReturnType<typeof entryOf>[] = [];
    for (const [marker, partitions] of markers) {
      const entry = entryOf(marker, partitions);
      const response = exclusiveMarkers.request(leader, writeMarkersCall, { markers: [entry] });
      if (response === undefined) rest.push(entry);
      else answers.set(marker, errorsIn(response));
    }
    let shared: Promise<MarkerErrors> | undefined;
    return (marker) =>
      answers.get(marker) ??
      (shared ??= errorsIn(markerPeers.request(leader, writeMarkersCall, { markers: rest })));
  }
}

function entryOf(marker: TransactionMarker, partitions: readonly TransactionPartition[]) {
  return {
    producerId: marker.producerId,
    producerEpoch: marker.producerEpoch,
    transactionResult: marker.commit,
    coordinatorEpoch: marker.coordinatorEpoch,
    transactionVersion: marker.transactionVersion,
    topics: byTopic(partitions).map(([name, partitionIndexes]) => ({ name, partitionIndexes })),
  };
}

async function errorsIn(response: Promise<WriteTxnMarkersResponse>): Promise<MarkerErrors> {
  try {
    const errors = new Map<string, ErrorCode>();
    for (const { producerId, topics } of (await response).markers) {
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

function keyOf(producerId: number | bigint, topic: string, partition: number): string {
  return `${producerId}:${partition}:${topic}`;
}

function byTopic(partitions: readonly TransactionPartition[]): [string, number[]][] {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) {
    topics.getOrInsert(topic, []).push(partition);
  }
  return [...topics];
}
