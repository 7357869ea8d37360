import type { LogPosition } from "../client/admin/log-positions.ts";
import { PartitionIndex } from "../client/admin/requests/partition-index.ts";
import { startsOf } from "../client/consumer/read-ranges.ts";
import type { Kafka } from "../client/kafka.ts";
import type { TypeOf } from "../client/options/kind.ts";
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
} from "../client/options/kinds.ts";
import { checkArgument, declareOptions, oneField } from "../client/options/options.ts";
import type { ConsumerRecord } from "../client/reading/consumer-record.ts";
import type { Headers } from "../client/topics/headers.ts";
import { registryOptions, serdeForClient } from "../client/topics/schema-codecs.ts";
import { parseComparisons } from "./comparison.ts";
import { valueText } from "./field.ts";
import { resolveRanges } from "./partition-ranges.ts";
import { RecordDecoder, type Part } from "./record-decoder.ts";
import { RecordFilter } from "./record-filter.ts";
import { SelectionScan } from "./selection-scan.ts";
import type { SelectableRecord, Selection } from "./selection.ts";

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
  /** The key as text. With a schema, that is its JSON, or the string that it encodes. */
  readonly key: string | null;
  /** The value as text, like the key. Null is a tombstone. */
  readonly value: string | null;
  readonly headers: Headers;
}

/**
 * Finds records as the console and `moldau consume` do. If the answer lacks records, as those of an unavailable
 * partition, the client logs a warning.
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
    withUncommitted: isolation === "read_uncommitted",
    from: logPositionOf(from),
    until: logPositionOf(until === "never" ? "latest" : until),
  };
  if (until === "never") {
    const filter = new RecordFilter(conditions, decoder);
    const warned = new Set<string>();
    for await (const records of awaitRecords(kafka, selection, from, signal)) {
      for (const record of records)
        if (await filter.matches(record)) yield await selected(record, decoder);
      for (const note of filter.notes({ isCounted: false })) {
        if (!warned.has(note)) cluster.logger.warn(note);
        warned.add(note);
      }
    }
    return;
  }
  const scan = new SelectionScan(cluster, selection, { decoder, signal });
  for await (const records of scan.batches())
    for (const record of records) yield await selected(record, decoder);
  if (signal?.aborted !== true) for (const note of scan.notes()) cluster.logger.warn(note);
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
    ? await resolveRanges(kafka.cluster, selection, { mustBeComplete: true })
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

async function selected(record: ConsumerRecord, decoder: RecordDecoder): Promise<SelectedRecord> {
  const { topic, partition, offset, timestamp, headers } = record;
  await decoder.load(record, ["key", "value"]);
  const [key, value] = [textOf(record, "key", decoder), textOf(record, "value", decoder)];
  return { topic, partition, offset, timestamp, key, value, headers };
}

function textOf(record: SelectableRecord, part: Part, decoder: RecordDecoder): string | null {
  const decoded = decoder.decoded(record, part);
  return decoded === undefined ? (record[part]?.toString("utf8") ?? null) : valueText(decoded);
}

function logPositionOf(place: NonNullable<SelectOptions["from"]>): LogPosition {
  if (typeof place === "string") return { kind: place };
  if ("time" in place) return { kind: "time", timestampMs: Number(place.time) };
  if ("last" in place) return { kind: "last", count: place.last };
  return { kind: "offset", offset: place.offset };
}
