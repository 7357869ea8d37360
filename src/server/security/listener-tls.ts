import type { BrokerConfig } from "../../config/broker-config.ts";
import { TLS_SETTINGS } from "../../config/security/tls-settings.ts";
import { messageOf } from "../../core/errors.ts";
import type { Clock, Timer } from "../../platform/clock.ts";
import type { Disk } from "../../platform/disk.ts";
import type { Listener, TlsServerOptions } from "../../platform/network.ts";
import type { Logger } from "../../logging/logger.ts";
import { endsOf, expiryWarnings, type CertificateEnd } from "./certificate-ends.ts";
import { certificatesOf, checkKeyPair, storeFiles } from "./key-stores.ts";

/** How often the files with certificates are looked at. */
const CHECK_MS = 10_000;

export interface ListenerTlsOptions {
  readonly config: BrokerConfig;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly listener: string;
  readonly logger: Logger;
  /** `client` for the node's own connections to this listener of other nodes. Default: `listener`. */
  readonly use?: "listener" | "client";
}

/** The certificates of one listener. New files and new settings count for new connections, without a restart. */
export class ListenerTls {
  readonly #options: ListenerTlsOptions;
  /** The user of the certificates, for the log. */
  readonly #who: string;
  #inUse: { readonly versions: string; readonly ends: readonly CertificateEnd[] } | undefined;
  #warnings: readonly string[] = [];
  #timer: Timer | undefined;
  #stopListening: (() => void) | undefined;

  constructor(options: ListenerTlsOptions) {
    this.#options = options;
    this.#who = `${options.use === "client" ? "this node's client for" : "the listener"} ${options.listener}`;
  }

  /** The certificates in use, which differ from those in the files while these are invalid. */
  get ends(): readonly CertificateEnd[] {
    return this.#inUse?.ends ?? [];
  }

  /** @throws MoldauError LISTENER_CERTIFICATES */
  async read(): Promise<TlsServerOptions> {
    const versions = this.#presentVersions();
    const options = await this.#read();
    this.#noteInUse(versions, options);
    return options;
  }

  #noteInUse(versions: string, options: TlsServerOptions): void {
    const { listener, use = "listener" } = this.#options;
    this.#inUse = { versions, ends: endsOf(options, { listener, use }) };
  }

  async #read(): Promise<TlsServerOptions> {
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

  /** Keeps an open listener up to date, or another user of its certificates. */
  watch(user: Pick<Listener, "setTls">): void {
    const { clock, config } = this.#options;
    let renewing = Promise.resolve();
    const renew = (): void =>
      void (renewing = renewing.then(() => this.#renew(user)).then(() => this.#warnOfExpiry()));
    const checkLater = (): void => {
      this.#timer = clock.setTimer(CHECK_MS, () => {
        renew();
        checkLater();
      });
    };
    this.#stopListening = config.onChange(renew);
    checkLater();
    renew();
  }

  close(): void {
    this.#stopListening?.();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  async #renew(user: Pick<Listener, "setTls">): Promise<void> {
    const { logger } = this.#options;
    try {
      const versions = this.#presentVersions();
      if (versions === this.#inUse?.versions) return;
      const options = await this.#read();
      if (this.#timer === undefined) return;
      checkKeyPair(this.#options.listener, options);
      user.setTls?.(options);
      if (this.#inUse !== undefined) logger.info(`${this.#who} uses the new certificates`);
      // Only now: files that were half written are read again.
      this.#noteInUse(versions, options);
    } catch (error) {
      logger.warn(`${this.#who} keeps its old certificates: ${messageOf(error)}`);
    }
  }

  #warnOfExpiry(): void {
    const { clock, logger } = this.#options;
    const warnings = expiryWarnings(this.ends, clock.nowMs());
    for (const warning of warnings) {
      if (!this.#warnings.includes(warning)) logger.warn(`${this.#who} ${warning}`);
    }
    this.#warnings = warnings;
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
