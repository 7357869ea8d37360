/** The objects of a backup. docs/internals/formats.md says how they fit together. */
import { historyEvent } from "../../../common/protocol/backup-request.ts";
import {
  array,
  bool,
  bytes,
  int32,
  int64,
  message,
  nested,
  string,
  struct,
  uint32,
  uuid,
  type MessageTraits,
  type ValueOf,
} from "../../../common/protocol/schema.ts";

function traits(type: number): MessageTraits {
  return { kind: "data", apiKey: type, versions: "0", flexibleVersions: "0+" };
}

/** Says which cluster may change the bucket. */
export const claimSchema = message("BucketClaim", traits(0), {
  /**
   * The generation is 1 for the first cluster, and grows by one with each restore. The highest generation
   * wins.
   */
  generation: int32("0+"),
  /** The topic id of `__remote_log_metadata`. Unlike the cluster id, an empty cluster cannot get it from its settings. */
  ownerId: uuid("0+"),
  clusterId: string("0+"),
  timeMs: int64("0+"),
  /** The key of the point from which the cluster was restored. */
  restoredFrom: string("0+", { nullableVersions: "0+", default: null }),
  /** The `CLUSTER_ID` during the restore. A node with an empty disk treats it as an alias of `clusterId`. */
  configuredClusterId: string("0+", { tag: 8, taggedVersions: "0+" }),
  /** The name of the cut, if the cluster was restored to a time after the point `restoredFrom`. */
  restoredCut: string("0+", { tag: 20, taggedVersions: "0+" }),
});
export type Claim = ValueOf<typeof claimSchema>;

/** Shows that a broker is running. */
export const heartbeatSchema = message("BucketHeartbeat", traits(1), {
  brokerId: int32("0+"),
  timeMs: int64("0+"),
  /** The pause between two heartbeats. Before a change the broker checks its claim again, if the last check is older than this. */
  intervalMs: int32("0+"),
  isStopped: bool("0+"),
  /**
   * Counts the heartbeats of a broker. The broker saves the number to disk first, so a lower number on disk
   * reveals a copied disk.
   */
  sequence: int64("0+", { tag: 8, taggedVersions: "0+" }),
  /** The value of `moldau.bucket.claim` under which the broker writes. */
  binding: string("0+", { tag: 9, taggedVersions: "0+" }),
  incarnationId: uuid("0+", { tag: 10, taggedVersions: "0+" }),
  /** The incarnation ids of all brokers in the metadata of the writer. */
  members: array("0+", "uuid", { tag: 11, taggedVersions: "0+" }),
  /** Where the broker runs: its host name, data path, file identity, advertised hosts and controller hosts. */
  place: array("0+", "string", { tag: 40, taggedVersions: "0+" }),
});
export type Heartbeat = ValueOf<typeof heartbeatSchema>;

const earlierPoint = struct("EarlierPoint", {
  key: string("0+"),
  isComplete: bool("0+"),
  /** When the cluster was found to have lost records that this point has, or −1. */
  lossFoundMs: int64("0+"),
  /** The `historyMs` of the next point, or of its last event. The retention counts from there. */
  replacedAtMs: int64("0+", { tag: 1, taggedVersions: "0+" }),
  /** The retention that was in force when the point was made. */
  retentionMs: int64("0+", { tag: 2, taggedVersions: "0+" }),
  /** The events between this point and the next. A point with events is not thinned out. */
  events: array("0+", historyEvent, { tag: 3, taggedVersions: "0+" }),
  /** Whether the next point drops this one, so that it is too late for a new hold. */
  isExpiring: bool("0+", { tag: 4, taggedVersions: "0+" }),
  requestedFor: string("0+", { tag: 20, taggedVersions: "0+" }),
  /** How long the point stays because compaction has removed some of its records, or 0. */
  compactedRetentionMs: int64("0+", { tag: 21, taggedVersions: "0+" }),
});
export type EarlierPoint = ValueOf<typeof earlierPoint>;

const stalePartition = struct("StalePartition", {
  topicId: uuid("0+"),
  partition: int32("0+"),
  /** The time of the point from which its state is taken; −1 if no point has it. */
  timeMs: int64("0+"),
  reason: string("0+"),
});
export type StalePartition = ValueOf<typeof stalePartition>;

const notedHold = struct("NotedHold", {
  pointKey: string("0+"),
  name: string("0+"),
  untilMs: int64("0+"),
});

