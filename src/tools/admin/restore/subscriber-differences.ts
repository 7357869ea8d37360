import {
  differenceOf,
  type RestoreDifference,
} from "../../../common/protocol/restore-difference.ts";
import type { RestoreChoice } from "../../../common/protocol/topic-restore.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { describeGroups } from "../../../libraries/client/calls/describe-groups.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";

/** The running groups that would process a copy, because their subscription matches its name. */
export async function subscriberDifferences(
  cluster: Cluster,
  { topic, target }: RestoreChoice,
): Promise<RestoreDifference[]> {
  if (topic === target) return [];
  const running = (await listGroups(cluster)).filter(
    ({ state }) => state !== "Empty" && state !== "Dead",
  );
  const differences: RestoreDifference[] = [];
  for (const { name, value, error } of await describeGroups(
    cluster,
    running.map(({ group }) => group),
  )) {
    const members: readonly Subscriber[] = value?.members ?? [];
    const patterns = new Set(members.flatMap(({ topicPattern }) => topicPattern ?? []));
    const topics = new Set(members.flatMap((member) => member.topics ?? []));
    const group = `Group ${JSON.stringify(name)}`;
    if (topics.has(target) || (await matchesAny(patterns, target))) {
      const message = `${group} has a subscription that matches ${target}, so it can process the restored records.`;
      differences.push(differenceOf("more-readers", { subject: name, message }));
    } else if (error !== undefined || (topics.has(topic) && value.type !== "Share")) {
      // Many clients match their pattern themselves, and tell the brokers only the resulting names.
      const message = `${group} ${error === undefined ? `reads ${topic}` : "cannot be described"}. If it subscribes by a pattern that matches ${target}, it also processes the copy.`;
      differences.push(differenceOf("pattern-unknown", { subject: name, message }));
    }
  }
  return differences;
}

interface Subscriber {
  readonly memberId: string;
  readonly topics?: readonly string[];
  readonly topicPattern?: string | null;
}

async function matchesAny(patterns: ReadonlySet<string>, topic: string): Promise<boolean> {
  if (patterns.size === 0) return false;
  const { RE2JS } = await import("re2js");
  return [...patterns].some((pattern) => RE2JS.matches(pattern, topic));
}
