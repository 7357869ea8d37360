import type { Cluster } from "../../cluster/cluster.ts";
import { kafkaError, type KafkaError, type KafkaErrorCode } from "../../errors.ts";
import { WRITE_LARGE_RECORDS } from "../../options/topic-limits.ts";
import { Producer } from "../../producer/producer.ts";
import { describeTopics } from "../describe-topics.ts";
import { alterGroupOffsets, deleteGroupOffsets, listGroupOffsets } from "../group-offsets.ts";
import { deleteGroups } from "../groups.ts";
import type { PartitionOffset } from "../log-positions.ts";
import { only } from "../outcome.ts";
import { deleteTopics } from "../topics.ts";
import { groupOfProgram } from "./describe-program.ts";
import {
  findProgram,
  LAST_RESET_KEY,
  MANIFEST_FORMAT,
  RESET_KEY,
  type FoundProgram,
} from "./find-programs.ts";
import { manifestTopicOf, statusTopicOf } from "./program-names.ts";
import { LIMITS_KEY, readMessageLimits, readSavedLimits } from "./saved-limits.ts";

const ALREADY_GONE: readonly KafkaErrorCode[] = [
  "UNKNOWN_TOPIC_OR_PARTITION",
  "GROUP_ID_NOT_FOUND",
];

/** The offsets from which a reset counts, so that repeating an interrupted shift does not shift twice. */
export async function offsetsBeforeReset(
  cluster: Cluster,
  program: FoundProgram,
): Promise<readonly PartitionOffset[]> {
  return program.offsetsBeforeReset ?? (await committedOffsets(cluster, program.name));
}

/**
 * Deletes the state of a stopped program and commits new offsets. No instance starts between the first step and the
 * last, because it would add to a part of the state. Each step can be repeated.
 */
export async function resetProgram(
  cluster: Cluster,
  program: FoundProgram,
  offsets: readonly PartitionOffset[],
): Promise<void> {
  const { name, sources, tableSources, internalTopics } = program;
  await lockOut(cluster, program);
  const others = (await committedOffsets(cluster, name)).filter(
    ({ topic }) => !sources.includes(topic),
  );
  if (others.length > 0) check(await deleteGroupOffsets(cluster, name, others), ALREADY_GONE);
  // Offsets that stay are committed too: their metadata has the stream time of the old state.
  if (offsets.length > 0) check(await alterGroupOffsets(cluster, name, offsets.map(positionOf)));
  await saveLimits(cluster, program);
  await deleteIfThere(cluster, internalTopics);
  await noteForReset(cluster, { name, sources, tableSources, internalTopics: [] });
  const keys = (await findProgram(cluster, name))?.keys ?? [];
  await write(
    cluster,
    name,
    keys.filter((key) => ![RESET_KEY, LAST_RESET_KEY, LIMITS_KEY].includes(key)),
    null,
  );
  await write(cluster, name, [RESET_KEY], null);
}

/** Records what a reset needs to know about a program that has no manifest. */
export function noteForReset(
  cluster: Cluster,
  { name, ...topics }: Pick<FoundProgram, "name" | "sources" | "tableSources" | "internalTopics">,
): Promise<void> {
  return write(cluster, name, [LAST_RESET_KEY], {
    format: MANIFEST_FORMAT,
    program: name,
    ...topics,
  });
}

/** A topic that an earlier reset has deleted keeps the limit that was saved then. */
async function saveLimits(cluster: Cluster, { name, internalTopics }: FoundProgram): Promise<void> {
  const limits = await readSavedLimits(cluster, name);
  const hadLimits = limits.size > 0;
  for (const { topic, bytes, isSetForTopic } of await readMessageLimits(cluster, internalTopics)) {
    if (isSetForTopic) limits.set(topic, bytes);
    else limits.delete(topic);
  }
  const topics = [...limits].map(([topic, bytes]) => ({ topic, bytes }));
  if (hadLimits || topics.length > 0) await write(cluster, name, [LIMITS_KEY], { topics });
}

