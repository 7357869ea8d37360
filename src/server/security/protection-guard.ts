import { isDeepStrictEqual } from "node:util";
import type { BrokerConfig } from "../../config/broker-config.ts";
import { metadataLogDirOf } from "../../config/config-checks.ts";
import { LOCAL_HOSTS, nodeListeners, type Listener } from "../../config/listeners.ts";
import { authorizerSettingsOf } from "../../config/security/authorizer-settings.ts";
import { usesSasl, usesTls } from "../../config/security/listener-security.ts";
import { loadProtection, writeProtection } from "../../controller/protection-file.ts";
import type { QuorumMember } from "../../controller/quorum-member.ts";
import { MoldauError } from "../../core/errors.ts";
import type { Logger } from "../../logging/logger.ts";
import type { BrokerImage, MetadataImage } from "../../metadata/image.ts";
import {
  isProtected,
  lostProtection,
  protectionInMetadata,
  type ListenerProtection,
  type Protection,
} from "../../metadata/protection.ts";
import type { Clock } from "../../platform/clock.ts";
import { DiskError, type Disk } from "../../platform/disk.ts";
import type { NodeRoles } from "../node-roles.ts";
import type { AclRisk } from "./early-requests.ts";

/** Allows less protection than the data had: for one start, or from now on. */
export type ProtectionOverride = "once" | "reset";

interface GuardOptions {
  readonly platform: { readonly disk: Disk; readonly clock: Clock };
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly protectionOverride?: ProtectionOverride | undefined;
}

