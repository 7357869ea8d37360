import type { ObjectStore } from "../../platform/object-store.ts";
import { readIndex, readManifest } from "../../tiering/objects/segment-objects.ts";
import type { PartitionBackup } from "../format/schemas.ts";

/**
 * Adds all producers of the tiered records, of which a point has only those with open transactions. Followers read
 * them from the last segment, so a leader without them would accept batches that its successor refuses.
 */
export async function withTieredProducers(
  store: ObjectStore,
  saved: PartitionBackup,
  topic: string,
  signal: AbortSignal,
): Promise<PartitionBackup> {
  const { topicId, partition, tiered, copyStartOffset } = saved;
  const last = tiered.at(-1);
  if (last?.endOffset !== copyStartOffset - 1) return saved;
  const segment = { ...last, topic, topicId, partition };
  const { indexes } = await readManifest(store, segment, { signal });
  const snapshot = await readIndex(store, segment, indexes.producerSnapshot, { signal });
  return { ...saved, openTransactions: snapshot };
}
