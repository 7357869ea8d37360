import type { Cluster } from "../../cluster/cluster.ts";
import type { ProducerMetrics } from "../../diagnostics/client-metrics.ts";
import { KafkaError } from "../../errors/errors.ts";
import type { Delivery } from "../records/delivery.ts";
import { ProducerEngine, type CloseOptions, type EngineLike, type FlushOptions } from "./engine.ts";
import { resolveOptions } from "../producer-options.ts";
import type { ParkedRecord } from "../batches/parked-record.ts";
import { noReports, type PostFailureReader } from "./post-failures.ts";
import { closedProducer } from "../records/producer-error.ts";
import type { RecordMetadata, TopicLike, UntypedRecord } from "../records/producer-record.ts";

/**
 * The engine of all producers without options. A program may create such a producer for each record and never close it:
 * all share buffers, connections and a producer id, and records with the same key keep their order.
 */
export class SharedEngine {
  readonly engine: ProducerEngine;
  #open = 0;

  constructor(cluster: Cluster) {
    this.engine = new ProducerEngine(cluster, resolveOptions({}, cluster.requestTimeoutMs));
  }

  get isClosed(): boolean {
    return this.engine.isClosed;
  }

  /** Whether new producers can use it: false once it was closed or has a fatal error. */
  get isUsable(): boolean {
    return !this.engine.isClosed && this.engine.fatalError === undefined;
  }

  /** Creates the engine for one more producer. */
  share(): EngineShare {
    this.#open++;
    return new EngineShare(this);
  }

  /** A producer was closed. Returns whether it was the last one. */
  release(): boolean {
    this.#open--;
    return this.#open === 0;
  }

  /** Sends buffered records, and ends. Rejects with the error of posted records that was not reported. */
  close(): Promise<void> {
    return this.engine.close({}, this.engine.failures.reader());
  }
}

/**
 * The view of one producer on a {@link SharedEngine}. Closing the last one closes the engine. Closing another one waits
 * until all records are acknowledged.
 */
class EngineShare implements EngineLike {
  readonly #shared: SharedEngine;
  readonly #failures: PostFailureReader;
  /** Whether this producer has posted records. If not, closing it does not report the failures of others. */
  #hasPosted = false;
  #closing: Promise<void> | undefined;

  constructor(shared: SharedEngine) {
    this.#shared = shared;
    this.#failures = shared.engine.failures.reader();
  }

  get isClosed(): boolean {
    return this.#closing !== undefined || this.#shared.isClosed;
  }

  get metrics(): ProducerMetrics {
    return this.#shared.engine.metrics;
  }

  get bufferedBytes(): number {
    return this.#shared.engine.bufferedBytes;
  }

  get hasSpace(): boolean {
    return this.#shared.engine.hasSpace;
  }

  ready(): Promise<void> {
    return this.#shared.engine.ready();
  }

  send(topic: TopicLike, record: UntypedRecord, signal?: AbortSignal): Promise<RecordMetadata> {
    if (this.#closing !== undefined) return Promise.reject(closedProducer(nameOf(topic)));
    return this.#shared.engine.send(topic, record, signal);
  }

  sendAll(
    topic: TopicLike,
    records: Iterable<UntypedRecord>,
    signal?: AbortSignal,
  ): Promise<RecordMetadata[]> {
    if (this.#closing !== undefined) return Promise.reject(closedProducer(nameOf(topic)));
    return this.#shared.engine.sendAll(topic, records, signal);
  }

  post(topic: TopicLike, record: UntypedRecord): boolean {
    this.#check(topic);
    this.#hasPosted = true;
    return this.#shared.engine.post(topic, record);
  }

  add(
    topic: TopicLike,
    record: UntypedRecord,
    delivery: Delivery | undefined,
    mayWait: boolean,
  ): ParkedRecord | undefined {
    this.#check(topic);
    return this.#shared.engine.add(topic, record, delivery, mayWait);
  }

  #check(topic: TopicLike): void {
    if (this.#closing !== undefined) throw closedProducer(nameOf(topic));
  }

  drain(): Promise<void> {
    return this.#shared.engine.drain();
  }

  flush(options: FlushOptions = {}): Promise<void> {
    return this.#shared.engine.flush(options, this.#failures);
  }

  close(options: CloseOptions = {}): Promise<void> {
    this.#closing ??= this.#close(options);
    return this.#closing;
  }

  async #close(options: CloseOptions): Promise<void> {
    const { engine } = this.#shared;
    const failures = this.#hasPosted ? this.#failures : noReports;
    const isLast = this.#shared.release();
    if (engine.isClosed) {
      // The client was closed and has reported these errors.
      await engine.close().catch(() => undefined);
      failures.throwNew();
      return;
    }
    if (isLast) {
      await engine.close(options, failures);
      return;
    }
    const { drainMs, signal } = options;
    try {
      if (drainMs !== 0) await engine.flush({ signal, timeoutMs: drainMs }, failures);
    } catch (thrown) {
      // The remaining records may be those of other producers, and are still sent.
      const isTime = thrown instanceof KafkaError && thrown.code === "TIMED_OUT";
      if (!isTime || drainMs === undefined) throw thrown;
    }
    failures.throwNew();
  }
}

export function nameOf(topic: TopicLike): string {
  return typeof topic === "string" ? topic : topic.name;
}
