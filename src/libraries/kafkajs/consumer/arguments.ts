// Checks the arguments of a consumer's methods. Programs without types pass numbers as strings, and the reverse.

import { KafkaError } from "../../client/errors/errors.ts";
import {
  checkDeadLetter,
  groupRetryOptions,
  retryPolicyOf,
  type RetryOptions,
} from "../../client/failures/retry-policy.ts";
import { text as textKind } from "../../client/options/kinds.ts";
import { checkArgument, declareOptions } from "../../client/options/options.ts";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import { numberOr } from "../number-option.ts";
import type {
  ConsumerConfig,
  ConsumerRunConfig,
  ConsumerSubscribeTopic,
  ConsumerSubscribeTopics,
  EachBatchHandler,
  EachMessageHandler,
} from "./types.ts";

const MIB = 1024 * 1024;
/** Heartbeats run in the background, so `heartbeatInterval: 0` would send them without a pause. */
const HEARTBEAT_MS_MIN = 25;

/** {@link ConsumerConfig} with its defaults. */
export type ConsumerSettings = ReturnType<typeof readConfig>;

export function readConfig(config: Partial<ConsumerConfig>) {
  const { groupId, allowAutoTopicCreation = true } = config;
  if (!groupId) throw invalid("Consumer groupId must be a non-empty string.");
  const sessionTimeoutMs = wholeOr(config.sessionTimeout, 30_000);
  const heartbeatIntervalMs = Math.max(HEARTBEAT_MS_MIN, wholeOr(config.heartbeatInterval, 3_000));
  if (heartbeatIntervalMs >= sessionTimeoutMs) {
    throw invalid(
      `Consumer heartbeatInterval (${heartbeatIntervalMs}) must be lower than sessionTimeout (${sessionTimeoutMs}). It is recommended to set heartbeatInterval to approximately a third of the sessionTimeout.`,
    );
  }
  return {
    groupId: String(groupId),
    createsTopics: Boolean(allowAutoTopicCreation),
    failures: readFailures(config.failures),
    readCommitted: !config.readUncommitted,
    sessionTimeoutMs,
    heartbeatIntervalMs,
    rebalanceTimeoutMs: wholeOr(config.rebalanceTimeout, 60_000),
    metadataMaxAgeMs: wholeOr(config.metadataMaxAge, 300_000),
    fetchMinBytes: wholeOr(config.minBytes, 1),
    fetchWaitMs: wholeOr(config.maxWaitTimeInMs, 5_000),
    fetchMaxBytes: Math.max(1, wholeOr(config.maxBytes, 10 * MIB)),
    fetchPartitionMaxBytes: Math.max(1, wholeOr(config.maxBytesPerPartition, MIB)),
  };
}

const failureOptions = declareOptions({ retry: groupRetryOptions, deadLetter: textKind() });

/** Unlike the options of kafkajs, this one is checked strictly, because a misspelt name could cost records. */
function readFailures(
  given: ConsumerConfig["failures"] | null,
): { readonly retry: RetryOptions; readonly deadLetter: string | undefined } | undefined {
  if (given === undefined || given === null) return undefined;
  try {
    checkArgument(failureOptions, given, "failures");
    const failures = { retry: given.retry ?? {}, deadLetter: given.deadLetter };
    retryPolicyOf(failures);
    checkDeadLetter(failures.deadLetter, undefined);
    return failures;
  } catch (thrown) {
    if (!(thrown instanceof KafkaError)) throw thrown;
    throw invalid(`Invalid option failures: ${thrown.message}. ${thrown.remedy ?? ""}`.trim());
  }
}

/** {@link ConsumerRunConfig} with its defaults. */
export interface RunSettings {
  readonly eachMessage: EachMessageHandler | undefined;
  readonly eachBatch: EachBatchHandler | undefined;
  readonly autoCommit: boolean;
  /** `Infinity` if there is none. */
  readonly commitIntervalMs: number;
  /** `Infinity` if there is none. */
  readonly commitThreshold: number;
  readonly autoResolve: boolean;
  readonly concurrency: number;
}

