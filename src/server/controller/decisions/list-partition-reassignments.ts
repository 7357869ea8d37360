import { valuesByKey } from "../../../common/core/persistent-map.ts";
import type { TopicImage } from "../../metadata/image.ts";
import {
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponse,
} from "../../../common/protocol/messages/list-partition-reassignments.ts";
import type { ControllerApi } from "../rules/controller-api.ts";
import { noError, type ApiError, type ControllerState, type Decision } from "../rules/decision.ts";
import { isReassigning } from "../rules/reassignment.ts";
import { remoteCall } from "../rules/remote-call.ts";

type Request = ListPartitionReassignmentsRequest;
type Response = ListPartitionReassignmentsResponse;

export const listPartitionReassignments: ControllerApi<Request, Response> = {
  call: remoteCall(listPartitionReassignmentsRequest, listPartitionReassignmentsResponse),
  answer: (controller, request) =>
    controller.submit((state) => decideListPartitionReassignments(state, request)),
  refuse: (_request, error) => response(error, []),
};

/** ListPartitionReassignments (KIP-455): the reassignments that are not complete, of all topics or of some. */
export function decideListPartitionReassignments(
  { image }: ControllerState,
  { topics }: Request,
): Decision<Response> {
  const ongoing: Response["topics"][number][] = [];
  const add = (topic: TopicImage, indexes: Iterable<number>): void => {
    const partitions = reassigningIn(topic, indexes);
    if (partitions.length > 0) ongoing.push({ name: topic.name, partitions });
  };
  if (topics === null) {
    for (const topic of valuesByKey(image.topicsByName)) add(topic, topic.partitions.keys());
  } else {
    for (const { name, partitionIndexes } of topics) {
      const topic = image.topic(name);
      if (topic !== undefined) add(topic, partitionIndexes);
    }
  }
  return { records: [], reply: response(noError, ongoing) };
}

function reassigningIn({ partitions }: TopicImage, indexes: Iterable<number>) {
  const ongoing: Response["topics"][number]["partitions"][number][] = [];
  for (const partitionIndex of indexes) {
    const partition = partitions[partitionIndex];
    if (partition === undefined || !isReassigning(partition)) continue;
    const { replicas, addingReplicas, removingReplicas } = partition;
    ongoing.push({ partitionIndex, replicas, addingReplicas, removingReplicas });
  }
  return ongoing;
}

function response({ code, message }: ApiError, topics: Response["topics"]): Response {
  return { throttleTimeMs: 0, errorCode: code, errorMessage: message, topics };
}
