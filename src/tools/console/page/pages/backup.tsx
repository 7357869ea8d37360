import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { DeletedTopic } from "../../../../common/protocol/topic-restore.ts";
import type { BackupActivity, BackupInfo } from "../../shared/backup-api.ts";
import { DeletedTopics } from "../parts/backup/deleted-topics.tsx";
import { RecoveryPoints } from "../parts/backup/recovery-points.tsx";
import { RestoreDialog } from "../parts/backup/restore-dialog.tsx";
import { Unknown } from "../parts/common/figure.tsx";
import { Card, Facts, LoadState, Page } from "../parts/common/page.tsx";
import { Progress } from "../parts/common/progress.tsx";
import { useFresh, useReloadOnChange } from "../state/api.ts";
import * as format from "../state/format.ts";
import { topics } from "../state/live.ts";

/** Listing the points costs requests to the bucket. */
const POINTS_REFRESH_MS = 60_000;
const ACTIVITY_REFRESH_MS = 2000;

/** The recovery points in the bucket, and the deleted topics that they can bring back. */
export function Backup(): JSX.Element {
  const backup = useFresh<BackupInfo>("api/backup", POINTS_REFRESH_MS);
  const activity = useFresh<BackupActivity>("api/backup/activity", ACTIVITY_REFRESH_MS);
  const [chosen, choose] = useState<DeletedTopic | undefined>(undefined);
  useReloadOnChange(backup.reload, topics.value.size);
  const problem = backup.problem ?? activity.problem;
  const info = backup.value;
  return (
    <Page title="Backup" about={info && `The recovery points in ${info.bucket}`}>
      <LoadState what="the recovery points" value={info} problem={problem} />
      {info === undefined ? null : <Summary info={info} activity={activity.value} />}
      {activity.value?.restores.map(({ topic, restoredBytes, sizeBytes, failure, remedy }) => (
        <Card key={topic} title={`Restoring ${topic}`}>
          <Progress copied={restoredBytes} total={sizeBytes} />
          {failure === "" ? null : (
            <p role="status">
              The restore is delayed: {failure}. {remedy}
            </p>
          )}
        </Card>
      ))}
      {info === undefined ? null : (
        <>
          <RecoveryPoints info={info} damaged={activity.value?.damagedPoints ?? []} />
          <DeletedTopics topics={info.deletedTopics} onRestore={choose} />
        </>
      )}
      {chosen === undefined ? null : (
        <RestoreDialog
          topic={chosen}
          onClose={() => choose(undefined)}
          onStarted={activity.reload}
        />
      )}
    </Page>
  );
}

function Summary({
  info,
  activity,
}: {
  info: BackupInfo;
  activity: BackupActivity | undefined;
}): JSX.Element {
  const complete = info.points.find(({ isComplete }) => isComplete);
  const { verifiedAgoMs, damagedObjects = 0 } = activity ?? {};
  const damage = format.plural(damagedObjects, "missing or damaged object");
  return (
    <>
      <Facts
        facts={[
          {
            name: "Last complete point",
            value: complete === undefined ? "none" : format.dateAndTime(complete.timeMs),
          },
          {
            name: "History",
            value: info.retentionMs === 0 ? "off" : format.retention(info.retentionMs),
            note: format.plural(info.points.length, "point"),
          },
          verifiedAgoMs === undefined
            ? {
                name: "Last verification",
                value: activity === undefined ? <Unknown /> : "none yet",
              }
            : {
                name: "Last verification",
                value: `${format.roughly(verifiedAgoMs)} ago`,
                note: damagedObjects === 0 ? "no damage found" : damage,
              },
        ]}
      />
      {damagedObjects === 0 ? null : (
        <div class="notice warning" role="status">
          <p>
            The backup has {damage}. For details, run{" "}
            <code>moldau backup verify {info.bucket}</code>.
          </p>
        </div>
      )}
    </>
  );
}
