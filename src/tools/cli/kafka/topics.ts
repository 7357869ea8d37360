import { planTopicAlteration } from "../../changes/topics/topic-alteration.ts";
import { planTopicCreation } from "../../changes/topics/topic-creation.ts";
import { planTopicDeletion } from "../../changes/topics/topic-deletion.ts";
import {
  ConfigResourceType,
  type ConfigEntry,
} from "../../../libraries/client/calls/config-values.ts";
import { describeConfigs } from "../../../libraries/client/calls/configs.ts";
import {
  describeTopics,
  listTopics,
  type PartitionDescription,
  type TopicDescription,
} from "../../../libraries/client/calls/describe-topics.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import {
  withTargets,
  type TargetedPartition,
  type TargetedTopic,
} from "../../../libraries/client/calls/target-replicas.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../command-line/command.ts";
import { dryRunOption } from "../command-line/common-options.ts";
import { flag, givenOf, pairs, text, texts, whole } from "../command-line/option.ts";
import {
  refuseWith,
  refuseWithout,
  warnAlways,
  warnWith,
  warnWithout,
} from "../command-line/flag-rules.ts";
import { wholeName } from "../parsing/name-patterns.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { printWarnings } from "../terminal/warnings.ts";
import { write } from "../terminal/terminal.ts";
import {
  kafkaCommand,
  kafkaOptions,
  needed,
  oneAction,
  refuseFlags,
  warn,
  type ToolCall,
} from "./options.ts";
import { runPlan, throwFirstError } from "./plans.ts";

/** Filters of `--describe`. */
const FILTERS = [
  "under-replicated-partitions",
  "unavailable-partitions",
  "under-min-isr-partitions",
  "at-min-isr-partitions",
  "topics-with-overrides",
] as const;
const FILTER_FLAGS = FILTERS.map((name) => `--${name}`).join(" ");

/** Prints the same text as Kafka's tool, because scripts parse it. */
export const kafkaTopics = kafkaCommand({
  name: "kafka-topics",
  options: {
    ...kafkaOptions,
    list: flag({ about: "list the names, one per line" }),
    describe: flag({ about: "show partitions and settings" }),
    create: flag({ about: "create a topic" }),
    delete: flag({ about: "delete topics" }),
    alter: flag({ about: "add partitions" }),
    topic: texts({ takes: "name", about: "name or regular expression", completes: "topics" }),
    "topic-id": text({ takes: "id", about: "describe the topic with this id" }),
    partitions: whole({ takes: "count", min: 1, about: "number of partitions" }),
    "replication-factor": whole({ takes: "count", min: 1, about: "number of replicas" }),
    "replica-assignment": text({
      takes: "brokers",
      about:
        "assign partitions to brokers: 1:2,2:3 (commas between partitions, colons between replicas)",
    }),
    config: pairs({
      takes: "name=value",
      about: "a setting of the new topic",
      completes: "topic-configs",
    }),
    "delete-config": text({ takes: "name", about: "removed in Kafka 4.0", hidden: true }),
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    "if-not-exists": flag({ about: "ignore a topic that already exists" }),
    "exclude-internal": flag({ about: "leave out internal topics" }),
    "under-replicated-partitions": flag({
      about: "describe only partitions with replicas out of sync",
    }),
    "unavailable-partitions": flag({ about: "describe only partitions without a leader" }),
    "under-min-isr-partitions": flag({
      about: "describe only partitions with fewer replicas in sync than min.insync.replicas",
    }),
    "at-min-isr-partitions": flag({
      about: "describe only partitions with exactly min.insync.replicas in sync",
    }),
    "topics-with-overrides": flag({ about: "describe only topics with changed settings" }),
    "partition-size-limit-per-response": whole({
      takes: "count",
      min: 1,
      about: "maximum partitions per response of a broker",
    }),
    ...dryRunOption,
  },
  rules: [
    refuseWithout("--config", "--create", "use kafka-configs --alter --add-config"),
    refuseWithout(FILTER_FLAGS, "--describe"),
    refuseWith(FILTER_FLAGS, FILTER_FLAGS),
    warnAlways("--delete-config", "use kafka-configs instead"),
    warnWithout("--topic-id --partition-size-limit-per-response", "--describe"),
    warnWith("--exclude-internal", "--create"),
    warnWith("--partitions --replica-assignment", "--list --describe --delete"),
    warnWithout("--replication-factor --if-not-exists", "--create"),
    warnWith("--if-exists", "--list --create"),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const action = oneAction(options, ["list", "describe", "create", "delete", "alter"]);
    check(options, action);
    const actions = { list, describe, create, delete: remove, alter };
    await actions[action]({ terminal, cluster: await connect(), options });
    return ExitCode.ok;
  },
});

