import { apiCall, type ApiCall } from "../../../src/common/wire/api-call.ts";
import { BrokerConnection } from "../../../src/common/wire/connection.ts";
import { WireError } from "../../../src/common/wire/wire-error.ts";
import type { Network } from "../../../src/common/platform/network.ts";
import { apiOf } from "../../../src/common/protocol/apis.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../src/common/protocol/schema.ts";
import type { Liveness } from "../checkers/liveness.ts";
import type { SimClock } from "../../../src/common/platform/simulated/clock.ts";
import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";

const CONNECT_TIMEOUT_MS = 1000;
/** Longer than the checker of liveness allows, so that it reports first. */
const ANSWER_TIMEOUT_MS = 60 * 60_000;

/** Returned in place of a response when the connection ended first. */
export const LOST = Symbol("lost");
export type Lost = typeof LOST;

export interface ActorConnectionOptions {
  readonly network: Network;
  readonly clock: SimClock;
  readonly random: SimRandom;
  readonly liveness: Liveness;
  readonly address: { readonly host: string; readonly port: number };
  readonly clientId: string;
}

/**
 * A connection on which an actor sends any request in any version that both sides support, many at a
 * time if it wants. The checker of liveness reports requests without a response.
 */
export class ActorConnection {
  readonly #options: ActorConnectionOptions;
  readonly #connection: BrokerConnection;

  private constructor(options: ActorConnectionOptions, connection: BrokerConnection) {
    this.#options = options;
    this.#connection = connection;
  }

  /** Connects and negotiates versions. Returns `undefined` when the node does not accept. */
  static async connect(options: ActorConnectionOptions): Promise<ActorConnection | undefined> {
    const { network, clock, address, clientId } = options;
    const timeoutMs = CONNECT_TIMEOUT_MS;
    try {
      const connection = await BrokerConnection.open(address, {
        network,
        clock,
        clientId,
        timeoutMs,
      });
      return new ActorConnection(options, connection);
    } catch (thrown) {
      if (isGone(thrown)) return undefined;
      throw thrown;
    }
  }

  get isClosed(): boolean {
    return !this.#connection.isOpen;
  }

  /** A random version of an API that both sides support, between `from` and `to`. */
  versionOf<F extends Fields>(request: Message<F>, from = 0, to = Infinity): number {
    const key = request.traits.apiKey ?? -1;
    const [min, max] = this.#connection.versions.get(key) ?? [0, 0];
    const stable = apiOf(key)?.maxStableVersion ?? max;
    return this.#options.random.between(Math.max(min, from), Math.min(max, to, stable));
  }

  /** Sends a request. Returns its response, or {@link LOST}. */
  async call<Q extends Fields, R extends Fields>(
    request: Message<Q>,
    response: Message<R>,
    body: InputOf<Message<Q>>,
    options: { readonly version?: number; readonly waitMs?: number } = {},
  ): Promise<ValueOf<Message<R>> | Lost> {
    if (this.isClosed) return LOST;
    const version = options.version ?? this.versionOf(request);
    const { liveness, clientId } = this.#options;
    const ask = liveness.asked(clientId, `${request.name} v${version}`, options.waitMs ?? 0);
    const call = callOf(request, response, version);
    try {
      return await this.#connection.request(call, body, { timeoutMs: ANSWER_TIMEOUT_MS });
    } catch (thrown) {
      if (isGone(thrown)) return LOST;
      throw thrown;
    } finally {
      liveness.answered(ask);
    }
  }

  /** Sends a request that has no response. */
  post<Q extends Fields, R extends Fields>(
    request: Message<Q>,
    response: Message<R>,
    body: InputOf<Message<Q>>,
    version: number,
  ): void {
    if (!this.isClosed) this.#connection.post(callOf(request, response, version), body);
  }

  close(): void {
    this.#connection.close();
  }
}

/** The API restricted to one version. */
function callOf<Q extends Fields, R extends Fields>(
  request: Message<Q>,
  response: Message<R>,
  version: number,
): ApiCall<Q, R> {
  const call = apiCall(request, response);
  return { ...call, minVersion: version, maxVersion: version };
}

/** Whether the connection failed, in contrast to a response that cannot be decoded. */
function isGone(thrown: unknown): boolean {
  if (!(thrown instanceof WireError)) return false;
  return ["CONNECTION_FAILED", "CONNECTION_CLOSED", "CLOSED", "TIMED_OUT"].includes(thrown.code);
}
