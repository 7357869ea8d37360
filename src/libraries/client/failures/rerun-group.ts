/**
 * The members of a share group read its dead letter topic in a second share group, its rerun group. The first group cannot do that: it has
 * one `share.auto.offset.reset` for all topics, Kafka's assignor could give a member nothing but letters, and a reset would repeat old
 * requests. A share group has no commit metadata, so tools also find the dead letter topic by the offsets of the rerun group.
 */

const SUFFIX = ".moldau-reruns";

export function rerunGroupOf(group: string): string {
  return group + SUFFIX;
}

/** The share group whose requests this group reads, or `undefined` if it is no rerun group. */
export function ownerOfRerunGroup(group: string): string | undefined {
  return group.endsWith(SUFFIX) ? group.slice(0, -SUFFIX.length) : undefined;
}

/** For a sum of lags. It leaves out a rerun group whose share group is in the list, because the lag of that one includes it. */
export function withoutRerunGroups<T>(rows: readonly T[], groupOf: (row: T) => string): T[] {
  const included = new Set(rows.map((row) => rerunGroupOf(groupOf(row))));
  return rows.filter((row) => !included.has(groupOf(row)));
}
