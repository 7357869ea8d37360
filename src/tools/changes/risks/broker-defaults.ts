/** A setting of brokers has the risks of the topics' setting, for all topics without a value of their own. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { ConfigChange, ConfigResource } from "../../../libraries/client/calls/configs.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { blockedWriteRisks, MIN_INSYNC, raiseOf } from "./blocked-writes.ts";
import { pushAll } from "../../../common/core/lists.ts";
import { keptImportRisks } from "./kept-imports.ts";
import { nameList } from "./name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY, liveBrokers, readSettings, type Settings } from "./optional-reads.ts";
import { newValue, valueRisk, type SettingRisk, type ValueOf } from "./setting-risks.ts";

/** The brokers' names for the settings of topics. */
const BROKER_SETTINGS: ReadonlyMap<string, string> = new Map([
  ["cleanup.policy", "log.cleanup.policy"],
  ["retention.ms", "log.retention.ms"],
  ["retention.bytes", "log.retention.bytes"],
  ["local.retention.ms", "log.local.retention.ms"],
  ["local.retention.bytes", "log.local.retention.bytes"],
  ["delete.retention.ms", "log.cleaner.delete.retention.ms"],
  ["min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"],
  ["max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"],
  ["min.insync.replicas", "min.insync.replicas"],
  ["max.message.bytes", "message.max.bytes"],
  ["message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms"],
  ["message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"],
  ["flush.ms", "log.flush.interval.ms"],
  ["flush.messages", "log.flush.interval.messages"],
  ["unclean.leader.election.enable", "unclean.leader.election.enable"],
]);

/** The static settings that apply, in this order, if a setting has no value. */
const FALLBACKS = [
  { of: "log.retention.ms", name: "log.retention.minutes", unitMs: 60_000 },
  { of: "log.retention.ms", name: "log.retention.hours", unitMs: 3_600_000 },
  { of: "log.flush.interval.ms", name: "log.flush.scheduler.interval.ms", unitMs: 1 },
] as const;

const ALL_NAMES = [...BROKER_SETTINGS.values(), ...FALLBACKS.map(({ name }) => name)];

/** The values that a topic without settings of its own has on one of the brokers. */
export async function readTopicDefaults(cluster: Cluster): Promise<ValueOf> {
  const [present] = await readSettings(cluster, liveBrokers(cluster).slice(0, 1), ALL_NAMES);
  return valuesOnBroker(present ?? new Map(), new Map(), false).before;
}

export async function brokerDefaultRisks(
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
): Promise<SettingRisk[]> {
  const byName = new Map(changes.map((change) => [change.name, change]));
  const changed = [...BROKER_SETTINGS].filter(([, name]) => byName.has(name));
  if (changed.length === 0) return [];
  const isForAll = resource.name === "";
  // A controller does not know the files of the brokers.
  const brokers: Settings[] = cluster.isOfControllers
    ? [new Map()]
    : await readSettings(cluster, isForAll ? liveBrokers(cluster) : [resource], ALL_NAMES);
  const owner = isForAll ? "all brokers" : `broker ${resource.name}`;
  const values = brokers.map((present) => valuesOnBroker(present, byName, isForAll));
  const risks: SettingRisk[] = [];
  for (const [setting, name] of changed) {
    const texts = new Map(
      values.flatMap(({ before, after }) => {
        const text = valueRisk(setting, before, after);
        return text === undefined ? [] : [[text, after(setting)] as const];
      }),
    );
    if (texts.size === 0) continue;
    const topics = await inheritingTopics(cluster, setting, byName.has("log.cleanup.policy"));
    for (const [text, inherited] of texts)
      risks.push({
        setting,
        topics: topics ?? [],
        inherited,
        message: `${name} of ${owner} ${text}. ${topicsText(topics)}`,
      });
  }
  if (byName.has("log.retention.ms")) {
    const topics = await inheritingTopics(cluster, "retention.ms", false);
    pushAll(risks, await keptImportRisks(cluster, topics ?? [], values[0]?.after("retention.ms")));
  }
  const raise = values.map(raiseOf).find((one) => one !== undefined);
  if (raise === undefined) return risks;
  const topics = await inheritingTopics(cluster, MIN_INSYNC, false);
  return [...risks, ...(await blockedWriteRisks(cluster, topics, raise))];
}

function topicsText(topics: readonly string[] | undefined): string {
  if (topics === undefined)
    return "The topics that inherit it cannot be listed, so no recovery point is made.";
  return topics.length === 0
    ? "It concerns no topic that you can see."
    : `These topics inherit it: ${nameList(topics)}.`;
}

function valuesOnBroker(
  present: Settings,
  changes: ReadonlyMap<string, ConfigChange>,
  isForAll: boolean,
): Record<"before" | "after", ValueOf> {
  const before = (ofTopic: string): string | undefined => {
    const name = BROKER_SETTINGS.get(ofTopic) ?? "";
    return present.get(name)?.value ?? fallbackOf(present, name);
  };
  const after = (ofTopic: string): string | undefined => {
    const name = BROKER_SETTINGS.get(ofTopic) ?? "";
    const [entry, change] = [present.get(name), changes.get(name)];
    if (change === undefined || (isForAll && entry?.source === "broker")) return before(ofTopic);
    const removed = isForAll ? "brokerDefault" : "broker";
    return (
      newValue(change, entry?.value) ??
      entry?.synonyms.find((synonym) => synonym.name === name && synonym.source !== removed)
        ?.value ??
      fallbackOf(present, name)
    );
  };
  return { before, after };
}

function fallbackOf(present: Settings, setting: string): string | undefined {
  for (const { of, name, unitMs } of FALLBACKS) {
    // While a dynamic value hides such a setting, brokers report its default, and only the synonyms have its value.
    const entry = present.get(name);
    const value = entry?.synonyms.find((synonym) => synonym.name === name)?.value ?? entry?.value;
    if (of === setting && typeof value === "string") return String(Number(value) * unitMs);
  }
  return undefined;
}

/** A topic whose settings cannot be read counts as inheriting. */
async function inheritingTopics(
  cluster: Cluster,
  setting: string,
  changesPolicy: boolean,
): Promise<string[] | undefined> {
  const listed = cluster.isOfControllers
    ? undefined
    : await orUnknown(listTopics(cluster, BRIEFLY));
  if (listed === undefined) return undefined;
  const resources = listed.map(({ name }) => ({ type: "topic", name }) as const);
  const described = await readSettings(cluster, resources, [setting, "cleanup.policy"]);
  return listed.flatMap(({ name }, index) => {
    const present = described[index];
    const isOnlyCompacted = !changesPolicy && present?.get("cleanup.policy")?.value === "compact";
    if (isOnlyCompacted && setting.startsWith("retention.")) return [];
    return present?.get(setting)?.source === "topic" ? [] : name;
  });
}
