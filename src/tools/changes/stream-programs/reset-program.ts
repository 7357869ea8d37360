import { checkOutcomes } from "../../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { kafkaError, type KafkaErrorCode } from "../../../libraries/client/errors/errors.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import {
  alterGroupOffsets,
  deleteGroupOffsets,
} from "../../../libraries/client/calls/group-offsets.ts";
import { deleteGroups } from "../../../libraries/client/calls/groups.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import { deleteTopics } from "../../../libraries/client/calls/topics.ts";
import { groupOfProgram } from "../../../libraries/client/admin/stream-programs/describe-program.ts";
import {
  findProgram,
  LAST_RESET_KEY,
  RESET_KEY,
  type FoundProgram,
} from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import {
  manifestTopicOf,
  statusTopicOf,
} from "../../../libraries/client/admin/stream-programs/program-names.ts";
import {
  LIMITS_KEY,
  readMessageLimits,
  readSavedLimits,
} from "../../../libraries/client/admin/stream-programs/saved-limits.ts";
import { furthestOffsets } from "../../../libraries/client/admin/stream-programs/decide-rebuild.ts";
import { readGroupOffsets } from "../../../libraries/client/admin/stream-programs/rebuild-offsets.ts";
import {
  readStoredManifest,
  SOURCE_NOTES,
} from "../../../libraries/client/admin/stream-programs/stored-manifest.ts";
import {
  noteForReset,
  writeKeys,
} from "../../../libraries/client/admin/stream-programs/write-manifest.ts";
import { missingPermission } from "../../../libraries/client/errors/missing-permission.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";

export const ALREADY_GONE: readonly KafkaErrorCode[] = [
  "UNKNOWN_TOPIC_OR_PARTITION",
  "GROUP_ID_NOT_FOUND",
];

/** The offsets from which a reset counts, so that repeating an interrupted shift does not shift twice. */
export async function offsetsBeforeReset(
  cluster: Cluster,
  program: FoundProgram,
): Promise<readonly PartitionOffset[]> {
  if (program.offsetsBeforeReset !== undefined) return program.offsetsBeforeReset;
  const manifest = await readStoredManifest(cluster, program.name);
  return furthestOffsets(await committedOffsets(cluster, program.name), manifest?.rebuilds);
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
  if (others.length > 0)
    checkOutcomes(await deleteGroupOffsets(cluster, name, others), ALREADY_GONE);
  // Offsets that stay are committed too: their metadata has the stream time of the old state.
  if (offsets.length > 0)
    checkOutcomes(await alterGroupOffsets(cluster, name, offsets.map(positionOf)));
  await saveLimits(cluster, name, internalTopics);
  await deleteIfThere(cluster, internalTopics);
  await noteForReset(cluster, { name, sources, tableSources, internalTopics: [] });
  const keys = (await findProgram(cluster, name))?.keys ?? [];
  const obsolete = keys.filter(
    (key) =>
      ![RESET_KEY, LAST_RESET_KEY, LIMITS_KEY].includes(key) &&
      !Object.values(SOURCE_NOTES).some((prefix) => key.startsWith(prefix)),
  );
  await writeKeys(cluster, name, Object.fromEntries(obsolete.map((key) => [key, null])));
  await writeKeys(cluster, name, { [RESET_KEY]: null });
}

/** A topic that an earlier reset has deleted keeps the limit that was saved then. */
export async function saveLimits(
  cluster: Cluster,
  name: string,
  internalTopics: readonly string[],
): Promise<void> {
  const limits = await readSavedLimits(cluster, name);
  const hadLimits = limits.size > 0;
  for (const { topic, bytes, isSetForTopic } of await readMessageLimits(cluster, internalTopics)) {
    if (isSetForTopic) limits.set(topic, bytes);
    else limits.delete(topic);
  }
  const topics = [...limits].map(([topic, bytes]) => ({ topic, bytes }));
  if (hadLimits || topics.length > 0) await writeKeys(cluster, name, { [LIMITS_KEY]: { topics } });
}

