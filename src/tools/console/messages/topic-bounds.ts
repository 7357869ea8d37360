import type { Kafka } from "../../../libraries/client/kafka.ts";
import {
  namesOf,
  resolveRanges,
  type PartitionRange,
  type RangeRequest,
  type SelectedRanges,
} from "../../selection/partition-ranges.ts";
import { incompleteRead } from "./incomplete-read.ts";

/** A person waits for the answer, so an open transaction soon becomes an error that names it. */
export const PAGE_WAIT_MS = 4_000;

/** First offset and end offset of a partition. */
export interface Bounds {
  readonly start: number;
  readonly end: number;
}

/** The ranges of a request, up to an open transaction. With `mustBeComplete` they pass it, and it fails at once if a partition is unavailable. */
export async function rangesOf(
  { cluster }: Kafka,
  request: RangeRequest,
  mustBeComplete = false,
): Promise<SelectedRanges> {
  const selected = await resolveRanges(cluster, request, {
    endsAtTransaction: !mustBeComplete,
    transactionWaitMs: PAGE_WAIT_MS,
  });
  const [lost] = selected.unavailable;
  if (mustBeComplete && lost !== undefined)
    throw incompleteRead(`partition ${lost.partition} has no leader that answers`);
  return selected;
}

/** The offsets that can be read. A partition whose offsets are unknown is missing, because it is not empty. */
export function boundsOf({ ranges }: SelectedRanges): Map<number, Bounds> {
  return new Map(ranges.map((one) => [one.partition, { start: one.first, end: one.readableEnd }]));
}

/** A list does not wait for an open transaction, so it says where one hides records. */
export function heldBackNotes(ranges: readonly PartitionRange[]): string[] {
  const held = ranges.filter(
    ({ until, to, readableEnd, end }) =>
      until >= readableEnd && readableEnd < end && to !== readableEnd,
  );
  return held.length === 0
    ? []
    : [`The answer ends at a transaction that is still open in ${namesOf(held)}.`];
}
