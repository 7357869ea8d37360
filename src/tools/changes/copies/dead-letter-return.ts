import { identifyCause } from "../../../libraries/client/failures/cause-id.ts";
import {
  readDeadLetter,
  type LetterRecord,
} from "../../../libraries/client/failures/letter-formats.ts";
import { headersToWrite } from "../../../libraries/client/topics/headers.ts";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";

interface ReplayTarget {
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
 * With a cause, a replay takes only its letters that have their record. Without one it skips only the requests and markers
 * about the target's records: a request would repeat its letter, and a marker has no content.
 */
export function isReplayed(
  record: LetterRecord,
  { cause, target }: Readonly<Record<"cause" | "target", string | undefined>>,
): boolean {
  const letter = readDeadLetter(record);
  if (cause === undefined)
    return letter === undefined || letter.kind === "letter" || letter.topic !== target;
  return letter?.kind === "letter" && !letter.isShortened && identifyCause(letter).id === cause;
}
