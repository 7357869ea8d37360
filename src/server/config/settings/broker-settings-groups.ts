/** Groups: the coordinator, the classic and the consumer protocol, offsets. */
import { setting, settings } from "../setting.ts";
import { INT_MAX, boolean, choice, int16, int32, int64, list } from "../value-type.ts";

export const groupsSettings = settings(
  setting("group.consumer.assignment.interval.ms", int32({ default: 1000, min: 0 }), {
    changes: "cluster-wide",
    importance: "medium",
    implemented: true,
    about: "Minimum time between two assignments computed for one consumer group.",
  }),
  setting("group.consumer.assignor.offload.enable", boolean({ default: true }), {
    changes: "cluster-wide",
    importance: "medium",
    internal: true,
    about: "Computes assignments of consumer groups outside the coordinator's thread.",
  }),
  setting("group.consumer.assignors", list({ default: ["uniform", "range"], nonEmpty: true }), {
    importance: "medium",
    implemented: true,
    about: "Server-side assignors of consumer groups; the first one is the default.",
  }),
  setting("group.consumer.heartbeat.interval.ms", int32({ default: 5000, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "How often a member of a consumer group sends a heartbeat.",
  }),
  setting("group.consumer.max.assignment.interval.ms", int32({ default: 15_000, min: 0 }), {
    importance: "medium",
    implemented: true,
    about: "Maximum assignment interval that a consumer group may request.",
  }),
  setting("group.consumer.max.heartbeat.interval.ms", int32({ default: 15_000, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Maximum heartbeat interval that a consumer group may request.",
  }),
  setting("group.consumer.max.session.timeout.ms", int32({ default: 60_000, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Maximum session timeout that a consumer group may request.",
  }),
  setting("group.consumer.max.size", int32({ default: INT_MAX, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Maximum number of members of a consumer group.",
  }),
  setting(
    "group.consumer.migration.policy",
    choice(["disabled", "downgrade", "upgrade", "bidirectional"], {
      default: "bidirectional",
      ignoreCase: true,
    }),
    {
      importance: "medium",
      implemented: true,
      about:
        "Whether groups may change between the classic and the consumer protocol while they run.",
    },
  ),
  setting("group.consumer.min.assignment.interval.ms", int32({ default: 0, min: 0 }), {
    importance: "medium",
    implemented: true,
    about: "Minimum assignment interval that a consumer group may request.",
  }),
  setting("group.consumer.min.heartbeat.interval.ms", int32({ default: 5000, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Minimum heartbeat interval that a consumer group may request.",
  }),
  setting("group.consumer.min.session.timeout.ms", int32({ default: 45_000, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Minimum session timeout that a consumer group may request.",
  }),
  setting("group.consumer.regex.refresh.interval.ms", int32({ default: 600_000, min: 10_000 }), {
    importance: "medium",
    internal: true,
    about: "How often subscriptions by pattern are matched against the topics.",
  }),
  setting("group.consumer.session.timeout.ms", int32({ default: 45_000, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Time without heartbeats after which a member of a consumer group is removed.",
  }),
  setting("group.coordinator.append.linger.ms", int32({ default: -1, min: -1 }), {
    importance: "medium",
    implemented: true,
    about:
      "How long writes of the group coordinator wait to be combined with others; -1 combines only those that are already waiting.",
  }),
  setting("group.coordinator.background.threads", int32({ default: 2, min: 1 }), {
    importance: "high",
    about: "Number of threads for slow tasks of the group coordinator.",
  }),
  setting(
    "group.coordinator.cached.buffer.max.bytes",
    int32({ default: 1_048_588, min: 524_288 }),
    {
      changes: "cluster-wide",
      importance: "medium",

      about: "Maximum write buffer that the group coordinator keeps for reuse.",
    },
  ),
  setting(
    "group.coordinator.rebalance.protocols",
    list({
      default: ["classic", "consumer", "streams"],
      oneOf: ["consumer", "classic", "share", "streams"],
      nonEmpty: true,
    }),
    { importance: "medium", implemented: true, about: "Group protocols that are offered." },
  ),
  setting("group.coordinator.threads", int32({ default: 4, min: 1 }), {
    importance: "high",
    about: "Number of threads of the group coordinator.",
  }),
  setting("group.initial.rebalance.delay.ms", int32({ default: 3000 }), {
    importance: "medium",
    implemented: true,
    about: "How long an empty classic group waits for more members before its first rebalance.",
  }),
  setting("group.max.session.timeout.ms", int32({ default: 1_800_000 }), {
    importance: "medium",
    implemented: true,
    about: "Maximum session timeout that a classic member may request.",
  }),
  setting("group.max.size", int32({ default: INT_MAX, min: 1 }), {
    importance: "medium",
    implemented: true,
    about: "Maximum number of members of a classic group.",
  }),
  setting("group.min.session.timeout.ms", int32({ default: 6000 }), {
    importance: "medium",
    implemented: true,
    about: "Minimum session timeout that a classic member may request.",
  }),
  setting("offset.metadata.max.bytes", int32({ default: 4096 }), {
    importance: "high",
    implemented: true,
    about: "Maximum bytes of metadata that a client may store with a committed offset.",
  }),
  setting("offsets.commit.timeout.ms", int32({ default: 5000, min: 1 }), {
    importance: "high",
    implemented: true,
    about: "How long a commit waits for its replicas.",
  }),
  setting("offsets.load.buffer.size", int32({ default: 5_242_880, min: 1 }), {
    importance: "high",
    implemented: true,
    about: "Size in bytes of the buffer for loading groups and offsets.",
  }),
  setting("offsets.retention.check.interval.ms", int64({ default: 600_000, min: 1 }), {
    importance: "high",
    implemented: true,
    about: "How often committed offsets are checked for expiry.",
  }),
  setting("offsets.retention.minutes", int32({ default: 10_080, min: 1 }), {
    importance: "high",
    implemented: true,
    about:
      "How long committed offsets are kept after their group's last member left. If it is not set, they stay 100 days longer than the records of their topics, in up to 2 MiB for each partition of `__consumer_offsets`.",
  }),
  setting("offsets.topic.compression.codec", int32({ default: 0 }), {
    importance: "high",
    implemented: true,
    about: "Compression of the offsets topic, as the codec's number.",
  }),
  setting("offsets.topic.num.partitions", int32({ default: 50, min: 1 }), {
    importance: "high",
    implemented: true,
    about:
      "Number of partitions of the offsets topic when it is created; must not be changed later.",
  }),
  setting("offsets.topic.replication.factor", int16({ default: 3, min: 1 }), {
    importance: "high",
    implemented: true,
    about: "Replication factor of the offsets topic when it is created.",
  }),
  setting("offsets.topic.segment.bytes", int32({ default: 104_857_600, min: 1 }), {
    importance: "high",
    implemented: true,
    about: "Segment size of the offsets topic.",
  }),
);
