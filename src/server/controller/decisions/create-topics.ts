import { REMOTE_STORAGE_ENABLE } from "../../config/log-config.ts";
import { isTieredByDefault } from "../../config/tiering/tiered-topic-config.ts";
import { describeTopicConfig } from "../../config/topic-config.ts";
import { noteRecord } from "../../metadata/topic-notes.ts";
import { randomUuid } from "../../../common/platform/random.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
  type CreateTopicsRequest,
  type CreateTopicsResponse,
} from "../../../common/protocol/messages/create-topics.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import { partitionRecord } from "../../metadata/image-writer.ts";
import { changeConfigs, ConfigOperation } from "../rules/config-change.ts";
import { MIN_INSYNC_REPLICAS } from "../rules/config-rules.ts";
import type { ControllerApi } from "../rules/controller-api.ts";
import {
  apiError,
  metadataVersionOf,
  NEW_PARTITIONS_MAX,
  RECORDS_PER_REQUEST_MAX,
  stateAfter,
  tooManyRecords,
  type ApiError,
  type ControllerState,
  type DecisionSteps,
} from "../rules/decision.ts";
import {
  defaultMinInsyncReplicas,
  defaultReplicationFactor,
} from "../rules/default-replication.ts";
import { quotaExceeded, type MutationQuota } from "../rules/mutation-quota.ts";
import { remoteCall } from "../rules/remote-call.ts";
import {
  assignManually,
  assignReplicas,
  newPartitions,
  type AssignmentOutcome,
} from "../rules/assignment.ts";
import { firstLeaderEpoch } from "../rules/schemas-topic.ts";
import { invalidTopicName, TopicNameCollisions } from "../rules/topic-names.ts";
import { partitionToRestore } from "../rules/topic-restore.ts";
import { decideRestore, type RestoreSteps } from "./restore-topic.ts";

type CreatableTopic = CreateTopicsRequest["topics"][number];
type TopicResult = CreateTopicsResponse["topics"][number];

const METADATA_TOPIC = "__cluster_metadata";
const DEFAULT = -1;
const PARTITIONS_PER_STEP = 500;

interface CreatedTopic {
  readonly result: TopicResult;
  readonly records: readonly ClusterRecord[];
  /** The records among them that Kafka does not write. They do not count for the limit of a request. */
  readonly addedRecords: number;
}

export const createTopics: ControllerApi<CreateTopicsRequest, CreateTopicsResponse> = {
  call: remoteCall(createTopicsRequest, createTopicsResponse),
  answer: (controller, request, _apiVersion, { quota }) =>
    controller.submit((state) => decideCreateTopics(state, request, quota), { inSteps: true }),
  refuse: refuseAll,
  strictQuotaVersion: 6,
};

/** CreateTopics: decides for each topic by itself. The valid ones are created together. */
export function* decideCreateTopics(
  state: ControllerState,
  request: CreateTopicsRequest,
  quota?: MutationQuota,
): DecisionSteps<CreateTopicsResponse> {
  const excess = tooManyPartitions(state, request);
  const times = new Map<string, number>();
  for (const { name } of request.topics) times.set(name, (times.get(name) ?? 0) + 1);
  const collisions = new TopicNameCollisions(state.image);
  const records: ClusterRecord[] = [];
  const topics: TopicResult[] = [];
  const answered = new Set<string>();
  const effectiveConfigs = effectiveConfigsIn(state);
  let recordsMax = RECORDS_PER_REQUEST_MAX;
  for (const topic of request.topics) {
    if (answered.has(topic.name)) continue;
    if (answered.size > 0) yield;
    answered.add(topic.name);
    const repeated = (times.get(topic.name) ?? 0) > 1;
    const refused = repeated ? apiError("INVALID_REQUEST", "Duplicate topic name.") : excess;
    const restore = refused ?? decideRestore(state, topic, request);
    const created =
      restore !== undefined && "code" in restore
        ? restore
        : yield* createTopic(state, topic, { restore, collisions, effectiveConfigs, quota });
    if ("code" in created) {
      topics.push(failure(topic.name, created));
      continue;
    }
    collisions.add(topic.name);
    topics.push(created.result);
    for (const record of created.records) records.push(record);
    recordsMax += created.addedRecords;
    if (records.length > recordsMax) {
      yield;
      return { records: [], reply: refuseAll(request, tooManyRecords) };
    }
  }
  const reply = { throttleTimeMs: quota?.throttleTimeMs ?? 0, topics };
  return { records: request.validateOnly ? [] : records, reply };
}

function refuseAll({ topics }: CreateTopicsRequest, error: ApiError): CreateTopicsResponse {
  const names = new Set(topics.map(({ name }) => name));
  return { throttleTimeMs: 0, topics: Array.from(names, (name) => failure(name, error)) };
}

