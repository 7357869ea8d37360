import type { Platform } from "../../../common/platform/platform.ts";
import { ConnectionDiagnostics } from "../diagnostics/connection-diagnostics.ts";
import type { ClientMetrics } from "../diagnostics/client-metrics.ts";
import { clientError, kafkaErrorOf, type KafkaError } from "../errors/errors.ts";
import { addressText, type BrokerAddress } from "../../../common/wire/address.ts";
import type { ConnectionSecurity } from "../../../common/wire/authentication.ts";
import { backoffMs, RECONNECT_BACKOFF } from "../../../common/wire/backoff.ts";
import type { BrokerVersions } from "../../../common/wire/broker-versions.ts";
import {
  BrokerConnection,
  UNKNOWN_NODE_ID,
  type ConnectionEnd,
} from "../../../common/wire/connection.ts";
import type { WireError } from "../../../common/wire/wire-error.ts";
import type { ConnectionHooks } from "./connection-hooks.ts";
import type { Deadline } from "./deadline.ts";
import { remedyWithout } from "./missing-api.ts";

/** The connection for requests that brokers answer immediately. */
export const SHARED_CHANNEL = "";
/** Timeouts of the first and of later attempts to connect (`socket.connection.setup.timeout.ms`, `….max.ms`). */
const SETUP_TIMEOUT_MS = 10_000;
const SETUP_TIMEOUT_MAX_MS = 30_000;
/**
 * How long a broker that has left the metadata may take for its last responses. If it hangs, a JoinGroup would
 * otherwise wait for minutes.
 */
const LAST_RESPONSES_MS = 5_000;

export interface ConnectionPoolOptions {
  readonly platform: Pick<Platform, "clock" | "network" | "random">;
  readonly clientId: string;
  readonly requestTimeoutMs: number;
  readonly security: ConnectionSecurity;
  readonly metrics: ClientMetrics;
  readonly idleMaxMs?: number | undefined;
  readonly observer?: ConnectionHooks["observer"];
  /** The id of the cluster, once it is known. */
  readonly clusterId: () => string | null;
  /** Called when a connection ends that this client did not close. */
  readonly onLost: (nodeId: number) => void;
  /** Called after each successful attempt to connect. */
  readonly onOpened?: (address: BrokerAddress) => void;
  /** Called after a failed attempt, and after a request without a response. */
  readonly onUnavailable?: (address: BrokerAddress, startedMs: number, error: unknown) => void;
}

/** A connection, or the attempt to open one. */
interface Channel {
  readonly opening: Promise<BrokerConnection>;
  connection: BrokerConnection | undefined;
  hasFailed: boolean;
}

/** A broker or bootstrap address, with the connections to it. */
export class Endpoint {
  readonly address: BrokerAddress;
  nodeId: number;
  readonly channels = new Map<string, Channel>();
  /** Failed attempts in a row. */
  failures = 0;
  /** When the next attempt may start, by the monotonic clock. */
  retryAtMs = 0;
  /**
   * Whether a request or an attempt to connect has timed out since the last connection was opened. The broker's other
   * connections still look open then, but each request on them would take another timeout.
   */
  isSilent = false;
  /** The API versions of the broker. */
  versions: BrokerVersions | undefined;

  constructor(address: BrokerAddress, nodeId: number) {
    this.address = address;
    this.nodeId = nodeId;
  }

  /** The connection of a channel, if it is open. */
  open(channel: string): BrokerConnection | undefined {
    const connection = this.channels.get(channel)?.connection;
    connection?.closeIfIdle();
    return connection?.isOpen === true ? connection : undefined;
  }
}

/**
 * The connections of a client, to brokers by id and to the bootstrap addresses. The address of a broker may change.
 * After a failed attempt the next one waits, longer each time.
 */
export class ConnectionPool {
  /** When a connection was last given up because its broker did not answer, by the monotonic clock. */
  lastSilenceMs = -Infinity;
  readonly #options: ConnectionPoolOptions;
  readonly #diagnostics: ConnectionDiagnostics;
  readonly #nodes = new Map<number, Endpoint>();
  readonly #bootstrap = new Map<string, Endpoint>();
  /** Ends the pauses of pending attempts. */
  readonly #pauses = new Set<() => void>();
  #isClosed = false;

