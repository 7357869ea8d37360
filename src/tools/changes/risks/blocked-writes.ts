/** A higher `min.insync.replicas` loses no records, but it can lock producers out. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { sentenceAbout } from "./name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "./optional-reads.ts";
import type { SettingRisk, ValueOf } from "./setting-risks.ts";

export const MIN_INSYNC = "min.insync.replicas";
const WRITES = `With the higher ${MIN_INSYNC}, writes with acks=all`;
const UNKNOWN = `${WRITES} may be refused; the in-sync replicas are unknown.`;

export interface MinInsyncRaise {
  readonly from: number;
  readonly to: number;
}

/** Returns `undefined` unless the value rises. An unknown present value counts as the lowest. */
export function raiseOf({
  before,
  after,
}: Record<"before" | "after", ValueOf>): MinInsyncRaise | undefined {
  const [from, to] = [Number(before(MIN_INSYNC) ?? 1), Number(after(MIN_INSYNC))];
  return to > from ? { from, to } : undefined;
}

/** The risks of the same raise in several topics, which are `undefined` if they cannot be listed. */
export async function blockedWriteRisks(
  cluster: Cluster,
  topics: readonly string[] | undefined,
  raise: MinInsyncRaise,
): Promise<SettingRisk[]> {
  if (topics === undefined) return [{ setting: MIN_INSYNC, topics: [], message: UNKNOWN }];
  const warnings = await blockedWriteWarnings(
    cluster,
    new Map(topics.map((topic) => [topic, raise])),
  );
  return warnings.map((message) => ({ setting: MIN_INSYNC, topics, message }));
}

/** Names the topics that refuse writes at once, and those that do so at the next restart of a broker. */
export async function blockedWriteWarnings(
  cluster: Cluster,
  raisesByTopic: ReadonlyMap<string, MinInsyncRaise>,
): Promise<string[]> {
  if (raisesByTopic.size === 0) return [];
  const listed = cluster.isOfControllers
    ? undefined
    : await orUnknown(listTopics(cluster, { ...BRIEFLY, includeInternal: true }));
  if (listed === undefined) return [UNKNOWN];
  const blocked: string[] = [];
  const withoutSpare: string[] = [];
  for (const { name, partitions } of listed) {
    const raise = raisesByTopic.get(name);
    if (raise === undefined) continue;
    // A broker never requires more replicas than a partition has.
    const affected = partitions.filter(({ replicas }) => replicas.length > raise.from);
    if (affected.some(({ isr, replicas }) => isr.length < Math.min(raise.to, replicas.length)))
      blocked.push(name);
    else if (affected.some(({ replicas }) => replicas.length <= raise.to)) withoutSpare.push(name);
  }
  return [
    ...sentenceAbout(
      blocked,
      (list) => `${WRITES} to ${list} are refused at once, because too few replicas are in sync.`,
    ),
    ...sentenceAbout(
      withoutSpare,
      (list) => `${WRITES} to ${list} need all replicas, so they are refused while one is down.`,
    ),
  ];
}
