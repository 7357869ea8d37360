import type { MetadataImage } from "../../../../server/metadata/image.ts";
import { restoreOrderOf } from "../../../../server/metadata/restore-order.ts";
import { notedTopicIds, suspendedOf } from "../../../../server/metadata/topic-notes.ts";
import { counter, gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import { tieringFamilies } from "./tiering-metrics.ts";
import type { WatchedNode } from "./watched-node.ts";

export const backupFamilies = {
  active: gauge("moldau_backup_active", "1 if the cluster has a topic or an ACL to back up."),
  interval: gauge(
    "moldau_backup_interval_seconds",
    "Age that the newest complete recovery point should stay below.",
  ),
  completeAge: gauge(
    "moldau_backup_complete_point_age_seconds",
    "Age of the newest complete recovery point.",
  ),
  age: gauge(
    "moldau_backup_point_age_seconds",
    "Age of the newest recovery point, even if it is incomplete.",
  ),
  stale: gauge(
    "moldau_backup_stale_partitions",
    "Partitions that the newest recovery point could not bring up to date.",
  ),
  refilled: gauge(
    "moldau_backup_refilled_partitions",
    "Partitions that this broker has filled from the bucket in the last seven days, because it was elected with an empty disk.",
  ),
  lossPoints: gauge(
    "moldau_backup_loss_points",
    "Kept recovery points after which the cluster lost disks or committed records.",
  ),
  verificationAge: gauge(
    "moldau_backup_verification_age_seconds",
    "Time since this broker last verified the backup.",
  ),
  damaged: gauge(
    "moldau_backup_damaged_objects",
    "Missing or damaged objects that recovery points need. A tiered segment counts once.",
  ),
  repaired: counter(
    "moldau_backup_repaired_objects_total",
    "Lost segments and packs that this broker has uploaded again.",
  ),
  copiedBytes: counter(
    "moldau_backup_copied_bytes_total",
    "Bytes that this broker has copied for recovery points, without tiered segments.",
  ),
  errors: counter("moldau_backup_errors_total", "Failed tasks of the backup on this broker."),
  suspended: gauge(
    "moldau_cleanup_suspended_topics",
    "Restored topics of the cluster whose retention and compaction are off until moldau topic resume-cleanup.",
  ),
} as const;

function countSuspended(image: MetadataImage): number {
  return notedTopicIds(image).filter((id) => {
    const topic = image.topicById(id);
    if (topic === undefined || restoreOrderOf(image, topic.name) !== undefined) return false;
    return suspendedOf(image, topic).length > 0;
  }).length;
}

export function addBackup(out: Exposition, { broker }: WatchedNode): void {
  const figures = broker.backup?.figures();
  const suspended = countSuspended(broker.metadata.image);
  // Restored topics stay suspended if the broker is later started without its bucket.
  if (figures !== undefined || suspended > 0) out.add(backupFamilies.suspended, suspended);
  if (figures === undefined) return;
  // The time of a point may come from another broker, whose clock is ahead.
  const ageOf = (timeMs: number | undefined): number | undefined =>
    timeMs === undefined ? undefined : Math.max(0, broker.clock.nowMs() - timeMs) / 1000;
  out.add(tieringFamilies.failing, figures.failure !== undefined, ["backup"]);
  out.add(backupFamilies.active, figures.isActive);
  out.add(backupFamilies.interval, figures.intervalMs / 1000);
  out.add(backupFamilies.completeAge, ageOf(figures.completePointTimeMs));
  out.add(backupFamilies.age, ageOf(figures.pointTimeMs));
  out.add(backupFamilies.stale, figures.stalePartitions);
  out.add(
    backupFamilies.refilled,
    figures.restore.refills.filter(({ offset }) => offset >= 0).length,
  );
  const knowsPoints = figures.pointTimeMs !== undefined;
  out.add(
    backupFamilies.lossPoints,
    knowsPoints ? figures.restore.pointsBeforeLoss.length : undefined,
  );
  const { verification } = figures;
  out.add(backupFamilies.verificationAge, verification && verification.ageMs / 1000);
  out.add(backupFamilies.damaged, verification?.damagedObjects);
  out.add(backupFamilies.repaired, verification?.repairedObjects ?? 0);
  out.add(backupFamilies.copiedBytes, figures.copiedBytes);
  out.add(backupFamilies.errors, figures.errors);
}
