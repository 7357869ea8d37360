import { isUtf8 } from "node:buffer";
import type { LogPosition } from "../../common/core/topic-partition.ts";
import { PartitionIndex } from "../../libraries/client/calls/requests/partition-index.ts";
import { startsOf } from "../../libraries/client/consumer/read-ranges.ts";
import type { Kafka } from "../../libraries/client/kafka.ts";
import type { TypeOf } from "../../libraries/client/options/kind.ts";
import {
  abortSignal,
  anyOf,
  count,
  date,
  duration,
  listOf,
  offset,
  oneOf,
  text,
  whole,
} from "../../libraries/client/options/kinds.ts";
import { checkArgument, declareOptions, oneField } from "../../libraries/client/options/options.ts";
import type { ConsumerRecord } from "../../libraries/client/reading/consumer-record.ts";
import type { Headers } from "../../libraries/client/topics/headers.ts";
import { registryOptions, serdeForClient } from "../../libraries/client/topics/schema-codecs.ts";
import { binaryKeyText } from "./binary-key.ts";
import { parseComparisons } from "./comparison.ts";
import { valueText } from "./field.ts";
import { isTextKey } from "./key-pattern.ts";
import { resolveRanges } from "./partition-ranges.ts";
import { longKeyNote, RecordDecoder, type Part } from "./record-decoder.ts";
import { RecordFilter } from "./record-filter.ts";
import { selectionRefusal } from "./refusal.ts";
import { SelectionScan } from "./selection-scan.ts";
import type { Selection } from "./selection.ts";

const PARTS = ["key", "value"] as const;

const position = anyOf(
  oneOf("earliest", "latest"),
  oneField({ time: anyOf(duration(), date()), offset: offset(), last: count(0) }),
);

export const selectOptions = declareOptions({
  /** Reads only these partitions of each topic. Default: all. */
  partitions: listOf(whole()),
  /** Where to begin in each partition. `time` takes the records with this timestamp or a later one, and `last` counts records. Default `earliest`. */
  from: position.or("earliest"),
  /** Stops before this position. The end is that at the start of the loop. `never` waits for new records. Default `latest`. */
  until: anyOf(oneOf("never"), position).or("latest"),
  /** `read_uncommitted` includes the records of open and aborted transactions. Default `read_committed`. */
  isolation: oneOf("read_committed", "read_uncommitted").or("read_committed"),
  /** `current` reads a topic as a table: only the newest record of each key, and no tombstones. Default `all`. */
  rows: oneOf("all", "current").or("all"),
  /** The key as text. It also finds the same JSON with or without a schema, and a number that Java's serializers have written. */
  key: text(),
  /** A text in the key, the value or a header, ignoring case. */
  text: text(),
  /** Comparisons of fields, such as `value.total > 100 and value.region = "north"`. */
  where: text(),
  /** The schema registry that decodes keys and values: its URL, or an object with the URL and credentials. */
  registry: anyOf(text(), registryOptions),
  /** Ends the loop early. */
  signal: abortSignal(),
});

/** Options of {@link selectRecords}. */
export interface SelectOptions extends TypeOf<typeof selectOptions> {}

/** A record that {@link selectRecords} has found. */
export interface SelectedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /** The key as text. With a schema, that is its JSON, or the string that it encodes. A binary key is a number, a UUID or `0x…`, as the option `key` takes it. */
  readonly key: string | null;
  /** The value as text, or the JSON of its schema. Null is a tombstone. If it is binary, the client logs a warning; use `valueBytes` then. */
  readonly value: string | null;
  readonly headers: Headers;
  /** The bytes of the key. Like `valueBytes`, they are left out of JSON and of a spread, and keep the broker's whole response in memory. */
  readonly keyBytes: Buffer | null;
  /** The bytes of the value. */
  readonly valueBytes: Buffer | null;
}

/**
 * Finds records as the console and `moldau consume` do. It fails if a partition stays unavailable.
 *
 * @throws MoldauError `INVALID_ARGUMENT` if `where` is not understood
 */
