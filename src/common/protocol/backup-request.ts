/**
 * Requests about the backup. They travel in a tagged field of DescribeLogDirs, so other clients see
 * no further API, and Apache Kafka answers without the field.
 */
import {
  array,
  bool,
  bytes,
  int32,
  int64,
  int8,
  nested,
  string,
  struct,
  uuid,
  type ValueOf,
} from "./schema.ts";
import { deletedTopic, restoreChoice, topicRestorePlan } from "./topic-restore.ts";
import { groupChoice, savedGroup } from "./group-restore.ts";
import { savedTopic, topicRead } from "./saved-topic.ts";

/** `private-operations.ts` has the meaning and the permissions of each action. */
export const BackupAction = {
  NONE: 0,
  DESCRIBE: 1,
  MAKE_POINT: 2,
  HOLD: 3,
  RELEASE: 4,
  FORGET: 5,
  LIST_DELETED_TOPICS: 6,
  PREPARE_RESTORE: 7,
  RESTORE_GROUP: 10,
  FORGET_DAMAGED: 40,
  READ_TOPIC: 50,
} as const;

export const BackupStatus = {
  /** The field is absent, because the broker makes no backups. */
  UNSUPPORTED: 0,
  DONE: 1,
  /** The client sends the same request to the same broker again. */
  RUNNING: 2,
  FAILED: 3,
} as const;

export const backupRequest = struct("BackupRequest", {
  action: int8("0+"),
  /** Chosen by the client. A repeated request waits for the operation that is under way. */
  operationId: uuid("0+"),
  /** Checks the request and changes nothing. */
  isDryRun: bool("0+"),
  /** The names of the points to hold, release or forget. */
  points: array("0+", "string"),
  holdName: string("0+"),
  /** 0 for a hold that lasts until its release. */
  holdMs: int64("0+"),
  /** Forgets all points before this time. */
  beforeMs: int64("0+"),
  /** The topics to erase from all earlier points, or those whose objects `MAKE_POINT` checks. */
  topics: array("0+", "string"),
  restore: nested("0+", restoreChoice),
  group: nested("0+", groupChoice, { tag: 10, taggedVersions: "0+" }),
  /** Why a point is made: the command and its subject, such as `topic delete orders`. */
  reason: string("0+", { tag: 20, taggedVersions: "0+" }),
  read: nested("0+", topicRead, { tag: 50, taggedVersions: "0+" }),
});
export type BackupRequest = ValueOf<typeof backupRequest>;

/** Something that happened right after a recovery point, and that a user may want to undo. */
export const historyEvent = struct("HistoryEvent", {
  /** Such as `topic-deleted`. docs/reference/backup-rules.md lists them. */
  reason: string("0+"),
  /** The first ten of the topics. */
  topics: array("0+", "string"),
  topicCount: int32("0+"),
});
export type HistoryEvent = ValueOf<typeof historyEvent>;

const describedPoint = struct("DescribedPoint", {
  name: string("0+"),
  timeMs: int64("0+"),
  isComplete: bool("0+"),
  /** Whether this point leaves the bucket with the next one. */
  isExpiring: bool("0+"),
  /** What is left of its retention. A point without events or holds may be thinned out earlier. */
  remainingMs: int64("0+"),
  events: array("0+", historyEvent),
  holds: array("0+", "string"),
  /** Why the point is kept, such as `hourly`. */
  reasons: array("0+", "string", { tag: 20, taggedVersions: "0+" }),
});
export type DescribedPoint = ValueOf<typeof describedPoint>;

export const backupResponse = struct("BackupResponse", {
  status: int8("0+"),
  /** After a failure: the code, message and remedy of the broker's error. */
  code: string("0+"),
  message: string("0+"),
  remedy: string("0+"),
  /** The URL of the bucket, without credentials. */
  bucket: string("0+"),
  intervalMs: int64("0+"),
  retentionMs: int64("0+"),
  /** Newest first: all points for `DESCRIBE`, and otherwise those that the action concerns. */
  points: array("0+", describedPoint),
  warnings: array("0+", "string"),
  deletedTopics: array("0+", deletedTopic),
  plan: nested("0+", topicRestorePlan),
  group: nested("0+", savedGroup, { tag: 10, taggedVersions: "0+" }),
  /** The checked topics that the point cannot restore in full, or the only topics that `FORGET_DAMAGED` erases. */
  damagedTopics: array("0+", "string", { tag: 30, taggedVersions: "0+" }),
  savedTopic: nested("0+", savedTopic, { tag: 50, taggedVersions: "0+" }),
  batches: bytes("0+", { tag: 51, taggedVersions: "0+" }),
});
export type BackupResponse = ValueOf<typeof backupResponse>;
