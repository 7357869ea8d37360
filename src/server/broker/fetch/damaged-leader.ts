import type { Partition } from "../partition/partition.ts";

/** A fetch from a damaged replica. */
interface DamagedFetch {
  readonly followerId: number | undefined;
  readonly fetchOffset: number;
  /** Where the logs part, if they do. */
  readonly diverging: { readonly endOffset: number } | "unknown" | undefined;
}

/**
 * Whether a damaged replica refuses a fetch, because the answer would spread its loss.
 *
 * Without its end it does not know which records there were, so it tells no follower to truncate and no consumer to reset its offset.
 * A follower gets records only if no damage lies ahead of it. So it never copies a gap, and a damaged follower keeps what it has.
 */
export function refusesForDamage(
  partition: Partition,
  { followerId, fetchOffset, diverging }: DamagedFetch,
): boolean {
  const { damage, logEndOffset } = partition.log;
  const wouldGoBack = diverging !== undefined || fetchOffset > logEndOffset;
  const isUnsure = wouldGoBack && partition.isEndUnknown;
  if (followerId === undefined) return isUnsure;
  const agreedTo =
    typeof diverging === "object" ? Math.min(fetchOffset, diverging.endOffset) : fetchOffset;
  const lostTo = Math.max(damage.ranges.at(-1)?.toOffset ?? 0, damage.refetchTo ?? 0);
  const isRefused = isUnsure || agreedTo < lostTo;
  if (isRefused) partition.followerStuck(followerId, agreedTo);
  else partition.followerServed(followerId);
  return isRefused;
}
