import { shortLived } from "../../../common/core/short-lived.ts";
import type {
  DamageAdvice,
  fetchWithAdviceResponse,
} from "../../../common/protocol/damage-advice.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { FetchResponseInput } from "../../../common/protocol/messages/fetch.ts";
import type { InputOf } from "../../../common/protocol/schema.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { Observer } from "../observer/observer.ts";
import type { ClientQuotas } from "../quotas/client-quotas.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { Steps } from "../turns/turns.ts";
import type { FetchPartition } from "./fetch-partition.ts";
import type { FetchMemory } from "./memory.ts";
import { STEP_PARTITIONS, type FetchPlan } from "./plan.ts";
import { releaseRecords, type PartitionAnswer, type Reading, type TopicAnswer } from "./read.ts";
import type { FetchRegions } from "./regions.ts";
import { copiedBytes } from "./response-size.ts";
import { NO_SESSION, type FetchSessions } from "./session.ts";
import { topicResource } from "../stalls/stall.ts";
import type { BlockedClients } from "../stalls/blocked-clients.ts";
import type { ReplicaManager } from "../partition/replica-manager.ts";
import { adviceForRead } from "../repair/repair-details.ts";

/** The observer is told this often that a client still fetches its idle partitions. */
const OBSERVE_IDLE_MS = 1000;

interface Parts {
  readonly fetchSessions: FetchSessions;
  readonly metadata: MetadataView;
  readonly fetchMemory: FetchMemory;
  readonly fetchRegions: FetchRegions;
  readonly observer: Observer | undefined;
  readonly blockedClients: BlockedClients;
  readonly quotas: ClientQuotas;
  readonly replicas: ReplicaManager;
}

/** The response of a fetch. Its copied records count as memory in use until they are sent. */
export function* respond(
  plan: FetchPlan,
  reading: Reading,
  context: RequestContext,
  parts: Parts,
): Steps<InputOf<typeof fetchWithAdviceResponse>> {
  const { metadata, fetchMemory, fetchRegions, fetchSessions, observer, quotas } = parts;
  const throttleTimeMs = plan.follower === undefined ? quotas.fetched(context, reading.bytes) : 0;
  if (throttleTimeMs > 0) {
    if (reading.bytes > quotas.fetchBytesMax(context)) {
      const detail = `its next batch of ${reading.bytes} bytes is more than consumer_byte_rate allows at once`;
      parts.blockedClients.refused(context, { rule: "quota", detail });
    }
    releaseRecords(reading);
    // An empty response changes nothing in the session, and a full fetch is repeated.
    const sessionId = plan.incremental ? (plan.session?.id ?? NO_SESSION) : NO_SESSION;
    if (!plan.incremental && plan.session !== undefined) fetchSessions.remove(plan.session.id);
    return { errorCode: ErrorCode.NONE, throttleTimeMs, sessionId, responses: [] };
  }
  if (reading.releases.length > 0) {
    const { regionBytes } = reading;
    const copiesSent = fetchMemory.holdFor(plan.reader, copiedBytes(reading), reading.hasRecent);
    const regionsSent = regionBytes > 0 ? fetchRegions.hold(context, regionBytes) : undefined;
    context.onSent = shortLived(() => {
      regionsSent?.();
      copiesSent();
      releaseRecords(reading);
      for (const prefetch of reading.prefetches) prefetch();
    });
  }
  if (observer !== undefined) observe(observer, context, plan, reading);
  const responses = yield* collect(plan, reading);
  const sessionId = plan.session?.id ?? NO_SESSION;
  const response = { errorCode: ErrorCode.NONE, sessionId, responses };
  if (reading.bases !== undefined) return { ...response, bases: reading.bases };
  // A follower knows the addresses of the leaders.
  if (!reading.failed || plan.follower !== undefined) return response;
  const advice = noteRefusals(plan, reading, context, parts);
  return { ...response, advice, nodeEndpoints: leaderEndpoints(metadata, context, reading) };
}

/** Notes the errors of a consumer, and returns the remedies for its damaged partitions. */
function noteRefusals(
  plan: FetchPlan,
  { answers }: Reading,
  context: RequestContext,
  { blockedClients, replicas }: Parts,
): DamageAdvice[] {
  const found: DamageAdvice[] = [];
  for (const [key, { errorCode = ErrorCode.NONE }] of answers) {
    const wanted = errorCode === ErrorCode.NONE ? undefined : plan.partitions.get(key);
    if (wanted === undefined) continue;
    // In a fetch, a corrupt record is not the client's fault.
    const rule = errorCode === ErrorCode.CORRUPT_MESSAGE ? "storage" : undefined;
    blockedClients.answered(context, topicResource(wanted.topic), errorCode, { rule });
    const advice = adviceForRead(replicas.openedOf(wanted.topic, wanted.partition), errorCode);
    if (advice !== undefined) found.push(advice);
  }
  return found;
}

