import { consumeOptions, type ConsumeOptions } from "../consumer/consumer-options.ts";
import type { BatchLimits } from "./group/batch-gatherer.ts";
import {
  deadLetterOption,
  defaultDeadLetterOf,
  groupRetryOptions,
  off,
  retryPolicyOf,
  type RetryPolicy,
} from "../failures/retry-policy.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import {
  abortSignal,
  anyOf,
  callback,
  count,
  duration,
  flag,
  oneOf,
  text,
  wireDuration,
} from "../options/kinds.ts";
import { declareOptions, invalidArgument, without } from "../options/options.ts";
import { batchesOptions } from "../reading/consumer-arguments.ts";
import type { WorkerCall, WorkerDeadLetter } from "./worker-function.ts";

/** A member learns of a rebalance only by a heartbeat, so this bounds the pause when an instance starts or stops. */
export const WORKER_HEARTBEAT_MS = 1_000;

export const workerOptions = declareOptions({
  /** The consumer group, which divides the partitions among the instances of a service. */
  group: text().required(),
  /**
   * Which records run one after another: those of a `partition`, only those of a `key`, or `none`. That makes the topic a job queue
   * in a share group, which needs Moldau or Apache Kafka 4.2. Default `partition`.
   */
  order: oneOf("partition", "key", "none").or("partition"),
  /** The largest number of calls at a time. Default 10. */
  concurrency: count().or(10),
  /** How long a call may take before its signal is aborted. Default 30,000. */
  timeoutMs: duration({ min: 1 }).or(30_000),
  /** How often and how soon a record is tried again. Without it, a record gets five attempts. */
  retry: groupRetryOptions,
  /**
   * The topic for records that cannot be processed. It is created if it is missing. With `false`, a record is tried until it
   * succeeds. Default: the group's name with `-dead`.
   */
  deadLetter: anyOf(deadLetterOption, off),
  /**
   * Is called after a dead letter is written, and before its record is committed, so it can run twice for one record. If it throws
   * or takes longer than `timeoutMs`, the worker logs that and continues.
   */
  onDeadLetter: callback<(letter: WorkerDeadLetter, call: WorkerCall) => unknown>(),
  /** Gives the function a list of records of one partition. After an error, it gets each half of the list again. */
  batch: anyOf(flag(), batchesOptions),
  /** Gives the function `send`, whose records are committed together with the offset. Default false. */
  transactional: flag().or(false),
  /**
   * With `order: "key"`, how many records of a partition wait in memory, and how many more for keys that are set aside. A crash repeats up to
   * this many. Default 1,000.
   */
  maxAtWork: count().or(1_000),
  /**
   * Whether a worker that starts removes the members of its group that have crashed on the same machine, so that their partitions
   * need not wait for the session timeout. It works on Linux. Default true.
   */
  removePredecessors: flag().or(true),
  /** Stops the worker when aborted, as `stop` does. */
  signal: abortSignal(),
  ...without(
    consumeOptions.fields,
    "group",
    "partitions",
    "commit",
    "signal",
    "heartbeatIntervalMs",
  ),
  /** The interval between heartbeats in the classic protocol. Default 1,000. */
  heartbeatIntervalMs: wireDuration().or(WORKER_HEARTBEAT_MS),
});

/** Options of a worker. Times are in milliseconds, sizes in bytes. */
export interface WorkerOptions extends TypeOf<typeof workerOptions>, Named {}

type Given = ReturnType<typeof workerOptions.read>;

/** {@link WorkerOptions} with defaults, divided between the worker and its consumer. */
export interface WorkerSettings extends Pick<
  Given,
  | "group"
  | "order"
  | "concurrency"
  | "timeoutMs"
  | "transactional"
  | "maxAtWork"
  | "removePredecessors"
  | "signal"
  | "onDeadLetter"
  | "maxPollIntervalMs"
> {
  readonly retryPolicy: RetryPolicy;
  readonly batches: BatchLimits | undefined;
  /** Whether the program has set `from`, and so knows where a new group begins. */
  readonly hasChosenStart: boolean;
  readonly consume: ConsumeOptions;
}

/** Throws `INVALID_ARGUMENT` for options that are invalid or contradict each other. */
export function workerSettingsOf(options: WorkerOptions): WorkerSettings {
  const given = workerOptions.read(options);
  const {
    order,
    concurrency,
    timeoutMs,
    transactional,
    maxAtWork,
    removePredecessors,
    signal,
    onDeadLetter,
    batch = false,
    retry = {},
    deadLetter = defaultDeadLetterOf(given.group),
    ...rest
  } = given;
  const { group, maxPollIntervalMs } = rest;
  if (order === "key" && (transactional || batch !== false)) {
    throw invalidArgument({
      message: transactional
        ? 'a transactional worker cannot have order "key", because an offset cannot say which keys are done'
        : 'a worker with batch cannot have order "key", because a batch has all keys of its partition',
      remedy: "Leave out order. More partitions let more calls run at a time.",
    });
  }
  return {
    group,
    order,
    concurrency: Math.floor(concurrency),
    timeoutMs,
    transactional,
    maxAtWork,
    removePredecessors,
    signal,
    onDeadLetter,
    maxPollIntervalMs,
    retryPolicy: retryPolicyOf({
      retry,
      deadLetter: deadLetter === false ? undefined : deadLetter,
    })!,
    hasChosenStart: options.from !== undefined,
    batches: batch === false ? undefined : batchesOptions.read(batch === true ? {} : batch),
    consume: { ...rest, commit: transactional ? "manual" : "processed" },
  };
}