function tooManyPartitions(
  state: ControllerState,
  request: CreateTopicsRequest,
): ApiError | undefined {
  let total = 0;
  for (const { assignments, numPartitions } of request.topics) {
    if (assignments.length > 0) total += assignments.length;
    else if (numPartitions === DEFAULT) total += state.config.get("num.partitions");
    else total += Math.max(0, numPartitions);
  }
  if (total <= NEW_PARTITIONS_MAX) return undefined;
  return apiError("POLICY_VIOLATION", "Excessively large number of partitions per request.");
}

function refusedName(
  state: ControllerState,
  name: string,
  collisions: TopicNameCollisions,
): ApiError | undefined {
  if (name === METADATA_TOPIC) {
    return apiError("INVALID_REQUEST", `Topic ${name} is reserved for the cluster.`);
  }
  const reason = invalidTopicName(name);
  if (reason !== undefined) return apiError("INVALID_TOPIC_EXCEPTION", reason);
  if (state.image.topic(name) !== undefined) {
    return apiError("TOPIC_ALREADY_EXISTS", `Topic '${name}' already exists.`);
  }
  const existing = collisions.of(name);
  if (existing !== undefined && existing !== name) {
    const message = `Topic '${name}' collides with existing topic: ${existing}`;
    return apiError("INVALID_TOPIC_EXCEPTION", message);
  }
  return undefined;
}

/** The default of `--tier` is stored with the topic, so that every broker agrees, Apache Kafka too. */
function withDefaults(state: ControllerState, topic: CreatableTopic): CreatableTopic {
  if (!isTieredByDefault(state.config, topic.name, textsOf(topic.configs))) return topic;
  return { ...topic, configs: [...topic.configs, { name: REMOTE_STORAGE_ENABLE, value: "true" }] };
}

function textsOf(configs: CreatableTopic["configs"]): Map<string, string> {
  return new Map(configs.map(({ name, value }) => [name, value ?? ""]));
}

interface Creation {
  readonly restore: RestoreSteps | undefined;
  readonly collisions: TopicNameCollisions;
  readonly effectiveConfigs: EffectiveConfigs;
  readonly quota: MutationQuota | undefined;
}

function* createTopic(
  before: ControllerState,
  requested: CreatableTopic,
  { restore, collisions, effectiveConfigs, quota }: Creation,
): Generator<undefined, CreatedTopic | ApiError, undefined> {
  const { order, notes = [], records: earlier = [] } = restore ?? {};
  const state = earlier.length === 0 ? before : stateAfter(before, earlier);
  const refused = refusedName(state, requested.name, collisions);
  if (refused !== undefined) return refused;
  const topic = withDefaults(state, { ...requested, configs: (restore ?? requested).configs });
  const configs = createdConfigs(state, topic);
  if ("code" in configs) return configs;
  const assigned = assign(state, topic);
  if (!assigned.ok) return assigned.error;
  if (quota?.take(assigned.assignments.length) === false) return quotaExceeded;
  if (assigned.assignments.length > PARTITIONS_PER_STEP) yield;
  const id = randomUuid(state.random);
  const replicationFactor = assigned.assignments[0]?.length ?? 0;
  // A restored topic gets the settings that it had.
  const added = restore === undefined ? addedConfigs(state, topic, replicationFactor) : [];
  const resource = { resourceType: ConfigResourceType.TOPIC, resourceName: topic.name };
  const records: ClusterRecord[] = [
    ...earlier,
    { kind: "TopicRecord", version: 0, value: { name: topic.name, topicId: id } },
    ...configs.records,
    ...added.map((config): ClusterRecord => ({
      kind: "ConfigRecord",
      version: 0,
      value: { ...resource, ...config },
    })),
    ...notes.map(({ name, value }) => noteRecord(id, name, value)),
  ];
  const metadataVersion = metadataVersionOf(state.image);
  const leaderEpoch = Math.max(order?.leaderEpoch ?? 0, firstLeaderEpoch(state.image, topic.name));
  for (const [index, partition] of newPartitions(state.image, assigned.assignments).entries()) {
    const created = order === undefined ? partition : partitionToRestore(partition, order);
    records.push(partitionRecord(id, index, { ...created, leaderEpoch }, metadataVersion));
    if (index % PARTITIONS_PER_STEP === PARTITIONS_PER_STEP - 1) yield;
  }
  const result: TopicResult = {
    name: topic.name,
    topicId: id,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    topicConfigErrorCode: ErrorCode.NONE,
    numPartitions: assigned.assignments.length,
    replicationFactor,
    configs: effectiveConfigs([...topic.configs, ...added]),
  };
  return { result, records, addedRecords: added.length };
}

function addedConfigs(
  state: ControllerState,
  { name, configs }: CreatableTopic,
  replicationFactor: number,
): CreatableTopic["configs"] {
  if (configs.some((config) => config.name === MIN_INSYNC_REPLICAS)) return [];
  const inSync = defaultMinInsyncReplicas(state, name, replicationFactor);
  return inSync === undefined ? [] : [{ name: MIN_INSYNC_REPLICAS, value: String(inSync) }];
}

