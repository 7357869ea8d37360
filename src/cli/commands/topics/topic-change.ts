import type { ConfigChange } from "../../../client/admin/configs.ts";
import type { TopicDescription } from "../../../client/admin/describe-topics.ts";
import type { NewTopic } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { topicAlter, topicCreate, topicDelete, topicEmpty } from "../../specs/topic.ts";
import { withSettingHints } from "../../resources/configs.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { parseNumbers } from "../../parsing/name-patterns.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { missingTopic, topicNames } from "../../resources/topics.ts";
import { carryOutWithUndo } from "../undo.ts";
import { type Plan, UNCHANGED, failedBy } from "../../../changes/plan.ts";
import { planTopicCreation } from "../../../changes/topics/topic-creation.ts";
import { planTopicAlteration } from "../../../changes/topics/topic-alteration.ts";
import { planTopicDeletion } from "../../../changes/topics/topic-deletion.ts";
import { planTopicEmptying } from "../../../changes/topics/topic-emptying.ts";
import type { TopicChange } from "../../../changes/topics/topic-change.ts";

/** `moldau topic create`. The broker checks the request, also with `--dry-run`. */
export async function runCreate(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicCreate>,
): Promise<ExitCode> {
  const configs = Object.fromEntries(options.config);
  const assign = options.assign;
  const wanted = {
    partitions: options.partitions,
    replicationFactor: options.replicas,
  };
  if (assign !== undefined && (wanted.partitions ?? wanted.replicationFactor) !== undefined) {
    throw usageProblem("--assign cannot be used with --partitions or --replicas");
  }
  const assignments = assign?.split("/").map((brokers) => parseNumbers(brokers, assign));
  const topics = args.map((name): NewTopic => ({ name, ...wanted, configs, assignments }));
  return withCluster(terminal, options, async (cluster) => {
    const plan = await planTopicCreation(cluster, topics, {
      validates: options["dry-run"],
      skipsUnchanged: options["if-not-exists"],
    });
    return carryOut(
      terminal,
      options,
      await withSettingHints(plan, Object.keys(configs), topicSettingNames),
    );
  });
}

/** The names of all topic settings. */
async function topicSettingNames(): Promise<readonly string[]> {
  const { topicSettings } = await import("../../../config/settings/topic-settings.ts");
  return topicSettings.map(({ name }) => name);
}

/** Lists missing topics last, with the most similar name. With `--if-exists` they are no error. */
async function carryOutForTopics<C extends TopicChange>(
  terminal: Terminal,
  options: Options<typeof topicAlter | typeof topicDelete | typeof topicEmpty>,
  cluster: Cluster,
  plan: Plan<C>,
): Promise<ExitCode> {
  const changes = plan.changes.filter(({ lookupError }) => lookupError === undefined);
  for (const change of plan.changes) {
    const { name, lookupError } = change;
    if (lookupError === undefined) continue;
    if (lookupError.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw lookupError;
    changes.push({
      ...change,
      ...(options["if-exists"] ? UNCHANGED : failedBy(await missingTopic(cluster, name))),
    });
  }
  return carryOutWithUndo(terminal, options, cluster, { ...plan, changes });
}

/** `moldau topic alter`. */
export async function runAlter(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicAlter>,
): Promise<ExitCode> {
  const partitions = options.partitions;
  const replicas = options.replicas;
  const configs: ConfigChange[] = [
    ...[...options.config].map(([name, value]) => ({ name, value })),
    ...options.unset.map((name) => ({ name, value: null })),
  ];
  if (replicas !== undefined) {
    if (partitions !== undefined || configs.length > 0) {
      throw usageProblem("--replicas cannot be used with other changes", "run the command twice");
    }
    const { runResize } = await import("./topic-move.ts");
    return runResize(terminal, args, options, replicas);
  }
  if (options.throttle !== undefined || options["no-wait"]) {
    throw usageProblem("--throttle and --no-wait need --replicas");
  }
  if (partitions === undefined && configs.length === 0) {
    throw usageProblem(
      "there is nothing to alter",
      "add -p, --replicas, -c name=value or --unset name",
    );
  }
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    const wanted = names.map((name) => ({ name, partitions, configs }));
    const plan = await planTopicAlteration(cluster, wanted, {
      validates: options["dry-run"],
      skipsUnchanged: true,
    });
    const hinted = await withSettingHints(
      plan,
      configs.map(({ name }) => name),
      topicSettingNames,
    );
    return carryOutForTopics(terminal, options, cluster, hinted);
  });
}

/** `moldau topic delete`. */
export function runDelete(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicDelete>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    return carryOutForTopics(terminal, options, cluster, await planTopicDeletion(cluster, names));
  });
}

/** `moldau topic empty`: deletes records up to the high watermark. */
export function runEmpty(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof topicEmpty>,
): Promise<ExitCode> {
  const only = options.partition;
  const numbers = only === undefined ? undefined : parseNumbers(only);
  return withCluster(terminal, options, async (cluster) => {
    const names = await topicNames(cluster, args, options);
    const plan = await planTopicEmptying(cluster, names, {
      select: (topic) => selectPartitions(topic, numbers),
      skipsUnchanged: true,
    });
    return carryOutForTopics(terminal, options, cluster, plan);
  });
}

function selectPartitions(
  topic: TopicDescription,
  numbers: readonly number[] | undefined,
): TopicDescription["partitions"] {
  if (numbers === undefined) return topic.partitions;
  const there = topic.partitions.map(({ partition }) => partition);
  const missing = numbers.find((number) => !there.includes(number));
  if (missing !== undefined) {
    throw usageProblem(
      `${topic.name} has no partition ${missing}; it has 0 to ${there.length - 1}`,
    );
  }
  return topic.partitions.filter(({ partition }) => numbers.includes(partition));
}
