import {
  deadLetterOption,
  defaultDeadLetterOf,
  nameOf,
  off,
  withTopicName,
} from "../failures/retry-policy.ts";
import type { Kind, Named, TypeOf } from "../options/kind.ts";
import {
  anyOf,
  bytes,
  duration,
  flag,
  MIB,
  oneOf,
  abortSignal,
  text,
  whole,
  wireBytes,
  wireDuration,
} from "../options/kinds.ts";
import { invalidArgument, oneField, declareOptions } from "../options/options.ts";
import type { AnyTopic } from "../topics/topic.ts";

/** How records are acknowledged. */
export type AcknowledgeMode =
  /**
   * A record is accepted when the program asks for the next one, and released if it leaves the loop. The program can
   * call `accept`, `release` or `reject` before.
   */
  | "implicit"
  /**
   * Only by calls of the program. A record that the body of the loop has not acknowledged is delivered again when its
   * lock expires, unless the program calls `lease`.
   */
  | "explicit";

/** How many records a member acquires (KIP-1206). */
export type AcquireMode =
  /**
   * `maxRecords` from each broker, rounded up to whole batches. This is the fastest mode, but the records that a
   * member has not started when it exits count as delivered.
   */
  | "batch_optimized"
  /**
   * The records that the loop can start now, from one broker at a time. After 500 jobs in a row that take less time
   * than a request, also those of the next 100 ms at most. Brokers before 4.2 return whole batches anyway.
   */
  | "record_limit";

/** Where a share group begins in a partition that it has never read. */
export type ShareStartPlace =
  /** At the first record, so that waiting jobs run. */
  | "earliest"
  /** At the end, so that waiting jobs are skipped. */
  | "latest"
  /** At the first record that is at most this old, rounded up to seconds. */
  | { readonly durationMs: number };

const startPlace: Kind<ShareStartPlace> = anyOf(
  oneOf("earliest", "latest"),
  oneField({ durationMs: whole({ max: Number.MAX_SAFE_INTEGER }) }),
);

/** What to do with records that their codecs cannot decode. */
export type ShareDecodeErrorPolicy =
  /**
   * A `RecordDecodeError` ends the loop. Its `record` is a `ShareRecord` that the program may acknowledge; otherwise
   * the next loop releases it.
   */
  | "throw"
  /** Another member may try, up to the group's delivery limit (`share.delivery.count.limit`). */
  | "release"
  /** The record is not delivered again. Logs a warning. */
  | "reject"
  /** Sends the record to another topic, with headers that describe its origin, and accepts it. */
  | { readonly deadLetter: string | AnyTopic };

const decodeErrorPolicy: Kind<ShareDecodeErrorPolicy> = anyOf(
  oneOf("throw", "release", "reject"),
  oneField({ deadLetter: deadLetterOption }),
);

export const shareOptions = declareOptions({
  /** The share group to join. */
  group: text().required(),
  /**
   * Where the group begins in a partition that it has never read. This sets `share.auto.offset.reset` for all members of
   * the group. Default: the value that an operator has set, or else `earliest`.
   */
  from: startPlace,
  /** How records are acknowledged. Default `implicit`. */
  acknowledge: oneOf("implicit", "explicit").or("implicit"),
  /**
   * The topic for jobs that are rejected or have reached the group's delivery limit. It is created if it is missing. The consumer
   * also reads it, in the share group `GROUP.moldau-reruns`, to run the letters again that an operator has chosen. With `false`,
   * the broker drops such jobs, unless the group has a dead-letter queue there. Default: the group's name with `-dead`.
   */
  deadLetter: anyOf(deadLetterOption, off),
  /**
   * Whether locks are renewed for records that the loop works on or has not reached yet (KIP-1222), so that a job may take
   * any time. Otherwise they expire after `share.record.lock.duration.ms` of the group. Default true.
   */
  renewLocks: flag().or(true),
  /** The maximum number of records in one response. With 1, no record is acquired ahead. Default 500. */
  maxRecords: whole({ min: 1 }).or(500),
  /** How many records a member acquires (KIP-1206). Default `record_limit`. */
  acquireMode: oneOf("batch_optimized", "record_limit").or("record_limit"),
  /** Closes the consumer when aborted. Its loops end normally. */
  signal: abortSignal(),
  /** What to do with records that their codecs cannot decode. Default: they go to `deadLetter`; if that is `false`, `throw`. */
  onDecodeError: decodeErrorPolicy,
  /** The number of bytes that the broker waits for before it responds. Default 1. */
  fetchMinBytes: wireBytes().or(1),
  /** How long the broker waits for `fetchMinBytes`. Default 500. */
  fetchWaitMs: wireDuration().or(500),
  /** The maximum size of a response, unless its first batch is larger. Default 50 MiB. */
  fetchMaxBytes: wireBytes().or(50 * MIB),
  /**
   * The largest size of a decompressed batch, which protects the memory. A larger one ends the loop with
   * `MESSAGE_TOO_LARGE`, and its records are released. Default 256 MiB.
   */
  decompressedMaxBytes: bytes().or(256 * MIB),
  /** Whether to verify the checksums of batches. Default true. */
  checkCrcs: flag().or(true),
  /** The rack of this member. Default: the client's rack. */
  rack: text(),
  /** The longest time between requests for records. After that the member leaves the group until its next request, but keeps its locks. Default 300,000. */
  maxPollIntervalMs: duration().or(300_000),
});

/** Options of a share consumer. Times are in milliseconds, sizes in bytes. */
export interface ShareOptions extends TypeOf<typeof shareOptions>, Named {}

/** {@link ShareOptions} with defaults. */
export interface ResolvedShareOptions
  extends Omit<ReturnType<typeof shareOptions.read>, "deadLetter">, Named {
  readonly isImplicit: boolean;
  readonly onDecodeError: "throw" | "release" | "reject" | { readonly deadLetter: string };
  readonly deadLetter: string | undefined;
}

/** Throws a `KafkaError` `INVALID_ARGUMENT` for invalid options. */
export function resolveShareOptions(
  options: ShareOptions,
  rack: string | undefined,
): ResolvedShareOptions {
  const given = shareOptions.read(options);
  if (given.group === "") {
    const remedy = "Give it one; it may come from an environment variable that is empty.";
    throw invalidArgument({ message: "a group needs a name", remedy });
  }
  const { deadLetter: topic = defaultDeadLetterOf(given.group) } = given;
  const deadLetter = topic === false ? undefined : nameOf(topic);
  const { onDecodeError = deadLetter === undefined ? "throw" : { deadLetter } } = given;
  return {
    ...given,
    isImplicit: given.acknowledge === "implicit",
    rack: given.rack ?? rack,
    onDecodeError: withTopicName(onDecodeError),
    deadLetter,
  };
}
