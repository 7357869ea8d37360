import {
  ConfigResourceType,
  type ConfigEntry,
  type ConfigSource,
} from "../../../libraries/client/calls/config-values.ts";
import { describeConfigs, type ConfigResource } from "../../../libraries/client/calls/configs.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { KafkaError } from "../../../libraries/client/errors/errors.ts";
import { Problem, problemOf, usageProblem } from "../terminal/problem.ts";
import { CONFIG_TYPES } from "../parsing/choices.ts";
import { nearest } from "../../../common/core/nearest-name.ts";
import { valueWithout } from "../../changes/settings/present-settings.ts";
import type { Change, Plan } from "../../changes/plan.ts";
import { shape, field, nullable, type ItemOf } from "../output/shape.ts";
import { hideLogins } from "../../../common/core/settings/hide-logins.ts";

const sources: Readonly<Partial<Record<ConfigSource, string>>> = {
  brokerDefault: "all brokers",
  static: "file",
};

/** Where a value is set, in words. */
export function sourceText(source: ConfigSource): string {
  return sources[source] ?? source;
}

export type ConfigTypeWord = (typeof CONFIG_TYPES)[number];

const types: Readonly<Record<ConfigTypeWord, ConfigResourceType>> = {
  topic: ConfigResourceType.topic,
  broker: ConfigResourceType.broker,
  "broker-logger": ConfigResourceType.brokerLogger,
  group: ConfigResourceType.group,
  "client-metrics": ConfigResourceType.clientMetrics,
};

/** The name that stands for the settings of all brokers. */
const DEFAULT_BROKER = "default";

/** Parses a type, in singular or plural. */
export function configType(text: string): ConfigTypeWord {
  const type = CONFIG_TYPES.find((one) => one === text || `${one}s` === text);
  if (type !== undefined) return type;
  const near = nearest(text, CONFIG_TYPES);
  throw usageProblem(
    `there is no type "${text}"`,
    near === undefined ? `use one of ${CONFIG_TYPES.join(", ")}` : `did you mean: ${near}`,
  );
}

/** The resource with a type and a name, as the command line writes them. */
export function configResource(type: ConfigTypeWord, name: string): ConfigResource {
  if (type === "broker" && name === DEFAULT_BROKER) return { type: types[type], name: "" };
  if ((type === "broker" || type === "broker-logger") && !/^\d+$/.test(name)) {
    throw usageProblem(`"${name}" is not a broker id`, "see: moldau broker list");
  }
  return { type: types[type], name };
}

export const configShape = shape("Config", "one setting of a topic, broker, group …", {
  type: field.text("topic, broker, broker-logger, group or client-metrics"),
  name: field.text("name of the topic, broker …; empty for all brokers"),
  setting: field.text("name of the setting"),
  value: nullable(field.text("null if it is secret or not set")),
  source: field.text("where it is set: topic, broker, all brokers, file, group, default, …"),
  default: nullable(field.text("value without this setting; null if unknown")),
  kind: field.text("boolean, string, int, list, …; empty if unknown"),
  readOnly: field.boolean("whether changing it needs a restart"),
  sensitive: field.boolean("whether the value is secret"),
  synonyms: field.rows("all places where it is set; the first one takes precedence", {
    setting: field.text(""),
    value: nullable(field.text("")),
    source: field.text(""),
  }),
  documentation: nullable(field.text("Kafka's documentation")),
});

export type ConfigRow = ItemOf<typeof configShape>;

/** The settings of one resource as rows of the output. */
export async function configRows(
  cluster: Cluster,
  type: ConfigTypeWord,
  resource: ConfigResource,
): Promise<ConfigRow[]> {
  const [described] = await describeConfigs(cluster, [resource], { includeDocumentation: true });
  const entries = described === undefined ? [] : valueOf(described);
  return entries
    .map((entry) => rowOf(type, resource, entry))
    .sort((a, b) => (a.setting < b.setting ? -1 : 1));
}

function rowOf(type: ConfigTypeWord, resource: ConfigResource, entry: ConfigEntry): ConfigRow {
  const inherited = valueWithout(entry, resource);
  const fallback = inherited && hideLogins(inherited);
  return {
    type,
    name: resource.name,
    setting: entry.name,
    value: entry.value && hideLogins(entry.value),
    source: sourceText(entry.source),
    default: fallback ?? null,
    kind: entry.type === "unknown" ? "" : entry.type,
    readOnly: entry.isReadOnly,
    sensitive: entry.isSensitive,
    synonyms: entry.synonyms.map(({ name, value, source }) => ({
      setting: name,
      value: value && hideLogins(value),
      source: sourceText(source),
    })),
    documentation: entry.documentation,
  };
}

/** Adds the most similar name to each error of a plan that is about an unknown setting. */
export async function withSettingHints<C extends Change>(
  plan: Plan<C>,
  asked: readonly string[],
  known: () => Iterable<string> | Promise<Iterable<string>>,
): Promise<Plan<C>> {
  const explain = async <T extends { readonly error?: unknown }>(result: T): Promise<T> =>
    result.error instanceof KafkaError && result.error.code === "INVALID_CONFIG"
      ? { ...result, error: explainSetting(result.error, asked, new Set(await known())) }
      : result;
  const changes: C[] = [];
  for (const change of plan.changes)
    changes.push(
      change.settled === undefined ? change : { ...change, settled: await explain(change.settled) },
    );
  return {
    ...plan,
    changes,
    apply: async (open) => Promise.all((await plan.apply(open)).map(explain)),
  };
}

function explainSetting(
  error: KafkaError,
  asked: readonly string[],
  names: ReadonlySet<string>,
): KafkaError | Problem {
  const wrong = asked.find((name) => !names.has(name) && error.message.includes(name));
  const near = wrong === undefined ? undefined : nearest(wrong, names);
  if (near === undefined) return error;
  const { code, message } = problemOf(error);
  return new Problem(code, message, { remedy: `did you mean: ${near}`, cause: error });
}
