import { compressionCodecs, compressionLevels } from "../../../common/records/compression.ts";
import type { NewHeader } from "../../../common/records/build.ts";
import { RETRY_BACKOFF, type BackoffBounds } from "../../../common/wire/backoff.ts";
import type { FailedRecords } from "./batches/failed-records.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import {
  bytes,
  callback,
  count,
  duration,
  flag,
  KIB,
  MIB,
  oneOf,
  timeout,
  whole,
} from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import { invalidOption } from "./records/producer-error.ts";

/** 0: no acknowledgement; 1: by the leader; -1 or `all`: by all in-sync replicas. */
export type Acks = 0 | 1 | -1 | "all";

/** The record as the partitioner sees it. */
export interface PartitionerInput {
  readonly topic: string;
  /** The encoded key. */
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly NewHeader[];
  readonly partitionCount: number;
}

/** Chooses the partition of a record that has none. */
export type Partitioner = (record: PartitionerInput) => number;

/** Brokers remember this many batches of a producer per partition, so no more may be in flight. */
export const IN_FLIGHT_REQUESTS_MAX = 5;

export const producerOptions = declareOptions({
  /**
   * The acknowledgements that a write waits for. An idempotent producer needs `-1`, which is the same as `all`
   * [`acks`]. Default -1.
   */
  acks: oneOf(-1, 0, 1, "all").or(-1),
  /** Whether sequence numbers prevent duplicates after a retry. Default: true with acks -1 [`enable.idempotence`]. */
  idempotent: flag(),
  /** Compression of batches [`compression.type`]. Default `none`. */
  compression: oneOf(...compressionCodecs).or("none"),
  /** The compression level. Default: the same as in Kafka [`compression.gzip.level`, `compression.zstd.level`]. */
  compressionLevel: whole({ min: -Infinity }),
  /**
   * How long a batch waits for more records [`linger.ms`]. By default a record is sent in the same tick, unless a
   * request to the broker is in flight: then more records are added until the response.
   */
  lingerMs: duration(),
  /** Size of a batch before compression [`batch.size`]. Default 64 KiB. */
  batchBytes: bytes({ min: 1 }).or(64 * KIB),
  /** Largest size of a request, and so of a record [`max.request.size`]. Default 1 MiB. */
  requestBytesMax: bytes({ min: 1 }).or(MIB),
  /** Memory for records that are not acknowledged [`buffer.memory`]. Default 32 MiB. */
  bufferBytes: bytes().or(32 * MIB),
  /** How long `send` waits for space in the buffer, for metadata and for a schema registry [`max.block.ms`]. Default 60,000. */
  blockTimeoutMs: timeout().or(60_000),
  /**
   * How long a record may take until it is acknowledged, including retries [`delivery.timeout.ms`]. Default 120,000.
   */
  deliveryTimeoutMs: timeout().or(120_000),
  /** Timeout of one response. Default: the client's timeout [`request.timeout.ms`]. */
  requestTimeoutMs: timeout(),
  /** Pause before the first retry. It doubles up to a second [`retry.backoff.ms`]. Default 100. */
  retryBackoffMs: duration().or(RETRY_BACKOFF.firstMs),
  /** The maximum number of requests in flight to one broker [`max.in.flight.requests.per.connection`]. Default 5. */
  inFlightRequestsMax: count().or(IN_FLIGHT_REQUESTS_MAX),
  /** Chooses partitions. Default: by the murmur2 hash of the key, as in Kafka; sticky without a key (KIP-794). */
  partitioner: callback<Partitioner>(),
  /** Sends fewer records without a key to partitions with longer queues. Default true. */
  adaptivePartitioning: flag().or(true),
  /** Whether the broker may create missing topics. Default false. */
  createTopics: flag().or(false),
  /** Whether to refuse a record that the topic's retention would delete at once, because its timestamp is old. Default true. */
  checkRetention: flag().or(true),
  /** Called when posted records have failed. Without it the next `flush` rejects. */
  onError: callback<(error: Error, records: FailedRecords) => void>(),
});

/** Options of a producer. Times are in milliseconds. The names in brackets are Apache Kafka's settings. */
export interface ProducerOptions extends TypeOf<typeof producerOptions>, Named {}

/** Options that only `src/libraries/kafkajs` sets. */
export interface InternalOptions {
  /** The connections to use, from `Cluster.newChannel`. Default: connections of its own. */
  readonly channel?: string;
  /**
   * Without idempotence a retry may write a batch twice. Returns the pause after this many attempts of a batch, or
   * `undefined` if the batch must fail. Default: retries until the delivery timeout.
   */
  readonly resendPauseMs?: (attempts: number) => number | undefined;
}

/** {@link ProducerOptions} with defaults and derived values. */
export interface ResolvedOptions extends Omit<GivenOptions, "retryBackoffMs">, InternalOptions {
  readonly acks: 0 | 1 | -1;
  readonly idempotent: boolean;
  /** Whether idempotence is only the default, so that a broker without it is accepted. */
  readonly idempotentByDefault: boolean;
  readonly requestTimeoutMs: number;
  readonly retryBackoff: BackoffBounds;
}

type GivenOptions = ReturnType<typeof producerOptions.read>;

/** Applies defaults. Throws `INVALID_ARGUMENT` for options that are invalid or contradict each other. */
export function resolveOptions(
  options: ProducerOptions,
  requestTimeoutMs: number,
): ResolvedOptions {
  const { retryBackoffMs, ...given } = producerOptions.read(options);
  const acks = given.acks === "all" ? -1 : given.acks;
  const resolved: ResolvedOptions = {
    ...given,
    acks,
    idempotent: given.idempotent ?? acks === -1,
    idempotentByDefault: given.idempotent === undefined,
    batchBytes: Math.min(given.batchBytes, given.requestBytesMax),
    // Space for at least one request, or the largest record would wait for ever.
    bufferBytes: Math.max(given.bufferBytes, given.requestBytesMax + given.batchBytes),
    requestTimeoutMs: given.requestTimeoutMs ?? requestTimeoutMs,
    retryBackoff: { ...RETRY_BACKOFF, firstMs: retryBackoffMs },
  };
  checkTogether(resolved);
  return resolved;
}

/** Checks options that exclude or need each other. */
function checkTogether(options: ResolvedOptions): void {
  if (options.idempotent && options.acks !== -1) {
    throw invalidOption(
      `an idempotent producer cannot have acks ${options.acks}`,
      "Leave acks at -1, or set idempotent to false.",
    );
  }
  if (options.idempotent && options.inFlightRequestsMax > IN_FLIGHT_REQUESTS_MAX) {
    throw invalidOption(
      `brokers remember ${IN_FLIGHT_REQUESTS_MAX} batches of an idempotent producer, not ${options.inFlightRequestsMax}`,
      `Set inFlightRequestsMax to ${IN_FLIGHT_REQUESTS_MAX} or fewer.`,
    );
  }
  checkLevel(options);
}

function checkLevel({ compression, compressionLevel }: ResolvedOptions): void {
  if (compressionLevel === undefined) return;
  if (compression === "none" || compression === "snappy") {
    throw invalidOption(`${compression} has no compression levels`, "Leave out compressionLevel.");
  }
  const { min, max } = compressionLevels[compression];
  if (compressionLevel >= min && compressionLevel <= max) return;
  throw invalidOption(
    `${compression} has no compression level ${compressionLevel}`,
    `Give one from ${min} to ${max}.`,
  );
}
