import { createTopicLike } from "../../admin/create-topic-like.ts";
import type { LogPosition } from "../../../libraries/client/admin/log-positions.ts";
import { KafkaError } from "../../../libraries/client/errors.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { WRITE_LARGE_RECORDS } from "../../../libraries/client/options/topic-limits.ts";
import { readDeadLetter } from "../../../libraries/client/failures/letter-formats.ts";
import {
  isActionFor,
  returnDeadLetter,
  type ReplayTarget,
} from "../../changes/copies/dead-letter-return.ts";
import { copyOfRecord, type SourceRecord } from "../../changes/copies/record-copy.ts";
import { TopicWriter } from "../../changes/copies/topic-writer.ts";
import {
  awaitTransactions,
  earlyRecordNotes,
  rangeNotes,
  type RangeRequest,
  type SelectedRanges,
} from "../../selection/partition-ranges.ts";
import { RecordFilter } from "../../selection/record-filter.ts";
import { selectionRefusal } from "../../selection/refusal.ts";
import { scanRanges } from "../../selection/selection-scan.ts";
import type { Selection } from "../../selection/selection.ts";
import { BadRequest, fields, listOf, text, wholeIn } from "../shared/checks.ts";
import { conditionsIn, NOT_APPLIED } from "../shared/conditions.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { readConditions } from "./selection-query.ts";
import { afterChanges } from "../audit/change-outcome.ts";
import type { ReplayProgress, ReplayRequest } from "../shared/message-api.ts";
import { CopyRetention } from "../../../libraries/client/producer/copying/copy-retention.ts";
import { warned } from "../shared/warned.ts";
import { copyReaderWarnings } from "../../changes/risks/copy-readers.ts";
import { rangesOf } from "./topic-bounds.ts";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";

const CALL_MAX_MS = 15_000;
const PROGRESS_EVERY_MS = 250;
/** The page asks for a dry run after each change of its form, so it counts the records of short ranges only. */
const COUNTED_OFFSETS_MAX = 20_000;
const OFFSET_MAX = Number.MAX_SAFE_INTEGER;
const PARTITION_MAX = 2 ** 31 - 1;

/**
 * Copies a range of records to the end of another topic: key, value, headers and timestamp stay as they are, and so
 * does the partition if the target has one with this number. A target that does not exist is created like the source.
 */
export async function replay(
  { kafka, reader }: ConsoleState,
  topic: string,
  request: ReplayRequest,
  onProgress: (progress: ReplayProgress) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = kafka.cluster.platform;
  const { target, perSecond } = request;
  const range = selectionOf(topic, request);
  const filter = new RecordFilter(range, reader.decoder());
  const selected = await rangesOf(kafka, range, true);
  await awaitTransactions(kafka.cluster, selected, signal);
  const total = countOffsets(selected);
  const partitions = await prepareTarget(kafka, topic, target);
  const copyOf = copierTo({ topic: target, partitions });
  const retention = await CopyRetention.of(kafka.cluster, { source: topic, target });
  // A scan advances its ranges, and a filter counts its records.
  const ranges = selected.ranges.map((one) => ({ ...one }));
  const ahead = { ...selected, ranges, filter: new RecordFilter(range, reader.decoder()), signal };
  await preview(retention, scanRanges(kafka.cluster, topic, ahead), copyOf);
  const writer = new TopicWriter({
    producer: kafka.producer({ ...WRITE_LARGE_RECORDS, checkRetention: false }),
    topic: target,
    clock,
    perSecond,
    signal,
  });
  const batches = scanRanges(
    kafka.cluster,
    topic,
    { ...selected, filter, signal },
    { onOutOfRange: "fail" },
  );
  let progressMs = clock.monotonicMs();
  try {
    for await (const batch of batches) {
      for (const record of batch) {
        const copy = copyOf(record);
        if (copy === undefined) continue;
        if (!(await writer.write(copy))) return;
        const nowMs = clock.monotonicMs();
        if (nowMs - progressMs < PROGRESS_EVERY_MS) continue;
        progressMs = nowMs;
        await onProgress({
          copied: writer.sent,
          total: Math.max(total, writer.sent),
          isEstimate: true,
          done: false,
        });
      }
    }
  } catch (thrown) {
    if (!signal.aborted) throw afterChanges(writer.sent, thrown);
  } finally {
    await writer.close();
  }
  if (writer.error !== undefined) throw afterChanges(writer.written, writer.error);
  if (signal.aborted) return;
  const warnings = warned([...notesOf(range, selected), ...filter.notes(), ...retention.warnings]);
  await onProgress({ copied: writer.written, total: writer.written, done: true, ...warnings });
}

/** Returns `undefined` for a record that is not copied. */
type Copier = (record: SourceRecord) => RawRecord | undefined;

