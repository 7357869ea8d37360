// The client's own functions for topics derive the broker's timeout from their deadline. kafkajs passes `timeout` on.

import { byController, callOptions } from "../../client/calls/requests/routes.ts";
import { resultOf } from "../../client/calls/requests/settle.ts";
import {
  createPartitionsCall,
  createTopicsCall,
  deleteTopicsCall,
} from "../../client/calls/topics.ts";
import { KafkaError } from "../../client/errors/errors.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import {
  KafkaJSAggregateError,
  KafkaJSCreateTopicError,
  KafkaJSTimeout,
  type KafkaJSProtocolError,
} from "../errors/errors.ts";
import {
  checkArray,
  checkEntries,
  checkString,
  checkTopicEntries,
  countOf,
  integerOf,
  refuse,
  timeoutOf,
  type OptionsOf,
} from "./arguments.ts";
import { asDeclared, onceKnown, refusalOf, type Call, type Result, type Run } from "./call.ts";
import { checkLeaders } from "./metadata.ts";
import type { ITopicConfig } from "./types.ts";

/** How long `createTopics` waits for leaders if the program gives no `timeout`. */
const LEADERS_TIMEOUT_MS = 10_000;
/** As the number of partitions or replicas, this value asks for the broker's default. */
const BROKER_DEFAULT = -1;
/** Later versions of DeleteTopics have a list of names and ids instead of a list of names. */
const DELETE_BY_NAMES_VERSION_MAX = 5;

/** Creates topics. Resolves with false if some existed already; the others are created all the same. */
export async function createTopics(
  run: Run,
  { topics, validateOnly, timeout, waitForLeaders = true }: OptionsOf<"createTopics">,
): Promise<boolean> {
  checkTopicEntries(topics);
  const creatable = topics.map(creatableOf);
  const fields = { timeoutMs: timeoutOf(timeout), validateOnly: Boolean(validateOnly) };
  return run(async (call) => {
    const failures = await changeTopics(call, creatable, async (connection, pending, bounds) => {
      const body = { ...fields, topics: pending };
      return (await connection.request(createTopicsCall, body, bounds)).topics;
    });
    if (failures.some(({ error }) => error.code !== ErrorCode.TOPIC_ALREADY_EXISTS)) {
      const errors = failures.map(({ topic, error }) => new KafkaJSCreateTopicError(error, topic));
      const reasons = errors.map(({ message }) => message).join("; ");
      throw new KafkaJSAggregateError(`Topic creation errors: ${reasons}`, errors);
    }
    if (failures.length > 0) return false;
    if (waitForLeaders && !validateOnly) {
      const names = creatable.map(({ name }) => name);
      await leadersElected(call, names, timeoutOf(timeout, LEADERS_TIMEOUT_MS));
    }
    return true;
  });
}

function creatableOf(config: ITopicConfig) {
  const { topic, numPartitions = BROKER_DEFAULT, replicationFactor = BROKER_DEFAULT } = config;
  const { replicaAssignment = [] } = config;
  const configs = config.configEntries ?? [];
  checkConfigEntries(configs, topic);
  checkEntries(replicaAssignment, `replicaAssignment of ${topic}`);
  return {
    name: topic,
    numPartitions: countOf(numPartitions, `numPartitions of ${topic}`),
    replicationFactor: countOf(replicationFactor, `replicationFactor of ${topic}`),
    assignments: replicaAssignment.map(({ partition, replicas }) => ({
      partitionIndex: integerOf(partition, `Each assigned partition of ${topic}`),
      brokerIds: brokerIdsOf(replicas, topic),
    })),
    configs: configs.map(({ name, value }) => ({ name, value })),
  };
}

function checkConfigEntries(entries: unknown, topic: string): void {
  const subject = `Invalid configEntries for topic "${topic}"`;
  if (!Array.isArray(entries)) refuse(`${subject}, must be an array`);
  entries.forEach((entry: unknown, index) => {
    if (typeof entry !== "object" || entry === null)
      refuse(`${subject}. Entry ${index} must be an object`);
    for (const field of ["name", "value"]) {
      checkString(
        Reflect.get(entry, field),
        `${subject}. Entry ${index} must have a valid "${field}" property`,
      );
    }
  });
}

function brokerIdsOf(replicas: readonly number[], topic: string): number[] {
  checkArray(replicas, `replicas of ${topic}:`);
  return replicas.map((id) => integerOf(id, `Each replica of ${topic}`));
}

