/** Reads the topics of a capture, and refuses those that somebody else has written. */
import { partitionOfKey } from "../../client/producer/batches/partitioner.ts";
import { READ_LARGE_BATCHES } from "../../client/options/topic-limits.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { topic } from "../../client/topics/topic.ts";
import { commandFor } from "../../../common/core/shell-word.ts";
import type { Attempt } from "./attempt.ts";
import { CaptureError } from "./capture-error.ts";
import type { DescribedTable } from "./fingerprints.ts";

const STALLED_MS = 30_000;

interface OwnRecord {
  readonly key: string;
  readonly value: string | null;
}

/** Yields the committed records in batches. It waits for the markers of the last commit. */
export async function* readTopic(
  { kafka, clock, settings, signal, end }: Attempt,
  { declared: { name }, partitions }: DescribedTable,
): AsyncGenerator<readonly OwnRecord[]> {
  const refusal = (fault: string): CaptureError =>
    new CaptureError(`the topic ${name} has ${fault}`, {
      remedy: `Give the table another topic with the option topic. If nobody needs the records, run:\n${commandFor("topic delete", name, [])}`,
    });
  const own = ({ key, value, headers, partition }: RawRecord): OwnRecord => {
    if (key === null || headers.text("capture") !== settings.name)
      throw refusal("records that this capture has not written");
    if (partitionOfKey(key, partitions) !== partition)
      throw refusal("keys in the wrong partition, because it has got more partitions");
    return { key: key.toString(), value: value?.toString() ?? null };
  };
  const options = { ...READ_LARGE_BATCHES, from: "earliest", until: "end", signal } as const;
  const consumer = kafka.consume(topic(name, { tombstones: true }), options);
  // After a restore of the cluster, the end that the consumer waits for may no longer exist.
  const stalled = (): void => end(new Error(`the topic ${name} cannot be read to its end`));
  let timer = clock.setTimer(STALLED_MS, stalled);
  try {
    for await (const records of consumer.batches()) {
      timer.cancel();
      yield records.map(own);
      timer = clock.setTimer(STALLED_MS, stalled);
    }
  } finally {
    timer.cancel();
    await consumer.close();
  }
  signal.throwIfAborted();
}

type RawRecord = ConsumerRecord<Buffer | null, Buffer | null>;

export async function isEmpty(attempt: Attempt, table: DescribedTable): Promise<boolean> {
  for await (const records of readTopic(attempt, table)) if (records.length > 0) return false;
  return true;
}
