import { shortLived } from "../../../common/core/short-lived.ts";
import { setDeadline } from "../../../common/platform/clock.ts";
import { fetchWithAdviceResponse } from "../../../common/protocol/damage-advice.ts";
import {
  fetchRequest,
  type FetchRequest,
  type FetchResponseInput,
} from "../../../common/protocol/messages/fetch.ts";
import { bucketDeadlineMs, type FetchTimes } from "../fetch/bucket-reads.ts";
import { planFetch, planSmallFetch, type FetchPlan } from "../fetch/plan.ts";
import { grownBytes, readAll, releaseRecords, type Reading } from "../fetch/read.ts";
import { respond } from "../fetch/respond.ts";
import { STEP_BYTES_MAX } from "../fetch/response-size.ts";
import { arriveAtTails, findTails, respondFromTails } from "../fetch/tail-fetch.ts";
import { PendingFetch, type FetchSource } from "../fetch/wait.ts";
import { PendingResponse, settled, type Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { inTurns, type Steps } from "../turns/turns.ts";
import { allowedWaitMs } from "../fetch/wait-limit.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<
  | "backlogTurns"
  | "blockedClients"
  | "clock"
  | "config"
  | "fetchMemory"
  | "fetchRegions"
  | "fetchSessions"
  | "leaderQuota"
  | "metadata"
  | "observer"
  | "quotas"
  | "readyFetches"
  | "replicas"
  | "tiering"
>;

/**
 * Fetch, versions 4 to 18.
 *
 * v7 sessions (KIP-227). v12 flexible, truncation detection (KIP-595). v13 topic ids (KIP-516). v15
 * replica state. v16 leaders' addresses (KIP-951).
 *
 * A fetch that finds less than `MinBytes` waits up to `MaxWaitMs`, woken by appends. The first partition
 * with records gives at least one batch, however large. While memory for responses is short, slow readers get
 * fewer records than they ask for, and may have to wait (`fetch/memory.ts`).
 */
function handle(
  request: FetchRequest,
  context: RequestContext,
  broker: Parts,
): Answer<FetchResponseInput> {
  if (request.maxWaitMs > 0 && request.minBytes > 0) return serve(request, context, broker);
  // A fetch that does not wait would miss the records that an only replica has acknowledged, but not flushed yet.
  const flushes = request.topics.flatMap(({ topic, topicId, partitions }) => {
    const name = broker.metadata.topicName(topicId) ?? topic;
    return partitions.flatMap(
      ({ partition }) => broker.replicas.partitionOf(name, partition)?.flushAcknowledged() ?? [],
    );
  });
  if (flushes.length === 0) return serve(request, context, broker);
  context.holdsNext = true;
  return Promise.all(flushes).then(() =>
    settled<FetchResponseInput>(serve(request, context, broker)),
  );
}

function serve(request: FetchRequest, context: RequestContext, broker: Parts): FetchAnswer {
  const startMs = broker.clock.monotonicMs();
  const planned = planSmallFetch(request, context, broker);
  if (planned === undefined) return handleInSteps(request, context, broker);
  if (typeof planned === "number") return { errorCode: planned };
  const job = jobOf(planned, request, startMs, context, broker);
  const { plan, minBytes, untilMs } = job;
  const tails = findTails(plan, context.apiVersion, broker);
  if (tails === undefined) return runSteps(readFirst(job), context, broker);
  const sources = arriveAtTails(plan, tails);
  if (sources !== undefined && minBytes > 0 && untilMs > startMs) {
    const pending = new PendingResponse<FetchResponseInput>();
    park(job, pending, {
      sources,
      bytesMissing: minBytes,
      waitMs: untilMs - startMs,
      isAtTails: true,
    });
    return pending;
  }
  return (
    respondFromTails(plan, minBytes, context, broker) ??
    runSteps(readFirst(job, { isRepeated: true }), context, broker)
  );
}

/** Serves any fetch, without the short path of `tail-fetch.ts`. */
export function handleInSteps(
  request: FetchRequest,
  context: RequestContext,
  broker: Parts,
): FetchAnswer {
  return runSteps(planAndRead(request, context, broker), context, broker);
}

type Pending = PendingResponse<FetchResponseInput>;
type FetchAnswer = FetchResponseInput | Pending | Promise<FetchResponseInput>;
type FetchSteps = Steps<FetchResponseInput | Pending>;

/** A fetch from its plan to its response. */
interface FetchJob extends FetchTimes {
  readonly plan: FetchPlan;
  readonly minBytes: number;
  readonly context: RequestContext;
  readonly broker: Parts;
}

function jobOf(
  planned: FetchPlan,
  request: FetchRequest,
  startMs: number,
  context: RequestContext,
  broker: Parts,
): FetchJob {
  const plan = withinQuota(planned, context, broker);
  const minBytes = Math.min(request.minBytes, plan.maxBytes, STEP_BYTES_MAX);
  const untilMs = startMs + allowedWaitMs(request.maxWaitMs, context);
  return { plan, minBytes, startMs, untilMs, context, broker };
}

function runSteps(steps: FetchSteps, context: RequestContext, { clock }: Parts): FetchAnswer {
  const answer = inTurns(clock, steps, () => {
    context.holdsNext = true;
  });
  return answer instanceof Promise ? answer.then(settled) : answer;
}

function* planAndRead(request: FetchRequest, context: RequestContext, broker: Parts): FetchSteps {
  const startMs = broker.clock.monotonicMs();
  const planned = yield* planFetch(request, context, broker);
  if (typeof planned === "number") return { errorCode: planned };
  return yield* readFirst(jobOf(planned, request, startMs, context, broker));
}

function* readFirst(job: FetchJob, options = { isRepeated: false }): FetchSteps {
  const { plan, context, broker } = job;
  const first = yield* readAll(plan, context.apiVersion, broker, options);
  if (!mustWait(first, job)) return yield* respond(plan, first, context, broker);
  const pending = new PendingResponse<FetchResponseInput>();
  parkAfter(first, job, pending);
  return pending;
}

function mustWait(reading: Reading, job: FetchJob): boolean {
  const { bytes, isFull, failed, lacksMemory, waitFor } = reading;
  const isEnough = !needsBucket(reading) && (bytes >= job.minBytes || isFull);
  if (failed || (isEnough && !lacksMemory) || waitFor.length === 0) return false;
  return job.broker.clock.monotonicMs() < deadlineMs(reading, job);
}

function deadlineMs(reading: Reading, job: FetchJob): number {
  return needsBucket(reading) ? bucketDeadlineMs(job, job.broker.config) : job.untilMs;
}

/** Whether the fetch has nothing to answer with until a download ends. */
function needsBucket({ bucket, bytes, isFull }: Reading): boolean {
  return bucket !== undefined && bytes === 0 && !isFull;
}

/** The plan with no more bytes than the client's quota can ever allow. Other brokers have no quota. */
function withinQuota(plan: FetchPlan, context: RequestContext, { quotas }: Parts): FetchPlan {
  context.isExempt = plan.follower !== undefined;
  if (context.isExempt || !quotas.areSet) return plan;
  return { ...plan, maxBytes: Math.min(plan.maxBytes, quotas.fetchBytesMax(context)) };
}

/** Lets a fetch wait that has read too little. */
function parkAfter(reading: Reading, job: FetchJob, pending: Pending): void {
  releaseRecords(reading);
  const waiting = park(job, pending, {
    sources: reading.waitFor,
    bytesMissing: needsBucket(reading) ? 1 : Math.max(1, job.minBytes - reading.bytes),
    waitMs: deadlineMs(reading, job) - job.broker.clock.monotonicMs(),
    isAtTails: false,
  });
  // Nothing has woken the fetch for what happened while it read its partitions.
  waiting.grown(grownBytes(job.plan, reading));
}

interface Wait {
  readonly sources: readonly FetchSource[];
  readonly bytesMissing: number;
  readonly waitMs: number;
  /** Whether the client has all records so far, so that the next ones are probably cached. */
  readonly isAtTails: boolean;
}

/** Waits for more records, for the deadline, or until the client closes its connection. */
function park(job: FetchJob, pending: Pending, wait: Wait): PendingFetch {
  const { plan, context, broker } = job;
  const waiting = new PendingFetch({
    partitions: wait.sources,
    queue: broker.readyFetches,
    bytesMissing: wait.bytesMissing,
    finish: () => wake(job, pending, wait),
  });
  context.onClosed = shortLived(() => {
    waiting.cancel();
    // The client of a full fetch has not learnt the session's id, and a follower begins anew after a lost response.
    const { session, incremental } = plan;
    if (session !== undefined && (!incremental || session.isFollower)) {
      broker.fetchSessions.remove(session.id);
    }
  });
  waiting.park(setDeadline(broker.clock, wait.waitMs, () => waiting.expire()));
  return waiting;
}

function wake(job: FetchJob, pending: Pending, { isAtTails }: Wait): void {
  const { plan, context, broker } = job;
  // An error belongs to this fetch, and not to the others that are answered with it.
  try {
    const response = isAtTails ? respondFromTails(plan, 0, context, broker) : undefined;
    if (response !== undefined) return pending.complete(response);
    const done = inTurns(broker.clock, readAgain(job, pending));
    if (done instanceof Promise) done.catch((error: unknown) => pending.fail(error));
  } catch (error) {
    pending.fail(error);
  }
}

/** Answers a fetch that has waited, or lets it wait on for memory or for the bucket. */
function* readAgain(job: FetchJob, pending: Pending): Steps<void> {
  const { plan, context, broker } = job;
  const again = yield* readAll(plan, context.apiVersion, broker, { isRepeated: true });
  const mayWait = (again.lacksMemory || again.bucket !== undefined) && !broker.fetchMemory.isClosed;
  if (mayWait && mustWait(again, job)) parkAfter(again, job, pending);
  else pending.complete(yield* respond(plan, again, context, broker));
}

export const fetch = route(fetchRequest, fetchWithAdviceResponse, handle);
