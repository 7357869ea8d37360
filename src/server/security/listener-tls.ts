import type { BrokerConfig } from "../../config/broker-config.ts";
import { messageOf } from "../../core/errors.ts";
import type { Clock, Timer } from "../../platform/clock.ts";
import type { Disk } from "../../platform/disk.ts";
import type { Listener, TlsServerOptions } from "../../platform/network.ts";
import type { Logger } from "../../logging/logger.ts";
import { certificatesOf, storeFiles } from "./key-stores.ts";

/** How often the files with certificates are looked at. */
const CHECK_MS = 10_000;

export interface ListenerTlsOptions {
  readonly config: BrokerConfig;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly listener: string;
  readonly logger: Logger;
}

/** The certificates of one listener. New ones in the same files are used for new connections, without a restart. */
export class ListenerTls {
  readonly #options: ListenerTlsOptions;
  #versions: string;
  #timer: Timer | undefined;

  constructor(options: ListenerTlsOptions) {
    this.#options = options;
    this.#versions = this.#fileVersions();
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

  /** Keeps an open listener up to date. */
  watch(listener: Listener): void {
    const { clock, logger, listener: name } = this.#options;
    this.#timer = clock.setTimer(CHECK_MS, () => {
      const versions = this.#fileVersions();
      if (versions === this.#versions) return this.watch(listener);
      this.read()
        .then((options) => {
          listener.setTls?.(options);
          // Only now: files that were half written are read again.
          this.#versions = versions;
          logger.info(`the listener ${name} uses the new certificates`);
        })
        .catch((error: unknown) => {
          logger.warn(`the listener ${name} keeps its old certificates: ${messageOf(error)}`);
        })
        .finally(() => {
          if (this.#timer !== undefined) this.watch(listener);
        });
    });
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #fileVersions(): string {
    const { disk } = this.#options;
    return storeFiles(this.#options)
      .map((path) => {
        const status = disk.status(path);
        return `${status?.modifiedMs}/${status?.sizeBytes}`;
      })
      .join();
  }
}
