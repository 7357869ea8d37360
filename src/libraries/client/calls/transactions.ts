import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from "../../../common/protocol/constants.ts";
import { transactionStates } from "../../../common/records/transaction-states.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  type DescribeProducersResponse,
  describeProducersRequest,
  describeProducersResponse,
} from "../../../common/protocol/messages/describe-producers.ts";
import {
  describeTransactionsRequest,
  describeTransactionsResponse,
} from "../../../common/protocol/messages/describe-transactions.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../../common/protocol/messages/init-producer-id.ts";
import {
  listTransactionsRequest,
  listTransactionsResponse,
} from "../../../common/protocol/messages/list-transactions.ts";
import {
  writeTxnMarkersRequest,
  writeTxnMarkersResponse,
} from "../../../common/protocol/messages/write-txn-markers.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { brokerError, clientError, throwOnError } from "../errors/errors.ts";
import { partitionFields } from "../options/topic-partition.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { duration, listOf, offset, oneOf, text, whole } from "../options/kinds.ts";
import { declareOptions, unionOf } from "../options/options.ts";
import { only, partitionOutcome, valueOf, type Outcome, type PartitionOutcome } from "./outcome.ts";
import {
  byBroker,
  byCoordinator,
  byLeader,
  callOptions,
  everyBroker,
  type Ask,
} from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import { orNull } from "./names/enumeration.ts";
import { indexesByTopic, settlePartitions } from "./requests/by-topic.ts";

const listTransactionsCall = apiCall(listTransactionsRequest, listTransactionsResponse);
const describeTransactionsCall = apiCall(describeTransactionsRequest, describeTransactionsResponse);
const describeProducersCall = apiCall(describeProducersRequest, describeProducersResponse);
const writeMarkersCall = apiCall(writeTxnMarkersRequest, writeTxnMarkersResponse);
const initProducerIdCall = apiCall(initProducerIdRequest, initProducerIdResponse);
/** Since these versions a listing can filter by duration (KIP-994) and pattern (KIP-1152). */
const DURATION_FILTER_VERSION = 1;
const PATTERN_FILTER_VERSION = 2;

/** Kafka's names of the states of a transaction. */
export type TransactionState = (typeof transactionStates)[number] | "Unknown";

/** A transactional id and its state. */
export interface TransactionListing {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly state: TransactionState;
  /** The node id of the transaction coordinator. */
  readonly coordinatorId: number;
}

export const listTransactionsOptions = declareOptions({
  ...callFields,
  states: listOf(oneOf(...transactionStates, "Unknown")),
  producerIds: listOf(whole()),
  /** Only transactions that have been open for longer (KIP-994). */
  runningLongerThanMs: duration(),
  /** A pattern for the transactional ids, in RE2 syntax (KIP-1152). */
  transactionalIdPattern: text(),
});

/** Options for listing transactional ids. Default: all. */
export interface ListTransactionsOptions extends TypeOf<typeof listTransactionsOptions>, Named {}

/** A transactional id with its transaction. */
export interface TransactionDescription {
  readonly transactionalId: string;
  readonly state: TransactionState;
  readonly coordinatorId: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** When the open transaction began, in milliseconds since 1970; null without an open transaction. */
  readonly startTimestamp: number | null;
  /** The partitions of the open transaction. */
  readonly partitions: readonly TopicPartition[];
}

/** A producer that has written to a partition, as its leader remembers it (KIP-664). */
export interface ProducerState {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  /** The timestamp of the producer's last batch, in milliseconds since 1970. */
  readonly lastTimestamp: number;
  /** The epoch of the coordinator that wrote the last marker; null before the first marker. */
  readonly coordinatorEpoch: number | null;
  /** The first offset of the producer's open transaction; null without one. */
  readonly currentTransactionStartOffset: number | null;
}

export const describeProducersOptions = declareOptions({
  ...callFields,
  /** The broker whose replicas are asked. Default: the leaders. */
  brokerId: whole(),
});

/** Options for describing producers. */
export interface DescribeProducersOptions extends TypeOf<typeof describeProducersOptions>, Named {}

/** A transaction to abort in one partition (KIP-664). */
export type AbortTransactionSpec = TopicPartition &
  (
    | {
        readonly producerId: number;
        readonly producerEpoch: number;
        readonly coordinatorEpoch: number;
      }
    /** The transaction's first offset in the partition. Producer and epochs are then looked up. */
    | { readonly startOffset: number }
  );

