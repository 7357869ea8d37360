import { largest, smallest } from "../../../common/core/lists.ts";
import { bytesText, countText, durationText } from "../../../common/core/quantity-text.ts";
import { nameOfPartition, topicPartitionName } from "../../../common/core/topic-partition.ts";
import {
  MISSING_BUCKET_REMEDY,
  type BucketReport,
  type VerificationReport,
} from "../../../common/protocol/bucket-report.ts";
import type { ClusterFacts, NodeFacts } from "./cluster-facts.ts";
import {
  brokersText,
  checkWith,
  named,
  plainCheck,
  failIf,
  warnIf,
  type HealthCheck,
  type HealthProblem,
} from "./health-check.ts";
import { restoreProblems } from "./restore-health.ts";

const METADATA_TOPIC = "__remote_log_metadata";
const METADATA_REPLICAS = 3;
/** The limits of the alerts MoldauUploadStalled and MoldauBackupTooOld. */
const COPY_WAIT_MS_MAX = 300_000;
const POINT_AGE_INTERVALS_MAX = 2;

const FAILURE_TITLES = {
  claim: "The bucket cannot be used",
  produce: "Records are refused",
  copy: "Uploads to the bucket fail",
  deletion: "Deletions in the bucket fail",
  metadata: "Reading the list of tiered segments fails",
  read: "Reads from the bucket fail",
  call: "Calls to the bucket fail",
  backup: "The backup fails",
} as const;

type Report = BucketReport & { readonly id: number };

/**
 * The checks `bucket` and `backup`, if a broker reports a bucket. They fail only for refused records or lost objects, because
 * other remedies may be a rolling restart with other keys, which waits for a healthy cluster.
 */
export function bucketHealth(facts: ClusterFacts): HealthCheck[] {
  const reports = facts.nodes.flatMap(({ id, bucket }) => (bucket ? [{ ...bucket, id }] : []));
  if (reports.length === 0 && !facts.nodes.some(hasClosedReplicas)) return [];
  const backups = reports.filter(({ backupIntervalMs }) => backupIntervalMs > 0);
  return [tieringHealth(reports, facts), ...(backups.length > 0 ? [backupHealth(backups)] : [])];
}

function tieringHealth(reports: readonly Report[], facts: ClusterFacts): HealthCheck {
  const lost = reports.flatMap((report) => report.lost);
  const missing = reports.flatMap((report) => report.missing);
  const unreadable = reports.flatMap(({ losses }) => losses.unreadable);
  const failures = (["produce", "claim", "copy", "deletion", "metadata", "read"] as const).flatMap(
    (task) => failing(reports, task),
  );
  const problems = [
    ...withoutBucket(facts),
    ...(failures.length > 0 ? failures : failing(reports, "call")),
    ...stalledUploads(reports),
    ...warnIf(lost.length > 0, {
      title: "The bucket has records that the replicas have lost",
      why: `After an unclean election or the loss of disks, consumers no longer get the records that were at ${offsetsText(lost)}.`,
      remedy:
        "Copy them back before retention deletes them; see docs/operate/restore.md#copy-lost-records-back.",
    }),
    ...missingRecords(missing),
    ...lostSegments(unreadable),
    ...restoreProblems(reports.filter(({ restore }) => !restore.isSupported)),
    ...unreplicatedMetadata(facts),
  ];
  const items = [...lost, ...missing, ...unreadable].map(nameOfPartition);
  if (problems.length > 0) return checkWith("bucket", problems, [...new Set(items)]);
  const unknown = facts.nodes
    .filter(({ isFenced, bucket }) => !isFenced && bucket?.loadingPartitions !== 0)
    .map(({ id }) => id);
  if (unknown.length > 0)
    return plainCheck("bucket", "unknown", `not known for ${brokersText(unknown)}`);
  const sum = (field: "tieredBytes" | "copyLagBytes"): string =>
    bytesText(reports.reduce((bytes, report) => bytes + report[field], 0));
  const uploads = reports.every(({ isReadOnly }) => isReadOnly)
    ? "read-only"
    : `${sum("copyLagBytes")} of closed segments to upload`;
  return plainCheck("bucket", "ok", `${sum("tieredBytes")} tiered, ${uploads}`);
}

/** Only Moldau reports damage, and it reports its bucket in the same answer. A broker of Apache Kafka reports neither. */
export function lacksBucket({ bucket, damage }: Pick<NodeFacts, "bucket" | "damage">): boolean {
  return damage !== undefined && bucket === undefined;
}

