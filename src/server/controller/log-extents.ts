/**
 * Asks a broker where its replicas end. Apache Kafka 4.4 does not have the request of KIP-966 for that, so two others
 * take its place, which its brokers answer as Moldau's do, also without a leader.
 */
import type { PeerConnections } from "../raft/peers/peer-connections.ts";
import { AclOperation } from "../../common/protocol/constants.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import { fetchRequest, fetchResponse } from "../../common/protocol/messages/fetch.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../common/protocol/messages/list-offsets.ts";
import { metadataRequest, metadataResponse } from "../../common/protocol/messages/metadata.ts";
import type { BrokerAddress } from "../../common/wire/address.ts";
import { apiCall } from "../../common/wire/api-call.ts";
import { WireError } from "../../common/wire/wire-error.ts";
import type { LogExtent } from "./rules/log-comparison.ts";

const fetchCall = apiCall(fetchRequest, fetchResponse);
const listOffsetsCall = apiCall(listOffsetsRequest, listOffsetsResponse);
const metadataCall = apiCall(metadataRequest, metadataResponse);
/** With this replica id any replica answers ListOffsets, and counts records that are not committed. */
const DEBUGGING_REPLICA_ID = -2;
/** Timestamps of ListOffsets. */
const LATEST = -1;
const EARLIEST = -2;

/** A partition without a leader. A broker answers only in this leader epoch, in which its log does not change. */
export interface AskedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly leaderEpoch: number;
}

/** A connection to one broker. */
export interface AskedBroker {
  readonly connections: Pick<PeerConnections, "request">;
  readonly address: BrokerAddress;
}

/**
 * The search for the epochs of a log. It first bisects the range from `low` to `high` for the epoch
 * of the last record, and then walks back to the log start, with one request for each epoch.
 */
interface Search extends AskedPartition {
  readonly asked: AskedPartition;
  readonly startOffset: number;
  readonly endOffset: number;
  low: number;
  high: number;
  highWatermark: number;
  /** The epochs that the walk has found, the latest first. */
  readonly epochs: LogExtent["epochs"][number][];
  /** The epoch before those, and its end. */
  earlier?: { readonly epoch: number; readonly endOffset: number };
}

/**
 * The extents of a broker's logs. A partition for which it answers with an error is left out.
 * @throws WireError, also if this node may read none of the partitions
 */
export async function askLogExtents(
  broker: AskedBroker,
  partitions: readonly AskedPartition[],
): Promise<Map<AskedPartition, LogExtent>> {
  const starts = await listOffsets(broker, partitions, EARLIEST);
  const ends = await listOffsets(broker, partitions, LATEST);
  let searches = partitions.flatMap((asked): Search[] => {
    const key = keyOf(asked.topic, asked.partition);
    const [start, end] = [starts.get(key), ends.get(key)];
    if (start === undefined || end === undefined) return [];
    const [startOffset, endOffset] = [start.offset, end.offset];
    const emptyEpoch = endOffset === 0 ? -1 : start.leaderEpoch;
    // A range of two epochs takes at least one fetch, whose answer has the high watermark.
    const [low, high] =
      startOffset < endOffset ? [0, Math.max(1, asked.leaderEpoch)] : [emptyEpoch, emptyEpoch];
    return [
      {
        ...asked,
        asked,
        startOffset,
        endOffset,
        low,
        high,
        highWatermark: startOffset,
        epochs: [],
      },
    ];
  });
  const extents = new Map<AskedPartition, LogExtent>();
  for (;;) {
    for (const search of searches.filter(isComplete)) extents.set(search.asked, extentOf(search));
    searches = searches.filter((search) => !isComplete(search));
    if (searches.length === 0) return extents;
    searches = await advance(broker, searches, extents.size > 0);
  }
}

/** The epoch whose start the walk looks for, and its end. */
function walkedEpoch({ earlier, low, endOffset }: Search): NonNullable<Search["earlier"]> {
  return earlier ?? { epoch: low, endOffset };
}

function isComplete(search: Search): boolean {
  const { epoch, endOffset } = walkedEpoch(search);
  return search.low === search.high && (epoch <= 0 || endOffset <= search.startOffset);
}

function extentOf(search: Search): LogExtent {
  const { startOffset, endOffset, highWatermark, low } = search;
  const first = walkedEpoch(search);
  const epochs = search.epochs.toReversed();
  // No request can ask for the end of the epoch before 0.
  if (first.epoch === 0 && first.endOffset > startOffset) epochs.unshift({ epoch: 0, startOffset });
  return { startOffset, endOffset, highWatermark, lastEpoch: low, epochs };
}

