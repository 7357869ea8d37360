import { channel, tracingChannel, type TracingChannel } from "node:diagnostics_channel";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";

/**
 * The client's events in `node:diagnostics_channel`, with typed payloads. Publishers check `hasSubscribers` first, so
 * that no payload is created without a subscriber.
 *
 * Single events are published under their name (`moldau:client:connection`). Operations that take time have a tracing
 * channel: `diagnostics_channel.tracingChannel("moldau:client:request")`, with the channels
 * `tracing:moldau:client:request:start`, `:end`, `:asyncStart`, `:asyncEnd` and `:error`. All five get the same object,
 * which is filled in as the operation goes on.
 *
 * Durations are milliseconds of the monotonic clock. Payloads are not copied: do not change them.
 */

/** A connection was opened, could not be opened, or was closed. */
export interface ConnectionEvent {
  readonly kind: "opened" | "failed" | "closed";
  /** The address of the broker, as `host:port`. */
  readonly broker: string;
  /** The id of the broker; -1 while it is not known, as for the first connection. */
  readonly nodeId: number;
  readonly clientId: string;
  /** The time until the connection was opened or failed. For a closed connection, the time that it was open. */
  readonly durationMs: number;
  /** Why the connection failed or was closed. */
  readonly error?: unknown;
}

/**
 * Metadata was received, a new leader was learned from another response, or the client went back to its bootstrap
 * addresses.
 */
export interface MetadataEvent {
  readonly kind: "updated" | "failed" | "leader-learned" | "rebootstrapped";
  readonly clientId: string;
  readonly clusterId: string | null;
  readonly brokers: number;
  /** Number of topics in the response. */
  readonly topics: number;
  /** The partition of a `leader-learned` event. */
  readonly partition?: TopicPartition;
  readonly error?: unknown;
}

/** A request and its result. */
export interface RequestTrace {
  /** Kafka's name of the API, such as `Fetch`. */
  readonly api: string;
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
  readonly broker: string;
  readonly nodeId: number;
  readonly clientId: string;
  readonly requestBytes: number;
  /** The size of the response, and the time since the request was sent. Both are set when the response arrives. */
  responseBytes?: number;
  durationMs?: number;
  error?: unknown;
}

/** A batch of records for one partition, from sending until it is acknowledged or has failed. */
export interface ProducerBatchTrace {
  readonly topic: string;
  readonly partition: number;
  readonly nodeId: number;
  readonly clientId: string;
  readonly records: number;
  /** The size after compression. */
  readonly bytes: number;
  /** The size before compression. */
  readonly uncompressedBytes: number;
  readonly compression: string;
  /** The number of the attempt, starting at 1. */
  readonly attempt: number;
  /** How long the first record of the batch had waited when it was sent. */
  readonly queuedMs: number;
  /** The offset of the first record (-1 with acks 0). Set when the response arrives. */
  baseOffset?: number;
  durationMs?: number;
  error?: unknown;
}

/** A Fetch to one broker. */
export interface ConsumerFetchTrace {
  readonly nodeId: number;
  readonly clientId: string;
  /** The consumer's group; `undefined` without one. */
  readonly group?: string | undefined;
  /** Partitions in the request. Unchanged partitions of a fetch session are left out. */
  readonly partitions: number;
  readonly sessionId: number;
  readonly sessionEpoch: number;
  /**
   * The bytes of compressed records, and the number of partitions that had records. Both are set when the response
   * arrives.
   */
  bytes?: number;
  partitionsWithRecords?: number;
  durationMs?: number;
  error?: unknown;
}

/** A group assigned or revoked partitions, or the membership ended. */
export interface RebalanceEvent {
  readonly kind: "assigned" | "revoked" | "lost" | "failed";
  readonly group: string;
  readonly protocol: "classic" | "consumer" | "share";
  readonly memberId: string;
  /** The generation of a classic group, or the member epoch. */
  readonly generationId: number;
  readonly clientId: string;
  readonly partitions: readonly TopicPartition[];
  /** The time that the listeners took. */
  readonly durationMs: number;
  readonly error?: unknown;
}

/** A commit of offsets for a group. */
export interface CommitTrace {
  readonly group: string;
  readonly memberId: string;
  readonly generationId: number;
  readonly clientId: string;
  readonly partitions: number;
  durationMs?: number;
  error?: unknown;
}

/**
 * A producer or consumer waits for a schema registry that is unavailable or refuses the login, or the registry
 * answers again.
 */
export interface RegistryEvent {
  readonly kind: "unavailable" | "available";
  readonly clientId: string;
  /** The topic of the record that needs a schema. */
  readonly topic: string;
  /** Failed attempts so far. */
  readonly failures: number;
  /** The time since the first failed attempt. */
  readonly durationMs: number;
  readonly error?: unknown;
}

/** A channel for single events. */
export interface EventChannel<T> {
  /** The name to subscribe to. */
  readonly name: string | symbol;
  /** Check this before creating a payload. */
  readonly hasSubscribers: boolean;
  publish(event: T): void;
}

/** A channel for operations that take time. All its calls get the same object. */
export class TraceChannel<T extends { durationMs?: number; error?: unknown }> {
  /** The name for `tracingChannel`. */
  readonly name: string;
  readonly #channels: TracingChannel<T>;

  constructor(name: string) {
    this.name = name;
    this.#channels = tracingChannel<T>(name);
  }

  /** Check this before creating a payload. */
  get hasSubscribers(): boolean {
    return this.#channels.hasSubscribers;
  }

  /** The operation starts. */
  begin(trace: T): void {
    this.#channels.start.publish(trace);
    this.#channels.end.publish(trace);
  }

  /** The operation succeeded. Fill in the payload before. */
  finish(trace: T, durationMs: number): void {
    trace.durationMs = durationMs;
    this.#channels.asyncStart.publish(trace);
    this.#channels.asyncEnd.publish(trace);
  }

  /** The operation failed. */
  fail(trace: T, durationMs: number, error: unknown): void {
    trace.error = error;
    this.#channels.error.publish(trace);
    this.finish(trace, durationMs);
  }
}

export const connectionChannel: EventChannel<ConnectionEvent> = channel("moldau:client:connection");
export const metadataChannel: EventChannel<MetadataEvent> = channel("moldau:client:metadata");
export const rebalanceChannel: EventChannel<RebalanceEvent> = channel(
  "moldau:client:consumer:rebalance",
);
export const registryChannel: EventChannel<RegistryEvent> = channel("moldau:client:registry");
export const requestChannel = new TraceChannel<RequestTrace>("moldau:client:request");
export const producerBatchChannel = new TraceChannel<ProducerBatchTrace>(
  "moldau:client:producer:batch",
);
export const consumerFetchChannel = new TraceChannel<ConsumerFetchTrace>(
  "moldau:client:consumer:fetch",
);
export const commitChannel = new TraceChannel<CommitTrace>("moldau:client:commit");
