import { isCleanupSetting, resumeCleanupCommand } from "../../../common/core/restored-topic.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { KafkaError } from "../errors/errors.ts";
import type { AnyTopic } from "../topics/topic.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { flag } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import type { ConfigEntry } from "./config-values.ts";
import { alterConfigs, describeConfigs } from "./configs.ts";
import { describeTopics, type TopicDescription } from "./describe-topics.ts";
import { only } from "./outcome.ts";
import { callOptions } from "./requests/routes.ts";
import { describeRestored } from "./restored-topics.ts";
import { createPartitions, createTopics } from "./topics.ts";
import { withTargets } from "./target-replicas.ts";

/** A difference between a topic and its declaration. */
export interface TopicDifference {
  /** `partitions`, `replicationFactor`, or the name of a setting. */
  readonly what: string;
  readonly wanted: string | number;
  /** The topic's actual value; null for a setting that the broker does not support. */
  readonly found: string | number | null;
}

/** The topic exists, but differs from its declaration. Nothing was changed. */
export class TopicMismatch extends KafkaError {
  override readonly name: string = "TopicMismatch";
  readonly topic: string;
  readonly differences: readonly TopicDifference[];

  constructor(topic: string, differences: readonly TopicDifference[], remedy: string) {
    const list = differences.map(differenceText).join("; ");
    super(`topic ${topic} differs from its declaration: ${list}`, {
      code: "TOPIC_MISMATCH",
      context: { topic },
      remedy,
    });
    this.topic = topic;
    this.differences = differences;
  }
}

export const ensureOptions = declareOptions({
  ...callFields,
  /** Adds missing partitions. Existing keys may then map to different partitions. */
  grow: flag(),
  /** Changes settings whose values differ from the declaration. */
  alter: flag(),
});

/** What may be changed in an existing topic. Default: nothing. */
export interface EnsureOptions extends TypeOf<typeof ensureOptions>, Named {}

/** The result of {@link ensureTopic}. */
export interface EnsuredTopic {
  readonly topic: string;
  readonly result: "created" | "unchanged" | "altered";
  /** The changes, if the result is `altered`. */
  readonly differences: readonly TopicDifference[];
}

/**
 * Creates a topic as declared. If it exists, compares the number of partitions, the replication factor, and the
 * settings in the declaration. Calling it again, or from several programs at once, is safe. Cleanup that a restore
 * has suspended stays suspended, and is no difference.
 *
 * @throws TopicMismatch if it differs, unless the options allow the change
 */
