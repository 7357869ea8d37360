import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import { ZERO_UUID, type Uuid } from "../../../common/core/uuid.ts";
import { moldauVersion } from "../../../common/core/version.ts";
import type { Timer } from "../../../common/platform/clock.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { loadModule, settlesWithin } from "../../../common/platform/waiting.ts";
import { ErrorCode, errorName } from "../../../common/protocol/error-code.ts";
import {
  getTelemetrySubscriptionsRequest,
  getTelemetrySubscriptionsResponse,
  type GetTelemetrySubscriptionsResponse,
} from "../../../common/protocol/messages/get-telemetry-subscriptions.ts";
import {
  pushTelemetryRequest,
  pushTelemetryResponse,
} from "../../../common/protocol/messages/push-telemetry.ts";
import {
  codecId,
  compress,
  compressionCodecs,
  type CompressionCodec,
} from "../../../common/records/compression.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import type { ClientMetrics } from "./client-metrics.ts";
import { Measurer } from "./measurements.ts";
import type { encodeMetrics } from "./otlp-metrics.ts";

export const subscriptionsCall = apiCall(
  getTelemetrySubscriptionsRequest,
  getTelemetrySubscriptionsResponse,
);
const pushCall = apiCall(pushTelemetryRequest, pushTelemetryResponse);

/** The interval if the broker sends none, and for brokers that do not support this. */
const INTERVAL_DEFAULT_MS = 5 * 60 * 1000;
/** The first push comes after a random part of the interval, at least this one. */
const JITTER_MIN = 0.5;
const JITTER_STEPS = 1_000;
/** Timeout of the last push when a client is closed. */
const LAST_PUSH_TIMEOUT_MS = 1_000;

export interface TelemetryReporterOptions {
  readonly platform: Pick<Platform, "clock" | "random">;
  readonly logger: Logger;
  readonly metrics: ClientMetrics;
  readonly rack: string | undefined;
  readonly requestTimeoutMs: number;
  /** Connects to any broker. Throws if none can be reached. */
  readonly connect: () => Promise<BrokerConnection>;
  /** An open connection to any broker, for the last push. */
  readonly openConnection: () => BrokerConnection | undefined;
}

/** The metrics that the broker asks for, and how to encode them. */
interface Subscription {
  readonly id: number;
  readonly wanted: readonly string[];
  readonly intervalMs: number;
  readonly bytesMax: number;
  readonly temporality: "delta" | "cumulative";
  readonly compression: CompressionCodec;
  readonly encode: typeof encodeMetrics;
}

/**
 * Pushes metrics to brokers whose operator asks for them (KIP-714): requests a subscription, then pushes in its
 * interval, and once more when the client is closed. Errors are only logged, and the next interval tries again.
 */
export class TelemetryReporter {
  readonly #options: TelemetryReporterOptions;
  readonly #measurer: Measurer;
  #instanceId: Uuid = ZERO_UUID;
  #subscription: Subscription | undefined;
  #timer: Timer | undefined;
  /** The push of the current turn, until it is answered. */
  #pushing: Promise<number> | undefined;
  #state: "idle" | "running" | "closed" = "idle";
  /** By the wall clock: the start of the sums. */
  #startMs = 0;
  #measuredMs = 0;

  constructor(options: TelemetryReporterOptions) {
    this.#options = options;
    this.#measurer = new Measurer(options.metrics);
  }

  /** The id under which brokers know this client (KIP-714); the zero uuid before they assign one. */
  get clientInstanceId(): Uuid {
    return this.#instanceId;
  }

  /** Starts with the first producer or consumer. */
  start(): void {
    if (this.#state !== "idle") return;
    this.#state = "running";
    this.#startMs = this.#options.platform.clock.nowMs();
    this.#measuredMs = this.#startMs;
    this.#after(0);
  }

  /** Stops after a last push, if the broker subscribes to metrics. Never rejects. */
  async close(): Promise<void> {
    const isSubscribed = this.#state === "running" && this.#subscription !== undefined;
    this.stop();
    const { clock } = this.#options.platform;
    const pushing = this.#pushing;
    // The last push would repeat the counts of one that is not answered.
    if (pushing !== undefined && !(await settlesWithin(clock, pushing, LAST_PUSH_TIMEOUT_MS)))
      return;
    const subscription = this.#subscription;
    const connection = this.#options.openConnection();
    if (!isSubscribed || subscription === undefined || connection === undefined) return;
    try {
      await this.#push(connection, subscription, true);
    } catch (thrown) {
      this.#note("the last metrics could not be pushed", thrown);
    }
  }

  /** Stops at once. */
  stop(): void {
    this.#state = "closed";
    this.#timer?.cancel();
    this.#options.metrics.keepsDeparted = false;
  }

  #after(delayMs: number): void {
    if (this.#state !== "running") return;
    this.#timer = this.#options.platform.clock.setTimer(delayMs, () => void this.#turn());
  }

  /** Requests the subscription or pushes metrics, then schedules the next turn. */
  async #turn(): Promise<void> {
    try {
      const connection = await this.#options.connect();
      const subscription = this.#subscription;
      if (subscription === undefined) {
        this.#after(await this.#subscribe(connection));
      } else if (this.#state === "running") {
        this.#pushing = this.#push(connection, subscription, false);
        this.#after(await this.#pushing);
      }
    } catch (thrown) {
      // An error of this program must not be hidden.
      if (!(thrown instanceof MoldauError)) throw thrown;
      this.#note("metrics could not be pushed", thrown);
      this.#after(this.#subscription?.intervalMs ?? INTERVAL_DEFAULT_MS);
    } finally {
      this.#pushing = undefined;
    }
  }

