/** The lag of a group, as the library, the commands, the console and the metrics report it. `undefined` means unknown. */
import { countRecords, type Count, type CountedLog } from "./record-counts.ts";

/** What is known of a group in one partition. */
export interface LagFacts {
  /** `undefined` if no leader has told the bounds of the log. */
  readonly log: CountedLog | undefined;
  /** The committed offset, or the start offset of a share group. Without one, all records wait. */
  readonly committed: number | undefined;
  /** The offsets that a share group has not finished, as its broker counts them. */
  readonly shareLag?: number | undefined;
  /** A share group that does not begin at the first record has a position that brokers tell only once it has finished a record. */
  readonly mayHaveBegun?: boolean;
}

/** The records that wait for a group in a partition. Deleted records do not wait. */
export function partitionLag({
  log,
  committed,
  shareLag,
  mayHaveBegun,
}: LagFacts): Count | undefined {
  if (log === undefined) return undefined;
  const lag = countRecords(log, committed, shareLag);
  return committed === undefined && mayHaveBegun === true && lag.records > 0 ? undefined : lag;
}

/** The sum of lags or other counts. It is unknown if one of them is. */
export function totalOf(counts: Iterable<Count | undefined>): Count | undefined {
  let records = 0;
  let isUpperBound = false;
  for (const count of counts) {
    if (count === undefined) return undefined;
    records += count.records;
    isUpperBound ||= count.isUpperBound;
  }
  return { records, isUpperBound };
}
