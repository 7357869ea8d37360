import type { BrokerConfig } from "../../config/broker-config.ts";
import { TLS_SETTINGS } from "../../config/security/tls-settings.ts";
import { messageOf } from "../../core/errors.ts";
import type { Clock, Timer } from "../../platform/clock.ts";
import type { Disk } from "../../platform/disk.ts";
import type { Listener, TlsServerOptions } from "../../platform/network.ts";
import type { Logger } from "../../logging/logger.ts";
import { certificatesOf, checkKeyPair, storeFiles } from "./key-stores.ts";

/** How often the files with certificates are looked at. */
const CHECK_MS = 10_000;

export interface ListenerTlsOptions {
  readonly config: BrokerConfig;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly listener: string;
  readonly logger: Logger;
}

/** The certificates of one listener. New files and new settings count for new connections, without a restart. */
export class ListenerTls {
  readonly #options: ListenerTlsOptions;
  #versions: string;
  #timer: Timer | undefined;
  #stopListening: (() => void) | undefined;

  constructor(options: ListenerTlsOptions) {
    this.#options = options;
    this.#versions = this.#presentVersions();
  }

  /** @throws MoldauError LISTENER_CERTIFICATES */
  async read(): Promise<TlsServerOptions> {
    const { config, listener } = this.#options;
    const protocols = config.getFor(listener, "ssl.enabled.protocols");
    const ciphers = config.getFor(listener, "ssl.cipher.suites");
    return {
      ...(await certificatesOf(this.#options)),
      clientAuth: config.getFor(listener, "ssl.client.auth"),
      minVersion: protocols.includes("TLSv1.2") ? "TLSv1.2" : "TLSv1.3",
      maxVersion: protocols.includes("TLSv1.3") ? "TLSv1.3" : "TLSv1.2",
      ...(ciphers.length === 0 ? {} : { ciphers: ciphers.join(":") }),
    };
  }

  /** Keeps an open listener up to date, or another user of its certificates. `who` names it in the log. */
  watch(user: Pick<Listener, "setTls">, who = `the listener ${this.#options.listener}`): void {
    const { clock, config } = this.#options;
    let renewing = Promise.resolve();
    const renew = (): void => void (renewing = renewing.then(() => this.#renew(user, who)));
    const checkLater = (): void => {
      this.#timer = clock.setTimer(CHECK_MS, () => {
        renew();
        checkLater();
      });
    };
    this.#stopListening = config.onChange(renew);
    checkLater();
  }

  close(): void {
    this.#stopListening?.();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  async #renew(user: Pick<Listener, "setTls">, who: string): Promise<void> {
    const { logger } = this.#options;
    try {
      const versions = this.#presentVersions();
      if (versions === this.#versions) return;
      const options = await this.read();
      if (this.#timer === undefined) return;
      checkKeyPair(this.#options.listener, options);
      user.setTls?.(options);
      // Only now: files that were half written are read again.
      this.#versions = versions;
      logger.info(`${who} uses the new certificates`);
    } catch (error) {
      logger.warn(`${who} keeps its old certificates: ${messageOf(error)}`);
    }
  }

  /** A text that changes with the settings and with their files. */
  #presentVersions(): string {
    const { config, disk, listener } = this.#options;
    const files = storeFiles(this.#options).map((path) => {
      const status = disk.status(path);
      return [status?.modifiedMs, status?.sizeBytes];
    });
    return JSON.stringify([files, TLS_SETTINGS.map((name) => config.getFor(listener, name))]);
  }
}
