import { assert } from "../../../common/core/assert.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { KafkaError, KafkaErrorCode } from "../errors/errors.ts";

/** A value, or the error that explains why there is none. */
export type Settled<Value> =
  | { readonly value: Value; readonly error: undefined }
  | { readonly value: undefined; readonly error: KafkaError };

/**
 * The result for one of several items. Errors of a single item are here and do not affect the others. Errors of the
 * whole call (no broker answers, the deadline, the signal, an unsupported API) are thrown instead.
 */
export type Outcome<Value = undefined> = Settled<Value> & {
  /** The name of the item: a topic, `topic-partition`, a group, a user. */
  readonly name: string;
};

/** An {@link Outcome} for one partition. */
export type PartitionOutcome<Value = undefined> = Outcome<Value> & TopicPartition;

/** Returns the value, or throws the error. */
export function valueOf<Value>(settled: Settled<Value>): Value {
  if (settled.error !== undefined) throw settled.error;
  return settled.value;
}

/** Returns all values, or throws the first error. */
export function valuesOf<Value>(settled: Iterable<Settled<Value>>): Value[] {
  return Array.from(settled, valueOf);
}

/** Returns the value of a single item, or throws its error. */
export function only<Value>(outcomes: readonly Settled<Value>[]): Value {
  const [one] = outcomes;
  assert(
    one !== undefined && outcomes.length === 1,
    "a call for one item must have exactly one outcome",
  );
  return valueOf(one);
}

/** The outcome of a partition, named `topic-partition`. */
export function partitionOutcome<Value>(
  { topic, partition }: TopicPartition,
  settled: Settled<Value>,
): PartitionOutcome<Value> {
  return { name: topicPartitionName(topic, partition), topic, partition, ...settled };
}

/** Throws the first error whose code is not harmless. */
export function checkOutcomes(
  outcomes: readonly { readonly error?: KafkaError | undefined }[],
  harmless: readonly KafkaErrorCode[] = [],
): void {
  for (const { error } of outcomes)
    if (error !== undefined && !harmless.includes(error.code)) throw error;
}
