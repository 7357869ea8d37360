/** The parts of `BackupRequest`, `BackupResponse` and `BucketReport` about restores of topics. */
import { restoreDifference } from "./restore-difference.ts";
import { array, bool, int32, int64, nested, string, struct, uuid, type ValueOf } from "./schema.ts";
import { savedTopic } from "./saved-topic.ts";

export const restoreChoice = struct("RestoreChoice", {
  topic: string("0+"),
  /** The name that the restored topic gets. */
  target: string("0+"),
  /** The name of a recovery point, or an empty string for the last one that has the topic. */
  point: string("0+"),
  /** No later point is chosen; −1 for no limit. */
  timeMs: int64("0+", { default: -1 }),
  withGroups: bool("0+"),
  replace: bool("0+", { tag: 0, taggedVersions: "0+" }),
  skipDamaged: bool("0+", { tag: 1, taggedVersions: "0+" }),
});
export type RestoreChoice = Omit<ValueOf<typeof restoreChoice>, "replace" | "skipDamaged"> & {
  readonly skipDamaged?: boolean;
  readonly replace?: boolean;
};

const setting = struct("RestoreSetting", {
  name: string("0+"),
  value: string("0+", { nullableVersions: "0+" }),
});

const savedSchema = struct("SavedSchema", { subject: string("0+"), id: int32("0+") });

/** The restore begins when the client creates the topic that this plan describes. */
export const topicRestorePlan = struct("TopicRestorePlan", {
  point: string("0+"),
  timeMs: int64("0+"),
  partitions: int32("0+"),
  replicas: int32("0+"),
  settings: array("0+", setting),
  /** The saved values of the settings that suspend cleanup; null if the topic had none. */
  suspended: array("0+", setting),
  offsets: int64("0+"),
  sizeBytes: int64("0+"),
  groups: array("0+", "string"),
  warnings: array("0+", "string"),
  /** The same restore has begun already, so the client only waits for it. */
  isUnderWay: bool("0+"),
  differences: array("0+", restoreDifference, { tag: 0, taggedVersions: "0+" }),
  /** The topic that the restore replaces, or the zero id. */
  replacedId: uuid("0+", { tag: 1, taggedVersions: "0+" }),
  /** If the topic with the target's name has replaced another one: the point that has that other topic. */
  undoPoint: string("0+", { tag: 2, taggedVersions: "0+" }),
  /** The schemas of the point that the records may use. */
  schemas: array("0+", savedSchema, { tag: 3, taggedVersions: "0+" }),
  /** The offsets that are left out, as the restore order lists them; empty if there are none. */
  gaps: string("0+", { tag: 4, taggedVersions: "0+" }),
  /** The topic as it returns. */
  source: nested("0+", savedTopic, { tag: 5, taggedVersions: "0+" }),
  /** The same topic in the last point that has it, if that point is a later one. */
  latest: nested("0+", savedTopic, { tag: 6, taggedVersions: "0+" }),
});
export type TopicRestorePlan = ValueOf<typeof topicRestorePlan>;

/** A topic that the cluster no longer has, with the last recovery point that has it. */
export const deletedTopic = struct("DeletedTopic", {
  name: string("0+"),
  topicId: uuid("0+"),
  partitions: int32("0+"),
  point: string("0+"),
  timeMs: int64("0+"),
  /** The time for which the backup still keeps that point. */
  remainingMs: int64("0+"),
  isNameTaken: bool("0+"),
});
export type DeletedTopic = ValueOf<typeof deletedTopic>;

const runningRestore = struct("RunningRestore", {
  topic: string("0+"),
  sizeBytes: int64("0+"),
  /** The bytes in the partitions that the broker leads. */
  restoredBytes: int64("0+"),
  /** Why the broker makes no progress; an empty string if it does. */
  failure: string("0+"),
  remedy: string("0+"),
});
export type RunningRestore = ValueOf<typeof runningRestore>;

const refill = struct("Refill", {
  topic: string("0+"),
  partition: int32("0+"),
  /** The offset at which the log continued; −1 while the partition waits for its records. */
  offset: int64("0+"),
});

/** A topic that was restored or is about to be replaced. */
const notedTopic = struct("NotedTopic", {
  name: string("0+"),
  isSuspended: bool("0+"),
  /** The principals that can read the topic, although its source is denied to them. */
  deniedReaders: array("0+", "string"),
  /** −1 unless the topic is sealed. */
  sealToken: int64("0+"),
  partitions: int32("0+"),
  /** The sealed partitions that the broker leads, and whose records are all replicated and committed. */
  settledPartitions: array("0+", "int32"),
});
export type NotedTopic = ValueOf<typeof notedTopic>;

export const restoreReport = struct("RestoreReport", {
  /** False if the broker makes no backups or is too old, and so cannot fill a partition. */
  isSupported: bool("0+"),
  running: array("0+", runningRestore),
  /** The partitions that the broker began to lead with an empty disk. */
  refills: array("0+", refill),
  /** The names of the kept points after which the cluster has lost records or disks. */
  pointsBeforeLoss: array("0+", "string"),
  noted: array("0+", notedTopic, { tag: 0, taggedVersions: "0+" }),
  /** Whether the broker understands a restore order with gaps. */
  supportsGaps: bool("0+", { tag: 1, taggedVersions: "0+" }),
});
export type RestoreReport = ValueOf<typeof restoreReport>;
