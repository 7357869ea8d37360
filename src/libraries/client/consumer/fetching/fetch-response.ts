import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { FetchWithAdviceResponse } from "../../../../common/protocol/damage-advice.ts";
import type { ElementOf } from "../../../../common/protocol/schema.ts";
import { CorruptRecordsError } from "../../../../common/records/errors.ts";
import { brokerError, type KafkaError } from "../../errors/errors.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { SessionPartition } from "./fetch-session.ts";
import { leaderEpochOf } from "../../reading/leaders.ts";
import { measureChunk } from "../../reading/record-chunk.ts";
import { FetchedChunk } from "../state/fetched-chunk.ts";
import { pausePartition, refusedByLeader } from "../../reading/partition-retry.ts";
import type { ReadingContext } from "../state/consumer-context.ts";
import { warnOfDamage } from "../../cluster/damage-warning.ts";

type PartitionData = ElementOf<ElementOf<FetchWithAdviceResponse["responses"]>["partitions"]>;

/** How long to read from a replica that the leader recommended (KIP-392). */
const PREFERRED_REPLICA_MS = 300_000;
/** For a broker that does not say whether a repair is under way. */
const GENERAL_REMEDY = "Run `moldau cluster health`, or read the log of the broker.";

/**
 * Handles one partition of a Fetch response: buffers its records, or handles its error. Drops it if the partition was
 * revoked or moved meanwhile, or has a new leader.
 */
export function takePartition(
  context: ReadingContext,
  { partition, generation, fetchOffset, leaderEpoch }: SessionPartition,
  data: PartitionData,
  response: FetchWithAdviceResponse,
  nodeId: number,
): void {
  if (partition.isGone || partition.generation !== generation) return;
  if (partition.wanted !== undefined || partition.fetchOffset !== fetchOffset) return;
  // A former leader may lack the records up to this offset, and not know that it is no longer the leader.
  if (partition.leaderEpoch !== leaderEpoch) return;
  if (data.errorCode !== ErrorCode.NONE) {
    noteDamage(context, partition, data.errorCode, response);
    onError(context, partition, data, response, nodeId);
    return;
  }
  partition.failures = 0;
  partition.damageRemedy = undefined;
  partition.lostOffset = -1;
  partition.highWatermark = data.highWatermark;
  partition.lastStableOffset = data.lastStableOffset;
  if (data.logStartOffset >= 0) partition.logStartOffset = data.logStartOffset;
  if (data.preferredReadReplica >= 0) {
    const nowMs = context.cluster.platform.clock.monotonicMs();
    partition.preferredReplica = data.preferredReadReplica;
    partition.preferredUntilMs = nowMs + PREFERRED_REPLICA_MS;
  }
  const { records } = data;
  const hasRecords = records !== null && records.length > 0;
  if (hasRecords || data.highWatermark <= fetchOffset) partition.foundStart = -1;
  if (hasRecords) takeRecords(context, partition, records, data);
}

function takeRecords(
  { options, buffer }: ReadingContext,
  partition: AssignedPartition,
  bytes: Buffer,
  { abortedTransactions }: PartitionData,
): void {
  const { fetchOffset } = partition;
  const measure = measureChunk(bytes, fetchOffset);
  if (measure.wholeBytes === 0) {
    buffer.awaitRepair(
      partition,
      new CorruptRecordsError(`${bytes.length} bytes contain no complete batch`),
    );
    return;
  }
  const aborted = options.readCommitted ? (abortedTransactions ?? []) : undefined;
  const { checkCrcs, decompressedMaxBytes } = options;
  partition.fetchOffset = measure.nextOffset;
  partition.fetchEpoch = measure.leaderEpoch;
  const how = { checkCrcs, decompressedMaxBytes, aborted };
  buffer.add(partition, new FetchedChunk(partition, bytes, measure, how));
}

function onError(
  context: ReadingContext,
  partition: AssignedPartition,
  data: PartitionData,
  response: FetchWithAdviceResponse,
  nodeId: number,
): void {
  const { topic, partition: index } = partition;
  const { errorCode } = data;
  const isFromReplica = nodeId === partition.preferredReplica;
  partition.preferredReplica = -1;
  switch (errorCode) {
    case ErrorCode.OFFSET_OUT_OF_RANGE:
      // The replica may be behind its leader: ask the leader.
      if (isFromReplica) return;
      // A new leader can be in the cache before the partition has noticed it, and may have the offset.
      if (
        partition.leaderEpoch >= 0 &&
        leaderEpochOf(context.cluster, partition) > partition.leaderEpoch
      )
        return;
      partition.wanted = { kind: "reset", offset: partition.fetchOffset };
      context.lookUpOffsets();
      return;
    case ErrorCode.NOT_LEADER_OR_FOLLOWER:
    case ErrorCode.FENCED_LEADER_EPOCH:
      if (context.cluster.learnLeader(topic, index, data.currentLeader, response.nodeEndpoints)) {
        return;
      }
      refusedByLeader(context, partition, errorCode, "Fetch");
      return;
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.UNKNOWN_TOPIC_ID:
    case ErrorCode.INCONSISTENT_TOPIC_ID:
    case ErrorCode.REPLICA_NOT_AVAILABLE:
    case ErrorCode.KAFKA_STORAGE_ERROR:
    case ErrorCode.OFFSET_NOT_AVAILABLE:
    case ErrorCode.LEADER_NOT_AVAILABLE:
      refusedByLeader(context, partition, errorCode, "Fetch");
      return;
    case ErrorCode.UNKNOWN_LEADER_EPOCH:
    case ErrorCode.UNKNOWN_SERVER_ERROR:
      context.cluster.logger.debug("fetching a partition failed and is retried", {
        topic,
        partition: index,
        errorCode,
      });
      pausePartition(context.cluster, partition);
      return;
    default: {
      const offset = partition.fetchOffset;
      const error = brokerError(errorCode, {
        api: "Fetch",
        topic,
        partition: index,
        offset,
        nodeId,
      });
      if (errorCode === ErrorCode.CORRUPT_MESSAGE) onCorrupt(context, partition, error);
      else if (error.retriable) pausePartition(context.cluster, partition);
      else context.buffer.fail(partition, error);
    }
  }
}

/** The broker knows of the damage, and serves the offset again after a repair or an accepted loss. */
function onCorrupt(
  { cluster, buffer }: ReadingContext,
  partition: AssignedPartition,
  error: KafkaError,
): void {
  pausePartition(cluster, partition);
  if (partition.damage?.offset === partition.fetchOffset) buffer.awaitRepair(partition, error);
}

function noteDamage(
  { cluster }: ReadingContext,
  partition: AssignedPartition,
  errorCode: number,
  response: FetchWithAdviceResponse,
): void {
  const { topic, partition: index, fetchOffset: offset } = partition;
  const advice = response.advice.find(
    (entry) => entry.partition === index && entry.topic === topic,
  );
  // The buffer has already warned of a batch that the consumer itself has found corrupt.
  const isNews = errorCode === ErrorCode.CORRUPT_MESSAGE && partition.damage?.offset !== offset;
  const remedy = advice?.remedy ?? (isNews ? GENERAL_REMEDY : undefined);
  partition.lostOffset = advice?.isLost === true ? offset : -1;
  warnOfDamage(cluster.logger, partition, { topic, offset, remedy });
}
