import { inMicrotask, inNextTick } from "../../../../common/core/ticks.ts";
import type { Clock, Timer } from "../../../../common/platform/clock.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { ProduceResponse } from "../../../../common/protocol/messages/produce.ts";
import { backoffMs } from "../../../../common/wire/backoff.ts";
import type { BrokerMetadata, Cluster } from "../../cluster/cluster.ts";
import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import type { ProducerMetrics } from "../../diagnostics/client-metrics.ts";
import { brokerError, isRetriableError, KafkaError, refusalOf } from "../../errors/errors.ts";
import { traceFailed, traceSent, traceWritten } from "./batch-trace.ts";
import { BrokerLink } from "./broker-link.ts";
import { DeliveryTimeout } from "./delivery-timeout.ts";
import type { IdentitySource } from "../batches/identity.ts";
import type { ResolvedOptions } from "../producer-options.ts";
import {
  ProduceRequest,
  type PartitionResponse,
  type ProduceParameters,
} from "./produce-request.ts";
import {
  closedBefore,
  errorOf,
  maybeWritten,
  withRefusedBytes,
} from "../records/producer-error.ts";
import type { PartitionQueue, ProducerTopic, QueuedBatch } from "../batches/producer-topic.ts";
import type { RecordAccumulator } from "../batches/record-accumulator.ts";
import type { TopicLookup } from "./topic-lookup.ts";
import { isWritten } from "./written-check.ts";
import { splitRemedy } from "../../../../common/protocol/damage-advice.ts";
import { warnOfDamage } from "../../cluster/damage-warning.ts";
import { settlesWithin } from "../../../../common/platform/waiting.ts";