/** Waits until a broker knows the new topics and their leaders. */
async function leadersElected(
  { cluster }: Call,
  names: readonly string[],
  timeoutMs: number,
): Promise<void> {
  const deadline = cluster.deadline({ timeoutMs });
  try {
    await deadline.retry(async () => {
      (await cluster.metadataOf(names, callOptions(deadline))).forEach(checkLeaders);
    });
  } catch (thrown) {
    if (!(thrown instanceof KafkaError) || thrown.code !== "TIMED_OUT") throw thrown;
    throw new KafkaJSTimeout(`Timed out while waiting for topic leaders: ${thrown.message}`);
  }
}

/** Raises the number of partitions of topics. */
export async function createPartitions(
  run: Run,
  { topicPartitions, validateOnly, timeout }: OptionsOf<"createPartitions">,
): Promise<boolean> {
  checkTopicEntries(topicPartitions, "topic partitions array");
  if (topicPartitions.length === 0) refuse("Empty topic partitions array");
  const topics = topicPartitions.map(({ topic, count, assignments = [] }) => {
    checkArray(assignments, `assignments of ${topic}:`);
    const assigned = assignments.map((replicas) => ({ brokerIds: brokerIdsOf(replicas, topic) }));
    return {
      name: topic,
      count: countOf(count, `count of ${topic}`),
      assignments: assigned.length === 0 ? null : assigned,
    };
  });
  const fields = { timeoutMs: timeoutOf(timeout), validateOnly: Boolean(validateOnly) };
  const [failure] = await run((call) =>
    changeTopics(call, topics, async (connection, pending, bounds) => {
      const body = { ...fields, topics: pending };
      return (await connection.request(createPartitionsCall, body, bounds)).results;
    }),
  );
  if (failure !== undefined) throw failure.error;
  return asDeclared(undefined);
}

/** Deletes topics. If one cannot be deleted, the call fails and the others are deleted all the same. */
export async function deleteTopics(
  run: Run,
  { topics, timeout }: OptionsOf<"deleteTopics">,
): Promise<void> {
  checkArray(topics, "topics array");
  for (const topic of topics)
    checkString(topic, "Invalid topics array, the names must be a valid string");
  const timeoutMs = timeoutOf(timeout);
  let named = topics.map((name) => ({ name, topicId: ZERO_UUID }));
  const attempt = async (call: Call): Promise<void> => {
    const failures = await changeTopics(call, named, async (connection, pending, bounds) => {
      const body =
        (connection.versionOf(deleteTopicsCall) ?? 0) > DELETE_BY_NAMES_VERSION_MAX
          ? { timeoutMs, topics: pending }
          : { timeoutMs, topicNames: pending.map(({ name }) => name) };
      return (await connection.request(deleteTopicsCall, body, bounds)).responses;
    });
    // A topic that was deleted is not named again, because it may have been re-created.
    named = failures.map(({ topic }) => ({ name: topic, topicId: ZERO_UUID }));
    if (failures[0] !== undefined) throw failures[0].error;
  };
  await run((call) => onceKnown(call, () => attempt(call)));
}

/**
 * Sends changes of topics to the controller, and repeats only those with a transient error.
 *
 * @returns the topics that the controller refused, sorted by name
 */
async function changeTopics<Topic extends { readonly name: string }>(
  { cluster, deadline }: Call,
  topics: readonly Topic[],
  send: (
    connection: BrokerConnection,
    pending: readonly Topic[],
    bounds: Parameters<BrokerConnection["request"]>[2],
  ) => Promise<readonly (Result & { readonly name: string | null })[]>,
): Promise<{ topic: string; error: KafkaJSProtocolError }[]> {
  const settled = await byController<Topic, undefined>({
    cluster,
    deadline,
    items: topics,
    contextOf: ({ name }) => ({ api: undefined, topic: name }),
    async ask(connection, pending, settle) {
      const results = await send(connection, pending, cluster.bounds(deadline));
      const byName = new Map(results.map((result) => [result.name, result]));
      for (const topic of pending) {
        const result = byName.get(topic.name);
        if (result === undefined) continue;
        settle.answered(topic, result, () => undefined);
      }
    },
  });
  return topics
    .toSorted((a, b) => a.name.localeCompare(b.name))
    .flatMap((topic) => {
      const { error } = resultOf(settled, topic);
      return error === undefined ? [] : [{ topic: topic.name, error: refusalOf(error) }];
    });
}