  async #subscribe(connection: BrokerConnection): Promise<number> {
    if (connection.versionOf(subscriptionsCall) === undefined) return INTERVAL_DEFAULT_MS;
    const response = await connection.request(
      subscriptionsCall,
      { clientInstanceId: this.#instanceId },
      { timeoutMs: this.#options.requestTimeoutMs },
    );
    const intervalMs = response.pushIntervalMs > 0 ? response.pushIntervalMs : INTERVAL_DEFAULT_MS;
    if (response.errorCode !== ErrorCode.NONE) {
      return this.#afterError(response.errorCode, intervalMs);
    }
    this.#instanceId = response.clientInstanceId;
    const isWanted = response.requestedMetrics.length > 0;
    this.#options.metrics.keepsDeparted = isWanted;
    if (!isWanted) return intervalMs;
    // The encoder needs the Protobuf library, which most clients never load.
    const encoder = await loadModule(this.#options.platform.clock, import("./otlp-metrics.ts"));
    this.#subscription = subscriptionOf(response, intervalMs, encoder.encodeMetrics);
    // Clients that start together should not push together.
    const part = JITTER_MIN + this.#options.platform.random.below(JITTER_STEPS) / JITTER_STEPS;
    return intervalMs * part;
  }

  async #push(
    connection: BrokerConnection,
    subscription: Subscription,
    terminating: boolean,
  ): Promise<number> {
    const nowMs = this.#options.platform.clock.nowMs();
    const bytes = this.#measure(subscription, nowMs);
    const metrics = compress(subscription.compression, bytes);
    if (metrics.length > subscription.bytesMax) {
      this.#options.logger.debug("the metrics exceed the broker's limit", {
        bytes: metrics.length,
      });
      return subscription.intervalMs;
    }
    const { errorCode } = await connection.request(
      pushCall,
      {
        clientInstanceId: this.#instanceId,
        subscriptionId: subscription.id,
        terminating,
        compressionType: codecId(subscription.compression),
        metrics,
      },
      { timeoutMs: terminating ? LAST_PUSH_TIMEOUT_MS : this.#options.requestTimeoutMs },
    );
    if (errorCode !== ErrorCode.NONE) return this.#afterError(errorCode, subscription.intervalMs);
    this.#measurer.accept();
    this.#measuredMs = nowMs;
    return subscription.intervalMs;
  }

  #measure({ wanted, temporality, encode }: Subscription, nowMs: number): Buffer {
    const { rack } = this.#options;
    const resources = this.#measurer.measure({
      wanted,
      temporality,
      elapsedMs: nowMs - this.#measuredMs,
      common: rack === undefined ? {} : { client_rack: rack },
    });
    return encode(resources, {
      startMs: temporality === "delta" ? this.#measuredMs : this.#startMs,
      nowMs,
      temporality,
      scope: { name: "moldau", version: moldauVersion },
    });
  }

  /** Handles an error code. Returns the delay of the next turn. */
  #afterError(errorCode: number, intervalMs: number): number {
    this.#options.logger.debug("the broker refused metrics", { code: errorName(errorCode) });
    switch (errorCode) {
      case ErrorCode.UNKNOWN_SUBSCRIPTION_ID:
      case ErrorCode.UNSUPPORTED_COMPRESSION_TYPE:
        // The subscription changed: request it again at once.
        this.#subscription = undefined;
        return 0;
      case ErrorCode.INVALID_REQUEST:
      case ErrorCode.INVALID_RECORD:
      case ErrorCode.UNSUPPORTED_VERSION:
        this.stop();
        return 0;
      default:
        return intervalMs;
    }
  }

  #note(message: string, thrown: unknown): void {
    this.#options.logger.debug(message, { reason: messageOf(thrown) });
  }
}

function subscriptionOf(
  response: GetTelemetrySubscriptionsResponse,
  intervalMs: number,
  encode: Subscription["encode"],
): Subscription {
  return {
    encode,
    id: response.subscriptionId,
    wanted: response.requestedMetrics,
    intervalMs,
    bytesMax: response.telemetryMaxBytes > 0 ? response.telemetryMaxBytes : Infinity,
    temporality: response.deltaTemporality ? "delta" : "cumulative",
    compression: firstKnown(response.acceptedCompressionTypes),
  };
}

/** The broker lists the compression types that it accepts, its favourite first. */
function firstKnown(types: readonly number[]): CompressionCodec {
  for (const type of types) {
    const codec = compressionCodecs[type];
    if (codec !== undefined) return codec;
  }
  return "none";
}
