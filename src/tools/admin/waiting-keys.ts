import { keyHashOf, type WaitingKey } from "../../common/records/done-note.ts";
import type { TopicPartition } from "../../common/core/topic-partition.ts";
import { listGroupOffsets } from "../../libraries/client/calls/group-offsets.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { readRanges } from "../../libraries/client/consumer/read-ranges.ts";
import { isKafkaError } from "../../libraries/client/errors/errors.ts";

/** A commit has only the hash of a key, so each name costs a read. */
const NAMED_MAX = 20;

export interface FailingKey extends TopicPartition, WaitingKey {
  /** Null if the record has no key, or was not read. */
  readonly key: string | null;
}

/** The keys that have failed in a worker with `order: "key"` and are still behind, the oldest failure first. */
export async function listFailingKeys(cluster: Cluster, group: string): Promise<FailingKey[]> {
  const [commits] = await listGroupOffsets(cluster, [group]);
  const keys = (commits?.value ?? [])
    .flatMap(({ topic, partition, waiting }) =>
      (waiting?.keys ?? []).map((one) => ({ topic, partition, ...one })),
    )
    .filter(({ sinceMs }) => sinceMs > 0)
    .sort((a, b) => a.sinceMs - b.sinceMs);
  return Promise.all(
    keys.map(async (one, index) => ({
      ...one,
      key: index < NAMED_MAX ? await readKey(cluster, one) : null,
    })),
  );
}

async function readKey(
  cluster: Cluster,
  { topic, partition, offset, hash }: TopicPartition & WaitingKey,
): Promise<string | null> {
  const ranges = [{ topic, partition, next: offset, until: offset + 1 }];
  try {
    for await (const [record] of readRanges(cluster, topic, { ranges }, { fetchMaxBytes: 1 }))
      if (record !== undefined && keyHashOf(record) === hash)
        return record.keyBytes?.toString() ?? null;
  } catch (thrown) {
    // The user may not read the topic, or the record is deleted.
    if (!isKafkaError(thrown)) throw thrown;
  }
  return null;
}
