import { countText } from "../../../common/core/quantity-text.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type { PartitionDescription } from "../../../libraries/client/calls/describe-topics.ts";
import { isDown } from "./broker-health.ts";
import type { ClusterFacts } from "./cluster-facts.ts";
import {
  brokersText,
  named,
  plainCheck,
  type HealthCheck,
  type HealthProblem,
} from "./health-check.ts";

interface Partition extends Pick<
  PartitionDescription,
  "partition" | "leader" | "replicas" | "isr"
> {
  readonly topic: string;
}

/** The checks `leaders` and `replicas`, and if they find something, `balance` and `writes`. */
export function partitionsHealth(facts: ClusterFacts): HealthCheck[] {
  const all = facts.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((partition): Partition => ({ ...partition, topic })),
  );
  const down = new Set(facts.nodes.filter(isDown).map(({ id }) => id));
  const behind = withoutCopies(all, facts).filter(isBehind);
  const moving = new Set(namesOf(facts.moves ?? []));
  return [
    leadersHealth(all, down),
    behind.length > 0 ? replicasBehind(behind, down) : replicasInSync(all, down, facts),
    ...balanceHealth(all.filter((partition) => !moving.has(nameOfPartition(partition)))),
    // A new replica counts for min.insync.replicas from the start of its copy.
    ...writesHealth(all.filter(isBehind), facts),
  ];
}

/** Leaves out the replicas that moves are adding, because the partition is as safe without them as it was before. */
function withoutCopies(all: readonly Partition[], { moves = [] }: ClusterFacts): Partition[] {
  const adding = new Map(moves.map((move) => [nameOfPartition(move), move.addingReplicas]));
  return all.map((partition) => {
    const added = adding.get(nameOfPartition(partition));
    if (added === undefined) return partition;
    return { ...partition, replicas: partition.replicas.filter((id) => !added.includes(id)) };
  });
}

function isBehind(partition: Partition): boolean {
  return partition.leader !== null && outOfSync(partition).length > 0;
}

function leadersHealth(all: readonly Partition[], down: ReadonlySet<number>): HealthCheck {
  const offline = all.filter(({ leader }) => leader === null);
  const unserved = all.filter(({ leader }) => leader !== null && down.has(leader));
  const details: string[] = [];
  const problems: HealthProblem[] = [];
  if (offline.length > 0) {
    const brokers = brokersText(offline.flatMap(({ replicas }) => replicas));
    details.push(
      `${countText(offline.length, "partition")} without a leader (offline), with replicas on ${brokers}`,
    );
    problems.push({
      severity: "error",
      title: `${topicsText(offline)}: partitions without a leader`,
      why: `Clients cannot write to these partitions or read from them. Their replicas are on ${brokers}.`,
      remedy: "Start the brokers that are down, and check the log directories of the others.",
    });
  }
  if (unserved.length > 0) {
    const brokers = brokersText(unserved.flatMap(({ leader }) => leader ?? []));
    details.push(
      `${countText(unserved.length, "partition")} whose leader does not answer (${brokers})`,
    );
  }
  if (details.length === 0)
    return plainCheck("leaders", "ok", `${countText(all.length, "partition")}, each with a leader`);
  const items = namesOf([...offline, ...unserved]);
  return { check: "leaders", status: "failed", detail: details.join("; "), items, problems };
}

function replicasBehind(behind: readonly Partition[], down: ReadonlySet<number>): HealthCheck {
  const runs = (id: number): boolean => !down.has(id);
  const slow = behind.filter((partition) => outOfSync(partition).some(runs));
  const problem: HealthProblem = {
    severity: "warning",
    title: `${topicsText(slow)}: not all replicas are in sync`,
    why: `The replicas on ${brokersText(slow.flatMap(outOfSync).filter(runs))} are behind. If another broker fails, partitions may go offline.`,
    remedy:
      "Brokers catch up after a start or a move. Otherwise check their disks and their network.",
  };
  return {
    check: "replicas",
    status: "failed",
    detail: `${countText(behind.length, "partition")} with replicas out of sync, on ${brokersText(behind.flatMap(outOfSync))}`,
    items: namesOf(behind),
    problems: slow.length > 0 ? [problem] : [],
  };
}

/** Only a leader and a controller together shrink the in-sync replicas, so a complete list may be outdated. */
function replicasInSync(
  all: readonly Partition[],
  down: ReadonlySet<number>,
  { quorum, moves = [] }: ClusterFacts,
): HealthCheck {
  if (quorum === "no controller")
    return plainCheck("replicas", "unknown", "not known without a controller");
  if (all.some(({ leader }) => leader === null))
    return plainCheck("replicas", "unknown", "not known for partitions without a leader");
  const silent = [...down].filter((id) => all.some(({ isr }) => isr.includes(id)));
  const copies =
    moves.length === 0
      ? ""
      : `, except for the new replicas of ${countText(moves.length, "running move")}`;
  return silent.length > 0
    ? plainCheck("replicas", "unknown", `not known for ${brokersText(silent)}`)
    : plainCheck("replicas", "ok", `all in sync${copies}`);
}

function balanceHealth(all: readonly Partition[]): HealthCheck[] {
  const moved = all.filter(({ leader, replicas }) => leader !== null && leader !== replicas[0]);
  if (moved.length === 0) return [];
  const detail = `${moved.length} not led by the preferred replica`;
  const problem: HealthProblem = {
    severity: "info",
    title: `The preferred replica does not lead ${countText(moved.length, "partition")}`,
    why: "So some brokers have more work than others. By default the controller corrects that within five minutes.",
    remedy:
      "To correct it now, run: moldau kafka-leader-election --election-type preferred --all-topic-partitions",
  };
  // The election fails while a preferred replica is out of sync, which another check explains.
  const canElect = moved.every(({ isr, replicas }) => isr.includes(replicas[0]!));
  const problems = canElect ? [problem] : [];
  return [{ ...plainCheck("balance", "warning", detail), items: namesOf(moved), problems }];
}

function writesHealth(
  behind: readonly Partition[],
  { minInSyncReplicas }: ClusterFacts,
): HealthCheck[] {
  const refusing = behind.filter(
    ({ topic, isr }) => isr.length < (minInSyncReplicas.get(topic) ?? 0),
  );
  if (refusing.length === 0) {
    const unknown = behind.filter(({ topic }) => !minInSyncReplicas.has(topic));
    const detail = `min.insync.replicas is not reported for ${topicsText(unknown)}`;
    return unknown.length === 0 ? [] : [plainCheck("writes", "unknown", detail)];
  }
  const count = countText(refusing.length, "partition");
  const problem: HealthProblem = {
    severity: "error",
    title: `${topicsText(refusing)}: writes with acks=all are refused`,
    why: `Fewer replicas than min.insync.replicas are in sync for ${count}.`,
    remedy: `Bring the replicas on ${brokersText(refusing.flatMap(outOfSync))} back in sync.`,
  };
  const detail = `${count} with fewer replicas in sync than min.insync.replicas, which refuse acks=all`;
  return [
    { check: "writes", status: "failed", detail, items: namesOf(refusing), problems: [problem] },
  ];
}

function outOfSync({ replicas, isr }: Partition): number[] {
  return replicas.filter((id) => !isr.includes(id));
}

function namesOf(partitions: readonly TopicPartition[]): string[] {
  return partitions.map(nameOfPartition);
}

/** The topics of users come before internal ones. */
function topicsText(partitions: readonly Partition[]): string {
  const names = [...new Set(partitions.map(({ topic }) => topic))];
  return named(names.sort((a, b) => Number(a.startsWith("_")) - Number(b.startsWith("_"))));
}
