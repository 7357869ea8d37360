import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  addOffsetsToTxnRequest,
  addOffsetsToTxnResponse,
} from "../../../../common/protocol/messages/add-offsets-to-txn.ts";
import {
  addPartitionsToTxnRequest,
  addPartitionsToTxnResponse,
} from "../../../../common/protocol/messages/add-partitions-to-txn.ts";
import { endTxnRequest, endTxnResponse } from "../../../../common/protocol/messages/end-txn.ts";
import {
  txnOffsetCommitRequest,
  txnOffsetCommitResponse,
} from "../../../../common/protocol/messages/txn-offset-commit.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import { backoffMs, type BackoffBounds } from "../../../../common/wire/backoff.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { brokerError, isRetriableError, KafkaError, withContext } from "../../errors/errors.ts";
import type { GroupMetadata, OffsetToCommit } from "../../group/membership.ts";
import { namesById, offsetsOfUnknownIds, topicIds, topicsToCommit } from "../../group/topic-ids.ts";
import { findOnBrokers } from "../../group/unknown-partitions.ts";
import { initProducerIdCall, type ProducerIdentity } from "../batches/identity.ts";

/** Version 4 is for brokers: it has several transactions. */
const addPartitionsCall = apiCall(addPartitionsToTxnRequest, addPartitionsToTxnResponse, 3);
const addOffsetsCall = apiCall(addOffsetsToTxnRequest, addOffsetsToTxnResponse);
/** Since this version TxnOffsetCommit names topics by id. */
const TOPIC_ID_VERSION = 6;
const commitByIdCall = apiCall(txnOffsetCommitRequest, txnOffsetCommitResponse);
/** Version 5 adds the group to the transaction by itself (KIP-890). */
const commitByNameCall = { ...commitByIdCall, maxVersion: 5 };
const commitAddedOffsetsCall = { ...commitByIdCall, maxVersion: 4 };
/** Version 6 has these codes where earlier versions have ILLEGAL_GENERATION. Programs get that code from all brokers. */
const generationCodes: ReadonlySet<number> = new Set<number>([
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.STALE_MEMBER_EPOCH,
]);
/** Version 5 returns the identity of the next transaction (KIP-890). */
const endCall = apiCall(endTxnRequest, endTxnResponse);
const endSameEpochCall = apiCall(endTxnRequest, endTxnResponse, 4);
/** Since this version a producer sends its old identity, and learns whether another one has fenced it (KIP-360). */
const BUMP_VERSION = 3;

const FEATURE = "transaction.version";
const IMPLICIT_ADD_LEVEL = 2;
/** Pause while the previous transaction is being completed, which takes some milliseconds. */
const CONCURRENT_PAUSE_MS = 20;

/** Version 2: writing adds partitions, and each transaction has its own epoch (KIP-890). */
export type TransactionVersion = 1 | 2;

/**
 * Sends requests to the coordinator of a transactional id. Each call retries until it succeeds, has a final error, or
 * its time is over.
 */
export class TransactionCoordinator {
  readonly #cluster: Cluster;
  readonly #transactionalId: string;
  readonly #timeoutMs: number;
  readonly #backoff: BackoffBounds;
  readonly #channel: string;
  /** Its own connections to the coordinators of this id and of the transaction's groups. */
  readonly #connections = new Set<BrokerConnection>();

  /** After `timeoutMs` the coordinator aborts an open transaction. */
  constructor(
    cluster: Cluster,
    transactionalId: string,
    options: { readonly timeoutMs: number; readonly backoff: BackoffBounds },
  ) {
    this.#cluster = cluster;
    this.#transactionalId = transactionalId;
    this.#timeoutMs = options.timeoutMs;
    this.#backoff = options.backoff;
    this.#channel = cluster.newChannel("transaction");
  }

