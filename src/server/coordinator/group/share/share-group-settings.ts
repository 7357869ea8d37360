import type { BrokerConfig } from "../../../config/broker-config.ts";
import { groupValue, type GroupOverrides } from "../../../config/group-config.ts";
import type { ConsumerGroupConfig } from "../consumer/consumer-group-settings.ts";

export interface ShareGroupSettings {
  /** `group.share.max.size` */
  readonly maxSize: number;
  /** The settings of a group; `overrides` are its own. */
  readonly ofGroup: (overrides: GroupOverrides) => ConsumerGroupConfig;
}

export function shareGroupSettingsOf(config: BrokerConfig): ShareGroupSettings {
  return {
    maxSize: config.get("group.share.max.size"),
    ofGroup: (overrides) => ({
      sessionTimeoutMs: groupValue(config, overrides, "share.session.timeout.ms"),
      heartbeatIntervalMs: groupValue(config, overrides, "share.heartbeat.interval.ms"),
      assignmentIntervalMs: groupValue(config, overrides, "share.assignment.interval.ms"),
    }),
  };
}
