import { KafkaError } from "../errors/errors.ts";

/**
 * In a client with {@link RetryLimits}, a call with this timeout ends when its {@link Patience} does. Its deadline passes
 * the same value on to inner calls. In other clients it means about 12 days.
 */
export const PATIENT_TIMEOUT_MS = 2 ** 30 + 1;

/** How long the calls of a library that counts its retries, such as kafkajs, can last. */
export interface RetryLimits {
  readonly retries: number;
  /** The time for attempts that fail at once. */
  readonly failingMs: number;
  /** The time for attempts that get no response. */
  readonly silentMs: number;
}

const SILENCE = "silence";
/** An open connection would be silent where a new one fails with these codes. */
const silentCodes: ReadonlySet<string> = new Set([
  "TIMED_OUT",
  "REQUEST_TIMED_OUT",
  "ETIMEDOUT",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "EAI_AGAIN",
]);

/**
 * **No call gives up before it has used its retries.** A plain deadline would end during a freeze of the process, or
 * after the first attempt without a response. So this class counts the time of each kind of failure separately, and
 * counts a gap between two looks as less than one attempt, however long the gap was.
 */
export class Patience {
  readonly beganMs: number;
  readonly #limits: RetryLimits;
  readonly #spentMs = new Map<string, number>();
  #lookedMs: number;

  constructor(limits: RetryLimits, beganMs: number) {
    this.#limits = limits;
    this.beganMs = beganMs;
    this.#lookedMs = beganMs;
  }

  /**
   * Counts the time since the last look, and returns whether the call must give up. Without a `cause` the call waits
   * for a response. A caller that looks at regular intervals can recognize a freeze more exactly with `gapMsMax`.
   */
  isUsedUp(nowMs: number, cause: unknown, gapMsMax = Infinity): boolean {
    const { retries, failingMs, silentMs } = this.#limits;
    if (retries === Infinity || nowMs <= this.#lookedMs) return false;
    const kind = kindOf(cause);
    const limitMs = kind === SILENCE ? silentMs : failingMs;
    const gapMs = Math.min(nowMs - this.#lookedMs, gapMsMax, Math.ceil(limitMs / (retries + 2)));
    const spentMs = (this.#spentMs.get(kind) ?? 0) + gapMs;
    this.#spentMs.set(kind, spentMs);
    this.#lookedMs = nowMs;
    return spentMs >= limitMs;
  }
}

/** Silence, the error code of a broker, or a failed connection, by the innermost cause. */
function kindOf(cause: unknown): string {
  let kind = SILENCE;
  for (let inner = cause; inner instanceof Error; inner = inner.cause) {
    const code = String(Reflect.get(inner, "code"));
    if (silentCodes.has(code)) kind = SILENCE;
    else kind = inner instanceof KafkaError && inner.errorCode !== undefined ? code : "connection";
  }
  return kind;
}
