import { failedBy, UNCHANGED, type Plan } from "../../../changes/plan.ts";
import { planTopicAlteration } from "../../../changes/topics/topic-alteration.ts";
import type { TopicChange } from "../../../changes/topics/topic-change.ts";
import { planTopicCreation } from "../../../changes/topics/topic-creation.ts";
import { planTopicDeletion } from "../../../changes/topics/topic-deletion.ts";
import { planTopicEmptying } from "../../../changes/topics/topic-emptying.ts";
import type { ConfigChange } from "../../../../libraries/client/calls/configs.ts";
import type { NewTopic } from "../../../../libraries/client/calls/topics.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../../command-line/command.ts";
import { undoOption, waitOptions } from "../../command-line/common-options.ts";
import { selector, flag, text, texts, whole } from "../../command-line/option.ts";
import { refuseWith, refuseWithout } from "../../command-line/flag-rules.ts";
import { chosenAmong, parseNumbers } from "../../../changes/input/partitions.ts";
import { withSettingHints } from "../../resources/configs.ts";
import { missingTopic, topicNames } from "../../resources/topics.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { carryOutWithUndo } from "../undo.ts";
import { internal, regex, topicsArgument } from "./topic-options.ts";
import { replannable } from "../../../changes/confirmation.ts";
import { addPartitions, createTopic, REPLICAS_MAX } from "../../../changes/declared/topics.ts";
import { flagsOf } from "../../command-line/declared-flags.ts";

const { config, ...counts } = flagsOf(createTopic);

/** The broker checks the request, also with `--dry-run`. */
export const topicCreate = changeCommand({
  name: "topic create",
  about: "Create topics",
  args: [{ name: "<topic...>", about: "names of topics" }],
  options: {
    ...counts,
    assign: text({
      takes: "brokers",
      about: "assign partitions to brokers, preferred leader first: 1,2/2,3/3,1",
    }),
    config,
    "if-not-exists": flag({ about: "ignore topics that already exist" }),
  },
  examples: [
    ["moldau topic create orders -p 6", "six partitions"],
    ["moldau topic create users -c cleanup.policy=compact", "keep the last value of each key"],
    ["moldau topic create orders -p 6 --dry-run", "only check"],
  ],
  rules: [refuseWith("--assign", "--partitions --replicas")],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const { assign, partitions, replicas: replicationFactor, config: configs = {} } = options;
    const assignments = assign?.split("/").map((brokers) => parseNumbers(brokers, assign));
    const topics = args.map((name): NewTopic => ({
      name,
      partitions,
      replicationFactor,
      configs,
      assignments,
    }));
    const cluster = await connect();
    const plan = await planTopicCreation(cluster, topics, {
      validates: options["dry-run"],
      skipsUnchanged: options["if-not-exists"],
    });
    return carryOut(
      terminal,
      options,
      await withSettingHints(plan, Object.keys(configs), topicSettingNames),
    );
  },
});

/** The names of all topic settings. */
async function topicSettingNames(): Promise<readonly string[]> {
  const { topicSettings } = await import("../../../../server/config/settings/topic-settings.ts");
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

export const topicAlter = changeCommand({
  name: "topic alter",
  about: "Add partitions or replicas to topics, or change their settings",
  args: [topicsArgument],
  options: {
    regex,
    internal,
    ...flagsOf(addPartitions),
    replicas: whole({
      takes: "count",
      min: 1,
      max: REPLICAS_MAX,
      about: "new number of replicas of each partition",
    }),
    config,
    unset: texts({
      takes: "name",
      about: "reset a setting to its default",
      completes: "topic-configs",
    }),
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    ...waitOptions,
    ...undoOption,
  },
  examples: [
    ["moldau topic alter orders -p 12 --dry-run", "show the changes"],
    ["moldau topic alter orders --replicas 3", "survive the loss of a broker"],
    ["moldau topic alter orders -c retention.ms=1d", "keep records for a day"],
    ["moldau topic alter -r 'tmp-.*' --unset retention.ms", "reset several topics to the default"],
  ],
  rules: [
    refuseWith("--replicas", "--partitions --config --unset", "run the command twice"),
    refuseWithout("--throttle --no-wait", "--replicas"),
  ],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const partitions = options.partitions;
    const replicas = options.replicas;
    const configs: ConfigChange[] = [
      ...Object.entries(options.config ?? {}).map(([name, value]) => ({ name, value })),
      ...options.unset.map((name) => ({ name, value: null })),
    ];
    if (replicas !== undefined) {
      const { moveTopics } = await import("./topic-move.ts");
      const call = { terminal, args, options, connect };
      return moveTopics(call, (topics) => ({ kind: "resize", topics, replicas }));
    }
    if (partitions === undefined && configs.length === 0) {
      throw usageProblem(
        "there is nothing to alter",
        "add -p, --replicas, -c name=value or --unset name",
      );
    }
    const cluster = await connect();
    const names = await topicNames(cluster, args, options);
    const wanted = names.map((name) => ({ name, partitions, configs }));
    const plan = await replannable(() =>
      planTopicAlteration(cluster, wanted, {
        validates: options["dry-run"],
        skipsUnchanged: true,
      }),
    );
    const hinted = await withSettingHints(
      plan,
      configs.map(({ name }) => name),
      topicSettingNames,
    );
    return carryOutForTopics(terminal, options, cluster, hinted);
  },
});

export const topicDelete = changeCommand({
  name: "topic delete",
  about: "Delete topics with all their records",
  args: [topicsArgument],
  options: {
    regex,
    internal,
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    ...undoOption,
  },
  examples: [
    ["moldau topic delete orders", "asks for confirmation"],
    ["moldau topic delete -r 'tmp-.*' --dry-run", "list the topics to be deleted"],
  ],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const names = await topicNames(cluster, args, options);
    const plan = await replannable(() => planTopicDeletion(cluster, names));
    return carryOutForTopics(terminal, options, cluster, plan);
  },
});

/** Deletes records up to the high watermark. */
export const topicEmpty = changeCommand({
  name: "topic empty",
  about: "Delete all records of topics, but keep the topics, their settings and offsets",
  args: [topicsArgument],
  options: {
    regex,
    internal,
    partition: selector({ takes: "number,…", about: "only these partitions" }),
    "if-exists": flag({ about: "ignore topics that do not exist" }),
    ...undoOption,
  },
  examples: [["moldau topic empty orders --dry-run", "count the records to be deleted"]],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const only = options.partition;
    const numbers = only === undefined ? undefined : parseNumbers(only);
    const cluster = await connect();
    const names = await topicNames(cluster, args, options);
    const plan = await replannable(() =>
      planTopicEmptying(cluster, names, {
        select({ name: topic, partitions }) {
          chosenAmong(
            { topic, partitions: numbers },
            partitions.map(({ partition }) => partition),
          );
          return partitions.filter(({ partition }) => numbers?.includes(partition) ?? true);
        },
        skipsUnchanged: true,
      }),
    );
    return carryOutForTopics(terminal, options, cluster, plan);
  },
});
