import type { Clock } from "../../../common/platform/clock.ts";
import { addressText, type BrokerAddress } from "../../../common/wire/address.ts";
import type {
  BrokerConnection,
  RequestObserver,
  SentRequest,
} from "../../../common/wire/connection.ts";
import type { WireError } from "../../../common/wire/wire-error.ts";
import { kafkaErrorOf } from "../errors/errors.ts";
import { connectionChannel, requestChannel, type RequestTrace } from "./channels.ts";
import type { ClientMetrics } from "./client-metrics.ts";

export interface ConnectionDiagnosticsOptions {
  readonly clock: Clock;
  readonly clientId: string;
  readonly metrics: ClientMetrics;
  readonly observer?: Omit<RequestObserver, "sent"> | undefined;
}

/** Counts the connections and requests of one client, and publishes them to the diagnostics channels. */
export class ConnectionDiagnostics implements RequestObserver {
  readonly #options: ConnectionDiagnosticsOptions;
  /** Requests under way that had a subscriber when they were sent. */
  readonly #traces = new WeakMap<SentRequest, RequestTrace>();

  constructor(options: ConnectionDiagnosticsOptions) {
    this.#options = options;
  }

  /** `startedMs` is the time by the monotonic clock at which connecting began. */
  opened({ where: broker, nodeId }: BrokerConnection, startedMs: number): void {
    const { clock, clientId, metrics } = this.#options;
    metrics.connectionsCreated++;
    if (!connectionChannel.hasSubscribers) return;
    const durationMs = clock.monotonicMs() - startedMs;
    connectionChannel.publish({ kind: "opened", broker, nodeId, clientId, durationMs });
  }

  notOpened(
    address: BrokerAddress,
    attempt: { readonly nodeId: number; readonly startedMs: number; readonly error: unknown },
  ): void {
    if (!connectionChannel.hasSubscribers) return;
    const { clock, clientId } = this.#options;
    const { nodeId, startedMs, error } = attempt;
    const durationMs = clock.monotonicMs() - startedMs;
    const broker = addressText(address);
    connectionChannel.publish({ kind: "failed", broker, nodeId, clientId, durationMs, error });
  }

  closed({ where: broker, nodeId, openedMs }: BrokerConnection, reason: WireError): void {
    if (!connectionChannel.hasSubscribers) return;
    const { clock, clientId } = this.#options;
    const durationMs = clock.monotonicMs() - openedMs;
    const error = kafkaErrorOf(reason);
    connectionChannel.publish({ kind: "closed", broker, nodeId, clientId, durationMs, error });
  }

  sent(connection: BrokerConnection, request: SentRequest, chunks: readonly Buffer[]): void {
    if (!requestChannel.hasSubscribers) return;
    let requestBytes = 0;
    for (const chunk of chunks) requestBytes += chunk.length;
    const trace = {
      api: request.api.name,
      apiKey: request.api.key,
      apiVersion: request.version,
      correlationId: request.correlationId,
      broker: connection.where,
      nodeId: connection.nodeId,
      clientId: this.#options.clientId,
      requestBytes,
    };
    this.#traces.set(request, trace);
    requestChannel.begin(trace);
  }

  answered(
    connection: BrokerConnection,
    request: SentRequest,
    response: { readonly durationMs: number; readonly bytes: number },
  ): void {
    const { durationMs, bytes } = response;
    this.#options.observer?.answered(connection, request, response);
    this.#options.metrics.node(connection.nodeId).answered(request.api.key, durationMs);
    const trace = this.#traces.get(request);
    if (trace === undefined) return;
    trace.responseBytes = bytes;
    requestChannel.finish(trace, durationMs);
  }

  posted(connection: BrokerConnection, request: SentRequest): void {
    this.#options.observer?.posted?.(connection, request);
  }

  failed(
    connection: BrokerConnection,
    request: SentRequest,
    { durationMs, error }: { readonly durationMs: number; readonly error: WireError },
  ): void {
    this.#options.observer?.failed(connection, request, { durationMs, error });
    const trace = this.#traces.get(request);
    if (trace === undefined) return;
    requestChannel.fail(trace, durationMs, kafkaErrorOf(error));
    this.#traces.delete(request);
  }
}
