import { ListOffsetsTimestamp as Special } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
  type ListOffsetsRequest,
  type ListOffsetsResponseInput,
} from "../../../common/protocol/messages/list-offsets.ts";
import { hasRecordsOnlyInBucket } from "../../tiering/reading/tiered-partition.ts";
import type { TimeSearchResult } from "../../tiering/reading/time-search.ts";
import type { Answer } from "../request/answer.ts";
import type { Partition } from "../partition/partition.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<"config" | "replicas" | "tiering">;

type TopicAnswer = NonNullable<ListOffsetsResponseInput["topics"]>[number];
type PartitionAnswer = NonNullable<TopicAnswer["partitions"]>[number];
type Wanted = ListOffsetsRequest["topics"][number]["partitions"][number];

/** The versions from which the timestamps with a meaning of their own are allowed. */
const specialSince = new Map<number, number>([
  [Special.LATEST, 0],
  [Special.EARLIEST, 0],
  [Special.MAX_TIMESTAMP, 7],
  [Special.EARLIEST_LOCAL, 8],
  [Special.LATEST_TIERED, 9],
  [Special.EARLIEST_PENDING_UPLOAD, 11],
]);
const READ_COMMITTED = 1;
const OFFSET_NOT_AVAILABLE_VERSION = 5;
/** A debugging client that reads from any replica. */
const DEBUGGING_REPLICA_ID = -2;

/**
 * ListOffsets, versions 1 to 11. A search by time that has much to read answers later.
 *
 * v2 isolation level (KIP-98). v4 leader epochs (KIP-320). v5 OFFSET_NOT_AVAILABLE (KIP-207). v6 flexible. v7 greatest timestamp
 * (KIP-734). v8 earliest local, v9 latest tiered (KIP-1005) and v11 earliest pending upload offset (KIP-1023).
 * v10 timeout of a search in the bucket (KIP-1075).
 */
function handle(
  request: ListOffsetsRequest,
  context: RequestContext,
  broker: Parts,
): Answer<ListOffsetsResponseInput> {
  const topics = new Map<string, Map<number, PartitionAnswer>>();
  const searches: Promise<void>[] = [];
  for (const { name, partitions } of request.topics) {
    const answers = topics.getOrInsert(name, new Map<number, PartitionAnswer>());
    for (const wanted of partitions) {
      const { partitionIndex } = wanted;
      const find = () => listOffset(broker, context, request, name, wanted);
      const answer = answers.has(partitionIndex)
        ? refuse(wanted, ErrorCode.INVALID_REQUEST)
        : (broker.replicas.partitionOf(name, partitionIndex)?.flushAcknowledged()?.then(find) ??
          find());
      if (answer instanceof Promise) {
        // The result of the search takes this place, unless the partition is named again.
        const place = refuse(wanted, ErrorCode.UNKNOWN_SERVER_ERROR);
        answers.set(partitionIndex, place);
        searches.push(answer.then((found) => void Object.assign(place, found)));
      } else answers.set(partitionIndex, answer);
    }
  }
  const response = (): ListOffsetsResponseInput => ({
    topics: Array.from(topics, ([name, answers]) => ({ name, partitions: [...answers.values()] })),
  });
  return searches.length === 0 ? response() : Promise.all(searches).then(response);
}

