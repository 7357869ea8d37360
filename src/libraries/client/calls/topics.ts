import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from "../../../common/protocol/messages/create-partitions.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
  type CreateTopicsResponse,
} from "../../../common/protocol/messages/create-topics.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../../common/protocol/messages/delete-topics.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { brokerError, clientError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import { anyOf, flag, listOf, settings, text, whole } from "../options/kinds.ts";
import { declareData, declareOptions } from "../options/options.ts";
import { configValueOf, type ConfigValue } from "./config-values.ts";
import type { Outcome } from "./outcome.ts";
import {
  brokerTimeoutMs,
  byController,
  callOptions,
  type SettledItems,
} from "./requests/routes.ts";
import { expectedError, resultOf, type Settle } from "./requests/settle.ts";
import { REPLACES_SETTING } from "../../../common/core/restored-topic.ts";
import type { ErrorContext } from "./requests/settle.ts";

export const createTopicsCall = apiCall(createTopicsRequest, createTopicsResponse);
export const deleteTopicsCall = apiCall(deleteTopicsRequest, deleteTopicsResponse);
export const createPartitionsCall = apiCall(createPartitionsRequest, createPartitionsResponse);

/** Since this version the request has names or ids of topics (KIP-516). */
const DELETE_TOPICS_STATES_VERSION = 6;
/** Since this version -1 partitions or replicas mean the broker's default (KIP-464). */
const CREATE_TOPICS_DEFAULTS_VERSION = 4;
const BROKER_DEFAULT = -1;
/** Time between two attempts to create a topic while brokers are missing. */
const BROKERS_CHECK_MS = 500;

const assignments = listOf(listOf(whole()));

export const newTopic = declareOptions({
  name: text().required(),
  /** The number of partitions. Default, and -1: `num.partitions` of the broker. */
  partitions: whole({ min: -1 }),
  /** The number of replicas. Default, and -1: `default.replication.factor` of the broker. */
  replicationFactor: whole({ min: -1 }),
  /** The broker ids of each partition, the preferred leader first. Replaces `partitions` and `replicationFactor`. */
  assignments,
  /** Settings by Kafka's names, such as `retention.ms`. */
  config: settings(),
  /** The same as `config`. */
  configs: settings(),
});

/** A topic to create. */
export interface NewTopic extends TypeOf<typeof newTopic>, Named {}

/** A created topic. Fields that an older broker does not send are null. */
export interface CreatedTopic {
  readonly name: string;
  readonly topicId: string | null;
  readonly partitions: number | null;
  readonly replicationFactor: number | null;
  /** The topic's settings, including defaults; null without permission to see them. */
  readonly configs: readonly ConfigValue[] | null;
}

export const createTopicsOptions = declareOptions({
  ...callFields,
  /** Validates everything and creates nothing. */
  validateOnly: flag(),
  /** Waits until a broker knows the leaders. Default true. */
  waitForLeaders: flag().or(true),
});

/** Options for creating topics. */
export interface CreateTopicsOptions extends TypeOf<typeof createTopicsOptions>, Named {}

/** A topic by its name, or by its id (KIP-516). */
export type TopicSelector = string | { readonly topicId: string };

export const topicSelector: Kind<TopicSelector> = anyOf(
  text(),
  declareData({ topicId: text().required() }),
);

export const partitionCount = whole({ min: 1 });
export const newPartitions = declareData({
  topic: text().required(),
  /** The new total number of partitions. */
  count: partitionCount.required(),
  /** The broker ids of each new partition, the preferred leader first. */
  assignments: listOf(listOf(whole())),
});

/** New partitions of a topic. */
export interface NewPartitions extends TypeOf<typeof newPartitions>, Named {}

export const validateOptions = declareOptions({
  ...callFields,
  /** Validates everything and changes nothing. */
  validateOnly: flag(),
});

/** Options of calls that can only validate. */
export interface ValidateOption extends TypeOf<typeof validateOptions>, Named {}

export const createPartitionsOptions = declareOptions({
  ...validateOptions.fields,
  /** Waits until a broker knows the leaders. Default true. */
  waitForLeaders: flag().or(true),
});

/** Options for adding partitions to topics. */
export interface CreatePartitionsOptions extends TypeOf<typeof createPartitionsOptions>, Named {}

export const growOptions = declareOptions({
  ...createPartitionsOptions.fields,
  /** The broker ids of each new partition, the preferred leader first. */
  assignments: assignments,
});

