/** Converts between the ranges of a selection and the cursors of a page. */
import type { OffsetRange } from "../../../libraries/client/consumer/read-ranges.ts";
import type { PartitionRange } from "../../selection/partition-ranges.ts";
import type { Cursor } from "../shared/message-cursor.ts";

export function hasMore({ next, until }: OffsetRange): boolean {
  return next < until;
}

export function cursorOf<Range extends OffsetRange>(
  ranges: readonly Range[],
  offsetOf: (range: Range) => number,
): Map<number, number> {
  return new Map(ranges.map((range) => [range.partition, offsetOf(range)]));
}

export function startsOf(ranges: readonly PartitionRange[]): Cursor {
  return cursorOf(ranges, ({ first }) => first);
}

/** The range as if its log ended at an earlier offset. */
export function endingAt(range: PartitionRange, end = Infinity): PartitionRange {
  if (end >= range.readableEnd) return range;
  const until = Math.min(range.until, end);
  return { ...range, until, end, readableEnd: end };
}

/** Number of offsets between two cursors. */
export function between(from: Cursor, to: Cursor): number {
  let count = 0;
  for (const [partition, offset] of from)
    count += Math.max(0, (to.get(partition) ?? offset) - offset);
  return count;
}