/** A recovery point. It is written after all objects that it needs. */
export const pointSchema = message("RecoveryPoint", traits(2), {
  generation: int32("0+"),
  sequence: int64("0+"),
  clusterId: string("0+"),
  /** The point has all records that were committed before this time, except in its stale partitions. */
  timeMs: int64("0+"),
  metadataKey: string("0+"),
  contentsKey: string("0+"),
  /** Whether each transaction is committed in all its partitions or in none. */
  areTransactionsWhole: bool("0+"),
  /** Partitions that could not be copied. The offsets of groups may be beyond their ends. */
  stale: array("0+", stalePartition),
  /** The other points that stay in the bucket, newest first. */
  earlier: array("0+", earlierPoint),
  /** The last offset of the metadata log that the point has; 0 if it is unknown. */
  metadataOffset: int64("0+", { tag: 0, taggedVersions: "0+" }),
  /** The total time during which points have been made. Outages and clock jumps do not count. */
  historyMs: int64("0+", { tag: 1, taggedVersions: "0+" }),
  /** `rsm.config.backup.retention.ms`; −1 if the writer was a version without a history. */
  retentionMs: int64("0+", { tag: 2, taggedVersions: "0+", default: -1 }),
  /** Topics that were erased from this point afterwards. Readers leave them out. */
  forgottenTopicIds: array("0+", "uuid", { tag: 3, taggedVersions: "0+" }),
  /** A counter that grows with each erasure, so that brokers read the earlier points again. */
  erasures: int32("0+", { tag: 4, taggedVersions: "0+" }),
  /** The retention and cleanup policy of topics without their own, on the broker that wrote the point. */
  logDefaults: array("0+", struct("LogDefault", { name: string("0+"), value: string("0+") }), {
    tag: 8,
    taggedVersions: "0+",
  }),
  /** The `protection.json` of the broker that wrote the point; empty if it has none. */
  protection: string("0+", { tag: 16, taggedVersions: "0+" }),
  /** The command that asked for the point; empty for a scheduled point. */
  requestedFor: string("0+", { tag: 20, taggedVersions: "0+" }),
  /** The time of the first point of this history; 0 if an earlier version has written one of its points. */
  historyStartMs: int64("0+", { tag: 40, taggedVersions: "0+" }),
  /** The holds that were in force, so that the loss of their objects is noticed. */
  holds: array("0+", notedHold, { tag: 41, taggedVersions: "0+" }),
});
export type RecoveryPoint = ValueOf<typeof pointSchema>;

export function isComplete(point: Pick<RecoveryPoint, "areTransactionsWhole" | "stale">): boolean {
  return point.areTransactionsWhole && point.stale.length === 0;
}

export const metadataSchema = message("BackupMetadata", traits(3), {
  /** The values of the records of a metadata snapshot. */
  records: array("0+", "bytes"),
});

export const partitionId = struct("PartitionId", { topicId: uuid("0+"), partition: int32("0+") });
export type PartitionId = ValueOf<typeof partitionId>;

export const partEntry = struct("PartEntry", {
  key: string("0+"),
  /** The partitions of the part that count for this point. */
  partitions: array("0+", partitionId),
  /** The keys of the packs that the part names. */
  packs: array("0+", "string"),
});
export type PartEntry = ValueOf<typeof partEntry>;

/** The list of a point's parts. A partition that is in the metadata but in no part is empty. */
export const contentsSchema = message("BackupContents", traits(4), {
  parts: array("0+", partEntry),
});

const leaderEpoch = struct("LeaderEpoch", { epoch: int32("0+"), startOffset: int64("0+") });

/** A `RemoteSegment` without its partition. */
const tieredSegment = struct("TieredSegment", {
  id: uuid("0+"),
  startOffset: int64("0+"),
  endOffset: int64("0+"),
  maxTimestampMs: int64("0+", { saturates: true }),
  sizeBytes: int64("0+"),
  leaderEpochs: array("0+", leaderEpoch),
  isTransactionIndexEmpty: bool("0+"),
  brokerId: int32("0+"),
  eventTimestampMs: int64("0+"),
});

/** The whole batches of a log that end in [startOffset, nextOffset), as a range of bytes in a pack. */
const recordCopy = struct("RecordCopy", {
  startOffset: int64("0+"),
  nextOffset: int64("0+"),
  /** The leader epoch of the last offset. */
  lastEpoch: int32("0+"),
  pack: string("0+"),
  position: int32("0+"),
  sizeBytes: int32("0+"),
  /** CRC-32C of the range. */
  checksum: uint32("0+"),
});
export type RecordCopy = ValueOf<typeof recordCopy>;

