/** Reads a topic of a recovery point through a broker, because clients have no access to the bucket. */
import { requestBackup } from "../../admin/backup.ts";
import type { LogBounds } from "../../../libraries/client/calls/log-positions.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { READ_LARGE_BATCHES } from "../../../libraries/client/options/topic-limits.ts";
import { BackupAction } from "../../../common/protocol/backup-request.ts";
import type { SavedTopic, TopicRead } from "../../../common/protocol/saved-topic.ts";
import { batchesIn, type RecordBatchView } from "../../../common/records/record-batch.ts";
import type { RecordView } from "../../../common/records/record-cursor.ts";
import type { TornTransactions } from "./torn-transactions.ts";

/** The key of a control record has a version and then its type. */
const CONTROL_TYPE_AT = 2;
const COMMIT = 1;

export interface SavedRange extends LogBounds {
  readonly saved: SavedTopic;
  readonly partition: number;
}

export async function describeSavedTopic(
  cluster: Cluster,
  wanted: Pick<TopicRead, "topic" | "point">,
): Promise<SavedTopic> {
  const read = { ...wanted, partition: -1, offset: 0 };
  return (await requestBackup(cluster, { action: BackupAction.READ_TOPIC, read })).savedTopic;
}

/** The committed records of a saved partition from an offset on, one batch at a time. Below `sharedEnd`, only torn transactions count. */
export async function* committedRecords(
  cluster: Cluster,
  from: TopicRead,
  {
    end: endOffset,
    sharedEnd,
    torn,
    following,
  }: {
    readonly end: number;
    readonly sharedEnd: number;
    readonly torn: TornTransactions;
    readonly following: readonly SavedRange[];
  },
): AsyncGenerator<RecordView[]> {
  let uncommitted: ReadonlySet<number> | undefined;
  for await (const batch of savedBatches(cluster, from, endOffset)) {
    const isTorn = batch.baseOffset >= (torn.get(batch.producerId) ?? Infinity);
    if (batch.isControl || (batch.nextOffset <= sharedEnd && !isTorn)) continue;
    if (batch.isTransactional) {
      uncommitted ??= await findUncommitted(
        savedBatches(cluster, { ...from, offset: batch.baseOffset }, endOffset),
        adjoiningBatches(cluster, { ...from, offset: endOffset }, following),
      );
      if (uncommitted.has(batch.baseOffset)) continue;
    }
    yield [...batch.records(READ_LARGE_BATCHES.decompressedMaxBytes)].filter(
      ({ offset }) => offset >= from.offset && offset < endOffset,
    );
  }
}

/** The base offsets of the batches whose transactions are aborted or have no end. Only the markers of the later batches count. */
async function findUncommitted(
  batches: AsyncIterable<RecordBatchView>,
  later: AsyncIterable<RecordBatchView>,
): Promise<Set<number>> {
  const uncommitted = new Set<number>();
  const open = new Map<number, number[]>();
  const endTransaction = (batch: RecordBatchView): void => {
    const [marker] = batch.records();
    if (marker?.key?.readInt16BE(CONTROL_TYPE_AT) === COMMIT)
      for (const offset of open.get(batch.producerId) ?? []) uncommitted.delete(offset);
    open.delete(batch.producerId);
  };
  for await (const batch of batches) {
    if (batch.isControl) endTransaction(batch);
    else if (batch.isTransactional) {
      uncommitted.add(batch.baseOffset);
      open.getOrInsert(batch.producerId, []).push(batch.baseOffset);
    }
  }
  for await (const batch of open.size > 0 ? later : []) {
    if (batch.isControl) endTransaction(batch);
    if (open.size === 0) break;
  }
  return uncommitted;
}

/** Stops at a gap, because a marker after it may belong to another transaction. */
async function* adjoiningBatches(
  cluster: Cluster,
  from: TopicRead,
  ranges: readonly SavedRange[],
): AsyncGenerator<RecordBatchView> {
  let { offset } = from;
  for (const { saved, first, end } of ranges) {
    if (first !== offset) return;
    yield* savedBatches(cluster, { ...from, point: saved.point, offset }, end);
    offset = end;
  }
}

async function* savedBatches(
  cluster: Cluster,
  from: TopicRead,
  endOffset: number,
): AsyncGenerator<RecordBatchView> {
  for (let { offset } = from; offset < endOffset;) {
    const { batches } = await requestBackup(cluster, {
      action: BackupAction.READ_TOPIC,
      read: { ...from, offset },
    });
    if (batches.length === 0) return;
    for (const batch of batchesIn(batches)) {
      if (batch.baseOffset >= endOffset) return;
      offset = batch.nextOffset;
      yield batch;
    }
  }
}
