import { valuesByKey } from "../../../common/core/persistent-map.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import type { TopicImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { ElectionType } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
  type ElectLeadersRequest,
  type ElectLeadersResponse,
} from "../../../common/protocol/messages/elect-leaders.ts";
import type { ControllerApi } from "../rules/controller-api.ts";
import {
  apiError,
  noError,
  RECORDS_PER_REQUEST_MAX,
  tooManyRecords,
  type ApiError,
  type ControllerState,
  type Decision,
} from "../rules/decision.ts";
import {
  electionRulesOf,
  isAcceptableLeader,
  type ElectionRules,
} from "../rules/election-rules.ts";
import { partitionChange } from "../rules/partition-change.ts";
import { remoteCall } from "../rules/remote-call.ts";
import type { FindingsOf } from "../rules/unclean-recovery.ts";
import { recoverPartition } from "./recover-partitions.ts";

type Election = "preferred" | "unclean";
type TopicResult = ElectLeadersResponse["replicaElectionResults"][number];

export const electLeaders: ControllerApi<ElectLeadersRequest, ElectLeadersResponse> = {
  call: remoteCall(electLeadersRequest, electLeadersResponse),
  async answer(controller, request) {
    const isUnclean = request.electionType === ElectionType.UNCLEAN;
    const findingsIn = isUnclean ? await controller.askReplicas() : undefined;
    return controller.submit((state) => decideElectLeaders(state, request, findingsIn?.(state)), {
      inParts: true,
      reason: () => `a client has asked for ${isUnclean ? "an unclean" : "a preferred"} election`,
    });
  },
  refuse: refuseAll,
};

/**
 * ElectLeaders (KIP-460): the preferred replica leads, or without any replica in sync the most complete one. Without a list of
 * partitions all are elected, and those that need no election are not in the response.
 */
export function decideElectLeaders(
  state: ControllerState,
  request: ElectLeadersRequest,
  findingsOf: FindingsOf = nothingFound,
): Decision<ElectLeadersResponse> {
  const election = electionOf(request.electionType);
  if (election === undefined) {
    const error = apiError("INVALID_REQUEST", `Unknown election type ${request.electionType}`);
    return { records: [], reply: refuseAll(request, error) };
  }
  const records: ClusterRecord[] = [];
  const elect = (topic: TopicImage, partitionId: number, rules: ElectionRules): ApiError => {
    const elected = electLeader(state, topic, partitionId, { election, rules, findingsOf });
    if (!("kind" in elected)) return elected;
    records.push(elected);
    return noError;
  };
  const results: TopicResult[] = [];
  if (request.topicPartitions === null) {
    for (const topic of valuesByKey(state.image.topicsByName)) {
      const rules = electionRulesOf(state, topic.name);
      const partitionResult = [...topic.partitions.keys()]
        .map((partitionId) => resultOf(partitionId, elect(topic, partitionId, rules)))
        .filter(({ errorCode }) => errorCode !== ErrorCode.ELECTION_NOT_NEEDED);
      results.push({ topic: topic.name, partitionResult });
    }
  } else {
    for (const { topic: name, partitions } of request.topicPartitions) {
      const topic = state.image.topic(name);
      const rules = electionRulesOf(state, name);
      const electNamed = (partitionId: number): ApiError =>
        topic === undefined
          ? apiError("UNKNOWN_TOPIC_OR_PARTITION", `No such topic as ${name}`)
          : elect(topic, partitionId, rules);
      const partitionResult = Array.from(new Set(partitions), (partitionId) =>
        resultOf(partitionId, electNamed(partitionId)),
      );
      results.push({ topic: name, partitionResult });
    }
  }
  if (records.length > RECORDS_PER_REQUEST_MAX) {
    return { records: [], reply: refuseAll(request, tooManyRecords) };
  }
  return { records, reply: response(ErrorCode.NONE, results) };
}

const nothingFound: FindingsOf = () => ({ logs: new Map(), waitedMs: 0 });

interface ElectionOptions {
  readonly election: Election;
  readonly rules: ElectionRules;
  readonly findingsOf?: FindingsOf;
}

function electionOf(electionType: number): Election | undefined {
  if (electionType === ElectionType.PREFERRED) return "preferred";
  return electionType === ElectionType.UNCLEAN ? "unclean" : undefined;
}

/** Elects the leader of one partition; returns the record, or why there is none. */
export function electLeader(
  state: ControllerState,
  topic: TopicImage,
  partitionId: number,
  { election, rules, findingsOf = nothingFound }: ElectionOptions,
): ClusterRecord | ApiError {
  const partition = topic.partitions[partitionId];
  if (partition === undefined) {
    const message = `No such partition as ${topic.name}-${partitionId}`;
    return apiError("UNKNOWN_TOPIC_OR_PARTITION", message);
  }
  const { leader, replicas } = partition;
  const isElected = election === "preferred" ? leader === replicas[0] : leader !== NO_LEADER;
  if (isElected) {
    return apiError("ELECTION_NOT_NEEDED", "Leader election not needed for topic partition.");
  }
  const record =
    election === "unclean"
      ? recoverPartition(state, topic, partitionId, { rules, findingsOf, isForced: true })
      : partitionChange({
          topicId: topic.id,
          partitionId,
          partition,
          rules,
          isAcceptableLeader: (id) => isAcceptableLeader(state, partition, id),
          election,
        });
  if (record !== undefined && record.value.leader >= 0) return record;
  return election === "preferred"
    ? apiError("PREFERRED_LEADER_NOT_AVAILABLE", "The preferred leader was not available.")
    : apiError(
        "ELIGIBLE_LEADERS_NOT_AVAILABLE",
        "Eligible topic partition leaders are not available.",
      );
}

function refuseAll(
  { topicPartitions }: ElectLeadersRequest,
  error: ApiError,
): ElectLeadersResponse {
  const results = (topicPartitions ?? []).map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((partitionId) => resultOf(partitionId, error)),
  }));
  return response(error.code, results);
}

function resultOf(partitionId: number, { code, message }: ApiError) {
  return { partitionId, errorCode: code, errorMessage: message };
}

function response(errorCode: ErrorCode, results: TopicResult[]): ElectLeadersResponse {
  return { throttleTimeMs: 0, errorCode, replicaElectionResults: results };
}
