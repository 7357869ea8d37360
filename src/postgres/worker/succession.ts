/** A renamed group takes over the ids and the offsets of its predecessor. */
import type { GroupOffset } from "../../client/admin/group-offsets.ts";
import { valuesOf } from "../../client/admin/outcome.ts";
import { isKafkaError } from "../../client/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import { OutboxError } from "../outbox-error.ts";
import type { GroupRows } from "./group-rows.ts";
import { copyingOffsets, type Former } from "./start-step.ts";

export interface Succession {
  readonly group: string;
  readonly topic: string;
  readonly former: string;
}

export type Bounds = TopicPartition & { readonly first: number; readonly end: number };

/**
 * Whether the succession has yet to be stored. A group may also name an earlier predecessor, or return to a former name.
 * **A group has one successor for a topic**, because two would share their ids, and each would get only a part of the records.
 */
export function isToStore(rows: GroupRows, { group, topic, former }: Succession): boolean {
  const chain = rows.chain(group, topic);
  if (chain.includes(former) || rows.chain(former, topic).includes(group)) return false;
  const latest = rows.latest(former, topic);
  if (chain.length > 1) {
    const message = `the group ${group} continues the work of ${chain[1]} in the topic ${topic}, and cannot also continue that of ${former}`;
    throw new OutboxError("NAME_CONFLICT", message, { remedy: "Remove the option idsOf." });
  }
  if (latest === former) return true;
  throw new OutboxError(
    "NAME_CONFLICT",
    `the group ${latest} already continues the work of ${former} in the topic ${topic}`,
    {
      remedy:
        `If ${group} replaces that group, set idsOf: ${JSON.stringify(latest)}. If both are to process each record, remove idsOf from ${group}, ` +
        `and give it the position at which ${former} has stopped: ${copyingOffsets(former, group)}.`,
    },
  );
}

/** Asks the brokers about the predecessors. After a rollback or an interrupted start, an earlier one has the highest offsets. */
export async function lookUpFormer(
  { admin }: Kafka,
  rows: GroupRows,
  { topic, former }: Succession,
  signal: AbortSignal,
): Promise<Former & { readonly offsets: readonly GroupOffset[] }> {
  const outcomes = await admin.groupOffsetsOf(rows.chain(former, topic), { signal });
  const isDenied = outcomes[0]?.error?.code === "GROUP_AUTHORIZATION_FAILED";
  const readable = outcomes.filter(({ error }) => error?.code !== "GROUP_AUTHORIZATION_FAILED");
  const all = isDenied ? [] : valuesOf(readable).flat();
  const offsets = all.filter((one) => one.topic === topic).toSorted((a, b) => b.offset - a.offset);
  const [described] =
    isDenied || rows.knows(former, topic) ? [] : await admin.describeGroups([former], { signal });
  if (described?.error !== undefined && described.error.code !== "GROUP_ID_NOT_FOUND")
    throw described.error;
  const runsWithoutIds = (described?.value?.members.length ?? 0) > 0;
  const isKnown = isDenied || runsWithoutIds || all.length > 0 || rows.names.includes(former);
  return {
    group: former,
    isKnown,
    isDenied,
    hasOffsets: offsets.length > 0,
    runsWithoutIds,
    offsets,
  };
}

/**
 * Commits the predecessor's offsets, or the start of a partition in which it has none. Resolves with false if the group has members.
 * An instance that starts at the same time may commit older offsets, but the shared ids cover the records between them.
 */
export async function copyOffsets(
  { admin }: Kafka,
  group: string,
  {
    missing,
    offsets,
  }: { readonly missing: readonly Bounds[]; readonly offsets: readonly GroupOffset[] },
  signal: AbortSignal,
): Promise<boolean> {
  const starts = missing.map(({ topic, partition, first }) => {
    const { offset = -1, leaderEpoch = null } =
      offsets.find((one) => one.partition === partition) ?? {};
    return offset < first
      ? { topic, partition, offset: first }
      : { topic, partition, offset, leaderEpoch };
  });
  try {
    if (starts.length > 0) valuesOf(await admin.alterGroupOffsets(group, starts, { signal }));
    return true;
  } catch (thrown) {
    if (isKafkaError(thrown) && thrown.code === "UNKNOWN_MEMBER_ID") return false;
    throw thrown;
  }
}
