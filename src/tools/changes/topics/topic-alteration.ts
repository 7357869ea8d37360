import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { ConfigChange } from "../../../libraries/client/calls/configs.ts";
import {
  describeTopics,
  type TopicDescription,
} from "../../../libraries/client/calls/describe-topics.ts";
import {
  createPartitions,
  type NewPartitions,
  type ValidateOption,
} from "../../../libraries/client/calls/topics.ts";
import { topicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { lossOf } from "../../admin/names/internal-topics.ts";
import {
  type Plan,
  type PlanOptions,
  type Outcome,
  difference,
  failedBy,
  UNCHANGED,
  openChanges,
} from "../plan.ts";
import { type SettingChange, planObservedSettings } from "../settings/setting-change.ts";
import { observeSettings, type ObservedAlteration } from "../settings/present-settings.ts";
import { knownCount, listTopicRanges } from "../records/offset-ranges.ts";
import { morePartitionsRisk } from "../risks/setting-risks.ts";
import { type TopicChange, failedLookup } from "./topic-change.ts";
import { readSettings } from "../risks/optional-reads.ts";

export interface WantedTopic extends Pick<NewPartitions, "assignments"> {
  readonly name: string;
  /** The new total number of partitions. */
  readonly partitions?: number | undefined;
  readonly configs?: readonly ConfigChange[];
}

export interface TopicAlteration extends TopicChange {
  readonly growth?: NewPartitions | undefined;
  readonly settings?: SettingChange | undefined;
}

/** Has one change for each topic, with its settings and its new partitions. */
export async function planTopicAlteration(
  cluster: Cluster,
  wanted: readonly WantedTopic[],
  options: PlanOptions = {},
): Promise<Plan<TopicAlteration>> {
  const { validates = false, skipsUnchanged = false, timeoutMs } = options;
  const names = wanted.map(({ name }) => name);
  const described = await describeTopics(cluster, names, { timeoutMs });
  const found = wanted.filter((_, index) => described[index]?.error === undefined);
  const growing = described.flatMap(({ value }, index) =>
    wanted[index]!.partitions === undefined ? [] : (value ?? []),
  );
  const growthLoss = await growthLosses(cluster, growing);
  const ofSettings = await planTopicSettings(cluster, found, options);
  const settingsByTopic = new Map(ofSettings.changes.map((change) => [change.name, change]));
  const changes = wanted.map(({ name, partitions: count, assignments }, index): TopicAlteration => {
    const { value, error } = described[index]!;
    if (error !== undefined) return failedLookup(name, "alter", error);
    const before = value.partitions.length;
    const grows = count !== undefined && (count !== before || !skipsUnchanged);
    const settings = settingsByTopic.get(name);
    return {
      kind: "topic",
      name,
      action: "alter",
      differences: [
        ...(grows ? [difference("partitions", before, count)] : []),
        ...(settings?.differences ?? []),
      ],
      growth: grows ? { topic: name, count, assignments } : undefined,
      settings,
      loss: [grows && count > before ? growthLoss(name) : [], settings?.loss ?? []].flat(),
      warnings: [
        ...(settings?.warnings ?? []),
        ...(grows && count > before ? [morePartitionsRisk(name)] : []),
      ],
      ...(grows || settings !== undefined ? failedBy(settings?.settled?.error) : UNCHANGED),
    };
  });
  const refusals = await grow(cluster, validates ? openChanges({ changes }) : [], {
    validateOnly: true,
    timeoutMs,
  });
  return {
    changes: changes.map((change) => ({ ...change, ...failedBy(refusals.get(change.name)) })),
    warnings: ofSettings.warnings ?? [],
    losingTopics: ofSettings.losingTopics,
    isRoutine: true,
    subjectsOf: ({ settings }) => settings?.subjects ?? [],
    apply: (open) => alter(cluster, open, ofSettings, timeoutMs),
  };
}

/** More partitions harm the owner of an internal topic, and leave old values behind in a compacted topic. */
async function growthLosses(
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<(name: string) => string | string[]> {
  const names = topics.map(({ name }) => name);
  const resources = names.map((name) => ({ type: "topic", name }) as const);
  const [owners, settings] = await Promise.all([
    topicOwners(cluster, names),
    readSettings(cluster, resources, ["cleanup.policy"]),
  ]);
  const compacted = await listTopicRanges(
    cluster,
    topics.filter((_, index) => settings[index]?.get("cleanup.policy")?.value?.includes("compact")),
  );
  return (name) =>
    lossOf(name, owners.get(name)) ??
    (compacted.has(name) && knownCount(compacted.get(name)) !== 0
      ? `The topic ${name} is compacted, so a key that moves keeps its old value, even after a tombstone.`
      : []);
}

/** Changes settings before partitions: they are refused more often, and added partitions cannot be removed. */
async function alter(
  cluster: Cluster,
  open: readonly TopicAlteration[],
  ofSettings: Plan<SettingChange>,
  timeoutMs: number | undefined,
): Promise<Outcome[]> {
  const configured = open.flatMap(({ settings }) => settings ?? []);
  const outcomes = await ofSettings.apply(configured);
  const errors = new Map(configured.map(({ name }, index) => [name, outcomes[index]?.error]));
  const grown = await grow(
    cluster,
    open.filter(({ name }) => errors.get(name) === undefined),
    { timeoutMs },
  );
  return open.map(({ name, settings }): Outcome => ({
    error: errors.get(name) ?? grown.get(name),
    isPartial: settings !== undefined && grown.get(name) !== undefined,
  }));
}

/** Adds the partitions. Returns the errors by topic. */
async function grow(
  cluster: Cluster,
  changes: readonly TopicAlteration[],
  options: ValidateOption,
): Promise<Map<string, unknown>> {
  const outcomes = await createPartitions(
    cluster,
    changes.flatMap(({ growth }) => growth ?? []),
    options,
  );
  return new Map(outcomes.map(({ name, error }) => [name, error]));
}

/** Has changes only for the topics whose settings differ. */
async function planTopicSettings(
  cluster: Cluster,
  wanted: readonly WantedTopic[],
  options: PlanOptions,
): Promise<Plan<SettingChange>> {
  const alterations = wanted.flatMap(({ name, configs = [] }) =>
    configs.length === 0 ? [] : { resource: { type: "topic", name } as const, changes: configs },
  );
  const observed = await observeSettings(cluster, alterations, { timeoutMs: options.timeoutMs });
  const differing = observed.map(withoutUnchanged).filter(({ configs }) => configs.length > 0);
  return planObservedSettings(cluster, differing, options);
}

/** A value that the topic inherits from a setting of the brokers counts as unchanged. */
function withoutUnchanged(alteration: ObservedAlteration): ObservedAlteration {
  if (alteration.readError !== undefined) return alteration;
  const configs = alteration.configs.filter(({ name, value }) => {
    const entry = alteration.present.get(name);
    return value === null ? entry?.source === "topic" : entry?.value !== value || entry.isDefault;
  });
  return { ...alteration, configs };
}
