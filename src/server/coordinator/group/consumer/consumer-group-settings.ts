import type { BrokerConfig } from "../../../config/broker-config.ts";
import { consumerAssignorOf } from "../../../config/consumer-assignors.ts";
import { groupValue, type GroupOverrides } from "../../../config/group-config.ts";

/** `group.consumer.migration.policy` */
export type MigrationPolicy = "bidirectional" | "upgrade" | "downgrade" | "disabled";

/** Settings that a group can have of its own, and that can change at any time. */
export interface ConsumerGroupConfig {
  /** `consumer.session.timeout.ms` */
  readonly sessionTimeoutMs: number;
  /** `consumer.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number;
  /** `consumer.assignment.interval.ms` */
  readonly assignmentIntervalMs: number;
}

export interface ConsumerGroupSettings {
  /** Whether `group.coordinator.rebalance.protocols` has the consumer protocol. */
  readonly isEnabled: boolean;
  /** `group.consumer.max.size` */
  readonly maxSize: number;
  /** `group.consumer.assignors`; the first one is the default. */
  readonly assignors: readonly string[];
  readonly migrationPolicy: MigrationPolicy;
  /** The settings of a group; `overrides` are its own. */
  readonly ofGroup: (overrides: GroupOverrides) => ConsumerGroupConfig;
}

export function consumerGroupSettingsOf(config: BrokerConfig): ConsumerGroupSettings {
  return {
    isEnabled: config.get("group.coordinator.rebalance.protocols").includes("consumer"),
    maxSize: config.get("group.consumer.max.size"),
    assignors: config
      .get("group.consumer.assignors")
      .flatMap((text) => consumerAssignorOf(text) ?? []),
    migrationPolicy: config.get("group.consumer.migration.policy"),
    ofGroup: (overrides) => ({
      sessionTimeoutMs: groupValue(config, overrides, "consumer.session.timeout.ms"),
      heartbeatIntervalMs: groupValue(config, overrides, "consumer.heartbeat.interval.ms"),
      assignmentIntervalMs: groupValue(config, overrides, "consumer.assignment.interval.ms"),
    }),
  };
}
