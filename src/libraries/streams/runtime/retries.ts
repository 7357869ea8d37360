import type { Cluster } from "../../client/cluster/cluster.ts";
import { KafkaError } from "../../client/errors/errors.ts";
import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../common/wire/backoff.ts";
import type { RuntimeContext } from "./context.ts";

const WARN_EVERY_MS = 30_000;

/** Errors that end a request, a transaction or a producer, but after which a new one can succeed. */
const transientCodes: ReadonlySet<string> = new Set([
  "FENCED_INSTANCE_ID",
  "GROUP_ID_NOT_FOUND",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_PRODUCER_ID_MAPPING",
  "INVALID_TXN_STATE",
  "OUT_OF_ORDER_SEQUENCE_NUMBER",
  "PRODUCER_FENCED",
  "TIMED_OUT",
  "TRANSACTION_ABORTABLE",
  "TRANSACTION_COORDINATOR_FENCED",
  "UNKNOWN_PRODUCER_ID",
  "UNKNOWN_SERVER_ERROR",
  // A broker with stale metadata returns this too. Readers and the manifest check report topics that remain
  // missing.
  "UNKNOWN_TOPIC_OR_PARTITION",
]);

/**
 * Whether broker failures or a rebalance explain an error or one of its causes, so that the instance
 * continues.
 */
export function isTransient(thrown: unknown): boolean {
  if (!(thrown instanceof MoldauError)) return false;
  if (thrown.retriable) return true;
  if (!(thrown instanceof KafkaError)) return false;
  return thrown.needsRejoin || transientCodes.has(thrown.code) || isTransient(thrown.cause);
}

/** Rejects when the signal is aborted. */
export async function pause(cluster: Cluster, delayMs: number, signal: AbortSignal): Promise<void> {
  await cluster.deadline({ timeoutMs: Infinity, signal }).wait(delayMs);
  signal.throwIfAborted();
}

/** Retries an attempt for as long as its errors are transient. Rejects when the signal is aborted. */
export async function retry<T>(
  { cluster, plan }: Pick<RuntimeContext, "cluster" | "plan">,
  what: string,
  signal: AbortSignal,
  attempt: () => Promise<T>,
): Promise<T> {
  const { clock, random } = cluster.platform;
  let warnedAtMs = clock.monotonicMs();
  for (let failures = 1; ; failures++) {
    try {
      signal.throwIfAborted();
      const result = await attempt();
      signal.throwIfAborted();
      return result;
    } catch (thrown) {
      if (signal.aborted || !isTransient(thrown)) throw thrown;
      cluster.forget(thrown);
      if (clock.monotonicMs() - warnedAtMs >= WARN_EVERY_MS) {
        warnedAtMs = clock.monotonicMs();
        cluster.logger.warn(`${what} fails and is retried`, {
          program: plan.name,
          reason: messageOf(thrown),
        });
      }
    }
    await pause(cluster, backoffMs(random, failures, RETRY_BACKOFF), signal);
  }
}

/** Runs work in the background. Its error stops the instance, unless the signal has cancelled the work. */
export function inBackground(
  context: RuntimeContext,
  signal: AbortSignal,
  work: Promise<unknown>,
): void {
  work.then(context.wake, (thrown: unknown) => {
    if (!signal.aborted) context.fail(thrown);
  });
}

/** Runs a job after each interval until the instance stops. */
export function every(
  context: RuntimeContext,
  intervalMs: number,
  what: string,
  job: () => Promise<void> | void,
): void {
  const { cluster, stopped } = context;
  const repeat = async (): Promise<never> => {
    for (;;) {
      await pause(cluster, intervalMs, stopped);
      await retry(context, what, stopped, async () => job());
    }
  };
  inBackground(context, stopped, repeat());
}
