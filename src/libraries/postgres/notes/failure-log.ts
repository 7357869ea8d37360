import type { Cluster } from "../../client/cluster/cluster.ts";
import { isKafkaError } from "../../client/errors/errors.ts";
import { sufficientLimit } from "../../client/producer/records/producer-error.ts";

const WARN_EVERY_MS = 60_000;

/** Logs the failures of a loop that tries for ever, each kind once a minute. */
export class FailureLog {
  readonly #cluster: Cluster;
  readonly #owner: Readonly<Record<string, string>>;
  readonly #warnedMs = new Map<string, number>();

  /** Each line has the fields of `owner`. */
  constructor(cluster: Cluster, owner: Readonly<Record<string, string>>) {
    this.#cluster = cluster;
    this.#owner = owner;
  }

  warn(
    message: string,
    fields: Readonly<Record<string, string | number | undefined>>,
    kind = "",
  ): void {
    const nowMs = this.#cluster.platform.clock.monotonicMs();
    for (const [known, warnedMs] of this.#warnedMs)
      if (nowMs - warnedMs >= WARN_EVERY_MS) this.#warnedMs.delete(known);
    if (this.#warnedMs.has(message + kind)) return;
    this.#warnedMs.set(message + kind, nowMs);
    this.#cluster.logger.warn(message, { ...this.#owner, ...fields });
  }
}

const FENCED =
  "This is harmless after a pause of the process, because another instance has taken over. If it repeats, the link to the database is very slow, or a producer or a copy of the database uses the same name.";

/** The client's remedies for these errors name options of a producer, which the users of an outbox or a capture do not have. */
const REMEDIES: Readonly<Record<string, string>> = {
  INVALID_PRODUCER_EPOCH: FENCED,
  PRODUCER_FENCED: FENCED,
  TIMED_OUT: "Check the brokers with: moldau cluster health",
};

export function kafkaRemedyOf(error: unknown): string | undefined {
  if (!isKafkaError(error)) return undefined;
  const limit = error.code === "MESSAGE_TOO_LARGE" ? sufficientLimit(error) : undefined;
  if (limit === undefined) return REMEDIES[error.code] ?? error.remedy;
  return `Raise the topic's max.message.bytes with: ${limit.command}`;
}

/** The error that has broken a transaction. */
export function causeOfAbort(thrown: unknown): unknown {
  const isAbort = isKafkaError(thrown) && thrown.code === "TRANSACTION_ABORTED";
  return isAbort ? (thrown.cause ?? thrown) : thrown;
}
