import { messageOf } from "../../../../common/core/errors.ts";
import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import { inMicrotask } from "../../../../common/core/ticks.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { FetchWithAdviceResponse } from "../../../../common/protocol/damage-advice.ts";
import { consumerFetchChannel, type ConsumerFetchTrace } from "../../diagnostics/channels.ts";
import type { TopicMetadata } from "../../cluster/cluster.ts";
import { hooksOf } from "../../cluster/connection-hooks.ts";
import { brokerError, isRetriableError } from "../../errors/errors.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { takePartition } from "./fetch-response.ts";
import {
  FETCH_BY_ID_VERSION,
  fetchByIdCall,
  fetchByNameCall,
  fetchRequestOf,
} from "./fetch-request.ts";
import {
  FetchSession,
  FINAL_EPOCH,
  type PartitionToFetch,
  type SessionRequest,
} from "./fetch-session.ts";
import { TransactionWait } from "./transaction-wait.ts";
import { leaderOf, topicIdOf } from "../../reading/leaders.ts";
import { retryPauseMs } from "../../reading/partition-retry.ts";
import type { ReadingContext } from "../state/consumer-context.ts";
import { WakeTimer } from "../../reading/wake-timer.ts";

/** How long a Fetch waits for partitions whose buffers are almost free. */
const FULL_WAIT_MS = 20;
/** How long a broker may hold a Fetch that leaves out partitions with full buffers. */
const PARTIAL_FETCH_WAIT_MS = 50;
/** The same in a round that leaves out partitions whose records wait for a retry, which can take hours, and at an open transaction. */
const BLOCKED_FETCH_WAIT_MS = 500;
/** Timeout of the request that ends a session. */
const CLOSE_SESSION_MS = 500;

/** A broker that leads partitions of this consumer. */
class FetchedBroker {
  readonly nodeId: number;
  readonly session = new FetchSession();
  inFlight = false;
  /** Bytes that the pending response may have. */
  reservedBytes = 0;
  retryAtMs = 0;
  failures = 0;
  /** Number of its last Fetch, counted over all brokers. */
  lastFetch = 0;
  /** Since when partitions with full buffers have been waited for. */
  fullSinceMs: number | undefined;

  constructor(nodeId: number) {
    this.nodeId = nodeId;
  }
}

/** A request about to be sent. */
interface PlannedFetch {
  readonly broker: FetchedBroker;
  readonly wanted: readonly PartitionToFetch[];
  readonly maxBytes: number;
  readonly maxWaitMs: number;
}

/**
 * Fetches ahead. Each broker has one Fetch in flight, as long as the buffer has space for its response. Retries after
 * errors, with new metadata.
 */
export class Fetcher {
  readonly transactionWait: TransactionWait;
  readonly #context: ReadingContext;
  readonly #brokers = new Map<number, FetchedBroker>();
  /** Recommended replicas that have failed. Leaders would recommend them again, so requests name no rack meanwhile. */
  readonly #failedReplicas = new Set<number>();
  #reservedBytes = 0;
  #fetches = 0;
  /** Brokers with a Fetch in flight. */
  #inFlight = 0;
  #isWoken = false;
  #isSuspended = false;
  #stopWatching: (() => void) | undefined;
  readonly #timer: WakeTimer;

  constructor(context: ReadingContext) {
    this.#context = context;
    this.transactionWait = new TransactionWait(context);
    this.#timer = new WakeTimer(context.cluster.platform.clock, () => this.wake());
  }

  /** Bytes that pending responses may have. */
  get reservedBytes(): number {
    return this.#reservedBytes;
  }