/** The topics that {@link deleteProgram} deletes. The manifest is last, so that an interrupted deletion can be repeated. */
export function topicsOfProgram({ name, internalTopics }: FoundProgram): string[] {
  return [...internalTopics, statusTopicOf(name), manifestTopicOf(name)];
}

/** Deletes the group and the topics of a stopped program. */
export async function deleteProgram(cluster: Cluster, program: FoundProgram): Promise<void> {
  await lockOut(cluster, program);
  checkOutcomes(await deleteGroups(cluster, [program.name]), ALREADY_GONE);
  for (const topic of topicsOfProgram(program)) await deleteIfThere(cluster, [topic]);
}

/** Instances read the manifest after they join. So an instance either sees the mark, or is seen by the second check. */
export async function lockOut(
  cluster: Cluster,
  program: FoundProgram,
  part?: Readonly<Record<"steps" | "topics", readonly string[]>>,
): Promise<void> {
  const now = await refuseRunning(cluster, program);
  if (now.isResetting && now.resettingSteps === undefined) {
    if (part === undefined) return;
    throw kafkaError(`a reset of all steps of ${program.name} has begun in the meantime`, {
      code: "NON_EMPTY_GROUP",
      remedy: "Repeat that reset if it was interrupted.",
    });
  }
  await refuseUndeletable(cluster, part?.topics ?? program.internalTopics);
  const before = await offsetsBeforeReset(cluster, program);
  await writeKeys(cluster, program.name, { [RESET_KEY]: { before, steps: part?.steps } });
  if (now.isResetting) return;
  try {
    await refuseRunning(cluster, program);
  } catch (thrown) {
    await writeKeys(cluster, program.name, { [RESET_KEY]: null });
    throw thrown;
  }
}

async function refuseRunning(cluster: Cluster, planned: FoundProgram): Promise<FoundProgram> {
  const { name } = planned;
  const members = (await groupOfProgram(cluster, name))?.members ?? [];
  const now = await findProgram(cluster, name);
  const topicsOf = (program?: FoundProgram): string =>
    JSON.stringify([program?.sources, program?.internalTopics]);
  if (members.length === 0 && now !== undefined && topicsOf(now) === topicsOf(planned)) return now;
  throw kafkaError(`${name} ${members.length > 0 ? "is running" : "has changed in the meantime"}`, {
    code: "NON_EMPTY_GROUP",
    remedy: "Stop all its instances, and try again.",
  });
}

/** A user who cannot end a reset must not begin one, because the program does not start in between. */
async function refuseUndeletable(cluster: Cluster, topics: readonly string[]): Promise<void> {
  if (topics.length === 0) return;
  const described = await describeTopics(cluster, topics, { includeAuthorizedOperations: true });
  checkOutcomes(described, ALREADY_GONE);
  const refused = described.find(
    ({ value }) => value?.authorizedOperations?.includes("delete") === false,
  );
  if (refused === undefined) return;
  const request = { api: "DeleteTopics", topic: refused.name };
  throw kafkaError(`this user may not delete the topic ${refused.name}`, {
    code: "TOPIC_AUTHORIZATION_FAILED",
    remedy: missingPermission(ErrorCode.TOPIC_AUTHORIZATION_FAILED, request)?.remedy,
  });
}

async function committedOffsets(cluster: Cluster, group: string): Promise<PartitionOffset[]> {
  return (await readGroupOffsets(cluster, group, false)).map(positionOf);
}

function positionOf({ topic, partition, offset }: PartitionOffset): PartitionOffset {
  return { topic, partition, offset };
}

export async function deleteIfThere(cluster: Cluster, topics: readonly string[]): Promise<void> {
  if (topics.length > 0) checkOutcomes(await deleteTopics(cluster, topics), ALREADY_GONE);
}
