import type { Item } from "./item.ts";

/**
 * A header in repartition topics. The changes of a table must keep their order even if their times
 * do not, so such a change is sorted by the largest time that its sender has sent.
 */
export const SORT_TIME_HEADER = "moldau.streams.sort-time";

export function sortTimeOf({ headers, time }: Item): number {
  if (headers.size === 0) return time;
  const text = headers.text(SORT_TIME_HEADER);
  return typeof text === "string" && /^\d{1,15}$/.test(text) ? Number(text) : time;
}