/** The settings by which a leader removes records. Each is −1 if it does not apply or is unknown. */
const logCleanup = struct("LogCleanup", {
  retentionMs: int64("0+", { default: -1 }),
  retentionBytes: int64("0+", { default: -1 }),
  compactionLagMs: int64("0+", { default: -1 }),
  /** `retentionMs` may delete the records below this offset before the next point. */
  expiryOffset: int64("0+", { default: -1 }),
});

const partitionBackup = struct("PartitionBackup", {
  topicId: uuid("0+"),
  partition: int32("0+"),
  logStartOffset: int64("0+"),
  /**
   * Records below this offset are in `tiered`, and the others in `copies`. Without tiered segments it is the
   * log start.
   */
  copyStartOffset: int64("0+"),
  /** The high watermark. */
  endOffset: int64("0+"),
  /** The leader epochs from the log start to the end. */
  leaderEpochs: array("0+", leaderEpoch),
  /** The tiered segments in ascending order. They may overlap. */
  tiered: array("0+", tieredSegment),
  /** A producer snapshot at `copyStartOffset` with only the open transactions; no bytes if there are none. */
  openTransactions: bytes("0+"),
  /**
   * The copies in ascending order, without overlap. Without tiered segments the first may begin below the log
   * start.
   */
  copies: array("0+", recordCopy),
  cleanup: nested("0+", logCleanup, { tag: 1, taggedVersions: "0+" }),
});
export type PartitionBackup = ValueOf<typeof partitionBackup>;

/** Some of the partitions of one leader. */
export const partSchema = message("BackupPart", traits(5), {
  partitions: array("0+", partitionBackup),
  packs: array("0+", struct("Pack", { key: string("0+"), sizeBytes: int32("0+") })),
});

/** Keeps the recovery point that its key names. */
export const holdSchema = message("BackupHold", traits(6), {
  /** The `historyMs` at which the hold ends, or −1 if it lasts until its release. */
  untilMs: int64("0+"),
});

export const partitionTimes = struct("PartitionTimes", {
  ...partitionId.fields,
  logStartOffset: int64("0+"),
  endOffset: int64("0+"),
  /** When the high watermark rose since the previous point; see `timeline/runs.ts`. */
  runs: bytes("0+"),
  /** False if the leader has written no commit marker. */
  hasTransactions: bool("0+"),
  /** The leader epoch of the last offset, or −1. */
  lastEpoch: int32("0+", { tag: 0, taggedVersions: "0+", default: -1 }),
});
export type PartitionTimes = ValueOf<typeof partitionTimes>;

/** Metadata records that took effect together, at some moment between the two times. */
const settingChange = struct("SettingChange", {
  earliestMs: int64("0+"),
  latestMs: int64("0+"),
  records: array("0+", "bytes"),
});

/** The offsets of a complete point, and the times at which the partitions reached them. */
export const timesSchema = message("BackupTimes", traits(20), {
  partitions: array("0+", partitionTimes),
  /** How far the clock of a leader may have been from that of the coordinator. */
  clockErrorMs: int64("0+"),
  /** A hash of the settings, ACLs, users and quotas. */
  settingsDigest: string("0+"),
  /** The previous object of the timeline, or an empty string if the writer does not know it. */
  previousKey: string("0+"),
  /** The time of the last point that had the state of the previous object. */
  unchangedUntilMs: int64("0+"),
  /** The last object that has `settings`, which may be this one. */
  settingsKey: string("0+", { tag: 0, taggedVersions: "0+" }),
  /** Metadata records with the topic names, settings, ACLs, users and quotas before `settingChanges`. */
  settings: array("0+", "bytes", { tag: 1, taggedVersions: "0+" }),
  /** The time from which all changes are listed. */
  settingsFromMs: int64("0+", { tag: 2, taggedVersions: "0+" }),
  settingChanges: array("0+", settingChange, { tag: 3, taggedVersions: "0+" }),
});
export type Times = ValueOf<typeof timesSchema>;

/** The file `backup-history` of a broker. */
export const knownPointSchema = message("KnownPoint", traits(16), {
  /** The key of the claim under which the broker has seen the point. */
  claim: string("0+"),
  key: string("0+"),
  /** The whole object of the point. */
  point: bytes("0+"),
  /** Describes an object that was damaged at the last verification; empty if none was. */
  damage: string("0+", { tag: 0, taggedVersions: "0+" }),
});

/** For the page on formats. @internal */
export const backupSchemas = [
  claimSchema,
  heartbeatSchema,
  pointSchema,
  metadataSchema,
  contentsSchema,
  partSchema,
  holdSchema,
  timesSchema,
  knownPointSchema,
];
