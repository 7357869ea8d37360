import { BrokerBackup } from "../broker/backup/broker-backup.ts";
import type { BrokerOptions } from "../broker/broker.ts";
import { BrokerTiering } from "../broker/tiering/broker-tiering.ts";
import type { BrokerConfig } from "../config/broker-config.ts";
import { nodeListeners } from "../config/listeners.ts";
import { tieringConfigOf } from "../config/tiering/tiering-config.ts";
import type { QuorumMember } from "../controller/quorum-member.ts";
import { assert } from "../core/assert.ts";
import type { Logger } from "../logging/logger.ts";
import type { Platform } from "../platform/platform.ts";
import type { NodeSecurity } from "./security/node-security.ts";

interface NodeBasics {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly logger: Logger;
}

/** `undefined` for a node without a bucket, and for one that is only a controller. */
export function tieringMakerOf(
  { platform, config, logger }: NodeBasics,
  { quorum, security }: { readonly quorum: QuorumMember; readonly security: NodeSecurity },
): BrokerOptions["makeTiering"] {
  const settings = tieringConfigOf(config);
  if (settings === undefined || !config.get("process.roles").includes("broker")) return undefined;
  const { objectStores } = platform;
  assert(objectStores !== undefined, "a node has a bucket on a platform without object stores");
  return ({ nodeId, metadata, replicas, producerIds, topicCreator }) =>
    new BrokerTiering({
      ...platform,
      nodeId,
      config,
      settings,
      objectStores,
      metadata,
      replicas,
      producerIds,
      topicCreator,
      logger: logger.child({ module: "tiering" }),
      security: security.brokers,
      listenerName: nodeListeners(config).interBroker,
      hasMetadataOf: (timeMs) => quorum.driver.isCurrentSince(timeMs),
    });
}

export function backupMakerOf(
  { platform, config, logger }: NodeBasics,
  security: NodeSecurity,
): BrokerOptions["makeBackup"] {
  return (broker) => {
    const { nodeId, clusterId, metadata, replicas, transactions, topicCreator, tiering } = broker;
    if (tiering?.settings.backup.isEnabled !== true || tiering.settings.isReadOnly)
      return undefined;
    return new BrokerBackup({
      ...platform,
      nodeId,
      clusterId,
      config,
      metadata,
      replicas,
      transactions,
      topicCreator,
      tiering,
      controller: broker.controller,
      groups: broker.groups,
      fillListener: broker.fillListener,
      logger: logger.child({ module: "backup" }),
      security: security.brokers,
      listenerName: nodeListeners(config).interBroker,
    });
  };
}
