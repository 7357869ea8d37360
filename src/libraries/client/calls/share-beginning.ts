import { ConfigResourceType } from "./config-values.ts";
import { describeConfigs } from "./configs.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";

const SETTING = "share.auto.offset.reset";

/**
 * The share groups among these that begin at the first record of a partition. Brokers may have no start offset and no lag for a
 * partition until the group has finished a record there, but for such a group all its records wait.
 */
export async function beginningAtEarliest(
  cluster: Cluster,
  groups: readonly string[],
  options: CallOptions = {},
): Promise<ReadonlySet<string>> {
  if (groups.length === 0) return new Set();
  const resources = groups.map((name) => ({ type: ConfigResourceType.group, name }));
  const described = await describeConfigs(cluster, resources, { ...options, names: [SETTING] });
  return new Set(
    groups.filter((_group, index) =>
      described[index]?.value?.some(({ name, value }) => name === SETTING && value === "earliest"),
    ),
  );
}