  /**
   * Gets a producer id and epoch for the transactional id, which fences other producers and aborts an open transaction.
   * With an old identity only the epoch changes.
   */
  initProducerId(
    current: ProducerIdentity | undefined,
    deadline: Deadline,
  ): Promise<{ readonly identity: ProducerIdentity; readonly version: TransactionVersion }> {
    return this.#retry(deadline, async () => {
      const connection = await this.#connection(deadline);
      const mayBump = (connection.versionOf(initProducerIdCall) ?? 0) >= BUMP_VERSION;
      const before = mayBump ? current : undefined;
      const response = await connection.request(
        initProducerIdCall,
        {
          transactionalId: this.#transactionalId,
          transactionTimeoutMs: this.#timeoutMs,
          producerId: before?.producerId ?? -1,
          producerEpoch: before?.producerEpoch ?? -1,
        },
        this.#cluster.bounds(deadline),
      );
      this.#check(response.errorCode, "InitProducerId");
      const { producerId, producerEpoch } = response;
      return { identity: { producerId, producerEpoch }, version: versionOf(connection) };
    });
  }

  /** Adds partitions to the transaction, before they are written to. */
  async addPartitions(
    identity: ProducerIdentity,
    partitions: readonly TopicPartition[],
    deadline: Deadline,
  ): Promise<void> {
    const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
    const topics = [...byTopic].map(([name, those]) => ({
      name,
      partitions: those.map(({ partition }) => partition),
    }));
    await this.#retry(deadline, async () => {
      const connection = await this.#connection(deadline);
      const response = await connection.request(
        addPartitionsCall,
        {
          v3AndBelowTransactionalId: this.#transactionalId,
          v3AndBelowProducerId: identity.producerId,
          v3AndBelowProducerEpoch: identity.producerEpoch,
          v3AndBelowTopics: topics,
        },
        this.#cluster.bounds(deadline),
      );
      const errors = response.resultsByTopicV3AndBelow.flatMap(({ name, resultsByPartition }) =>
        resultsByPartition.map(({ partitionIndex: partition, partitionErrorCode: errorCode }) => ({
          topic: name,
          partition,
          errorCode,
        })),
      );
      this.#checkAll(errors, "AddPartitionsToTxn");
    });
  }

  /** Adds the offsets of a group to the transaction. */
  async addOffsets(identity: ProducerIdentity, group: string, deadline: Deadline): Promise<void> {
    await this.#retry(deadline, async () => {
      const connection = await this.#connection(deadline);
      const response = await connection.request(
        addOffsetsCall,
        { transactionalId: this.#transactionalId, ...identity, groupId: group },
        this.#cluster.bounds(deadline),
      );
      this.#check(response.errorCode, "AddOffsetsToTxn", { group });
    });
  }

  /** Stores offsets for a group, which become valid with the commit (KIP-447). */
  async commitOffsets(
    identity: ProducerIdentity,
    version: TransactionVersion,
    metadata: GroupMetadata,
    offsets: readonly OffsetToCommit[],
    deadline: Deadline,
  ): Promise<void> {
    const { group, memberId, generationId, instanceId } = metadata;
    const cluster = this.#cluster;
    // An id from the producer's own metadata may be outdated, and says nothing about what was read.
    const isBound = offsets.every(({ topicId }) => topicId !== undefined);
    const ids = isBound ? topicIds(cluster, offsets) : undefined;
    const names = namesById(ids);
    const implicitCall = ids === undefined ? commitByNameCall : commitByIdCall;
    const call = version === 2 ? implicitCall : commitAddedOffsetsCall;
    const body = {
      transactionalId: this.#transactionalId,
      groupId: group,
      ...identity,
      generationIdOrMemberEpoch: generationId,
      memberId,
      groupInstanceId: instanceId,
      topics: topicsToCommit(offsets, ids),
    };
    await this.#retry(deadline, async () => {
      const connection = await this.#connection(deadline, group);
      const checkIds = (): Promise<void> =>
        this.#checkTopicIds(connection, group, offsets, deadline);
      if ((connection.versionOf(call) ?? 0) < TOPIC_ID_VERSION) await checkIds();
      const response = await aboutGroup(
        group,
        connection.request(call, body, cluster.bounds(deadline)),
      );
      const errors = response.topics.flatMap(({ name, topicId, partitions }) =>
        partitions.map(({ partitionIndex: partition, errorCode }) => ({
          topic: names.get(topicId) ?? name,
          partition,
          errorCode: generationCodes.has(errorCode) ? ErrorCode.ILLEGAL_GENERATION : errorCode,
        })),
      );
      if (errors.some(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_ID))
        await checkIds();
      this.#checkAll(errors, "TxnOffsetCommit", group);
    });
  }

  /** Throws if the coordinator lacks the topic that an offset was read from. The error is final if all brokers lack it. */
  async #checkTopicIds(
    connection: BrokerConnection,
    group: string,
    offsets: readonly OffsetToCommit[],
    deadline: Deadline,
  ): Promise<void> {
    const cluster = this.#cluster;
    const unknown = await aboutGroup(
      group,
      offsetsOfUnknownIds(connection, offsets, cluster.bounds(deadline)),
    );
    if (unknown[0] === undefined) return;
    const { topic, partition } = unknown[0];
    const presence = await deadline.within(
      findOnBrokers(cluster, unknown, topicIds(cluster, unknown), cluster.deadline()),
    );
    // Updates the list of brokers, so that the next attempt does not wait for one that has left the cluster.
    if (presence === "unanswered") await deadline.within(cluster.metadataOf([]));
    const retriable = presence !== "missing";
    const context = { group, topic, partition, transactionalId: this.#transactionalId };
    const cause = retriable ? "the coordinator does not know" : "has been deleted";
    throw brokerError(
      ErrorCode.UNKNOWN_TOPIC_ID,
      context,
      `the offset belongs to a topic that ${cause}`,
      { retriable },
    );
  }

  /** Commits or aborts. Returns the identity of the next transaction, if it is another one. */
  end(
    identity: ProducerIdentity,
    version: TransactionVersion,
    committed: boolean,
    deadline: Deadline,
  ): Promise<ProducerIdentity | undefined> {
    return this.#retry(deadline, async () => {
      const connection = await this.#connection(deadline);
      const response = await connection.request(
        version === 2 ? endCall : endSameEpochCall,
        { transactionalId: this.#transactionalId, ...identity, committed },
        this.#cluster.bounds(deadline),
      );
      this.#check(response.errorCode, "EndTxn");
      const { producerId, producerEpoch } = response;
      return producerId < 0 ? undefined : { producerId, producerEpoch };
    });
  }

  /** Connects to the coordinator of the transactional id, or of a group. */
  async #connection(deadline: Deadline, group?: string): Promise<BrokerConnection> {
    const channel = this.#channel;
    const connection = await (group === undefined
      ? this.#cluster.coordinatorOf(this.#transactionalId, deadline, {
          channel,
          type: "transaction",
        })
      : aboutGroup(group, this.#cluster.coordinatorOf(group, deadline, { channel })));
    for (const one of this.#connections) if (!one.isOpen) this.#connections.delete(one);
    this.#connections.add(connection);
    return connection;
  }

  /** Closes its connections once they are answered. */
  close(): void {
    for (const connection of this.#connections) connection.retire();
    this.#connections.clear();
  }

  async #retry<T>(deadline: Deadline, attempt: () => Promise<T>): Promise<T> {
    for (let failures = 1; ; failures++) {
      try {
        return await attempt();
      } catch (thrown) {
        const error = about(thrown, { transactionalId: this.#transactionalId });
        if (!isRetriableError(error)) throw error;
        this.#cluster.forget(error);
        deadline.check(error);
        await deadline.wait(this.#pauseMs(error, failures));
        deadline.check(error);
      }
    }
  }

  #pauseMs(error: unknown, failures: number): number {
    const isConcurrent =
      error instanceof KafkaError && error.errorCode === ErrorCode.CONCURRENT_TRANSACTIONS;
    const pauseMs = backoffMs(this.#cluster.platform.random, failures, this.#backoff);
    return isConcurrent ? Math.min(pauseMs, CONCURRENT_PAUSE_MS) : pauseMs;
  }

  /** Throws the error of a code. An old epoch means that another producer has fenced this one. */
  #check(
    errorCode: number,
    api: string,
    context: { readonly group?: string; readonly topic?: string; readonly partition?: number } = {},
  ): void {
    if (errorCode === ErrorCode.NONE) return;
    const code =
      errorCode === ErrorCode.INVALID_PRODUCER_EPOCH ? ErrorCode.PRODUCER_FENCED : errorCode;
    throw brokerError(code, { ...context, transactionalId: this.#transactionalId, api });
  }

  /** Throws the most important error: a final one before a retriable one, and that before "not attempted". */
  #checkAll(
    results: readonly (TopicPartition & { readonly errorCode: number })[],
    api: string,
    group?: string,
  ): void {
    let retriable: unknown;
    let notAttempted: unknown;
    for (const { topic, partition, errorCode } of results) {
      try {
        const context = group === undefined ? { topic, partition } : { topic, partition, group };
        this.#check(errorCode, api, context);
      } catch (thrown) {
        if (errorCode === ErrorCode.OPERATION_NOT_ATTEMPTED) notAttempted = thrown;
        else if (isRetriableError(thrown)) retriable = thrown;
        else throw thrown;
      }
    }
    const error = retriable ?? notAttempted;
    if (error !== undefined) throw error;
  }
}

function versionOf(connection: BrokerConnection): TransactionVersion {
  const level = connection.brokerVersions.feature(FEATURE);
  const mayAdd = (connection.versionOf(endCall) ?? 0) > endSameEpochCall.maxVersion;
  return level >= IMPLICIT_ADD_LEVEL && mayAdd ? 2 : 1;
}

function aboutGroup<T>(group: string, request: Promise<T>): Promise<T> {
  return request.catch((thrown: unknown) => Promise.reject(about(thrown, { group })));
}

/** Adds the transactional id or group to an error of a connection, so that the client finds the coordinator again. */
function about(
  thrown: unknown,
  context: { readonly group: string } | { readonly transactionalId: string },
): unknown {
  if (!(thrown instanceof KafkaError) || thrown.errorCode !== undefined) return thrown;
  return withContext(thrown, context);
}
