import type { Named, TypeOf } from "../options/kind.ts";
import { bytes, callback, count, duration, isObject, offset } from "../options/kinds.ts";
import { checkArgument, declareOptions, invalidArgument } from "../options/options.ts";
import { topicPartition, topicPartitions } from "../options/topic-partition.ts";

const offsetToRead = offset();
const recordWork = callback();

/** Throws `INVALID_ARGUMENT` unless this is a list of partitions, or `undefined` for all. */
export function checkPartitions(partitions: unknown): void {
  if (partitions !== undefined) checkArgument(topicPartitions, partitions, "partitions");
}

/** Throws `INVALID_ARGUMENT` for an invalid partition or offset. */
export function checkPlace(partition: unknown, readOn: unknown): void {
  checkArgument(topicPartition, partition, "partition");
  checkArgument(offsetToRead, readOn, "offset");
}

/** Throws `INVALID_ARGUMENT` unless this is a function. */
export function checkWork(work: unknown): void {
  checkArgument(recordWork, work, "work");
}

/** Makes a check that throws `INVALID_ARGUMENT` if a method of the reader has got an option that only a worker has. */
function refusalOf(reader: string, names: readonly string[], remedy: string) {
  return (options: unknown, method: string): void => {
    const name = names.find((one) => isObject(options) && options[one] !== undefined);
    const message = `${method} has no option ${name}, because ${reader} only reads`;
    if (name !== undefined) throw invalidArgument({ message, remedy });
  };
}

export const refuseWorkerOptions = refusalOf(
  "a consumer",
  ["concurrency", "maxAtWork", "retry", "deadLetter"],
  'Use kafka.worker(topics, { group, retry, deadLetter }, fn) with the same group and deadLetter. For a concurrency that is a number or "key", add order: "key".',
);
export const refuseQueueOptions = refusalOf(
  "a share consumer",
  ["concurrency", "retry"],
  'Use kafka.worker(topics, { group, order: "none", concurrency, retry, deadLetter }, fn) with the same group and deadLetter.',
);

export const consumerCloseOptions = declareOptions({
  /**
   * How long to wait for records that loops are processing; records that take longer are read again. Without it a
   * consumer waits for 5,000 ms, and a worker for 20,000 ms.
   */
  drainMs: duration(),
});

/** How a consumer is closed. */
export interface ConsumerCloseOptions extends TypeOf<typeof consumerCloseOptions>, Named {}

export const batchesOptions = declareOptions({
  /** The maximum number of records in one batch. Default 500. */
  max: count().or(500),
  /** A batch ends with the record that brings it to this many bytes, after decompression. Without it, only `max` counts. */
  maxBytes: bytes(),
  /**
   * How long to wait for more records after the first one of a batch, in milliseconds; 0 takes only the buffered
   * records. Default 0.
   */
  withinMs: duration().or(0),
});

/** The size of batches. */
export interface BatchesOptions extends TypeOf<typeof batchesOptions>, Named {}
