/** Reads the topics of a capture, and refuses those that a repair cannot correct. */
import { partitionOfKey } from "../../client/producer/batches/partitioner.ts";
import { READ_LARGE_BATCHES } from "../../client/options/topic-limits.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { topic } from "../../client/topics/topic.ts";
import { commandFor } from "../../../common/core/shell-word.ts";
import type { Attempt } from "./attempt.ts";
import { CaptureError } from "./capture-error.ts";
import type { DescribedTable } from "./fingerprints.ts";

const STALLED_MS = 30_000;

/** Stands for the value of a record that the capture has not written. It equals no row. */
const FOREIGN = "";

interface OwnRecord {
  readonly key: string;
  readonly value: string | null;
  readonly isOwn: boolean;
}

function refusal(name: string, fault: string): CaptureError {
  return new CaptureError(`the topic ${name} has ${fault}`, {
    remedy: `Give the table another topic with the option topic. If the records are not needed, run:\n${commandFor("topic delete", name, [])}`,
  });
}

/** Yields the committed records in batches. It waits for the markers of the last commit. */
export async function* readTopic(
  { kafka, clock, settings, signal, end }: Attempt,
  { declared: { name }, partitions }: DescribedTable,
  from: "earliest" | { readonly time: number } = "earliest",
): AsyncGenerator<readonly OwnRecord[]> {
  const own = ({ key, value, headers, partition }: RawRecord): OwnRecord => {
    const writer = headers.text("capture");
    if (writer !== undefined && writer !== settings.name)
      throw refusal(name, `records of the capture ${writer}`);
    if (key === null || partitionOfKey(key, partitions) !== partition)
      throw refusal(
        name,
        "keys in the wrong partition, from another producer or from before it got more partitions",
      );
    const isOwn = writer !== undefined;
    return { key: key.toString(), value: value && (isOwn ? value.toString() : FOREIGN), isOwn };
  };
  const options = { ...READ_LARGE_BATCHES, from, until: "end", signal } as const;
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

/** Refuses a topic that has another purpose, because a repair would delete its rows. */
export async function isEmpty(attempt: Attempt, table: DescribedTable): Promise<boolean> {
  for await (const records of readTopic(attempt, table)) {
    if (records.some(({ isOwn }) => isOwn)) return false;
    throw refusal(table.declared.name, "records that no capture has written");
  }
  return true;
}

export async function hasForeignRecordsSince(
  attempt: Attempt,
  table: DescribedTable,
  time: number,
): Promise<boolean> {
  for await (const records of readTopic(attempt, table, { time }))
    if (records.some(({ isOwn }) => !isOwn)) return true;
  return false;
}
