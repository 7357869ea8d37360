import { chunksOf } from "../../../libraries/client/calls/requests/routes.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { type ConfigAlteration, alterConfigs } from "../../../libraries/client/calls/configs.ts";
import { pushAll } from "../../../common/core/lists.ts";
import {
  type Plan,
  type PlanOptions,
  type Change,
  type Outcome,
  failedBy,
  UNCHANGED,
} from "../plan.ts";
import { type UndoSubject, subjectsOf } from "../undo.ts";
import {
  type ObservedAlteration,
  observeSettings,
  ownSource,
  settingDifferences,
} from "./present-settings.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import { topicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { lossOf } from "../../admin/names/internal-topics.ts";
import { overrideRisks } from "../risks/address-limits.ts";
import { connectionRisks } from "../risks/client-limits.ts";
import { brokerDefaultRisks } from "../risks/broker-defaults.ts";
import { topicRisks, newValue, valuesOfTopic, type SettingRisk } from "../risks/setting-risks.ts";
import { raiseOf, type MinInsyncRaise, blockedWriteWarnings } from "../risks/blocked-writes.ts";
import { keptImportRisks } from "../risks/kept-imports.ts";
import { CLEANUP_SETTINGS, assessCleanup, type NewValues } from "./cleanup-loss.ts";
import { hideLogins } from "../../../common/core/settings/hide-logins.ts";
import { requestOf, type Undo } from "../declared/declaration.ts";
import { changeSettings } from "../declared/settings.ts";

const RESOURCES_PER_REQUEST_MAX = 100;

export interface SettingChange extends Change, ObservedAlteration {
  /** The topics that can lose records. */
  readonly subjects: readonly UndoSubject[];
}

/** The effects of all changes by topic, so that one set of requests can assess them. */
interface Effects {
  readonly cleanups: Map<string, NewValues>;
  readonly raises: Map<string, MinInsyncRaise>;
}

/** Has one change for each topic, broker, group or other resource. */
export async function planSettings(
  cluster: Cluster,
  alterations: readonly ConfigAlteration[],
  options: PlanOptions = {},
): Promise<Plan<SettingChange>> {
  const bounds = options.skipsUnchanged === true ? { timeoutMs: options.timeoutMs } : BRIEFLY;
  const observed = await observeSettings(cluster, alterations, bounds);
  return planObservedSettings(cluster, observed, options);
}

export async function planObservedSettings(
  cluster: Cluster,
  alterations: readonly ObservedAlteration[],
  { validates = false, skipsUnchanged = false, timeoutMs }: PlanOptions,
): Promise<Plan<SettingChange>> {
  const alter = async (
    some: readonly ObservedAlteration[],
    validateOnly: boolean,
  ): Promise<Outcome[]> => {
    const wanted = some.map(({ resource, configs }) => ({ resource, changes: configs }));
    const outcomes: Outcome[] = [];
    for (const chunk of chunksOf(wanted, RESOURCES_PER_REQUEST_MAX))
      pushAll(outcomes, await alterConfigs(cluster, chunk, { validateOnly, timeoutMs }));
    return outcomes;
  };
  const checked = validates ? await alter(alterations, true) : [];
  const withNewPolicy = alterations.filter(changesPolicy).map(({ resource }) => resource.name);
  const owners = await orUnknown(topicOwners(cluster, withNewPolicy));
  const effects: Effects = { cleanups: new Map(), raises: new Map() };
  const changes: SettingChange[] = [];
  for (const [index, alteration] of alterations.entries()) {
    const { type, name } = alteration.resource;
    const differences = settingDifferences(alteration);
    const change: SettingChange = {
      ...alteration,
      kind: `${type.replace(/[A-Z]/, "-$&").toLowerCase()} config`,
      name: name || "default",
      action: alteration.configs.every(({ value }) => value === null) ? "unset" : "set",
      differences,
      loss: changesPolicy(alteration) ? lossOf(name, owners?.get(name)) : undefined,
      subjects: [],
      ...(skipsUnchanged && differences.length === 0 ? UNCHANGED : failedBy(checked[index]?.error)),
    };
    if (change.settled !== undefined) changes.push(change);
    else if (type === "topic") changes.push(await assessTopic(cluster, change, effects));
    else changes.push(type === "broker" ? await assessBroker(cluster, change, effects) : change);
  }
  const empty = new Set<string>();
  const { warnings, losingTopics } = await assessCleanup(cluster, effects.cleanups, empty);
  return {
    changes: changes.map((change) => withoutLossIfEmpty(change, empty)),
    warnings: [...(await blockedWriteWarnings(cluster, effects.raises)), ...warnings],
    losingTopics,
    isRoutine: true,
    subjectsOf: ({ subjects }) => subjects,
    apply: (open) => alter(open, false),
    undo: ([made, ...others]) =>
      made === undefined || others.length > 0 ? undefined : undoOf(made),
  };
}

