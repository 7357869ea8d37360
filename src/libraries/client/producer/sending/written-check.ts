import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  describeProducersRequest,
  describeProducersResponse,
} from "../../../../common/protocol/messages/describe-producers.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { brokerError, KafkaError, throwOnError } from "../../errors/errors.ts";
import { ProduceRequest, type ProduceParameters } from "./produce-request.ts";
import type { QueuedBatch } from "../batches/producer-topic.ts";

const describeProducersCall = apiCall(describeProducersRequest, describeProducersResponse);
/** Sequences wrap around to 0 after the greatest int32. */
const SEQUENCES = 2 ** 31;

/**
 * Whether a batch is in the log. `undefined` if the leader knows nothing of the producer under this identity. Needed
 * after a restart of the broker, which then remembers only the last batch of each producer and refuses earlier ones as
 * out of order, even if they are in the log.
 */
export async function isWritten(
  cluster: Cluster,
  batch: QueuedBatch,
  parameters: ProduceParameters,
): Promise<boolean | undefined> {
  try {
    return await isBehindLast(cluster, batch);
  } catch (thrown) {
    if (!(thrown instanceof KafkaError) || !cannotAsk.has(thrown.code)) throw thrown;
    return await isAcceptedAgain(cluster, batch, parameters);
  }
}

/** A principal that may write a topic may lack the permission for this request, and old brokers do not support it. */
const cannotAsk: ReadonlySet<string> = new Set([
  "TOPIC_AUTHORIZATION_FAILED",
  "UNSUPPORTED_API",
  "UNSUPPORTED_VERSION",
]);

/** Compares the batch with the last sequence that the leader has (KIP-664). */
async function isBehindLast(cluster: Cluster, batch: QueuedBatch): Promise<boolean | undefined> {
  const { identity, queue, baseSequence, count } = batch;
  const name = queue.topic.name;
  const { partition } = queue;
  const deadline = cluster.deadline();
  const connection = await cluster.connectionTo(queue.leaderId, deadline);
  const { topics } = await connection.request(
    describeProducersCall,
    { topics: [{ name, partitionIndexes: [partition] }] },
    cluster.bounds(deadline),
  );
  const producers = topics[0]?.partitions[0];
  if (producers === undefined) return undefined;
  throwOnError(
    producers.errorCode,
    { api: "DescribeProducers", topic: name, partition },
    producers.errorMessage,
  );
  const known = producers.activeProducers.find(
    ({ producerId }) => producerId === identity?.producerId,
  );
  if (known === undefined || identity === undefined) return undefined;
  // The first batch of an epoch raises the epoch that the leader knows.
  if (known.producerEpoch < identity.producerEpoch) return false;
  if (known.producerEpoch > identity.producerEpoch) return undefined;
  const behind = (known.lastSequence - (baseSequence + count - 1) + 2 * SEQUENCES) % SEQUENCES;
  return behind < SEQUENCES / 2;
}

/**
 * Sends the batch and those after it that may be written until the leader recognizes one. Sequences have no gaps, so
 * all earlier ones are in the log then. The leader always remembers the last batch of a producer; if it recognizes
 * none, none is in the log.
 */
async function isAcceptedAgain(
  cluster: Cluster,
  batch: QueuedBatch,
  parameters: ProduceParameters,
): Promise<boolean | undefined> {
  const { queue, identity } = batch;
  const context = { topic: queue.topic.name, partition: queue.partition };
  const deadline = cluster.deadline();
  const connection = await cluster.connectionTo(queue.leaderId, deadline);
  const isMeant = (one: QueuedBatch): boolean => one.identity === identity && one.mayBeWritten;
  for (const one of queue.pending.filter(isMeant)) {
    // The batch may fail meanwhile, while the socket still reads its bytes.
    one.isShared = true;
    const request = new ProduceRequest([one], connection, parameters);
    const bounds = cluster.bounds(deadline);
    const response = await connection.request(request.call, request.body, bounds);
    const errorCode = request.answersIn(response)[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    const isKnown =
      errorCode === ErrorCode.NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER;
    if (isKnown) return true;
    if (errorCode !== ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) throw brokerError(errorCode, context);
  }
  // The last batch of the leader may be a failed one after them.
  return queue.hasGap ? undefined : false;
}
