import { valueOf } from "../../client/calls/outcome.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { findProgram } from "../../client/admin/stream-programs/find-programs.ts";
import { AuthorizationError, brokerError } from "../../client/errors/errors.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { InternalTopic, KnownTopic } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { refusal } from "./refusal.ts";
import { createWithFallback, explainRefusal, type TopicRequest } from "./topic-creation.ts";
import { settingChoices } from "./topic-settings.ts";
import { grantRemedy } from "../../client/errors/permissions.ts";
import { permissionsOf } from "./program-permissions.ts";

/** This many characters of a topic id have 48 random bits. */
const STATE_SUFFIX_LENGTH = 8;

/** The topics among `names` that one broker knows. */
export async function findTopics(
  { kafka, deadline }: Preparation,
  names: readonly string[],
): Promise<Map<string, KnownTopic>> {
  const found = new Map<string, KnownTopic>();
  if (names.length === 0) return found;
  for (const outcome of await kafka.admin.describeTopics(
    [...new Set(names)],
    callOptions(deadline),
  )) {
    if (outcome.error?.code === "UNKNOWN_TOPIC_OR_PARTITION") continue;
    const { name, topicId, partitions } = valueOf(outcome);
    found.set(name, { topic: name, topicId: topicId ?? ZERO_UUID, partitions: partitions.length });
  }
  return found;
}

/**
 * Like {@link findTopics}, for topics whose absence stops the program. A broker's metadata may lag, so the
 * controller is asked whether a missing one could be created.
 *
 * @throws KafkaError that is retriable, if the broker lags
 */
export async function findExpectedTopics(
  preparation: Preparation,
  names: readonly string[],
): Promise<Map<string, KnownTopic>> {
  const { kafka, deadline } = preparation;
  const found = await findTopics(preparation, names);
  const missing = [...new Set(names)].filter((name) => !found.has(name)).map((name) => ({ name }));
  if (missing.length === 0) return found;
  for (const { name, error } of await kafka.admin.createTopics(missing, {
    ...callOptions(deadline),
    validateOnly: true,
  })) {
    if (error?.code === "TOPIC_ALREADY_EXISTS") throw notYetKnown(name);
  }
  return found;
}

/** Creates the wanted topics that do not exist. */
export async function createMissingTopics(
  preparation: Preparation,
  wanted: readonly TopicRequest[],
): Promise<void> {
  const found = await findTopics(
    preparation,
    wanted.map((topic) => topic.name),
  );
  await create(
    preparation,
    wanted.filter((topic) => !found.has(topic.name)),
  );
}

/** Creates the topics that have no id yet, and returns all with their ids. */
export async function createInternalTopics(
  preparation: Preparation,
  topics: readonly InternalTopic[],
  messageLimits: ReadonlyMap<string, readonly number[]>,
): Promise<InternalTopic[]> {
  const missing = topics.filter(({ topicId }) => topicId === undefined);
  const found = await create(preparation, requestsFor(missing, messageLimits));
  await refuseTaken(preparation, missing);
  return topics.map((topic) => {
    if (topic.topicId !== undefined) return topic;
    const topicId = found.get(topic.topic)!.topicId!;
    const stateId = `${topic.name}~${topicId.slice(0, STATE_SUFFIX_LENGTH)}`;
    return { ...topic, topicId, ...(topic.role === "changelog" && { stateId }) };
  });
}

/** Throws the error with which the cluster would refuse to create these topics. */
export async function validateInternalTopics(
  preparation: Preparation,
  missing: readonly InternalTopic[],
  messageLimits: ReadonlyMap<string, readonly number[]>,
): Promise<void> {
  const requests = requestsFor(missing, messageLimits);
  const outcomes = await createWithFallback(preparation, requests, { validateOnly: true });
  for (const { name, error } of outcomes.values()) {
    if (error?.code === "TOPIC_ALREADY_EXISTS") throw notYetKnown(name);
    if (error !== undefined) throw explainRefusal(preparation, error, requests);
  }
}

function requestsFor(
  topics: readonly InternalTopic[],
  messageLimits: ReadonlyMap<string, readonly number[]>,
): TopicRequest[] {
  return topics.map(({ topic, partitions, role }) => ({
    name: topic,
    partitions,
    choices: settingChoices(role, messageLimits.get(topic)),
  }));
}

