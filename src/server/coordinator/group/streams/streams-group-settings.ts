import type { BrokerConfig } from "../../../config/broker-config.ts";
import { groupValue, type GroupOverrides } from "../../../config/group-config.ts";
import type { ConsumerGroupConfig } from "../consumer/consumer-group-settings.ts";
import type { StreamsAssignmentSettings } from "./sticky-assignor.ts";

/** Settings that a group can have of its own, and that can change at any time. */
export interface StreamsGroupConfig extends ConsumerGroupConfig, StreamsAssignmentSettings {
  /** `streams.initial.rebalance.delay.ms` */
  readonly initialRebalanceDelayMs: number;
  /** `streams.task.offset.interval.ms` */
  readonly taskOffsetIntervalMs: number;
  /** `streams.acceptable.recovery.lag` */
  readonly acceptableRecoveryLag: number;
}

export interface StreamsGroupSettings {
  /** Whether `group.coordinator.rebalance.protocols` has the streams protocol. */
  readonly isEnabled: boolean;
  /** `group.streams.max.size` */
  readonly maxSize: number;
  /** The settings of a group; `overrides` are its own. */
  readonly ofGroup: (overrides: GroupOverrides) => StreamsGroupConfig;
}

export function streamsGroupSettingsOf(config: BrokerConfig): StreamsGroupSettings {
  return {
    isEnabled: config.get("group.coordinator.rebalance.protocols").includes("streams"),
    maxSize: config.get("group.streams.max.size"),
    ofGroup: (overrides) => ({
      sessionTimeoutMs: groupValue(config, overrides, "streams.session.timeout.ms"),
      heartbeatIntervalMs: groupValue(config, overrides, "streams.heartbeat.interval.ms"),
      assignmentIntervalMs: groupValue(config, overrides, "streams.assignment.interval.ms"),
      initialRebalanceDelayMs: groupValue(config, overrides, "streams.initial.rebalance.delay.ms"),
      taskOffsetIntervalMs: groupValue(config, overrides, "streams.task.offset.interval.ms"),
      acceptableRecoveryLag: groupValue(config, overrides, "streams.acceptable.recovery.lag"),
      standbyReplicas: groupValue(config, overrides, "streams.num.standby.replicas"),
      rackAwareTags: groupValue(config, overrides, "streams.rack.aware.assignment.tags"),
    }),
  };
}
