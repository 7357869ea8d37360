import { largest } from "../../../common/core/lists.ts";
import { countText, durationText } from "../../../common/core/quantity-text.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import type { DamagedReplica, DamageReport } from "../../../common/protocol/damage-report.ts";
import { formatRanges } from "../damage.ts";
import type { ClusterFacts } from "./cluster-facts.ts";
import {
  checkWith,
  named,
  plainCheck,
  warnIf,
  type HealthCheck,
  type HealthProblem,
} from "./health-check.ts";

/** Replicas of one broker that get a problem of their own. */
const EXPLAINED_MAX = 3;
const MANUAL = "docs/operate/damage.md";

interface NodeReport extends DamageReport {
  readonly id: number;
}

/** The check `damage`, and the check `compaction` if it has stopped somewhere. */
export function damageHealth({ nodes, quorum }: ClusterFacts): HealthCheck[] {
  const reports = nodes.flatMap(({ id, damage }) =>
    damage === undefined ? [] : { ...damage, id },
  );
  const unknown = nodes.filter(({ damage }) => damage === undefined).map(({ id }) => String(id));
  const check = damageCheck(reports, unknown);
  const voters = typeof quorum === "string" ? [] : quorum.voters;
  const areAllAsked = voters.every(({ replicaId }) => nodes.some(({ id }) => id === replicaId));
  const detail = check.detail + (areAllAsked ? "" : "; dedicated controllers were not asked");
  return [{ ...check, detail }, ...compactionHealth(reports)];
}

function damageCheck(reports: readonly NodeReport[], unknown: readonly string[]): HealthCheck {
  const problems = reports.flatMap((report) => [
    ...damageProblems(report.id, report),
    ...overdueScrub(report),
  ]);
  if (problems.length > 0) {
    const items = reports.flatMap((report) =>
      damagedLogs(report).map((name) => `${report.id}:${name}`),
    );
    const check = checkWith("damage", problems, items);
    // The usual detail counts problems, and one problem stands for all further replicas of a broker.
    const isCut = reports.some(({ damagedReplicas }) => damagedReplicas > EXPLAINED_MAX);
    const count = reports.reduce((sum, { damagedReplicas }) => sum + damagedReplicas, 0);
    return isCut ? { ...check, detail: `${count} replicas are damaged` } : check;
  }
  if (unknown.length === 0) return plainCheck("damage", "ok", summary(reports));
  const others = reports.length === 0 ? "" : `; elsewhere ${summary(reports)}`;
  const who = `${unknown.length === 1 ? "node" : "nodes"} ${named(unknown)}`;
  return plainCheck("damage", "unknown", `not reported by ${who}${others}`);
}

function summary(reports: readonly NodeReport[]): string {
  const ages = reports.map(({ scrub }) => scrub.completeAgeMs);
  const perNode = (what: string, count: (report: NodeReport) => number): string[] => {
    const found = reports.filter((report) => count(report) > 0);
    return found.length === 0
      ? []
      : [`${what}: ${named(found.map((one) => `${count(one)} on node ${one.id}`))}`];
  };
  return [
    "none known",
    ages.includes(-1)
      ? "no complete scrub yet"
      : `last complete scrub ${durationText(largest(ages, 0))} ago`,
    ...(reports.some(({ scrub }) => scrub.intervalMs === 0) ? ["scheduled scrubs are off"] : []),
    ...perNode("repairs", ({ repairs }) => repairs),
    ...perNode("accepted losses", ({ acceptedLosses }) => acceptedLosses),
  ].join("; ");
}

/** The names of the damaged logs that a report lists. */
export function damagedLogs({ metadataDamage, replicas }: DamageReport): string[] {
  const names = replicas.map(({ topic, partition }) => topicPartitionName(topic, partition));
  return metadataDamage === "" ? names : ["__cluster_metadata-0", ...names];
}

/** A repair in progress is an error too, so that a rolling restart does not stop the replica that supplies the records. */
export function damageProblems(id: number, report: DamageReport): HealthProblem[] {
  const problems = report.replicas
    .slice(0, EXPLAINED_MAX)
    .map((replica) => replicaProblem(id, replica));
  const more = report.damagedReplicas - problems.length;
  if (more > 0) {
    problems.push({
      severity: "error",
      title: `Broker ${id} has ${countText(more, "more damaged replica")}`,
      why: "The broker's log names the files.",
      remedy: "Check its disk, and replace it if it is failing.",
    });
  }
  if (report.metadataDamage !== "") {
    problems.push({
      severity: "error",
      title: `The metadata log of node ${id} is damaged`,
      why: `${report.metadataDamage}.`,
      remedy: `Keep all other controllers running, and see ${MANUAL}#the-metadata-log.`,
    });
  }
  return problems;
}

export function replicaProblem(id: number, replica: DamagedReplica): HealthProblem {
  const { topic, partition, cause, detail } = replica;
  const ranges = formatRanges(replica.ranges);
  const sentences = [
    cause === "" ? "Its damaged segments are set aside." : `${cause}.`,
    ...(ranges.length === 0 ? [] : [`It affects offsets ${named(ranges)}.`]),
    ...(replica.isEndLost
      ? ["The end of the log is lost, so this replica accepts no records."]
      : []),
  ];
  return {
    severity: "error",
    title: `Partition ${topicPartitionName(topic, partition)} is damaged on broker ${id}`,
    why: sentences.join(" "),
    remedy: `${detail} See ${MANUAL}.`,
  };
}

function overdueScrub({ id, scrub }: NodeReport): HealthProblem[] {
  const last =
    scrub.completeAgeMs < 0
      ? "No scrub is complete yet"
      : `The last one ended ${durationText(scrub.completeAgeMs)} ago`;
  return warnIf(scrub.isOverdue, {
    title: `The scrub of node ${id} is overdue`,
    why: `${last}, so damaged records may go unnoticed.`,
    remedy: `Run: moldau cluster scrub --broker ${id}`,
  });
}

function compactionHealth(reports: readonly NodeReport[]): HealthCheck[] {
  const stopped = reports.filter(({ uncleanable }) => uncleanable.length > 0);
  const problems = stopped.map(({ id, uncleanable }): HealthProblem => ({
    severity: "warning",
    title: `Broker ${id} has stopped compacting ${named(uncleanable)}`,
    why: "Without compaction a partition keeps growing.",
    remedy: `Search the broker's log for "is not compacted". If it names an unreadable batch, copy the records that you need to a new topic, and delete this one.`,
  }));
  const items = stopped.flatMap(({ id, uncleanable }) =>
    uncleanable.map((name) => `${id}:${name}`),
  );
  return problems.length === 0 ? [] : [checkWith("compaction", problems, items)];
}
