import type { TopicOverrides } from "../../config/log-config.ts";
import type { ConsumerGroupSettings } from "./consumer/consumer-group-settings.ts";

import type { ShareGroupSettings } from "./share/share-group-settings.ts";
import type { StreamsGroupSettings } from "./streams/streams-group-settings.ts";

/** Settings of groups and offsets, as plain fields. */
export interface GroupSettings {
  /** `group.min.session.timeout.ms` */
  readonly minSessionTimeoutMs: number;
  /** `group.max.session.timeout.ms` */
  readonly maxSessionTimeoutMs: number;
  /** `group.initial.rebalance.delay.ms` */
  readonly initialRebalanceDelayMs: number;
  /** `group.max.size`: members of a classic group. */
  readonly maxSize: number;
  /** `offset.metadata.max.bytes`, counted in UTF-16 units as Kafka does. */
  readonly offsetMetadataMaxLength: number;
  /** `offsets.retention.minutes`, in milliseconds. */
  readonly offsetsRetentionMs: number;
  /** The memory in each shard for offsets that have outlived that time. It is 0 if the time is set. */
  readonly idleOffsetsBytesMax: number;
  /** The longest time for which a topic with these settings can have a record. */
  readonly recordLifeMs: (overrides: TopicOverrides) => number;
  /** `offsets.retention.check.interval.ms` */
  readonly offsetsRetentionCheckIntervalMs: number;
  readonly consumer: ConsumerGroupSettings;
  readonly share: ShareGroupSettings;
  readonly streams: StreamsGroupSettings;
}

/** Session timeout of a member until its first join completes (`classicGroupNewMemberJoinTimeoutMs`). */
export const NEW_MEMBER_JOIN_TIMEOUT_MS = 300_000;