export const abortTransactionSpec = unionOf<AbortTransactionSpec>(
  {
    ...partitionFields,
    producerId: offset(),
    producerEpoch: whole(),
    coordinatorEpoch: whole({ min: -1 }),
    startOffset: offset(),
  },
  { isData: true },
);

/** The new producer id and epoch, which fence earlier producers. */
export interface FencedProducer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

export async function listTransactions(
  cluster: Cluster,
  options: ListTransactionsOptions = {},
): Promise<readonly TransactionListing[]> {
  const deadline = cluster.deadline(options);
  const { states: stateFilters = [], producerIds = [], transactionalIdPattern = null } = options;
  const { runningLongerThanMs = -1 } = options;
  const answers = await everyBroker(cluster, deadline, async (connection) => {
    const version = connection.versionOf(listTransactionsCall) ?? PATTERN_FILTER_VERSION;
    const tooOld =
      (runningLongerThanMs >= 0 && version < DURATION_FILTER_VERSION) ||
      (transactionalIdPattern !== null && version < PATTERN_FILTER_VERSION);
    if (tooOld) {
      const message = `${connection.where} does not support this filter for transactions`;
      throw clientError("UNSUPPORTED_API", message, { context: { api: "ListTransactions" } });
    }
    const body = {
      stateFilters,
      producerIdFilters: producerIds,
      durationFilter: runningLongerThanMs,
      transactionalIdPattern,
    };
    const bounds = cluster.bounds(deadline);
    const response = await connection.request(listTransactionsCall, body, bounds);
    throwOnError(response.errorCode, { api: "ListTransactions" });
    return response.transactionStates;
  });
  return answers
    .flatMap(([coordinatorId, listed]) =>
      listed.map(({ transactionalId, producerId, transactionState }) => ({
        transactionalId,
        producerId,
        state: stateOf(transactionState),
        coordinatorId,
      })),
    )
    .sort((a, b) => (a.transactionalId < b.transactionalId ? -1 : 1));
}

function stateOf(text: string): TransactionState {
  return transactionStates.find((state) => state === text) ?? "Unknown";
}

export async function describeTransactions(
  cluster: Cluster,
  transactionalIds: readonly string[],
  options: CallOptions = {},
): Promise<readonly Outcome<TransactionDescription>[]> {
  const deadline = cluster.deadline(options);
  const settled = await byCoordinator<string, TransactionDescription>({
    cluster,
    items: transactionalIds,
    deadline,
    type: "transaction",
    keyOf: (id) => id,
    contextOf: (transactionalId) => ({ api: "DescribeTransactions", transactionalId }),
    async ask(connection, items, settle, coordinatorId) {
      const body = { transactionalIds: items };
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(describeTransactionsCall, body, bounds);
      for (const state of response.transactionStates) {
        const { transactionalId, producerId, producerEpoch, topics } = state;
        settle.answered(transactionalId, state, () => ({
          transactionalId,
          state: stateOf(state.transactionState),
          coordinatorId,
          producerId,
          producerEpoch,
          timeoutMs: state.transactionTimeoutMs,
          startTimestamp: orNull(state.transactionStartTimeMs),
          partitions: topics.flatMap(({ topic, partitions }) =>
            partitions.map((partition) => ({ topic, partition })),
          ),
        }));
      }
    },
  });
  return transactionalIds.map((id) => ({ name: id, ...resultOf(settled, id) }));
}

export async function describeProducers(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  options: DescribeProducersOptions = {},
): Promise<readonly PartitionOutcome<readonly ProducerState[]>[]> {
  const deadline = cluster.deadline(options);
  const { brokerId } = options;
  const ask: Ask<TopicPartition, readonly ProducerState[]> = async (connection, items, settle) => {
    const body = { topics: indexesByTopic(items) };
    const bounds = cluster.bounds(deadline);
    const response = await connection.request(describeProducersCall, body, bounds);
    settlePartitions(settle, items, response.topics, ({ activeProducers }) =>
      activeProducers.map(producerStateOf),
    );
  };
  const contextOf = ({ topic, partition }: TopicPartition) => ({
    api: "DescribeProducers",
    topic,
    partition,
  });
  const route = {
    cluster,
    items: partitions,
    subjectOf: nameOfPartition,
    deadline,
    contextOf,
    ask,
  };
  const settled =
    brokerId === undefined
      ? await byLeader(route)
      : await byBroker({ ...route, brokerOf: () => brokerId });
  return partitions.map((item) => partitionOutcome(item, resultOf(settled, item)));
}

