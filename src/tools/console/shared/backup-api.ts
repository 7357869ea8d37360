import type { DescribedPoint } from "../../../common/protocol/backup-request.ts";
import type { DeletedTopic, RunningRestore } from "../../../common/protocol/topic-restore.ts";
import type { Undo } from "../../changes/declared/declaration.ts";

/** `GET /api/backup`. A broker reads the bucket for each request. */
export interface BackupInfo {
  readonly atMs: number;
  readonly bucket: string;
  readonly retentionMs: number;
  /** Newest first. */
  readonly points: readonly DescribedPoint[];
  readonly deletedTopics: readonly DeletedTopic[];
}

/** `GET /api/backup/activity`. The brokers answer from their memory. */
export interface BackupActivity {
  /** The age of the oldest of the brokers' last verifications; missing until each has made one. */
  readonly verifiedAgoMs?: number;
  readonly damagedObjects: number;
  readonly damagedPoints: readonly string[];
  readonly restores: readonly RunningRestore[];
}

/** Part of the answer to a change. */
export interface UndoAdvice {
  readonly undo?: Undo;
  /** These need a backup. */
  readonly undoCommands?: readonly string[];
  /** Says why no recovery point can undo the change. */
  readonly undoObstacle?: string;
}
