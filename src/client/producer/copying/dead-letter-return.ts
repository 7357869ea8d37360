import { DEAD_LETTER_PREFIX } from "../../failures/letter-headers.ts";
import { headersToWrite } from "../../topics/headers.ts";
import type { RawRecord } from "../records/producer-record.ts";

export interface ReplayTarget {
  readonly topic: string;
  readonly partitions: number;
}

/**
 * Sends the dead letter of a stream program to the partition in which its record failed, if the target is that
 * record's topic. The state of its key is there, and our partitioner may differ from that of its producer.
 */
export function returnDeadLetter(
  record: RawRecord,
  { topic, partitions }: ReplayTarget,
): RawRecord {
  const headers = headersToWrite(record.headers);
  const fact = (name: string): string => {
    const header = headers.findLast(({ key }) => String(key) === DEAD_LETTER_PREFIX + name);
    return Buffer.from(header?.value ?? "").toString();
  };
  if (headers.length === 0 || fact("step") === "" || fact("topic") !== topic) return record;
  const text = fact("partition");
  return /^\d+$/.test(text) && Number(text) < partitions
    ? { ...record, partition: Number(text) }
    : record;
}