type EffectiveConfigs = (configs: CreatableTopic["configs"]) => TopicResult["configs"];

/** The effective configs of new topics. Consecutive topics with the same configs share one list. */
function effectiveConfigsIn(state: ControllerState): EffectiveConfigs {
  let last: { readonly key: string; readonly described: TopicResult["configs"] } | undefined;
  return (configs) => {
    const key = JSON.stringify(configs);
    if (last?.key !== key) last = { key, described: describeConfigs(state, textsOf(configs)) };
    return last.described;
  };
}

/** The effective configs of a new topic, sorted by name (KIP-525). */
function describeConfigs(
  state: ControllerState,
  own: ReadonlyMap<string, string>,
): TopicResult["configs"] {
  const described = describeTopicConfig(state.config, own);
  return described
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, value, readOnly, configSource, isSensitive }) => {
      // The response repeats requested values as they were written.
      return { name, value: own.get(name) ?? value, readOnly, configSource, isSensitive };
    });
}

function createdConfigs(
  state: ControllerState,
  topic: CreatableTopic,
): { readonly records: readonly ClusterRecord[] } | ApiError {
  if (topic.configs.length === 0) return { records: [] };
  const withoutValue = topic.configs.filter(({ value }) => value === null);
  if (withoutValue.length > 0) {
    const names = withoutValue.map(({ name }) => name).join(",");
    return apiError("INVALID_CONFIG", `Null value not supported for topic configs: ${names}`);
  }
  const changes = topic.configs.map(({ name, value }) => ({
    name,
    operation: ConfigOperation.SET,
    value,
  }));
  const resource = { type: ConfigResourceType.TOPIC, name: topic.name };
  const { error, records } = changeConfigs(state, resource, changes, true);
  return error.code === ErrorCode.NONE ? { records } : error;
}

function assign(state: ControllerState, topic: CreatableTopic): AssignmentOutcome {
  if (topic.assignments.length > 0) return assignByHand(state, topic);
  const { replicationFactor, numPartitions } = topic;
  if (replicationFactor < DEFAULT || replicationFactor === 0) {
    const message = "Replication factor must be larger than 0, or -1 to use the default value.";
    return { ok: false, error: apiError("INVALID_REPLICATION_FACTOR", message) };
  }
  if (numPartitions < DEFAULT || numPartitions === 0) {
    const message = "Number of partitions was set to an invalid non-positive value.";
    return { ok: false, error: apiError("INVALID_PARTITIONS", message) };
  }
  const { config, image, quorum } = state;
  const partitions = numPartitions === DEFAULT ? config.get("num.partitions") : numPartitions;
  if (replicationFactor !== DEFAULT) return assignReplicas(state, partitions, replicationFactor);
  const factor = defaultReplicationFactor(config, image, quorum.voterIds().length);
  const isAutomatic = !config.isExplicit("default.replication.factor");
  return assignReplicas(state, partitions, factor, { isAutomatic });
}

function assignByHand(state: ControllerState, topic: CreatableTopic): AssignmentOutcome {
  const given = "A manual partition assignment was specified, but ";
  if (topic.replicationFactor !== DEFAULT) {
    const message = `${given}replication factor was not set to -1.`;
    return { ok: false, error: apiError("INVALID_REQUEST", message) };
  }
  if (topic.numPartitions !== DEFAULT) {
    const message = `${given}numPartitions was not set to -1.`;
    return { ok: false, error: apiError("INVALID_REQUEST", message) };
  }
  const byIndex = new Map<number, readonly number[]>();
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byIndex.has(partitionIndex)) {
      const message = `Found multiple manual partition assignments for partition ${partitionIndex}`;
      return { ok: false, error: apiError("INVALID_REPLICA_ASSIGNMENT", message) };
    }
    byIndex.set(partitionIndex, brokerIds);
  }
  const inOrder: (readonly number[])[] = [];
  for (let i = 0; i < byIndex.size; i++) {
    const brokerIds = byIndex.get(i);
    if (brokerIds === undefined) {
      const message = "partitions should be a consecutive 0-based integer sequence";
      return { ok: false, error: apiError("INVALID_REPLICA_ASSIGNMENT", message) };
    }
    inOrder.push(brokerIds);
  }
  return assignManually(state.image, inOrder, { firstPartition: 0, replicationFactor: undefined });
}

function failure(name: string, error: ApiError): TopicResult {
  return {
    name,
    topicId: ZERO_UUID,
    errorCode: error.code,
    errorMessage: error.message,
    topicConfigErrorCode: ErrorCode.NONE,
    numPartitions: -1,
    replicationFactor: -1,
    configs: [],
  };
}
