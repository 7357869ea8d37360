import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { clientError } from "../../errors/errors.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { Position } from "../consumer-options.ts";
import { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { AnyRecord } from "../../reading/topic-decoder.ts";

const NO_EPOCH = -1;

/** The arguments of `commit`. */
export type Done = AnyRecord | readonly (AnyRecord | Position | OffsetToCommit)[];

/**
 * The offsets for the arguments of `commit`: after records, and positions as they are. The highest one of a partition
 * counts, among those that `select` returns. Throws `INVALID_ARGUMENT` for other values.
 */
export function offsetsToCommit(
  done: Done,
  select = (offsets: OffsetToCommit[]): OffsetToCommit[] => offsets,
): OffsetToCommit[] {
  const given = (Array.isArray(done) ? done : [done]).map((one: unknown): OffsetToCommit => {
    if (one instanceof ConsumerRecord) return offsetAfter(one);
    if (Array.isArray(done) && isPosition(one)) return { leaderEpoch: NO_EPOCH, ...one };
    throw neither();
  });
  const ofEachLog = highestBy(
    given,
    (offset) => `${nameOfPartition(offset)} ${offset.topicId ?? ""} ${offset.leaderEpoch}`,
  );
  return highestBy(select(ofEachLog), nameOfPartition);
}

function offsetAfter({
  topic,
  partition,
  offset,
  leaderEpoch,
  topicId,
}: AnyRecord): OffsetToCommit {
  const after = { topic, partition, offset: offset + 1, leaderEpoch };
  return topicId === undefined ? after : { ...after, topicId };
}

function highestBy(
  offsets: readonly OffsetToCommit[],
  keyOf: (offset: OffsetToCommit) => string,
): OffsetToCommit[] {
  return [...Map.groupBy(offsets, keyOf).values()].map((those) =>
    those.reduce((highest, one) => (one.offset > highest.offset ? one : highest)),
  );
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
