import { shortLived } from "../../../common/core/short-lived.ts";
import { partitionKey } from "../../../common/core/topic-partition.ts";
import { setDeadline } from "../../../common/platform/clock.ts";
import { yieldToEventLoop } from "../../../common/platform/waiting.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  shareFetchRequest,
  shareFetchResponse,
  type ShareFetchRequest,
  type ShareFetchResponseInput,
} from "../../../common/protocol/messages/share-fetch.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { PendingRead } from "../../tiering/reading/pending-read.ts";
import { bucketDeadlineMs, BucketReads } from "../fetch/bucket-reads.ts";
import type { Allowance, FetchMemory } from "../fetch/memory.ts";
import { PendingFetch, type FetchSource } from "../fetch/wait.ts";
import type { RequestContext } from "../request/request-context.ts";
import { PartitionFinder } from "../share/partition-finder.ts";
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
  type SessionPartition,
  type ShareSession,
} from "../share/share-sessions.ts";
import { allowedWaitMs } from "../fetch/wait-limit.ts";
import { route, type Uses } from "./route.ts";
import { groupResource } from "../stalls/stall.ts";
import { withRemedy } from "../../../common/protocol/damage-advice.ts";
import { adviceForRead } from "../repair/repair-details.ts";

type Parts = Uses<
  | "blockedClients"
  | "clock"
  | "config"
  | "fetchMemory"
  | "metadata"
  | "observer"
  | "readyFetches"
  | "shareGroups"