/** Options for adding partitions to a topic. */
export interface GrowOptions extends TypeOf<typeof growOptions>, Named {}

type CreateAnswer = ElementOf<CreateTopicsResponse["topics"]>;

export async function createTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
  options: CreateTopicsOptions = {},
): Promise<readonly Outcome<CreatedTopic>[]> {
  const deadline = cluster.deadline(options);
  const create = (some: readonly NewTopic[]) => requestTopics(cluster, some, options, deadline);
  const settled = new Map(await create(topics));
  // The brokers of a new cluster may still be starting. If they stay away, the controller's refusal is the result.
  const lacksBrokers = (topic: NewTopic): boolean =>
    (topic.replicationFactor ?? BROKER_DEFAULT) === BROKER_DEFAULT &&
    resultOf(settled, topic).error?.errorCode === ErrorCode.INVALID_REPLICATION_FACTOR;
  while (topics.some(lacksBrokers) && deadline.remainingMs() > 2 * BROKERS_CHECK_MS) {
    await deadline.wait(BROKERS_CHECK_MS);
    for (const [topic, result] of await create(topics.filter(lacksBrokers)))
      settled.set(topic, result);
  }
  if (options.validateOnly !== true && options.waitForLeaders !== false) {
    const created = succeeded(settled).map(
      ({ name, partitions }) => [name, partitions ?? 1] as const,
    );
    await waitForLeaders(cluster, new Map(created), deadline);
  }
  return topics.map((topic) => ({ name: topic.name, ...resultOf(settled, topic) }));
}

function requestTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
  options: CreateTopicsOptions,
  deadline: Deadline,
): Promise<SettledItems<NewTopic, CreatedTopic>> {
  return byController<NewTopic, CreatedTopic>({
    cluster,
    items: topics,
    deadline,
    contextOf: (topic) => ({
      api: "CreateTopics",
      topic: topic.name,
      needs:
        REPLACES_SETTING in { ...topic.configs, ...topic.config }
          ? { topic: "create,delete" }
          : undefined,
    }),
    async ask(connection, items, settle) {
      const version = connection.versionOf(createTopicsCall) ?? 0;
      const body = {
        topics: items.map((topic) => creatable(topic, version)),
        timeoutMs: brokerTimeoutMs(cluster, deadline),
        validateOnly: options.validateOnly === true,
      };
      const response = await connection.request(createTopicsCall, body, cluster.bounds(deadline));
      const answers = new Map(response.topics.map((answer) => [answer.name, answer]));
      for (const item of items) settle.answered(item, answers.get(item.name), createdOf);
    },
  });
}

function creatable(topic: NewTopic, version: number) {
  const { name, assignments } = topic;
  const unset =
    version >= CREATE_TOPICS_DEFAULTS_VERSION || assignments !== undefined ? BROKER_DEFAULT : 1;
  const { partitions = BROKER_DEFAULT, replicationFactor = BROKER_DEFAULT } = topic;
  return {
    name,
    numPartitions: partitions === BROKER_DEFAULT ? unset : partitions,
    replicationFactor: replicationFactor === BROKER_DEFAULT ? unset : replicationFactor,
    assignments: (assignments ?? []).map((brokerIds, partitionIndex) => ({
      partitionIndex,
      brokerIds,
    })),
    configs: Object.entries({ ...topic.configs, ...topic.config }).map(([key, value]) => ({
      name: key,
      value: String(value),
    })),
  };
}

function createdOf(answer: CreateAnswer): CreatedTopic {
  const { name, topicId, numPartitions, replicationFactor, configs } = answer;
  const described = numPartitions >= 0;
  return {
    name,
    topicId: topicId === ZERO_UUID ? null : topicId,
    partitions: described ? numPartitions : null,
    replicationFactor: described ? replicationFactor : null,
    configs: configs === null || !described ? null : configs.map(configValueOf),
  };
}

/** The items without an error. */
function succeeded<Item>(settled: SettledItems<Item, unknown>): Item[] {
  return [...settled].flatMap(([item, { error }]) => (error === undefined ? [item] : []));
}

/**
 * Waits until metadata has at least this many partitions of the topics. If that takes too long, they exist all the
 * same.
 */
