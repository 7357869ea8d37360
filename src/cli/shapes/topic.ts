import {
  boolean,
  integer,
  list,
  map,
  nullable,
  object,
  optional,
  shape,
  text,
  type ItemOf,
} from "./shape.ts";

export const topicShape = shape("Topic", "one topic of moldau topic list", {
  topic: text("name of the topic"),
  topicId: nullable(text("22 characters; null from old brokers")),
  partitions: integer("number of partitions"),
  replicas: integer("replicas per partition"),
  internal: boolean("whether it is an internal topic"),
  sizeBytes: nullable(integer("size of all replicas; null if unknown")),
  underReplicated: integer("partitions with replicas out of sync"),
  leaderless: integer("partitions without a leader"),
  damagedPartitions: nullable(
    list(integer(""), "partitions with a damaged replica; null if unknown"),
  ),
});

export type TopicRow = ItemOf<typeof topicShape>;

const partitionFields = {
  partition: integer("number of the partition"),
  leader: nullable(integer("broker id of the leader; null without one")),
  leaderEpoch: nullable(integer("epoch of the leader")),
  replicas: list(integer(""), "broker ids, preferred leader first"),
  isr: list(integer(""), "broker ids of in-sync replicas"),
  offlineReplicas: list(integer(""), "broker ids of offline replicas"),
  eligibleLeaderReplicas: nullable(list(integer(""), "eligible leader replicas (KIP-966)")),
  lastKnownElr: nullable(list(integer(""), "last known eligible leader replicas")),
  firstOffset: nullable(integer("offset of the first record")),
  endOffset: nullable(integer("offset of the next record")),
  sizeBytes: nullable(integer("size of the leader's log")),
  damagedReplicas: nullable(list(integer(""), "broker ids of damaged replicas; null if unknown")),
  localStartOffset: optional(nullable(integer("if tiered: first offset on the leader's disk"))),
  lastTieredOffset: optional(nullable(integer("if tiered: last offset in the bucket"))),
  localRecords: optional(nullable(integer("if tiered: offsets on the leader's disk"))),
  tieredRecords: optional(nullable(integer("if tiered: offsets in the bucket"))),
  pendingRecords: optional(nullable(integer("if tiered: offsets that are not uploaded yet"))),
};

export const topicDescriptionShape = shape("TopicDescription", "one topic in detail", {
  topic: text("name of the topic"),
  topicId: nullable(text("22 characters")),
  internal: boolean("whether it is an internal topic"),
  partitions: list(object(partitionFields, ""), "partitions in order"),
  configs: map(
    object(
      {
        value: nullable(text("null if it is secret")),
        source: text("where it is set: topic, broker, …"),
      },
      "",
    ),
    "changed settings; empty with configsError",
  ),
  configsError: nullable(text("why the settings are unknown")),
});

export const offsetShape = shape("TopicOffsets", "first and end offset of one partition", {
  topic: text("name of the topic"),
  partition: integer("number of the partition"),
  firstOffset: integer("offset of the first record"),
  endOffset: integer("offset of the next record"),
  offset: nullable(integer("offset at the position of --at; null without it")),
});

export type OffsetRow = ItemOf<typeof offsetShape>;

export type TopicDescriptionItem = ItemOf<typeof topicDescriptionShape>;
export type PartitionRow = TopicDescriptionItem["partitions"][number];
