/** Settings that the active controller reads from its own configuration, whatever that of a broker says. */
import type { BrokerConfig } from "./broker-config.ts";
import type { ConfigNotice } from "./load-broker-config.ts";
import { brokerSettingsByName, type BrokerSettingName } from "./settings/broker-settings.ts";

const READ_BY_CONTROLLERS: readonly BrokerSettingName[] = [
  "default.replication.factor",
  "min.insync.replicas",
  "num.partitions",
  "delete.topic.enable",
  "unclean.leader.election.enable",
  "unclean.leader.election.interval.ms",
  "auto.leader.rebalance.enable",
  "leader.imbalance.check.interval.seconds",
  "broker.session.timeout.ms",
  "delegation.token.expiry.time.ms",
  "delegation.token.max.lifetime.ms",
];

/** Warns a node that is only a broker: with the controllers' defaults, new topics would get a single replica. */
export function controllerSettingsNotice(config: BrokerConfig): ConfigNotice[] {
  if (config.get("process.roles").includes("controller")) return [];
  const settings = READ_BY_CONTROLLERS.filter(
    (name) =>
      config.isExplicit(name) &&
      config.text(name) !== brokerSettingsByName.get(name)?.type.defaultText,
  );
  if (settings.length === 0) return [];
  const message = `this node is only a broker, and the controllers use their own values of ${settings.join(", ")}: check that the controllers have these settings too`;
  return [{ kind: "for-controllers", settings, message }];
}
