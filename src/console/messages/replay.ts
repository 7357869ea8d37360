import { createTopicLike } from "../../client/admin/create-topic-like.ts";
import { resolvePositions, type LogPosition } from "../../client/admin/log-positions.ts";
import { KafkaError } from "../../client/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import { WRITE_LARGE_RECORDS } from "../../client/options/topic-limits.ts";
import { readDeadLetter } from "../../client/failures/letter-formats.ts";
import { isActionFor, returnDeadLetter } from "../../client/producer/copying/dead-letter-return.ts";
import { copyOfRecord } from "../../client/producer/copying/record-copy.ts";
import { TopicWriter } from "../../client/producer/copying/topic-writer.ts";
import { BadRequest, wholeIn } from "../shared/checks.ts";
import { afterChanges } from "../audit/change-outcome.ts";
import type { ReplayProgress, ReplayRequest } from "../shared/message-api.ts";
import { ExpiringRecords } from "../../changes/risks/copy-risks.ts";
import { warned } from "../shared/warned.ts";
import { copyReaderWarnings } from "../../changes/risks/copy-readers.ts";

const CALL_MAX_MS = 15_000;
const PROGRESS_EVERY_MS = 250;
const BATCH_MAX = 500;
const BATCH_BYTES_MAX = 1024 * 1024;
const OFFSET_MAX = Number.MAX_SAFE_INTEGER;
const PARTITION_MAX = 2 ** 31 - 1;

/** Offsets of one partition, the last one not included. */
interface OffsetRange {
  readonly from: number;
  readonly to: number;
}

/**
 * Copies a range of records to the end of another topic: key, value, headers and timestamp stay as they are, and so
 * does the partition if the target has one with this number. A target that does not exist is created like the source.
 */
export async function replay(
  kafka: Kafka,
  topic: string,
  request: ReplayRequest,
  onProgress: (progress: ReplayProgress) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = kafka.cluster.platform;
  const { target, perSecond } = request;
  const ranges = await rangesOf(kafka, topic, request);
  const total = countOffsets(ranges);
  const partitions = await prepareTarget(kafka, topic, target);
  if (total === 0) return onProgress({ copied: 0, total: 0, done: true });
  const expiring = await ExpiringRecords.of(kafka.cluster, target);
  const writer = new TopicWriter({
    producer: kafka.producer(WRITE_LARGE_RECORDS),
    topic: target,
    clock,
    perSecond,
    signal,
  });
  const consumer = kafka.consume(topic, {
    partitions: [...ranges.keys()],
    from: {
      offsets: [...ranges].map(([partition, { from }]) => ({ topic, partition, offset: from })),
    },
    until: "end",
    signal,
  });
  const open = new Set(ranges.keys());
  let progressMs = clock.monotonicMs();
  try {
    for await (const batch of consumer.batches({ max: BATCH_MAX, maxBytes: BATCH_BYTES_MAX })) {
      for (const record of batch) {
        const end = ranges.get(record.partition)?.to ?? 0;
        if (record.offset + 1 >= end) open.delete(record.partition);
        if (record.offset >= end || isActionFor(readDeadLetter(record), target)) continue;
        const keepPartition = record.partition < partitions;
        const copy = copyOfRecord(record, { keepPartition });
        if (!(await writer.write(returnDeadLetter(copy, { topic: target, partitions })))) return;
        expiring.add(copy);
        const nowMs = clock.monotonicMs();
        if (nowMs - progressMs < PROGRESS_EVERY_MS) continue;
        progressMs = nowMs;
        await onProgress({ copied: writer.sent, total, done: false });
      }
      if (open.size === 0) break;
    }
  } catch (thrown) {
    throw afterChanges(writer.sent, thrown);
  } finally {
    await Promise.all([consumer.close(), writer.close()]);
  }
  if (writer.error !== undefined) throw afterChanges(writer.written, writer.error);
  if (!signal.aborted)
    await onProgress({ copied: writer.written, total, done: true, ...warned(expiring.warnings()) });
}

/** The dry run of {@link replay}: counts the records in the range, and names the groups that get the copies. */
export async function planReplay(
  kafka: Kafka,
  topic: string,
  request: ReplayRequest,
): Promise<Pick<ReplayProgress, "total" | "warnings">> {
  const total = countOffsets(await rangesOf(kafka, topic, request));
  return {
    total,
    ...warned(await copyReaderWarnings(kafka.cluster, { source: topic, target: request.target })),
  };
}

function countOffsets(ranges: ReadonlyMap<number, OffsetRange>): number {
  return [...ranges.values()].reduce((sum, { from, to }) => sum + to - from, 0);
}

/** The offsets to copy, by partition; partitions without a record in the range are left out. */
async function rangesOf(
  kafka: Kafka,
  topic: string,
  { target, partition, from, to }: ReplayRequest,
): Promise<Map<number, OffsetRange>> {
  if (target === topic) {
    throw new BadRequest(
      "A topic cannot be replayed into itself, because the replay would never end.",
      "Choose another target topic.",
    );
  }
  const wanted =
    partition === undefined ? undefined : wholeIn(partition, 0, PARTITION_MAX, "The partition");
  const [begin, end] = [positionOf(from), positionOf(to)];
  const bounds = { timeoutMs: CALL_MAX_MS };
  const { partitions } = await kafka.admin.describeTopic(topic, bounds);
  const chosen = partitions.filter(
    (one) => one.leader !== null && (wanted === undefined || one.partition === wanted),
  );
  const offsetsAt = (at: LogPosition) =>
    resolvePositions(
      kafka.cluster,
      chosen.map((one) => ({ topic, partition: one.partition, at })),
      bounds,
    );
  const [begins, ends] = await Promise.all([offsetsAt(begin), offsetsAt(end)]);
  const ranges = new Map<number, OffsetRange>();
  for (const [index, { partition: number, offset }] of begins.entries()) {
    const last = ends[index]?.offset ?? 0;
    if (offset < last) ranges.set(number, { from: offset, to: last });
  }
  return ranges;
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
