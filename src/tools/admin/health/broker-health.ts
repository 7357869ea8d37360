import { bytesText, countText } from "../../../common/core/quantity-text.ts";
import { neededFreeBytes } from "../../../common/platform/full-disk.ts";
import { addressText } from "../../../common/wire/address.ts";
import type { LogDir } from "../../../libraries/client/calls/log-dirs.ts";
import type { ClusterFacts, NodeFacts } from "./cluster-facts.ts";
import {
  brokersText,
  checkWith,
  plainCheck,
  type HealthCheck,
  type HealthProblem,
} from "./health-check.ts";

/** A disk with a smaller share of free space is nearly full. */
const FREE_SHARE_MIN = 0.1;

/** Whether a node is fenced or does not answer. */
export function isDown({ isFenced, failure }: NodeFacts): boolean {
  return isFenced || failure !== undefined;
}

/** Says how a node failed to answer. */
export function failureText(node: NodeFacts): string {
  return node.failure?.code === "TIMED_OUT"
    ? `No answer came from ${addressText(node)} in time, so the node hangs, is overloaded or cannot be reached.`
    : `The request failed: ${node.failure?.message}.`;
}

export function brokersHealth(facts: ClusterFacts): HealthCheck {
  const down = facts.nodes.filter(isDown);
  if (down.length === 0)
    return plainCheck("brokers", "ok", `${countText(facts.nodes.length, "broker")} in service`);
  const problems = down.map((node) => ({
    ...(node.isFenced ? fencedBroker(node, facts) : silentBroker(node)),
    ...(node.lastSeenMs === undefined ? {} : { lastSeenMs: node.lastSeenMs }),
  }));
  const check = checkWith(
    "brokers",
    problems,
    down.map(({ id }) => String(id)),
  );
  const all = facts.nodes.length;
  return { ...check, detail: `${all - down.length} of ${all} in service: ${check.detail}` };
}

function fencedBroker(node: NodeFacts, { topics, isLimited }: ClusterFacts): HealthProblem {
  let count = 0;
  for (const { partitions } of topics) {
    for (const { replicas } of partitions) if (replicas.includes(node.id)) count++;
  }
  const isUnused = count === 0 && !isLimited;
  return {
    severity: isUnused ? "info" : "warning",
    title: `Broker ${node.id} is down`,
    why: `The controller has fenced the broker at ${addressText(node)}, which has ${countText(count, "replica")}${isLimited ? " that you may see" : ""}.`,
    remedy: isUnused
      ? "Start it, or unregister it."
      : "Start it, or move its replicas. If it runs, read its log. If another broker fails, partitions may go offline.",
  };
}

/** This is worse than a fenced broker, because clients are still sent to it. */
function silentBroker(node: NodeFacts): HealthProblem {
  return {
    severity: "error",
    title: `Broker ${node.id} does not answer`,
    why: failureText(node),
    remedy:
      "Check its process and the network. It keeps its partitions until a controller fences it.",
  };
}

export function directoriesHealth({ nodes }: Pick<ClusterFacts, "nodes">): HealthCheck {
  const problems: HealthProblem[] = [];
  const items: string[] = [];
  let count = 0;
  for (const { id, logDirs = [] } of nodes) {
    count += logDirs.length;
    for (const directory of logDirs) {
      const problem = directoryProblem(id, directory);
      if (problem === undefined) continue;
      const { path, error, usableBytes } = directory;
      problems.push(problem);
      items.push(
        `${id}:${path}${error === undefined ? ` (${bytesText(usableBytes ?? 0)} free)` : ""}`,
      );
    }
  }
  if (problems.length > 0) return checkWith("directories", problems, items);
  const unknown = nodes.filter(({ isFenced, logDirs }) => !isFenced && logDirs === undefined);
  return unknown.length > 0
    ? plainCheck(
        "directories",
        "unknown",
        `not reported by ${brokersText(unknown.map(({ id }) => id))}`,
      )
    : plainCheck(
        "directories",
        "ok",
        `${count} ${count === 1 ? "directory" : "directories"} online`,
      );
}

function directoryProblem(
  id: number,
  { path, error, totalBytes, usableBytes }: LogDir,
): HealthProblem | undefined {
  if (error !== undefined) {
    return {
      severity: "error",
      title: `Broker ${id} cannot use ${path}`,
      why: `The log directory is offline (${error.code}).`,
      remedy: "Check the disk and the broker's log, then restart the broker.",
    };
  }
  if (totalBytes === null || usableBytes === null) return undefined;
  const isFull = usableBytes < neededFreeBytes(totalBytes);
  if (!isFull && usableBytes >= totalBytes * FREE_SHARE_MIN) return undefined;
  return {
    severity: isFull ? "error" : "warning",
    title: `The disk of broker ${id} is ${isFull ? "full" : "nearly full"}`,
    why: `${path} has ${bytesText(usableBytes)} of ${bytesText(totalBytes)} free. Replicas on a full disk accept no records.`,
    remedy: "Free some space, or shorten the retention of topics (retention.ms, retention.bytes).",
  };
}
