import { updateFeatures, type FeatureUpdate } from "../../../libraries/client/calls/features.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import type { GroupType } from "../../../libraries/client/calls/names/group-types.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { difference, failedBy, type Plan, type PlanOptions } from "../plan.ts";
import { sentenceAbout } from "../risks/name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";

/** The features without which brokers refuse the members of a type of group. */
const GROUP_FEATURES: ReadonlyMap<string, GroupType> = new Map([
  ["group.version", "Consumer"],
  ["share.version", "Share"],
  ["streams.version", "Streams"],
]);

/** Has one change for each feature. */
export async function planFeatureUpdate(
  cluster: Cluster,
  updates: readonly FeatureUpdate[],
  { validates = false }: Pick<PlanOptions, "validates"> = {},
): Promise<Plan> {
  const checked = validates ? await updateFeatures(cluster, updates, { validateOnly: true }) : [];
  const warnings = await Promise.all(updates.map((update) => groupWarnings(cluster, update)));
  return {
    changes: updates.map(({ feature, level }, index) => ({
      kind: "feature",
      name: feature,
      action: "set",
      differences: [difference("level", "unknown", level)],
      warnings: warnings[index] ?? [],
      ...failedBy(checked[index]?.error),
    })),
    apply: (open) =>
      updateFeatures(
        cluster,
        updates.filter(({ feature }) => open.some(({ name }) => name === feature)),
      ),
  };
}

async function groupWarnings(
  cluster: Cluster,
  { feature, level }: FeatureUpdate,
): Promise<string[]> {
  const type = GROUP_FEATURES.get(feature);
  if (type === undefined || level > 0) return [];
  const groups = cluster.isOfControllers
    ? undefined
    : await orUnknown(listGroups(cluster, { ...BRIEFLY, types: [type] }));
  const effect = `Without ${feature}, the brokers refuse the protocol of`;
  if (groups === undefined) return [`${effect} an unknown number of groups.`];
  return sentenceAbout(
    groups.map(({ group }) => group),
    (list) => `${effect} ${countText(groups.length, "group")}: ${list}.`,
  );
}
