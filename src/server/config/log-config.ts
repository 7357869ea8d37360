import { type BrokerConfig } from "./broker-config.ts";
import { effectiveValue } from "./inherited.ts";
import {
  topicSettingsByName,
  type TopicSettingName,
  type TopicValues,
} from "./settings/topic-settings.ts";

/** A topic's own settings, as its ConfigRecords have them. */
export type TopicOverrides = ReadonlyMap<string, string>;

/**
 * The configuration of a topic's logs: the topic's own settings, else the broker's. Plain fields, because
 * every append and fetch reads them.
 */
export interface LogConfig {
  readonly segmentBytes: number;
  readonly segmentMs: number;
  readonly segmentJitterMs: number;
  readonly segmentIndexBytes: number;
  readonly indexIntervalBytes: number;
  /** -1 keeps records for ever. */
  readonly retentionMs: number;
  /** `retention.ms` is not set, so records that have expired before they are written stay for that time. */
  readonly keepsOldRecords: boolean;
  /** The maximum size of one partition; -1 keeps everything. */
  readonly retentionBytes: number;
  readonly flushMessages: number;
  readonly flushMs: number;
  /** Neither of the two is set, so a partition with one replica commits records only when they are on the disk. */
  readonly flushesOnlyReplica: boolean;
  readonly fileDeleteDelayMs: number;
  readonly maxMessageBytes: number;
  /** Size limit of a batch after decompression. */
  readonly maxDecompressedMessageBytes: number;
  readonly messageTimestampType: "CreateTime" | "LogAppendTime";
  readonly messageTimestampBeforeMaxMs: number;
  readonly messageTimestampAfterMaxMs: number;
  readonly compressionType: "producer" | "uncompressed" | "gzip" | "snappy" | "lz4" | "zstd";
  /** -1 for the default of the library. */
  readonly compressionGzipLevel: number;
  readonly compressionLz4Level: number;
  readonly compressionZstdLevel: number;
  /** `cleanup.policy` may have both, one or neither. */
  readonly compact: boolean;
  readonly delete: boolean;
  readonly preallocate: boolean;
  readonly minInsyncReplicas: number;
  readonly uncleanLeaderElectionEnable: boolean;
  /** As `partition:broker`, or `*` for all. */
  readonly leaderThrottledReplicas: readonly string[];
  readonly followerThrottledReplicas: readonly string[];
  readonly minCompactionLagMs: number;
  readonly maxCompactionLagMs: number;
  readonly deleteRetentionMs: number;
  readonly minCleanableDirtyRatio: number;
  /** The topic asks for tiered storage, is not compacted, and this broker has a bucket. */
  readonly tiered: boolean;
  readonly remoteLogCopyDisable: boolean;
  readonly remoteLogDeleteOnDisable: boolean;
  /** At most the total retention, and never -2; -1 is no limit. */
  readonly localRetentionMs: number;
  readonly localRetentionBytes: number;
  /** As they are set: 0 copies at once, and -1 stands for the local retention. */
  readonly remoteCopyLagMs: number;
  readonly remoteCopyLagBytes: number;
}

