import type { BrokerConfig } from "../../config/broker-config.ts";
import { logConfigOf } from "../../config/log-config.ts";
import { consumerGroupSettingsOf } from "./consumer/consumer-group-settings.ts";
import { codecOfId } from "../../../common/records/compression.ts";
import type { GroupSettings } from "./group-settings.ts";
import { shareGroupSettingsOf } from "./share/share-group-settings.ts";
import { streamsGroupSettingsOf } from "./streams/streams-group-settings.ts";
import type { ShardSettings } from "../runtime/shard-settings.ts";

export interface GroupCoordinatorSettings {
  readonly groups: GroupSettings;
  readonly shards: ShardSettings;
}

const MINUTE_MS = 60_000;
const IDLE_OFFSETS_BYTES_MAX = 2 * 2 ** 20;

/** The settings of a broker. Those of single groups can change while it runs. */
export function groupCoordinatorSettingsOf(config: BrokerConfig): GroupCoordinatorSettings {
  return {
    groups: {
      minSessionTimeoutMs: config.get("group.min.session.timeout.ms"),
      maxSessionTimeoutMs: config.get("group.max.session.timeout.ms"),
      initialRebalanceDelayMs: config.get("group.initial.rebalance.delay.ms"),
      maxSize: config.get("group.max.size"),
      offsetMetadataMaxLength: config.get("offset.metadata.max.bytes"),
      offsetsRetentionMs: config.get("offsets.retention.minutes") * MINUTE_MS,
      idleOffsetsBytesMax: config.isExplicit("offsets.retention.minutes")
        ? 0
        : IDLE_OFFSETS_BYTES_MAX,
      recordLifeMs: (overrides) => {
        const log = logConfigOf(config, overrides);
        return log.delete && log.retentionMs >= 0 ? log.segmentMs + log.retentionMs : Infinity;
      },
      offsetsRetentionCheckIntervalMs: config.get("offsets.retention.check.interval.ms"),
      consumer: consumerGroupSettingsOf(config),
      share: shareGroupSettingsOf(config),
      streams: streamsGroupSettingsOf(config),
    },
    shards: {
      compression: codecOfId(config.get("offsets.topic.compression.codec")),
      appendLingerMs: config.get("group.coordinator.append.linger.ms"),
      writeTimeoutMs: config.get("offsets.commit.timeout.ms"),
      loadBufferBytes: config.get("offsets.load.buffer.size"),
    },
  };
}