export async function* selectRecords(
  kafka: Kafka,
  topics: string | readonly string[],
  options: SelectOptions = {},
): AsyncGenerator<SelectedRecord, void, undefined> {
  checkArgument(anyOf(text(), listOf(text())), topics, "topics");
  const { cluster } = kafka;
  const given = selectOptions.read(options);
  const { from, until, partitions, isolation, key, where = "", registry, signal } = given;
  const decoder = new RecordDecoder(
    registry === undefined ? undefined : serdeForClient(registry, cluster.platform),
  );
  const conditions = {
    key: key === undefined ? undefined : Buffer.from(key),
    text: given.text,
    where: parseComparisons(where),
  };
  const selection = {
    ...conditions,
    topics: typeof topics === "string" ? [topics] : topics,
    partitions,
    rows: given.rows,
    withUncommitted: isolation === "read_uncommitted",
    from: logPositionOf(from),
    until: logPositionOf(until === "never" ? "latest" : until),
  };
  const warned = new Set<string>();
  const warn = (note: string): void => {
    if (!warned.has(note)) cluster.logger.warn(note);
    warned.add(note);
  };
  if (until === "never") {
    if (given.rows === "current")
      throw selectionRefusal(
        "current rows are read only once",
        "To follow a table, use a live view.",
      );
    const filter = new RecordFilter(conditions, decoder);
    for await (const records of awaitRecords(kafka, selection, from, signal)) {
      for (const record of records) {
        if (!(await filter.matches(record))) continue;
        await decoder.load(record, PARTS);
        yield selected(record, decoder, warn);
      }
      for (const note of filter.notes({ isCounted: false })) warn(note);
    }
    return;
  }
  const scan = new SelectionScan(cluster, selection, { decoder, signal, mustBeComplete: true });
  for await (const records of scan.batches())
    for (const record of records) {
      const loading = decoder.load(record, PARTS);
      if (loading !== undefined) await loading;
      yield selected(record, decoder, warn);
    }
  if (signal?.aborted !== true) for (const note of scan.notes()) warn(note);
}

/** Yields the records of a selection and all later ones, until the signal or the end of the client. */
async function* awaitRecords(
  kafka: Kafka,
  selection: Selection,
  from: NonNullable<SelectOptions["from"]>,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly ConsumerRecord[], void, undefined> {
  const { topics, partitions, withUncommitted } = selection;
  // Only the two ends mean the same as they do for a consumer.
  const isOwn = typeof from !== "string";
  const offsetMin = selection.from.kind === "offset" ? selection.from.offset : 0;
  const found = isOwn
    ? await resolveRanges(kafka.cluster, selection, {
        mustBeComplete: true,
        endsAtTransaction: true,
      })
    : undefined;
  const ranges = new PartitionIndex(found?.ranges ?? []);
  const consumer = kafka.consume(topics, {
    from: found === undefined ? from : startsOf(found.ranges),
    isolation: withUncommitted === true ? "read_uncommitted" : "read_committed",
    onOutOfRange: "earliest",
    ...(partitions && { partitions }),
    ...(signal && { signal }),
  });
  try {
    for await (const records of consumer.batches()) {
      yield records.filter((record) => {
        if (record.offset < offsetMin) return false;
        const range = ranges.get(record.topic, record.partition);
        return range === undefined || (found?.accepts?.(record, range) ?? true);
      });
    }
  } finally {
    await consumer.close();
  }
}

type Warn = (note: string) => void;

function selected(record: ConsumerRecord, decoder: RecordDecoder, warn: Warn): SelectedRecord {
  const { topic, partition, offset, timestamp, headers } = record;
  if (decoder.mayBeLong(record)) warn(longKeyNote(topic));
  const key = textOf(record, "key", decoder, warn);
  const value = textOf(record, "value", decoder, warn);
  const found = { topic, partition, offset, timestamp, key, value, headers };
  // The bytes are not enumerable, so that a record that is printed or compared has only its text.
  Object.defineProperty(found, "keyBytes", { value: record.key });
  Object.defineProperty(found, "valueBytes", { value: record.value });
  return found as SelectedRecord;
}

function textOf(
  record: ConsumerRecord,
  part: Part,
  decoder: RecordDecoder,
  warn: Warn,
): string | null {
  const bytes = record[part];
  if (bytes === null) return null;
  const decoded = decoder.decoded(record, part);
  if (decoded !== undefined) return valueText(decoded);
  if (part === "key") {
    if (isTextKey(bytes)) return bytes.toString("utf8");
    if (bytes.length !== 8 && decoder.lacksSchema(record, part)) warn(notTextNote(record, part));
    return binaryKeyText(bytes);
  }
  const text = bytes.toString("utf8");
  if (bytes[0] === 0 || (text.includes("\ufffd") && !isUtf8(bytes)))
    warn(notTextNote(record, part));
  return text;
}

function notTextNote({ topic }: ConsumerRecord, part: Part): string {
  return `Some ${part}s in ${topic} are not text. Read them from ${part}Bytes, or pass the option registry if they have a schema.`;
}

function logPositionOf(place: NonNullable<SelectOptions["from"]>): LogPosition {
  if (typeof place === "string") return { kind: place };
  if ("time" in place) return { kind: "time", timeMs: Number(place.time) };
  if ("last" in place) return { kind: "last", count: place.last };
  return { kind: "offset", offset: place.offset };
}
