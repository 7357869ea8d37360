import type { ClientPlatform } from "../../client/cluster/cluster-options.ts";
import { Deadline } from "../../client/cluster/deadline.ts";
import { PATIENT_TIMEOUT_MS } from "../../client/cluster/patience.ts";
import { turnSpansOff } from "../../client/diagnostics/open-telemetry.ts";
import { KafkaError } from "../../client/errors/errors.ts";
import type { Kafka as Client } from "../../client/kafka.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { KafkaJSNumberOfRetriesExceeded } from "../errors/errors.ts";
import { translateError } from "../errors/translate.ts";
import {
  connectionEvents,
  Instrumentation,
  type ClientKind,
  type ConnectionEvents,
} from "../instrumentation.ts";
import type { Logger } from "../logger.ts";
import type { KafkaConfig } from "./kafka-config.ts";
import { openClient } from "./open-client.ts";
import { mergeRetry, pauseMs, type Retry, type RetryOptions } from "./retry.ts";
import { timeoutsOf } from "./timeouts.ts";

export type { Client };

const namespaces = { producer: "Producer", consumer: "Consumer", admin: "Admin" } as const;

export interface ClientOwnerOptions {
  readonly kind: ClientKind;
  /** The public `events`, if there are more than `connectionEvents(kind)`. */
  readonly events?: object;
  /** Merged over the `retry` of the `Kafka`. */
  readonly retry?: RetryOptions | undefined;
  readonly metadataMaxAge?: number | undefined;
  readonly rackId?: string | undefined;
}

interface Shared {
  readonly config: KafkaConfig;
  readonly logger: Logger;
  readonly platform: ClientPlatform;
}

/** The attempts to open a client, and their result. */
interface Opening {
  readonly client: Promise<Client>;
  /** Ends the retries. The attempt that is under way may still succeed. */
  readonly stop: AbortController;
  /** Whether the retries continue after `disconnect`. Those that a running consumer has started do not. */
  isAwaited: boolean;
  /** The calls that use the client. */
  readonly calls: Set<Promise<unknown>>;
}

/** Owns the Moldau client of one producer, consumer or admin. Each `connect` after a `disconnect` opens a new one. */
export class ClientOwner {
  /** The logger with the namespace `Producer`, `Consumer` or `Admin`. */
  readonly logger: Logger;
  readonly instrumentation: Instrumentation;
  readonly retry: Retry;
  readonly requestTimeoutMs: number;
  /** With this timeout a call of the client lasts until it has used its retries. It must be passed on unchanged. */
  readonly callTimeoutMs: number = PATIENT_TIMEOUT_MS;
  /** The user, as far as the options name one. */
  readonly login: string;
  readonly #shared: Shared;
  readonly #options: ClientOwnerOptions;
  readonly #events: ConnectionEvents<ClientKind>;
  #opening: Opening | undefined;
  #current: Client | undefined;
  #closing: Promise<unknown> = Promise.resolve();

  constructor(shared: Shared, options: ClientOwnerOptions) {
    const { config, logger, platform } = shared;
    const { kind } = options;
    this.#shared = shared;
    this.#options = options;
    this.#events = connectionEvents(kind);
    this.logger = logger.namespace(namespaces[kind]);
    const events = options.events ?? this.#events;
    this.instrumentation = new Instrumentation({
      kind,
      events,
      logger: this.logger,
      clock: platform.clock,
    });
    this.retry = mergeRetry(config.retry, options.retry);
    this.requestTimeoutMs = timeoutsOf(config).requestMs;
    const { sasl } = config;
    this.login = sasl ? `${sasl.mechanism} ${"username" in sasl ? sasl.username : ""}` : "";
  }

  /** The client, if it is connected. */
  get current(): Client | undefined {
    return this.#current;
  }

