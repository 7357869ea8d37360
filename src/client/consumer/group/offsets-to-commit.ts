import { topicPartitionName } from "../../../core/topic-partition.ts";
import { clientError } from "../../errors.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { Position } from "../consumer-options.ts";
import { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { AnyRecord } from "../../reading/topic-decoder.ts";

const NO_EPOCH = -1;

/** The arguments of `commit`. */
export type Done = AnyRecord | readonly (AnyRecord | Position | OffsetToCommit)[];

/**
 * The offsets for the arguments of `commit`: after records, and positions as they are. The highest one of a partition
 * counts. Throws `INVALID_ARGUMENT` for other values.
 */
export function offsetsToCommit(done: Done): OffsetToCommit[] {
  const offsets = new Map<string, OffsetToCommit>();
  for (const one of Array.isArray(done) ? done : [done]) {
    const isRecord = one instanceof ConsumerRecord;
    if (!isRecord && !(Array.isArray(done) && isPosition(one))) throw neither();
    const { topic, partition } = one;
    const name = topicPartitionName(topic, partition);
    const offset = isRecord
      ? { topic, partition, offset: one.offset + 1, leaderEpoch: NO_EPOCH }
      : { leaderEpoch: NO_EPOCH, ...one };
    const known = offsets.get(name);
    if (known === undefined || known.offset < offset.offset) offsets.set(name, offset);
  }
  return [...offsets.values()];
}

function isPosition(value: unknown): value is Position {
  if (typeof value !== "object" || value === null) return false;
  if (!("topic" in value && "partition" in value && "offset" in value)) return false;
  const { topic, partition, offset } = value;
  return typeof topic === "string" && Number.isInteger(partition) && Number.isInteger(offset);
}

function neither(): Error {
  return clientError("INVALID_ARGUMENT", "commit takes records, or positions in an array", {
    remedy:
      "Pass a processed record, or [{ topic, partition, offset }] with the next offset to read.",
  });
}
