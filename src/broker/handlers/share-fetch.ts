import { ErrorCode } from "../../protocol/error-code.ts";
import {
  shareFetchRequest,
  shareFetchResponse,
  type ShareFetchRequest,
  type ShareFetchResponseInput,
} from "../../protocol/messages/share-fetch.ts";
import type { ElementOf } from "../../protocol/schema.ts";
import { PendingFetch, type FetchSource } from "../fetch/wait.ts";
import type { RequestContext } from "../request/request-context.ts";
import { leaderEndpoints, leaderOf } from "../share/share-leader.ts";
import { SharePartition, type AcquiredRecords } from "../share/share-partition.ts";
import {
  acknowledgePartition,
  checkShareMember,
  endWithConnection,
  type ShareMember,
} from "../share/share-requests.ts";
import {
  FINAL_EPOCH,
  INITIAL_EPOCH,
  partitionKey,
  type SessionPartition,
  type ShareSession,
} from "../share/share-sessions.ts";
import { allowedWaitMs } from "../fetch/wait-limit.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<"clock" | "config" | "metadata" | "observer" | "readyFetches" | "shareGroups">;
type TopicAnswer = ElementOf<ShareFetchResponseInput["responses"]>;
type PartitionAnswer = ElementOf<TopicAnswer["partitions"]>;

/** `ShareAcquireMode`: never more than `MaxRecords`, instead of whole batches. */
const RECORD_LIMIT = 1;
/** The most that is read of one partition at a time. */
const PARTITION_BYTES_MAX = 1024 * 1024;

/**
 * ShareFetch, versions 1 and 2 (KIP-932): acknowledges records, then locks more for the member.
 *
 * v2 a strict limit of records (KIP-1206), renewed locks (KIP-1222).
 */
async function handle(
  request: ShareFetchRequest,
  context: RequestContext,
  broker: Parts,
): Promise<ShareFetchResponseInput> {
  const member = checkShareMember(request, context, broker);
  if (typeof member === "number") return refuse(member);
  const { maxBytes, minBytes, maxRecords, maxWaitMs } = request;
  if (request.isRenewAck && [maxBytes, minBytes, maxRecords, maxWaitMs].some((one) => one !== 0)) {
    return refuse(ErrorCode.INVALID_REQUEST);
  }
  const session = openSession(request, member, broker);
  if (typeof session === "number") return refuse(session);
  const answers = new Answers();
  const acknowledged = acknowledge(request, member, broker, answers);
  if (request.shareSessionEpoch === FINAL_EPOCH) {
    await acknowledged;
    await broker.shareGroups.endSession(session);
    return respond(broker, context, member, answers);
  }
  // Before any wait, during which the connection may close.
  endWithConnection(session, context, broker);
  const wantsRecords = maxRecords > 0 && maxBytes > 0;
  if (wantsRecords && minBytes <= 1 && hasAcknowledgements(request)) {
    // Records that the member releases are not free before that is stored, so it gets others. If it got the same ones
    // each time, one member that cannot process them would use up their deliveries, and they would be given up.
    await Promise.all([acknowledged, fetchAll(request, session, member, broker, answers)]);
    // Members that have been waiting come first.
    if (!answers.hasRecords) await new Promise<void>((resolve) => broker.clock.defer(resolve));
  } else await acknowledged;
  if (!wantsRecords || answers.hasRecords) return respond(broker, context, member, answers);
  const untilMs = broker.clock.monotonicMs() + allowedWaitMs(maxWaitMs, context);
  const wait = { untilMs, bytes: Math.min(minBytes, maxBytes) };
  if (wait.bytes > 1 && !(await untilAvailable(session, member, wait, context, broker))) {
    return respond(broker, context, member, answers);
  }
  for (;;) {
    const shared = await fetchAll(request, session, member, broker, answers);
    const isOver = broker.clock.monotonicMs() >= untilMs;
    if (answers.size > 0 || isOver || !broker.shareGroups.sessions.isOpen(session)) break;
    // Records may have come to one partition while the state of another was read.
    if (shared.some(({ hasRecords }) => hasRecords)) {
      await new Promise<void>((resolve) => broker.clock.defer(resolve));
    } else if (!(await grown(shared, { untilMs, bytes: 1 }, context, broker))) break;
  }
  return respond(broker, context, member, answers);
}

