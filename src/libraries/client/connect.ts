import { sharedByCopies } from "../../common/core/package-copies.ts";
import { nodeClientPlatform } from "../../common/platform/node/client-platform.ts";
import { clusterOptions, connectCall, type ClientPlatform } from "./cluster/cluster-options.ts";
import { clientError, KafkaError } from "./errors/errors.ts";
import { Kafka } from "./kafka.ts";
import type { Named, TypeOf } from "./options/kind.ts";
import { unchecked } from "./options/kinds.ts";
import { declareOptions, without } from "./options/options.ts";

export const connectOptions = declareOptions({
  ...without(clusterOptions.fields, "platform", "bootstrap"),
  ...without(connectCall.fields, "patienceMs"),
  /** Clock, network and randomness. Default: those of the machine. */
  platform: unchecked<ClientPlatform>("clock, network and randomness"),
});

/** Options of {@link connect}. */
export interface ConnectOptions extends TypeOf<typeof connectOptions>, Named {}

/** The clusters of real clients whose program has not thought of `lazy`. */
export const needsBrokersToStart = sharedByCopies("needs-brokers-to-start", new WeakSet<object>());

/**
 * Connects to a cluster. Addresses are `host:port`, in a list or separated by commas; one of them has to answer. Call
 * `close()` on the client when done, or declare it with `await using`.
 *
 * If no broker listens yet, it retries until `timeoutMs` is over: allow a minute for a service that starts together
 * with its broker. Without `timeoutMs` it retries for five seconds, so that a wrong address is reported soon. After one
 * second `logger` gets a warning. With `lazy: true` it does not wait for a broker.
 *
 * @throws KafkaError `BOOTSTRAP_FAILED` if no broker answers, `CANCELLED` and `TIMED_OUT` as the options say
 */
export async function connect(
  bootstrap: string | readonly string[],
  options?: ConnectOptions,
): Promise<Kafka> {
  const {
    timeoutMs,
    signal,
    lazy,
    platform = nodeClientPlatform,
    ...rest
  } = connectOptions.read(options);
  const addresses = typeof bootstrap === "string" ? bootstrap.split(",") : bootstrap;
  if (!Array.isArray(addresses) || addresses.length === 0) {
    const remedy = "Give connect an address such as host:9092, or a list of them.";
    throw clientError("INVALID_ADDRESS", "no broker address is given", { remedy });
  }
  try {
    const kafka = await Kafka.connect(
      { platform, bootstrap: addresses, ...rest },
      { timeoutMs, signal, lazy },
    );
    if (lazy === undefined && platform === nodeClientPlatform)
      needsBrokersToStart.add(kafka.cluster);
    return kafka;
  } catch (thrown) {
    if (thrown instanceof KafkaError) shortenIfUnreachable(thrown);
    throw thrown;
  }
}

/**
 * Node prints an uncaught error with all its causes and ignores a custom `inspect`, but it does not call getters. The
 * message already says why each address is unreachable.
 */
function shortenIfUnreachable(error: KafkaError): void {
  let { cause } = error;
  if (!(cause instanceof KafkaError) || cause.code !== "CONNECTION_FAILED") return;
  Error.captureStackTrace(error, connect);
  Object.defineProperty(error, "cause", {
    get: () => cause,
    set(other: unknown) {
      cause = other;
    },
  });
}
