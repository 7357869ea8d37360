/** Tells the records of a partition from its other offsets. All ranges exclude their `to`. */
export interface RecordCounts {
  /** The number of records. An offset that has not been read counts as a record. */
  between(from: number, to: number): number;
  /** Whether {@link between} is exact. Otherwise it is an upper bound. */
  isExact(from: number, to: number): boolean;
  /** The first offset from `offset` on that may hold a record. */
  nextRecord(offset: number): number;
}

/** The counts of a partition without transactions and compaction. */
export const ONLY_RECORDS: RecordCounts = {
  between: (from, to) => Math.max(0, to - from),
  isExact: () => true,
  nextRecord: (offset) => offset,
};

/** The counts of a partition about which nothing is known. */
export const UNCOUNTED: RecordCounts = { ...ONLY_RECORDS, isExact: (from, to) => from >= to };

export interface CountedLog {
  readonly startOffset: number;
  readonly endOffset: number;
  /** Default: {@link ONLY_RECORDS}. */
  readonly counts?: RecordCounts;
}

export interface Count {
  readonly records: number;
  /** The figure may include offsets that hold no record. */
  readonly isUpperBound: boolean;
}

/**
 * Counts the records from a group's position to the end of the log, or all records without a
 * position. A share group may have acknowledged records after its position, so the broker's
 * `shareLag`, which counts offsets, limits the result.
 */
export function countRecords(log: CountedLog, position = 0, shareLag?: number): Count {
  const { startOffset, endOffset, counts = ONLY_RECORDS } = log;
  const from = Math.max(position, startOffset);
  const unread = counts.between(from, endOffset);
  const records = Math.min(unread, shareLag ?? unread);
  // The broker does not say which offsets the share group has finished.
  const offsets = endOffset - position;
  const isAmbiguous = shareLag !== undefined && shareLag < offsets && unread < offsets;
  return {
    records,
    isUpperBound: records > 0 && (isAmbiguous || !counts.isExact(from, endOffset)),
  };
}
