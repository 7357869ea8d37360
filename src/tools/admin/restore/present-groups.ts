/** The groups as they are now, of which a recovery point knows nothing. */
import {
  differenceOf,
  type RestoreDifference,
} from "../../../common/protocol/restore-difference.ts";
import type { TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { listGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import { listShareGroupOffsets } from "../../../libraries/client/calls/share-offsets.ts";

/** Names the running groups of a restore, and the groups that lose their offsets with the topic that it replaces. */
export async function presentGroupDifferences(
  cluster: Cluster,
  target: string,
  plan: TopicRestorePlan,
): Promise<RestoreDifference[]> {
  const isReplacing = plan.differences.some(({ kind }) => kind === "replaced-records");
  if (plan.groups.length === 0 && !isReplacing) return [];
  const groups = await listGroups(cluster);
  const restored = new Set(plan.groups);
  const differences = groups
    .filter(
      ({ group, type, state }) =>
        restored.has(group) && type !== "Share" && state !== "Empty" && state !== "Dead",
    )
    .map(({ group }) =>
      differenceOf("group-running", {
        subject: group,
        message: `Group ${JSON.stringify(group)} has running members. Moldau's consumers continue at the restored offsets. Stop those of other clients first, because one that keeps its position skips or repeats records.`,
      }),
    );
  if (!isReplacing) return differences;
  const named = new Set(
    plan.differences.flatMap(({ kind, subject }) => (kind.endsWith("left-out") ? subject : [])),
  );
  const others = groups.filter(({ group }) => !restored.has(group) && !named.has(group));
  for (const [isShare, same] of Map.groupBy(others, ({ type }) => type === "Share")) {
    const names = same.map(({ group }) => group);
    for (const { name, value } of await (isShare ? listShareGroupOffsets : listGroupOffsets)(
      cluster,
      names,
    )) {
      if (value?.some(({ topic }) => topic === target) === false) continue;
      const message = `Group ${JSON.stringify(name)} loses any offsets that it has in the present ${target}. It starts like a new group, so it skips or repeats records.`;
      differences.push(
        differenceOf(isShare ? "share-group-left-out" : "group-left-out", {
          subject: name,
          message,
        }),
      );
    }
  }
  return differences;
}
