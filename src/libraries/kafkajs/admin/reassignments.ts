import { alterReassignmentsCall, listReassignmentsCall } from "../../client/calls/reassignments.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  KafkaJSAggregateError,
  KafkaJSAlterPartitionReassignmentsError,
} from "../errors/errors.ts";
import { protocolError } from "../errors/translate.ts";
import { checkTopicEntries, isIndex, refuse, timeoutOf, type OptionsOf } from "./arguments.ts";
import { asDeclared, atController, throwFirstError, type Run } from "./call.ts";
import type {
  ListPartitionReassignmentsResponse,
  PartitionReassignment,
  TopicPartitions,
} from "./types.ts";

/** Starts to move partitions to other brokers, and does not wait for the end of the move. */
export async function alterPartitionReassignments(
  run: Run,
  { topics, timeout }: OptionsOf<"alterPartitionReassignments">,
): Promise<void> {
  checkTopicEntries(topics);
  const body = { topics: topics.map(reassignableOf), timeoutMs: timeoutOf(timeout) };
  const { errorCode, errorMessage, responses } = await run((call) =>
    atController(call, alterReassignmentsCall, body, (response) => [response]),
  );
  if (errorCode !== ErrorCode.NONE) {
    throw new KafkaJSAlterPartitionReassignmentsError(protocolError(errorCode, errorMessage));
  }
  const errors = responses.flatMap(({ name, partitions }) =>
    partitions
      .filter((result) => result.errorCode !== ErrorCode.NONE)
      .map((result) => {
        const refusal = protocolError(result.errorCode, result.errorMessage);
        return new KafkaJSAlterPartitionReassignmentsError(refusal, name, result.partitionIndex);
      }),
  );
  const [first] = errors;
  if (first === undefined) return;
  const reason = `${first.topic}-${first.partition}: ${first.message}`;
  throw new KafkaJSAggregateError(
    `Errors altering partition reassignments, such as ${reason}`,
    errors,
  );
}

function reassignableOf({ topic, partitionAssignment }: PartitionReassignment) {
  if (!Array.isArray(partitionAssignment))
    refuse(`Invalid partitions array: ${String(partitionAssignment)} for topic: ${topic}`);
  const partitions = partitionAssignment.map(({ partition, replicas }) => {
    if (!isIndex(partition)) refuse(`Invalid partitions index: ${partition} for topic: ${topic}`);
    const message = `Invalid replica assignment: ${String(replicas)} for topic: ${topic} on partition: ${partition}`;
    if (!Array.isArray(replicas)) refuse(message);
    if (!replicas.every(isIndex)) refuse(`${message}. Replicas must be a non negative number`);
    return { partitionIndex: partition, replicas };
  });
  return { name: topic, partitions };
}

/** Lists the moves that are in progress, for some partitions or for all. */
export async function listPartitionReassignments(
  run: Run,
  { topics, timeout }: OptionsOf<"listPartitionReassignments"> = {},
): Promise<ListPartitionReassignmentsResponse> {
  if (topics) checkTopicEntries(topics);
  const body = { topics: topics ? topics.map(listedOf) : null, timeoutMs: timeoutOf(timeout) };
  return run(async (call) => {
    const response = await atController(call, listReassignmentsCall, body, (result) => [result]);
    throwFirstError([response]);
    return asDeclared({
      topics: response.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((move) => ({
          partition: move.partitionIndex,
          replicas: move.replicas,
          addingReplicas: move.addingReplicas,
          removingReplicas: move.removingReplicas,
        })),
      })),
    });
  });
}

function listedOf({ topic, partitions }: TopicPartitions) {
  const message = `Invalid partition array: ${String(partitions)} for topic: ${topic}`;
  if (!Array.isArray(partitions)) refuse(message);
  if (!partitions.every(isIndex))
    refuse(`${message}. The partition indices have to be a valid number greater than 0.`);
  return { name: topic, partitionIndexes: partitions };
}
