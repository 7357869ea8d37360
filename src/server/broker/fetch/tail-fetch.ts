/**
 * The short path for the usual fetch, whose client keeps up with a few partitions. Such a fetch waits without reading, and gets
 * the new records from the tail cache. Anything else is left to `readAll` and `respond`, which give the same responses.
 */
import { shortLived } from "../../../common/core/short-lived.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { FetchResponseInput } from "../../../common/protocol/messages/fetch.ts";
import type { ReadResult } from "../../storage/reading/log-reader.ts";
import type { Observer } from "../observer/observer.ts";
import { Partition } from "../partition/partition.ts";
import type { ClientQuotas } from "../quotas/client-quotas.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { FetchPartition } from "./fetch-partition.ts";
import { STEP_PARTITIONS, type FetchPlan } from "./plan.ts";
import {
  checkPartition,
  endFor,
  needsBasis,
  noteFetch,
  offsetsOf,
  readsCommitted,
  sourceFor,
  type ReadParts,
} from "./read.ts";
import { noteAnswer, observeIdle, observePartition, type AnsweredTopic } from "./respond.ts";
import { STEP_BYTES_MAX } from "./response-size.ts";
import { NO_SESSION } from "./session.ts";
import type { FetchSource } from "./wait.ts";

interface Parts extends ReadParts {
  readonly observer: Observer | undefined;
  readonly quotas: ClientQuotas;
}

/** An active partition of a fetch that has passed all checks. It is valid only until the next event. */
export interface Tail {
  readonly wanted: FetchPartition;
  readonly partition: Partition;
  read: ReadResult | undefined;
}

/** The active partitions of a fetch in their order; `undefined` if they are many, or if one needs more than a plain answer. */
export function findTails(plan: FetchPlan, apiVersion: number, broker: Parts): Tail[] | undefined {
  const { partitions, follower } = plan;
  const active = plan.session?.active;
  if (partitions.size === 0 || (active?.size ?? partitions.size) > STEP_PARTITIONS)
    return undefined;
  const tails: Tail[] = [];
  for (const wanted of active?.list() ?? [...partitions.values()]) {
    // For a fetch of this size the checks look at the files, which must not happen twice.
    if (wanted.partitionMaxBytes <= 0) return undefined;
    const partition = checkPartition(plan, apiVersion, wanted, broker);
    if (!(partition instanceof Partition)) return undefined;
    if (follower !== undefined && broker.leaderQuota.isThrottled(partition)) return undefined;
    tails.push({ wanted, partition, read: undefined });
  }
  return tails;
}

/** Reports the offsets of a new request to its partitions. Returns what the fetch can wait for, unless there may be records. */
export function arriveAtTails(plan: FetchPlan, tails: readonly Tail[]): FetchSource[] | undefined {
  const active = plan.session?.active;
  const sources: FetchSource[] = active?.hasIdle === true ? [active] : [];
  for (const { wanted, partition } of tails) noteFetch(plan, wanted, partition);
  // A follower's offset can commit a write of a coordinator, which then appends to any partition.
  if (active !== undefined && active.size > tails.length) return undefined;
  for (const { wanted, partition } of tails) {
    if (wanted.fetchOffset < endFor(plan, partition)) return undefined;
    sources.push(sourceFor(plan, partition));
  }
  return sources;
}

/** The response, if all new records are cached, fit into it, and have at least `minBytes`. Otherwise nothing is changed. */
export function respondFromTails(
  plan: FetchPlan,
  minBytes: number,
  context: RequestContext,
  broker: Parts,
): FetchResponseInput | undefined {
  const { session, sessionRequest } = plan;
  const { fetchMemory, observer, quotas } = broker;
  if (plan.follower === undefined && quotas.areSet) return undefined;
  if (sessionRequest !== undefined) session?.active.checkIdle(sessionRequest);
  const tails = findTails(plan, context.apiVersion, broker);
  if (tails === undefined) return undefined;
  const allowance = fetchMemory.allowanceOf(plan.reader, true);
  const maxBytes = Math.min(plan.maxBytes, allowance.bytes, STEP_BYTES_MAX);
  const bytes = readTails(plan, tails, maxBytes);
  if (bytes === undefined || bytes < minBytes) {
    releaseTails(tails);
    return undefined;
  }
  if (bytes > 0) {
    const sent = fetchMemory.holdFor(plan.reader, bytes, true);
    context.onSent = shortLived(() => {
      sent();
      releaseTails(tails);
    });
  }
  if (observer !== undefined) {
    for (const { wanted, read } of tails)
      observePartition(observer, context, plan, wanted, read?.sizeBytes ?? 0);
    observeIdle(observer, context, plan);
  }
  const responses = collectTails(plan, tails);
  return { errorCode: ErrorCode.NONE, sessionId: session?.id ?? NO_SESSION, responses };
}

/** Reads the partitions that have new records. Returns their size, or `undefined` if the cache cannot supply all of them. */
function readTails(plan: FetchPlan, tails: readonly Tail[], maxBytes: number): number | undefined {
  let bytes = 0;
  for (const tail of tails) {
    const { fetchOffset, partitionMaxBytes } = tail.wanted;
    const upToOffset = endFor(plan, tail.partition);
    if (fetchOffset >= upToOffset) continue;
    const { log } = tail.partition;
    if (plan.follower !== undefined && needsBasis(log, fetchOffset)) return undefined;
    tail.read = log.readCached(fetchOffset, {
      maxBytes: Math.min(maxBytes - bytes, partitionMaxBytes),
      upToOffset,
      withAborted: readsCommitted(plan),
      acceptsRegion: plan.acceptsRegion,
    });
    if (tail.read === undefined) return undefined;
    bytes += tail.read.sizeBytes;
  }
  return bytes;
}

function releaseTails(tails: readonly Tail[]): void {
  for (const { read } of tails) read?.release?.();
}

/** Groups the answers by topic. */
function collectTails(plan: FetchPlan, tails: readonly Tail[]): AnsweredTopic[] {
  const topics: AnsweredTopic[] = [];
  for (const { wanted, partition, read } of tails) {
    const answer = offsetsOf(partition);
    if (read !== undefined) answer.records = read.chunks;
    if (readsCommitted(plan)) answer.abortedTransactions = [];
    if (!noteAnswer(plan, wanted, answer)) continue;
    const { topic, topicId } = wanted;
    const known = topics.find((other) => other.topic === topic);
    if (known === undefined) topics.push({ topic, topicId, partitions: [answer] });
    else known.partitions.push(answer);
  }
  return topics;
}
