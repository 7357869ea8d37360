/** Finds out whether a log still has a committed record at its offset. */
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { lookupError } from "../../../client/consumer/positions/lookup-error.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  fetchRequest,
  fetchResponse,
  type FetchResponse,
} from "../../../../common/protocol/messages/fetch.ts";
import { batchesIn, type RecordBatchView } from "../../../../common/records/record-batch.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import { fingerprintOf } from "./last-batches.ts";

const fetchCall = apiCall(fetchRequest, fetchResponse);
const READ_COMMITTED = 1;
/** A throttled fetch must not delay the requests of other tasks. */
const CHANNEL = "committed-records";
/** A quota may never admit the batch, and must not keep the task from starting. */
const THROTTLED_FETCHES_MAX = 3;

type FetchedPartition = FetchResponse["responses"][number]["partitions"][number];

interface RecordAddress extends TopicPartition {
  readonly topicId: string;
  /** The offset after the record. */
  readonly end: number;
  readonly fingerprint?: number;
}

/**
 * Whether the first fetched batch shows that the record was replaced. A gap proves nothing, because
 * compaction leaves gaps too.
 */
export function isOverwritten(
  offset: number,
  batch: Pick<RecordBatchView, "baseOffset" | "isControl" | "producerId"> | undefined,
  aborted: readonly { readonly producerId: number; readonly firstOffset: number }[],
): boolean {
  if (batch === undefined || batch.baseOffset > offset) return false;
  return (
    batch.isControl ||
    aborted.some(
      ({ producerId, firstOffset }) => producerId === batch.producerId && firstOffset <= offset,
    )
  );
}

/** A record is "undecided" while an open transaction hides it. An offset outside the log proves no loss. */
export async function lookUpRecord(
  cluster: Cluster,
  address: RecordAddress,
  signal: AbortSignal,
): Promise<"kept" | "lost" | "undecided"> {
  const { topic, partition, end, fingerprint } = address;
  let fetched: FetchedPartition | undefined;
  for (let count = 0; fetched === undefined && count < THROTTLED_FETCHES_MAX; count++)
    fetched = await fetchBatch(cluster, address, signal);
  if (fetched === undefined) {
    cluster.logger.warn("a quota prevents the check for lost records", { topic, partition });
    return "kept";
  }
  if (fetched.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return "kept";
  if (fetched.lastStableOffset < end && end <= fetched.highWatermark) return "undecided";
  const [batch] = batchesIn(fetched.records ?? Buffer.alloc(0));
  if (isOverwritten(end - 1, batch, fetched.abortedTransactions ?? [])) return "lost";
  if (batch === undefined || batch.baseOffset >= end || fingerprint === undefined) return "kept";
  return fingerprintOf(batch) === fingerprint ? "kept" : "lost";
}

/** The retriable error for an undecided record. */
export function notReadableYet({ topic, partition }: TopicPartition): Error {
  return lookupError(ErrorCode.OFFSET_NOT_AVAILABLE, { api: "Fetch", topic, partition });
}

/** Returns `undefined` if the fetch was throttled. */
async function fetchBatch(
  cluster: Cluster,
  { topic, topicId, partition, end }: RecordAddress,
  signal: AbortSignal,
): Promise<FetchedPartition | undefined> {
  const deadline = cluster.deadline({ signal });
  const nodeId = await cluster.leaderOf({ topic, partition }, { signal });
  const connection = await cluster.connectionTo(nodeId, deadline, CHANNEL);
  const partitions = [{ partition, fetchOffset: end - 1, partitionMaxBytes: 1 }];
  const response = await connection.request(
    fetchCall,
    {
      maxWaitMs: 0,
      minBytes: 0,
      isolationLevel: READ_COMMITTED,
      topics: [{ topic, topicId, partitions }],
    },
    cluster.bounds(deadline),
  );
  const where = { api: "Fetch", topic, partition, nodeId };
  const fetched = response.responses[0]?.partitions[0];
  const { errorCode } = fetched ?? response;
  if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE)
    throw lookupError(errorCode, where);
  return fetched;
}
