import { isDeepStrictEqual } from "node:util";
import type { BrokerConfig } from "../../config/broker-config.ts";
import { metadataLogDirOf } from "../../config/config-checks.ts";
import { nodeListeners, type Listener } from "../../config/listeners.ts";
import { authorizerSettingsOf } from "../../config/security/authorizer-settings.ts";
import { usesSasl, usesTls } from "../../config/security/listener-security.ts";
import { readProtection, writeProtection } from "../../controller/protection-file.ts";
import { MoldauError } from "../../core/errors.ts";
import type { Logger } from "../../logging/logger.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import {
  isProtected,
  lostProtection,
  protectionInMetadata,
  type ListenerProtection,
  type Protection,
} from "../../metadata/protection.ts";
import { DiskError, type Disk } from "../../platform/disk.ts";

/** Allows less protection than the data had: for one start, or from now on. */
export type ProtectionOverride = "once" | "reset";

interface GuardOptions {
  readonly platform: { readonly disk: Disk };
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly protectionOverride?: ProtectionOverride | undefined;
}

/** The protection that a node with these settings gives. */
export function configuredProtection(config: BrokerConfig): Protection {
  const { advertised, controllers } = nodeListeners(config);
  const describe = (listener: Listener): ListenerProtection => ({
    name: listener.name,
    tls: usesTls(listener),
    authentication:
      usesSasl(listener) ||
      (usesTls(listener) && config.getFor(listener.name, "ssl.client.auth") === "required"),
  });
  return {
    authorizer: authorizerSettingsOf(config) !== undefined,
    brokerListeners: advertised.map(describe),
    controllerListeners: controllers.map(describe),
  };
}

/**
 * Prevents that a wrong file, variable or folder exposes secured data: a node does not start with
 * less protection than its data had. Data without a record of that is judged by its metadata.
 */
export class ProtectionGuard {
  readonly #options: GuardOptions;
  readonly #directory: string;
  readonly #configured: Protection;
  #recorded: Protection | undefined;
  #isChecked = false;

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#directory = metadataLogDirOf(options.config);
    this.#configured = configuredProtection(options.config);
  }

  /** Runs before the node opens a port. */
  checkRecord(): void {
    if (this.#options.protectionOverride === "reset") return;
    this.#recorded = readProtection(this.#options.platform.disk, this.#directory);
    if (this.#recorded !== undefined) this.#check(this.#recorded);
  }

  /** Runs before the broker registers, because that replaces its former listeners. */
  checkStoredMetadata(image: MetadataImage): void {
    const own = image.brokers.get(this.#options.config.nodeId);
    if (!this.#isChecked && own !== undefined) this.#check(protectionInMetadata(image, [own]));
  }

  /** Runs after the node has joined its cluster, from which a node with an empty disk learns. */
  checkClusterAndRecord(image: MetadataImage): void {
    const { config, logger, protectionOverride } = this.#options;
    if (!this.#isChecked) {
      const others = [...image.brokers.values()].filter(({ id }) => id !== config.nodeId);
      this.#check(protectionInMetadata(image, others));
    }
    if (image.acls.size > 0 && !this.#configured.authorizer) {
      logger.warn("the cluster has ACLs, but this node has no authorizer and ignores them");
    }
    const isWeaker =
      this.#recorded !== undefined && lostProtection(this.#recorded, this.#configured).length > 0;
    if (protectionOverride === "reset" || (!isWeaker && isProtected(this.#configured)))
      this.#record(this.#configured);
  }

  #check(before: Protection): void {
    const { logger, protectionOverride } = this.#options;
    this.#isChecked = true;
    const lost = lostProtection(before, this.#configured).join(", ");
    if (lost === "") return;
    // Once this broker has registered, the next start cannot learn the same from the metadata.
    this.#record(before);
    const message = `the data in ${this.#directory} was secured, but the settings of this start lack ${lost}`;
    if (protectionOverride !== undefined) return logger.warn(message);
    throw new MoldauError(message, {
      code: "PROTECTION_LOST",
      remedy:
        'Start the node with its security settings; if "moldau secure" made them, name their folder with --secure-folder. ' +
        "To open the data on purpose, add --unprotected for one start (MOLDAU_UNPROTECTED=true; in the test kit, unprotected: true), " +
        "or --reset-protection to accept these settings from now on.",
    });
  }

  #record(protection: Protection): void {
    if (isDeepStrictEqual(protection, this.#recorded)) return;
    const { platform, logger } = this.#options;
    try {
      writeProtection(platform.disk, this.#directory, protection);
      this.#recorded = protection;
    } catch (error) {
      // A node with a full disk must start, so that topics can be deleted.
      if (!(error instanceof DiskError) || error.kind !== "full") throw error;
      logger.warn("the protection of the data could not be recorded", { error });
    }
  }
}
