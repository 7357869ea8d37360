import {
  shareAcknowledgeRequest,
  shareAcknowledgeResponse,
  type ShareAcknowledgeRequestInput,
} from "../../../common/protocol/messages/share-acknowledge.ts";
import {
  shareFetchRequest,
  shareFetchResponse,
  type ShareFetchRequestInput,
} from "../../../common/protocol/messages/share-fetch.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { batchesOf, isRenewal, type PartitionAcknowledgements } from "./acknowledgements.ts";
import type { ResolvedShareOptions } from "./share-options.ts";
import type { ShareSessionRequest } from "./share-session.ts";

export const shareFetchCall = apiCall(shareFetchRequest, shareFetchResponse);
export const shareAcknowledgeCall = apiCall(shareAcknowledgeRequest, shareAcknowledgeResponse);
/** Since version 2 locks can be renewed (KIP-1222), and the number of records limited (KIP-1206). */
export const RENEW_VERSION = 2;

/** The bytes that a request allows for each record that it asks for. */
const BYTES_PER_RECORD = 64 * 1024;

/** The member that sends a request. */
export interface ShareMember {
  readonly groupId: string;
  readonly memberId: string;
}

/** Creates a ShareFetch with partitions that are new in the session, and acknowledgements. */
export function shareFetchOf(
  member: ShareMember,
  session: ShareSessionRequest,
  toSend: readonly PartitionAcknowledgements[],
  options: ResolvedShareOptions,
  { maxWaitMs, maxRecords }: { readonly maxWaitMs: number; readonly maxRecords: number },
): ShareFetchRequestInput {
  const asked = [...toSend];
  const named = new Set(asked.map(({ partition }) => partition.key));
  for (const partition of session.added) {
    if (!named.has(partition.key)) asked.push({ partition, acknowledgements: [] });
  }
  return {
    ...member,
    shareSessionEpoch: session.epoch,
    maxWaitMs,
    minBytes: options.fetchMinBytes,
    maxBytes: maxBytesFor(maxRecords, options),
    maxRecords,
    batchSize: maxRecords,
    shareAcquireMode: options.acquireMode === "record_limit" ? 1 : 0,
    topics: byTopic(asked),
    forgottenTopicsData: [...Map.groupBy(session.forgotten, ({ topicId }) => topicId)].map(
      ([topicId, partitions]) => ({
        topicId,
        partitions: partitions.map(({ partition }) => partition),
      }),
    ),
  };
}

/** A broker reads as many bytes as it may send, however few records it acquires. It always sends one whole batch. */
function maxBytesFor(maxRecords: number, options: ResolvedShareOptions): number {
  const { acquireMode, fetchMinBytes, fetchMaxBytes } = options;
  if (acquireMode === "batch_optimized") return fetchMaxBytes;
  return Math.min(Math.max(maxRecords * BYTES_PER_RECORD, fetchMinBytes), fetchMaxBytes);
}

/** Creates a ShareAcknowledge. */
export function shareAcknowledgeOf(
  member: ShareMember,
  shareSessionEpoch: number,
  toSend: readonly PartitionAcknowledgements[],
): ShareAcknowledgeRequestInput {
  const topics = byTopic(toSend);
  const isRenewAck = toSend.some(({ acknowledgements }) => acknowledgements.some(isRenewal));
  return isRenewAck
    ? { ...member, shareSessionEpoch, isRenewAck: true, topics }
    : { ...member, shareSessionEpoch, topics };
}

function byTopic(asked: readonly PartitionAcknowledgements[]) {
  return [...Map.groupBy(asked, ({ partition }) => partition.topicId)].map(([topicId, of]) => ({
    topicId,
    partitions: of.map(({ partition, acknowledgements }) => ({
      partitionIndex: partition.partition,
      acknowledgementBatches: batchesOf(acknowledgements),
    })),
  }));
}
