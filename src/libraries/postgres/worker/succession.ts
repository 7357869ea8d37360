/** A renamed group takes over the ids and the offsets of its predecessor. */
import type { GroupOffset } from "../../client/calls/group-offsets.ts";
import { valuesOf } from "../../client/calls/outcome.ts";
import type { CallOptions } from "../../client/cluster/cluster.ts";
import { isKafkaError } from "../../client/errors/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import { hasWorker } from "../../client/worker/running-workers.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { OutboxError } from "../outbox-error.ts";
import type { GroupRows } from "./group-rows.ts";
import { copyingOffsets, splitRemedy, type Former } from "./start-step.ts";

export interface Succession {
  readonly group: string;
  readonly topic: string;
  readonly former: string;
}

/** The partitions of a topic, and a group's offsets in them. */
export type Positions = Readonly<{ bounds: readonly Bounds[]; own: readonly GroupOffset[] }>;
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

/**
 * The first of a group's relatives that has members for the topic. **Groups that share ids do not run side by side**, because they would
 * divide the records, or both process them if their kinds of id differ.
 */
export async function findRival(
  { admin, cluster }: Kafka,
  { group, topic }: Omit<Succession, "former">,
  relatives: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  if (relatives.length === 0) return undefined;
  const local = relatives.find((other) => hasWorker(cluster, other, topic));
  if (local !== undefined) {
    const message = `this client has workers of the groups ${group} and ${local}, which share their ids of the topic ${topic}`;
    throw new OutboxError("NAME_CONFLICT", message, { remedy: splitRemedy(group, local) });
  }
  const outcomes = await admin.describeGroups(relatives, { signal });
  const described = valuesOf(
    outcomes.filter(
      ({ error }) =>
        error?.code !== "GROUP_ID_NOT_FOUND" && error?.code !== "GROUP_AUTHORIZATION_FAILED",
    ),
  );
  // During a rebalance, the assignments do not show what the members read.
  return described.find(
    (one) =>
      one.members.length > 0 &&
      (one.state !== "Stable" ||
        (one.type !== "Streams" &&
          one.members.some(({ assignment }) => assignment.some((at) => at.topic === topic)))),
  )?.group;
}

/** The groups with offsets in a topic, of those that the user may describe. */
export async function readersOf(kafka: Kafka, topic: string, call: CallOptions): Promise<string[]> {
  const groups = (await kafka.admin.listGroups(call)).map(({ group }) => group);
  const outcomes = await kafka.admin.groupOffsetsOf(groups, call);
  return groups.filter((_, at) => outcomes[at]?.value?.some((one) => one.topic === topic));
}

/** Describes the first of the relatives, with the offsets of all, the highest first. After a rollback, any of them can have those. */
export async function lookUpFormer(
  { admin }: Kafka,
  rows: GroupRows,
  { topic, relatives }: { readonly topic: string; readonly relatives: readonly string[] },
  signal: AbortSignal,
): Promise<Former & { readonly offsets: readonly GroupOffset[] }> {
  const group = relatives[0]!;
  const outcomes = await admin.groupOffsetsOf(relatives, { signal });
  const isDenied = outcomes[0]?.error?.code === "GROUP_AUTHORIZATION_FAILED";
  const readable = outcomes.filter(({ error }) => error?.code !== "GROUP_AUTHORIZATION_FAILED");
  const all = isDenied ? [] : valuesOf(readable).flat();
  const offsets = all.filter((one) => one.topic === topic).toSorted((a, b) => b.offset - a.offset);
  const isKnown = isDenied || all.length > 0 || rows.names.includes(group);
  return { group, isKnown, isDenied, hasOffsets: offsets.length > 0, offsets };
}

/**
 * Moves a group forward to its relatives' offsets, or to the start of a partition in which no group has one. Resolves with these offsets,
 * which are not stored if the group has members. An instance that starts at the same time may commit older offsets, but the shared ids cover the records between them.
 */
export async function copyOffsets(
  { admin }: Kafka,
  group: string,
  { bounds, own, offsets }: Positions & { readonly offsets: readonly GroupOffset[] },
  signal: AbortSignal,
): Promise<(TopicPartition & { readonly offset: number })[]> {
  const starts = bounds.flatMap(({ topic, partition, first }) => {
    const { offset = -1, leaderEpoch = null } =
      offsets.find((one) => one.partition === partition) ?? {};
    if (own.some((one) => one.partition === partition && one.offset >= offset)) return [];
    return offset < first
      ? { topic, partition, offset: first }
      : { topic, partition, offset, leaderEpoch };
  });
  try {
    if (starts.length > 0) valuesOf(await admin.alterGroupOffsets(group, starts, { signal }));
  } catch (thrown) {
    if (!isKafkaError(thrown) || thrown.code !== "UNKNOWN_MEMBER_ID") throw thrown;
  }
  return starts;
}