function listOffset(
  broker: Parts,
  context: RequestContext,
  request: ListOffsetsRequest,
  topic: string,
  wanted: Wanted,
): PartitionAnswer | Promise<PartitionAnswer> {
  const { timestamp } = wanted;
  if (timestamp < 0 && context.apiVersion < (specialSince.get(timestamp) ?? Infinity)) {
    return refuse(wanted, ErrorCode.UNSUPPORTED_VERSION);
  }
  const partition = broker.replicas.partitionOf(topic, wanted.partitionIndex);
  if (partition === undefined) {
    return refuse(wanted, broker.replicas.missingReplicaError(topic, wanted.partitionIndex));
  }
  const check =
    request.replicaId === DEBUGGING_REPLICA_ID
      ? partition.checkReplica(wanted.currentLeaderEpoch)
      : partition.checkLeader(wanted.currentLeaderEpoch, request.replicaId);
  if (check !== ErrorCode.NONE) return refuse(wanted, check);
  const { log, leaderEpoch } = partition;
  const isConsumer = request.replicaId === -1;
  const committed = request.isolationLevel === READ_COMMITTED;
  const end = !isConsumer
    ? log.logEndOffset
    : committed
      ? partition.lastStableOffset
      : partition.highWatermark;
  // The log may have more committed records than this leader knows: their end is not known yet.
  const isEndUnknown = isConsumer && partition.isWatermarkLagging;
  const unavailable =
    context.apiVersion >= OFFSET_NOT_AVAILABLE_VERSION
      ? ErrorCode.OFFSET_NOT_AVAILABLE
      : ErrorCode.LEADER_NOT_AVAILABLE;
  const answer = (found: Found | undefined): PartitionAnswer => ({
    partitionIndex: wanted.partitionIndex,
    errorCode: ErrorCode.NONE,
    timestamp: found?.timestamp ?? -1,
    offset: found?.offset ?? -1,
    // Older versions lack the field.
    leaderEpoch: context.apiVersion >= 4 ? (found?.leaderEpoch ?? -1) : -1,
  });
  const lookedUp = ({ errorCode, found }: TimeSearchResult): PartitionAnswer => {
    if (errorCode !== ErrorCode.NONE) return refuse(wanted, errorCode);
    // A search that has taken several turns may have read a log that was cut meanwhile.
    if (partition.leaderEpoch !== leaderEpoch) {
      return refuse(wanted, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    const isBeyond = found === undefined || found.offset >= end;
    if (isBeyond && isEndUnknown) return refuse(wanted, unavailable);
    return answer(isBeyond ? undefined : found);
  };
  if (timestamp === Special.LATEST && isEndUnknown) return refuse(wanted, unavailable);
  if (timestamp < 0 && timestamp !== Special.MAX_TIMESTAMP) {
    return answer(findPlace(partition, timestamp, end));
  }
  const lookup = searchByTime(broker, partition, timestamp, request);
  return lookup instanceof Promise ? lookup.then(lookedUp) : lookedUp(lookup);
}

function searchByTime(
  { config, tiering }: Parts,
  partition: Partition,
  timestamp: number,
  request: ListOffsetsRequest,
): TimeSearchResult | Promise<TimeSearchResult> {
  const { log } = partition;
  const timeoutMs =
    request.timeoutMs > 0
      ? request.timeoutMs
      : config.get("remote.list.offsets.request.timeout.ms");
  const searched =
    tiering !== undefined && log.config.tiered
      ? tiering.reader.search(partition, { timeoutMs })
      : log;
  return timestamp === Special.MAX_TIMESTAMP
    ? searched.maxTimestamp()
    : searched.offsetForTimestamp(timestamp);
}

interface Found {
  readonly offset: number;
  readonly timestamp: number;
  readonly leaderEpoch: number;
}

function findPlace(partition: Partition, timestamp: number, end: number): Found | undefined {
  const { log } = partition;
  const at = (offset: number): Found => ({
    offset,
    timestamp: -1,
    leaderEpoch: log.epochOf(offset) ?? -1,
  });
  const highestTiered = log.config.tiered ? log.tiering.highestOffset : -1;
  switch (timestamp) {
    case Special.LATEST:
      return { offset: end, timestamp: -1, leaderEpoch: partition.leaderEpoch };
    case Special.EARLIEST:
      return at(log.logStartOffset);
    case Special.EARLIEST_LOCAL:
      return at(log.localStartOffset);
    case Special.LATEST_TIERED:
      return highestTiered < 0 ? undefined : at(highestTiered);
    default: {
      const isUnknown = highestTiered < 0 && hasRecordsOnlyInBucket(log);
      return !log.config.tiered || isUnknown
        ? undefined
        : at(Math.max(highestTiered + 1, log.logStartOffset));
    }
  }
}

function refuse(wanted: Wanted, errorCode: number): PartitionAnswer {
  return { partitionIndex: wanted.partitionIndex, errorCode };
}

export const listOffsets = route(listOffsetsRequest, listOffsetsResponse, handle);
