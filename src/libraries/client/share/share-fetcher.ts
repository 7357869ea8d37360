import { messageOf } from "../../../common/core/errors.ts";
import { partitionKey } from "../../../common/core/topic-partition.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { ShareAcknowledgeResponse } from "../../../common/protocol/messages/share-acknowledge.ts";
import type { ShareFetchResponse } from "../../../common/protocol/messages/share-fetch.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { leaderOf } from "../reading/leaders.ts";
import { pausePartition, refusedByLeader, retryPauseMs } from "../reading/partition-retry.ts";
import type { ReadingCore } from "../reading/reading-core.ts";
import { WakeTimer } from "../reading/wake-timer.ts";
import {
  asKafkaError,
  brokerError,
  isRetriableError,
  clientError,
  throwOnError,
  type KafkaError,
  type KafkaErrorContext,
} from "../errors/errors.ts";
import { halvesOf, isRenewal, type PartitionAcknowledgements } from "./acknowledgements.ts";
import { AcquiredChunk, type JobListener } from "./acquired-chunk.ts";
import type { GroupSettings } from "./group-settings.ts";
import { SharedBroker, type BrokerOwner } from "./share-broker.ts";
import type { ShareBuffer } from "./share-buffer.ts";
import {
  RENEW_VERSION,
  shareAcknowledgeCall,
  shareAcknowledgeOf,
  shareFetchCall,
  shareFetchOf,
  type ShareMember,
} from "./share-calls.ts";
import type { ResolvedShareOptions } from "./share-options.ts";
import type { SharePace } from "./share-pace.ts";
import type { SharePartition } from "./share-partition.ts";
import { FINAL_EPOCH } from "./share-session.ts";
import { nextTurn } from "./share-turns.ts";
import { splitRemedy } from "../../../common/protocol/damage-advice.ts";
import { warnOfDamage } from "../cluster/damage-warning.ts";

/**
 * How long a broker may hold a ShareFetch while the program has records, whose acknowledgements wait for the response.
 */
const HELD_FETCH_WAIT_MS = 100;
/** A response that takes this much longer than the broker may wait is overdue. */
const OVERDUE_MS = 1_000;
/** The pauses between so many failures of a partition add up to about ten seconds. */
const WARN_AT_FAILURES = 14;

type FetchedPartition = ElementOf<ElementOf<ShareFetchResponse["responses"]>["partitions"]>;
/** The fields about a new leader, in both responses. */
type Moved = Pick<FetchedPartition, "currentLeader" | "errorCode">;
type NodeEndpoints = ShareFetchResponse["nodeEndpoints"];

/** The state that the parts of one share consumer share. */
export interface ShareContext extends ReadingCore<AcquiredChunk>, BrokerOwner {
  readonly options: ResolvedShareOptions;
  readonly member: ShareMember;
  /** The assigned partitions, by key. */
  readonly partitions: ReadonlyMap<string, SharePartition>;
  readonly buffer: ShareBuffer;
  readonly pace: SharePace;
  readonly settings: GroupSettings;
  readonly jobs: JobListener;
  /** How many records the program waits for; 0 while some are buffered. */
  readonly room: number;
  /** Until when it waits for them, by the monotonic clock. */
  readonly waitsUntilMs: number;
  /** Requests metadata of the topic. */
  lookUpLeaders(topic: string): void;
}

/**
 * Requests records when the program waits for them, and sends acknowledgements: with the next ShareFetch, or separately
 * if a caller waits. Each broker has one request in flight. A ShareFetch holds up later requests, and a session belongs to one
 * connection, so each member has its own connections.
 */
export class ShareFetcher {
  readonly #context: ShareContext;
  readonly #brokers = new Map<number, SharedBroker>();
  /** The brokers that are being asked for the group's settings. */
  readonly #confirming = new Set<number>();
  #isWoken = false;
  #isClosed = false;
  #turns = 0;
  #stopWatching: (() => void) | undefined;
  readonly #timer: WakeTimer;

