/** An assessment must neither fail nor hold up a change, so its reads are brief and can have no result. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { ConfigEntry } from "../../../libraries/client/calls/config-values.ts";
import { describeConfigs, type ConfigResource } from "../../../libraries/client/calls/configs.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";

export const BRIEFLY = { timeoutMs: 5000 } as const;
export const TOPICS_PER_READ_MAX = 500;

export type Settings = ReadonlyMap<string, ConfigEntry>;

/** The named settings of each resource. They are empty if they cannot be read. */
export async function readSettings(
  cluster: Cluster,
  resources: readonly ConfigResource[],
  names: readonly string[],
): Promise<Settings[]> {
  const settings: Settings[] = [];
  for (let from = 0; from < resources.length; from += TOPICS_PER_READ_MAX) {
    const batch = resources.slice(from, from + TOPICS_PER_READ_MAX);
    const outcomes = await orUnknown(describeConfigs(cluster, batch, { ...BRIEFLY, names }));
    for (const index of batch.keys())
      settings.push(new Map(outcomes?.[index]?.value?.map((entry) => [entry.name, entry])));
  }
  return settings;
}

/** The topics that can be described. */
export async function readTopics(cluster: Cluster, names: readonly string[]) {
  if (names.length === 0 || cluster.isOfControllers) return [];
  const described = await orUnknown(describeTopics(cluster, [...new Set(names)], BRIEFLY));
  return described?.flatMap(({ value }) => value ?? []) ?? [];
}

export function liveBrokers(cluster: Cluster): ConfigResource[] {
  return Array.from(cluster.brokers.keys(), (id) => ({ type: "broker", name: String(id) }));
}
