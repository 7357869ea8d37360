import { assert } from "../../../../common/core/assert.ts";
import type { Clock, Timer } from "../../../../common/platform/clock.ts";
import { untilAborted } from "../../../../common/platform/waiting.ts";
import type { NewField, NewHeader } from "../../../../common/records/build.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { ProducerMetrics } from "../../diagnostics/client-metrics.ts";
import { activeTracing, type Tracing } from "../../diagnostics/open-telemetry.ts";
import { clientError, KafkaError } from "../../errors/errors.ts";
import { checkRecords, checkTopic, noRecord } from "../records/check-call.ts";
import { GroupDelivery, type Delivery } from "../records/delivery.ts";
import {
  bytesOf,
  FailedBatch,
  FailedParkedRecord,
  type FailedRecords,
} from "../batches/failed-records.ts";
import { anonymous, IdempotentIdentity, type IdentitySource } from "../batches/identity.ts";
import type { Named, TypeOf } from "../../options/kind.ts";
import { duration, abortSignal } from "../../options/kinds.ts";
import { declareOptions } from "../../options/options.ts";
import type { ResolvedOptions } from "../producer-options.ts";
import { ParkedRecord, type EncodedRecord } from "../batches/parked-record.ts";
import { keyAfter, OldCopies, RECENT_MS } from "../copying/old-copies.ts";
import { PostFailures, type FailureReports, type PostFailureReader } from "./post-failures.ts";
import { RegistryRetries } from "./registry-retries.ts";
import { bufferFull, closedProducer, errorOf, invalidOption } from "../records/producer-error.ts";
import type { ProducerTopic, QueuedBatch } from "../batches/producer-topic.ts";
import {
  chosenPartition,
  type RecordMetadata,
  type TopicLike,
  type UntypedRecord,
} from "../records/producer-record.ts";
import { checkRecordFields } from "../records/record-fields.ts";
import { Append, RecordAccumulator } from "../batches/record-accumulator.ts";
import type { RecordSet } from "../batches/record-set.ts";
import {
  encodeHeaders,
  encodeKey,
  encodeValue,
  type EncodedField,
} from "../records/record-encoder.ts";
import { recordBound } from "../records/record-size.ts";
import { Sender } from "../sending/sender.ts";
import { TopicLookup } from "../sending/topic-lookup.ts";
import { TracedDelivery } from "../records/traced-delivery.ts";
import { forgetIdleTopics, TOPIC_IDLE_MS_MAX } from "./idle-topics.ts";
import { cancelled } from "../../cluster/deadline.ts";

/** Reading the clock costs as much as a record, so one reading serves this many records of a tick. */
const RECORDS_PER_TIME = 64;
const POST_WARNING_INTERVAL_MS = 60_000;

export const sendOptions = declareOptions({
  /** A signal that cancels the wait. A record that is already in a batch may still be sent. */
  signal: abortSignal(),
});

/** Options for sending. */
export interface SendOptions extends TypeOf<typeof sendOptions>, Named {}

export const flushOptions = declareOptions({
  /** A signal that cancels the wait. */
  signal: abortSignal(),
  /** How long to wait, in milliseconds. Default: until all records are settled, which the delivery timeout limits. */
  timeoutMs: duration(),
});

/** Options for flushing. */
export interface FlushOptions extends TypeOf<typeof flushOptions>, Named {}

export const closeOptions = declareOptions({
  /** A signal that cancels the wait. */
  signal: abortSignal(),
  /** How long to keep sending buffered records, in milliseconds; 0 drops them. Default: until all are sent. */
  drainMs: duration(),
});

/** Options for closing a producer. */
export interface CloseOptions extends TypeOf<typeof closeOptions>, Named {}

/** What a `Producer` needs of its engine, which others may share. */
export type EngineLike = Pick<
  ProducerEngine,
  | "add"
  | "bufferedBytes"
  | "close"
  | "drain"
  | "flush"
  | "hasSpace"
  | "isClosed"
  | "metrics"
  | "post"
  | "ready"
  | "send"
  | "sendAll"
