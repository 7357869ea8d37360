import { isSameValue } from "../../libraries/client/calls/ensure.ts";
import { raiseOf } from "../changes/risks/blocked-writes.ts";
import type { MoldauError } from "../../common/core/errors.ts";
import { nearest } from "../../common/core/nearest-name.ts";
import { countText } from "../../common/core/quantity-text.ts";
import { isCleanupSetting, resumeCleanupCommand } from "../../common/core/restored-topic.ts";
import { problemAt, refusalAt } from "./apply-problem.ts";
import type { TopicChange } from "./change.ts";
import { NO_SETTINGS, placeOf, type DeclaredTopic } from "./declaration.ts";
import type { ObservedTopic } from "./observe.ts";
import {
  inheritedValue,
  morePartitionsRisk,
  topicRisks,
  valuesOfTopic,
  WRITE_LIMITS,
} from "../changes/risks/setting-risks.ts";
import {
  FOLLOWER_REPLICAS,
  LEADER_REPLICAS,
  parseThrottleList,
} from "../changes/placement/throttles/throttle-list.ts";
import type { Difference } from "../changes/plan.ts";

/** The change that makes a topic as declared. `program` is the stream program that owns the topic. */
export function planTopic(
  topic: DeclaredTopic,
  found: ObservedTopic | undefined,
  program?: string,
): TopicChange {
  if (found === undefined) return creationOf(topic);
  const { name, where, partitions } = topic;
  const config = new Map(
    [...topic.config].filter(([setting, value]) => {
      const entry = found.config.get(setting);
      // An inherited value is set too, because otherwise a change of the broker's default would change the topic.
      if (entry?.source !== "topic") return value !== null;
      return value === null || !isSameValue(entry, value);
    }),
  );
  const deferral = deferSettings(name, found, config);
  const count = found.replicas.length;
  const growTo = partitions !== undefined && partitions > count ? partitions : undefined;
  const differences = [...config].map(([field, value]): Difference => {
    const entry = found.config.get(field);
    const before = entry?.value ?? null;
    const isPinned = entry?.source !== "topic" && before === value;
    const after = value ?? inheritedValue(entry) ?? "(default)";
    return { field, before: isPinned ? `${before} (inherited)` : before, after };
  });
  const risks: string[] = [];
  const warnings: string[] = [];
  for (const { setting, message } of topicRisks(name, found.config, config))
    (WRITE_LIMITS.has(setting) ? warnings : risks).push(message);
  if (growTo !== undefined) {
    differences.unshift({ field: "partitions", before: String(count), after: String(growTo) });
    risks.push(morePartitionsRisk(name));
  }
  const minInsyncRaise = raiseOf(valuesOfTopic(found.config, config));
  const refusal =
    internalRefusal(topic, found, program) ??
    shapeRefusal(topic, found) ??
    unknownRemoval(topic, found.settingNames ?? [...found.config.keys()]);
  const isUnchanged = differences.length === 0 && refusal === undefined;
  return {
    kind: "topic",
    action: "alter",
    name,
    where,
    topic,
    config: config.size === 0 ? NO_SETTINGS : config,
    growTo,
    differences,
    risks,
    refusal,
    isUnchanged,
    ...(warnings.length > 0 && { warnings }),
    ...(minInsyncRaise !== undefined && { minInsyncRaise }),
    ...(deferral !== "" && { deferral }),
  };
}

/** Takes the settings out of `config` that a restore or a move needs as they are, and says so. */
function deferSettings(
  name: string,
  found: ObservedTopic,
  config: Map<string, string | null>,
): string {
  const cleanup = found.suspended === undefined ? [] : [...config.keys()].filter(isCleanupSetting);
  const throttles = [LEADER_REPLICAS, FOLLOWER_REPLICAS].filter((setting) => {
    if (!config.has(setting)) return false;
    const { owned, claims } = parseThrottleList(found.config.get(setting)?.value ?? null);
    return owned.length + claims.length > 0;
  });
  for (const setting of [...cleanup, ...throttles]) config.delete(setting);
  const sentences: string[] = [];
  if (cleanup.length > 0)
    sentences.push(
      `The topic ${name} was restored, so it keeps its ${cleanup.join(" and ")} until you run "${resumeCleanupCommand(name)}".`,
    );
  if (throttles.length > 0)
    sentences.push(
      `The topic ${name} keeps its ${throttles.join(" and ")} while it has the throttle of a move.`,
    );
  return sentences.join(" ");
}

function creationOf(topic: DeclaredTopic): TopicChange {
  const { name, where, partitions, replicas } = topic;
  const given = [...topic.config].filter(([, value]) => value !== null);
  const config = given.length === topic.config.size ? topic.config : new Map(given);
  const fields: (readonly [string, string | number | null | undefined])[] = [
    ["partitions", partitions],
    ["replicas", replicas],
    ...config,
  ];
  return {
    kind: "topic",
    action: "create",
    name,
    where,
    topic,
    config,
    growTo: undefined,
    differences: fields.map(([field, value]) => ({
      field,
      before: null,
      after: String(value ?? "the broker's default"),
    })),
    risks: [],
    refusal: undefined,
    isUnchanged: false,
  };
}

function internalRefusal(
  { name, where }: DeclaredTopic,
  found: ObservedTopic,
  program: string | undefined,
): MoldauError | undefined {
  if (!found.isInternal && program === undefined) return undefined;
  const owner = program === undefined ? "" : ` of the stream program ${program}`;
  return problemAt(where, `${name} is an internal topic${owner}`, "remove it");
}

function shapeRefusal(topic: DeclaredTopic, found: ObservedTopic): MoldauError | undefined {
  const { name, partitions, replicas } = topic;
  const count = found.replicas.length;
  if (partitions !== undefined && partitions < count) {
    return refusalAt(
      placeOf(topic, "partitions"),
      `the topic ${name} has ${count} partitions, and cannot be reduced to ${partitions}`,
      `write partitions: ${count}`,
    );
  }
  const other = found.replicas.find((one) => one !== replicas);
  if (replicas === undefined || other === undefined) return undefined;
  return refusalAt(
    placeOf(topic, "replicas"),
    `the topic ${name} has ${countText(other, "replica")} instead of ${replicas}`,
    `run moldau topic alter ${name} --replicas ${replicas}; if replicas are being moved, wait for the end`,
  );
}

/** A broker never sees the `null` of a setting that the topic does not have, so a misspelt name would go unnoticed. */
export function unknownRemoval(
  topic: DeclaredTopic,
  known: readonly string[],
): MoldauError | undefined {
  for (const [setting, value] of topic.config) {
    // Brokers do not list their internal settings.
    if (value !== null || known.includes(setting) || setting.startsWith("internal.")) continue;
    const near = nearest(setting, known);
    const remedy = near === undefined ? undefined : `did you mean: ${near}`;
    return refusalAt(placeOf(topic, setting), `topics have no setting ${setting}`, remedy);
  }
  return undefined;
}