export function readRunConfig(config: ConsumerRunConfig): RunSettings {
  const { autoCommit = true, eachBatchAutoResolve = true } = config;
  const concurrency = wholeOr(config.partitionsConsumedConcurrently, 1);
  if (concurrency < 1) throw invalid("partitionsConsumedConcurrently must be at least 1");
  return {
    eachMessage: config.eachMessage ?? undefined,
    eachBatch: config.eachBatch ?? undefined,
    autoCommit: Boolean(autoCommit),
    commitIntervalMs: wholeOr(config.autoCommitInterval, Infinity),
    commitThreshold: wholeOr(config.autoCommitThreshold, Infinity),
    autoResolve: Boolean(eachBatchAutoResolve),
    concurrency,
  };
}

/** The names and patterns of a call of `subscribe`. */
export function readSubscription({
  topic,
  topics,
}: Partial<ConsumerSubscribeTopic & ConsumerSubscribeTopics>): readonly (string | RegExp)[] {
  if (!topic && !topics) throw invalid('Missing required argument "topics"');
  if (topics && !Array.isArray(topics)) throw invalid('Argument "topics" must be an array');
  const wanted = topics || [topic!];
  for (const one of wanted) {
    // `instanceof` fails for a pattern from another realm, as under Jest.
    if (typeof one === "string" || Object.prototype.toString.call(one) === "[object RegExp]")
      continue;
    throw invalid(
      `Invalid topic ${String(one)} (${typeof one}), the topic name has to be a String or a RegExp`,
    );
  }
  return wanted;
}

/** An offset in a partition. */
export interface Position {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata?: string | undefined;
}

interface GivenPosition {
  readonly topic: string;
  readonly partition: unknown;
  readonly offset: unknown;
  readonly metadata?: unknown;
}

/** Reads a position whose offset is at least `offsetMin`. */
export function readPosition(given: GivenPosition, offsetMin = 0): Position {
  const { topic, metadata = null } = given;
  checkTopic(topic);
  const partition = readInteger("partition", given.partition);
  const offset = readOffset(given.offset);
  if (offset < offsetMin) throw invalid("Offset must not be a negative number");
  if (metadata !== null && typeof metadata !== "string") {
    throw invalid(
      `Invalid offset metadata, expected string or null, received ${String(given.metadata)}`,
    );
  }
  return { topic, partition, offset, metadata: metadata ?? undefined };
}

/** Partitions of a topic; without `partitions` the whole topic. */
export interface PartitionChoice {
  readonly topic: string;
  readonly partitions?: readonly number[] | undefined;
}

/** Reads the argument of `pause` or `resume`. */
export function readChoices(
  method: "pause" | "resume",
  given: readonly (PartitionChoice | null)[] = [],
): PartitionChoice[] {
  return given.map((choice) => {
    const topic = choice?.topic;
    const partitions: unknown = choice?.partitions;
    checkTopic(topic, choice);
    if (partitions === undefined) return { topic };
    if (!Array.isArray(partitions) || partitions.some((one) => Number.isNaN(Number(one)))) {
      throw invalid(
        `Array of valid partitions required to ${method} specific partitions instead of ${String(choice?.partitions)}`,
      );
    }
    return { topic, partitions: partitions.map((one) => readInteger("partition", one)) };
  });
}

/** No log reaches this offset, so it stands for all larger ones. */
const OFFSET_MAX = 2 ** 52;

/** Reads an offset as kafkajs does, for which `NaN` and its like are 0. */
export function readOffset(given: unknown): number {
  const text = String(given);
  if (text === "NaN" || (typeof given === "string" && /^[+-]?Infinity$/.test(text))) return 0;
  const isOtherSpelling = /^\s*(?:\+?\d+|0x[\da-f]+)\s*$/i.test(text);
  return readInteger("offset", isOtherSpelling ? Math.min(Number(text), OFFSET_MAX) : given);
}

/** Accepts numbers, strings, bigints and objects such as `Long`. */
function readInteger(name: "partition" | "offset", given: unknown): number {
  const text = String(given);
  const value = /^\s*-?\d+\s*$/.test(text) ? Number(text) : NaN;
  if (Number.isSafeInteger(value)) return value;
  throw invalid(
    `Invalid ${name}, expected a ${name === "offset" ? "long" : "number"} received ${text}`,
  );
}

function checkTopic(topic: string | undefined, shown: unknown = topic): asserts topic is string {
  if (!topic) throw invalid(`Invalid topic ${String(shown)}`);
}

function wholeOr(given: unknown, otherwise: number): number {
  return Math.trunc(numberOr(given, otherwise));
}

function invalid(message: string): Error {
  return new KafkaJSNonRetriableError(message);
}