  /** The client, which is connected first if necessary. Emits no event. Rejects with an error of kafkajs. */
  client(): Promise<Client> {
    if (this.#opening === undefined) {
      const stop = new AbortController();
      this.#opening = {
        client: this.#open(stop.signal),
        stop,
        calls: new Set(),
        isAwaited: this.#options.kind !== "consumer",
      };
    }
    return this.#opening.client;
  }

  /** The public `connect`: connects if necessary, and emits `CONNECT`. */
  async connect(): Promise<Client> {
    const opened = this.client();
    this.#opening!.isAwaited = true;
    const client = await opened;
    this.instrumentation.emit(this.#events.CONNECT);
    return client;
  }

  /**
   * The public `disconnect`: closes the client with all that it has created, and emits `DISCONNECT`. Calls that are
   * under way get `requestTimeout` to finish. Those of a producer or an admin continue after that, as in kafkajs, and
   * the client closes when they and `finishing` have ended. A `connect` continues too, and is not waited for.
   */
  async disconnect(finishing?: Promise<void>): Promise<void> {
    const opening = this.#opening;
    const isConnecting = opening?.isAwaited === true && this.#current === undefined;
    this.#opening = undefined;
    this.#current = undefined;
    if (finishing !== undefined) opening?.calls.add(finishing);
    const closed = opening && this.#close(opening, isConnecting);
    const earlier = this.#closing;
    this.#closing = Promise.allSettled([earlier, closed]).then(() => undefined);
    try {
      await Promise.all([earlier, closed]);
    } catch (thrown) {
      throw this.errorOf(thrown);
    }
    this.instrumentation.emit(this.#events.DISCONNECT);
  }

  async #close({ client, stop, calls }: Opening, isConnecting: boolean): Promise<void> {
    const mayContinue = calls.size > 0 && this.#options.kind !== "consumer";
    if (!mayContinue && !isConnecting) stop.abort();
    const close = async (): Promise<void> => (await client.catch(() => undefined))?.close();
    const finished = Promise.allSettled(calls);
    const deadline = new Deadline(this.#shared.platform.clock, this.requestTimeoutMs);
    const isFinished = await deadline.within(finished).then(
      () => true,
      () => false,
    );
    const needsWait = mayContinue ? isFinished : !isConnecting;
    if (needsWait) return close();
    if (!isFinished) this.logger.warn("Calls from before disconnect() are still being retried");
    finished.then(close).catch((thrown: unknown) => this.logger.error(messageOf(thrown)));
  }

  /** Runs a call with the client and the deadline, and translates its error with {@link errorOf}. */
  async call<T>(
    run: (client: Client, bounds: { readonly timeoutMs: number }) => Promise<T>,
  ): Promise<T> {
    const running = this.client().then((client) => run(client, { timeoutMs: this.callTimeoutMs }));
    const { calls } = this.#opening!;
    calls.add(running);
    try {
      return await running;
    } catch (thrown) {
      throw this.errorOf(thrown);
    } finally {
      calls.delete(running);
    }
  }

  /**
   * Translates the error with which a call of the client has ended. A call that reached its deadline has used up its
   * retries, and becomes `KafkaJSNumberOfRetriesExceeded` with the last error as its `cause`.
   */
  errorOf(thrown: unknown): Error {
    if (!(thrown instanceof KafkaError) || thrown.code !== "TIMED_OUT")
      return translateError(thrown);
    let last: KafkaError = thrown;
    while (last.code === "TIMED_OUT" && last.cause instanceof KafkaError) last = last.cause;
    const { retries: retryCount } = this.retry;
    const retryTime = pauseMs(this.retry, retryCount);
    return new KafkaJSNumberOfRetriesExceeded(translateError(last), { retryCount, retryTime });
  }

  async #open(signal: AbortSignal): Promise<Client> {
    const { config, platform, logger } = this.#shared;
    const { metadataMaxAge, rackId } = this.#options;
    const { instrumentation, retry } = this;
    const isCurrent = (): boolean => this.#opening?.stop.signal === signal;
    const options = { config, platform, logger, instrumentation, retry, metadataMaxAge, rackId };
    try {
      const client = await openClient({ ...options, events: this.#events }, signal);
      // OpenTelemetry's instrumentation of kafkajs traces the records already.
      turnSpansOff(client.cluster);
      if (isCurrent()) this.#current = client;
      return client;
    } catch (thrown) {
      if (isCurrent()) this.#opening = undefined;
      throw thrown;
    }
  }
}