/** The protection that a node with these settings gives. */
export function configuredProtection(config: BrokerConfig): Protection {
  const { advertised, brokers, controllers } = nodeListeners(config);
  const isAdvertised = (listener: Listener): boolean =>
    advertised.some(({ name }) => name === listener.name);
  const describe = (listener: Listener): ListenerProtection => ({
    name: listener.name,
    tls: usesTls(listener),
    authentication:
      usesSasl(listener) ||
      (usesTls(listener) && config.getFor(listener.name, "ssl.client.auth") === "required"),
    isLocal: LOCAL_HOSTS.has(listener.host) || listener.host.startsWith("127."),
  });
  return {
    authorizer: authorizerSettingsOf(config) !== undefined,
    brokerListeners: brokers.filter(isAdvertised).map(describe),
    unadvertisedListeners: brokers.filter((listener) => !isAdvertised(listener)).map(describe),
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
  #formerRegistration: BrokerImage | undefined;
  #startedEmpty = false;
  #areAclsChecked = false;

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#directory = metadataLogDirOf(options.config);
    this.#configured = configuredProtection(options.config);
  }

  /** The protection that the data must have. A start that opens it once leaves this unchanged. */
  get recorded(): Protection | undefined {
    return this.#recorded;
  }

  /** Runs before the node opens a port. */
  checkRecord(): void {
    if (this.#options.protectionOverride === "reset") return;
    const { platform, logger } = this.#options;
    this.#recorded = loadProtection(platform.disk, this.#directory, logger);
    if (this.#recorded !== undefined) this.#check(this.#recorded);
  }

  /** Runs before the broker registers, because that replaces its former listeners. */
  checkStoredMetadata(image: MetadataImage): void {
    this.#startedEmpty = image.brokers.size === 0;
    const own = image.brokers.get(this.#options.config.nodeId);
    if (!this.#isChecked && own !== undefined) this.#check(protectionInMetadata(image, [own]));
  }

  /** A broker with an empty disk sees its former listeners only while it catches up. */
  watchRegistrations({ quorum, incarnationId }: NodeRoles): void {
    quorum.onMetadata((image) => {
      const own = image.brokers.get(this.#options.config.nodeId);
      if (own === undefined || own.incarnationId === incarnationId) return;
      if (own.endpoints.length === 0) return;
      const before = protectionInMetadata(image, [this.#formerRegistration ?? own]);
      const isWeaker = lostProtection(before, protectionInMetadata(image, [own])).length > 0;
      // A refused start has registered too, but was never unfenced.
      if (!isWeaker || !own.fenced) this.#formerRegistration = own;
    });
  }

  /** Runs after a refusal, so that later snapshots still show the protection to an empty disk. */
  async restoreRegistration({ lifecycle, isOnlyController }: NodeRoles): Promise<void> {
    if (this.#formerRegistration !== undefined && !isOnlyController)
      await lifecycle?.registerListeners(this.#formerRegistration.endpoints);
  }

  /** Applies to a node without an authorizer. */
  aclRisk({ head, driver }: QuorumMember): AclRisk {
    const isAccepted =
      this.#options.protectionOverride !== undefined || this.#recorded?.ignoresAcls === true;
    if (this.#areAclsChecked || isAccepted) return "none";
    if (head.acls.size > 0) return "certain";
    return this.#startedEmpty && !driver.isCurrentSince(-Number.MAX_VALUE) ? "unknown" : "none";
  }

  /** Runs after the node has joined its cluster, from which a node with an empty disk learns. */
  checkClusterAndRecord(image: MetadataImage): void {
    const { config, protectionOverride } = this.#options;
    // The record of a dedicated controller says nothing about the listeners of a broker.
    const isUnknown = !this.#isChecked || this.#recorded?.brokerListeners.length === 0;
    if (this.#formerRegistration !== undefined && (isUnknown || this.#recorded === undefined))
      this.#checkBrokers(image, [this.#formerRegistration]);
    if (isUnknown) {
      const others = [...image.brokers.values()].filter(({ id }) => id !== config.nodeId);
      this.#checkBrokers(image, others);
    }
    const wasAccepted = this.#recorded?.ignoresAcls === true;
    const ignoresAcls = !this.#configured.authorizer && (wasAccepted || image.acls.size > 0);
    if (ignoresAcls && !wasAccepted && this.#recorded?.authorizer !== true)
      this.#check({ ...(this.#recorded ?? this.#configured), authorizer: true });
    const isWeaker =
      this.#recorded !== undefined && lostProtection(this.#recorded, this.#configured).length > 0;
    if (protectionOverride === "reset" || (!isWeaker && isProtected(this.#configured)))
      this.#record({ ...this.#configured, ignoresAcls });
  }

  /**
   * Follows the ACLs on a node without an authorizer. A dedicated controller starts before it has
   * the metadata, so it is checked when it has caught up. Later ACLs only cause a warning, because
   * the first ACL during a rolling restart must not stop the remaining nodes.
   */
  watchAcls(quorum: QuorumMember, onRefusal: (error: Error) => void): void {
    if (this.#configured.authorizer) return;
    const { logger, platform } = this.#options;
    let hadAcls = false;
    quorum.onMetadata(({ acls }) => {
      if (acls.size > 0 && !hadAcls)
        logger.warn(
          "the cluster has ACLs, but this node has no authorizer and ignores them; set authorizer.class.name and restart it",
        );
      hadAcls = acls.size > 0;
    });
    this.#areAclsChecked = this.#configured.brokerListeners.length > 0;
    if (this.#areAclsChecked) return;
    quorum.onCaughtUp(() => {
      try {
        this.checkClusterAndRecord(quorum.image);
        this.#areAclsChecked = true;
      } catch (error) {
        platform.clock.defer(() => onRefusal(error as Error));
      }
    });
  }

  #checkBrokers(image: MetadataImage, brokers: readonly BrokerImage[]): void {
    const cluster = protectionInMetadata(image, brokers);
    // A start that opens the data once may have just recorded the former listeners.
    const known = this.#recorded ?? cluster;
    const { brokerListeners } = known.brokerListeners.length > 0 ? known : cluster;
    const { authorizer, controllerListeners } = known;
    this.#check({ authorizer, brokerListeners, controllerListeners });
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