  constructor(context: ShareContext) {
    this.#context = context;
    this.#timer = new WakeTimer(context.cluster.platform.clock, () => this.wake());
  }

  /** Sends what is due, once for all calls of one turn of the event loop. */
  wake(): void {
    if (this.#isWoken || this.#isClosed) return;
    this.#isWoken = true;
    queueMicrotask(() => {
      this.#isWoken = false;
      this.#look();
    });
  }

  /**
   * Sends acknowledgements and ends the sessions, which releases locked records. Requests nothing until {@link reactivate}.
   * Never rejects.
   */
  async close(deadline: Deadline): Promise<void> {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#stopWatching?.();
    this.#stopWatching = undefined;
    const { cluster, channel } = this.#context;
    await Promise.all([...this.#brokers.values()].map((broker) => this.#end(broker, deadline)));
    for (const nodeId of this.#brokers.keys()) cluster.closeConnectionTo(nodeId, channel);
    this.#brokers.clear();
  }

  /** The requests for records that are in flight. */
  get acquiring(): Promise<void>[] {
    return [...this.#brokers.values()].filter((one) => one.isAcquiring).map((one) => one.working!);
  }

  /** Continues after {@link close}. */
  reactivate(): void {
    this.#isClosed = false;
  }

  #nowMs(): number {
    return this.#context.cluster.platform.clock.monotonicMs();
  }

  #look(): void {
    if (this.#isClosed) return;
    const nowMs = this.#nowMs();
    const { cluster, room, options } = this.#context;
    this.#stopWatching ??= cluster.leaderWatch.subscribe(() => this.wake());
    const wanted = room > 0 ? this.#wanted(nowMs) : new Map<number, SharePartition[]>();
    const leaders = [...wanted.keys()].map((nodeId) => this.#broker(nodeId));
    let waitMs = options.fetchWaitMs;
    if (options.acquireMode === "record_limit" && leaders.length > 0) {
      const turn = nextTurn(leaders, nowMs, waitMs);
      for (const one of leaders) if (one !== turn.broker) wanted.delete(one.nodeId);
      if (turn.broker === undefined) this.#timer.wakeAt(turn.againAtMs);
      else waitMs = Math.min(turn.waitMs, Math.floor(this.#context.waitsUntilMs - nowMs));
    }
    for (const broker of this.#brokers.values()) {
      if (broker.working !== undefined) continue;
      this.#next(broker, wanted.get(broker.nodeId) ?? [], nowMs, Math.max(0, waitMs));
    }
  }

  #broker(nodeId: number): SharedBroker {
    let broker = this.#brokers.get(nodeId);
    if (broker === undefined) {
      broker = new SharedBroker(nodeId, this.#context, () => this.wake());
      this.#brokers.set(nodeId, broker);
    }
    return broker;
  }

  /** The partitions to request records of, by the node id of their leader. */
  #wanted(nowMs: number): Map<number, SharePartition[]> {
    const { cluster, partitions } = this.#context;
    const byNode = new Map<number, SharePartition[]>();
    for (const partition of partitions.values()) {
      if (partition.retryAtMs > nowMs) {
        this.#timer.wakeAt(partition.retryAtMs);
        continue;
      }
      const leader = leaderOf(cluster, partition);
      if (leader === undefined) {
        this.#context.lookUpLeaders(partition.topic);
        continue;
      }
      if (!this.#context.settings.isSettledAt(leader.leaderId)) {
        this.#confirm(partition, leader.leaderId);
        continue;
      }
      const known = byNode.get(leader.leaderId);
      if (known === undefined) byNode.set(leader.leaderId, [partition]);
      else known.push(partition);
    }
    return byNode;
  }

  /** A leader that does not know the group's settings yet would deliver aborted records, or skip waiting ones. */
  #confirm(partition: SharePartition, nodeId: number): void {
    if (this.#confirming.has(nodeId)) return;
    this.#confirming.add(nodeId);
    const context = this.#context;
    void context.settings
      .confirmAt(nodeId)
      .catch((thrown: unknown) => {
        if (this.#isClosed) return;
        if (!isRetriableError(thrown)) context.fail(thrown);
        context.cluster.forget(thrown);
        pausePartition(context.cluster, partition);
      })
      .finally(() => {
        this.#confirming.delete(nodeId);
        this.wake();
      });
  }

  /** Sends the next request to a broker, if one is due. */
  #next(
    broker: SharedBroker,
    wanted: readonly SharePartition[],
    nowMs: number,
    waitMs: number,
  ): void {
    const { acquirer, retryAtMs } = broker;
    const { queue, dueAtMs } = acquirer;
    if (wanted.length === 0 && queue.isEmpty) return;
    if (retryAtMs > nowMs) {
      this.#timer.wakeAt(retryAtMs);
      return;
    }
    if (wanted.length > 0 && !queue.hasRenewals && areAmong(queue.keys, wanted)) {
      broker.isAcquiring = true;
      broker.askedMs = nowMs;
      broker.turn = ++this.#turns;
      this.#work(broker, nowMs + waitMs, () => this.#fetch(broker, wanted, waitMs));
      // Another broker gets its turn if this one does not answer.
      if (this.#brokers.size > 1) this.#timer.wakeAt(broker.overdueAtMs);
    } else if (queue.isUrgent || wanted.length > 0 || dueAtMs <= nowMs) {
      this.#work(broker, nowMs, () => this.#acknowledge(broker, takeFrom(broker)));
    } else this.#timer.wakeAt(dueAtMs);
  }

  #work(broker: SharedBroker, dueAtMs: number, work: () => Promise<void>): void {
    broker.overdueAtMs = dueAtMs + OVERDUE_MS;
    broker.working = work().finally(() => {
      broker.working = undefined;
      broker.overdueAtMs = Infinity;
      this.wake();
    });
  }

  /** Sends a ShareFetch, with acknowledgements. Never rejects. */
  async #fetch(
    broker: SharedBroker,
    wanted: readonly SharePartition[],
    waitMs: number,
  ): Promise<void> {
    const { options, metrics, buffer, member, pace, room } = this.#context;
    const sent = takeFrom(broker);
    const isHeld = buffer.hasHeld;
    const maxRecords =
      options.acquireMode === "record_limit" ? pace.next(room) : options.maxRecords;
    const hadBacklog = broker.hasBacklog;
    broker.hasBacklog = false;
    const maxWaitMs = isHeld ? Math.min(waitMs, HELD_FETCH_WAIT_MS) : waitMs;
    try {
      const { connection, bounds } = await this.#connect(broker, maxWaitMs);
      const session = broker.session.prepare(wanted);
      const body = shareFetchOf(member, session, sent, options, { maxWaitMs, maxRecords });
      const sentMs = this.#nowMs();
      const response = await connection.request(shareFetchCall, body, bounds);
      const latencyMs = this.#nowMs() - sentMs;
      metrics.fetchLatencyMs.add(latencyMs);
      metrics.fetchThrottleTimeMs.add(response.throttleTimeMs);
      this.#answered(broker, "ShareFetch", response);
      this.#fetched(broker, sent, response);
      if (hadBacklog && broker.hasBacklog) pace.answered(latencyMs);
    } catch (thrown) {
      this.#failed(broker, sent, wanted, thrown);
    }
    broker.isAcquiring = false;
  }

  /** Sends a ShareAcknowledge. Never rejects. */
  async #acknowledge(
    broker: SharedBroker,
    taken: readonly PartitionAcknowledgements[],
    epoch = broker.session.epoch,
    deadline?: Deadline,
  ): Promise<void> {
    const { metrics, member } = this.#context;
    let sent = taken;
    try {
      const { connection, bounds } = await this.#connect(broker, 0, deadline);
      const version = connection.versionOf(shareAcknowledgeCall) ?? RENEW_VERSION;
      if (version < RENEW_VERSION) sent = this.#withoutRenewals(sent, tooOld);
      if (sent.length === 0 && epoch !== FINAL_EPOCH) return;
      const body = shareAcknowledgeOf(member, epoch, sent);
      const sentMs = this.#nowMs();
      const response = await connection.request(shareAcknowledgeCall, body, bounds);
      metrics.commitLatencyMs.add(this.#nowMs() - sentMs);
      this.#answered(broker, "ShareAcknowledge", response);
      this.#acknowledged(broker, sent, response);
    } catch (thrown) {
      this.#failed(broker, sent, [], thrown);
    }
  }

  async #connect(broker: SharedBroker, waitMs: number, within?: Deadline) {
    const { cluster, channel, closing } = this.#context;
    const timeoutMs = cluster.requestTimeoutMs + waitMs;
    const deadline = within ?? cluster.deadline({ timeoutMs, signal: closing });
    const connection = await cluster.connectionTo(broker.nodeId, deadline, channel);
    const bounds = within === undefined ? { timeoutMs, signal: closing } : cluster.bounds(within);
    return { connection, bounds };
  }

  /** Leaves out renewals, which fail. */
  #withoutRenewals(
    sent: readonly PartitionAcknowledgements[],
    refusalOf: (context: KafkaErrorContext) => KafkaError,
  ): PartitionAcknowledgements[] {
    const kept: PartitionAcknowledgements[] = [];
    for (const { partition, acknowledgements } of sent) {
      for (const one of acknowledgements.filter(isRenewal)) {
        const { topic, partition: index } = partition;
        const context = { topic, partition: index, offset: one.firstOffset };
        this.#context.onRefused(partition, one, refusalOf(context));
      }
      const others = acknowledgements.filter((one) => !isRenewal(one));
      if (others.length > 0) kept.push({ partition, acknowledgements: others });
    }
    return kept;
  }

  // Responses

  /** Throws the error of a request that the broker has refused as a whole. */
  #answered(
    broker: SharedBroker,
    api: string,
    response: ShareFetchResponse | ShareAcknowledgeResponse,
  ): void {
    const { errorCode, errorMessage, acquisitionLockTimeoutMs: lockTimeoutMs } = response;
    const { group } = this.#context.options;
    throwOnError(errorCode, { api, nodeId: broker.nodeId, group }, errorMessage);
    broker.session.answered();
    broker.failuresBefore = broker.failures;
    broker.failures = 0;
    broker.retryAtMs = 0;
    if (lockTimeoutMs > 0) broker.lockMs = lockTimeoutMs;
  }

  #fetched(
    broker: SharedBroker,
    sent: readonly PartitionAcknowledgements[],
    response: ShareFetchResponse,
  ): void {
    const results = resultsOf(response.responses);
    for (const about of sent) {
      const result = results.get(about.partition.key);
      this.#settle(broker, about, result?.acknowledgeErrorCode, result?.acknowledgeErrorMessage);
    }
    for (const [key, data] of results) {
      const partition = broker.session.find(key);
      if (partition !== undefined)
        this.#takePartition(broker, partition, data, response.nodeEndpoints);
    }
    this.#context.wakeLoop();
  }

  #acknowledged(
    broker: SharedBroker,
    sent: readonly PartitionAcknowledgements[],
    response: ShareAcknowledgeResponse,
  ): void {
    const results = resultsOf(response.responses);
    for (const about of sent) {
      const result = results.get(about.partition.key);
      if (result !== undefined && ELSEWHERE.has(result.errorCode))
        this.#moved(about.partition, result, response.nodeEndpoints);
      this.#settle(broker, about, result?.errorCode, result?.errorMessage);
    }
  }