type Call = ToolCall<typeof kafkaTopics>;

function check(options: Options<typeof kafkaTopics>, action: string): void {
  if (action === "create" && new Set(options.topic).size > 1)
    throw usageProblem("--create takes one --topic");
  if (options["delete-config"] !== undefined && options.alter && options.partitions === undefined) {
    throw usageProblem(
      "--delete-config is no longer supported",
      "use kafka-configs --alter --delete-config",
    );
  }
}

/** The topics whose whole name matches the regular expression of `--topic`; all topics without it. */
async function matching(
  cluster: Cluster,
  options: Options<typeof kafkaTopics>,
): Promise<readonly TopicDescription[]> {
  const topics = await listTopics(cluster, { includeInternal: !options["exclude-internal"] });
  const patterns = options.topic.map(topicPattern);
  if (patterns.length === 0) return topics;
  return topics.filter(({ name }) => patterns.some((pattern) => pattern.test(name)));
}

/** As in Kafka, a comma means "or", blanks and outer quotes are ignored, and `-` and `_` may be escaped. */
function topicPattern(text: string): RegExp {
  const bare = text.trim().replaceAll(/ |^["']+|["']+$/g, "");
  return wholeName(bare.replaceAll(",", "|").replaceAll("\\-", "\\x2d").replaceAll("\\_", "_"));
}

function missing(options: Options<typeof kafkaTopics>): Problem {
  const topic = options.topic.join(",");
  return new Problem(
    "MLD3010",
    `Error while executing topic command : Topic '${topic}' does not exist as expected`,
    {
      exitCode: ExitCode.notFound,
    },
  );
}

async function list({ terminal, cluster, options }: Call): Promise<void> {
  const topics = await matching(cluster, options);
  await write(terminal.stdout, topics.map(({ name }) => `${name}\n`).join(""));
}

async function describe({ terminal, cluster, options }: Call): Promise<void> {
  const id = options["topic-id"];
  if (id !== undefined && options.topic.length > 0)
    await printWarnings(terminal, ["--topic has no effect with --topic-id"]);
  const names =
    id === undefined
      ? (await matching(cluster, options)).map(({ name }) => name)
      : [{ topicId: id }];
  const asked = id !== undefined || options.topic.length > 0;
  if (names.length === 0 && asked && !options["if-exists"]) throw missing(options);
  const limit = options["partition-size-limit-per-response"];
  const described = await describeTopics(cluster, names, { partitionsPerAnswer: limit });
  const topics = described.flatMap((outcome) => {
    const isGone = outcome.error !== undefined && options["if-exists"];
    return isGone ? [] : [valueOf(outcome)];
  });
  const configs = await configsOf(cluster, topics);
  for (const topic of await withTargets(cluster, topics)) {
    const set = (configs.get(topic.name) ?? []).filter(({ isDefault }) => !isDefault);
    await write(terminal.stdout, descriptionOf(topic, set, options));
  }
}

async function configsOf(
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<ReadonlyMap<string, readonly ConfigEntry[]>> {
  const resources = topics.map(({ name }) => ({ type: ConfigResourceType.topic, name }));
  const outcomes = await describeConfigs(cluster, resources);
  return new Map(outcomes.map(({ value }, index) => [topics[index]?.name ?? "", value ?? []]));
}

function descriptionOf(
  { name, topicId, partitions, replicationFactor }: TargetedTopic,
  configs: readonly ConfigEntry[],
  options: Options<typeof kafkaTopics>,
): string {
  const [filter] = givenOf(options, FILTERS);
  const settings = configs.map((config) => `${config.name}=${config.value ?? ""}`).join(",");
  const head =
    `Topic: ${name}\tTopicId: ${topicId ?? ""}\tPartitionCount: ${partitions.length}` +
    `\tReplicationFactor: ${replicationFactor}\tConfigs: ${settings}\n`;
  if (filter === "topics-with-overrides") {
    return configs.some(({ source }) => source === "topic") ? head : "";
  }
  const minIsr = Number(
    configs.find((config) => config.name === "min.insync.replicas")?.value ?? 1,
  );
  const shown = partitions.filter((partition) => isShown(partition, filter, minIsr));
  const lines = shown.map((partition) => partitionLine(name, partition));
  return (filter === undefined ? head : "") + lines.join("");
}

function isShown(
  { leader, isr, isUnderReplicated }: TargetedPartition,
  filter: (typeof FILTERS)[number] | undefined,
  minIsr: number,
): boolean {
  switch (filter) {
    case "under-replicated-partitions":
      return isUnderReplicated;
    case "unavailable-partitions":
      return leader === null;
    case "under-min-isr-partitions":
      return isr.length < minIsr;
    case "at-min-isr-partitions":
      return isr.length === minIsr;
    default:
      return true;
  }
}

function partitionLine(
  topic: string,
  { partition, leader, replicas, isr, eligibleLeaderReplicas, lastKnownElr }: PartitionDescription,
): string {
  const elr = eligibleLeaderReplicas === null ? "N/A" : eligibleLeaderReplicas.join(",");
  const last = lastKnownElr === null ? "N/A" : lastKnownElr.join(",");
  return (
    `\tTopic: ${topic}\tPartition: ${partition}\tLeader: ${leader ?? "none"}\tReplicas: ${replicas.join(",")}` +
    `\tIsr: ${isr.join(",")}\tElr: ${elr}\tLastKnownElr: ${last}\n`
  );
}

/** Parses `1:2,2:3`: commas between partitions, colons between replicas. */
function assignmentsOf(text: string | undefined): number[][] | undefined {
  if (text === undefined || text === "") return undefined;
  return text.split(",").map((partition) =>
    partition.split(":").map((broker) => {
      if (/^\s*\d+\s*$/.test(broker)) return Number(broker);
      throw usageProblem(
        `--replica-assignment does not understand "${text}"`,
        "write 1:2,2:3: commas between partitions, colons between brokers",
      );
    }),
  );
}

const COLLISION_WARNING =
  "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. " +
  "To avoid issues it is best to use either, but not both.";

async function create({ terminal, cluster, options }: Call): Promise<void> {
  const [name = ""] = needed(options, "topic");
  const partitions = options.partitions;
  const replicationFactor = options["replication-factor"];
  const assignments = assignmentsOf(options["replica-assignment"]);
  if (assignments !== undefined && (partitions ?? replicationFactor) !== undefined) {
    throw usageProblem(
      "--replica-assignment cannot be used with --partitions or --replication-factor",
    );
  }
  if (/[._]/.test(name)) await warn(terminal, COLLISION_WARNING);
  const configs = Object.fromEntries(
    Array.from(options.config, ([key, value]) => [key.trim(), value.trim()]),
  );
  const plan = await planTopicCreation(
    cluster,
    [{ name, partitions, replicationFactor, assignments, configs }],
    { validates: options["dry-run"], skipsUnchanged: options["if-not-exists"] },
  );
  const results = await runPlan(terminal, cluster, plan, options);
  throwFirstError(results);
  if (results[0]?.unchanged === true) return;
  if (options["dry-run"]) await reportDryRun(terminal, [`create topic ${name}`]);
  else await write(terminal.stdout, `Created topic ${name}.\n`);
}

async function remove({ terminal, cluster, options }: Call): Promise<void> {
  needed(options, "topic");
  const topics = await matching(cluster, options);
  if (topics.length === 0) {
    if (options["if-exists"]) return;
    throw missing(options);
  }
  // These flags may describe the whole topic, but cannot select a part of it.
  const count = options.partitions ?? assignmentsOf(options["replica-assignment"])?.length;
  if (count !== undefined && topics.some(({ partitions }) => partitions.length !== count))
    refuseFlags(options, "delete", ["partitions", "replica-assignment"]);
  const names = topics.map(({ name }) => name);
  const plan = await planTopicDeletion(cluster, names);
  throwFirstError(await runPlan(terminal, cluster, plan, options));
  if (options["dry-run"])
    await reportDryRun(
      terminal,
      names.map((name) => `delete topic ${name}`),
    );
}

async function alter({ terminal, cluster, options }: Call): Promise<void> {
  needed(options, "topic");
  const count = options.partitions;
  if (count === undefined) throw usageProblem("--alter needs --partitions");
  const topics = await matching(cluster, options);
  if (topics.length === 0) {
    if (options["if-exists"]) return;
    throw missing(options);
  }
  const factor = options["replication-factor"] ?? -1;
  const present = factor === -1 ? [] : await withTargets(cluster, topics);
  if (present.some(({ replicationFactor }) => replicationFactor !== factor))
    throw usageProblem(
      "--alter cannot change the replication factor",
      "use moldau topic alter --replicas",
    );
  const all = assignmentsOf(options["replica-assignment"]);
  const wanted = topics.map(({ name, partitions }) => ({
    name,
    partitions: count,
    // The list starts with the existing partitions, which stay where they are.
    assignments: all?.slice(partitions.length),
  }));
  const plan = await planTopicAlteration(cluster, wanted, { validates: options["dry-run"] });
  throwFirstError(await runPlan(terminal, cluster, plan, options));
  if (options["dry-run"])
    await reportDryRun(
      terminal,
      topics.map(({ name }) => `increase topic ${name} to ${count} partitions`),
    );
}