function copierTo(target: ReplayTarget): Copier {
  return (record) => {
    if (isActionFor(readDeadLetter(record), target.topic)) return undefined;
    const keepPartition = record.partition < target.partitions;
    return returnDeadLetter(copyOfRecord(record, { keepPartition }), target);
  };
}

/** Reads the records until it is clear that the target keeps them. */
async function preview(
  retention: CopyRetention,
  batches: AsyncIterable<readonly SourceRecord[]>,
  copyOf: Copier,
): Promise<void> {
  if (!retention.needsPreview) return;
  for await (const batch of batches) {
    for (const copy of batch.flatMap((record) => copyOf(record) ?? [])) retention.preview(copy);
    if (!retention.needsPreview) break;
  }
  retention.endPreview();
}

/** The dry run of {@link replay}: counts the records in the range, and names the groups that get the copies. */
export async function planReplay(
  { kafka, reader }: ConsoleState,
  topic: string,
  request: ReplayRequest,
): Promise<Pick<ReplayProgress, "total" | "isEstimate" | "warnings">> {
  const range = selectionOf(topic, request);
  const filter = new RecordFilter(range, reader.decoder());
  const selected = await rangesOf(kafka, range, true);
  const readers = await copyReaderWarnings(kafka.cluster, {
    source: topic,
    target: request.target,
  });
  const offsets = selected.ranges.reduce((sum, { next, until }) => sum + until - next, 0);
  const count =
    offsets > COUNTED_OFFSETS_MAX
      ? { total: countOffsets(selected), isEstimate: true }
      : { total: await countCopies(kafka, topic, request.target, { ...selected, filter }) };
  return { ...count, ...warned([...notesOf(range, selected), ...filter.notes(), ...readers]) };
}

async function countCopies(
  { cluster }: Kafka,
  topic: string,
  target: string,
  selected: SelectedRanges & { readonly filter: RecordFilter },
): Promise<number> {
  let count = 0;
  for await (const records of scanRanges(cluster, topic, selected))
    count += records.filter((record) => !isActionFor(readDeadLetter(record), target)).length;
  return count;
}

function notesOf(range: RangeRequest, selected: SelectedRanges): string[] {
  return [...rangeNotes(range, selected), ...earlyRecordNotes(selected)];
}

/** Markers, aborted records and gaps count too. */
function countOffsets({ ranges }: SelectedRanges): number {
  return ranges.reduce(
    (sum, { from, to, until }) => sum + Math.max(0, Math.min(to, until) - from),
    0,
  );
}

function selectionOf(topic: string, request: ReplayRequest): Selection {
  const { target, partition, from, to } = request;
  if (target === topic) {
    throw new BadRequest(
      "A topic cannot be replayed into itself, because the replay would never end.",
      "Choose another target topic.",
    );
  }
  const given = listOf(fields({ name: text, value: text }))(
    request.conditions ?? [],
    '"conditions"',
  );
  const conditions = given.map((one) => {
    const [condition] = conditionsIn([[one.name, one.value]]);
    const reason = condition ? NOT_APPLIED.replay[condition.name] : "Check its name and its value.";
    if (condition !== undefined && reason === undefined) return condition;
    throw selectionRefusal(`a replay cannot apply the condition "${one.name}"`, reason ?? "", one);
  });
  if (partition !== undefined)
    conditions.push({
      name: "partition",
      value: String(wholeIn(partition, 0, PARTITION_MAX, "The partition")),
    });
  return {
    ...readConditions(conditions),
    topics: [topic],
    from: positionOf(from),
    until: positionOf(to),
  };
}

/** Throws {@link BadRequest} if the value is not a position. */
function positionOf(place: ReplayRequest["from"] | ReplayRequest["to"]): LogPosition {
  if (place === "earliest") return { kind: "earliest" };
  if (place === "end") return { kind: "latest" };
  if (typeof place === "object" && place !== null) {
    if ("offset" in place) {
      return { kind: "offset", offset: wholeIn(place.offset, 0, OFFSET_MAX, "The offset") };
    }
    if ("timeMs" in place) {
      return { kind: "time", timestampMs: wholeIn(place.timeMs, 0, OFFSET_MAX, "The time") };
    }
  }
  throw new BadRequest(
    '"from" must be {"offset": …}, {"timeMs": …} or "earliest"; "to" must be {"offset": …}, {"timeMs": …} or "end".',
  );
}

/** Creates the target if it does not exist; resolves with the number of its partitions. */
async function prepareTarget({ cluster }: Kafka, source: string, target: string): Promise<number> {
  const bounds = { timeoutMs: CALL_MAX_MS };
  try {
    return (await cluster.topic(target, bounds)).partitions.length;
  } catch (thrown) {
    const isMissing = thrown instanceof KafkaError && thrown.code === "UNKNOWN_TOPIC_OR_PARTITION";
    if (!isMissing) throw thrown;
  }
  await createTopicLike(cluster, { source, target }, bounds);
  return (await cluster.topic(target, bounds)).partitions.length;
}
