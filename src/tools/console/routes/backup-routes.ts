import type { Hono } from "hono";
import { requestBackup } from "../../admin/backup.ts";
import { bucketReports, listDeletedTopics, runningRestores } from "../../admin/topic-restore.ts";
import { largest } from "../../../common/core/lists.ts";
import type { BucketReport } from "../../../common/protocol/bucket-report.ts";
import { respond, serve } from "../http/respond.ts";
import type { BackupActivity, BackupInfo } from "../shared/backup-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { checkCopyStaysHidden } from "../messages/check-copy.ts";
import { messagesOf } from "../../changes/restore/consequences.ts";
import { planTopicRestore, type StartedRestore } from "../../changes/restore/topic-restore.ts";
import { restoreTopic, type RestoreAnswer } from "../../changes/declared/topics.ts";
import { BackupAction } from "../../../common/protocol/backup-request.ts";

/** Nothing is kept, so the brokers check the user's permissions for each request. */
export function backupRoutes(app: Hono, { kafka, masks }: ConsoleState): void {
  const { cluster } = kafka;
  app.get("/api/backup", async (context) => {
    const { bucket, retentionMs, points } = await requestBackup(cluster, {
      action: BackupAction.DESCRIBE,
    });
    const deletedTopics = await listDeletedTopics(cluster);
    const atMs = cluster.platform.clock.nowMs();
    return context.json({ atMs, bucket, retentionMs, points, deletedTopics } satisfies BackupInfo);
  });

  app.get("/api/backup/activity", async (context) => {
    const reports = (await bucketReports(cluster)).flatMap(({ bucket }) => bucket ?? []);
    return context.json(activityOf(reports));
  });

  serve(app, restoreTopic, async (input, context) => {
    const { name: topic, as: target = topic, point = "", groups = false, replace = false } = input;
    checkCopyStaysHidden(masks, { source: topic, target });
    const choice = { topic, target, point, timeMs: -1, withGroups: groups, replace };
    const plan = await planTopicRestore(cluster, choice);
    const {
      settings: _settings,
      suspended: _suspended,
      source: _source,
      latest: _latest,
      ...summary
    } = plan.restore;
    return respond(context, kafka, plan, {
      body: ([started]: readonly Partial<StartedRestore>[]): RestoreAnswer => ({
        ...summary,
        retentionCommand: plan.cleanupCommand,
        finalCounts: messagesOf(started?.recounted ?? []),
        undoCommands: started?.undoCommands,
      }),
    });
  });
}

function activityOf(reports: readonly BucketReport[]): BackupActivity {
  const verifications = reports
    .filter(({ restore }) => restore.isSupported)
    .map(({ verification }) => verification);
  const ages = verifications.map(({ ageMs }) => ageMs);
  return {
    ...(ages.length > 0 && ages.every((ageMs) => ageMs >= 0) && { verifiedAgoMs: largest(ages) }),
    damagedObjects: largest(
      verifications.map(({ damagedObjects }) => damagedObjects),
      0,
    ),
    damagedPoints: [...new Set(verifications.flatMap(({ damagedPoints }) => damagedPoints))],
    restores: runningRestores(reports),
  };
}
