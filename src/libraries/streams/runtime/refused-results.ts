import { KafkaError } from "../../client/errors/errors.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import type { TopicLimits } from "../manifest/topic-settings.ts";
import type { Output } from "../task/contract.ts";

const REFUSALS: ReadonlySet<string> = new Set([
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
]);
/**
 * The safety margin for timestamps after each successive refusal. A result ages until it is sent, and the
 * broker's clock may differ.
 */
const MARGINS_MS = [0, 1_000, 8_000, 64_000];
/** A refusal counts as the first if there was none for this long. */
const FORGET_MS = 600_000;

/** The error with which a broker has refused a record, if it is among the causes. */
export function findRefusal(thrown: unknown): KafkaError | undefined {
  if (!(thrown instanceof KafkaError)) return undefined;
  return REFUSALS.has(thrown.code) ? thrown : findRefusal(thrown.cause);
}

/**
 * A broker refuses a whole batch, long after the job that produced the bad result. So the tasks repeat their
 * work and apply the broker's rules to each result, where `onError` can handle it. They do so only after a
 * refusal, because a wrong local clock alone must not discard results.
 */
export class RefusedResults {
  readonly #clock: Clock;
  readonly #limitsOf: (topic: string) => TopicLimits | undefined;
  #refusals = 0;
  #forgetAtMs = 0;

  constructor(clock: Clock, limitsOf: (topic: string) => TopicLimits | undefined) {
    this.#clock = clock;
    this.#limitsOf = limitsOf;
  }

  /** Throws if brokers keep refusing results that pass {@link check}. */
  note(refusal: KafkaError, haveLimitsChanged: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    if (haveLimitsChanged || nowMs >= this.#forgetAtMs) this.#refusals = 0;
    this.#forgetAtMs = nowMs + FORGET_MS;
    if (++this.#refusals <= MARGINS_MS.length) return;
    throw new KafkaError(
      `a broker refuses a record, and the known settings of its topic do not show which: ${refusal.message}`,
      {
        code: refusal.code,
        errorCode: refusal.errorCode,
        context: refusal.context,
        cause: refusal,
        remedy:
          "Allow the program DescribeConfigs on the topic, check the clock of this machine, and start the program again.",
      },
    );
  }

  /** Throws if a broker would refuse the result. */
  check({ topic, key, timestamp }: Output): void {
    const limits = this.#refusals === 0 ? undefined : this.#limitsOf(topic);
    if (limits === undefined) return;
    if (key === null && limits.isCompacted) {
      throw new MoldauError(`a record for the compacted topic "${topic}" has no key`, {
        code: "INVALID_RECORD",
        remedy: "Give the record a key, or set cleanup.policy=delete for the topic.",
      });
    }
    const aheadMs = timestamp - this.#clock.nowMs();
    const side = aheadMs > 0 ? "after" : "before";
    const allowedMs = limits.timestampMsMax[side];
    const isRecent = this.#clock.monotonicMs() < this.#forgetAtMs;
    const marginMs = isRecent ? (MARGINS_MS[this.#refusals - 1] ?? 0) : 0;
    if (Math.abs(aheadMs) <= allowedMs - Math.min(marginMs, allowedMs / 2)) return;
    const setting = `message.timestamp.${side}.max.ms`;
    throw new MoldauError(
      `the topic "${topic}" refuses the timestamp ${timestamp}, because its ${setting} is ${allowedMs}`,
      { code: "INVALID_TIMESTAMP", remedy: `Raise ${setting} of the topic.` },
    );
  }
}