/**
 * Checks the connection, the login and the permissions that {@link askLogExtents} needs.
 * @throws WireError
 */
export async function checkAccess(
  { connections, address }: AskedBroker,
  topics: readonly string[],
): Promise<void> {
  const response = await connections.request(address, metadataCall, {
    topics: topics.map((name) => ({ name })),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  });
  const denied = response.topics.find(({ errorCode, topicAuthorizedOperations }) =>
    errorCode === ErrorCode.NONE
      ? (topicAuthorizedOperations & (1 << AclOperation.READ)) === 0
      : errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  );
  if (denied !== undefined) throw readDenied();
}

interface ListedOffset {
  readonly offset: number;
  readonly leaderEpoch: number;
}

async function listOffsets(
  { connections, address }: AskedBroker,
  partitions: readonly AskedPartition[],
  timestamp: number,
): Promise<Map<string, ListedOffset>> {
  const topics = Array.from(
    Map.groupBy(partitions, ({ topic }) => topic),
    ([name, asked]) => ({
      name,
      partitions: asked.map(({ partition, leaderEpoch }) => {
        return { partitionIndex: partition, currentLeaderEpoch: leaderEpoch, timestamp };
      }),
    }),
  );
  const request = { replicaId: DEBUGGING_REPLICA_ID, topics };
  const response = await connections.request(address, listOffsetsCall, request);
  const offsets = new Map<string, ListedOffset>();
  for (const { name, partitions: answers } of response.topics) {
    for (const { partitionIndex, errorCode, offset, leaderEpoch } of answers) {
      if (errorCode === ErrorCode.NONE)
        offsets.set(keyOf(name, partitionIndex), { offset, leaderEpoch });
    }
  }
  checkRights(response.topics.flatMap(({ partitions: answers }) => answers));
  return offsets;
}

/**
 * One step of each search; returns those that go on. A fetch beyond the end of a log is answered with the offset at which
 * the fetch's epoch ends there (KIP-595), or with OFFSET_OUT_OF_RANGE if the log has only older epochs.
 */
async function advance(
  { connections, address }: AskedBroker,
  searches: Search[],
  hasAnswers: boolean,
): Promise<Search[]> {
  const topics = Array.from(
    Map.groupBy(searches, ({ topicId }) => topicId),
    ([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map((search) => ({
        partition: search.partition,
        currentLeaderEpoch: search.leaderEpoch,
        fetchOffset: search.endOffset + 1,
        lastFetchedEpoch:
          search.low < search.high ? middleOf(search) : walkedEpoch(search).epoch - 1,
        partitionMaxBytes: 0,
      })),
    }),
  );
  const response = await connections.request(address, fetchCall, {
    maxWaitMs: 0,
    minBytes: 0,
    topics,
  });
  const answers = new Map(
    response.responses.flatMap(({ topicId, partitions }) =>
      partitions.map((answer) => [keyOf(topicId, answer.partitionIndex), answer] as const),
    ),
  );
  if (!hasAnswers) checkRights([...answers.values()]);
  return searches.filter((search) => {
    const answer = answers.get(keyOf(search.topicId, search.partition));
    const isBisecting = search.low < search.high;
    if (isBisecting && answer?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      search.high = middleOf(search);
      return true;
    }
    if (answer?.errorCode !== ErrorCode.NONE || answer.divergingEpoch.endOffset < 0) return false;
    search.highWatermark = answer.highWatermark;
    if (!isBisecting) walkBack(search, answer.divergingEpoch);
    else if (answer.divergingEpoch.endOffset < search.endOffset) search.low = middleOf(search) + 1;
    else search.high = middleOf(search);
    return true;
  });
}

function walkBack(search: Search, earlier: NonNullable<Search["earlier"]>): void {
  const { epoch, endOffset } = walkedEpoch(search);
  if (earlier.endOffset < endOffset) {
    search.epochs.push({ epoch, startOffset: Math.max(search.startOffset, earlier.endOffset) });
    search.earlier = earlier;
  } else {
    // All epochs below the first one of a log end where that one begins.
    search.earlier = { epoch: -1, endOffset };
  }
}

function checkRights(answers: readonly { readonly errorCode: number }[]): void {
  const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  if (answers.length === 0 || answers.some((answer) => answer.errorCode !== errorCode)) return;
  throw readDenied();
}

function readDenied(): WireError {
  const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return new WireError("REFUSED", "the controller's user may not read all topics", { errorCode });
}

function middleOf({ low, high }: Search): number {
  return Math.floor((low + high) / 2);
}

function keyOf(topic: string, partition: number): string {
  return `${topic} ${partition}`;
}
