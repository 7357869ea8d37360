import type { BrokerConfig } from "../../config/broker-config.ts";
import { replicaSelectorOf } from "../../config/replica-selectors.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { AclOperation, UNDEFINED_EPOCH } from "../../../common/protocol/constants.ts";
import type { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { FetchRequest } from "../../../common/protocol/messages/fetch.ts";
import type { Access } from "../../../common/security/authorizer/access.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { Steps } from "../turns/turns.ts";
import type { SessionRequest } from "./active-partitions.ts";
import type { FetchPartition } from "./fetch-partition.ts";
import type { FetchMemory, Reader } from "./memory.ts";
import type { FetchRegions } from "./regions.ts";
import {
  FINAL_EPOCH,
  INITIAL_EPOCH,
  NO_SESSION,
  fetchPartitionKey,
  type FetchSession,
  type FetchSessions,
} from "./session.ts";

/** From here clients send their rack, and can read from followers (KIP-392). */
const RACK_VERSION = 11;
/** From here topics are named by id (KIP-516). */
const TOPIC_ID_VERSION = 13;
/** Partitions after which other requests may have their turn. */
export const STEP_PARTITIONS = 64;

/** What a fetch asks for, together with its session. It keeps nothing of the request. */
export interface FetchPlan {
  readonly session: FetchSession | undefined;
  /** The response leaves out the partitions in which nothing has changed. */
  readonly incremental: boolean;
  /** Set for an incremental fetch. */
  readonly sessionRequest: SessionRequest | undefined;
  readonly partitions: Map<string, FetchPartition>;
  readonly usesTopicIds: boolean;
  readonly maxBytes: number;
  readonly reader: Reader;
  /** Whether the response may have regions of files. */
  readonly acceptsRegion: () => boolean;
  readonly isolationLevel: number;
  /** The broker that fetches; `undefined` for a client. */
  readonly follower: Follower | undefined;
  /** The client may read from followers. */
  readonly readsFromFollowers: boolean;
  /** Leaders send the client to followers in this rack; `undefined` if they don't. */
  readonly rack: string | undefined;
  /** Whether the client may read a topic; `undefined` if it may read all. */
  readonly mayRead: ((topic: string) => boolean) | undefined;
}

/** A broker that fetches to replicate partitions. */
export interface Follower {
  readonly brokerId: number;
  /** Epoch of its registration; −1 from brokers that don't send it. */
  readonly brokerEpoch: number;
}

interface Parts {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly metadata: MetadataView;
  readonly fetchSessions: FetchSessions;
  readonly fetchMemory: FetchMemory;
  readonly fetchRegions: FetchRegions;
}

/** The plan of a request, or the error of its session. */
export function* planFetch(
  request: FetchRequest,
  context: RequestContext,
  broker: Parts,
): Steps<FetchPlan | ErrorCode> {
  const wanted = new Map<string, FetchPartition>();
  for (const topic of request.topics) {
    for (const partition of topic.partitions) {
      const one = toFetchPartition(topic, partition, context, broker);
      if (wanted.set(one.key, one).size % STEP_PARTITIONS === 0) yield;
    }
  }
  return planFor(wanted, request, context, broker);
}

/** Like {@link planFetch}, but returns `undefined` if the request names too many partitions for one step. */
export function planSmallFetch(
  request: FetchRequest,
  context: RequestContext,
  broker: Parts,
): FetchPlan | ErrorCode | undefined {
  const wanted = new Map<string, FetchPartition>();
  let count = 0;
  for (const topic of request.topics) {
    count += topic.partitions.length;
    if (count > STEP_PARTITIONS) return undefined;
    for (const partition of topic.partitions) {
      const one = toFetchPartition(topic, partition, context, broker);
      wanted.set(one.key, one);
    }
  }
  return planFor(wanted, request, context, broker);
}

function planFor(
  wanted: Map<string, FetchPartition>,
  request: FetchRequest,
  context: RequestContext,
  { clock, config, metadata, fetchSessions, fetchMemory, fetchRegions }: Parts,
): FetchPlan | ErrorCode {
  const { apiVersion, access } = context;
  const usesTopicIds = apiVersion >= TOPIC_ID_VERSION;
  const { sessionId, sessionEpoch } = request;
  const nowMs = clock.monotonicMs();
  const follower = followerOf(request);
  // Replication takes a right to the cluster, and gives one to every topic.
  const mayReplicate =
    follower !== undefined && access?.toCluster(AclOperation.CLUSTER_ACTION) !== false;
  const readsFromFollowers = follower === undefined && apiVersion >= RACK_VERSION;
  const isRackAware = replicaSelectorOf(config.get("replica.selector.class")) === "rack-aware";
  const rack = readsFromFollowers && isRackAware ? request.rackId : undefined;
  let session: FetchSession | undefined;
  let incremental = false;
  if (sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH) {
    if (sessionId !== NO_SESSION) fetchSessions.remove(sessionId);
    if (sessionEpoch === INITIAL_EPOCH) {
      // The precedence of followers takes the right to replicate.
      session = fetchSessions.create(usesTopicIds, wanted, nowMs, { isFollower: mayReplicate });
    }
  } else {
    const found = fetchSessions.find(sessionId, sessionEpoch, usesTopicIds);
    if (found.kind === "error") return found.errorCode;
    const forgotten =
      request.forgottenTopicsData.length === 0 ? [] : forgottenKeys(request, usesTopicIds);
    incremental = fetchSessions.update(found.session, wanted, forgotten, nowMs);
    if (incremental) session = found.session;
  }
  const partitions = session?.partitions ?? wanted;
  const checked = mayReplicate ? undefined : access;
  const termsEpoch = (): number =>
    (follower === undefined
      ? checked?.aclVersion
      : metadata.image.brokers.get(follower.brokerId)?.epoch) ?? -1;
  const sessionRequest = incremental
    ? { atMs: nowMs, apiVersion, follower, rack, identity: checked?.identity, termsEpoch }
    : undefined;
  if (sessionRequest !== undefined) session?.active.begin(sessionRequest);
  const mayRead =
    checked && readRightsOf(checked, follower, session?.active.list() ?? wanted.values());
  return {
    session,
    incremental,
    sessionRequest,
    partitions,
    usesTopicIds,
    maxBytes: Math.min(request.maxBytes, config.get("fetch.max.bytes")),
    reader: { connection: context.connection, followerId: follower?.brokerId },
    // Whole copies are quicker than copies in pieces, but they stay in memory until the client has read them.
    acceptsRegion: () =>
      fetchRegions.areAccepted(context) ||
      (fetchMemory.isShort && context.connection.copiesRegions === true),
    isolationLevel: request.isolationLevel,
    follower,
    readsFromFollowers,
    rack,
    mayRead,
  };
}

/** The rights of a client that does not replicate, or may not. */
function readRightsOf(
  access: Access,
  follower: Follower | undefined,
  partitions: Iterable<FetchPartition>,
): FetchPlan["mayRead"] {
  if (follower !== undefined) return () => false;
  const { READ } = AclOperation;
  const names = [...partitions].map(({ topic }) => topic).filter((name) => name !== "");
  const known = new Set(names);
  const readable = access.topicsFor(READ, names);
  const { aclVersion } = access;
  // During the fetch the ACLs may change, an idle partition may become active, and the name of a topic id may become known.
  return (topic) =>
    known.has(topic) && access.aclVersion === aclVersion
      ? readable.has(topic)
      : access.toTopic(READ, topic);
}

/** Brokers send their id; clients −1, or −2 to read from any replica. */
function followerOf({ replicaId, replicaState }: FetchRequest): Follower | undefined {
  const brokerId = Math.max(replicaId, replicaState.replicaId);
  return brokerId < 0 ? undefined : { brokerId, brokerEpoch: replicaState.replicaEpoch };
}

type RequestedTopic = FetchRequest["topics"][number];

function toFetchPartition(
  topic: RequestedTopic,
  wanted: RequestedTopic["partitions"][number],
  { apiVersion }: RequestContext,
  { metadata }: Parts,
): FetchPartition {
  const usesTopicIds = apiVersion >= TOPIC_ID_VERSION;
  return {
    key: fetchPartitionKey(usesTopicIds ? topic.topicId : topic.topic, wanted.partition),
    order: 0,
    topic: usesTopicIds ? (metadata.topicName(topic.topicId) ?? "") : topic.topic,
    topicId: topic.topicId,
    partition: wanted.partition,
    fetchOffset: wanted.fetchOffset,
    currentLeaderEpoch: Math.max(UNDEFINED_EPOCH, wanted.currentLeaderEpoch),
    lastFetchedEpoch: wanted.lastFetchedEpoch,
    logStartOffset: wanted.logStartOffset,
    partitionMaxBytes: wanted.partitionMaxBytes,
    sentHighWatermark: -1,
    sentLogStartOffset: -1,
  };
}

/** Keys of the partitions that the client removes from its session. */
function* forgottenKeys(request: FetchRequest, usesTopicIds: boolean): Generator<string> {
  for (const forgotten of request.forgottenTopicsData) {
    const topic = usesTopicIds ? forgotten.topicId : forgotten.topic;
    for (const partition of forgotten.partitions) yield fetchPartitionKey(topic, partition);
  }
}
