/** The replication of a new topic whose creator and operator have chosen none. Kafka gives it one replica. */
import type { BrokerConfig } from "../../config/broker-config.ts";
import { ConfigSource } from "../../config/config-description.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { MIN_INSYNC_REPLICAS } from "./config-rules.ts";
import { isWhollyCordoned, minInsyncReplicasOf, type ControllerState } from "./decision.ts";

const REPLICAS = 3;
const IN_SYNC = 2;

/**
 * A topic keeps its number of replicas, so a broker that is down counts. In a cluster without topics the voters count too,
 * because their brokers may still be starting for the first time. Later they do not, so that a cluster in use with fewer
 * brokers than voters keeps creating topics.
 */
export function defaultReplicationFactor(
  config: BrokerConfig,
  image: MetadataImage,
  voters: number,
): number {
  const name = "default.replication.factor";
  if (config.isExplicit(name)) return config.get(name);
  const brokers = [...image.brokers.values()].filter((broker) => !isWhollyCordoned(broker));
  const expected = image.topicsByName.size === 0 ? voters : 1;
  return Math.min(REPLICAS, Math.max(brokers.length, expected));
}

/**
 * The `min.insync.replicas` that a new topic stores as its own, if any. As a setting of the topic it is the same on all
 * brokers, also those of Apache Kafka, and it changes no other topic.
 */
export function defaultMinInsyncReplicas(
  state: ControllerState,
  topic: string,
  replicationFactor: number,
): number | undefined {
  if (replicationFactor < REPLICAS) return undefined;
  const { config, image } = state;
  // Without eligible leader replicas each broker has its own value, which a dedicated controller does not know.
  if (!image.elrEnabled && !config.get("process.roles").includes("broker")) return undefined;
  // With them, every cluster stores a value at its first start, so a stored 1 is no choice of the operator.
  const isSet = image.elrEnabled
    ? config
        .synonymsOf(MIN_INSYNC_REPLICAS)
        .some(({ source }) => source === ConfigSource.STATIC_BROKER_CONFIG)
    : config.isExplicit(MIN_INSYNC_REPLICAS);
  return isSet || minInsyncReplicasOf(state, topic) > 1 ? undefined : IN_SYNC;
}
