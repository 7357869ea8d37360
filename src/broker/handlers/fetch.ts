import { shortLived } from "../../core/short-lived.ts";
import { setDeadline } from "../../platform/clock.ts";
import { fetchWithAdviceResponse } from "../../protocol/damage-advice.ts";
import {
  fetchRequest,
  type FetchRequest,
  type FetchResponseInput,
} from "../../protocol/messages/fetch.ts";
import { bucketDeadlineMs, type FetchTimes } from "../fetch/bucket-reads.ts";
import { planFetch, type FetchPlan } from "../fetch/plan.ts";
import { grownBytes, readAll, releaseRecords, type Reading } from "../fetch/read.ts";
import { respond } from "../fetch/respond.ts";
import { STEP_BYTES_MAX } from "../fetch/response-size.ts";
import { PendingFetch } from "../fetch/wait.ts";
import { PendingResponse, settled, type Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { inTurns, type Steps } from "../turns/turns.ts";
import { allowedWaitMs } from "../fetch/wait-limit.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<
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
 * with records gives at least one batch, however large. While memory for responses is short, fetches get
 * fewer records than they ask for, and wait when there is none.
 */
function handle(
  request: FetchRequest,
  context: RequestContext,
  broker: Parts,
): Answer<FetchResponseInput> {
  const answer = inTurns(broker.clock, fetchInSteps(request, context, broker), () => {
    context.holdsNext = true;
  });
  return answer instanceof Promise ? answer.then(settled) : answer;
}

function* fetchInSteps(
  request: FetchRequest,
  context: RequestContext,
  broker: Parts,
): Steps<FetchResponseInput | PendingResponse<FetchResponseInput>> {
  const startMs = broker.clock.monotonicMs();
  const untilMs = startMs + allowedWaitMs(request.maxWaitMs, context);
  const planned = yield* planFetch(request, context, broker);
  if (typeof planned === "number") return { errorCode: planned };
  const plan = withinQuota(planned, context, broker);
  const minBytes = Math.min(request.minBytes, plan.maxBytes, STEP_BYTES_MAX);
  const first = yield* readAll(plan, context.apiVersion, broker);
  const terms = { minBytes, startMs, untilMs };
  if (!mustWait(first, terms, broker)) return yield* respond(plan, first, context, broker);
  releaseRecords(first);
  const pending = new PendingResponse<FetchResponseInput>();
  park(plan, { first, terms, pending }, context, broker);
  return pending;
}

interface WaitTerms extends FetchTimes {
  readonly minBytes: number;
}

function mustWait(reading: Reading, terms: WaitTerms, broker: Parts): boolean {
  const { bytes, isFull, failed, lacksMemory, waitFor } = reading;
  const isEnough = !needsBucket(reading) && (bytes >= terms.minBytes || isFull);
  if (failed || (isEnough && !lacksMemory) || waitFor.length === 0) return false;
  return broker.clock.monotonicMs() < deadlineMs(reading, terms, broker);
}

function deadlineMs(reading: Reading, terms: WaitTerms, { config }: Parts): number {
  return needsBucket(reading) ? bucketDeadlineMs(terms, config) : terms.untilMs;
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

interface Wait {
  readonly first: Reading;
  readonly terms: WaitTerms;
  readonly pending: PendingResponse<FetchResponseInput>;
}

/** Waits for more records, for the deadline, or until the client closes its connection. */
function park(plan: FetchPlan, wait: Wait, context: RequestContext, broker: Parts): void {
  const { first, terms, pending } = wait;
  const untilMs = deadlineMs(first, terms, broker);
  const { clock } = broker;
  const waiting = new PendingFetch({
    partitions: first.waitFor,
    queue: broker.readyFetches,
    bytesMissing: needsBucket(first) ? 1 : Math.max(1, terms.minBytes - first.bytes),
    finish: () => {
      // An error belongs to this fetch, and not to the others that are answered with it.
      try {
        const done = inTurns(clock, readAgain(plan, wait, context, broker));
        if (done instanceof Promise) done.catch((error: unknown) => pending.fail(error));
      } catch (error) {
        pending.fail(error);
      }
    },
  });
  context.onClosed = shortLived(() => {
    waiting.cancel();
    // The client of a full fetch has not learnt the session's id, and a follower begins anew after a lost response.
    const { session, incremental } = plan;
    if (session !== undefined && (!incremental || session.isFollower)) {
      broker.fetchSessions.remove(session.id);
    }
  });
  waiting.park(setDeadline(clock, untilMs - clock.monotonicMs(), () => waiting.expire()));
  // Nothing has woken the fetch for what happened while it read its partitions.
  waiting.grown(grownBytes(plan, first));
}

/** Answers a fetch that has waited, or lets it wait on for memory or for the bucket. */
function* readAgain(
  plan: FetchPlan,
  wait: Wait,
  context: RequestContext,
  broker: Parts,
): Steps<void> {
  const again = yield* readAll(plan, context.apiVersion, broker, { isRepeated: true });
  const mayWait = (again.lacksMemory || again.bucket !== undefined) && !broker.fetchMemory.isClosed;
  if (mayWait && mustWait(again, wait.terms, broker)) {
    releaseRecords(again);
    park(plan, { ...wait, first: again }, context, broker);
    return;
  }
  wait.pending.complete(yield* respond(plan, again, context, broker));
}

export const fetch = route(fetchRequest, fetchWithAdviceResponse, handle);
