import type { ClientPlatform } from "../../client/cluster/cluster-options.ts";
import { withHooks, type ConnectionHooks } from "../../client/cluster/connection-hooks.ts";
import { Kafka as Client } from "../../client/kafka.ts";
import type { LogMethods } from "../../client/diagnostics/logger.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { addressOf } from "../../../common/wire/address.ts";
import { decompressResponse } from "../codecs.ts";
import { KafkaJSConnectionError, KafkaJSNonRetriableError } from "../errors/errors.ts";
import { translateError } from "../errors/translate.ts";
import type { ClientKind, ConnectionEvents, Instrumentation } from "../instrumentation.ts";
import type { Logger } from "../logger.ts";
import { numberOr } from "../number-option.ts";
import type { KafkaConfig } from "./kafka-config.ts";
import { loginOf, ProviderFailure, withLoginSentence } from "./login.ts";
import { networkOf } from "./network.ts";
import { requestEvents } from "./request-events.ts";
import { mergeRetry, retrying, retryLimits, type Retry } from "./retry.ts";
import { timeoutsOf } from "./timeouts.ts";

/** The client refreshes metadata in the background, so `metadataMaxAge: 0` would be an endless loop of requests. */
const METADATA_AGE_MS_MIN = 100;

export interface OpenClientOptions {
  readonly config: KafkaConfig;
  readonly platform: ClientPlatform;
  readonly logger: Logger;
  /** For calls after the first connection. */
  readonly retry: Retry;
  readonly instrumentation: Instrumentation;
  readonly events: ConnectionEvents<ClientKind>;
  readonly metadataMaxAge?: number | undefined;
  readonly rackId?: string | undefined;
}

/** Connects a Moldau client with the options of a `Kafka`, and retries as its `retry` says. */
export async function openClient(options: OpenClientOptions, signal: AbortSignal): Promise<Client> {
  const { config, instrumentation, events, metadataMaxAge, rackId } = options;
  const logger = options.logger.namespace("Connection");
  const platform = { ...options.platform, network: networkOf(config, options.platform, logger) };
  const clientId = String(config.clientId ?? "kafkajs");
  const { connectionMs, loginMs, renewalMarginMs, requestMs } = timeoutsOf(config);
  const { sasl, dialogue } = loginOf(config.sasl, logger);
  const hooks: ConnectionHooks = {
    connectsOnce: true,
    reportsOutages: true,
    keepsBootstrapOrder: true,
    retryLimits: retryLimits(options.retry, mergeRetry(config.retry), timeoutsOf(config)),
    onFetched: (response) => decompressResponse(response, logger),
    login: { dialogue, timeoutMs: loginMs, renewalMarginMs },
    observer: requestEvents({ instrumentation, events, clientId, clock: platform.clock, logger }),
    bootstrap: () =>
      bootstrapOf(config).catch((thrown: unknown) => {
        logger.error(messageOf(thrown));
        return undefined;
      }),
  };
  const settings = {
    platform: withHooks(platform, hooks),
    clientId,
    sasl,
    logger: clientLogger(options.logger),
    requestTimeoutMs: requestMs,
    metadataMaxAgeMs: Math.max(numberOr(metadataMaxAge, 300_000), METADATA_AGE_MS_MIN),
    rack: rackId || undefined,
    pushMetrics: false,
  };
  const call = {
    patienceMs: 0,
    timeoutMs: connectionMs + (config.sasl ? loginMs : 0) + requestMs,
  };
  const attempt = async (retryCount: number, retryTime: number): Promise<Client> => {
    try {
      // As in kafkajs, each retry begins with the next address.
      const bootstrap = (await bootstrapOf(config)).map(
        (_, at, all) => all[(at + retryCount) % all.length]!,
      );
      return await Client.connect({ ...settings, bootstrap }, call);
    } catch (thrown) {
      logger.error(`Connecting failed: ${messageOf(thrown)}`, { retryCount, retryTime });
      throw providerErrorIn(thrown) ?? withLoginSentence(translateError(thrown), config.sasl);
    }
  };
  const isRetriable = (error: Error): boolean => Reflect.get(error, "retriable") === true;
  return retrying({ retry: mergeRetry(config.retry), platform, signal, isRetriable }, attempt);
}

/** The addresses of the option `brokers`. */
async function bootstrapOf({ brokers }: KafkaConfig): Promise<readonly string[]> {
  let addresses: unknown;
  try {
    addresses = typeof brokers === "function" ? await brokers() : brokers;
  } catch (thrown) {
    const error = new KafkaJSConnectionError(
      `Failed to connect: "config.brokers" threw: ${messageOf(thrown)}`,
    );
    throw Object.assign(error, { cause: thrown });
  }
  if (!Array.isArray(addresses) || addresses.length === 0) {
    throw new KafkaJSNonRetriableError(
      `Failed to connect: ${addresses ? "brokers array is empty" : "brokers should not be null"}; give a list such as ["localhost:9092"]`,
    );
  }
  // kafkajs turns to the next address if it cannot use one.
  const usable = addresses.filter(
    (address: unknown): address is string =>
      typeof address === "string" && addressOf(address) !== undefined,
  );
  const noString = addresses.findIndex(
    (address: unknown) => typeof address !== "string" || address === "",
  );
  if (usable.length > 0 && noString < 0) return usable;
  const index = Math.max(noString, 0);
  const address: unknown = addresses[index];
  throw new KafkaJSNonRetriableError(
    `Failed to connect: broker at index ${index} is invalid "${typeof address}"; it must have the form host:port, but is ${JSON.stringify(address)}`,
  );
}

/** The error of the program's own login function, if that is why connecting failed. */
function providerErrorIn(thrown: unknown): unknown {
  for (let inner = thrown; inner instanceof Error; inner = inner.cause) {
    if (inner instanceof ProviderFailure) return inner.cause;
  }
  return undefined;
}

/** Passes the log of Moldau's client on. Its notes are of use only in debugging, and its errors must survive JSON. */
function clientLogger(root: Logger): LogMethods {
  const logger = root.namespace("Client");
  const to =
    (level: "error" | "warn" | "debug"): LogMethods["error"] =>
    (message, fields = {}) => {
      const plain = Object.entries(fields).map(([name, value]) => {
        const needsText = value instanceof Error || typeof value === "bigint";
        return [name, needsText ? messageOf(value) : value];
      });
      logger[level](message, Object.fromEntries(plain));
    };
  return { error: to("error"), warn: to("warn"), info: to("debug"), debug: to("debug") };
}
