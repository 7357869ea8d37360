import type { Clock } from "../../../common/platform/clock.ts";
import type { Network } from "../../../common/platform/network.ts";
import type { Random } from "../../../common/platform/random.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../common/protocol/schema.ts";
import { addressText, type BrokerAddress } from "../../../common/wire/address.ts";
import type { ApiCall } from "../../../common/wire/api-call.ts";
import type { ConnectionSecurity } from "../../../common/wire/authentication.ts";
import { backoffMs, type BackoffBounds } from "../../../common/wire/backoff.ts";
import { BrokerConnection } from "../../../common/wire/connection.ts";
import { WireError } from "../../../common/wire/wire-error.ts";

/** Between attempts to connect to a controller that does not answer, as in Kafka's quorum. */
const RECONNECT_BACKOFF: BackoffBounds = { firstMs: 50, maxMs: 500 };

export interface PeerConnectionsOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly random: Random;
  readonly clientId: string;
  /** For connecting, and for each response. */
  readonly requestTimeoutMs: number;
  /** Default: plaintext. */
  readonly security?: ConnectionSecurity | undefined;
}

interface Peer {
  opening: Promise<BrokerConnection> | undefined;
  connection: BrokerConnection | undefined;
  /** Attempts to connect that failed in a row. */
  failures: number;
  retryAtMs: number;
}

/** One connection to each other controller, opened with the first request to it. */
export class PeerConnections {
  readonly #options: PeerConnectionsOptions;
  readonly #peers = new Map<string, Peer>();
  #isClosed = false;

  constructor(options: PeerConnectionsOptions) {
    this.#options = options;
  }

  /**
   * Sends a request and resolves with the response.
   * @throws WireError, at once during the pause after a failed attempt to connect
   */
  async request<Req extends Fields, Res extends Fields>(
    address: BrokerAddress,
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
  ): Promise<ValueOf<Message<Res>>> {
    const peer = this.#peerAt(address);
    if (peer.connection?.isOpen !== true) {
      if (this.#isClosed || this.#options.clock.monotonicMs() < peer.retryAtMs) {
        throw new WireError("CONNECTION_FAILED", `not connecting to ${addressText(address)} now`);
      }
      peer.opening ??= this.#open(address, peer);
      peer.connection = await peer.opening;
    }
    return peer.connection.request(call, body, { timeoutMs: this.#options.requestTimeoutMs });
  }

  /** The API versions of the node at an address, as of the last connection to it. */
  versionsAt(address: BrokerAddress): BrokerConnection["versions"] | undefined {
    return this.#peers.get(addressText(address))?.connection?.versions;
  }

  /** Closes all connections; requests under way are rejected. */
  close(): void {
    this.#isClosed = true;
    for (const { connection } of this.#peers.values()) connection?.close();
  }

  #peerAt(address: BrokerAddress): Peer {
    const name = addressText(address);
    const peer = this.#peers.getOrInsertComputed(name, () => ({
      opening: undefined,
      connection: undefined,
      failures: 0,
      retryAtMs: 0,
    }));
    return peer;
  }

  async #open(address: BrokerAddress, peer: Peer): Promise<BrokerConnection> {
    const { network, clock, random, clientId, security } = this.#options;
    const { requestTimeoutMs: timeoutMs } = this.#options;
    try {
      const options = { network, clock, clientId, timeoutMs, security, isNode: true };
      const connection = await BrokerConnection.open(address, options);
      peer.failures = 0;
      if (this.#isClosed) connection.close();
      return connection;
    } catch (thrown) {
      peer.failures++;
      peer.retryAtMs = clock.monotonicMs() + backoffMs(random, peer.failures, RECONNECT_BACKOFF);
      throw thrown;
    } finally {
      peer.opening = undefined;
    }
  }
}