/** A secret, or a value that the user may not read, cannot be brought back. */
function undoOf({
  resource,
  configs,
  present,
  readError,
  differences,
}: SettingChange): Undo | undefined {
  const { type, name } = resource;
  if (type !== "topic" && type !== "group" && type !== "broker") return undefined;
  if (readError !== undefined || differences.length === 0) return undefined;
  const changes: Record<string, string | null> = {};
  for (const { name: setting } of configs) {
    const entry = present.get(setting);
    const isOwn = entry?.source === ownSource(resource);
    if (isOwn && entry.isSensitive) return undefined;
    changes[setting] = isOwn ? entry.value : null;
  }
  const values = Object.entries(changes).map(
    ([setting, value]) =>
      `${setting} back to ${value === null ? "its default" : hideLogins(value)}`,
  );
  return {
    about: `Set ${values.join(", ")} for the ${type} ${name}.`,
    request: requestOf(changeSettings[type], { name, changes }),
  };
}

/** A topic without records loses none, so only the harm to its owner needs a confirmation. */
function withoutLossIfEmpty(change: SettingChange, empty: ReadonlySet<string>): SettingChange {
  if (change.resource.type !== "topic" || !empty.has(change.name)) return change;
  const loss = [change.loss ?? []].flat().filter((text) => !change.warnings?.includes(text));
  return { ...change, loss };
}

/** Another cleanup policy lets the broker delete the state that an internal topic holds. */
function changesPolicy(alteration: ObservedAlteration): boolean {
  return (
    alteration.resource.type === "topic" &&
    settingDifferences(alteration).some(({ field }) => field === "cleanup.policy")
  );
}

async function assessTopic(
  cluster: Cluster,
  change: SettingChange,
  { cleanups, raises }: Effects,
): Promise<SettingChange> {
  const { name, configs, present } = change;
  const values = new Map(
    configs.map((config) => [config.name, newValue(config, present.get(config.name)?.value)]),
  );
  const risks = topicRisks(name, present, values);
  if (!risks.some(deletesRecords) && present.get("retention.ms")?.source === "default")
    pushAll(risks, await keptImportRisks(cluster, [name], values.get("retention.ms")));
  const raise = raiseOf(valuesOfTopic(present, values));
  if (raise !== undefined) raises.set(name, raise);
  if (risks.some(deletesRecords)) cleanups.set(name, values);
  return withRisks(change, risks);
}

function deletesRecords({ setting }: SettingRisk): boolean {
  return CLEANUP_SETTINGS.includes(setting);
}

/** A risk that deletes records needs a confirmation and a recovery point. */
function withRisks(
  change: SettingChange,
  risks: readonly SettingRisk[],
  warnings: readonly string[] = [],
): SettingChange {
  const deleting = risks.filter(deletesRecords);
  return {
    ...change,
    loss: [change.loss ?? [], deleting.map(({ message }) => message)].flat(),
    warnings: [...risks.map(({ message }) => message), ...warnings],
    subjects: subjectsOf("topic", [...new Set(deleting.flatMap(({ topics }) => topics))]),
  };
}

async function assessBroker(
  cluster: Cluster,
  change: SettingChange,
  { cleanups }: Effects,
): Promise<SettingChange> {
  const { resource, configs } = change;
  const risks = await brokerDefaultRisks(cluster, resource, configs);
  for (const { setting, topics, inherited } of risks.filter(deletesRecords)) {
    // The warning of the setting says if its new value is unknown.
    if (inherited === undefined) continue;
    for (const topic of topics)
      cleanups.set(topic, new Map(cleanups.get(topic)).set(setting, inherited));
  }
  return withRisks(change, risks, [
    ...(await connectionRisks(cluster, resource, configs)),
    ...(await overrideRisks(cluster, resource, configs)),
  ]);
}