/** While a request is under way, a batch waits for more records until it is this full. */
const WORTH_A_REQUEST = 0.25;
/** Codes after which a batch may be in the log although it was not acknowledged. */
const perhapsWritten: ReadonlySet<number> = new Set<number>([
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);
/** Codes of a broker that knows the sequence and has not found the batch. */
const outOfSequence: ReadonlySet<number> = new Set<number>([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);
/** Codes for a batch of which a single record may be the cause. */
const invalidRecord: ReadonlySet<number> = new Set<number>([
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
]);
/** Codes of brokers before Kafka 3.0 for a batch with a producer id: no permission, or an old format of the topic. */
const noIdempotence: ReadonlySet<number> = new Set<number>([
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT,
]);

/** With acks 0: bytes that a connection may have to write before it gets more. */
const UNWRITTEN_BYTES_MAX = 1024 * 1024;
const UNWRITTEN_PAUSE_MS = 1;

export interface SenderParts {
  readonly cluster: Cluster;
  readonly options: ResolvedOptions;
  readonly accumulator: RecordAccumulator;
  readonly identities: IdentitySource;
  readonly lookup: TopicLookup;
  readonly metrics: ProducerMetrics;
  /** Called when a batch has failed. Its sequence is handled already. */
  readonly onGivenUp: (batch: QueuedBatch, error: Error) => void;
}

/**
 * Sends batches to the leaders of their partitions, with several requests at a time per broker. It fills requests at
 * the end of a tick, so that all records of the tick go together, and after each response. Batches with a retriable
 * error are sent again, in order.
 */
export class Sender {
  /** Times of the monotonic clock: the last acknowledgement, and the end of all throttling. */
  readonly times = { acknowledgedAtMs: -Infinity, throttledUntilMs: -Infinity };
  /** Called for each acknowledged batch. The offset is -1 if the broker has not named it. */
  onWritten: ((batch: QueuedBatch, baseOffset: number) => void) | undefined;
  readonly #parts: SenderParts;
  readonly #clock: Clock;
  readonly #channel: string;
  readonly #timeout: DeliveryTimeout;
  readonly #links = new Map<number, BrokerLink>();
  #isScheduled = false;
  #isUrgent = false;
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #expireAtMs = Infinity;
  #isClosed = false;

  constructor(parts: SenderParts) {
    this.#parts = parts;
    this.#clock = parts.cluster.platform.clock;
    this.#timeout = new DeliveryTimeout(parts.cluster, parts.options, parts.lookup);
    this.#channel = parts.options.channel ?? parts.cluster.newChannel("producer");
  }

  /** Sends due batches: soon if it is urgent, else at the end of the tick. */
  schedule(isUrgent: boolean): void {
    if (isUrgent) {
      if (this.#isUrgent) return;
      this.#isUrgent = true;
      inMicrotask(this.#pumpNow);
    } else if (!this.#isScheduled) {
      this.#isScheduled = true;
      inMicrotask(this.#atEndOfTick);
    }
  }

  /** Microtasks run first, so a program that continues after a promise can still add records. */
  readonly #atEndOfTick = (): void => inNextTick(this.#pumpNow);

  readonly #pumpNow = (): void => {
    this.#isUrgent = false;
    this.#isScheduled = false;
    this.pump();
  };

  /** Sends due batches now. */
  pump(): void {
    if (this.#isClosed) return;
    const { accumulator, identities } = this.#parts;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#expireAtMs) this.#expire(nowMs);
    if (!accumulator.isEmpty) {
      identities.want();
      if (identities.unwritableReason !== undefined) this.failAll(identities.unwritableReason);
      while (this.#choose(nowMs)) this.#shipAll(nowMs);
    }
    this.#watchTime(nowMs);
  }

  /** Chooses batches for one more request to each broker that can take one. */
  #choose(nowMs: number): boolean {
    const { accumulator, options } = this.#parts;
    for (const queue of accumulator.busy) {
      const batch = queue.pending[0];
      if (batch === undefined || batch.isEncoding || !this.#maySend(queue, batch, nowMs)) continue;
      if (queue.isGone) {
        const { topic, partition } = queue;
        const context = { topic: topic.name, partition };
        const details = { retriable: false };
        const code = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        this.#failPending(queue, brokerError(code, context, null, details));
        continue;
      }
      const link = this.#linkOf(queue.leaderId);
      // A partition that fails must not profit from the others of its broker.
      if (queue.failures === 0) queue.progressMs = Math.max(queue.progressMs, link.progressMs);
      if (!this.#canTake(link, nowMs)) continue;
      if (this.#isDue(batch, link, nowMs)) link.choose(queue, options.requestBytesMax);
      else link.lingering.push(queue);
    }
    let hasChosen = false;
    for (const link of this.#links.values()) {
      link.addLingering(options.requestBytesMax);
      hasChosen ||= link.chosen.length > 0;
    }
    return hasChosen;
  }

  /** Whether the oldest batch of the partition may be sent, apart from its leader. */
  #maySend(queue: PartitionQueue, batch: QueuedBatch, nowMs: number): boolean {
    const { identities, lookup, options } = this.#parts;
    const { inFlight } = queue;
    if (inFlight.length > 0) {
      if (queue.isCareful || !identities.isIdempotent) return false;
      if (inFlight.length >= options.inFlightRequestsMax) return false;
    }
    if (queue.notBeforeMs > nowMs) {
      this.#wakeAt(queue.notBeforeMs);
      return false;
    }
    if (!lookup.isLed(queue) && !queue.isGone) return false;
    if (inFlight.length > 0 && queue.inFlightNodeId !== queue.leaderId) return false;
    if (!identities.isIdempotent) return true;
    const spent = queue.exhaustedIdentity;
    if (spent !== undefined) identities.renew(spent);
    const isKept = batch.identity !== undefined && spent === undefined;
    return (
      (isKept || identities.current !== undefined) &&
      identities.mayWrite(queue.topic.name, queue.partition)
    );
  }

  /** Whether the broker can take one more request. Connects if necessary. */
  #canTake(link: BrokerLink, nowMs: number): boolean {
    if (link.notBeforeMs > nowMs) {
      this.#wakeAt(link.notBeforeMs);
      return false;
    }
    link.connection?.closeIfIdle();
    const { open } = link;
    if (open === undefined) {
      this.#connect(link);
      return false;
    }
    const { acks, inFlightRequestsMax } = this.#parts.options;
    if (acks === 0 && open.pendingWriteBytes > UNWRITTEN_BYTES_MAX) {
      this.#wakeAt(nowMs + UNWRITTEN_PAUSE_MS);
      return false;
    }
    return link.inFlight < inFlightRequestsMax;
  }

  /** Whether the batch is sent without waiting for more records. */
  #isDue(batch: QueuedBatch, link: BrokerLink, nowMs: number): boolean {
    if (batch.isClosed || this.#parts.accumulator.isExhausted) return true;
    const { lingerMs, batchBytes } = this.#parts.options;
    if (lingerMs === undefined) {
      return link.inFlight === 0 || batch.sizeBytes >= batchBytes * WORTH_A_REQUEST;
    }
    const dueMs = batch.createdMs + lingerMs;
    if (dueMs <= nowMs) return true;
    this.#wakeAt(dueMs);
    return false;
  }

  #linkOf(nodeId: number): BrokerLink {
    let link = this.#links.get(nodeId);
    if (link === undefined) {
      link = new BrokerLink(nodeId);
      this.#links.set(nodeId, link);
    }
    return link;
  }

  #connect(link: BrokerLink): void {
    if (link.isConnecting) return;
    link.isConnecting = true;
    const { cluster } = this.#parts;
    cluster.connectionTo(link.nodeId, cluster.deadline(), this.#channel).then(
      (connection) => {
        link.isConnecting = false;
        link.connection = connection;
        link.failures = 0;
        if (this.#isClosed) connection.close();
        else this.schedule(false);
      },
      (thrown: unknown) => {
        link.isConnecting = false;
        link.failures++;
        link.notBeforeMs = this.#clock.monotonicMs() + this.#pauseMs(link.failures);
        this.#unreachable(link, thrown);
        this.schedule(false);
      },
    );
  }

  /** The broker cannot be reached, so its partitions may have new leaders. */
  #unreachable(link: BrokerLink, thrown: unknown): void {
    const { accumulator, cluster } = this.#parts;
    cluster.forget(thrown);
    for (const queue of accumulator.busy) {
      if (queue.leaderId !== link.nodeId) continue;
      for (const batch of queue.pending) batch.lastError = thrown;
      if (!isRetriableError(thrown)) this.#failPending(queue, errorOf(thrown));
    }
  }

  #shipAll(nowMs: number): void {
    for (const link of this.#links.values()) {
      if (link.chosen.length === 0) continue;
      const { open } = link;
      const batches = this.#seal(link, nowMs);
      if (open !== undefined && batches.length > 0) this.#ship(link, open, batches, nowMs);
    }
  }

  /** Encodes the chosen batches. They are in flight from now on. */
  #seal(link: BrokerLink, nowMs: number): QueuedBatch[] {
    const { accumulator, cluster, identities, metrics } = this.#parts;
    const batches: QueuedBatch[] = [];
    for (const queue of link.takeChosen()) {
      const batch = queue.pending[0]!;
      const { memoryBytes } = batch;
      try {
        const { current } = identities;
        const isStamped = identities.isIdempotent && current !== undefined;
        const stamp = isStamped
          ? queue.stampFor(batch, current, {
              switchesOver: identities.isTransactional,
              beginsAtZero: identities.isTransactional && identities.addsImplicitly,
            })
          : undefined;
        batch.seal(stamp?.identity, stamp?.baseSequence ?? -1, accumulator.pool);
      } catch (thrown) {
        // The codec has no native code for this machine, or no memory.
        queue.drop(batch);
        this.#giveUp(batch, errorOf(thrown));
        continue;
      }
      queue.launch(batch, link.nodeId, nowMs);
      // The other partitions come first next time.
      if (accumulator.busy.size > 1) {
        accumulator.busy.delete(queue);
        accumulator.busy.add(queue);
      }
      if (batch.attempts === 0) metrics.queueTimeMs.add(nowMs - batch.createdMs);
      else metrics.recordsRetried += batch.count;
      batch.attempts++;
      batch.sentMs = nowMs;
      batch.mightBeWrittenBefore = batch.mayBeWritten;
      batch.mayBeWritten = true;
      metrics.batchesSent++;
      metrics.bytesSent += batch.sizeBytes;
      const { clientId } = cluster;
      const { compression } = batch.format;
      traceSent(batch, { clientId, nodeId: link.nodeId, compression, nowMs });
      batches.push(batch);
      if (batch.memoryBytes !== memoryBytes) accumulator.recount(batch, memoryBytes);
    }
    return batches;
  }

  #ship(
    link: BrokerLink,
    connection: BrokerConnection,
    batches: readonly QueuedBatch[],
    nowMs: number,
  ): void {
    const { options } = this.#parts;
    const { acks, requestTimeoutMs } = options;
    const request = new ProduceRequest(batches, connection, this.#parameters());
    if (this.#expireAtMs === Infinity) this.#expireAtMs = nowMs + this.#timeout.checkMs;
    // Without acks=all, a former leader takes records without an error, and they are lost.
    this.#parts.cluster.leaderWatch.extend(nowMs);
    if (acks === 0) {
      this.#post(link, connection, request);
      return;
    }
    link.inFlight++;
    connection.request(request.call, request.body, { timeoutMs: requestTimeoutMs }).then(
      (response) => this.#answered(link, request, response),
      (thrown: unknown) => this.#lost(link, request, thrown),
    );
  }

  #parameters(): ProduceParameters {
    const { options, identities } = this.#parts;
    const { transactionalId, addsImplicitly } = identities;
    const { acks, requestTimeoutMs: timeoutMs } = options;
    return { acks, timeoutMs, transactionalId, addsImplicitly };
  }

  /** With acks 0 a batch is done once it is written to the socket. */
  #post(link: BrokerLink, connection: BrokerConnection, request: ProduceRequest): void {
    try {
      connection.post(request.call, request.body);
    } catch (thrown) {
      link.inFlight++;
      this.#lost(link, request, thrown);
      return;
    }
    for (const batch of request.batches) {
      batch.isShared = true;
      batch.queue.removeInFlight(batch);
      this.#succeed(batch, -1, -1);
    }
  }

  /**
   * Resolves when the requests without a response have left the process, or after the request timeout. A connection
   * that is closed earlier drops them, although their records count as sent.
   */
  async posted(): Promise<void> {
    const writing = [...this.#links.values()].flatMap((link) => link.connection?.posted() ?? []);
    await settlesWithin(this.#clock, Promise.all(writing), this.#parts.options.requestTimeoutMs);
  }

  #answered(link: BrokerLink, request: ProduceRequest, response: ProduceResponse): void {
    if (this.#isClosed) return;
    link.inFlight--;
    const nowMs = this.#clock.monotonicMs();
    const { throttleTimeMs } = response;
    this.#parts.metrics.throttleTimeMs.add(throttleTimeMs);
    const { times } = this;
    if (throttleTimeMs > 0) {
      link.notBeforeMs = Math.max(link.notBeforeMs, nowMs + throttleTimeMs);
      times.throttledUntilMs = Math.max(times.throttledUntilMs, nowMs + throttleTimeMs);
    }
    const answers = request.answersIn(response);
    for (let place = 0; place < answers.length; place++) {
      const batch = request.batches[place]!;
      const answer = answers[place];
      if (answer?.errorCode === ErrorCode.NONE) {
        times.acknowledgedAtMs = nowMs;
        link.progressMs = nowMs + throttleTimeMs;
      }
      batch.queue.removeInFlight(batch);
      this.#take(batch, answer, response.nodeEndpoints);
    }
    // Programs that waited for the response continue first, so that their next records are sent together.
    this.schedule(false);
  }

  #take(
    batch: QueuedBatch,
    answer: PartitionResponse | undefined,
    endpoints: readonly BrokerMetadata[],
  ): void {
    const { topic, partition } = batch.queue;
    if (answer === undefined) {
      const context = { topic: topic.name, partition, api: "Produce" };
      this.#refused(batch, brokerError(ErrorCode.UNKNOWN_SERVER_ERROR, context), endpoints);
      return;
    }
    const { errorCode, baseOffset, logAppendTimeMs, recordErrors, errorMessage } = answer;
    if (errorCode === ErrorCode.NONE) {
      this.#succeed(batch, baseOffset, logAppendTimeMs, answer.logStartOffset);
    } else if (errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      this.#succeed(batch, -1, -1);
    } else {
      const { message, remedy } = splitRemedy(errorMessage);
      warnOfDamage(this.#parts.cluster.logger, batch.queue, { topic: topic.name, remedy });
      const detail = recordErrors[0]?.batchIndexErrorMessage ?? message;
      // The producer continues after errors of sequence, epoch or producer id.
      const isNew = errorCode === ErrorCode.INVALID_PRODUCER_ID_MAPPING;
      const details = isNew || outOfSequence.has(errorCode) ? { fatal: false } : { remedy };
      const context = { api: "Produce", topic: topic.name, partition };
      const error = brokerError(errorCode, context, detail, details);
      this.#refused(batch, error, endpoints, answer);
    }
  }

  #succeed(batch: QueuedBatch, baseOffset: number, appendTimeMs: number, startOffset = -1): void {
    const { accumulator, metrics } = this.#parts;
    const { queue } = batch;
    queue.progressMs = this.#clock.monotonicMs();
    traceWritten(batch, queue.progressMs, baseOffset);
    this.onWritten?.(batch, baseOffset);
    queue.acknowledged();
    queue.damageRemedy = undefined;
    queue.topic.missingSinceMs = undefined;
    if (!batch.isAbandoned) {
      metrics.recordsSent += batch.count;
      batch.succeed(baseOffset, appendTimeMs, startOffset);
    }
    accumulator.complete(batch);
  }

  /** Handles an error code of the broker. */
  #refused(
    batch: QueuedBatch,
    error: KafkaError,
    endpoints: readonly BrokerMetadata[],
    answer?: PartitionResponse,
  ): void {
    const { accumulator, cluster, identities } = this.#parts;
    const { queue } = batch;
    traceFailed(batch, this.#clock.monotonicMs(), error);
    const code = error.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    if (!perhapsWritten.has(code)) batch.mayBeWritten = batch.mightBeWrittenBefore;
    if (identities.isIdempotent && outOfSequence.has(code)) {
      const isFirst = queue.isFirst(batch);
      const isOldest = isFirst && code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
      if (isOldest && batch.mightBeWrittenBefore && !identities.isTransactional) {
        this.#lookFor(batch, error);
        return;
      }
      batch.mayBeWritten = false;
      if (identities.isTransactional) {
        // Refused because an earlier batch was. That one keeps its place and is sent again first.
        const isBehind = !isFirst && code === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER;
        if (isBehind) this.#retry(batch, error, false);
        else this.#giveUp(batch, error);
        return;
      }
      if (isFirst) queue.loseSequence();
      this.#retry(batch, error, isFirst);
      return;
    }
    // Sets belong to different callers, who must not fail together.
    const mayBeSplit =
      batch.canSplit && !batch.isAbandoned && (batch.hasSets || !batch.mayBeWritten);
    if (isTooLarge(code) && mayBeSplit) {
      accumulator.replace(batch, batch.split());
      return;
    }
    if (isTooLarge(code)) withRefusedBytes(error, batch.uncompressedBytes);
    if (noIdempotence.has(code) && batch.identity !== undefined && identities.doWithout?.(error)) {
      queue.putBack(batch);
      return;
    }
    if (!error.retriable) {
      if (answer !== undefined && this.#sortOut(batch, error, answer)) return;
      if (batch.hasSets && mayBeSplit && invalidRecord.has(code)) {
        accumulator.replace(batch, batch.split());
        return;
      }
      this.#giveUp(batch, batch.mayBeWritten ? maybeWritten(error) : error);
      return;
    }
    const { name } = queue.topic;
    const leader = answer?.currentLeader;
    const isLed =
      leader !== undefined && cluster.learnLeader(name, queue.partition, leader, endpoints);
    if (!isLed) cluster.forget(error);
    this.#retry(batch, error, !isLed);
  }

  /**
   * Fails the records that the broker named as invalid (KIP-467), and sends the others again.
   *
   * @returns whether the broker named some, but not all
   */
  #sortOut(batch: QueuedBatch, error: KafkaError, { recordErrors }: PartitionResponse): boolean {
    const { accumulator, identities, metrics, onGivenUp } = this.#parts;
    const bad = new Set(recordErrors.map(({ batchIndex }) => batchIndex));
    const isSome = batch.canSplit && bad.size > 0 && bad.size < batch.count;
    if (!isSome || batch.mayBeWritten || batch.isAbandoned || identities.isTransactional)
      return false;
    const [refused, others] = batch.divide((index) => bad.has(index));
    if (refused.count === 0 || others.count === 0) return false;
    batch.queue.giveUp(batch);
    metrics.recordsFailed += refused.count;
    onGivenUp(refused, error);
    accumulator.replace(batch, [others]);
    return true;
  }

  /** The connection ended before the response, or there was none in time. */
  #lost(link: BrokerLink, request: ProduceRequest, thrown: unknown): void {
    if (this.#isClosed) return;
    link.inFlight--;
    this.#parts.cluster.forget(thrown);
    for (const batch of request.batches) {
      batch.isShared = true;
      batch.queue.removeInFlight(batch);
      traceFailed(batch, this.#clock.monotonicMs(), thrown);
      if (isRetriableError(thrown)) this.#retry(batch, thrown, true);
      else this.#giveUp(batch, maybeWritten(errorOf(thrown)));
    }
    this.schedule(false);
  }

  /** Sends an answered batch again, with or without a pause. */
  #retry(batch: QueuedBatch, thrown: unknown, pauses: boolean): void {
    const { queue } = batch;
    batch.lastError = thrown;
    const nowMs = this.#clock.monotonicMs();
    if (batch.isAbandoned) {
      this.#giveUp(batch, errorOf(thrown));
      return;
    }
    const { identities, options } = this.#parts;
    const isLimited = options.resendPauseMs !== undefined && !identities.isIdempotent;
    const pauseMs = isLimited ? options.resendPauseMs(batch.attempts) : undefined;
    if (isLimited && pauseMs === undefined) {
      this.#giveUp(batch, batch.mayBeWritten ? maybeWritten(errorOf(thrown)) : errorOf(thrown));
      return;
    }
    queue.putBack(batch);
    if (this.#timeout.isLate(batch, nowMs)) {
      this.#expireBatch(batch);
      return;
    }
    if (!pauses) return;
    queue.failures++;
    queue.notBeforeMs = Math.max(
      queue.notBeforeMs,
      nowMs + (pauseMs ?? this.#pauseMs(queue.failures)),
    );
  }

  /**
   * Asks whether an earlier attempt of a refused batch is in the log. If all earlier batches are acknowledged and still
   * this one is out of order, the broker has either forgotten it or lost acknowledged batches.
   */
  #lookFor(batch: QueuedBatch, error: KafkaError): void {
    const { queue } = batch;
    batch.lastError = error;
    if (batch.isAbandoned) {
      this.#giveUp(batch, error);
      return;
    }
    queue.putBack(batch);
    queue.notBeforeMs = Infinity;
    const { cluster } = this.#parts;
    isWritten(cluster, batch, this.#parameters()).then(
      (found) => this.#lookedFor(batch, found),
      (thrown: unknown) => {
        cluster.forget(thrown);
        this.#lookedFor(batch, isRetriableError(thrown) ? "later" : undefined);
      },
    );
  }

  #lookedFor(batch: QueuedBatch, found: boolean | "later" | undefined): void {
    const { queue } = batch;
    queue.notBeforeMs = 0;
    if (!this.#isClosed && queue.pending.includes(batch)) this.#settleFound(batch, found);
    this.schedule(false);
  }

  #settleFound(batch: QueuedBatch, found: boolean | "later" | undefined): void {
    const { queue } = batch;
    if (found === "later") {
      // The batch is sent again, refused again, and looked for again.
      queue.failures++;
      queue.notBeforeMs = this.#clock.monotonicMs() + this.#pauseMs(queue.failures);
      return;
    }
    if (found === false) {
      batch.mayBeWritten = false;
      queue.loseSequence();
      return;
    }
    queue.drop(batch);
    if (found === true) this.#succeed(batch, -1, -1);
    else this.#giveUp(batch, maybeWritten(errorOf(batch.lastError)));
  }

  #pauseMs(failures: number): number {
    const { cluster, options } = this.#parts;
    return backoffMs(cluster.platform.random, failures, options.retryBackoff);
  }

  /** Fails a batch that was removed from its queue. */
  #giveUp(batch: QueuedBatch, error: Error): void {
    const { accumulator, identities, metrics, onGivenUp } = this.#parts;
    batch.queue.giveUp(batch);
    if (!batch.isAbandoned) {
      metrics.recordsFailed += batch.count;
      onGivenUp(batch, error);
    }
    identities.gaveUp(error);
    accumulator.complete(batch);
  }

  /** Fails batches that were not acknowledged in time. */
  #expire(nowMs: number): void {
    const { accumulator, lookup } = this.#parts;
    for (const queue of accumulator.busy) {
      // In reverse order, so that later batches can take their places in the sequence.
      for (const batch of queue.pending.toReversed()) {
        if (this.#timeout.isLate(batch, nowMs)) this.#expireBatch(batch);
      }
      for (const batch of queue.inFlight) {
        if (this.#timeout.isLate(batch, nowMs) && !batch.isAbandoned) this.#abandon(batch);
      }
    }
    for (const topic of accumulator.parkedTopics) {
      accumulator.expireParked(topic, nowMs, lookup.errorOf(topic));
    }
    this.#expireAtMs = nowMs + this.#timeout.checkMs;
  }

  #expireBatch(batch: QueuedBatch): void {
    batch.queue.drop(batch);
    this.#giveUp(batch, this.#timeout.errorOf(batch));
  }

  /** Fails the records of a batch in flight. Later batches still need its result. */
  #abandon(batch: QueuedBatch): void {
    const { accumulator, metrics, onGivenUp } = this.#parts;
    const error = this.#timeout.errorOf(batch);
    metrics.recordsFailed += batch.count;
    onGivenUp(batch, error);
    batch.isAbandoned = true;
    accumulator.settled(batch);
  }

  /** Fails all batches that were not sent. Those in flight are still answered. */
  failAll(error: Error): void {
    const { accumulator } = this.#parts;
    // The refusal of a producer id does not say to which topic the user wants to write.
    const lacksTopic = error instanceof KafkaError && error.code === "CLUSTER_AUTHORIZATION_FAILED";
    const about = ({ name }: ProducerTopic): Error =>
      lacksTopic ? refusalOf({ topic: name }, error) : error;
    for (const topic of accumulator.parkedTopics) accumulator.failAllParked(topic, about(topic));
    for (const queue of accumulator.busy) this.#failPending(queue, about(queue.topic));
  }

  /** Fails the batches of a topic. */
  failTopic(topic: ProducerTopic, error: Error): void {
    for (const queue of this.#parts.accumulator.busy) {
      if (queue.topic === topic) this.#failPending(queue, error);
    }
  }

  #failPending(queue: PartitionQueue, error: Error): void {
    // In reverse order, so that later batches can take their places in the sequence.
    for (const batch of queue.pending.toReversed()) {
      queue.drop(batch);
      this.#giveUp(batch, error);
    }
  }

  #wakeAt(atMs: number): void {
    if (atMs >= this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    const delayMs = Math.max(atMs - this.#clock.monotonicMs(), 0);
    this.#timer = this.#clock.setTimer(delayMs, () => {
      this.#timer = undefined;
      this.#timerAtMs = Infinity;
      this.pump();
    });
  }

  /** Checks for expired batches while there are any. An idle producer has no timer. */
  #watchTime(nowMs: number): void {
    const { accumulator } = this.#parts;
    if (accumulator.isEmpty) {
      this.#expireAtMs = Infinity;
      this.#timer?.cancel();
      this.#timer = undefined;
      this.#timerAtMs = Infinity;
      return;
    }
    if (this.#expireAtMs === Infinity) this.#expireAtMs = nowMs + this.#timeout.checkMs;
    this.#wakeAt(this.#expireAtMs);
  }

  /** Stops. All batches that are not acknowledged fail. */
  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    const { accumulator } = this.#parts;
    for (const topic of accumulator.parkedTopics) {
      accumulator.failAllParked(topic, closedBefore(topic.name));
    }
    for (const queue of accumulator.busy) {
      const error = closedBefore(queue.topic.name);
      for (const batch of queue.inFlight.toReversed()) {
        queue.removeInFlight(batch);
        batch.isShared = true;
        this.#giveUp(batch, error);
      }
      this.#failPending(queue, error);
    }
    for (const link of this.#links.values()) link.connection?.close();
  }
}

function isTooLarge(code: number): boolean {
  return code === ErrorCode.MESSAGE_TOO_LARGE || code === ErrorCode.RECORD_LIST_TOO_LARGE;
}
