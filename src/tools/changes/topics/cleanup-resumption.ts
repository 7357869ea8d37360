import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { describeRestored } from "../../../libraries/client/calls/restored-topics.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { type Plan, type Change, difference, failedBy, UNCHANGED } from "../plan.ts";
import { type SettingChange, planSettings } from "../settings/setting-change.ts";

export interface CleanupResumption extends Change {
  readonly settings: SettingChange | undefined;
}

/** Gives the suspended settings of restored topics their wanted values, like any other change of these settings. */
export async function planCleanupResumption(
  cluster: Cluster,
  topics: readonly string[] | "all",
): Promise<Plan<CleanupResumption>> {
  const names =
    topics === "all" ? (await listTopics(cluster)).map(({ name }) => name) : [...new Set(topics)];
  const restored = await describeRestored(cluster, names);
  // The request also has the settings that keep their value, because the controller then removes their mark.
  const alterations = restored.flatMap(({ name, value }) => {
    const changes =
      value?.suspended.map((setting) => ({ name: setting.name, value: setting.wanted })) ?? [];
    return changes.length === 0 ? [] : { resource: { type: "topic", name } as const, changes };
  });
  const plan = await planSettings(cluster, alterations);
  const settingsByTopic = new Map(plan.changes.map((change) => [change.name, change]));
  const changes = restored.map(({ name, value, error }): CleanupResumption => {
    const settings = settingsByTopic.get(name);
    return {
      kind: "topic",
      name,
      action: "alter",
      differences: (value?.suspended ?? [])
        .filter((setting) => setting.value !== setting.wanted)
        .map((setting) => difference(setting.name, setting.value, setting.wanted ?? "(default)")),
      settings,
      warnings: settings?.warnings ?? [],
      ...(settings === undefined && UNCHANGED),
      ...failedBy(error),
    };
  });
  return {
    changes: changes.filter(({ settled }) => topics !== "all" || settled?.result !== "unchanged"),
    warnings: plan.warnings ?? [],
    losingTopics: plan.losingTopics,
    empty: "No topic has its cleanup suspended.",
    question: "Resume retention and compaction? They can remove restored records at once.",
    subjectsOf: ({ settings }) => settings?.subjects ?? [],
    apply: (open) => plan.apply(open.flatMap(({ settings }) => settings ?? [])),
  };
}
