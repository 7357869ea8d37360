import { DIRECTORY_LOST, fullDirectoryId, type Uuid } from "../../../common/core/uuid.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { recordVersionsAt, supports } from "../../metadata/features.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  assignReplicasToDirsRequest,
  assignReplicasToDirsResponse,
  type AssignReplicasToDirsRequest,
  type AssignReplicasToDirsResponse,
} from "../../../common/protocol/messages/assign-replicas-to-dirs.ts";
import type { ChangeReason, ControllerApi } from "../rules/controller-api.ts";
import { metadataVersionOf, type ControllerState, type Decision } from "../rules/decision.ts";
import { remoteCall } from "../rules/remote-call.ts";
import {
  electionRulesOf,
  isAcceptableLeader,
  isDirectoryFull,
  isDirectoryLost,
  isDirectoryOnline,
} from "../rules/election-rules.ts";
import { emptyChange, partitionChange, type PartitionChange } from "../rules/partition-change.ts";

export const assignReplicasToDirs: ControllerApi<
  AssignReplicasToDirsRequest,
  AssignReplicasToDirsResponse
> = {
  call: remoteCall(assignReplicasToDirsRequest, assignReplicasToDirsResponse),
  answer: (controller, request) =>
    controller.submit((state) => decideAssignReplicasToDirs(state, request), {
      inParts: true,
      reason: reasonOf(request),
    }),
  refuse: (_request, { code }) => response(code, []),
};

/**
 * AssignReplicasToDirs (KIP-858): the directories in which a broker keeps its replicas. A replica in a directory that has
 * failed meanwhile is out of sync. So is one in a directory that is full, unless no other replica can lead. A replica that
 * is reported as lost is damaged, and is no eligible leader either.
 */
export function decideAssignReplicasToDirs(
  state: ControllerState,
  request: AssignReplicasToDirsRequest,
): Decision<AssignReplicasToDirsResponse> {
  const broker = state.image.brokers.get(request.brokerId);
  if (broker?.epoch !== request.brokerEpoch) {
    return { records: [], reply: response(ErrorCode.STALE_BROKER_EPOCH, []) };
  }
  if (!supports(metadataVersionOf(state.image), "directoryAssignment")) {
    return { records: [], reply: response(ErrorCode.UNSUPPORTED_VERSION, []) };
  }
  const records: ClusterRecord[] = [];
  const directories = request.directories.map(({ id, topics }) => ({
    id,
    topics: topics.map(({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex }) => {
        const assigned = assign(state, broker.id, { topicId, partitionIndex, directoryId: id });
        if (typeof assigned === "object") records.push(assigned);
        const errorCode = typeof assigned === "number" ? assigned : ErrorCode.NONE;
        return { partitionIndex, errorCode };
      }),
    })),
  }));
  return { records, reply: response(ErrorCode.NONE, directories) };
}

function reasonOf({ brokerId }: AssignReplicasToDirsRequest): ChangeReason {
  return (image, partition) => {
    const subject = `broker ${brokerId} reports that the log directory of its replica`;
    if (partition === undefined || isDirectoryOnline(image, partition, brokerId)) {
      return `${subject} was replaced or has space again`;
    }
    if (isDirectoryLost(partition, brokerId))
      return `broker ${brokerId} reports its replica as lost`;
    return `${subject} is ${isDirectoryFull(image, partition, brokerId) ? "full" : "offline"}`;
  };
}

/** The record, `undefined` if the directory is known already, or an error code. */
function assign(
  state: ControllerState,
  brokerId: number,
  replica: {
    readonly topicId: Uuid;
    readonly partitionIndex: number;
    readonly directoryId: Uuid;
  },
): ClusterRecord | ErrorCode | undefined {
  const { topicId, partitionIndex, directoryId } = replica;
  const topic = state.image.topicById(topicId);
  if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
  const partition = topic.partitions[partitionIndex];
  if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const place = partition.replicas.indexOf(brokerId);
  if (place < 0) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  const logDirs = state.image.brokers.get(brokerId)?.logDirs ?? [];
  const isOnline =
    logDirs.length === 0 ? directoryId !== DIRECTORY_LOST : logDirs.includes(directoryId);
  const isFull = logDirs.includes(fullDirectoryId(directoryId));
  const wasFull = isDirectoryFull(state.image, partition, brokerId);
  const isLost = directoryId === DIRECTORY_LOST;
  const mustLeave =
    (isFull || (isLost && partition.leader !== NO_LEADER)) && partition.isr.includes(brokerId);
  if (partition.directories[place] === directoryId && !mustLeave) return undefined;
  // The directory that had the records is gone, so this is a new log. From this record on nothing else tells the two apart,
  // and its clean election would empty the other replicas.
  const isNew =
    (isOnline || isFull) &&
    !wasFull &&
    partition.leader !== brokerId &&
    !isDirectoryOnline(state.image, partition, brokerId);
  const rules = electionRulesOf(state, topic.name);
  const targetIsr = partition.isr.filter((id) => id !== brokerId);
  // Without eligible leader replicas the last one stays in sync, so it keeps its lost directory until a recovery.
  const isLastInSync = !rules.elrEnabled && targetIsr.length === 0;
  if (isNew && isLastInSync && partition.replicas.length > 1) return undefined;
  const directories = partition.directories.with(place, directoryId);
  const intent = { topicId, partitionId: partitionIndex, partition, rules };
  let change: PartitionChange | undefined;
  if (!isOnline || isNew) {
    change = partitionChange({
      ...intent,
      targetIsr,
      uncleanShutdown: isNew || isLost ? [brokerId] : [],
      isAcceptableLeader: (id) => id !== brokerId && isAcceptableLeader(state, partition, id),
    });
  } else if (wasFull && partition.leader === NO_LEADER) {
    const after = { ...partition, directories };
    change = partitionChange({
      ...intent,
      isAcceptableLeader: (id) => isAcceptableLeader(state, after, id),
    });
  }
  // A leader with a full disk still serves consumers, which is better than no leader.
  if (isFull && change?.value.leader === NO_LEADER) return undefined;
  const value = { ...(change?.value ?? emptyChange(topicId, partitionIndex)), directories };
  if (isNew && partition.lastKnownElr.includes(brokerId)) value.lastKnownElr = [];
  const version = recordVersionsAt(metadataVersionOf(state.image)).partitionChange;
  return { kind: "PartitionChangeRecord", version, value };
}

function response(
  errorCode: ErrorCode,
  directories: AssignReplicasToDirsResponse["directories"],
): AssignReplicasToDirsResponse {
  return { throttleTimeMs: 0, errorCode, directories };
}