type WireProducer = ElementOf<
  ElementOf<ElementOf<DescribeProducersResponse["topics"]>["partitions"]>["activeProducers"]
>;

function producerStateOf(wire: WireProducer): ProducerState {
  const { producerId, producerEpoch, lastSequence, lastTimestamp } = wire;
  return {
    producerId,
    producerEpoch,
    lastSequence,
    lastTimestamp,
    coordinatorEpoch: orNull(wire.coordinatorEpoch),
    currentTransactionStartOffset: orNull(wire.currentTxnStartOffset),
  };
}

/**
 * Aborts a transaction in one partition whose coordinator has forgotten it, so that `read_committed` consumers can
 * continue (KIP-664). For a running transaction use {@link fenceProducers}. Throws `INVALID_PRODUCER_EPOCH`,
 * `TRANSACTION_COORDINATOR_FENCED`, and `INVALID_TXN_STATE` if no transaction begins at the offset.
 */
export async function abortTransaction(
  cluster: Cluster,
  spec: AbortTransactionSpec,
  options: CallOptions = {},
): Promise<void> {
  const deadline = cluster.deadline(options);
  const { topic, partition } = spec;
  const marker =
    "startOffset" in spec ? await markerAt(cluster, spec, callOptions(deadline)) : spec;
  const { producerId, producerEpoch, coordinatorEpoch } = marker;
  const item = { topic, partition };
  const settled = await byLeader<TopicPartition, undefined>({
    cluster,
    items: [item],
    deadline,
    contextOf: () => ({ api: "WriteTxnMarkers", ...item }),
    async ask(connection, _items, settle) {
      const body = {
        markers: [
          {
            producerId,
            producerEpoch,
            coordinatorEpoch,
            transactionResult: false,
            topics: [{ name: topic, partitionIndexes: [partition] }],
          },
        ],
      };
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(writeMarkersCall, body, bounds);
      settle.answered(item, response.markers[0]?.topics[0]?.partitions[0], () => undefined);
    },
  });
  valueOf(resultOf(settled, item));
}

/** The producer whose transaction begins at an offset. */
async function markerAt(
  cluster: Cluster,
  { topic, partition, startOffset }: TopicPartition & { readonly startOffset: number },
  options: CallOptions,
) {
  const producers = only(await describeProducers(cluster, [{ topic, partition }], options));
  const found = producers.find((one) => one.currentTransactionStartOffset === startOffset);
  if (found === undefined) {
    const detail = `no open transaction begins at offset ${startOffset}`;
    throw brokerError(ErrorCode.INVALID_TXN_STATE, { topic, partition }, detail);
  }
  const { producerId, producerEpoch, coordinatorEpoch } = found;
  // Without an earlier marker any epoch is accepted.
  return { producerId, producerEpoch, coordinatorEpoch: coordinatorEpoch ?? 0 };
}

export async function fenceProducers(
  cluster: Cluster,
  transactionalIds: readonly string[],
  options: CallOptions = {},
): Promise<readonly Outcome<FencedProducer>[]> {
  const deadline = cluster.deadline(options);
  const settled = await byCoordinator<string, FencedProducer>({
    cluster,
    items: transactionalIds,
    deadline,
    type: "transaction",
    keyOf: (id) => id,
    contextOf: (transactionalId) => ({ api: "InitProducerId", transactionalId }),
    async ask(connection, items, settle) {
      const fence = async (transactionalId: string): Promise<void> => {
        const body = {
          transactionalId,
          transactionTimeoutMs: cluster.requestTimeoutMs,
          producerId: NO_PRODUCER_ID,
          producerEpoch: NO_PRODUCER_EPOCH,
        };
        const bounds = cluster.bounds(deadline);
        const answer = await connection.request(initProducerIdCall, body, bounds);
        const { producerId, producerEpoch } = answer;
        settle.answered(transactionalId, answer, () => ({ producerId, producerEpoch }));
      };
      await Promise.all(items.map(fence));
    },
  });
  return transactionalIds.map((id) => ({ name: id, ...resultOf(settled, id) }));
}
