/** Reads a topic of a recovery point through a broker, because clients have no access to the bucket. */
import { requestBackup } from "../../client/admin/backup.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { READ_LARGE_BATCHES } from "../../client/options/topic-limits.ts";
import { BackupAction } from "../../protocol/backup-request.ts";
import type { SavedTopic, TopicRead } from "../../protocol/saved-topic.ts";
import { batchesIn, type RecordBatchView } from "../../records/record-batch.ts";
import type { RecordView } from "../../records/record-cursor.ts";
import type { TornTransactions } from "./torn-transactions.ts";

/** The key of a control record has a version and then its type. */
const CONTROL_TYPE_AT = 2;
const COMMIT = 1;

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
  }: { readonly end: number; readonly sharedEnd: number; readonly torn: TornTransactions },
): AsyncGenerator<RecordView[]> {
  let uncommitted: ReadonlySet<number> | undefined;
  for await (const batch of savedBatches(cluster, from, endOffset)) {
    const isTorn = batch.baseOffset >= (torn.get(batch.producerId) ?? Infinity);
    if (batch.isControl || (batch.nextOffset <= sharedEnd && !isTorn)) continue;
    if (batch.isTransactional) {
      uncommitted ??= await findUncommitted(
        savedBatches(cluster, { ...from, offset: batch.baseOffset }, endOffset),
      );
      if (uncommitted.has(batch.baseOffset)) continue;
    }
    yield [...batch.records(READ_LARGE_BATCHES.decompressedMaxBytes)].filter(
      ({ offset }) => offset >= from.offset,
    );
  }
}

/** The base offsets of the batches whose transactions are aborted or have no end. */
async function findUncommitted(batches: AsyncIterable<RecordBatchView>): Promise<Set<number>> {
  const uncommitted = new Set<number>();
  const open = new Map<number, number[]>();
  for await (const batch of batches) {
    const offsets = open.get(batch.producerId) ?? [];
    if (batch.isControl) {
      const [marker] = batch.records();
      if (marker?.key?.readInt16BE(CONTROL_TYPE_AT) === COMMIT)
        for (const offset of offsets) uncommitted.delete(offset);
      open.delete(batch.producerId);
    } else if (batch.isTransactional) {
      uncommitted.add(batch.baseOffset);
      offsets.push(batch.baseOffset);
      open.set(batch.producerId, offsets);
    }
  }
  return uncommitted;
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
      offset = batch.nextOffset;
      yield batch;
    }
  }
}
