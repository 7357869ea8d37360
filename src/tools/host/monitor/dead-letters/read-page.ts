/** Reads committed batches of a dead letter topic: from this broker's replica if it is in sync, else from the leader. */
import { LETTERS_REQUEST_MS_MAX, type Broker } from "../../../../server/broker/broker.ts";
import type { Partition } from "../../../../server/broker/partition/partition.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { fetchRequest, fetchResponse } from "../../../../common/protocol/messages/fetch.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../../common/protocol/messages/list-offsets.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { LogPlace, StoredPage } from "./letter-page.ts";

const fetchCall = apiCall(fetchRequest, fetchResponse);
const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
const CONSUMER_REPLICA_ID = -1;
const EARLIEST_TIMESTAMP = -2;
const READ_COMMITTED = 1;
const PAGE_BYTES = 256 * 1024;
const NO_RECORDS = Buffer.alloc(0);

export interface LetterPartition extends TopicPartition {
  readonly topicId: string;
}

/** `restartAt` is the start of a log that no longer has the wanted place, because of retention or a truncation. */
export type PageRead = StoredPage | { readonly restartAt: number } | { readonly errorCode: number };

/** The broker to read from, or -1. */
export function sourceOf(broker: Broker, of: LetterPartition): number {
  if (inSyncReplica(broker, of) !== undefined) return broker.nodeId;
  return broker.image.partition(of.topic, of.partition)?.leader ?? -1;
}

export async function readPage(
  broker: Broker,
  of: LetterPartition,
  from: LogPlace,
): Promise<PageRead> {
  const own = inSyncReplica(broker, of);
  if (own !== undefined) return await readReplica(broker, own, from);
  const leader = sourceOf(broker, of);
  if (leader < 0) return { errorCode: ErrorCode.LEADER_NOT_AVAILABLE };
  return await askLeader(broker, leader, of, from);
}

function inSyncReplica({ replicas, nodeId }: Broker, of: LetterPartition): Partition | undefined {
  const own = replicas.partitionOf(of.topic, of.partition);
  const isInSync = own?.topicId === of.topicId && !own.isOffline && own.state.isr.includes(nodeId);
  return isInSync ? own : undefined;
}

async function readReplica(
  { tiering }: Broker,
  own: Partition,
  { offset, lastEpoch }: LogPlace,
): Promise<PageRead> {
  // A new leader may not know yet that its last letters are committed (KIP-207).
  if (own.isLeader && own.isWatermarkLagging) return { errorCode: ErrorCode.OFFSET_NOT_AVAILABLE };
  const { log, lastStableOffset: endOffset } = own;
  const startOffset = log.logStartOffset;
  const end =
    lastEpoch < 0
      ? { epoch: lastEpoch, endOffset: log.logEndOffset }
      : log.endOffsetForEpoch(lastEpoch);
  if (offset < startOffset || end === undefined || end.epoch < lastEpoch || end.endOffset < offset)
    return { restartAt: startOffset };
  if (offset >= endOffset) return { records: NO_RECORDS, aborted: [], startOffset, endOffset };
  const options = {
    maxBytes: PAGE_BYTES,
    upToOffset: endOffset,
    minOneBatch: true,
    withAborted: true,
    timeoutMs: LETTERS_REQUEST_MS_MAX,
  };
  const read = await (tiering?.reader.readWaiting(own, offset, options) ??
    log.fetch(offset, options));
  if (read === undefined) return { errorCode: ErrorCode.REQUEST_TIMED_OUT };
  if (read.errorCode !== ErrorCode.NONE) return { errorCode: read.errorCode };
  const records = Buffer.concat(read.chunks);
  read.release?.();
  return { records, aborted: read.aborted ?? [], startOffset, endOffset };
}

async function askLeader(
  { letterPeers }: Broker,
  leader: number,
  { topic, topicId, partition }: LetterPartition,
  from: LogPlace,
): Promise<PageRead> {
  const wanted = {
    partition,
    fetchOffset: from.offset,
    lastFetchedEpoch: from.lastEpoch,
    partitionMaxBytes: PAGE_BYTES,
  };
  const { responses } = await letterPeers.request(leader, fetchCall, {
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: PAGE_BYTES,
    isolationLevel: READ_COMMITTED,
    topics: [{ topic, topicId, partitions: [wanted] }],
  });
  const answer = responses[0]?.partitions[0];
  // A leader leaves the partition out while a quota throttles the fetch.
  if (answer === undefined) return { errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED };
  const { errorCode, logStartOffset: startOffset, lastStableOffset: endOffset } = answer;
  if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
    const partitions = [{ partitionIndex: partition, timestamp: EARLIEST_TIMESTAMP }];
    const { topics } = await letterPeers.request(leader, listOffsetsCall, {
      replicaId: CONSUMER_REPLICA_ID,
      topics: [{ name: topic, partitions }],
    });
    const start = topics[0]?.partitions[0];
    return start?.errorCode === ErrorCode.NONE ? { restartAt: start.offset } : { errorCode };
  }
  if (errorCode !== ErrorCode.NONE) return { errorCode };
  if (answer.divergingEpoch.endOffset >= 0) return { restartAt: startOffset };
  const records = Buffer.from(answer.records ?? NO_RECORDS);
  return { records, aborted: answer.abortedTransactions ?? [], startOffset, endOffset };
}