>;

/** Creates the identity of an engine. Its `onChange` must be called after each change. */
export type MakeIdentities = (onChange: () => void) => IdentitySource & { close(): void };

/** A producer without types. `Producer` and `Transaction` use it. */
export class ProducerEngine {
  readonly metrics: ProducerMetrics;
  readonly options: ResolvedOptions;
  /** If false, records keep the trace context that their headers have. */
  createsSpans = true;
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  readonly #accumulator: RecordAccumulator;
  readonly #lookup: TopicLookup;
  readonly #sender: Sender;
  readonly #identities: IdentitySource & { close(): void };
  readonly #registry: RegistryRetries;
  readonly #oldCopies: OldCopies;
  #lastTopic: TopicLike = "";
  #lastState: ProducerTopic | undefined;
  #sweptMs: number;
  #waitingFlushes = 0;
  #warnedOfPostsAtMs = -Infinity;
  #timeMs = 0;
  #timeLeft = 0;
  /** Posted records that failed, for producers without `onError`. */
  readonly failures = new PostFailures();
  readonly #failures: PostFailureReader = this.failures.reader();
  #closing: Promise<void> | undefined;

  constructor(cluster: Cluster, options: ResolvedOptions, makeIdentities?: MakeIdentities) {
    this.#cluster = cluster;
    this.#clock = cluster.platform.clock;
    this.#sweptMs = this.#clock.monotonicMs();
    this.options = options;
    this.#registry = new RegistryRetries(cluster, options.blockTimeoutMs);
    this.#oldCopies = new OldCopies(cluster, options.partitioner !== undefined);
    const onChange = (): void => this.#sender.schedule(false);
    this.#identities = (makeIdentities ?? defaultIdentities(cluster, options))(onChange);
    const { transactionalId, isTransactional } = this.#identities;
    this.metrics = cluster.metrics.addProducer(transactionalId ?? undefined);
    const { compression, compressionLevel } = options;
    const format = { compression, compressionLevel, isTransactional };
    this.#accumulator = new RecordAccumulator(
      options,
      format,
      cluster.platform,
      {
        onRecords: (isUrgent) => this.#sender.schedule(isUrgent),
        onUnknown: (topic) => this.#lookup.find(topic, topic.queues.length > 0),
        onFailed: (error, records) => this.#postFailed(error, records),
        onParkedFailed: (error) => this.#identities.refused(error),
      },
      this.metrics,
    );
    this.#lookup = new TopicLookup(cluster, options, {
      onLookedUp: (topic, askedMs) => {
        this.#accumulator.unpark(topic, askedMs);
        this.#sender.schedule(false);
      },
      onGone: (topic, error) => this.#topicIsGone(topic, error),
    });
    this.#sender = new Sender({
      cluster,
      options,
      accumulator: this.#accumulator,
      identities: this.#identities,
      lookup: this.#lookup,
      metrics: this.metrics,
      onGivenUp: (batch, error) => this.#batchFailed(batch, error),
    });
  }

  /** Whether the program may send more records. */
  get hasSpace(): boolean {
    return this.#accumulator.hasSpace;
  }

  /** Bytes of the buffer that are in use. */
  get bufferedBytes(): number {
    return this.#accumulator.bufferedBytes;
  }

  /** Resolves when the program may send more records. */
  ready(): Promise<void> {
    return this.hasSpace ? READY : this.#accumulator.space();
  }

  send(topic: TopicLike, record: UntypedRecord, signal?: AbortSignal): Promise<RecordMetadata> {
    if (signal !== undefined) return this.#sendUntil(topic, record, signal);
    return new Promise((resolve, reject) => {
      this.add(topic, record, { delivered: resolve, failed: reject }, true);
    });
  }

  /** Resolves when all records are acknowledged. Rejects with the first error once all are settled. */
  async sendAll(
    topic: TopicLike,
    records: Iterable<UntypedRecord>,
    signal?: AbortSignal,
  ): Promise<RecordMetadata[]> {
    checkTopic(topic);
    checkRecords(records);
    const all = [...records];
    const group = new GroupDelivery(all.length);
    // A refusal of old records leaves no part of an import behind.
    const verdict = this.#verdictOn(topic, all) ?? null;
    for (const [place, record] of all.entries()) {
      const member = group.member(place);
      try {
        this.add(topic, record, member, true, verdict);
      } catch (thrown) {
        member.failed(errorOf(thrown));
      }
    }
    return await (signal === undefined
      ? group.promise
      : untilAborted(group.promise, signal, cancelled));
  }

  /** Sends a record without waiting. Returns whether the program may send more. Throws `BUFFER_FULL`. */
  post(topic: TopicLike, record: UntypedRecord): boolean {
    this.add(topic, record, undefined, false);
    return this.#accumulator.hasSpace;
  }

  async #sendUntil(
    topic: TopicLike,
    record: UntypedRecord,
    signal: AbortSignal,
  ): Promise<RecordMetadata> {
    if (signal.aborted) throw cancelled(signal);
    let parked: ParkedRecord | undefined;
    const sent = new Promise<RecordMetadata>((resolve, reject) => {
      parked = this.add(topic, record, { delivered: resolve, failed: reject }, true);
    });
    const onAbort = (): void => {
      if (parked === undefined || parked.isGone) return;
      this.#accumulator.failParked(this.#stateOf(topic), parked, cancelled(signal));
    };
    signal.addEventListener("abort", onAbort);
    try {
      return await untilAborted(sent, signal, cancelled);
    } finally {
      signal.removeEventListener("abort", onAbort);
    }
  }

  /**
   * Takes a record. If the buffer is full, the record waits with `mayWait`, else throws `BUFFER_FULL`. Also throws
   * `CLOSED`, `ENCODE_FAILED` and other errors that are known immediately. `verdict` is that on all records of the call, or
   * null if they have passed.
   *
   * @returns the record, if it waits
   */
  add(
    topic: TopicLike,
    record: UntypedRecord,
    delivery: Delivery | undefined,
    mayWait: boolean,
    verdict?: Promise<void> | null,
  ): ParkedRecord | undefined {
    const state = topic === this.#lastTopic ? this.#lastState : undefined;
    if (state === undefined) checkTopic(topic);
    const target = state ?? this.#stateOf(topic);
    if (typeof record !== "object" || record === null) throw noRecord(record);
    if (this.#closing !== undefined) throw closedProducer(target.name);
    const { fatal } = this.#identities;
    if (fatal !== undefined) throw fatal;
    checkRecordFields(record);
    const headers = encodeHeaders(topic, record);
    let key = encodeKey(topic, record.key, this.#cluster.platform);
    if (key instanceof Promise) key = this.#late(key, topic, "key", record.key);
    let value = encodeValue(topic, record.value, this.#cluster.platform);
    if (value instanceof Promise) value = this.#late(value, topic, "value", record.value);
    const { timestamp = this.#nowMs() } = record;
    if (record.timestamp !== undefined) checkTimestamp(record.timestamp);
    if (
      verdict === undefined &&
      record.timestamp !== undefined &&
      timestamp < this.#nowMs() - RECENT_MS
    )
      verdict = this.#verdictOn(topic, [record]);
    if (verdict) key = keyAfter(verdict, key);
    const partition = chosenPartition(record);
    const tracing = this.createsSpans ? activeTracing(this.#cluster) : undefined;
    return tracing === undefined
      ? this.#take(target, key, value, headers, partition, timestamp, delivery, mayWait)
      : this.#takeTraced(
          tracing,
          target,
          key,
          value,
          { headers, partition, timestamp },
          delivery,
          mayWait,
        );
  }

  /**
   * Takes sets of records for partitions that are in the client's cached metadata. Throws `CLOSED` and fatal errors
   * before it takes any. An engine takes either sets or single records, and creates no spans for sets.
   */
  addSets(topic: string, sets: readonly RecordSet[]): void {
    if (this.#closing !== undefined) throw closedProducer(topic);
    const { fatal } = this.#identities;
    if (fatal !== undefined) throw fatal;
    const state = this.#topicOf(topic);
    this.#lookup.takeKnown(state);
    if (state.metadata !== undefined) this.#identities.beforeSets?.(state.metadata);
    for (const set of sets) {
      const queue = state.queues[set.partition];
      assert(queue !== undefined, "the partition of a set must be known");
      this.#accumulator.appendSet(queue, set);
    }
  }

  /** Continues the sequences of a closed engine. */
  takeOver(former: ProducerEngine): void {
    this.#accumulator.takeOver(former.#accumulator);
  }

  #verdictOn(topic: TopicLike, records: readonly UntypedRecord[]): Promise<void> | undefined {
    if (!this.options.checkRetention) return undefined;
    return this.#oldCopies.verdictOn(topic, records, this.#nowMs());
  }

  #late(
    first: Promise<NewField>,
    topic: TopicLike,
    part: "key" | "value",
    field: unknown,
  ): Promise<NewField> {
    const late = this.#registry.encoded(first, { topic, state: this.#stateOf(topic), part, field });
    // Nothing waits for it if the record fails for another reason before it is parked.
    late.catch(() => undefined);
    return late;
  }

  /** Puts an encoded record into a batch, or parks it. */
  #take(
    topic: ProducerTopic,
    key: EncodedField,
    value: EncodedField,
    headers: readonly NewHeader[],
    partition: number | undefined,
    timestamp: number,
    delivery: Delivery | undefined,
    mayWait: boolean,
  ): ParkedRecord | undefined {
    if (key instanceof Promise || value instanceof Promise) {
      const waiting = { key: null, value: null, headers, partition, timestamp };
      const parked = this.#park(topic, waiting, delivery, mayWait, true);
      this.#encodeLater(topic, parked, key, value);
      return parked;
    }
    if (topic.parked.length === 0) {
      const accumulator = this.#accumulator;
      const outcome = accumulator.append(
        topic,
        partition,
        timestamp,
        key,
        value,
        headers,
        delivery,
      );
      if (outcome === Append.done) return undefined;
      if (outcome === Append.noSpace && !mayWait) throw this.#full(topic.name);
    }
    const waiting = { key, value, headers, partition, timestamp };
    return this.#park(topic, waiting, delivery, mayWait, false);
  }

  /** Does the same in a span, whose context is added to the headers. */
  #takeTraced(
    tracing: Tracing,
    topic: ProducerTopic,
    key: EncodedField,
    value: EncodedField,
    rest: Omit<EncodedRecord, "key" | "value">,
    delivery: Delivery | undefined,
    mayWait: boolean,
  ): ParkedRecord | undefined {
    const { partition, timestamp } = rest;
    const known = { key: knownField(key), value: knownField(value) };
    const { clientId } = this.#cluster;
    const tombstone = value === null;
    const details = { topic: topic.name, clientId, partition, key: known.key, tombstone };
    const span = tracing.startSend(details, rest.headers);
    const { headers } = span;
    const traced = new TracedDelivery(span, delivery, (error) => {
      const record = { ...known, headers, partition, timestamp };
      this.#postFailed(error, new FailedParkedRecord(topic.name, record));
    });
    try {
      return this.#take(topic, key, value, headers, partition, timestamp, traced, mayWait);
    } catch (thrown) {
      span.failed(thrown);
      throw thrown;
    }
  }

  #park(
    topic: ProducerTopic,
    record: EncodedRecord,
    delivery: Delivery | undefined,
    mayWait: boolean,
    isEncoding: boolean,
  ): ParkedRecord {
    const bytes = recordBound(record.key, record.value, record.headers);
    if (!mayWait && !this.#accumulator.hasSpaceFor(bytes)) throw this.#full(topic.name);
    const deadlineMs = this.#clock.monotonicMs() + this.options.blockTimeoutMs;
    const parked = new ParkedRecord(record, delivery, deadlineMs);
    parked.isEncoding = isEncoding;
    this.#accumulator.park(topic, parked);
    return parked;
  }

  #encodeLater(
    topic: ProducerTopic,
    parked: ParkedRecord,
    key: EncodedField,
    value: EncodedField,
  ): void {
    Promise.all([key, value]).then(
      ([encodedKey, encodedValue]) => {
        parked.key = encodedKey;
        parked.value = encodedValue;
        parked.isEncoding = false;
        this.#accumulator.unpark(topic);
      },
      (thrown: unknown) => {
        parked.isEncoding = false;
        this.#accumulator.failParked(topic, parked, errorOf(thrown));
      },
    );
  }

  #full(topic: string): KafkaError {
    return bufferFull(topic, this.#accumulator.bufferedBytes);
  }

  #stateOf(topic: TopicLike): ProducerTopic {
    const state = this.#topicOf(typeof topic === "string" ? topic : topic.name);
    if (typeof topic !== "string") state.declared = topic;
    if (state.metadata === undefined) this.#lookup.takeKnown(state);
    this.#lastTopic = topic;
    this.#lastState = state;
    return state;
  }

  #topicOf(name: string): ProducerTopic {
    const { topics } = this.#accumulator;
    const known = topics.get(name);
    if (known !== undefined) return known;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sweptMs > TOPIC_IDLE_MS_MAX) {
      this.#sweptMs = nowMs;
      // The caller may be a partitioner, whose own record is not yet in its topic.
      this.#clock.defer(() => {
        if (this.isClosed) return;
        forgetIdleTopics(topics, this.#identities, nowMs);
        this.#lastState = undefined;
      });
    }
    return this.#accumulator.topicOf(name);
  }

  #nowMs(): number {
    // A record that may stay alone is not worth a callback in the next tick.
    if (this.#timeLeft === 0 && this.#accumulator.isEmpty) return this.#clock.nowMs();
    if (this.#timeLeft === 0) {
      this.#timeMs = this.#clock.nowMs();
      this.#timeLeft = RECORDS_PER_TIME;
      // The next tick reads the clock again.
      process.nextTick(this.#forgetTime);
    }
    this.#timeLeft--;
    return this.#timeMs;
  }

  readonly #forgetTime = (): void => {
    this.#timeLeft = 0;
  };

  /** Resolves when all earlier records are acknowledged or have failed. Rejects if posted records have failed. */
  async flush(
    { signal, timeoutMs }: FlushOptions = {},
    failures: FailureReports = this.#failures,
  ): Promise<void> {
    this.#waitingFlushes++;
    try {
      await this.#bounded(this.drain(), "flushed", { signal, timeoutMs });
    } finally {
      this.#waitingFlushes--;
    }
    failures.throwNew();
  }

  /**
   * Resolves when all current records are acknowledged or have failed; with acks 0, when they have left the process. It
   * does not report posted records.
   */
  drain(): Promise<void> {
    const flushed = this.#accumulator.flush();
    return this.options.acks === 0 ? flushed.then(() => this.#sender.posted()) : flushed;
  }

  get sendTimes(): Readonly<Sender["times"]> {
    return this.#sender.times;
  }

  onWritten(listener: Sender["onWritten"]): void {
    this.#sender.onWritten = listener;
  }

  get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /** Why the engine can no longer write records. */
  get fatalError(): Error | undefined {
    return this.#identities.fatal;
  }

  /** Takes no more records, sends buffered ones, and ends. */
  close(options: CloseOptions = {}, failures: FailureReports = this.#failures): Promise<void> {
    this.#closing ??= this.#close(options, failures);
    return this.#closing;
  }

  async #close({ drainMs, signal }: CloseOptions, failures: FailureReports): Promise<void> {
    try {
      if (drainMs !== 0)
        await this.#bounded(this.drain(), "drained", { signal, timeoutMs: drainMs });
    } catch (thrown) {
      // The end of `drainMs` is no error of this call: records that were not sent fail below.
      const isTime = thrown instanceof KafkaError && thrown.code === "TIMED_OUT";
      if (!isTime || drainMs === undefined) throw thrown;
    } finally {
      this.#lookup.close();
      this.#sender.close();
      this.#registry.close();
      this.#identities.close();
      this.#cluster.metrics.remove(this.metrics);
    }
    failures.throwNew();
  }

  /** Fails all records that were not sent. Resolves when those in flight are answered. */
  async drop(error: Error): Promise<void> {
    this.#sender.failAll(error);
    await this.#accumulator.idle();
    this.#failures.skip();
  }

  #batchFailed(batch: QueuedBatch, error: Error): void {
    batch.fail(error);
    if (batch.postedCount === 0) return;
    // The program may keep the records and read them later.
    if (this.options.onError !== undefined) batch.isShared = true;
    this.#postFailed(error, new FailedBatch(batch));
  }

  #postFailed(error: Error, records: FailedRecords): void {
    const { onError } = this.options;
    if (onError !== undefined) {
      // In a microtask, so that the program does not call a producer that is in the middle of an update.
      queueMicrotask(() => onError(error, records));
      return;
    }
    this.failures.add(error, records.count);
    queueMicrotask(() => this.#warnOfFailedPosts(error));
  }

  /** Logs a failure that no `flush`, `close` or commit is about to report, because a program may never call them. */
  #warnOfFailedPosts(error: Error): void {
    if (this.#waitingFlushes > 0 || this.isClosed || this.#identities.isTransactional) return;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#warnedOfPostsAtMs < POST_WARNING_INTERVAL_MS) return;
    this.#warnedOfPostsAtMs = nowMs;
    try {
      this.#cluster.logger.warn(`posted records were not delivered: ${error.message}`, {
        failedSoFar: this.failures.total,
        remedy: "To handle such failures, await flush() or give the producer onError.",
      });
    } catch {
      // A logger that throws must not end the program.
    }
  }

  #topicIsGone(topic: ProducerTopic, error: Error): void {
    this.#accumulator.failAllParked(topic, error);
    this.#sender.failTopic(topic, error);
  }

  async #bounded(
    done: Promise<void>,
    what: string,
    { signal, timeoutMs }: FlushOptions,
  ): Promise<void> {
    let timer: Timer | undefined;
    const bounded =
      timeoutMs === undefined || timeoutMs === Infinity
        ? done
        : Promise.race([
            done,
            new Promise<never>((_resolve, reject) => {
              timer = this.#clock.setTimer(timeoutMs, () => {
                const message = `the producer is not ${what} within ${timeoutMs / 1000} s`;
                reject(clientError("TIMED_OUT", message));
              });
            }),
          ]);
    try {
      await (signal === undefined ? bounded : untilAborted(bounded, signal, cancelled));
    } finally {
      timer?.cancel();
    }
  }
}

const READY: Promise<void> = Promise.resolve();

/** The bytes of a field, if it is encoded already. */
function knownField(field: EncodedField): Uint8Array | null {
  return field instanceof Promise ? null : bytesOf(field);
}

function defaultIdentities(cluster: Cluster, options: ResolvedOptions): MakeIdentities {
  const { idempotent, idempotentByDefault: mayDoWithout, retryBackoff } = options;
  if (!idempotent) return () => ({ ...anonymous, close: () => undefined });
  return (onChange) => new IdempotentIdentity(cluster, { mayDoWithout, retryBackoff }, onChange);
}

function checkTimestamp(timestamp: number): void {
  if (Number.isSafeInteger(timestamp) && timestamp >= 0) return;
  throw invalidOption(
    `${timestamp} is not a record timestamp`,
    "Give whole milliseconds since 1970, or leave it out to use the current time.",
  );
}
