import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";

/** The fields of a consumed record that a copy needs. */
export interface SourceRecord {
  readonly partition: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Iterable<{ readonly key: string; readonly value: Uint8Array | null }>;
  /** Milliseconds since 1970; -1 if the record has none. */
  readonly timestamp: number;
}

export interface CopyOptions {
  /** Whether the copy goes to the partition with the same number. Otherwise the producer chooses one. */
  readonly keepPartition: boolean;
  /** Whether the copy gets the current time instead of the record's timestamp. */
  readonly newTimestamp?: boolean;
}

/** Converts a consumed record into one for a producer. */
export function copyOfRecord(
  { partition, key, value, headers, timestamp }: SourceRecord,
  { keepPartition, newTimestamp = false }: CopyOptions,
): RawRecord {
  const pairs = Array.from(headers, (header) => [header.key, header.value] as const);
  return {
    key,
    value,
    ...(pairs.length === 0 ? {} : { headers: pairs }),
    ...(newTimestamp || timestamp < 0 ? {} : { timestamp }),
    ...(keepPartition ? { partition } : {}),
  };
}