function hasClosedReplicas({ settings }: NodeFacts): boolean {
  return (settings?.replicasWithoutBucket ?? 0) > 0;
}

/** This is only a warning until a tiered topic is affected, because a cluster gets its bucket in a rolling restart. */
function withoutBucket({ nodes }: ClusterFacts): HealthProblem[] {
  const lacking = nodes.filter(lacksBucket);
  const count = lacking.reduce(
    (sum, { settings }) => sum + (settings?.replicasWithoutBucket ?? 0),
    0,
  );
  const effect =
    count > 0
      ? `${countText(count, "replica")} of tiered topics cannot be opened there, and the backup is incomplete`
      : "the backup leaves out the partitions that are led there, and tiered topics would refuse records there";
  return (count > 0 ? failIf : warnIf)(lacking.length > 0, {
    title: `The bucket is not set on ${brokersText(lacking.map(({ id }) => id))}`,
    why: `Every broker needs the cluster's bucket (rsm.config.tier or --tier). Without it ${effect}.`,
    remedy: MISSING_BUCKET_REMEDY,
  });
}

function backupHealth(reports: readonly Report[]): HealthCheck {
  const ages = reports.map((report) => report.completePointAgeMs).filter((age) => age >= 0);
  const ageMs = ages.length > 0 ? smallest(ages) : undefined;
  const intervalMs = largest(reports.map((report) => report.backupIntervalMs));
  const stale = largest(reports.map((report) => report.stalePartitions));
  const state =
    ageMs === undefined
      ? "no complete recovery point is known yet"
      : `the last complete recovery point is ${durationText(ageMs)} old`;
  const problems = [
    ...damagedBackup(reports),
    ...failing(reports, "backup"),
    ...restoreProblems(reports),
    ...warnIf(ageMs === undefined ? stale > 0 : ageMs > POINT_AGE_INTERVALS_MAX * intervalMs, {
      title: "The backup is out of date",
      why: `Records should be in the backup within ${durationText(intervalMs)}, but ${state}.`,
      remedy:
        stale > 0 && failing(reports, "claim").length === 0
          ? `The newest point is behind in ${countText(stale, "partition")}. Give each partition a leader that runs Moldau with the bucket.`
          : "Look for the cause in the logs of the brokers.",
    }),
  ];
  if (problems.length > 0) return checkWith("backup", problems, []);
  return plainCheck(
    "backup",
    ageMs === undefined ? "unknown" : "ok",
    ageMs === undefined ? state : `${state}, ${verificationText(reports)}`,
  );
}

/** Each broker verifies its own replicas, so the oldest verification counts. */
function verificationText(reports: readonly Report[]): string {
  const ages = reports.map(({ verification }) => verification.ageMs);
  return smallest(ages) < 0 ? "not verified yet" : `verified ${durationText(largest(ages))} ago`;
}

function damagedBackup(reports: readonly Report[]): HealthProblem[] {
  const results = reports.map(({ verification }) => verification);
  const erasures = largest(results.map((result) => result.erasures));
  const isOutdated = ({ erasuresAtDamage }: VerificationReport): boolean =>
    erasuresAtDamage >= 0 && erasuresAtDamage < erasures;
  const damageOf = (result: VerificationReport): number =>
    isOutdated(result) ? 0 : result.damagedObjects;
  const [worst] = results.sort((a, b) => damageOf(b) - damageOf(a));
  if (worst === undefined) return [];
  const retained = reports.flatMap(({ id, verification }) =>
    verification.retainedPartitions.map((name) => `${name} on broker ${id}`),
  );
  const lostTimes = largest(reports.map(({ verification }) => verification.lostTimes));
  return [
    ...failIf(damageOf(worst) === 0 && results.some(isOutdated), {
      title: "The backup is being checked again",
      why: "It was damaged before the last `moldau backup forget`, and not all brokers have verified it since.",
      remedy: "Wait for the result, for example with `moldau cluster health --wait 10m`.",
    }),
    ...failIf(damageOf(worst) > 0, {
      title: "The backup is damaged",
      why: `${worst.damagedPoints.length > 0 ? countText(worst.damagedPoints.length, "recovery point") : "Some recovery points"} cannot be restored in full because of ${countText(worst.damagedObjects, "object")}: ${worst.example}.`,
      remedy:
        "Stop the rule or program that deletes objects. Brokers upload again what they still have. For the rest, run `moldau backup copy COPY BUCKET --repair`. To accept the loss of what no copy has, run `moldau backup forget --damaged`.",
    }),
    ...warnIf(lostTimes > 0, {
      title: "The timeline of the backup has gaps",
      why: `The bucket has lost ${countText(lostTimes, "object")} in moldau/times/, so a restore with --at may return an earlier state. Its plan says so.`,
      remedy:
        "Stop the rule or program that deletes objects, and run `moldau backup copy COPY BUCKET --repair`. Without a copy, this warning ends when the points before the gaps expire.",
    }),
    ...warnIf(retained.length > 0, {
      title: "Disks have the last copies of tiered records",
      why: `The bucket has lost segments, so local retention is suspended for ${named(retained)}.`,
      remedy:
        "Wait while the brokers upload the segments that they have in full, first the leaders and then the followers.",
    }),
  ];
}

