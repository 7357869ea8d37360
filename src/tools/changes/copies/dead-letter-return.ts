import {
  readDeadLetter,
  type DeadLetter,
} from "../../../libraries/client/failures/letter-formats.ts";
import { headersToWrite } from "../../../libraries/client/topics/headers.ts";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";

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
  const letter = readDeadLetter({ ...record, headers: headersToWrite(record.headers) });
  if (letter?.step === undefined || letter.topic !== topic) return record;
  const { partition } = letter;
  return partition !== undefined && partition < partitions ? { ...record, partition } : record;
}

/**
 * Whether an entry is a request or a marker about a record of the target. A replay skips these entries: a request
 * would repeat its letter, and a marker has no content.
 */
export function isActionFor(letter: DeadLetter | undefined, target: string | undefined): boolean {
  return letter !== undefined && letter.kind !== "letter" && letter.topic === target;
}
