/** Settings that the active controller reads from its own configuration, whatever that of a broker says. */
import type { BrokerConfig } from "./broker-config.ts";
import { brokerSettingsByName, type BrokerSettingName } from "./settings/broker-settings.ts";
import { TIER, tiersNewTopics } from "./tiering/tier-setting.ts";

/** Kafka's default is a choice too, because without it new topics get more replicas. */
const WITH_OWN_DEFAULTS: readonly BrokerSettingName[] = [
  "default.replication.factor",
  "min.insync.replicas",
];

export const READ_BY_CONTROLLERS: readonly BrokerSettingName[] = [
  ...WITH_OWN_DEFAULTS,
  "num.partitions",
  "remote.log.storage.system.enable",
  "delete.topic.enable",
  "unclean.leader.election.enable",
  "unclean.leader.election.interval.ms",
  "auto.leader.rebalance.enable",
  "leader.imbalance.check.interval.seconds",
  "broker.session.timeout.ms",
  "delegation.token.expiry.time.ms",
  "delegation.token.max.lifetime.ms",
];

/** Returns the controller settings that are changed on a node that is only a broker. The node warns of them. */
export function settingsForControllers(config: BrokerConfig): string[] {
  if (config.get("process.roles").includes("controller")) return [];
  const changed = READ_BY_CONTROLLERS.filter(
    (name) =>
      config.isExplicit(name) &&
      (WITH_OWN_DEFAULTS.includes(name) ||
        config.text(name) !== brokerSettingsByName.get(name)?.type.defaultText),
  );
  return tiersNewTopics(config) ? [...changed, `--tier (${TIER})`] : changed;
}
