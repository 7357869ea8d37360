/** Every setting of a topic, with the broker settings that give its default. */
import { gzipLevel, throttledReplicas } from "../rules.ts";
import { byName, setting, settings, type ValuesOf } from "../setting.ts";
import { LONG_MAX, boolean, choice, double, int32, int64, list } from "../value-type.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;

export const topicSettings = settings(
  setting("cleanup.policy", list({ default: ["delete"], oneOf: ["compact", "delete"] }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.cleanup.policy"],
    implemented: true,
    about: "How the log removes old records: deleted by age and size, compacted by key, or both.",
  }),
  setting("compression.gzip.level", int32({ default: -1, rule: gzipLevel }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["compression.gzip.level"],
    implemented: true,
    about: "The gzip level that the broker uses when it compresses; -1 is the library's default.",
  }),
  setting("compression.lz4.level", int32({ default: 9, min: 1, max: 17 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["compression.lz4.level"],
    implemented: true,
    about: "The LZ4 level that the broker uses when it compresses.",
  }),
  setting(
    "compression.type",
    choice(["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"], { default: "producer" }),
    {
      changes: "cluster-wide",
      importance: "medium",
      inherits: ["compression.type"],
      implemented: true,
      about:
        "How batches are stored: as the producer sent them, uncompressed, or compressed with one codec.",
    },
  ),
  setting("compression.zstd.level", int32({ default: 3, min: -131_072, max: 22 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["compression.zstd.level"],
    implemented: true,
    about: "The zstd level that the broker uses when it compresses.",
  }),
  setting("delete.retention.ms", int64({ default: 86_400_000, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.cleaner.delete.retention.ms"],

    implemented: true,
    about: "How long tombstones and transaction markers are kept in a compacted log.",
  }),
  setting("errors.deadletterqueue.group.enable", boolean({ default: false }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Allows this topic as the dead letter queue of share groups.",
  }),
  setting("file.delete.delay.ms", int64({ default: 60_000, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.segment.delete.delay.ms"],
    implemented: true,
    about: "How long a deleted segment stays on disk under another name.",
  }),
  setting("flush.messages", int64({ default: LONG_MAX, min: 1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.flush.interval.messages"],
    implemented: true,
    about:
      "Number of records after which a partition is flushed to disk; with 1 a producer waits for the flush. Any value turns off the default flushes of partitions with one replica.",
  }),
  setting("flush.ms", int64({ default: LONG_MAX, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    implemented: true,
    about:
      "Time after which records are flushed to disk. Any value turns off the default flushes of partitions with one replica.",
  }),
  setting(
    "follower.replication.throttled.replicas",
    list({ default: [], rule: throttledReplicas }),
    {
      changes: "cluster-wide",
      importance: "medium",
      implemented: true,
      about: "Replicas whose fetching is throttled, as partition:broker, or * for all.",
    },
  ),
  setting("index.interval.bytes", int32({ default: 4096, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.index.interval.bytes"],
    implemented: true,
    about: "Bytes of the log between two entries of its index.",
  }),
  setting("internal.segment.bytes", int32({ default: null }), {
    changes: "cluster-wide",
    importance: "medium",
    internal: true,
    implemented: true,
    about: "Segment size without a lower bound, for tests.",
  }),
  setting("leader.replication.throttled.replicas", list({ default: [], rule: throttledReplicas }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Replicas to which leaders send at a throttled rate, as partition:broker, or * for all.",
  }),
  setting("local.retention.bytes", int64({ default: -2, min: -2 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.local.retention.bytes"],
    implemented: true,
    about: "Bytes of a partition kept on local disks when it is tiered; -2 uses retention.bytes.",
  }),
  setting("local.retention.ms", int64({ default: -2, min: -2 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.local.retention.ms"],
    implemented: true,
    about: "Time that segments of a tiered topic stay on local disks; -2 uses retention.ms.",
  }),
  setting("max.compaction.lag.ms", int64({ default: LONG_MAX, min: 1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.cleaner.max.compaction.lag.ms"],

    implemented: true,
    about: "Maximum time before a record is compacted.",
  }),
  setting(
    "max.decompressed.message.bytes",
    int32({ default: 2_147_483_639, min: 1, max: 2_147_483_639 }),
    {
      changes: "cluster-wide",
      importance: "medium",
      inherits: ["max.decompressed.message.bytes"],
      implemented: true,
      about: "Maximum decompressed size of a batch, in bytes.",
    },
  ),
  setting("max.message.bytes", int32({ default: 1_048_588, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["message.max.bytes"],
    implemented: true,
    about: "Maximum size of a record batch, in bytes.",
  }),
  setting("message.timestamp.after.max.ms", int64({ default: 3_600_000, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.message.timestamp.after.max.ms"],
    implemented: true,
    about: "How far ahead of the broker's clock a record's timestamp may be.",
  }),
  setting("message.timestamp.before.max.ms", int64({ default: LONG_MAX, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.message.timestamp.before.max.ms"],
    implemented: true,
    about: "How far behind the broker's clock a record's timestamp may be.",
  }),
  setting(
    "message.timestamp.type",
    choice(["CreateTime", "LogAppendTime"], { default: "CreateTime" }),
    {
      changes: "cluster-wide",
      importance: "medium",
      inherits: ["log.message.timestamp.type"],
      implemented: true,
      about:
        "Whether records carry the producer's time or the time at which the broker appends them.",
    },
  ),
  setting("min.cleanable.dirty.ratio", double({ default: 0.5, min: 0, max: 1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.cleaner.min.cleanable.ratio"],

    implemented: true,
    about:
      "Fraction of the log that must be new since the last compaction before it is compacted again.",
  }),
  setting("min.compaction.lag.ms", int64({ default: 0, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.cleaner.min.compaction.lag.ms"],

    implemented: true,
    about: "Minimum time before a record can be compacted.",
  }),
  setting("min.insync.replicas", int32({ default: 1, min: 1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["min.insync.replicas"],
    implemented: true,
    about: "Minimum number of in-sync replicas; with fewer, writes with acks=all are refused.",
  }),
  setting("preallocate", boolean({ default: false }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.preallocate"],
    implemented: true,
    about: "Reserves the full size of a new segment on disk.",
  }),
  setting("remote.copy.lag.bytes", int64({ default: -1, min: -1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.remote.copy.lag.bytes"],
    implemented: true,
    about: "Bytes that wait before they are copied to tiered storage; -1 does not wait by size.",
  }),
  setting("remote.copy.lag.ms", int64({ default: 0, min: -1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.remote.copy.lag.ms"],
    implemented: true,
    about: "Age at which a closed segment is copied to tiered storage; 0 copies at once.",
  }),
  setting("remote.log.copy.disable", boolean({ default: false }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Stops copying to tiered storage; data already copied stay readable.",
  }),
  setting("remote.log.delete.on.disable", boolean({ default: false }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Deletes a topic's data in tiered storage when tiering is turned off for it.",
  }),
  setting("remote.storage.enable", boolean({ default: false }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Keeps closed segments of this topic in tiered storage.",
  }),
  setting("retention.bytes", int64({ default: -1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.retention.bytes"],
    implemented: true,
    about: "Size of a partition above which its oldest segments are deleted; -1 keeps everything.",
  }),
  setting("retention.ms", int64({ default: 604_800_000, min: -1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: [
      "log.retention.ms",
      { name: "log.retention.minutes", multiplyBy: MINUTE_MS },
      { name: "log.retention.hours", multiplyBy: HOUR_MS },
    ],
    implemented: true,
    about: "Age after which segments are deleted; -1 keeps them forever.",
  }),
  setting("segment.bytes", int32({ default: 1_073_741_824, min: 1_048_576 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.segment.bytes"],
    implemented: true,
    about: "Size at which a segment is closed and a new one started.",
  }),
  setting("segment.index.bytes", int32({ default: 10_485_760, min: 4 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.index.size.max.bytes"],
    implemented: true,
    about: "Maximum size of an index file; a new segment starts when the index is full.",
  }),
  setting("segment.jitter.ms", int64({ default: 0, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.roll.jitter.ms", { name: "log.roll.jitter.hours", multiplyBy: HOUR_MS }],
    implemented: true,
    about:
      "Maximum random jitter that is subtracted from segment.ms, so that segments do not all close at once.",
  }),
  setting("segment.ms", int64({ default: 604_800_000, min: 1 }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["log.roll.ms", { name: "log.roll.hours", multiplyBy: HOUR_MS }],
    implemented: true,
    about: "Age at which a segment is closed and a new one started.",
  }),
  setting("unclean.leader.election.enable", boolean({ default: false }), {
    changes: "cluster-wide",
    importance: "medium",
    inherits: ["unclean.leader.election.enable"],
    implemented: true,
    about:
      "Lets an out-of-sync replica become the leader if no in-sync replica is left, which can lose records.",
  }),
);

export type TopicValues = ValuesOf<typeof topicSettings>;
export type TopicSettingName = keyof TopicValues;
export const topicSettingsByName = byName(topicSettings);