  /** The buffer has more space. Nothing to do if every broker has a Fetch in flight, because its response continues. */
  wakeForSpace(): void {
    if (this.#inFlight < this.#brokers.size) this.wake();
  }

  /** Sends what can be fetched, once for all calls of one turn of the event loop. */
  wake(): void {
    if (this.#isWoken || this.#context.closing.aborted) return;
    this.#isWoken = true;
    inMicrotask(() => {
      this.#isWoken = false;
      this.#fetchAll();
    });
  }

  /** Ends the sessions of idle brokers and closes connections. Fetches nothing until {@link reactivate}. Never throws. */
  async suspend(): Promise<void> {
    this.#isSuspended = true;
    this.#timer.cancel();
    this.#stopWatching?.();
    this.#stopWatching = undefined;
    const brokers = [...this.#brokers.values()];
    this.#brokers.clear();
    const open = brokers.filter(({ session, inFlight }) => session.id !== 0 && !inFlight);
    await Promise.allSettled(open.map((broker) => this.#endSession(broker)));
    // If a loop has started meanwhile, the connections are in use.
    if (!this.#isSuspended) return;
    const { cluster, channel } = this.#context;
    for (const { nodeId } of brokers) cluster.closeConnectionTo(nodeId, channel);
  }

  /** Continues after {@link suspend}. */
  reactivate(): void {
    if (!this.#isSuspended) return;
    this.#isSuspended = false;
    this.wake();
  }

  #fetchAll(): void {
    const { closing, cluster, isFailing } = this.#context;
    if (closing.aborted || isFailing || this.#isSuspended) return;
    this.#stopWatching ??= cluster.leaderWatch.subscribe((topics) => this.#onWatched(topics));
    const nowMs = cluster.platform.clock.monotonicMs();
    const fetchable = Array.from(
      this.#fetchable(nowMs),
      ([nodeId, partitions]) => [this.#broker(nodeId), partitions] as const,
    );
    // The buffer may have space for one response only: then the brokers take turns.
    fetchable.sort(([one], [other]) => one.lastFetch - other.lastFetch);
    for (const [broker, partitions] of fetchable) {
      if (broker.inFlight) continue;
      if (broker.retryAtMs > nowMs) {
        this.#timer.wakeAt(broker.retryAtMs);
        continue;
      }
      const plan = this.#plan(broker, partitions, nowMs);
      if (plan !== undefined) void this.#fetch(plan);
    }
  }

  /** There may be new leaders. A follower that is out of sync answers without an error too, and has no new records. */
  #onWatched(topics: readonly TopicMetadata[]): void {
    for (const partition of this.#context.partitions.values()) {
      if (partition.preferredReplica < 0) continue;
      const found = topics
        .find(({ name }) => name === partition.topic)
        ?.partitions.find(({ partitionIndex }) => partitionIndex === partition.partition);
      if (found?.isrNodes.includes(partition.preferredReplica) === false)
        partition.preferredReplica = -1;
    }
    for (const nodeId of this.#failedReplicas) this.#probeReplica(nodeId);
    this.wake();
  }

  #probeReplica(nodeId: number): void {
    const { cluster, channel, closing } = this.#context;
    if (!cluster.brokers.has(nodeId)) this.#failedReplicas.delete(nodeId);
    cluster.connectionTo(nodeId, cluster.deadline({ signal: closing }), channel).then(
      () => this.#failedReplicas.delete(nodeId),
      () => undefined,
    );
  }

  #broker(nodeId: number): FetchedBroker {
    let broker = this.#brokers.get(nodeId);
    if (broker === undefined) {
      broker = new FetchedBroker(nodeId);
      this.#brokers.set(nodeId, broker);
    }
    return broker;
  }

  /** The partitions that can be fetched, by the node to fetch from. */
  #fetchable(nowMs: number): Map<number, PartitionToFetch[]> {
    const byNode = new Map<number, PartitionToFetch[]>();
    const { partitions } = this.#context;
    for (const partition of partitions.values()) {
      if (partition.wanted !== undefined || partition.failure !== undefined) continue;
      if (partition.isPaused || partition.isBlocked || partition.isRevoked) continue;
      if (partition.awaitsHandover) continue;
      if (partition.fetchOffset >= partition.untilOffset) continue;
      if (partition.retryAtMs > nowMs) {
        this.#timer.wakeAt(partition.retryAtMs);
        continue;
      }
      this.#addTo(byNode, partition, nowMs);
    }
    return byNode;
  }

  #addTo(
    byNode: Map<number, PartitionToFetch[]>,
    partition: AssignedPartition,
    nowMs: number,
  ): void {
    const { options, cluster } = this.#context;
    const { topic } = partition;
    const leader = leaderOf(cluster, partition);
    // At its old position, a Fetch of a re-created topic would skip the first records.
    if (leader === undefined || this.#context.isReplaced?.(partition) === true) {
      this.#context.lookUpLeaders(topic);
      return;
    }
    if (leader.leaderEpoch >= 0 && leader.leaderEpoch !== partition.leaderEpoch) {
      // Another leader may lack records that were read, unless the last one was written in its own epoch.
      const mayDiffer = partition.fetchEpoch >= 0 && partition.fetchEpoch !== leader.leaderEpoch;
      if (mayDiffer) {
        partition.wanted = { kind: "validate" };
        this.#context.lookUpOffsets();
        return;
      }
      partition.leaderEpoch = leader.leaderEpoch;
    }
    const replica = partition.preferredReplica;
    const isNear =
      replica >= 0 && partition.preferredUntilMs > nowMs && cluster.brokers.has(replica);
    if (!isNear) partition.preferredReplica = -1;
    const nodeId = isNear ? replica : leader.leaderId;
    const one: PartitionToFetch = {
      partition,
      topicId: topicIdOf(cluster, topic),
      leaderEpoch: partition.leaderEpoch,
      maxBytes: options.fetchPartitionMaxBytes,
    };
    const known = byNode.get(nodeId);
    if (known === undefined) byNode.set(nodeId, [one]);
    else known.push(one);
  }

  /** The next request to a broker; `undefined` while the buffer has no space for it. */
  #plan(
    broker: FetchedBroker,
    partitions: readonly PartitionToFetch[],
    nowMs: number,
  ): PlannedFetch | undefined {
    const { options, rules } = this.#context;
    if (rules?.fetchesInRounds === true) return this.#planRound(broker, partitions);
    const wanted = partitions.filter(
      ({ partition }) => partition.bufferedBytes < options.prefetchPartitionBytes,
    );
    if (wanted.length === 0) return undefined;
    const isPartial = wanted.length < partitions.length;
    if (!isPartial) broker.fullSinceMs = undefined;
    else if (this.#waitsForFull(broker, nowMs)) return undefined;
    const maxBytes = this.#bytesToFetch(wanted.length);
    if (maxBytes === 0) return undefined;
    const waitMs = this.transactionWait.isWaiting ? BLOCKED_FETCH_WAIT_MS : options.fetchWaitMs;
    const maxWaitMs = isPartial ? Math.min(waitMs, PARTIAL_FETCH_WAIT_MS) : waitMs;
    return { broker, wanted, maxBytes, maxWaitMs };
  }

  /**
   * The next request to a broker. Until the records of the last one are processed, it has only partitions that were
   * never fetched. Otherwise a partition whose position takes longer to find would wait for the other handlers.
   */
  #planRound(broker: FetchedBroker, all: readonly PartitionToFetch[]): PlannedFetch | undefined {
    const idle = all.filter(({ partition }) => !partition.isHeld && partition.bufferedBytes === 0);
    const isUnderWay = idle.length < all.length;
    const wanted = isUnderWay ? idle.filter(({ partition }) => partition.highWatermark < 0) : all;
    if (wanted.length === 0) return undefined;
    const maxBytes = this.#bytesToFetch(wanted.length);
    if (maxBytes === 0) return undefined;
    const { options, partitions } = this.#context;
    // A partition that gets its position or becomes idle meanwhile cannot be added while the broker holds the Fetch.
    const isPartial =
      isUnderWay || [...partitions.values()].some((partition) => partition.wanted !== undefined);
    const isBlocked = [...partitions.values()].some((partition) => partition.isBlocked);
    const limitMs = isPartial
      ? PARTIAL_FETCH_WAIT_MS
      : isBlocked
        ? BLOCKED_FETCH_WAIT_MS
        : Infinity;
    const maxWaitMs = Math.min(options.fetchWaitMs, limitMs);
    return { broker, wanted, maxBytes, maxWaitMs };
  }

  /**
   * Partitions with full buffers are left out of a Fetch, and cannot be added while the broker holds it. If their
   * records are read fast, a short wait is better.
   */
  #waitsForFull(broker: FetchedBroker, nowMs: number): boolean {
    broker.fullSinceMs ??= nowMs;
    const untilMs = broker.fullSinceMs + FULL_WAIT_MS;
    if (nowMs < untilMs) {
      this.#timer.wakeAt(untilMs);
      return true;
    }
    broker.fullSinceMs = undefined;
    return false;
  }

  /** The bytes to request, or 0 to wait until the buffer has more space. */
  #bytesToFetch(partitions: number): number {
    const { options, buffer } = this.#context;
    const { prefetchMaxBytes, fetchPartitionMaxBytes, fetchMaxBytes } = options;
    const wanted = Math.min(fetchMaxBytes, partitions * fetchPartitionMaxBytes);
    const free = prefetchMaxBytes - buffer.bytes - this.#reservedBytes;
    if (free >= wanted) return wanted;
    const worthwhile = Math.min(fetchPartitionMaxBytes, prefetchMaxBytes / 2);
    if (free >= worthwhile) return Math.floor(free);
    // Buffered records of paused and blocked partitions must not hold up the others.
    if (this.#dropPaused()) return this.#bytesToFetch(partitions);
    return 0;
  }

  #dropPaused(): boolean {
    const { partitions, buffer } = this.#context;
    for (const partition of partitions.values()) {
      if (!(partition.isPaused || partition.isBlocked) || partition.bufferedBytes === 0) continue;
      buffer.drop(partition);
      partition.moveTo(partition.position, partition.positionEpoch);
      return true;
    }
    return false;
  }

  async #fetch(plan: PlannedFetch): Promise<void> {
    const { broker, maxBytes } = plan;
    broker.inFlight = true;
    broker.lastFetch = ++this.#fetches;
    this.#inFlight++;
    broker.reservedBytes = maxBytes;
    this.#reservedBytes += maxBytes;
    const onEnd = this.#context.rules?.onFetch?.(broker.nodeId);
    try {
      const response = await this.#ask(plan);
      const { onFetched } = hooksOf(this.#context.cluster.platform);
      if (onFetched !== undefined) await onFetched(response);
      this.#release(broker);
      if (this.#isCurrent(broker)) this.#answered(plan, response);
      if (this.#isCurrent(broker)) onEnd?.();
    } catch (thrown) {
      this.#release(broker);
      if (this.#isCurrent(broker)) this.#failed(broker, plan.wanted, thrown);
      if (this.#isCurrent(broker)) onEnd?.(thrown);
    }
    this.wake();
  }

  /** Whether a response of this broker is still wanted. */
  #isCurrent(broker: FetchedBroker): boolean {
    return !this.#context.closing.aborted && this.#brokers.get(broker.nodeId) === broker;
  }

  async #ask({
    broker,
    wanted,
    maxBytes,
    maxWaitMs,
  }: PlannedFetch): Promise<FetchWithAdviceResponse> {
    const { cluster, channel, options, closing, metrics } = this.#context;
    const timeoutMs = cluster.requestTimeoutMs + maxWaitMs;
    const deadline = cluster.deadline({ timeoutMs, signal: closing });
    const connection = await cluster.connectionTo(broker.nodeId, deadline, channel);
    const servesIds = (connection.versionOf(fetchByIdCall) ?? 0) >= FETCH_BY_ID_VERSION;
    const byId = servesIds && wanted.every(({ topicId }) => topicId !== ZERO_UUID);
    const request = broker.session.prepare(wanted, byId);
    const rack = this.#failedReplicas.size === 0 ? options.rack : "";
    const limits = { ...options, rack, minBytes: options.fetchMinBytes, maxBytes, maxWaitMs };
    const body = fetchRequestOf(request, limits);
    const trace = this.#beginTrace(broker, request);
    const { clock } = cluster.platform;
    const sentMs = clock.monotonicMs();
    try {
      const call = byId ? fetchByIdCall : fetchByNameCall;
      const response = await connection.request(call, body, { timeoutMs, signal: closing });
      const durationMs = clock.monotonicMs() - sentMs;
      metrics.fetchLatencyMs.add(durationMs);
      metrics.fetchThrottleTimeMs.add(response.throttleTimeMs);
      if (trace !== undefined) finishTrace(trace, response, durationMs);
      return response;
    } catch (thrown) {
      if (trace !== undefined) {
        consumerFetchChannel.fail(trace, clock.monotonicMs() - sentMs, thrown);
      }
      throw thrown;
    }
  }

  #release(broker: FetchedBroker): void {
    broker.inFlight = false;
    this.#inFlight--;
    this.#reservedBytes -= broker.reservedBytes;
    broker.reservedBytes = 0;
  }

  #answered({ broker, wanted }: PlannedFetch, response: FetchWithAdviceResponse): void {
    const { session, nodeId } = broker;
    switch (response.errorCode) {
      case ErrorCode.NONE:
        break;
      case ErrorCode.FETCH_SESSION_ID_NOT_FOUND:
        session.forgotten();
        this.#pause(broker);
        return;
      case ErrorCode.INVALID_FETCH_SESSION_EPOCH:
      case ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR:
      case ErrorCode.INCONSISTENT_TOPIC_ID:
        session.lost();
        this.#pause(broker);
        return;
      default:
        // A new session may help with any error, as in Apache Kafka's consumer. Final errors are in the partitions.
        this.#context.cluster.logger.warn("a broker refused a fetch, which is retried", {
          broker: nodeId,
          error: brokerError(response.errorCode, { api: "Fetch", nodeId }),
        });
        session.lost();
        this.#pause(broker);
        return;
    }
    session.answered(response.sessionId);
    broker.failures = 0;
    broker.retryAtMs = 0;
    for (const topic of response.responses) {
      for (const data of topic.partitions) {
        const asked = session.asked(topic, data.partitionIndex);
        if (asked !== undefined) takePartition(this.#context, asked, data, response, nodeId);
      }
    }
    // The responses of a session leave out the partitions that have not changed.
    const nowMs = this.#context.cluster.platform.clock.monotonicMs();
    for (const { partition } of wanted) if (partition.failures === 0) partition.answeredMs = nowMs;
    this.#noteLag();
    this.transactionWait.check();
  }

  #noteLag(): void {
    const { partitions, options, metrics } = this.#context;
    let most = 0;
    for (const partition of partitions.values()) {
      const lag = partition.readableEnd(options.readCommitted) - partition.position;
      if (lag > most) most = lag;
    }
    metrics.recordsLagMax = most;
  }

  /** Any error may have changed the session, and leaders may have moved. */
  #failed(broker: FetchedBroker, wanted: readonly PartitionToFetch[], thrown: unknown): void {
    const { cluster } = this.#context;
    broker.session.lost();
    if (!isRetriableError(thrown)) {
      this.#context.fail(thrown);
      return;
    }
    cluster.logger.debug("fetching failed and is retried", {
      broker: broker.nodeId,
      reason: messageOf(thrown),
    });
    cluster.forget(thrown);
    for (const topic of new Set(wanted.map(({ partition }) => partition.topic))) {
      this.#context.lookUpLeaders(topic);
    }
    for (const { partition } of wanted) {
      if (partition.preferredReplica === broker.nodeId) this.#failedReplicas.add(broker.nodeId);
      partition.preferredReplica = -1;
    }
    this.#pause(broker);
  }

  /** The first failure after a success is retried without a pause. */
  #pause(broker: FetchedBroker): void {
    const { cluster } = this.#context;
    broker.failures++;
    if (broker.failures === 1) return;
    const pauseMs = retryPauseMs(broker.failures - 1, cluster);
    broker.retryAtMs = cluster.platform.clock.monotonicMs() + pauseMs;
  }

  async #endSession({ nodeId, session }: FetchedBroker): Promise<void> {
    const { cluster, channel, options } = this.#context;
    const deadline = cluster.deadline({ timeoutMs: CLOSE_SESSION_MS });
    const connection = await cluster.connectionTo(nodeId, deadline, channel);
    const ending = {
      byId: true,
      sessionId: session.id,
      sessionEpoch: FINAL_EPOCH,
      toFetch: new Map(),
      toForget: new Map(),
    };
    const limits = { ...options, minBytes: 0, maxBytes: options.fetchMaxBytes, maxWaitMs: 0 };
    const body = fetchRequestOf(ending, limits);
    await connection.request(fetchByIdCall, body, { timeoutMs: CLOSE_SESSION_MS });
  }

  #beginTrace(
    { nodeId, session }: FetchedBroker,
    { toFetch }: SessionRequest,
  ): ConsumerFetchTrace | undefined {
    if (!consumerFetchChannel.hasSubscribers) return undefined;
    const { cluster, options } = this.#context;
    let partitions = 0;
    for (const asked of toFetch.values()) partitions += asked.length;
    const { id: sessionId, epoch: sessionEpoch } = session;
    const { clientId } = cluster;
    const { group } = options;
    const trace = { nodeId, clientId, group, partitions, sessionId, sessionEpoch };
    consumerFetchChannel.begin(trace);
    return trace;
  }
}

function finishTrace(
  trace: ConsumerFetchTrace,
  { responses }: FetchWithAdviceResponse,
  ms: number,
): void {
  trace.bytes = 0;
  trace.partitionsWithRecords = 0;
  for (const { partitions } of responses) {
    for (const { records } of partitions) {
      if (records === null || records.length === 0) continue;
      trace.bytes += records.length;
      trace.partitionsWithRecords++;
    }
  }
  consumerFetchChannel.finish(trace, ms);
}
