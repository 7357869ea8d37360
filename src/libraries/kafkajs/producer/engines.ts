import type { Cluster } from "../../client/cluster/cluster.ts";
import { ProducerEngine, type MakeIdentities } from "../../client/producer/engine/engine.ts";
import {
  IN_FLIGHT_REQUESTS_MAX,
  resolveOptions,
  type ProducerOptions,
  type ResolvedOptions,
} from "../../client/producer/producer-options.ts";
import type { ClientOwner } from "../connection/client-owner.ts";
import { randomPauseMs } from "../connection/retry.ts";
import { numberOr } from "../number-option.ts";
import { ReusedIdentity } from "./reused-identity.ts";
import type { Acks } from "./send-call.ts";
import type { ProducerConfig } from "./types.ts";

/** Calls share a batch up to this size. Without idempotence a partition has only one batch in flight. */
const BATCH_BYTES = 256 * 1024;
/** Batches share a request up to this size, because Azure Event Hubs closes the connection above 1,046,528 bytes. A larger batch goes alone. */
const REQUEST_BYTES_MAX = 1_000_000;

type SharedOptions = Omit<ProducerOptions, "acks" | "idempotent" | "onError">;

/** The options that the engines of a producer and its transactions have in common. */
export function sharedOptions(owner: ClientOwner, config: ProducerConfig): SharedOptions {
  const { allowAutoTopicCreation = true, maxInFlightRequests } = config;
  const inFlight = Math.ceil(numberOr(maxInFlightRequests, 0) || IN_FLIGHT_REQUESTS_MAX);
  return {
    batchBytes: BATCH_BYTES,
    requestBytesMax: REQUEST_BYTES_MAX,
    blockTimeoutMs: owner.callTimeoutMs,
    deliveryTimeoutMs: owner.callTimeoutMs,
    retryBackoffMs: Math.max(Number(owner.retry.initialRetryTime), 1),
    inFlightRequestsMax: Math.max(Math.min(inFlight, IN_FLIGHT_REQUESTS_MAX), 1),
    createTopics: Boolean(allowAutoTopicCreation),
    checkRetention: false,
  };
}

/** The engines of one connected producer outside of transactions: one for each value of `acks` that it uses. */
export class Engines {
  readonly #cluster: Cluster;
  readonly #owner: ClientOwner;
  readonly #config: ProducerConfig;
  /** A record with `acks: 0` stays ahead of later ones only if they take the same connection. */
  readonly #channel: string;
  readonly #engines = new Map<Acks, ProducerEngine>();
  /** Resolves when the request for a required producer id has ended. */
  #identified = Promise.withResolvers<void>();

  constructor(cluster: Cluster, owner: ClientOwner, config: ProducerConfig) {
    this.#cluster = cluster;
    this.#owner = owner;
    this.#config = config;
    this.#channel = cluster.newChannel("producer");
  }

  /** An engine that could not get a producer id is replaced, so that a producer recovers when the cause is gone. */
  for(acks: Acks): ProducerEngine {
    const known = this.#engines.get(acks);
    if (known !== undefined && known.fatalError === undefined) return known;
    void known?.close({ drainMs: 0 });
    const options = this.#optionsFor(acks);
    const identities = acks === -1 ? this.#identity(options) : undefined;
    const engine = new ProducerEngine(this.#cluster, options, identities);
    this.#engines.set(acks, engine);
    return engine;
  }

  /** Resolves when a producer with `idempotent: true` has its producer id. */
  async identify(): Promise<void> {
    const engine = this.for(-1);
    const deadline = this.#cluster.deadline({ timeoutMs: this.#owner.callTimeoutMs });
    await deadline.within(this.#identified.promise);
    if (engine.fatalError !== undefined) throw engine.fatalError;
  }

  #optionsFor(acks: Acks): ResolvedOptions {
    const { retry } = this.#owner;
    const { platform, requestTimeoutMs } = this.#cluster;
    return {
      ...resolveOptions({ ...sharedOptions(this.#owner, this.#config), acks }, requestTimeoutMs),
      channel: this.#channel,
      resendPauseMs: (attempts) =>
        attempts > retry.retries ? undefined : randomPauseMs(retry, attempts - 1, platform),
    };
  }

  #identity({ retryBackoff }: ResolvedOptions): MakeIdentities {
    const isOptional = !this.#config.idempotent;
    return (onChange) => {
      this.#identified = Promise.withResolvers();
      const { resolve } = this.#identified;
      const options = {
        mayDoWithout: isOptional,
        mayBeRefused: isOptional,
        retryBackoff,
        login: this.#owner.login,
      };
      const identity = new ReusedIdentity(this.#cluster, options, () => {
        resolve();
        onChange();
      });
      // This request checks the permission. If an earlier id takes the place of the new one, no partition learns of that.
      if (!isOptional) identity.want();
      return identity;
    };
  }

  /** Call this when all calls have settled. Records with `acks: 0` get the request timeout to leave the process. */
  async close(): Promise<void> {
    this.#identified.resolve();
    await this.#engines.get(0)?.drain();
    await Promise.all([...this.#engines.values()].map((engine) => engine.close({ drainMs: 0 })));
  }
}