async function waitForLeaders(
  cluster: Cluster,
  counts: ReadonlyMap<string, number>,
  deadline: Deadline,
): Promise<void> {
  if (counts.size === 0) return;
  const look = async (): Promise<void> => {
    for (const topic of await cluster.metadataOf([...counts.keys()], callOptions(deadline))) {
      const { name, errorCode, partitions } = topic;
      const led = partitions.filter(({ leaderId }) => leaderId >= 0).length;
      const isThere = errorCode === ErrorCode.NONE && led >= (counts.get(name ?? "") ?? 0);
      if (isThere && led === partitions.length) continue;
      throw brokerError(ErrorCode.LEADER_NOT_AVAILABLE, { topic: name ?? undefined });
    }
  };
  try {
    await deadline.retry(look);
  } catch (thrown) {
    if (deadline.signal?.aborted === true) throw thrown;
    expectedError(thrown);
  }
}

export async function deleteTopics(
  cluster: Cluster,
  topics: readonly TopicSelector[],
  options: CallOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byController<TopicSelector, undefined>({
    cluster,
    items: topics,
    deadline,
    contextOf: (topic) => selectorContext("DeleteTopics", topic),
    async ask(connection, items, settle) {
      const inList = (connection.versionOf(deleteTopicsCall) ?? 0) >= DELETE_TOPICS_STATES_VERSION;
      if (!inList) refuseIds(items, settle, connection.where);
      const body = {
        topics: inList ? items.map(deletable) : [],
        topicNames: inList ? [] : items.filter((item) => typeof item === "string"),
        timeoutMs: brokerTimeoutMs(cluster, deadline),
      };
      const response = await connection.request(deleteTopicsCall, body, cluster.bounds(deadline));
      const byName = new Map(response.responses.map((answer) => [answer.name, answer]));
      const byId = new Map(response.responses.map((answer) => [answer.topicId, answer]));
      for (const item of items) {
        const answer = typeof item === "string" ? byName.get(item) : byId.get(item.topicId);
        settle.answered(item, answer, ({ name }) => {
          forgetTopic(cluster, name);
          return undefined;
        });
      }
    },
  });
  return topics.map((topic) => ({ name: selectorName(topic), ...resultOf(settled, topic) }));
}

/** Removes a deleted topic from the client's cache, so that no records are sent to a new one with its name. */
function forgetTopic(cluster: Cluster, topic: string | null): void {
  if (topic !== null) cluster.forget(brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, { topic }));
}

function refuseIds(
  items: readonly TopicSelector[],
  settle: Settle<TopicSelector, undefined>,
  where: string,
): void {
  for (const item of items) {
    if (typeof item === "string") continue;
    const message = `${where} does not support topic ids`;
    settle.refused(item, clientError("UNSUPPORTED_API", message));
  }
}

function deletable(topic: TopicSelector) {
  return typeof topic === "string"
    ? { name: topic, topicId: ZERO_UUID }
    : { name: null, topicId: topic.topicId };
}

/** The name or id in a selector. */
export function selectorName(topic: TopicSelector): string {
  return typeof topic === "string" ? topic : topic.topicId;
}

/** An ACL needs the name of a topic, so the refusal of an id names no permission. */
export function selectorContext(api: string, topic: TopicSelector): ErrorContext {
  return { api: typeof topic === "string" ? api : undefined, topic: selectorName(topic) };
}

export async function createPartitions(
  cluster: Cluster,
  topics: readonly NewPartitions[],
  options: CreatePartitionsOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byController<NewPartitions, undefined>({
    cluster,
    items: topics,
    deadline,
    contextOf: ({ topic }) => ({ api: "CreatePartitions", topic }),
    async ask(connection, items, settle) {
      const body = {
        topics: items.map(({ topic: name, count, assignments }) => ({
          name,
          count,
          assignments: assignments?.map((brokerIds) => ({ brokerIds })) ?? null,
        })),
        timeoutMs: brokerTimeoutMs(cluster, deadline),
        validateOnly: options.validateOnly === true,
      };
      const bounds = cluster.bounds(deadline);
      const response = await connection.request(createPartitionsCall, body, bounds);
      const answers = new Map(response.results.map((answer) => [answer.name, answer]));
      for (const item of items) settle.answered(item, answers.get(item.topic), () => undefined);
    },
  });
  if (options.validateOnly !== true && options.waitForLeaders !== false) {
    const grown = succeeded(settled).map(({ topic, count }) => [topic, count] as const);
    await waitForLeaders(cluster, new Map(grown), deadline);
  }
  return topics.map((topic) => ({ name: topic.topic, ...resultOf(settled, topic) }));
}