function hasAcknowledgements({ topics }: ShareFetchRequest): boolean {
  return topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  );
}

function openSession(
  request: ShareFetchRequest,
  { groupId, memberId }: ShareMember,
  { config, shareGroups }: Parts,
): ShareSession | ErrorCode {
  const { shareSessionEpoch: epoch, topics, forgottenTopicsData } = request;
  const { sessions } = shareGroups;
  if (epoch === INITIAL_EPOCH && hasAcknowledgements(request)) return ErrorCode.INVALID_REQUEST;
  const session =
    epoch === INITIAL_EPOCH
      ? sessions.open(groupId, memberId, config.get("group.share.max.share.sessions"))
      : sessions.find(groupId, memberId, epoch);
  if (session === undefined) return ErrorCode.SHARE_SESSION_LIMIT_REACHED;
  if (typeof session === "number" || epoch === FINAL_EPOCH) return session;
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex: partition } of partitions) {
      session.partitions.set(partitionKey(topicId, partition), { topicId, partition });
    }
  }
  for (const { topicId, partitions } of forgottenTopicsData) {
    for (const partition of partitions) session.partitions.delete(partitionKey(topicId, partition));
  }
  return session;
}

async function acknowledge(
  request: ShareFetchRequest,
  member: ShareMember,
  broker: Parts,
  answers: Answers,
): Promise<void> {
  const running: Promise<void>[] = [];
  for (const { topicId, partitions } of request.topics) {
    for (const { partitionIndex, acknowledgementBatches } of partitions) {
      if (acknowledgementBatches.length === 0) continue;
      const where = { topicId, partition: partitionIndex };
      const batches = acknowledgementBatches;
      const done = acknowledgePartition(broker, member, where, batches, request.isRenewAck);
      running.push(
        done.then((acknowledgeErrorCode) => {
          const currentLeader = leaderOf(broker, where, acknowledgeErrorCode);
          answers.put(where, { acknowledgeErrorCode, currentLeader });
        }),
      );
    }
  }
  await Promise.all(running);
}

/** Locks records of the partitions in turn. Returns the partitions that the fetch can wait for. */
async function fetchAll(
  request: ShareFetchRequest,
  session: ShareSession,
  { mayRead }: ShareMember,
  broker: Parts,
  answers: Answers,
): Promise<SharePartition[]> {
  const shared: SharePartition[] = [];
  let recordsLeft = request.maxRecords;
  let bytesLeft = request.maxBytes;
  for (const [key, where] of inTurn(session)) {
    const partition = mayRead(where.topicId)
      ? await broker.shareGroups.find(session.groupId, where)
      : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    if (!(partition instanceof SharePartition)) {
      answers.put(where, {
        errorCode: partition,
        currentLeader: leaderOf(broker, where, partition),
      });
      continue;
    }
    shared.push(partition);
    // The partition may have been forgotten, or the session ended, while its state or records were read.
    const isStillWanted = (): boolean =>
      broker.shareGroups.sessions.isOpen(session) && session.partitions.has(key);
    if (recordsLeft <= 0 || bytesLeft <= 0) continue;
    const acquired = await partition.acquire({
      isStillWanted,
      memberId: session.memberId,
      maxBytes: Math.min(bytesLeft, PARTITION_BYTES_MAX),
      maxRecords: recordsLeft,
      isStrict: request.shareAcquireMode === RECORD_LIMIT,
      batchSize: request.batchSize,
    });
    if (acquired.errorCode !== ErrorCode.NONE)
      answers.put(where, { errorCode: acquired.errorCode });
    if (acquired.ranges.length === 0) continue;
    answers.put(where, recordsOf(acquired));
    answers.hasRecords = true;
    broker.observer?.topics?.fetched(partition.partition.topic, acquired.records.length, false);
    bytesLeft -= acquired.records.length;
    for (const { firstOffset, lastOffset } of acquired.ranges) {
      recordsLeft -= lastOffset - firstOffset + 1;
    }
  }
  return shared;
}

