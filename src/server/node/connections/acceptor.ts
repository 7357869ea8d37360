import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type {
  Connection,
  Listener,
  Network,
  TlsListening,
} from "../../../common/platform/network.ts";
import type { ConnectionLimits } from "./connection-limits.ts";
import type { ConnectionGate } from "./connection-gate.ts";
import { ClientConnection, type ConnectionHost, type FrameHandler } from "./connection.ts";
import type { ReceiveBuffers } from "./receive-buffers.ts";
import type { ThreadPlacement } from "../network-threads/thread-placement.ts";
import type { RepeatedLines } from "../repeated-lines.ts";
import type { ListenerTls } from "../security/listener-tls.ts";
import { LOGIN_MS_MAX, PendingLogins } from "../security/pending-logins.ts";
import { explainProtocolMismatch, isTlsHandshake } from "./protocol-mismatch.ts";
import type { UnreadAnswers } from "./unread-answers.ts";
import type { BlockedClients } from "../../broker/stalls/blocked-clients.ts";
import type { ClientRule } from "../../broker/stalls/remedies.ts";

/** How long a client may read nothing of its responses while memory for records is used up. */
export const UNREAD_RECORDS_MS_MAX = 30_000;
/** The same while memory for other responses is short. */
export const UNREAD_ANSWERS_MS_MAX = 10_000;
/** Checks for idle connections within the idle time. */
const IDLE_CHECKS = 10;

export interface AcceptorOptions {
  readonly network: Pick<Network, "listen">;
  /** Without it the connections stay on the main thread. */
  readonly placement?: ThreadPlacement | undefined;
  readonly clock: Clock;
  readonly lines: RepeatedLines;
  readonly blockedClients?: BlockedClients;
  readonly limits: ConnectionLimits;
  /** `max.connections` of this listener alone. */
  readonly ownConnectionsMax?: () => number;
  /** Clients have other listeners. */
  readonly isForBrokers?: boolean;
  /** Bounds on new connections per second. */
  readonly gate?: ConnectionGate;
  /** Whether the process may open another file for a connection. */
  readonly hasFiles?: () => boolean;
  readonly buffers: ReceiveBuffers;
  readonly answers: UnreadAnswers;
  /** `socket.request.max.bytes`. */
  readonly frameBytesMax: number;
  /** `sasl.server.max.receive.size`, on listeners where clients log in. */
  readonly loginFrameBytesMax?: number | undefined;
  /** `connections.max.idle.ms`; negative: no bound. */
  readonly idleMaxMs: number;
  /** The user whose certificate has this name, or `undefined` to close the connection. Default: the name itself. */
  readonly nameOfPeer?: (distinguishedName: string) => string | undefined;
}

/** Accepts the connections of one listener. */
export class Acceptor {
  readonly #options: AcceptorOptions;
  readonly #connections = new Set<ClientConnection>();
  readonly #host: ConnectionHost;
  readonly #logins: PendingLogins;
  /** Handles requests. Until it is set, connections are open and nothing is read from them. */
  #onFrame: FrameHandler | undefined;
  #listener: Listener | undefined;
  #tls: ListenerTls | undefined;
  #idleTimer: Timer | undefined;
  #stopped = false;

  constructor(options: AcceptorOptions) {
    const { answers, buffers, clock, frameBytesMax, limits, loginFrameBytesMax } = options;
    this.#options = options;
    this.#logins = new PendingLogins(clock);
    this.#host = {
      buffers,
      answers,
      clock,
      frameBytesMax,
      loginFrameBytesMax,
      placement: options.placement,
      onFrame: (frame, exchange) => this.#onFrame?.(frame, exchange),
      onBadFrame: (connection, start) => this.#warnOfBadFrame(connection, start),
      onMemoryShort: (connection, reason) =>
        this.#warn("memory", connection, `memory for requests is short, and ${reason}`),
      onLoggedIn: (connection) => this.#logins.end(connection),
      onClosed: (connection) => {
        this.#logins.end(connection);
        this.#connections.delete(connection);
        limits.release(connection.remoteAddress);
      },
    };
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** The certificates of an open listener with TLS. */
  get tls(): ListenerTls | undefined {
    return this.#tls;
  }

  /** Opens the port; rejects with a `NetworkError`. Requests are read from {@link serve} on. */
  async listen(host: string, port: number, tls?: ListenerTls): Promise<Listener> {
    const listen = (listening?: TlsListening): Promise<Listener> =>
      this.#options.network.listen({ host, port }, (one) => this.#accept(one), listening);
    const listener = await (tls === undefined ? listen() : tls.open(listen));
    this.#listener = listener;
    this.#tls = tls;
    return listener;
  }