  #takePartition(
    broker: SharedBroker,
    partition: SharePartition,
    data: FetchedPartition,
    endpoints: NodeEndpoints,
  ): void {
    const { errorCode, records, acquiredRecords } = data;
    if (errorCode !== ErrorCode.NONE)
      return this.#partitionRefused(broker, partition, data, endpoints);
    partition.failures = 0;
    partition.damageRemedy = undefined;
    if (acquiredRecords.length === 0) return;
    broker.hasBacklog = true;
    const { options, buffer, jobs } = this.#context;
    const { checkCrcs, decompressedMaxBytes } = options;
    const { acquirer } = broker;
    const lockedUntilMs = acquirer.lockedUntilMs();
    const copiesRecords = options.deadLetter !== undefined;
    const how = { checkCrcs, decompressedMaxBytes, lockedUntilMs, jobs, copiesRecords };
    const bytes = records ?? NO_BYTES;
    buffer.add(new AcquiredChunk(partition, bytes, acquiredRecords, acquirer, how));
  }

  #partitionRefused(
    { nodeId }: SharedBroker,
    partition: SharePartition,
    data: FetchedPartition,
    endpoints: NodeEndpoints,
  ): void {
    const { errorCode, errorMessage: detail } = data;
    const { topic, partition: index } = partition;
    const { remedy } = splitRemedy(detail);
    warnOfDamage(this.#context.cluster.logger, partition, { topic, remedy });
    if (ELSEWHERE.has(errorCode)) return this.#moved(partition, data, endpoints);
    const context = { api: "ShareFetch", topic, partition: index, nodeId };
    const error = brokerError(errorCode, context, detail);
    const isTriedAgain = isPassing(error) || errorCode === ErrorCode.UNKNOWN_SERVER_ERROR;
    if (!isTriedAgain) return this.#context.fail(error);
    pausePartition(this.#context.cluster, partition);
    if (partition.failures === WARN_AT_FAILURES && remedy === undefined) this.#warnOfStall(error);
  }

  /** A leader that cannot reach the share coordinator answers every request, so no other warning shows this outage. */
  #warnOfStall({ message: reason }: KafkaError): void {
    const { cluster, options } = this.#context;
    cluster.logger.warn(
      "a broker keeps refusing the requests of a share group, and the client keeps trying",
      {
        group: options.group,
        reason,
        remedy: "Find the cause with: moldau cluster health",
      },
    );
  }

  #moved(
    partition: SharePartition,
    { currentLeader, errorCode }: Moved,
    endpoints: NodeEndpoints,
  ): void {
    const { cluster } = this.#context;
    const { topic, partition: index } = partition;
    if (cluster.learnLeader(topic, index, currentLeader, endpoints)) return;
    refusedByLeader(this.#context, partition, errorCode, "ShareFetch");
  }

  /** Handles the result of one partition's acknowledgements: the broker accepted all or none. */
  #settle(
    broker: SharedBroker,
    sent: PartitionAcknowledgements,
    errorCode: number = ErrorCode.UNKNOWN_SERVER_ERROR,
    detail: string | null = "the broker's response has no result for the acknowledgement",
  ): void {
    const { partition, acknowledgements } = sent;
    if (errorCode === ErrorCode.NONE) {
      for (const { answered } of acknowledgements) answered?.(undefined);
      return;
    }
    const { queue } = broker.acquirer;
    const { topic, partition: index } = partition;
    const { nodeId } = broker;
    const refusalOf = (offset?: number): KafkaError =>
      brokerError(
        errorCode,
        { api: "ShareAcknowledge", topic, partition: index, nodeId, offset },
        detail,
      );
    const halves = mayAffectSomeRecords(errorCode) ? halvesOf(acknowledgements) : [];
    if (halves.length > 0) {
      for (const half of halves) queue.addPart({ partition, acknowledgements: half });
      return;
    }
    const nowMs = this.#nowMs();
    const isLocked = acknowledgements.every(({ lockedUntilMs }) => lockedUntilMs > nowMs);
    const isTransient = !ELSEWHERE.has(errorCode) && refusalOf().retriable;
    if (isTransient && !isLocked) this.#warnOfStall(refusalOf());
    if (isTransient && isLocked) {
      queue.addPart(sent);
      broker.failures = Math.max(broker.failures, broker.failuresBefore);
      this.#pause(broker);
      return;
    }
    for (const one of acknowledgements) {
      this.#context.onRefused(partition, one, refusalOf(one.firstOffset));
    }
  }

  // Errors

  /** Any error may have changed the session, and leaders may have moved. */
  #failed(
    broker: SharedBroker,
    sent: readonly PartitionAcknowledgements[],
    wanted: readonly SharePartition[],
    thrown: unknown,
  ): void {
    const error = asKafkaError(thrown);
    for (const { partition, acknowledgements } of sent) {
      for (const one of acknowledgements) this.#context.onRefused(partition, one, error);
    }
    broker.lost(error);
    if (this.#isClosed || this.#context.closing.aborted) return;
    if (!isPassing(error)) {
      this.#context.fail(thrown);
      return;
    }
    const { cluster } = this.#context;
    const { nodeId } = broker;
    const reason = messageOf(thrown);
    cluster.logger.debug("a request of a share group failed", { broker: nodeId, reason });
    cluster.forget(thrown);
    for (const topic of Map.groupBy(wanted, (partition) => partition.topic).keys()) {
      this.#context.lookUpLeaders(topic);
    }
    this.#pause(broker);
    this.#context.wakeLoop();
  }

  /** The first failure after a success is retried without a pause. */
  #pause(broker: SharedBroker): void {
    broker.failures++;
    if (broker.failures === 1) return;
    broker.retryAtMs = this.#nowMs() + retryPauseMs(broker.failures - 1, this.#context.cluster);
  }

  async #end(broker: SharedBroker, deadline: Deadline): Promise<void> {
    await deadline.within(broker.working ?? Promise.resolve()).catch(() => undefined);
    while (broker.session.isOpen) {
      const sent = this.#withoutRenewals(takeFrom(broker), closed);
      // Acknowledgements that waited for a renewal are sent without it.
      await Promise.resolve();
      const isLast = broker.acquirer.queue.isEmpty || deadline.remainingMs() === 0;
      const epoch = isLast ? FINAL_EPOCH : broker.session.epoch;
      await this.#acknowledge(broker, sent, epoch, deadline);
      if (isLast) break;
      const pauseMs = broker.retryAtMs - this.#nowMs();
      if (pauseMs > 0) await deadline.wait(pauseMs);
    }
    broker.session.lost();
    broker.acquirer.end(closed({}));
  }
}