export async function ensureTopic(
  cluster: Cluster,
  topic: AnyTopic,
  options: EnsureOptions = {},
): Promise<EnsuredTopic> {
  const deadline = cluster.deadline(options);
  const [described] = await describeTopics(cluster, [topic.name], callOptions(deadline));
  let found = described?.value;
  if (found === undefined) {
    const error = described?.error;
    if (error?.errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw error;
    if (await create(cluster, topic, deadline)) {
      return { topic: topic.name, result: "created", differences: [] };
    }
    // Another program has created it. Wait until a broker knows the topic.
    found = await describe(cluster, topic.name, deadline);
  }
  const settings = await configDifferences(cluster, topic, deadline);
  const differences = [
    ...(await shapeDifferences(cluster, topic, found, deadline)),
    ...(await withoutSuspended(cluster, topic.name, settings, { ...options, deadline })),
  ];
  if (differences.length === 0) {
    return { topic: topic.name, result: "unchanged", differences };
  }
  const stuck = differences.filter((difference) => !canApply(difference, options));
  if (stuck.length > 0) throw new TopicMismatch(topic.name, stuck, remedyFor(stuck));
  await applyDifferences(cluster, topic.name, differences, deadline);
  return { topic: topic.name, result: "altered", differences };
}

/** Ensures the topics at the same time. Rejects with the first error, but only when no change is in progress. */
export async function ensureTopics(
  cluster: Cluster,
  topics: readonly AnyTopic[],
  options: EnsureOptions = {},
): Promise<readonly EnsuredTopic[]> {
  const results = topics.map((topic) => ensureTopic(cluster, topic, options));
  await Promise.allSettled(results);
  return await Promise.all(results);
}

/** Returns false if the topic exists meanwhile. */
async function create(cluster: Cluster, topic: AnyTopic, deadline: Deadline): Promise<boolean> {
  const { name, partitions, replicationFactor, config } = topic;
  const [outcome] = await createTopics(
    cluster,
    [{ name, partitions, replicationFactor, config }],
    callOptions(deadline),
  );
  if (outcome?.error === undefined) return true;
  if (outcome.error.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return false;
  throw outcome.error;
}

function describe(cluster: Cluster, name: string, deadline: Deadline): Promise<TopicDescription> {
  return deadline.retry(async () =>
    only(await describeTopics(cluster, [name], callOptions(deadline))),
  );
}

async function shapeDifferences(
  cluster: Cluster,
  wanted: AnyTopic,
  found: TopicDescription,
  deadline: Deadline,
): Promise<TopicDifference[]> {
  const differences: TopicDifference[] = [];
  const { partitions, replicationFactor } = wanted;
  if (partitions !== undefined && partitions !== found.partitions.length) {
    differences.push({ what: "partitions", wanted: partitions, found: found.partitions.length });
  }
  if (replicationFactor === undefined) return differences;
  if (found.partitions.every(({ replicas }) => replicas.length === replicationFactor))
    return differences;
  const [targeted] = await withTargets(cluster, [found], callOptions(deadline));
  // Few applications may list moves, and a move must not keep them from starting.
  const known = (targeted?.partitions ?? []).filter(
    ({ target, replicas }) => target !== null || replicas.length <= replicationFactor,
  );
  if (known.length < found.partitions.length) {
    cluster.logger.warn(
      `topic ${found.name} lists more replicas than declared, perhaps because it is being moved`,
    );
  }
  const other = known
    .map(({ target, replicas }) => (target ?? replicas).length)
    .find((count) => count !== replicationFactor);
  if (other !== undefined) {
    differences.push({ what: "replicationFactor", wanted: replicationFactor, found: other });
  }
  return differences;
}

async function configDifferences(
  cluster: Cluster,
  { name, config }: AnyTopic,
  deadline: Deadline,
): Promise<TopicDifference[]> {
  const names = Object.keys(config);
  if (names.length === 0) return [];
  const resource = { type: "topic", name } as const;
  const options = { ...callOptions(deadline), names, includeSynonyms: false };
  const found = only(await describeConfigs(cluster, [resource], options));
  const entries = new Map(found.map((entry) => [entry.name, entry]));
  return Object.entries(config).flatMap(([what, wanted]) => {
    const entry = entries.get(what);
    if (entry !== undefined && isSameValue(entry, wanted)) return [];
    return [{ what, wanted, found: entry?.value ?? null }];
  });
}

/** The start of an application must neither fail because of a restore, nor let the restored records expire. */
async function withoutSuspended(
  cluster: Cluster,
  topic: string,
  differences: readonly TopicDifference[],
  { alter, deadline }: EnsureOptions & { readonly deadline: Deadline },
): Promise<readonly TopicDifference[]> {
  if (!differences.some(({ what }) => isCleanupSetting(what))) return differences;
  const { suspended } = only(await describeRestored(cluster, [topic], callOptions(deadline)));
  if (suspended.length === 0) return differences;
  cluster.logger.warn("the cleanup of a restored topic stays suspended", {
    topic,
    remedy: resumeCleanupCommand(topic),
  });
  return differences.filter(({ what }) =>
    alter === true ? !isCleanupSetting(what) : suspended.every(({ name }) => name !== what),
  );
}

const INTEGER = /^\s*[+-]?\d{1,30}\s*$/;

/** Whether two texts are the same value for Kafka: `a, b` and `b,a` as lists, `TRUE` and `true`. */
export function isSameValue(entry: Pick<ConfigEntry, "type" | "value">, wanted: string): boolean {
  const { value, type } = entry;
  if (value === null) return wanted === "";
  switch (type) {
    case "int":
    case "short":
    case "long":
      // A number cannot tell longs beyond 2^53 apart.
      if (INTEGER.test(value) && INTEGER.test(wanted)) return BigInt(value) === BigInt(wanted);
      return Number(value) === Number(wanted);
    case "double":
      return Number(value) === Number(wanted);
    case "boolean":
      return value.toLowerCase() === wanted.trim().toLowerCase();
    case "list":
      return listText(value) === listText(wanted);
    default:
      return value === wanted.trim();
  }
}

/** The items of a list in a fixed order. For settings of topics the order has no meaning. */
function listText(value: string): string {
  const items = value.split(",").map((item) => item.trim());
  return [...new Set(items)].sort().join(",");
}

function canApply({ what, wanted, found }: TopicDifference, options: EnsureOptions): boolean {
  if (what === "replicationFactor") return false;
  if (what !== "partitions") return options.alter === true && found !== null;
  return options.grow === true && Number(wanted) > Number(found);
}

async function applyDifferences(
  cluster: Cluster,
  topic: string,
  differences: readonly TopicDifference[],
  deadline: Deadline,
): Promise<void> {
  const changes: Record<string, string | number> = {};
  for (const { what, wanted } of differences) {
    if (what === "partitions") {
      const grown = { topic, count: Number(wanted) };
      only(await createPartitions(cluster, [grown], callOptions(deadline)));
    } else changes[what] = wanted;
  }
  if (Object.keys(changes).length === 0) return;
  const alteration = { resource: { type: "topic", name: topic } as const, changes };
  only(await alterConfigs(cluster, [alteration], callOptions(deadline)));
}

function differenceText({ what, wanted, found }: TopicDifference): string {
  return `${what} ${found ?? "is missing"} instead of ${wanted}`;
}

function remedyFor(differences: readonly TopicDifference[]): string {
  const has = (what: string): boolean => differences.some((difference) => difference.what === what);
  if (has("replicationFactor")) {
    return "Reassign its partitions, or declare the replication factor that it has.";
  }
  const partitions = differences.find(({ what }) => what === "partitions");
  if (partitions === undefined)
    return "Pass { alter: true } to set these settings, or declare the values that it has.";
  const options = differences.length > 1 ? "grow: true, alter: true" : "grow: true";
  return Number(partitions.wanted) > Number(partitions.found)
    ? `Pass { ${options} } to add partitions; keys then go to other partitions than before.`
    : "A topic cannot lose partitions: declare as many as it has, or make a new topic.";
}
