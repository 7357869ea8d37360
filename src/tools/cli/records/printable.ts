import type { TimestampType } from "../../../common/records/record-batch.ts";
import type { RecordHeader } from "../../../common/records/record-cursor.ts";

/** A record to print: bytes, with topic, partition and offset. */
export interface PrintableRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since 1970; -1 for none. */
  readonly timestamp: number;
  readonly timestampType: TimestampType;
  /** Leader epoch of the batch; -1 if unknown. */
  readonly leaderEpoch: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: Iterable<RecordHeader>;
}

/** The value of a header as text; empty for null. */
export function headerText({ value }: RecordHeader): string {
  return value === null ? "" : value.toString("utf8");
}
