/**
 * After a changelog has lost records, aborted transactions can fill it up to its former length.
 * The offset of its last committed record then holds an aborted record or a transaction marker.
 */
import { shortKey } from "../../../client/admin/stream-programs/rebuild-offsets.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { lookupError } from "../../../client/consumer/positions/lookup-error.ts";
import type { TopicPartition } from "../../../core/topic-partition.ts";
import { ApiKey } from "../../../protocol/apis.ts";
import { ErrorCode } from "../../../protocol/error-code.ts";
import {
  fetchRequest,
  fetchResponse,
  type FetchResponse,
} from "../../../protocol/messages/fetch.ts";
import { batchesIn, type RecordBatchView } from "../../../records/record-batch.ts";
import { apiCall } from "../../../wire/api-call.ts";
import { changelogLoss } from "../../manifest/refusal.ts";
import type { RuntimeContext } from "../context.ts";
import type { TaskSpec } from "../layout.ts";
import { retry } from "../retries.ts";
import type { OffsetMetadata } from "./offset-metadata.ts";

const fetchCall = apiCall(ApiKey.FETCH, fetchRequest, fetchResponse);
const READ_COMMITTED = 1;
/** A throttled fetch must not delay the requests of other tasks. */
const CHANNEL = "changelog-ends";
/** A quota may never admit the batch, and must not keep the task from starting. */
const THROTTLED_FETCHES_MAX = 3;

type FetchedPartition = FetchResponse["responses"][number]["partitions"][number];

interface RecordAddress extends TopicPartition {
  readonly topicId: string;
  readonly offset: number;
}

/** The offset after the last committed record, by the short key of each changelog where it is known. */
export function exactEnds(
  starts: readonly { readonly metadata: Pick<OffsetMetadata, "ends" | "inexact"> | undefined }[],
): Map<string, number> {
  const exact = new Map<string, number>();
  const all = starts.flatMap(({ metadata }) =>
    Object.entries(metadata?.ends ?? {}).map(([key, end]) => ({ key, end, metadata })),
  );
  // An input that the program has not read for a while has older ends in its metadata, so the highest end
  // wins.
  for (const { key, end, metadata } of all.sort((a, b) => a.end - b.end)) {
    if (end > 0 && metadata?.inexact?.includes(key) === false) exact.set(key, end);
    else exact.delete(key);
  }
  return exact;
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

/** @throws ProgramRefused `STATE_LOST` if the last committed record of a changelog was replaced */
export async function verifyEnds(
  context: RuntimeContext,
  spec: TaskSpec,
  ends: ReadonlyMap<string, number>,
  signal: AbortSignal,
): Promise<void> {
  const { cluster, plan } = context;
  const { partition } = spec;
  for (const { topic, topicId } of spec.stores.map(({ changelog }) => changelog)) {
    const end = ends.get(shortKey(topicId));
    if (end === undefined) continue;
    const address = { topic, topicId, partition, offset: end - 1 };
    let fetched: FetchedPartition | undefined;
    for (let count = 0; fetched === undefined && count < THROTTLED_FETCHES_MAX; count++)
      fetched = await retry(context, "checking a changelog", signal, () =>
        fetchBatch(cluster, address, signal),
      );
    if (fetched === undefined) {
      cluster.logger.warn("a quota prevents the check of a changelog for lost records", {
        topic,
        partition,
      });
      continue;
    }
    const [batch] = batchesIn(fetched.records ?? Buffer.alloc(0));
    if (isOverwritten(address.offset, batch, fetched.abortedTransactions ?? []))
      throw changelogLoss(plan.name, spec);
  }
}

/** Returns `undefined` if the fetch was throttled. */
async function fetchBatch(
  cluster: Cluster,
  { topic, topicId, partition, offset }: RecordAddress,
  signal: AbortSignal,
): Promise<FetchedPartition | undefined> {
  const deadline = cluster.deadline({ signal });
  const nodeId = await cluster.leaderOf({ topic, partition }, { signal });
  const connection = await cluster.connectionTo(nodeId, deadline, CHANNEL);
  const partitions = [{ partition, fetchOffset: offset, partitionMaxBytes: 1 }];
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
  // The next commit notices a changelog that is still too short.
  if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return fetched;
  if (errorCode !== ErrorCode.NONE) throw lookupError(errorCode, where);
  if (fetched !== undefined && fetched.lastStableOffset <= offset && offset < fetched.highWatermark)
    throw lookupError(ErrorCode.OFFSET_NOT_AVAILABLE, where);
  return fetched;
}
