import { describeGroups } from "../../client/admin/describe-groups.ts";
import { listGroupOffsets } from "../../client/admin/group-offsets.ts";
import { listGroups } from "../../client/admin/groups.ts";
import { groupLagOf } from "../../client/admin/lag.ts";
import { listLogBounds } from "../../client/admin/log-positions.ts";
import type {
  StreamsGroupDescription,
  StreamsTask,
  StreamsTasks,
} from "../../client/admin/streams-groups.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { messageOf } from "../../core/errors.ts";
import { deleteInternalTopics, internalTopicsByGroup } from "../commands/groups/internal-topics.ts";
import type { Options } from "../specs/command-spec.ts";
import type { kafkaStreamsGroups } from "../specs/kafka-tools.ts";
import { groupFilter } from "../resources/group-filter.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { deleteAll, planDeletion } from "./group-deletion.ts";
import { deleteOffsets, resetOffsets, type NamedTopics } from "./group-offsets.ts";
import { column, kafkaTable, oneAction, onlyOne, warn, withKafkaCluster } from "./options.ts";
import { subjectsOf } from "../../changes/undo.ts";
import { withUndo } from "../commands/undo.ts";

const ACTIONS = ["list", "describe", "delete", "reset-offsets", "delete-offsets"] as const;

/** `moldau kafka-streams-groups`: prints the same text as Kafka's tool, because scripts parse it. */
export function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaStreamsGroups>,
): Promise<ExitCode> {
  const action = oneAction(options, ACTIONS);
  return withKafkaCluster(terminal, options, async (cluster) => {
    if (action === "list") {
      await list(terminal, cluster, options);
      return ExitCode.ok;
    }
    const groups = options["all-groups"]
      ? (await listGroups(cluster, { types: ["Streams"] })).map(({ group }) => group)
      : options.group;
    if (groups.length === 0 && !options["all-groups"]) throw usageProblem("--group is missing");
    if (action === "delete") return deleteWithTopics(terminal, cluster, groups, options["dry-run"]);
    if (action === "reset-offsets") return reset(terminal, cluster, groups, options);
    if (action === "delete-offsets") {
      const named = inputTopicsOf(options, await internalTopicsByGroup(cluster, groups));
      return deleteOffsets(terminal, cluster, onlyOne(groups), options, named);
    }
    for (const group of groups) await describe(terminal, cluster, group, options);
    return ExitCode.ok;
  });
}

function inputTopicsOf(
  options: Options<typeof kafkaStreamsGroups>,
  internal: ReadonlyMap<string, readonly string[]>,
): NamedTopics {
  return {
    topics: options["input-topic"],
    all: options["all-input-topics"],
    except: internal,
    flags: "--input-topic or --all-input-topics",
  };
}

async function list(
  terminal: Terminal,
  cluster: Cluster,
  options: Options<typeof kafkaStreamsGroups>,
): Promise<void> {
  const found = await listGroups(cluster, { ...groupFilter(options), types: ["Streams"] });
  const text =
    options.state !== undefined
      ? kafkaTable(
          [column("GROUP"), column("STATE", 0)],
          found.map(({ group, state }) => [group, state]),
        )
      : found.map(({ group }) => `${group}\n`).join("");
  await write(terminal.stdout, text);
}

