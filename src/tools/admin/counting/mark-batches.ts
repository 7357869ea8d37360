import {
  baseOffsetAt,
  batchSizeAt,
  isControlAt,
  isTransactionalAt,
  magicAt,
  measureBatches,
  nextOffsetAt,
  producerIdAt,
  recordCountAt,
} from "../../../common/records/record-batch.ts";
import type { FetchedBatches } from "../../../libraries/client/admin/fetch-batches.ts";
import { OffsetKind, type OffsetMap } from "./offset-map.ts";

/**
 * Enters the batches of a fetch at `from` into the map, up to `to`. It reads only their headers, so
 * nothing is decompressed. Returns the offset that it has reached.
 */
export function markBatches(
  map: OffsetMap,
  { records, abortedTransactions }: Omit<FetchedBatches, "lastStableOffset">,
  { from, to }: { readonly from: number; readonly to: number },
): number {
  if (records === null) return from;
  const abortedBy = Map.groupBy(
    (abortedTransactions ?? []).toSorted((a, b) => a.firstOffset - b.firstOffset),
    ({ producerId }) => producerId,
  );
  const { validEnd } = measureBatches(records);
  let reached = from;
  for (let at = 0; at < validEnd; at += batchSizeAt(records, at)) {
    const next = nextOffsetAt(records, at);
    // The formats before Kafka 0.11 have no count in their headers.
    let count = magicAt(records, at) < 2 ? next - reached : recordCountAt(records, at);
    if (isTransactionalAt(records, at)) {
      const aborted = abortedBy.get(producerIdAt(records, at));
      const isAborted = (aborted?.[0]?.firstOffset ?? Infinity) <= baseOffsetAt(records, at);
      const isMarker = isControlAt(records, at);
      if (isAborted && isMarker) aborted?.shift();
      if (isAborted || isMarker) count = 0;
    }
    // A header does not say which records compaction has kept. Assuming that they are the last
    // ones of the batch never makes a lag too small.
    const firstRecord = Math.min(to, Math.max(reached, next - count));
    map.set(reached, firstRecord, OffsetKind.gap);
    reached = Math.min(to, Math.max(reached, next));
    map.set(firstRecord, reached, OffsetKind.record);
  }
  return reached;
}