/**
 * Gives each task a partition in the changelogs of its stage.
 *
 * @throws KafkaError that is retriable, until the broker knows the new partitions
 */
export async function growChangelogs(
  { kafka, plan, deadline }: Preparation,
  topics: readonly InternalTopic[],
  found: ReadonlyMap<string, KnownTopic>,
): Promise<void> {
  const wanted = topics
    .filter(
      ({ topic, topicId, partitions }) =>
        topicId !== undefined && found.get(topic)!.partitions < partitions,
    )
    .map(({ topic, partitions: count }) => ({ topic, count }));
  if (wanted.length === 0) return;
  for (const { name, error } of await kafka.admin.createPartitionsOf(
    wanted,
    callOptions(deadline),
  )) {
    if (error instanceof AuthorizationError) {
      throw refusal(
        "PARTITIONS_CHANGED",
        `a source has more partitions than "${name}", and the program may not add any`,
        `Grant the permission Alter on the program's topics, or give ${wanted.map(({ topic, count }) => `"${topic}" ${count}`).join(" and ")} partitions. ${grantRemedy(permissionsOf(plan))}`,
      );
    }
    // Another instance may have been faster.
    if (error !== undefined && error.code !== "INVALID_PARTITIONS") throw error;
  }
  throw notYetKnown(wanted[0]!.topic);
}

async function create(
  preparation: Preparation,
  topics: readonly TopicRequest[],
): Promise<Map<string, KnownTopic>> {
  const outcomes = await createWithFallback(preparation, topics);
  const found = await findTopics(
    preparation,
    topics.map(({ name }) => name),
  );
  for (const { name, value, error } of outcomes.values()) {
    const topicId = found.get(name)?.topicId;
    // An operator may have created the topic for a user who lacks the permission.
    if (topicId !== undefined && topicId === (value?.topicId ?? topicId)) continue;
    if (error === undefined || error.code === "TOPIC_ALREADY_EXISTS") throw notYetKnown(name);
    const missing = topics.filter((topic) => !found.has(topic.name));
    throw explainRefusal(preparation, error, missing);
  }
  return found;
}

/** A new step takes over an existing topic only if the topic fits, is empty, and belongs to no other program. */
export async function refuseTaken(
  preparation: Preparation,
  added: readonly InternalTopic[],
): Promise<void> {
  const found = await findTopics(
    preparation,
    added.map(({ topic }) => topic),
  );
  const checks = added
    .filter(({ topic }) => found.has(topic))
    .map(async (wanted) => {
      const reason = await whyTaken(preparation, wanted);
      if (reason === undefined) return;
      const remedy =
        "Give the step or the program another name, or delete the topic if nothing uses it.";
      throw refusal(
        "INTERNAL_TOPIC_UNUSABLE",
        `the new step "${wanted.step}" needs the topic "${wanted.topic}", which ${reason}`,
        remedy,
      );
    });
  await Promise.all(checks);
}

async function whyTaken(
  { kafka, plan, deadline }: Preparation,
  { topic, partitions }: InternalTopic,
): Promise<string | undefined> {
  // The program "a-b" with the step "c" asks for the same topic as the program "a" with the step "b-c".
  for (const { index } of [...topic.matchAll(/-/g)].slice(0, -1)) {
    const name = topic.slice(0, index);
    if (name === plan.name) continue;
    const other = await findProgram(kafka.cluster, name, callOptions(deadline)).catch(
      (error: unknown) => {
        if (!(error instanceof AuthorizationError)) throw error;
      },
    );
    if (other?.internalTopics.includes(topic) === true) return `belongs to the program "${name}"`;
  }
  const ranges = await kafka.admin.topicOffsets(topic, callOptions(deadline));
  if (ranges.length !== partitions)
    return `has ${ranges.length} partitions instead of ${partitions}`;
  if (ranges.some(({ latest }) => latest === null)) throw notYetKnown(topic);
  return ranges.some(({ latest }) => latest !== 0) ? "already has records" : undefined;
}

function notYetKnown(topic: string): Error {
  return brokerError(ErrorCode.LEADER_NOT_AVAILABLE, { topic });
}