async function describe(
  terminal: Terminal,
  cluster: Cluster,
  name: string,
  options: Options<typeof kafkaStreamsGroups>,
): Promise<void> {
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

function stateTable(
  { group, coordinator, coordinatorId, state, members, ...epochs }: StreamsGroupDescription,
  isVerbose: boolean,
): string {
  const columns = [
    column("GROUP"),
    column("COORDINATOR (ID)", 25),
    column("STATE", 25),
    ...(isVerbose ? [column("GROUP-EPOCH"), column("TARGET-ASSIGNMENT-EPOCH", 25)] : []),
    column("#MEMBERS", 0),
  ];
  const row = [
    group,
    `${coordinator} (${coordinatorId})`,
    state,
    ...(isVerbose ? [String(epochs.groupEpoch), String(epochs.assignmentEpoch)] : []),
    String(members.length),
  ];
  return kafkaTable(columns, [row]);
}

function membersTable(group: StreamsGroupDescription, isVerbose: boolean): string {
  const columns = [
    column("GROUP"),
    ...(isVerbose ? [column("TARGET-ASSIGNMENT-EPOCH", 25), column("TOPOLOGY-EPOCH", 14)] : []),
    column("MEMBER"),
    ...(isVerbose ? [column("MEMBER-PROTOCOL"), column("MEMBER-EPOCH")] : []),
    column("PROCESS"),
    column("CLIENT-ID"),
    column("ASSIGNMENTS", 0),
  ];
  const rows = group.members.map((member) => [
    group.group,
    ...(isVerbose ? [String(group.assignmentEpoch), String(member.topologyEpoch)] : []),
    member.memberId,
    ...(isVerbose ? [member.isClassic ? "classic" : "streams", String(member.memberEpoch)] : []),
    member.processId,
    member.clientId,
    tasksText(member.tasks, "") + (isVerbose ? tasksText(member.targetTasks, "TARGET-") : ""),
  ]);
  return kafkaTable(columns, rows);
}

/** Formats tasks as `ACTIVE: 0:[0,1]; 1:[0]; STANDBY: 1:[1]; `. */
function tasksText({ active, standby, warmup }: StreamsTasks, prefix: string): string {
  const of = (role: string, tasks: readonly StreamsTask[]): string => {
    const partitions = new Map<string, number[]>();
    for (const { subtopologyId, partition } of tasks) {
      const known = partitions.get(subtopologyId);
      if (known === undefined) partitions.set(subtopologyId, [partition]);
      else known.push(partition);
    }
    if (partitions.size === 0) return "";
    const parts = [...partitions].map(([id, numbers]) => `${id}:[${numbers.join(",")}]; `);
    return `${prefix}${role}: ${parts.join("")}`;
  };
  return of("ACTIVE", active) + of("STANDBY", standby) + of("WARMUP", warmup);
}

async function offsetsTable(cluster: Cluster, group: string, isVerbose: boolean): Promise<string> {
  const [lag] = await groupLagOf(cluster, [group], { withMembers: true });
  if (lag?.error !== undefined) throw lag.error;
  const [offsets] = isVerbose ? await listGroupOffsets(cluster, [group]) : [];
  const text = (value: number | null | undefined): string => String(value ?? "-");
  const columns = [
    column("GROUP"),
    column("TOPIC"),
    column("PARTITION", 10),
    ...(isVerbose
      ? [column("CURRENT-OFFSET"), column("LEADER-EPOCH"), column("LOG-END-OFFSET")]
      : []),
    column("OFFSET-LAG", isVerbose ? 15 : 0),
  ];
  const partitions = lag?.value.partitions ?? [];
  const unread = partitions.filter(({ committed }) => committed === null);
  const bounds = new Map(
    (await listLogBounds(cluster, unread)).map((found, i) => [unread[i], found.value]),
  );
  const rows = partitions.map((row) => {
    const { topic, partition, committed, end } = row;
    const bound = bounds.get(row);
    // All records of a partition without an offset are ahead.
    const behind = bound === undefined ? row.lag : bound.end - bound.first;
    const known = offsets?.value?.find((one) => one.topic === topic && one.partition === partition);
    const details = [text(committed), text(known?.leaderEpoch), text(end)];
    return [group, topic, String(partition), ...(isVerbose ? details : []), text(behind)];
  });
  return kafkaTable(columns, rows);
}

/** Deletes groups with the topics that Kafka Streams created for them. */
async function deleteWithTopics(
  terminal: Terminal,
  cluster: Cluster,
  groups: readonly string[],
  isDryRun: boolean,
): Promise<ExitCode> {
  const topics = await internalTopicsByGroup(cluster, groups);
  if (isDryRun) return planDeletion(terminal, cluster, groups, [...topics.values()].flat());
  const subjects = [
    ...subjectsOf("topic", [...topics.values()].flat()),
    ...subjectsOf("group", groups),
  ];
  const { exitCode, deleted } = await withUndo(terminal, cluster, subjects, () =>
    deleteAll(terminal, cluster, groups, "streams"),
  );
  const withTopics = deleted.filter((group) => (topics.get(group) ?? []).length > 0);
  if (withTopics.length === 0) return exitCode;
  const isDone = await deleteTopicsOf(terminal, cluster, topics, withTopics);
  if (!isDone) return ExitCode.partial;
  const names = withTopics.map((group) => `'${group}'`).join(", ");
  const text = `Deletion of associated internal topics of the streams groups (${names}) was successful.\n`;
  await write(terminal.stdout, text);
  return exitCode;
}

/** With `--execute` a program starts without state: its internal topics are deleted too. */
async function reset(
  terminal: Terminal,
  cluster: Cluster,
  groups: readonly string[],
  options: Options<typeof kafkaStreamsGroups>,
): Promise<ExitCode> {
  const topics = await internalTopicsByGroup(cluster, groups);
  const named = inputTopicsOf(options, topics);
  const exitCode = await resetOffsets(
    terminal,
    cluster,
    groups,
    options,
    named,
    [...topics.values()].flat(),
  );
  if (!options.execute) return exitCode;
  const isDone = await deleteTopicsOf(terminal, cluster, topics, groups);
  return isDone ? exitCode : ExitCode.partial;
}

async function deleteTopicsOf(
  terminal: Terminal,
  cluster: Cluster,
  topics: ReadonlyMap<string, readonly string[]>,
  groups: readonly string[],
): Promise<boolean> {
  const names = groups.flatMap((group) => topics.get(group) ?? []);
  const outcomes = await deleteInternalTopics(cluster, names);
  for (const [index, { error }] of outcomes.entries()) {
    if (error === undefined) continue;
    const text = `Failed to delete internal topic: ${names[index]} (${messageOf(error)})`;
    await warn(terminal, text);
  }
  return outcomes.every(({ error }) => error === undefined);
}