  constructor(bootstrap: readonly BrokerAddress[], options: ConnectionPoolOptions) {
    this.#options = options;
    const { platform, clientId, metrics, observer } = options;
    this.#diagnostics = new ConnectionDiagnostics({
      clock: platform.clock,
      clientId,
      metrics,
      observer,
    });
    this.setBootstrap(bootstrap);
  }

  /** Replaces the bootstrap addresses. An address that stays keeps its connections and its pause. */
  setBootstrap(addresses: readonly BrokerAddress[]): void {
    const wanted = new Map(addresses.map((address) => [addressText(address), address]));
    for (const [name, endpoint] of this.#bootstrap) {
      if (wanted.delete(name)) continue;
      this.#bootstrap.delete(name);
      retire(endpoint);
    }
    for (const [name, address] of wanted) {
      this.#bootstrap.set(name, new Endpoint(address, UNKNOWN_NODE_ID));
    }
  }

  /** The broker with this id, if it is known. */
  node(nodeId: number): Endpoint | undefined {
    return this.#nodes.get(nodeId);
  }

  /** The known brokers in random order. Those that failed recently come later, and silent ones last. */
  candidates(): Endpoint[] {
    return this.#inOrder([...this.#nodes.values()]);
  }

  /** The bootstrap addresses, in the same order. */
  bootstrapCandidates(keepsOrder = false): Endpoint[] {
    return this.#inOrder([...this.#bootstrap.values()], keepsOrder);
  }

  #inOrder(endpoints: Endpoint[], keepsOrder = false): Endpoint[] {
    const { clock, random } = this.#options.platform;
    const nowMs = clock.monotonicMs();
    for (let i = keepsOrder ? 0 : endpoints.length - 1; i > 0; i--) {
      const j = random.below(i + 1);
      [endpoints[i], endpoints[j]] = [endpoints[j]!, endpoints[i]!];
    }
    const waitMs = ({ retryAtMs }: Endpoint): number => Math.max(0, retryAtMs - nowMs);
    return endpoints.sort(
      (a, b) => Number(a.isSilent) - Number(b.isSilent) || waitMs(a) - waitMs(b),
    );
  }

  /** The open shared connection with the fewest requests in flight, among the brokers that are not silent. */
  leastLoaded(): BrokerConnection | undefined {
    let best: BrokerConnection | undefined;
    for (const endpoints of [this.#nodes, this.#bootstrap]) {
      for (const endpoint of endpoints.values()) {
        const connection = endpoint.open(SHARED_CHANNEL);
        if (connection === undefined || endpoint.isSilent) continue;
        if (best === undefined || connection.inFlight < best.inFlight) best = connection;
      }
      if (best !== undefined) return best;
    }
    return undefined;
  }

  /**
   * Replaces the known brokers. Connections to others, or to former addresses, close once their requests are answered.
   * So do those to the bootstrap addresses if a broker has left, because they may lead to that broker.
   */
  setNodes(brokers: Iterable<BrokerAddress & { readonly nodeId: number }>): void {
    const seen = new Set<number>();
    for (const broker of brokers) {
      seen.add(broker.nodeId);
      this.setNode(broker);
    }
    for (const [nodeId, endpoint] of this.#nodes) {
      if (seen.has(nodeId)) continue;
      this.#nodes.delete(nodeId);
      retire(endpoint, LAST_RESPONSES_MS);
      for (const first of this.#bootstrap.values()) retire(first);
    }
  }

  /** Adds a broker or changes its address. */
  setNode({ nodeId, host, port }: BrokerAddress & { readonly nodeId: number }): void {
    const known = this.#nodes.get(nodeId);
    if (known !== undefined && known.address.host === host && known.address.port === port) return;
    if (known !== undefined) retire(known, LAST_RESPONSES_MS);
    const address = { host, port };
    const name = addressText(address);
    const first = this.#bootstrap.get(name);
    if (first === undefined) {
      this.#nodes.set(nodeId, new Endpoint(address, nodeId));
      return;
    }
    // The connection that the first metadata came from becomes that of the broker.
    first.nodeId = nodeId;
    for (const { connection } of first.channels.values()) {
      if (connection !== undefined) connection.nodeId = nodeId;
    }
    this.#nodes.set(nodeId, first);
    this.#bootstrap.set(name, new Endpoint(address, UNKNOWN_NODE_ID));
  }

  /** The open connection of the channel, or a new one. Throws {@link KafkaError}. */
  async connect(
    endpoint: Endpoint,
    channel: string,
    deadline: Deadline,
  ): Promise<BrokerConnection> {
    const open = endpoint.open(channel);
    if (open !== undefined) return open;
    const { opening } = this.#channelOf(endpoint, channel);
    return deadline.within(opening);
  }

  /** Closes the connection of a channel, also if it is still being opened. */
  closeChannel(endpoint: Endpoint, channel: string): void {
    const known = endpoint.channels.get(channel);
    endpoint.channels.delete(channel);
    known?.opening.then(
      (connection) => connection.close(),
      () => undefined,
    );
  }

  #channelOf(endpoint: Endpoint, channel: string): Channel {
    const known = endpoint.channels.get(channel);
    const isUsable = known?.hasFailed === false && known.connection?.isOpen !== false;
    if (known !== undefined && isUsable) return known;
    const opening = this.#open(endpoint, channel);
    const made: Channel = { opening, connection: undefined, hasFailed: false };
    endpoint.channels.set(channel, made);
    opening.then(
      (connection) => {
        made.connection = connection;
        connection.nodeId = endpoint.nodeId;
        if (this.#isClosed) connection.close();
      },
      () => {
        made.hasFailed = true;
      },
    );
    return made;
  }

  async #open(endpoint: Endpoint, channel: string): Promise<BrokerConnection> {
    const { platform, clientId, security, idleMaxMs } = this.#options;
    const { clock, network } = platform;
    await this.#pause(endpoint);
    const { failures, nodeId, address } = endpoint;
    const versions = endpoint.versions ?? this.anyVersions();
    const timeoutMs = Math.min(
      this.#options.requestTimeoutMs,
      SETUP_TIMEOUT_MS * 2 ** Math.min(failures, 10),
      SETUP_TIMEOUT_MAX_MS,
    );
    // Only for brokers known to accept it: others would need a second request.
    const clusterId =
      (versions?.acceptsTarget === true ? this.#options.clusterId() : null) ?? undefined;
    const startedMs = clock.monotonicMs();
    try {
      const connection = await BrokerConnection.open(address, {
        network,
        clock,
        clientId,
        security,
        timeoutMs,
        nodeId,
        clusterId,
        idleMaxMs,
        observer: this.#diagnostics,
        asError,
        onClosed: (ended, end) => this.#onClosed(ended, channel, end),
      });
      this.#diagnostics.opened(connection, startedMs);
      this.#options.onOpened?.(address);
      endpoint.failures = 0;
      endpoint.retryAtMs = 0;
      endpoint.isSilent = false;
      endpoint.versions = connection.brokerVersions;
      return connection;
    } catch (thrown) {
      this.#diagnostics.notOpened(address, { nodeId, startedMs, error: thrown });
      this.#options.onUnavailable?.(address, startedMs, thrown);
      if (clock.monotonicMs() - startedMs >= timeoutMs) endpoint.isSilent = true;
      this.#failed(endpoint);
      throw thrown;
    }
  }

  #failed(endpoint: Endpoint): void {
    const { clock, random } = this.#options.platform;
    // Connections that are lost at the same time count as one failure.
    if (endpoint.retryAtMs > clock.monotonicMs()) return;
    endpoint.failures++;
    endpoint.retryAtMs =
      clock.monotonicMs() + backoffMs(random, endpoint.failures, RECONNECT_BACKOFF);
  }

  /** Waits until the next attempt may start. */
  async #pause(endpoint: Endpoint): Promise<void> {
    const { clock } = this.#options.platform;
    const waitMs = endpoint.retryAtMs - clock.monotonicMs();
    if (waitMs > 0) {
      await new Promise<void>((resolve) => {
        const end = (): void => {
          timer.cancel();
          this.#pauses.delete(end);
          resolve();
        };
        const timer = clock.setTimer(waitMs, end);
        this.#pauses.add(end);
      });
    }
    if (this.#isClosed) throw closed();
  }

  #onClosed(
    connection: BrokerConnection,
    channel: string,
    { reason, isLost, isTimeout, waitedSinceMs }: ConnectionEnd,
  ): void {
    this.#diagnostics.closed(connection, reason);
    const endpoint =
      this.#nodes.get(connection.nodeId) ?? this.#bootstrap.get(addressText(connection.address));
    if (endpoint?.channels.get(channel)?.connection === connection) {
      endpoint.channels.delete(channel);
      if (isLost) this.#failed(endpoint);
      if (isTimeout) endpoint.isSilent = true;
    }
    if (isTimeout) this.#onSilence();
    if (isTimeout && waitedSinceMs !== undefined)
      this.#options.onUnavailable?.(connection.address, waitedSinceMs, reason);
    if (isLost) this.#options.onLost(connection.nodeId);
  }

  /** A NAT forgets many connections at once. Without a probe, each would cost a request timeout at its next use. */
  #onSilence(): void {
    this.lastSilenceMs = this.#options.platform.clock.monotonicMs();
    for (const { channels } of [...this.#nodes.values(), ...this.#bootstrap.values()]) {
      for (const { connection } of channels.values()) connection?.probeIfIdle();
    }
  }

  /** Forgets all brokers. Their connections close once their requests are answered. */
  forgetNodes(): void {
    for (const endpoint of this.#nodes.values()) retire(endpoint);
    this.#nodes.clear();
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#pauses) end();
    for (const endpoints of [this.#nodes, this.#bootstrap]) {
      for (const endpoint of endpoints.values()) {
        for (const { connection } of endpoint.channels.values()) connection?.close();
        endpoint.channels.clear();
      }
    }
  }

  /** The API versions of any broker, for choices before connecting. Brokers of a cluster have the same ones. */
  anyVersions(): BrokerVersions | undefined {
    for (const endpoints of [this.#nodes, this.#bootstrap]) {
      for (const { versions } of endpoints.values()) if (versions !== undefined) return versions;
    }
    return undefined;
  }
}

function asError(failure: WireError, versions: BrokerVersions): KafkaError {
  const { code, context, remedy } = failure;
  const isMissing = code === "UNSUPPORTED_API" && context.apiKey !== undefined;
  return kafkaErrorOf(failure, isMissing ? remedyWithout(context.apiKey, versions) : remedy);
}

function retire(endpoint: Endpoint, withinMs?: number): void {
  for (const { opening } of endpoint.channels.values()) {
    opening.then(
      (connection) => connection.retire(withinMs),
      () => undefined,
    );
  }
  endpoint.channels.clear();
}

export function closed(): KafkaError {
  return clientError("CLOSED", "the client was closed");
}