const NO_BYTES = Buffer.alloc(0);

function tooOld(context: KafkaErrorContext): KafkaError {
  const message = "the broker is too old to renew the locks of records (KIP-1222)";
  return brokerError(ErrorCode.UNSUPPORTED_VERSION, context, message);
}

function closed(context: KafkaErrorContext): KafkaError {
  return clientError("CLOSED", "the consumer was closed, and released its records", { context });
}

function takeFrom(broker: SharedBroker): PartitionAcknowledgements[] {
  broker.acquirer.dueAtMs = Infinity;
  return broker.acquirer.queue.take();
}

function areAmong(keys: Iterable<string>, wanted: readonly SharePartition[]): boolean {
  const among = new Set(wanted.map(({ key }) => key));
  for (const key of keys) if (!among.has(key)) return false;
  return true;
}

/** The partitions of a response, by key. */
function resultsOf<T extends { readonly partitionIndex: number }>(
  topics: readonly { readonly topicId: Uuid; readonly partitions: readonly T[] }[],
): Map<string, T> {
  const results = new Map<string, T>();
  for (const { topicId, partitions } of topics)
    for (const one of partitions) results.set(partitionKey(topicId, one.partitionIndex), one);
  return results;
}

/** The errors that say that another broker leads the partition. */
const ELSEWHERE: ReadonlySet<number> = new Set<number>([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.UNKNOWN_LEADER_EPOCH,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

/** Whether some of the records may have been valid. */
function mayAffectSomeRecords(errorCode: number): boolean {
  return errorCode === ErrorCode.INVALID_RECORD_STATE || errorCode === ErrorCode.INVALID_REQUEST;
}

/** Whether a later request may succeed. A member that has to join again does so with its heartbeats. */
function isPassing(error: KafkaError): boolean {
  return error.retriable || error.needsRejoin;
}
