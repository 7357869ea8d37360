import type { Kafka } from "../../client/kafka.ts";
import { BadRequest, wholeIn } from "../http/request.ts";
import type { RecordsDeleted, RecordsToDelete } from "../shared/topic-api.ts";
import type { MessageReader } from "./message-reader.ts";
import { throwFirstError } from "../audit/change-outcome.ts";

const CALL_MAX_MS = 15_000;
const PARTITION_MAX = 1_000_000;

/** Deletes records of a topic, and counts them. A dry run only counts them. */
export async function deleteRecords(
  { admin }: Kafka,
  reader: MessageReader,
  topic: string,
  { partition, before }: RecordsToDelete,
  dryRun: boolean,
): Promise<RecordsDeleted> {
  if (before !== undefined && partition === undefined) {
    throw new BadRequest("An offset belongs to one partition.", "Name the partition as well.");
  }
  if (partition !== undefined) wholeIn(partition, 0, PARTITION_MAX, "The partition");
  if (before !== undefined) wholeIn(before, 0, Number.MAX_SAFE_INTEGER, "The first offset to keep");
  const bounds = await reader.bounds(topic, partition);
  if (bounds.size === 0) throw new BadRequest(`${topic} has no partition ${partition}.`);
  if (dryRun) {
    const counts = [...bounds.values()].map(({ start, end }) => {
      if (before === undefined || before <= end) return Math.max(0, (before ?? end) - start);
      throw new BadRequest(
        `The partition ends at offset ${end}.`,
        undefined,
        "OFFSET_OUT_OF_RANGE",
      );
    });
    return { deleted: counts.reduce((sum, count) => sum + count, 0) };
  }
  const outcomes = await admin.deleteRecords(
    [...bounds.keys()].map((index) => ({ topic, partition: index, before: before ?? "end" })),
    { timeoutMs: CALL_MAX_MS },
  );
  throwFirstError(outcomes);
  let deleted = 0;
  for (const { partition: index, value } of outcomes) {
    const start = bounds.get(index)?.start ?? 0;
    deleted += Math.max(0, (value?.lowWatermark ?? start) - start);
  }
  return { deleted };
}