/** The topics that {@link deleteProgram} deletes. The manifest is last, so that an interrupted deletion can be repeated. */
export function topicsOfProgram({ name, internalTopics }: FoundProgram): string[] {
  return [...internalTopics, statusTopicOf(name), manifestTopicOf(name)];
}

/** Deletes the group and the topics of a stopped program. */
export async function deleteProgram(cluster: Cluster, program: FoundProgram): Promise<void> {
  await lockOut(cluster, program);
  check(await deleteGroups(cluster, [program.name]), ALREADY_GONE);
  for (const topic of topicsOfProgram(program)) await deleteIfThere(cluster, [topic]);
}

/** Instances read the manifest after they join. So an instance either sees the mark, or is seen by the second check. */
async function lockOut(cluster: Cluster, program: FoundProgram): Promise<void> {
  await refuseRunning(cluster, program);
  if (program.isResetting) return;
  await refuseUndeletable(cluster, program.internalTopics);
  await write(cluster, program.name, [RESET_KEY], {
    before: await committedOffsets(cluster, program.name),
  });
  try {
    await refuseRunning(cluster, program);
  } catch (thrown) {
    await write(cluster, program.name, [RESET_KEY], null);
    throw thrown;
  }
}

async function refuseRunning(cluster: Cluster, planned: FoundProgram): Promise<void> {
  const { name } = planned;
  const members = (await groupOfProgram(cluster, name))?.members ?? [];
  const now = await findProgram(cluster, name);
  const topicsOf = (program?: FoundProgram): string =>
    JSON.stringify([program?.sources, program?.internalTopics]);
  if (members.length === 0 && topicsOf(now) === topicsOf(planned)) return;
  throw kafkaError(`${name} ${members.length > 0 ? "is running" : "has changed in the meantime"}`, {
    code: "NON_EMPTY_GROUP",
    remedy: "Stop all its instances, and try again.",
  });
}

/** A user who cannot end a reset must not begin one, because the program does not start in between. */
async function refuseUndeletable(cluster: Cluster, topics: readonly string[]): Promise<void> {
  if (topics.length === 0) return;
  const described = await describeTopics(cluster, topics, { includeAuthorizedOperations: true });
  check(described, ALREADY_GONE);
  const refused = described.find(
    ({ value }) => value?.authorizedOperations?.includes("delete") === false,
  );
  if (refused === undefined) return;
  throw kafkaError(`this user may not delete the topic ${refused.name}`, {
    code: "TOPIC_AUTHORIZATION_FAILED",
  });
}

async function committedOffsets(cluster: Cluster, group: string): Promise<PartitionOffset[]> {
  const found = await listGroupOffsets(cluster, [group]);
  return found[0]?.error?.code === "GROUP_ID_NOT_FOUND" ? [] : only(found).map(positionOf);
}

function positionOf({ topic, partition, offset }: PartitionOffset): PartitionOffset {
  return { topic, partition, offset };
}

async function deleteIfThere(cluster: Cluster, topics: readonly string[]): Promise<void> {
  if (topics.length > 0) check(await deleteTopics(cluster, topics), ALREADY_GONE);
}

async function write(
  cluster: Cluster,
  program: string,
  keys: readonly string[],
  value: object | null,
): Promise<void> {
  const producer = new Producer(cluster, WRITE_LARGE_RECORDS);
  const records = keys.map((key) => ({ key, value: value && JSON.stringify(value), partition: 0 }));
  try {
    await producer.sendAll(manifestTopicOf(program), records);
  } finally {
    await producer.close();
  }
}

function check(
  outcomes: readonly { readonly error?: KafkaError | undefined }[],
  harmless: readonly KafkaErrorCode[] = [],
): void {
  for (const { error } of outcomes)
    if (error !== undefined && !harmless.includes(error.code)) throw error;
}
