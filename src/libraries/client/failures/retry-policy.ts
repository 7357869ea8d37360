import { backoffMs } from "../../../common/wire/backoff.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { kind, type Kind, type Named, type TypeOf } from "../options/kind.ts";
import { anyOf, callback, count, wireDuration, wrongType } from "../options/kinds.ts";
import { declareOptions, invalidArgument } from "../options/options.ts";
import { checkTopicName, isTypedTopic, type AnyTopic } from "../topics/topic.ts";
import { errorMessageOf } from "../diagnostics/cause.ts";
import { handlerErrorIn, RetryLater, Unprocessable, type ProcessCrash } from "./handler-errors.ts";

const ATTEMPTS = 5;
const DELAY_MAX_MS = 60_000;
/** The other records run only between the crashes, so the program cannot shorten these delays. */
const CRASH_BACKOFF = { firstMs: 1_000, maxMs: DELAY_MAX_MS };

const TOPIC_WORDS = "a name or a declared topic";

/** The kind of `deadLetter: false`. */
export const off: Kind<false> = kind("`false`", (value, path) =>
  value === false ? undefined : wrongType(path, value, "`false`"),
);

/** The kind of the options that name a dead letter topic. */
export const deadLetterOption: Kind<string | AnyTopic> = kind(TOPIC_WORDS, (value, path) =>
  typeof value === "string" || isTypedTopic(value)
    ? undefined
    : wrongType(path, value, TOPIC_WORDS),
);

export const groupRetryOptions = declareOptions({
  /**
   * How often a record is tried before it goes to `deadLetter`, or a function that returns this limit for the last error.
   * Default: 5 with `deadLetter`, and no limit without it.
   */
  attempts: anyOf(count(), callback<(error: unknown) => number>()),
  /** The delay before the second attempt. It doubles with each one, and varies by 20 % at random. Default 1,000. */
  delayMs: wireDuration().or(1_000),
  /** The longest delay. Default: 60,000, or `delayMs` if that is longer. */
  delayMaxMs: wireDuration(),
  /**
   * After this many dead letters in a row, in the order of offsets, a partition retries without a limit until a record succeeds, so that an
   * outage does not flood `deadLetter`. Reruns, records that cannot be decoded and records with a limit of one attempt do not
   * count. Default 3.
   */
  giveUpMax: count().or(3),
});

/** How a worker retries records whose function throws. Times are in milliseconds. */
export interface RetryOptions extends TypeOf<typeof groupRetryOptions>, Named {}

/** The options `retry` and `deadLetter` with defaults. */
export interface RetryPolicy {
  readonly attempts: number | ((error: unknown) => number);
  readonly delayMs: number;
  readonly delayMaxMs: number;
  readonly giveUpMax: number;
  readonly deadLetter: string | undefined;
  /** Set if the option `deadLetter` is a declaration. */
  readonly declaredDeadLetter?: AnyTopic;
}

/** Returns `undefined` without both options. Throws `INVALID_ARGUMENT` if records would be lost. */
export function retryPolicyOf(options: {
  readonly retry?: RetryOptions | undefined;
  readonly deadLetter?: string | AnyTopic | undefined;
}): RetryPolicy | undefined {
  if (options.retry === undefined && options.deadLetter === undefined) return undefined;
  const deadLetter = options.deadLetter === undefined ? undefined : nameOf(options.deadLetter);
  const given = groupRetryOptions.read(options.retry);
  const {
    attempts = deadLetter === undefined ? Infinity : ATTEMPTS,
    delayMaxMs = Math.max(given.delayMs, DELAY_MAX_MS),
  } = given;
  if (deadLetter === undefined && attempts !== Infinity) {
    const limit = typeof attempts === "number" ? `${attempts} attempts` : "its last attempt";
    throw invalidArgument({
      message: `a record would be lost after ${limit}, because there is no deadLetter`,
      remedy: 'Add deadLetter: "topic", or leave out retry.attempts to try without a limit.',
    });
  }
  const declared = typeof options.deadLetter === "object" && {
    declaredDeadLetter: options.deadLetter,
  };
  return { ...given, attempts, delayMaxMs, deadLetter, ...declared };
}

/** The option `onDecodeError` with a name in place of a declared topic. */
export function withTopicName<Word extends string>(
  policy: Word | { readonly deadLetter: string | AnyTopic },
): Word | { readonly deadLetter: string } {
  return typeof policy === "string" ? policy : { deadLetter: nameOf(policy.deadLetter) };
}

/** The name of a group may have characters that a topic cannot. */
export function defaultDeadLetterOf(group: string): string {
  return `${group.replaceAll(/[^\w.-]/g, "_")}-dead`;
}

/** Throws if the name is invalid, or one of the topics that the group reads. */
export function checkDeadLetter(
  deadLetter: string | undefined,
  topics: readonly string[] | undefined,
): void {
  if (deadLetter === undefined) return;
  checkTopicName(deadLetter);
  if (topics?.includes(deadLetter) !== true) return;
  throw invalidArgument({
    message: `the group reads its own dead letter topic ${deadLetter}`,
    remedy: "Give deadLetter another topic, or failed records would come back forever.",
  });
}

/** The limit of attempts after an error. **A faulty function of the program gives no record up.** */
export function attemptsMaxFor(
  { logger }: Pick<Cluster, "logger">,
  { attempts, deadLetter }: RetryPolicy,
  thrown: unknown,
): number {
  const known = handlerErrorIn(thrown);
  if (known instanceof RetryLater) return Infinity;
  if (known instanceof Unprocessable && deadLetter !== undefined) return 1;
  if (typeof attempts === "number") return attempts;
  let reason = "its result is not a number from 1";
  try {
    const limit: unknown = attempts(thrown);
    if (typeof limit === "number" && limit >= 1) return limit;
  } catch (error) {
    reason = errorMessageOf(error);
  }
  logger.error("the function retry.attempts failed, so the record is retried", { reason });
  return Infinity;
}

/** The pause after so many failed attempts. */
export function retryDelayMs(
  { platform }: Pick<Cluster, "platform">,
  { delayMs, delayMaxMs }: RetryPolicy,
  attempts: number,
): number {
  return backoffMs(platform.random, attempts, { firstMs: delayMs, maxMs: delayMaxMs });
}

/**
 * **Kills that come from outside make no dead letter**, because the process must outlive any call before a record's last attempt.
 * `isLast` is true before that attempt.
 */
export function crashDelayMs(
  { platform }: Pick<Cluster, "platform">,
  { crashes, calmMs }: ProcessCrash,
  isLast: boolean,
): number {
  return Math.max(backoffMs(platform.random, crashes, CRASH_BACKOFF), isLast ? calmMs : 0);
}

export function nameOf(topic: string | AnyTopic): string {
  return typeof topic === "string" ? topic : topic.name;
}