function recordsOf({ records, ranges }: AcquiredRecords): Partial<PartitionAnswer> {
  return { records: [records], acquiredRecords: [...ranges] };
}

/** The partitions of a session, beginning with another one each time. */
function inTurn(session: ShareSession): [string, SessionPartition][] {
  const partitions = [...session.partitions];
  const first = session.epoch % Math.max(partitions.length, 1);
  return [...partitions.slice(first), ...partitions.slice(0, first)];
}

/** How many bytes a fetch waits for, and how long. */
interface Wait {
  readonly bytes: number;
  readonly untilMs: number;
}

/** Waits for `MinBytes`, or until a partition has an error. Resolves with false when the client is gone. */
async function untilAvailable(
  session: ShareSession,
  { mayRead }: ShareMember,
  { bytes, untilMs }: Wait,
  context: RequestContext,
  broker: Parts,
): Promise<boolean> {
  const { clock, shareGroups } = broker;
  while (clock.monotonicMs() < untilMs && shareGroups.sessions.isOpen(session)) {
    const shared: SharePartition[] = [];
    for (const [, where] of inTurn(session)) {
      const found = mayRead(where.topicId) && (await shareGroups.find(session.groupId, where));
      if (!(found instanceof SharePartition)) return true;
      shared.push(found);
    }
    const missing = shared.reduce((left, { availableBytes }) => left - availableBytes, bytes);
    if (missing <= 0) break;
    if (!(await grown(shared, { bytes: missing, untilMs }, context, broker))) return false;
  }
  return true;
}

/** Waits until there may be more records, or until the time is over. Resolves with false when the client is gone. */
function grown(
  shared: readonly SharePartition[],
  { bytes, untilMs }: Wait,
  context: RequestContext,
  { clock, readyFetches }: Parts,
): Promise<boolean> {
  return new Promise((resolve) => {
    const waiting = new PendingFetch({
      partitions: shared.flatMap((one): FetchSource[] => [one, one.partition]),
      queue: readyFetches,
      bytesMissing: bytes,
      finish: () => resolve(true),
    });
    context.onClosed = () => {
      waiting.cancel();
      resolve(false);
    };
    const waitMs = Math.max(0, untilMs - clock.monotonicMs());
    waiting.park(clock.setTimer(waitMs, () => waiting.expire()));
  });
}

/** The answers for partitions that have something to say. */
class Answers {
  readonly #topics = new Map<string, Map<number, PartitionAnswer>>();

  hasRecords = false;

  get size(): number {
    return this.#topics.size;
  }

  put({ topicId, partition }: SessionPartition, answer: Partial<PartitionAnswer>): void {
    let partitions = this.#topics.get(topicId);
    if (partitions === undefined) {
      partitions = new Map();
      this.#topics.set(topicId, partitions);
    }
    const known = partitions.get(partition) ?? {
      partitionIndex: partition,
      errorCode: ErrorCode.NONE,
      acknowledgeErrorCode: ErrorCode.NONE,
      currentLeader: { leaderId: -1, leaderEpoch: -1 },
      records: [],
      acquiredRecords: [],
    };
    partitions.set(partition, { ...known, ...answer });
  }

  toResponses(): TopicAnswer[] {
    return [...this.#topics].map(([topicId, partitions]) => ({
      topicId,
      partitions: [...partitions.values()],
    }));
  }
}

function respond(
  broker: Parts,
  { listenerName }: RequestContext,
  { groupId }: ShareMember,
  answers: Answers,
): ShareFetchResponseInput {
  const responses = answers.toResponses();
  return {
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs: broker.shareGroups.settings(groupId).lockMs,
    responses,
    nodeEndpoints: leaderEndpoints(broker, listenerName, responses),
  };
}

function refuse(errorCode: ErrorCode): ShareFetchResponseInput {
  return { errorCode, responses: [], nodeEndpoints: [] };
}

export const shareFetch = route(shareFetchRequest, shareFetchResponse, handle);