>;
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
  if (typeof session === "number") {
    broker.blockedClients.answered(context, groupResource(member.groupId), session);
    return refuse(session);
  }
  const aclVersion = context.access?.aclVersion;
  const answers = new Answers(context, broker.fetchMemory);
  const acknowledged = acknowledge(request, member, broker, answers);
  if (request.shareSessionEpoch === FINAL_EPOCH) {
    await acknowledged;
    await broker.shareGroups.endSession(session);
    return respond(broker, context, member, answers);
  }
  // Before any wait, during which the connection may close.
  endWithConnection(session, context, broker);
  const finder = new PartitionFinder(broker.shareGroups, member);
  const wantsRecords = maxRecords > 0 && maxBytes > 0;
  if (wantsRecords && minBytes <= 1 && hasAcknowledgements(request)) {
    // Records that the member releases are not free before that is stored, so it gets others. If it got the same ones
    // each time, one member that cannot process them would use up their deliveries, and they would be given up.
    await Promise.all([acknowledged, fetchAll(request, session, finder, broker, answers)]);
    // Members that have been waiting come first.
    if (!answers.hasRecords) await yieldToEventLoop(broker.clock);
  } else await acknowledged;
  if (!wantsRecords || answers.hasRecords) return respond(broker, context, member, answers);
  const startMs = broker.clock.monotonicMs();
  const untilMs = startMs + allowedWaitMs(maxWaitMs, context);
  const wait = { untilMs, bytes: Math.min(minBytes, maxBytes) };
  if (wait.bytes > 1 && !(await untilAvailable(session, finder, wait, context, broker))) {
    return respond(broker, context, member, answers);
  }
  let pass: Pass | undefined;
  // After a change of the ACLs the member must ask again, so that its permissions are checked again.
  while (context.access?.aclVersion === aclVersion) {
    if (pass === undefined || mayDiffer(pass, session))
      pass = await fetchAll(request, session, finder, broker, answers);
    const { shared, idle, bucket, lacksMemory } = pass;
    const deadlineMs =
      bucket.waitFor.size > 0 ? bucketDeadlineMs({ startMs, untilMs }, broker.config) : untilMs;
    if (answers.size > 0 || !broker.shareGroups.sessions.isOpen(session)) break;
    if (broker.clock.monotonicMs() >= deadlineMs) {
      for (const [where, errorCode] of bucket.failures) answers.put(where, { errorCode });
      break;
    }
    const sources = [...sourcesOf(shared), ...bucket.waitFor];
    if (lacksMemory && broker.fetchMemory.isClosed) break;
    if (lacksMemory) sources.push(broker.fetchMemory);
    // Records may have come to one partition while the state of another was read.
    if (idle.some(({ hasRecords }) => hasRecords)) {
      await yieldToEventLoop(broker.clock);
    } else if (!(await grown(sources, { untilMs: deadlineMs, bytes: 1 }, context, broker))) break;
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

/** What a fetch can wait for after a pass through its partitions. */
interface Pass {
  readonly shared: readonly SharePartition[];
  /** The partitions in `shared` that wait neither for the bucket nor for memory. */
  readonly idle: readonly SharePartition[];
  readonly bucket: BucketReads<SessionPartition>;
  readonly lacksMemory: boolean;
  /** The epoch of the session when the pass began. */
  readonly epoch: number;
}

/** Whether another pass may find more than an empty one. A record wakes all members of its group, and most come too late for it. */
function mayDiffer({ idle, epoch }: Pass, session: ShareSession): boolean {
  if (epoch !== session.epoch || idle.length < session.partitions.size) return true;
  return idle.some(
    (one) =>
      one.isClosed ||
      one.partition.checkLeader(one.leaderEpoch) !== ErrorCode.NONE ||
      one.hasRecords,
  );
}

/** Locks records of the partitions in turn. */
async function fetchAll(
  request: ShareFetchRequest,
  session: ShareSession,
  finder: PartitionFinder,
  broker: Parts,
  answers: Answers,
): Promise<Pass> {
  const shared: SharePartition[] = [];
  const idle: SharePartition[] = [];
  const bucket = new BucketReads<SessionPartition>();
  const { epoch } = session;
  let recordsLeft = request.maxRecords;
  let bytesLeft = request.maxBytes;
  let lacksMemory = false;
  // All states are loaded before the first lock. If the client timed out while its locked records
  // waited for the state of another partition, it would use up their deliveries without seeing them.
  const found = [];
  for (const [key, where] of inTurn(session)) {
    const finding = finder.find(where);
    found.push({ key, where, partition: finding instanceof Promise ? await finding : finding });
  }
  for (const { key, where, partition } of found) {
    if (partition instanceof PendingRead) {
      bucket.add(where, partition);
      continue;
    }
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
    const { isAtRecent } = partition;
    const allowance = answers.allowance(isAtRecent);
    const acquiring = partition.acquire({
      isStillWanted,
      hasMemoryFor: (bytes) => allows(answers.allowance(isAtRecent), bytes),
      memberId: session.memberId,
      maxBytes: Math.min(bytesLeft, PARTITION_BYTES_MAX, allowance.bytes),
      minOneBatch: allowance.allowsLargerBatch,
      maxRecords: recordsLeft,
      isStrict: request.shareAcquireMode === RECORD_LIMIT,
      batchSize: request.batchSize,
      mayDownload: bucket.mayDownload,
    });
    const acquired = acquiring instanceof Promise ? await acquiring : acquiring;
    const isLimited = !answers.allowance(isAtRecent).allowsLargerBatch;
    if (acquired.pending !== undefined) bucket.add(where, acquired.pending);
    else if (isLimited && partition.hasRecords) lacksMemory = true;
    else idle.push(partition);
    if (acquired.errorCode !== ErrorCode.NONE)
      answers.put(where, failedRead(partition, acquired.errorCode));
    if (acquired.ranges.length === 0) continue;
    answers.putRecords(where, acquired, isAtRecent);
    broker.observer?.topics?.fetched(partition.partition.topic, acquired.records.length, false);
    bytesLeft -= acquired.records.length;
    for (const { firstOffset, lastOffset } of acquired.ranges) {
      recordsLeft -= lastOffset - firstOffset + 1;
    }
  }
  return { shared, idle, bucket, lacksMemory, epoch };
}

function allows({ bytes, allowsLargerBatch }: Allowance, readBytes: number): boolean {
  return allowsLargerBatch || readBytes <= bytes;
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
  finder: PartitionFinder,
  { bytes, untilMs }: Wait,
  context: RequestContext,
  broker: Parts,
): Promise<boolean> {
  const { clock, shareGroups } = broker;
  while (clock.monotonicMs() < untilMs && shareGroups.sessions.isOpen(session)) {
    const shared: SharePartition[] = [];
    for (const [, where] of inTurn(session)) {
      const found = await finder.find(where);
      if (!(found instanceof SharePartition)) return true;
      shared.push(found);
    }
    const missing = shared.reduce((left, { availableBytes }) => left - availableBytes, bytes);
    if (missing <= 0) break;
    if (!(await grown(sourcesOf(shared), { bytes: missing, untilMs }, context, broker)))
      return false;
  }
  return true;
}

function sourcesOf(shared: readonly SharePartition[]): FetchSource[] {
  const sources: FetchSource[] = [];
  for (const one of shared) sources.push(one, one.partition);
  return sources;
}

/** Waits until there may be more records, or until the time is over. Resolves with false when the client is gone. */
function grown(
  sources: readonly FetchSource[],
  { bytes, untilMs }: Wait,
  context: RequestContext,
  { clock, readyFetches }: Parts,
): Promise<boolean> {
  return new Promise((resolve) => {
    const waiting = new PendingFetch({
      partitions: sources,
      queue: readyFetches,
      bytesMissing: bytes,
      finish: () => resolve(true),
    });
    context.onClosed = shortLived(() => {
      waiting.cancel();
      resolve(false);
    });
    const waitMs = Math.max(0, untilMs - clock.monotonicMs());
    waiting.park(setDeadline(clock, waitMs, () => waiting.expire()));
  });
}

/** The answers for partitions that have something to say. */
class Answers {
  readonly #topics = new Map<string, Map<number, PartitionAnswer>>();
  readonly #context: RequestContext;
  readonly #memory: FetchMemory;

  hasRecords = false;

  constructor(context: RequestContext, memory: FetchMemory) {
    this.#context = context;
    this.#memory = memory;
  }

  /** What the next partition may add. */
  allowance(isRecent: boolean): Allowance {
    return this.#memory.allowanceOf(this.#context, isRecent);
  }

  /** The records count as memory in use until they are sent. */
  putRecords(
    where: SessionPartition,
    { records, ranges }: AcquiredRecords,
    isRecent: boolean,
  ): void {
    this.put(where, { records: [records], acquiredRecords: [...ranges] });
    this.hasRecords = true;
    const earlier = this.#context.onSent;
    const sent = this.#memory.holdFor(this.#context, records.length, isRecent);
    this.#context.onSent = shortLived(() => {
      earlier?.();
      sent();
    });
  }

  get size(): number {
    return this.#topics.size;
  }

  put({ topicId, partition }: SessionPartition, answer: Partial<PartitionAnswer>): void {
    const partitions = this.#topics.getOrInsertComputed(topicId, () => new Map());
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

function failedRead(
  { partition }: SharePartition,
  errorCode: number,
): { errorCode: number; errorMessage?: string } {
  const advice = adviceForRead(partition, errorCode);
  if (advice === undefined) return { errorCode };
  return { errorCode, errorMessage: withRemedy(`${partition.log.name} is damaged`, advice) };
}

function refuse(errorCode: ErrorCode): ShareFetchResponseInput {
  return { errorCode, responses: [], nodeEndpoints: [] };
}

export const shareFetch = route(shareFetchRequest, shareFetchResponse, handle);