  /** Passes requests to `onFrame`, also those of connections that are open already. */
  serve(onFrame: FrameHandler): void {
    this.#onFrame = onFrame;
    for (const connection of this.#connections) this.#start(connection);
    this.#watchIdle();
  }

  /** Closes the port. Open connections stay. */
  async stopListening(): Promise<void> {
    this.#stopped = true;
    this.#idleTimer?.cancel();
    this.#options.gate?.close();
    this.#tls?.close();
    await this.#listener?.close();
  }

  /** Reads no more requests, and closes each connection when its requests are answered. */
  finishConnections(): void {
    for (const connection of this.#connections) connection.finish();
  }

  /** Whether any response is still to be made or sent. */
  get isBusy(): boolean {
    for (const connection of this.#connections) {
      if (connection.isBusy) return true;
    }
    return false;
  }

  /** Closes the connections of clients that have read nothing of their responses for this long. */
  closeUnread(unsentMsMax: number): void {
    const oldestMs = this.#options.clock.monotonicMs() - unsentMsMax;
    for (const connection of this.#connections) {
      if ((connection.unsentSinceMs ?? Number.POSITIVE_INFINITY) > oldestMs) continue;
      this.#warn("unread", connection, "its client does not read its responses, and others wait");
      connection.destroy();
    }
  }

  closeConnections(): void {
    for (const connection of this.#connections) connection.destroy();
  }

  #accept(connection: Connection): void {
    if (this.#stopped) {
      connection.destroy();
      return;
    }
    const { hasFiles, isForBrokers, limits, ownConnectionsMax } = this.#options;
    if (hasFiles?.() === false) {
      this.#refuse(
        connection,
        "the files that this process may have open are used up; raise their limit (ulimit -n), or lower max.connections",
      );
      return;
    }
    if (this.#options.gate?.admit(connection) === false) {
      this.#noteRefusal(
        connection,
        "connections",
        "its address exceeds the quota connection_creation_rate",
      );
      return;
    }
    const needsLogin = this.#options.loginFrameBytesMax !== undefined;
    if (needsLogin && !this.#logins.isOpenTo(connection.remoteAddress)) {
      this.#refuse(connection, "too many connections of its address have not logged in yet");
      return;
    }
    // With SASL the login gives the user, and Kafka does not apply the rules to the certificate.
    const peerName = needsLogin ? undefined : connection.peerName;
    const { nameOfPeer = (name: string): string => name } = this.#options;
    const user = peerName === undefined ? undefined : nameOfPeer(peerName);
    if (peerName !== undefined && user === undefined) {
      const reason = `no rule of ssl.principal.mapping.rules matches its certificate ${JSON.stringify(peerName)}`;
      this.#refuse(connection, reason, "no user");
      return;
    }
    const isFull = this.#connections.size >= (ownConnectionsMax?.() ?? Infinity);
    const admission = isFull
      ? "max.connections"
      : limits.admit(connection.remoteAddress, isForBrokers);
    if (admission !== "admitted") {
      this.#refuse(connection, `${admission} is reached; raise it or close connections`);
      return;
    }
    const client = new ClientConnection(connection, this.#host);
    if (user !== undefined) client.principal = { type: "User", name: user };
    this.#connections.add(client);
    if (needsLogin) {
      this.#logins.begin(client, () => {
        // Other nodes keep silent connections open, to notice at once when this process ends.
        if (client.isSilent) return;
        this.#warn("late login", client, `it has not logged in within ${LOGIN_MS_MAX} ms`);
      });
    }
    if (this.#onFrame !== undefined) this.#start(client);
  }

  #start(client: ClientConnection): void {
    const { gate } = this.#options;
    if (gate === undefined) client.start();
    else gate.start(client);
  }

  #refuse(connection: Connection, reason: string, kind = "refused"): void {
    this.#noteRefusal(connection, kind === "refused" ? "connections" : "login", reason);
    connection.destroy();
    this.#options.lines.warn(kind, `refused a connection: ${reason}`, {
      client: connection.remoteAddress,
    });
  }

  #noteRefusal(
    { remoteAddress }: Pick<Connection, "remoteAddress">,
    rule: ClientRule,
    detail: string,
  ): void {
    this.#options.blockedClients?.refused({ clientAddress: remoteAddress }, { rule, detail });
  }

  #warnOfBadFrame(connection: ClientConnection, start: Buffer): void {
    const mismatch = explainProtocolMismatch(start);
    const reason = mismatch ?? this.#reasonForSize(start.readInt32BE(0));
    this.#warn(mismatch ?? "bad frame", connection, reason);
    if (isTlsHandshake(start)) this.#noteRefusal(connection, "tls", reason);
    else if (mismatch === undefined && start.readInt32BE(0) > this.#options.frameBytesMax)
      this.#noteRefusal(connection, "size", reason);
  }

  #reasonForSize(size: number): string {
    const { frameBytesMax, loginFrameBytesMax = Infinity } = this.#options;
    if (size > frameBytesMax) {
      return (
        `a request of ${size} bytes is above socket.request.max.bytes=${frameBytesMax}, or the ` +
        "peer does not speak the Kafka protocol"
      );
    }
    return size > loginFrameBytesMax
      ? `a request of ${size} bytes before the login is above sasl.server.max.receive.size`
      : "the peer does not speak the Kafka protocol";
  }

  #warn(kind: string, { remoteAddress, remotePort }: ClientConnection, reason: string): void {
    this.#options.lines.warn(kind, `closing a connection: ${reason}`, {
      client: `${remoteAddress}:${remotePort}`,
    });
  }

  #watchIdle(): void {
    const { clock, idleMaxMs } = this.#options;
    if (idleMaxMs < 0) return;
    this.#idleTimer = clock.setTimer(Math.max(1, idleMaxMs / IDLE_CHECKS), () => {
      const oldest = clock.monotonicMs() - idleMaxMs;
      for (const connection of this.#connections) {
        if (connection.isIdleSince(oldest)) connection.destroy();
      }
      this.#watchIdle();
    });
  }
}
