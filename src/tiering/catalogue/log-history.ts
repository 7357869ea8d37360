import type { LeaderEpochEntry } from "../../storage/leader-epoch-cache.ts";
import type { RemoteSegment } from "./remote-segment.ts";

/** Which leader wrote which offsets of a log. A `Log` is one. */
export interface LogHistory {
  /** The entries reach back to the log start offset, which may be in the bucket. */
  readonly leaderEpochs: { readonly entries: readonly LeaderEpochEntry[] };
  readonly logEndOffset: number;
}

/** Whether the segment has records of a leader epoch that this log does not know yet. */
export function isFromLaterLeader(segment: RemoteSegment, history: LogHistory): boolean {
  const ownEpoch = history.leaderEpochs.entries.at(-1)?.epoch ?? -1;
  return segment.leaderEpochs.some(({ epoch }) => epoch > ownEpoch);
}

/**
 * The last offset up to which a segment has the records of this log, or −1 if it has none of them. Nothing fences a former
 * leader, so after an unclean election the bucket has other records at the same offsets. Two records are the same if they
 * have the same offset and leader epoch. Offsets below the first epoch of the log were deleted, and are not compared.
 */
export function sharedEndOffset(segment: RemoteSegment, history: LogHistory): number {
  const { entries } = history.leaderEpochs;
  const firstOffset = Math.max(entries[0]?.startOffset ?? Infinity, segment.startOffset);
  let shared = -1;
  for (const [index, { epoch, startOffset }] of segment.leaderEpochs.entries()) {
    const from = Math.max(startOffset, firstOffset);
    const to = segment.leaderEpochs[index + 1]?.startOffset ?? segment.endOffset + 1;
    if (from >= to) continue;
    const own = entries.findLastIndex((entry) => entry.startOffset <= from);
    if (entries[own]?.epoch !== epoch || from >= history.logEndOffset) break;
    const ownEnd = Math.min(entries[own + 1]?.startOffset ?? Infinity, history.logEndOffset);
    shared = Math.min(to, ownEnd) - 1;
    if (ownEnd < to) break;
  }
  return shared;
}
