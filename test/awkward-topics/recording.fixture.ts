/** What Apache Kafka has stored of the awkward topics, and what kcat has read from it. `npm run task -- kafka-fixtures` makes it. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

export const RECORDING_FILE = join(import.meta.dirname, "recording.json.gz");

export interface RecordedRecord {
  readonly offset: number;
  readonly timestamp: number;
  /** In hex. */
  readonly key: string;
  readonly value: string;
  /** As text: for numbers what kcat has unpacked, and for Avro the JSON of what Python has decoded. */
  readonly keyText: string;
  readonly valueText: string;
  /** As kcat prints them: `name=value,name=value`. */
  readonly headers: string;
  /** Whether kcat also gets the record with `read_committed`. */
  readonly isCommitted: boolean;
}

export interface RecordedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly first: number;
  /** The last stable offset. */
  readonly stable: number;
  readonly end: number;
  /** The bytes of Kafka's segments, in Base64. */
  readonly batches: string;
  readonly records: readonly RecordedRecord[];
}

export interface Recording {
  /** The timestamp from which the writers count their minutes. All markers are older. */
  readonly firstMs: number;
  readonly schemas: readonly { subject: string; id: number; schema: string }[];
  readonly partitions: readonly RecordedPartition[];
}

let recording: Recording | undefined;

export function readRecording(): Recording {
  recording ??= JSON.parse(gunzipSync(readFileSync(RECORDING_FILE)).toString()) as Recording;
  return recording;
}
