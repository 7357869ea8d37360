import type { BrokerConfig } from "../../config/broker-config.ts";
import { INT_MAX } from "../../config/value-type.ts";
import { quotaWindowsOf } from "../../broker/quotas/client-quotas.ts";
import { connectionRateOf } from "../../metadata/client-quotas.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { QuotaRate, type QuotaWindows } from "../../../common/security/quotas/quota-rate.ts";
import { RecentlyUsed } from "../../../common/security/quotas/recently-used.ts";

export interface ConnectionRatesOptions {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  /** `undefined` while the node starts. */
  readonly image: () => MetadataImage | undefined;
}

/**
 * Bounds on new connections per second (KIP-612): `max.connection.creation.rate` of the node and of each listener, and
 * `connection_creation_rate` of addresses. No delay is longer than one window.
 */
export class ConnectionRates {
  readonly #options: ConnectionRatesOptions;
  readonly #windows: QuotaWindows;
  readonly #ofNode: QuotaRate;
  readonly #ofListeners = new Map<string, QuotaRate>();
  readonly #ofAddresses: RecentlyUsed<QuotaRate>;

  constructor(options: ConnectionRatesOptions) {
    this.#options = options;
    this.#windows = quotaWindowsOf(options.config);
    this.#ofNode = new QuotaRate(this.#windows);
    this.#ofAddresses = new RecentlyUsed((this.#windows.count + 1) * this.#windows.sizeMs);
  }

  /** Counts a connection, unless its address has too many; returns how long the address has to wait then. */
  refusedMs(address: string): number {
    const image = this.#options.image();
    if (image === undefined || image.clientQuotas.size === 0) return 0;
    const limit = connectionRateOf(image, address);
    if (limit === undefined) return 0;
    const nowMs = this.#options.clock.monotonicMs();
    const rate = this.#ofAddresses.get(address, nowMs, () => new QuotaRate(this.#windows));
    const throttleMs = this.#record(rate, limit, nowMs);
    if (throttleMs > 0) rate.record(-1, nowMs);
    return throttleMs;
  }

  /** Counts a connection that is accepted; returns how long the listener must accept no other. */
  pauseMs(listener: string): number {
    const { config, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const ofNode = config.get("max.connection.creation.rate");
    const ofListener = config.getFor(listener, "max.connection.creation.rate");
    let throttleMs = ofNode < INT_MAX ? this.#record(this.#ofNode, ofNode, nowMs) : 0;
    if (ofListener === ofNode) return throttleMs;
    const rate = this.#ofListeners.getOrInsertComputed(
      listener,
      () => new QuotaRate(this.#windows),
    );
    throttleMs = Math.max(throttleMs, this.#record(rate, ofListener, nowMs));
    return throttleMs;
  }

  #record(rate: QuotaRate, limit: number, nowMs: number): number {
    rate.record(1, nowMs);
    return Math.min(this.#windows.sizeMs, rate.throttleMs(Math.max(1, limit), nowMs));
  }
}