/** Brokers mostly fail for the same reason, so the problem quotes the first. */
function failing(reports: readonly Report[], task: keyof typeof FAILURE_TITLES): HealthProblem[] {
  const found = reports.flatMap(({ id, failures }) =>
    failures.filter((one) => one.task === task).map((one) => ({ ...one, id })),
  );
  const isEmptied = task === "claim" && reports.some(({ losses }) => losses.isEmptied);
  return found.slice(0, 1).map(({ id, message, remedy }) => ({
    severity: task === "produce" || isEmptied ? "error" : "warning",
    title: `${FAILURE_TITLES[task]} on ${brokersText(found.map((one) => one.id))}`,
    why: `Broker ${id} reports: ${message.replace(/\.$/, "")}.`,
    remedy: remedy === "" ? "The broker retries automatically." : remedy,
  }));
}

function missingRecords(missing: BucketReport["missing"]): HealthProblem[] {
  return failIf(missing.length > 0, {
    title: "Tiered records are missing",
    why: `Neither the disk nor the list of tiered segments has ${offsetsText(missing)}, so consumers stop there.`,
    remedy:
      "Wait while the leader searches the bucket. If it logs that the offsets are neither on the disk nor in the bucket, put their objects back, or delete the records up to the last of these offsets.",
  });
}

function lostSegments(unreadable: BucketReport["missing"]): HealthProblem[] {
  const commands = unreadable.map(
    ({ topic, partition, endOffset }) =>
      `\`moldau record delete ${topic}:${partition} --before ${endOffset + 1}\``,
  );
  return failIf(unreadable.length > 0, {
    title: "The bucket has lost tiered segments",
    why: `The leaders cannot upload the lost segments within ${offsetsText(unreadable)} again, so consumers stop there.`,
    remedy: `Followers upload those that they still have. With a copy of the backup, run \`moldau backup copy COPY BUCKET --repair\`. To accept the loss, and delete all earlier records too, run ${named(commands)}.`,
  });
}

function stalledUploads(reports: readonly Report[]): HealthProblem[] {
  const waits = reports
    .filter(({ copyWaitMs }) => copyWaitMs > COPY_WAIT_MS_MAX)
    .map(
      ({ waitingPartition, copyWaitMs }) => `${waitingPartition} for ${durationText(copyWaitMs)}`,
    );
  return warnIf(waits.length > 0, {
    title: "Uploads are stalled",
    why: `Segments have waited in ${named(waits)}, so the disks grow beyond the local retention.`,
    remedy: "Check the bucket, the quota of uploads and open transactions.",
  });
}

/** Like all topics, it keeps its one replica when a cluster grows. */
function unreplicatedMetadata({ topics }: ClusterFacts): HealthProblem[] {
  const { partitions = [] } = topics.find(({ name }) => name === METADATA_TOPIC) ?? {};
  const most = topics.reduce(
    (count, topic) => Math.max(count, topic.partitions[0]?.replicas.length ?? 0),
    0,
  );
  return warnIf(most > 1 && partitions.some(({ replicas }) => replicas.length === 1), {
    title: "The list of tiered segments has only one replica",
    why: "While its broker is down, uploads stop, and tiered reads may stop too.",
    remedy: `Run: moldau topic alter ${METADATA_TOPIC} --replicas ${Math.min(most, METADATA_REPLICAS)}`,
  });
}

function offsetsText(ranges: BucketReport["lost"]): string {
  return named(
    ranges.map(
      ({ topic, partition, startOffset, endOffset }) =>
        `offsets ${startOffset} to ${endOffset} of ${topicPartitionName(topic, partition)}`,
    ),
  );
}
