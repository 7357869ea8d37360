import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { partitionRecord } from "../../metadata/image-writer.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  createPartitionsRequest,
  createPartitionsResponse,
  type CreatePartitionsRequest,
  type CreatePartitionsResponse,
} from "../../../common/protocol/messages/create-partitions.ts";
import {
  assignManually,
  assignReplicas,
  newPartitions,
  type AssignmentOutcome,
} from "../rules/assignment.ts";
import type { ControllerApi } from "../rules/controller-api.ts";
import {
  apiError,
  metadataVersionOf,
  NEW_PARTITIONS_MAX,
  type ApiError,
  type ControllerState,
  type Decision,
} from "../rules/decision.ts";
import { quotaExceeded, type MutationQuota } from "../rules/mutation-quota.ts";
import { remoteCall } from "../rules/remote-call.ts";
import { refusedGrowth } from "../rules/remote-log-metadata.ts";
import { wantedReplicas } from "../rules/reassignment.ts";

type PartitionsOfTopic = CreatePartitionsRequest["topics"][number];

export const createPartitions: ControllerApi<CreatePartitionsRequest, CreatePartitionsResponse> = {
  call: remoteCall(createPartitionsRequest, createPartitionsResponse),
  answer: (controller, request, _apiVersion, { quota }) =>
    controller.submit((state) => decideCreatePartitions(state, request, quota), { inSteps: true }),
  strictQuotaVersion: 3,
  refuse: ({ topics }, { code: errorCode, message: errorMessage }) => {
    const results = topics.map(({ name }) => ({ name, errorCode, errorMessage }));
    return { throttleTimeMs: 0, results };
  },
};

/** CreatePartitions: a topic can only grow. */
export function decideCreatePartitions(
  state: ControllerState,
  request: CreatePartitionsRequest,
  quota?: MutationQuota,
): Decision<CreatePartitionsResponse> {
  const excess = tooManyPartitions(state, request);
  const byName = Map.groupBy(request.topics, ({ name }) => name);
  const records: ClusterRecord[] = [];
  const results: CreatePartitionsResponse["results"][number][] = [];
  for (const [name, [topic, again]] of byName) {
    if (topic === undefined) continue;
    const repeated = apiError("INVALID_REQUEST", "Duplicate topic name.");
    const grown = again !== undefined ? repeated : (excess ?? grow(state, topic, quota));
    if (!("code" in grown)) {
      for (const record of grown.records) records.push(record);
      results.push({ name, errorCode: ErrorCode.NONE, errorMessage: null });
      continue;
    }
    results.push({ name, errorCode: grown.code, errorMessage: grown.message });
  }
  return {
    records: request.validateOnly ? [] : records,
    reply: { throttleTimeMs: quota?.throttleTimeMs ?? 0, results },
  };
}

function tooManyPartitions(
  state: ControllerState,
  request: CreatePartitionsRequest,
): ApiError | undefined {
  let total = 0;
  for (const { name, count } of request.topics) {
    const existing = state.image.topic(name)?.partitions.length ?? 0;
    total += Math.max(0, count - existing);
  }
  if (total <= NEW_PARTITIONS_MAX) return undefined;
  return apiError("POLICY_VIOLATION", "Excessively large number of partitions per request.");
}

function grow(
  state: ControllerState,
  request: PartitionsOfTopic,
  quota: MutationQuota | undefined,
): { readonly records: readonly ClusterRecord[] } | ApiError {
  const topic = state.image.topic(request.name);
  if (topic === undefined) return apiError("UNKNOWN_TOPIC_OR_PARTITION", null);
  const existing = topic.partitions.length;
  if (request.count === existing) {
    return apiError("INVALID_PARTITIONS", `Topic already has ${existing} partition(s).`);
  }
  if (request.count < existing) {
    const message =
      `The topic ${request.name} currently has ${existing} partition(s); ${request.count} would not ` +
      `be an increase.`;
    return apiError("INVALID_PARTITIONS", message);
  }
  const refused = refusedGrowth(topic.name);
  if (refused !== undefined) return refused;
  const assigned = assign(state, topic, request);
  if (!assigned.ok) return assigned.error;
  if (quota?.take(assigned.assignments.length) === false) return quotaExceeded;
  const metadataVersion = metadataVersionOf(state.image);
  const records = newPartitions(state.image, assigned.assignments).map((partition, index) =>
    partitionRecord(topic.id, existing + index, partition, metadataVersion),
  );
  return { records };
}

function assign(
  state: ControllerState,
  topic: TopicImage,
  request: PartitionsOfTopic,
): AssignmentOutcome {
  const existing = topic.partitions.length;
  const additional = request.count - existing;
  const [first] = topic.partitions;
  // A moving partition also lists the replicas that it is leaving.
  const replicationFactor = first === undefined ? 0 : wantedReplicas(first).length;
  if (request.assignments === null) return assignReplicas(state, additional, replicationFactor);
  if (request.assignments.length !== additional) {
    const message =
      `Attempted to add ${additional} additional partition(s), but only ` +
      `${request.assignments.length} assignment(s) were specified.`;
    return { ok: false, error: apiError("INVALID_REPLICA_ASSIGNMENT", message) };
  }
  const assignments = request.assignments.map(({ brokerIds }) => brokerIds);
  return assignManually(state.image, assignments, { firstPartition: existing, replicationFactor });
}