/** The configuration of a topic with these overrides on this broker, at this moment. */
export function logConfigOf(broker: BrokerConfig, overrides: TopicOverrides): LogConfig {
  const get = <Name extends TopicSettingName>(name: Name): TopicValues[Name] =>
    // `topicValue` parses with the declaration from which `TopicValues` is inferred.
    topicValue(broker, overrides, name) as TopicValues[Name];
  const policy = get("cleanup.policy");
  // If a broker restarts with another default, a tiered topic must not lose its records in the bucket by becoming compacted.
  const compact =
    policy.includes("compact") && (overrides.has("cleanup.policy") || !isTiered(overrides));
  const maxCompactionLagMs = get("max.compaction.lag.ms");
  const retentionMs = unlimitedBelowZero(get("retention.ms"));
  const retentionBytes = unlimitedBelowZero(get("retention.bytes"));
  return {
    segmentBytes: get("internal.segment.bytes") ?? get("segment.bytes"),
    // Only what the active segment does not hold any more can be compacted in time.
    segmentMs: compact ? Math.min(get("segment.ms"), maxCompactionLagMs) : get("segment.ms"),
    segmentJitterMs: get("segment.jitter.ms"),
    segmentIndexBytes: get("segment.index.bytes"),
    indexIntervalBytes: get("index.interval.bytes"),
    retentionMs,
    // Compaction writes segments again, so they would never expire.
    keepsOldRecords:
      !compact &&
      !overrides.has("retention.ms") &&
      !(["ms", "minutes", "hours"] as const).some((unit) =>
        broker.isExplicit(`log.retention.${unit}`),
      ),
    retentionBytes,
    flushMessages: get("flush.messages"),
    flushMs: get("flush.ms"),
    flushesOnlyReplica:
      !overrides.has("flush.messages") &&
      !overrides.has("flush.ms") &&
      !broker.isExplicit("log.flush.interval.messages") &&
      !broker.isExplicit("log.flush.interval.ms"),
    fileDeleteDelayMs: get("file.delete.delay.ms"),
    maxMessageBytes: get("max.message.bytes"),
    maxDecompressedMessageBytes: get("max.decompressed.message.bytes"),
    messageTimestampType: get("message.timestamp.type"),
    messageTimestampBeforeMaxMs: get("message.timestamp.before.max.ms"),
    messageTimestampAfterMaxMs: get("message.timestamp.after.max.ms"),
    compressionType: get("compression.type"),
    compressionGzipLevel: get("compression.gzip.level"),
    compressionLz4Level: get("compression.lz4.level"),
    compressionZstdLevel: get("compression.zstd.level"),
    compact,
    delete: policy.includes("delete"),
    preallocate: get("preallocate"),
    minInsyncReplicas: get("min.insync.replicas"),
    uncleanLeaderElectionEnable: get("unclean.leader.election.enable"),
    leaderThrottledReplicas: get("leader.replication.throttled.replicas"),
    followerThrottledReplicas: get("follower.replication.throttled.replicas"),
    minCompactionLagMs: get("min.compaction.lag.ms"),
    maxCompactionLagMs,
    deleteRetentionMs: get("delete.retention.ms"),
    minCleanableDirtyRatio: get("min.cleanable.dirty.ratio"),
    tiered:
      broker.get("remote.log.storage.system.enable") && get("remote.storage.enable") && !compact,
    remoteLogCopyDisable: get("remote.log.copy.disable"),
    remoteLogDeleteOnDisable: get("remote.log.delete.on.disable"),
    localRetentionMs: localRetention(get("local.retention.ms"), retentionMs),
    localRetentionBytes: localRetention(get("local.retention.bytes"), retentionBytes),
    remoteCopyLagMs: get("remote.copy.lag.ms"),
    remoteCopyLagBytes: get("remote.copy.lag.bytes"),
  };
}

function topicValue(broker: BrokerConfig, overrides: TopicOverrides, name: string): unknown {
  const declared = topicSettingsByName.get(name);
  return declared === undefined ? undefined : effectiveValue(broker, overrides, declared).value;
}

function unlimitedBelowZero(value: number): number {
  return value < 0 ? -1 : value;
}

/** The value of `local.retention.*` that stands for `retention.*`. */
export const SAME_AS_TOTAL = -2;

function localRetention(local: number, total: number): number {
  if (local < 0) return total;
  return total < 0 ? local : Math.min(local, total);
}

export const REMOTE_STORAGE_ENABLE = "remote.storage.enable";

/** Whether a topic is kept in tiered storage (KIP-405). */
export function isTiered(overrides: TopicOverrides): boolean {
  return overrides.get(REMOTE_STORAGE_ENABLE)?.trim().toLowerCase() === "true";
}
