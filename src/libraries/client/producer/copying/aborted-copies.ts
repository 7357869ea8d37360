/**
 * Keeps retention from deleting the old records of a transaction at once. Retention stops at the first segment with a
 * recent record, so an aborted copy with the current time keeps all records behind it, and their timestamps stay.
 */
import type { Cluster } from "../../cluster/cluster.ts";
import type { RawRecord } from "../records/producer-record.ts";
import type { Transaction } from "../transactions/transaction.ts";
import { CopyRetention } from "./copy-retention.ts";

/** Writes the copies that the records need, and then aborts the transaction. Returns false if they need none. */
export async function writeAbortedCopies(
  cluster: Cluster,
  transaction: Transaction,
  recordsByTopic: Iterable<readonly [string, readonly RawRecord[]]>,
): Promise<boolean> {
  let isUsed = false;
  for (const [target, records] of recordsByTopic) {
    const retention = await CopyRetention.of(cluster, { target });
    const copies = records.flatMap((record) => retention.currentCopiesFor(record));
    if (copies.length === 0) continue;
    await transaction.sendAll(target, copies);
    isUsed = true;
  }
  if (isUsed) await transaction.abort();
  return isUsed;
}
