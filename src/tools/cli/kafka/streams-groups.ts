import type { FoundGroup } from "../../changes/groups/read-groups.ts";
import { describeGroups } from "../../../libraries/client/calls/describe-groups.ts";
import { listGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import { groupLagOf } from "../../../libraries/client/calls/lag.ts";
import { offsetsToEnd } from "../resources/group-lag.ts";
import type {
  StreamsGroupDescription,
  StreamsTask,
  StreamsTasks,
} from "../../../libraries/client/calls/streams-groups.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { flag, optionalText, texts, whole } from "../command-line/option.ts";
import { refuseWith, warnWith } from "../command-line/flag-rules.ts";
import { groupFilter } from "../resources/group-filter.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { deleteAll } from "./group-deletion.ts";
import {
  checkGroupFlags,
  deleteOffsets,
  groupRules,
  offsetResets,
  resetOffsets,
  type NamedTopics,
} from "./group-offsets.ts";
import {
  kafkaCommand,
  kafkaOptions,
  kafkaTable,
  oneAction,
  onlyOne,
  warn,
  type ToolCall,
} from "./options.ts";

const ACTIONS = ["list", "describe", "delete", "reset-offsets", "delete-offsets"] as const;

/** Prints the same text as Kafka's tool, because scripts parse it. */
export const kafkaStreamsGroups = kafkaCommand({
  name: "kafka-streams-groups",
  options: {
    ...kafkaOptions,
    list: flag({ about: "list the names, one per line" }),
    describe: flag({ about: "show offsets and lag" }),
    delete: flag({ about: "delete groups without members" }),
    "reset-offsets": flag({ about: "reset the offsets of a group without members" }),
    "delete-offsets": flag({ about: "delete the committed offsets of topics" }),
    group: texts({ takes: "name", about: "name of the group", completes: "groups" }),
    "all-groups": flag({ about: "all streams groups" }),
    "input-topic": texts({
      takes: "name[:partition,…]",
      about: "topic or partitions to reset or delete",
      completes: "topics",
    }),
    "all-input-topics": flag({ about: "all source topics with committed offsets" }),
    ...offsetResets,
    "delete-all-internal-topics": flag({
      about: "with --delete or --reset-offsets: also delete the program's state",
    }),
    "delete-internal-topic": texts({
      takes: "name",
      about: "with --reset-offsets: also delete this topic",
      completes: "topics",
    }),
    members: flag({ about: "describe the members and their tasks instead of the offsets" }),
    offsets: flag({ about: "describe the offsets (default)" }),
    state: optionalText({
      takes: "state,…",
      about: "describe the state, or list groups with their state; list only these states",
    }),
    verbose: flag({ about: "also describe epochs and target assignments" }),
    timeout: whole({ takes: "ms", min: 1, about: "time to wait, in milliseconds" }),
  },
  rules: [
    ...groupRules("--input-topic", "--all-input-topics"),
    refuseWith("--delete-internal-topic", "--delete --delete-offsets", "remove one of them"),
    refuseWith("--delete-all-internal-topics", "--delete-offsets", "remove one of them"),
    warnWith("--delete-all-internal-topics --delete-internal-topic", "--list --describe"),
    warnWith("--delete-internal-topic", "--delete-all-internal-topics"),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const action = oneAction(options, ACTIONS);
    await checkGroupFlags(terminal, action, options);
    const cluster = await connect();
    if (action === "list") {
      await list({ terminal, cluster, options });
      return ExitCode.ok;
    }
    const filter = action === "describe" || !options["all-groups"] ? {} : groupFilter(options);
    const groups = options["all-groups"]
      ? (await listGroups(cluster, { ...filter, types: ["Streams"] })).map(({ group }) => group)
      : options.group;
    if (groups.length === 0 && !options["all-groups"]) throw usageProblem("--group is missing");
    if (action === "delete") {
      const deletesInternalTopics = options["delete-all-internal-topics"];
      return deleteAll(
        terminal,
        cluster,
        { type: "streams", groups, deletesInternalTopics },
        options,
      );
    }
    const named: NamedTopics = {
      topics: options["input-topic"],
      all: options["all-input-topics"] ? inputPartitionsOf : undefined,
      flags: "--input-topic or --all-input-topics",
    };
    if (action === "reset-offsets") return resetOffsets(terminal, cluster, groups, options, named);
    if (action === "delete-offsets")
      return deleteOffsets(terminal, cluster, onlyOne(groups), options, named);
    for (const group of groups) await describe({ terminal, cluster, options }, group);
    return ExitCode.ok;
  },
});

/** The partitions with committed offsets in the source topics of the group's topology. */
function inputPartitionsOf({ name, description, positions }: FoundGroup): TopicPartition[] {
  // The brokers know no topology of other groups, such as those of moldau/streams.
  if (description?.type !== "Streams" || description.subtopologies.length === 0)
    return positions.filter(
      ({ topic }) => !(topic.startsWith(`${name}-`) && topic.endsWith("-repartition")),
    );
  const sources = new Set(description.subtopologies.flatMap(({ sourceTopics }) => sourceTopics));
  return positions.filter(({ topic }) => sources.has(topic));
}

type Call = ToolCall<typeof kafkaStreamsGroups>;

async function list({ terminal, cluster, options }: Call): Promise<void> {
  const found = await listGroups(cluster, { ...groupFilter(options), types: ["Streams"] });
  const text =
    options.state !== undefined
      ? kafkaTable(found, [
          { title: "GROUP", of: ({ group }) => group },
          { title: "STATE", of: ({ state }) => state, width: 0 },
        ])
      : found.map(({ group }) => `${group}\n`).join("");
  await write(terminal.stdout, text);
}

async function describe({ terminal, cluster, options }: Call, name: string): Promise<void> {
  const [found] = await describeGroups(cluster, [{ group: name, type: "Streams" }]);
  if (found?.value?.type !== "Streams") {
    if (found?.error !== undefined && found.error.code !== "GROUP_ID_NOT_FOUND") throw found.error;
    const message = `Streams group '${name}' does not exist.`;
    throw new Problem("MLD3011", message, { exitCode: ExitCode.notFound });
  }
  const group = found.value;
  const isVerbose = options.verbose;
  if (group.members.length === 0) {
    await warn(terminal, `\nStreams group '${name}' has no active members.`);
  }
  const table =
    options.state !== undefined
      ? stateTable(group, isVerbose)
      : options.members
        ? membersTable(group, isVerbose)
        : await offsetsTable(cluster, name, isVerbose);
  await write(terminal.stdout, table);
}

function stateTable(description: StreamsGroupDescription, isVerbose: boolean): string {
  const items = [description];
  return kafkaTable(items, [
    { title: "GROUP", of: ({ group }) => group },
    {
      title: "COORDINATOR (ID)",
      of: (one) => `${one.coordinator} (${one.coordinatorId})`,
      width: 25,
    },
    { title: "STATE", of: ({ state }) => state, width: 25 },
    isVerbose && { title: "GROUP-EPOCH", of: ({ groupEpoch }) => groupEpoch },
    isVerbose && { title: "TARGET-ASSIGNMENT-EPOCH", of: (one) => one.assignmentEpoch, width: 25 },
    { title: "#MEMBERS", of: ({ members }) => members.length, width: 0 },
  ]);
}

function membersTable(group: StreamsGroupDescription, isVerbose: boolean): string {
  return kafkaTable(group.members, [
    { title: "GROUP", of: () => group.group },
    isVerbose && { title: "TARGET-ASSIGNMENT-EPOCH", of: () => group.assignmentEpoch, width: 25 },
    isVerbose && { title: "TOPOLOGY-EPOCH", of: ({ topologyEpoch }) => topologyEpoch, width: 14 },
    { title: "MEMBER", of: ({ memberId }) => memberId },
    isVerbose && { title: "MEMBER-PROTOCOL", of: (one) => (one.isClassic ? "classic" : "streams") },
    isVerbose && { title: "MEMBER-EPOCH", of: ({ memberEpoch }) => memberEpoch },
    { title: "PROCESS", of: ({ processId }) => processId },
    { title: "CLIENT-ID", of: ({ clientId }) => clientId },
    {
      title: "ASSIGNMENTS",
      of: ({ tasks, targetTasks }) =>
        tasksText(tasks, "") + (isVerbose ? tasksText(targetTasks, "TARGET-") : ""),
      width: 0,
    },
  ]);
}

/** Formats tasks as `ACTIVE: 0:[0,1]; 1:[0]; STANDBY: 1:[1]; `. */
function tasksText({ active, standby, warmup }: StreamsTasks, prefix: string): string {
  const of = (role: string, tasks: readonly StreamsTask[]): string => {
    const partitions = new Map<string, number[]>();
    for (const { subtopologyId, partition } of tasks) {
      partitions.getOrInsert(subtopologyId, []).push(partition);
    }
    if (partitions.size === 0) return "";
    const parts = [...partitions].map(([id, numbers]) => `${id}:[${numbers.join(",")}]; `);
    return `${prefix}${role}: ${parts.join("")}`;
  };
  return of("ACTIVE", active) + of("STANDBY", standby) + of("WARMUP", warmup);
}

async function offsetsTable(cluster: Cluster, group: string, isVerbose: boolean): Promise<string> {
  const [lag] = await groupLagOf(cluster, [group]);
  if (lag?.error !== undefined) throw lag.error;
  const [offsets] = isVerbose ? await listGroupOffsets(cluster, [group]) : [];
  const epochOf = ({ topic, partition }: TopicPartition) =>
    offsets?.value?.find((one) => one.topic === topic && one.partition === partition)?.leaderEpoch;
  return kafkaTable(lag?.value.partitions ?? [], [
    { title: "GROUP", of: () => group },
    { title: "TOPIC", of: ({ topic }) => topic },
    { title: "PARTITION", of: ({ partition }) => partition, width: 10 },
    isVerbose && { title: "CURRENT-OFFSET", of: ({ committed }) => committed },
    isVerbose && { title: "LEADER-EPOCH", of: epochOf },
    isVerbose && { title: "LOG-END-OFFSET", of: ({ end }) => end },
    {
      title: "OFFSET-LAG",
      // All records of a partition without an offset are ahead.
      of: (row) => (row.committed === null ? row.lag : offsetsToEnd(row)),
      width: isVerbose ? 15 : 0,
    },
  ]);
}