function observe(
  observer: Observer,
  context: RequestContext,
  plan: FetchPlan,
  { answers }: Reading,
): void {
  for (const [key, { errorCode, records }] of answers) {
    const wanted = plan.partitions.get(key);
    if (wanted === undefined) continue;
    if ((errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) {
      observer.topics?.refusedFetch(wanted.topic, errorCode);
      continue;
    }
    let bytes = 0;
    if (Array.isArray(records)) for (const chunk of records) bytes += chunk.length;
    else bytes = records?.length ?? 0;
    observePartition(observer, context, plan, wanted, bytes);
  }
  observeIdle(observer, context, plan);
}

export function observePartition(
  observer: Observer,
  context: RequestContext,
  { session, follower }: FetchPlan,
  { topic, partition, fetchOffset: offset }: FetchPartition,
  bytes: number,
): void {
  const sessionId = session?.id ?? NO_SESSION;
  observer.answered(
    context,
    sessionId,
    { topic, partition, offset },
    bytes,
    follower !== undefined,
  );
}

export function observeIdle(observer: Observer, context: RequestContext, plan: FetchPlan): void {
  const { session } = plan;
  if (session === undefined || session.lastUsedMs - session.observedMs < OBSERVE_IDLE_MS) return;
  session.observedMs = session.lastUsedMs;
  for (const wanted of session.active.idle()) observePartition(observer, context, plan, wanted, 0);
}

export interface AnsweredTopic {
  readonly topic: string;
  readonly topicId: string;
  readonly partitions: PartitionAnswer[];
}

/** Groups the answers by topic. An incremental fetch gets only the partitions that have changed. */
function* collect(plan: FetchPlan, reading: Reading): Steps<TopicAnswer[]> {
  const topics = new Map<string, AnsweredTopic>();
  let seen = 0;
  for (const [key, answer] of reading.answers) {
    if (++seen % STEP_PARTITIONS === 0) yield;
    const wanted = plan.partitions.get(key);
    if (wanted === undefined) continue;
    if (!noteAnswer(plan, wanted, answer)) continue;
    const topicKey = plan.usesTopicIds ? wanted.topicId : wanted.topic;
    let topic = topics.get(topicKey);
    if (topic === undefined) {
      topic = { topic: wanted.topic, topicId: wanted.topicId, partitions: [] };
      topics.set(topicKey, topic);
    }
    topic.partitions.push(answer);
  }
  return [...topics.values()];
}

/** Notes in the session what the client learns from an answer. Returns false if the response leaves the answer out. */
export function noteAnswer(
  plan: FetchPlan,
  wanted: FetchPartition,
  answer: PartitionAnswer,
): boolean {
  if (plan.incremental && !hasChanged(wanted, answer)) return false;
  // The next fetch compares the partition with what this response tells.
  plan.session?.active.activate(wanted);
  // A client ignores the offsets beside an error or a divergence, so the next answer repeats them.
  const isIgnored = answer.errorCode !== ErrorCode.NONE || answer.divergingEpoch !== undefined;
  wanted.sentHighWatermark = isIgnored ? -1 : (answer.highWatermark ?? -1);
  wanted.sentLogStartOffset = answer.logStartOffset ?? -1;
  if (plan.session !== undefined && hasRecords(answer)) plan.session.moveToEnd(wanted);
  return true;
}

function hasChanged(wanted: FetchPartition, answer: PartitionAnswer): boolean {
  return (
    hasRecords(answer) ||
    answer.errorCode !== ErrorCode.NONE ||
    answer.divergingEpoch !== undefined ||
    answer.preferredReadReplica !== undefined ||
    answer.highWatermark !== wanted.sentHighWatermark ||
    answer.logStartOffset !== wanted.sentLogStartOffset
  );
}

function hasRecords({ records }: PartitionAnswer): boolean {
  return records !== null && records !== undefined && records.length > 0;
}

/** The addresses of the leaders that the errors name, so that the client need not ask for them (KIP-951). */
function leaderEndpoints(
  metadata: MetadataView,
  { listenerName }: RequestContext,
  reading: Reading,
): NonNullable<FetchResponseInput["nodeEndpoints"]> {
  const leaders = new Set<number>();
  for (const answer of reading.answers.values()) {
    if (answer.currentLeader !== undefined) leaders.add(answer.currentLeader.leaderId ?? -1);
  }
  return metadata.endpoints(listenerName).filter((node) => leaders.has(node.nodeId));
}
