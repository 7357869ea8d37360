/** Topics and their logs: segments, retention, flushing, compaction, record batches. */
import { gzipLevel } from "../rules.ts";
import { setting, settings } from "../setting.ts";
import { LONG_MAX, boolean, choice, double, int32, int64, list } from "../value-type.ts";

const RETENTION_SYNONYMS = ["log.retention.ms", "log.retention.minutes", "log.retention.hours"];
const ROLL_SYNONYMS = ["log.roll.ms", "log.roll.hours"];
const JITTER_SYNONYMS = ["log.roll.jitter.ms", "log.roll.jitter.hours"];

export const logSettings = settings(
  setting("auto.create.topics.enable", boolean({ default: true }), {
    importance: "high",
    implemented: true,
    about: "Creates a topic when a client first asks for it.",
  }),
  setting("background.threads", int32({ default: 10, min: 1 }), {
    changes: "cluster-wide",
    importance: "high",
    about: "Number of threads for background tasks.",
  }),
  setting("compression.gzip.level", int32({ default: -1, rule: gzipLevel }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "The gzip level that the broker uses when it compresses; -1 is the library's default.",
  }),
  setting("compression.lz4.level", int32({ default: 9, min: 1, max: 17 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "The LZ4 level that the broker uses when it compresses.",
  }),
  setting(
    "compression.type",
    choice(["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"], { default: "producer" }),
    {
      changes: "cluster-wide",
      importance: "high",
      implemented: true,
      about:
        "How batches are stored: as the producer sent them, uncompressed, or compressed with one codec.",
    },
  ),
  setting("compression.zstd.level", int32({ default: 3, min: -131_072, max: 22 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "The zstd level that the broker uses when it compresses.",
  }),
  setting("cordoned.log.dirs", list({ default: [] }), {
    changes: "per-broker",
    importance: "medium",
    implemented: true,
    about: "Log directories that get no new partitions; * means all.",
  }),
  setting("default.replication.factor", int32({ default: 1 }), {
    importance: "medium",
    implemented: true,
    about:
      "Default replication factor of new topics. If it is not set, they get three replicas, or one on each broker of a smaller cluster.",
  }),
  setting("delete.topic.enable", boolean({ default: true }), {
    importance: "high",
    implemented: true,
    about: "Allows topics to be deleted.",
  }),
  setting("log.cleaner.backoff.ms", int64({ default: 15_000, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "How long the cleaner sleeps when no log needs compaction.",
  }),
  setting("log.cleaner.dedupe.buffer.size", int64({ default: 134_217_728 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Total memory for the cleaner's map of keys.",
  }),
  setting("log.cleaner.delete.retention.ms", int64({ default: 86_400_000, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "How long compacted topics keep tombstones and transaction markers.",
  }),
  setting("log.cleaner.enable", boolean({ default: true }), {
    importance: "medium",
    implemented: true,
    about: "Runs the cleaner, which compacts logs.",
  }),
  setting("log.cleaner.io.buffer.load.factor", double({ default: 0.9 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Maximum load factor of the cleaner's map of keys.",
  }),
  setting("log.cleaner.io.buffer.size", int32({ default: 524_288, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    about: "Total memory for the cleaner's I/O buffers.",
  }),
  setting("log.cleaner.io.max.bytes.per.second", double({ default: Number.MAX_VALUE }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Maximum bytes per second that the cleaner reads and writes.",
  }),
  setting("log.cleaner.max.compaction.lag.ms", int64({ default: LONG_MAX, min: 1 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Maximum time before a record of a compacted topic is compacted.",
  }),
  setting("log.cleaner.min.cleanable.ratio", double({ default: 0.5, min: 0, max: 1 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about:
      "Fraction of a log that must be new since the last compaction before it is compacted again.",
  }),
  setting("log.cleaner.min.compaction.lag.ms", int64({ default: 0, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Minimum time before a record of a compacted topic can be compacted.",
  }),
  setting("log.cleaner.threads", int32({ default: 1, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Number of logs that the cleaner compacts at the same time.",
  }),
  setting("log.cleanup.policy", list({ default: ["delete"], oneOf: ["compact", "delete"] }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "How a log removes old records: deleted by age and size, compacted by key, or both.",
  }),
  setting("log.dir", list({ default: ["/tmp/kafka-logs"], nonEmpty: true }), {
    importance: "high",
    implemented: true,
    about: "The log directory, if log.dirs is not set.",
  }),
  setting("log.dir.failure.timeout.ms", int64({ default: 30_000, min: 1 }), {
    importance: "low",
    about:
      "How long a broker tries to report a failed log directory to the controller before it stops.",
  }),
  setting("log.dirs", list({ default: null, nonEmpty: true }), {
    importance: "high",
    implemented: true,
    about: "The log directories, over which partitions are spread.",
  }),
  setting("log.flush.interval.messages", int64({ default: LONG_MAX, min: 1 }), {
    changes: "cluster-wide",
    importance: "high",
    implemented: true,
    about:
      "Number of records after which a partition is flushed to disk. Any value turns off the default flushes of partitions with one replica.",
  }),
  setting("log.flush.interval.ms", int64({ default: null }), {
    changes: "cluster-wide",
    importance: "high",
    synonyms: ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
    implemented: true,
    about:
      "Time after which records are flushed to disk; by default, log.flush.scheduler.interval.ms. Any value turns off the default flushes of partitions with one replica.",
  }),
  setting("log.flush.offset.checkpoint.interval.ms", int32({ default: 60_000, min: 0 }), {
    importance: "high",
    implemented: true,
    about: "How often the offsets from which recovery must read are saved.",
  }),
  setting("log.flush.scheduler.interval.ms", int64({ default: LONG_MAX }), {
    importance: "high",
    implemented: true,
    about: "How often logs are checked for records to flush.",
  }),
  setting("log.flush.start.offset.checkpoint.interval.ms", int32({ default: 60_000, min: 0 }), {
    importance: "high",
    implemented: true,
    about: "How often the start offsets of logs are saved.",
  }),
  setting("log.index.interval.bytes", int32({ default: 4096, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Bytes of a log between two entries of its index.",
  }),
  setting("log.index.size.max.bytes", int32({ default: 10_485_760, min: 4 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Maximum size of an index file; a new segment starts when the index is full.",
  }),
  setting("log.initial.task.delay.ms", int64({ default: 30_000, min: 0 }), {
    importance: "low",
    internal: true,
    implemented: true,
    about: "How long after startup the periodic tasks on logs begin.",
  }),
  setting("log.message.timestamp.after.max.ms", int64({ default: 3_600_000, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "How far ahead of the broker's clock a record's timestamp may be.",
  }),
  setting("log.message.timestamp.before.max.ms", int64({ default: LONG_MAX, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "How far behind the broker's clock a record's timestamp may be.",
  }),
  setting(
    "log.message.timestamp.type",
    choice(["CreateTime", "LogAppendTime"], { default: "CreateTime" }),
    {
      changes: "cluster-wide",
      importance: "medium",
      implemented: true,
      about:
        "Whether records carry the producer's time or the time at which the broker appends them.",
    },
  ),
  setting("log.preallocate", boolean({ default: false }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Reserves the full size of a new segment on disk.",
  }),
  setting("log.retention.bytes", int64({ default: -1 }), {
    changes: "cluster-wide",
    importance: "high",
    implemented: true,
    about: "Size of a partition above which its oldest segments are deleted; -1 keeps everything.",
  }),
  setting("log.retention.check.interval.ms", int64({ default: 300_000, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "How often logs are checked for segments to delete.",
  }),
  setting("log.retention.hours", int32({ default: 168 }), {
    importance: "high",
    synonyms: RETENTION_SYNONYMS,
    implemented: true,
    about:
      "Age after which segments are deleted, in hours, if it is set neither in minutes nor in milliseconds.",
  }),
  setting("log.retention.minutes", int32({ default: null }), {
    importance: "high",
    synonyms: RETENTION_SYNONYMS,
    implemented: true,
    about:
      "Age after which segments are deleted, in minutes, if the setting in milliseconds is not set.",
  }),
  setting("log.retention.ms", int64({ default: null }), {
    changes: "cluster-wide",
    importance: "high",
    synonyms: RETENTION_SYNONYMS,
    implemented: true,
    about: "Age after which segments are deleted; -1 keeps them forever.",
  }),
  setting("log.roll.hours", int32({ default: 168, min: 1 }), {
    importance: "high",
    synonyms: ROLL_SYNONYMS,
    implemented: true,
    about: "Age at which a segment is closed, in hours, if log.roll.ms is not set.",
  }),
  setting("log.roll.jitter.hours", int32({ default: 0, min: 0 }), {
    importance: "high",
    synonyms: JITTER_SYNONYMS,
    implemented: true,
    about:
      "Maximum random jitter in hours that is subtracted from the roll time, so that segments do not all close at once.",
  }),
  setting("log.roll.jitter.ms", int64({ default: null }), {
    changes: "cluster-wide",
    importance: "high",
    synonyms: JITTER_SYNONYMS,
    implemented: true,
    about: "Maximum random jitter in milliseconds that is subtracted from the roll time.",
  }),
  setting("log.roll.ms", int64({ default: null }), {
    changes: "cluster-wide",
    importance: "high",
    synonyms: ROLL_SYNONYMS,
    implemented: true,
    about: "Age at which a segment is closed and a new one started.",
  }),
  setting("log.segment.bytes", int32({ default: 1_073_741_824, min: 1_048_576 }), {
    changes: "cluster-wide",
    importance: "high",
    implemented: true,
    about: "Size at which a segment is closed and a new one started.",
  }),
  setting("log.segment.delete.delay.ms", int64({ default: 60_000, min: 0 }), {
    changes: "cluster-wide",
    importance: "high",
    implemented: true,
    about: "How long a deleted segment stays on disk under another name.",
  }),
  setting(
    "max.decompressed.message.bytes",
    int32({ default: 2_147_483_639, min: 1, max: 2_147_483_639 }),
    {
      changes: "cluster-wide",
      importance: "medium",
      implemented: true,
      about: "Maximum decompressed size of a batch, in bytes.",
    },
  ),
  setting("message.max.bytes", int32({ default: 1_048_588, min: 0 }), {
    changes: "cluster-wide",
    importance: "high",
    implemented: true,
    about: "Maximum size of a record batch, in bytes.",
  }),
  setting("min.insync.replicas", int32({ default: 1, min: 1 }), {
    changes: "cluster-wide",
    importance: "high",
    implemented: true,
    about:
      "Minimum number of in-sync replicas; with fewer, writes with acks=all are refused. If it is not set, a new topic with three replicas or more gets 2.",
  }),
  setting("num.partitions", int32({ default: 1, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Default number of partitions of new topics.",
  }),
  setting("num.recovery.threads.per.data.dir", int32({ default: 2, min: 1 }), {
    changes: "cluster-wide",
    importance: "high",
    about: "Number of threads per log directory that load logs at start and flush them at stop.",
  }),
);
