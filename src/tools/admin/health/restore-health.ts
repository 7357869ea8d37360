import { resumeCleanupCommand } from "../../../common/core/restored-topic.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import type { BucketReport } from "../../../common/protocol/bucket-report.ts";
import { runningRestores } from "../topic-restore.ts";
import type { ClusterFacts } from "./cluster-facts.ts";
import { named, warnIf, type HealthProblem } from "./health-check.ts";

/** A topic that is being restored shows no leaders, which is no fault. */
export function withoutRestores(facts: ClusterFacts): ClusterFacts {
  const running = runningRestores(facts.nodes.map(({ bucket }) => bucket));
  const names = new Set(running.map(({ topic }) => topic));
  return { ...facts, topics: facts.topics.filter(({ name }) => !names.has(name)) };
}

/** Lost disks, restores that make no progress, and restored topics that need the operator. */
export function restoreProblems(reports: readonly BucketReport[]): HealthProblem[] {
  const stalled = runningRestores(reports)
    .filter(({ failure }) => failure !== "")
    .map(({ topic, failure, remedy }): HealthProblem => ({
      severity: "warning",
      title: `The restore of ${topic} makes no progress`,
      why: `Clients cannot use the topic yet: ${failure}.`,
      remedy: `${remedy} To cancel the restore, delete the topic.`.trim(),
    }));
  return [...losses(reports), ...stalled, ...reminders(reports)];
}

function reminders(reports: readonly BucketReport[]): HealthProblem[] {
  const noted = reports.flatMap(({ restore }) => restore.noted);
  const topics = [...new Map(noted.map((topic) => [topic.name, topic])).values()];
  const problems = topics
    .filter(({ deniedReaders }) => deniedReaders.length > 0)
    .map(({ name, deniedReaders }): HealthProblem => ({
      severity: "warning",
      title: `The restored topic ${name} has more readers than its source`,
      why: `${named(deniedReaders)} can read it, but must not read the topic from which it was restored.`,
      remedy: `Deny reading ${name} too, or delete that topic.`,
    }));
  const suspended = topics.flatMap(({ name, isSuspended }) => (isSuspended ? name : [])).sort();
  const [first, second] = suspended;
  if (first === undefined) return problems;
  return problems.concat({
    severity: "warning",
    title: `Cleanup is suspended for ${named(suspended)}`,
    why: "After a restore no record expires or is compacted, so the topics keep growing.",
    remedy: `When you have checked the records, run "${resumeCleanupCommand(second === undefined ? first : "--all")}".`,
  });
}

function losses(reports: readonly BucketReport[]): HealthProblem[] {
  const refills = reports
    .flatMap(({ restore }) => restore.refills)
    .map(({ topic, partition, offset }) => {
      const state =
        offset < 0 ? "is unavailable until it is filled" : `continues at offset ${offset}`;
      return `${topicPartitionName(topic, partition)} ${state}`;
    });
  const points = [...new Set(reports.flatMap(({ restore }) => restore.pointsBeforeLoss))];
  const reasons = [
    ...(refills.length > 0
      ? [
          `Leaders with empty disks have only the records that were in the bucket: ${named(refills)}.`,
        ]
      : []),
    ...(points.length > 0 ? [`The loss was found after recovery point ${named(points)}.`] : []),
  ];
  return warnIf(reasons.length > 0, {
    title: "Partitions have lost their disks or committed records",
    why: reasons.join(" "),
    remedy: "Check which records are missing; see docs/operate/restore.md#lost-disks.",
  });
}
