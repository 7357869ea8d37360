import { messageOf } from "../../../common/core/errors.ts";
import { readRanges } from "../consumer/read-ranges.ts";
import {
  letterIdentity,
  OWN_LEASE,
  parseCount,
  readLetterEntry,
  type LetterEntry,
} from "../failures/letter-headers.ts";
import { READ_LARGE_BATCHES } from "../options/topic-limits.ts";
import { suspectFrom, type FailedJobs } from "./failed-jobs.ts";
import type { ShareCore } from "./share-core.ts";
import type { ShareRecord } from "./share-record.ts";

const RETRY_MS = 5_000;
const EXPIRED = { errorName: "LeaseExpired", error: "the instance that was running it is gone" };

/**
 * Holds the lease of a job that some instance is running, until it is due. **The job runs again only if no later entry is about it**: a
 * new lease, a marker, a request or a letter. Never rejects.
 */
export async function watchLease(
  reader: ShareCore,
  failedJobs: FailedJobs,
  request: ShareRecord,
): Promise<void> {
  const { cluster, closing: signal } = reader;
  const entry = readLetterEntry(request.headers)!;
  const { group, attempts, error, errorName, dueMs = 0 } = entry;
  const from = parseCount(entry.lease) ?? request.offset;
  const deadline = cluster.deadline({ timeoutMs: Infinity, signal });
  // The broker would drop the lease after a few more stops or crashes. A copy has new deliveries.
  const needsCopy = request.deliveryCount >= suspectFrom(reader);
  if (!needsCopy) await deadline.wait(Math.max(0, dueMs - cluster.platform.clock.nowMs()));
  while (!reader.isEnding && !signal.aborted && request.lockRemainingMs > 0) {
    try {
      if (needsCopy)
        await failedJobs.request(request, {
          group,
          attempts,
          error,
          errorName,
          dueMs,
          lease: from,
        });
      else if (!(await isReplaced(reader, request, from)))
        await failedJobs.request(request, { group, attempts, ...EXPIRED });
      if (request.lockRemainingMs > 0) await request.accept().catch(() => undefined);
      return;
    } catch (thrown) {
      if (reader.isEnding) return;
      const fields = { group, ...request.origin, reason: messageOf(thrown) };
      cluster.logger.warn("the lease of a long job cannot be settled yet", fields);
      await deadline.wait(RETRY_MS);
    }
  }
}

/** `from` is the offset at which the lease was first written. */
async function isReplaced(reader: ShareCore, request: ShareRecord, from: number): Promise<boolean> {
  const { topic, partition } = request;
  const identity = identityOf(readLetterEntry(request.headers));
  const ranges = [{ topic, partition, next: from + 1, until: Infinity }];
  // An operator's open transaction must not hide the entries after it.
  const consume = {
    ...READ_LARGE_BATCHES,
    isolation: "read_uncommitted",
    onOutOfRange: "earliest",
  } as const;
  const options = { ranges, signal: reader.closing };
  let isReplaced = false;
  for await (const records of readRanges(reader.cluster, topic, options, consume)) {
    for (const { headers, offset } of records) {
      const entry = readLetterEntry(headers);
      if (identityOf(entry) !== identity || (entry?.lease ?? OWN_LEASE) !== OWN_LEASE) continue;
      // A copy of a lease hides an earlier letter from the list, so that job must run again.
      isReplaced = entry?.kind !== "letter" || offset > request.offset;
    }
  }
  return isReplaced;
}

function identityOf(entry: LetterEntry | undefined): string | undefined {
  return entry?.origin && letterIdentity(entry.group ?? "", entry.origin);
}
