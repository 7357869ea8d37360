import type { AnyGroupDescription } from "../../../libraries/client/admin/describe-groups.ts";
import type {
  ConsumerGroupMember,
  GroupMember,
} from "../../../libraries/client/admin/group-descriptions.ts";
import { listGroupOffsets } from "../../../libraries/client/admin/group-offsets.ts";
import { listGroups, type GroupListing } from "../../../libraries/client/admin/groups.ts";
import { groupLagOf, type GroupLag } from "../../../libraries/client/admin/lag.ts";
import { offsetsToEnd } from "../resources/group-lag.ts";
import { assignmentText } from "../../admin/names/assignment-text.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Options } from "../command-line/command.ts";
import { flag, optionalText, text, texts, whole } from "../command-line/option.ts";
import { warnWith, warnWithout } from "../command-line/flag-rules.ts";
import { groupFilter } from "../resources/group-filter.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { printWarnings } from "../terminal/warnings.ts";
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
  column,
  kafkaCommand,
  kafkaOptions,
  kafkaTable,
  oneAction,
  onlyOne,
  warn,
  type KafkaColumn,
} from "./options.ts";

const ACTIONS = [
  "list",
  "describe",
  "delete",
  "reset-offsets",
  "delete-offsets",
  "validate-regex",
] as const;

/** Leaves out share groups, streams groups and the workers of Kafka Connect. */
const CONSUMER_GROUPS = { protocolTypes: ["consumer", ""] };

/** Prints the same text as Kafka's tool, because scripts parse it. */
export const kafkaConsumerGroups = kafkaCommand({
  name: "kafka-consumer-groups",
  options: {
    ...kafkaOptions,
    list: flag({ about: "list the names, one per line" }),
    describe: flag({ about: "show offsets and lag" }),
    delete: flag({ about: "delete groups without members" }),
    "reset-offsets": flag({ about: "reset the offsets of a group without members" }),
    "delete-offsets": flag({ about: "delete the committed offsets of topics" }),
    "validate-regex": text({
      takes: "regex",
      about: "check a regular expression for subscriptions (RE2)",
    }),
    group: texts({ takes: "name", about: "name of the group", completes: "groups" }),
    "all-groups": flag({ about: "all groups" }),
    members: flag({ about: "describe the members instead of the offsets" }),
    offsets: flag({ about: "describe the offsets (default)" }),
    state: optionalText({
      takes: "state,…",
      about: "describe the state, or list groups with their state; list only these states",
    }),
    type: optionalText({
      takes: "type,…",
      about: "list groups with their type; list only these types",
    }),
    verbose: flag({ about: "also describe epochs and assignments" }),
    topic: texts({
      takes: "name[:partition,…]",
      about: "topic or partitions to reset or delete",
      completes: "topics",
    }),
    "all-topics": flag({ about: "all topics with committed offsets" }),
    ...offsetResets,
    timeout: whole({ takes: "ms", min: 1, about: "time to wait, in milliseconds" }),
  },
  rules: [
    ...groupRules("--topic", "--all-topics"),
    warnWithout("--type", "--list --all-groups"),
    warnWith("--type", "--describe"),
    warnWith("--timeout", "--validate-regex"),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const action = oneAction(options, ACTIONS);
    if (action === "validate-regex")
      return validateRegex(terminal, options["validate-regex"] ?? "");
    await checkGroupFlags(terminal, action, options);
    const cluster = await connect();
    if (action === "list") {
      await list(terminal, cluster, options);
      return ExitCode.ok;
    }
    const filter =
      action === "describe" || !options["all-groups"]
        ? {}
        : { ...groupFilter(options), ...CONSUMER_GROUPS };
    const groups = options["all-groups"]
      ? (await listGroups(cluster, filter)).map(({ group }) => group)
      : options.group;
    if (groups.length === 0 && !options["all-groups"]) throw usageProblem("--group is missing");
    switch (action) {
      case "describe":
        await describe(terminal, cluster, groups, options);
        return ExitCode.ok;
      case "delete":
        return deleteAll(terminal, cluster, { type: "consumer", groups }, options);
      case "delete-offsets":
        if (options["all-topics"] && options.topic.length > 0)
          await printWarnings(terminal, ["--all-topics has no effect with --topic"]);
        return deleteOffsets(terminal, cluster, onlyOne(groups), options, topicsOf(options));
      case "reset-offsets":
        return resetOffsets(terminal, cluster, groups, options, topicsOf(options));
    }
  },
});

/** Checks a regular expression with RE2, as group coordinators do. */
async function validateRegex(terminal: Terminal, regex: string): Promise<ExitCode> {
  let problem: string | undefined;
  try {
    const { compilePattern } = await import("../../../libraries/client/group/topic-pattern.ts");
    await compilePattern(regex, "");
  } catch (thrown) {
    problem = messageOf(thrown);
  }
  const verdict = problem === undefined ? "is valid." : `is invalid: ${problem}.`;
  await write(terminal.stdout, `The regular expression \`${regex}\` ${verdict}\n`);
  return problem === undefined ? ExitCode.ok : ExitCode.failed;
}

function topicsOf(options: Options<typeof kafkaConsumerGroups>): NamedTopics {
  // Kafka's tool deletes only the offsets of --topic, even beside --all-topics.
  const isAll = options["all-topics"] && !(options["delete-offsets"] && options.topic.length > 0);
  return {
    topics: options.topic,
    all: isAll ? ({ positions }) => positions : undefined,
    flags: "--topic or --all-topics",
  };
}

async function list(
  terminal: Terminal,
  cluster: Cluster,
  options: Options<typeof kafkaConsumerGroups>,
): Promise<void> {
  const found = await listGroups(cluster, {
    ...groupFilter(options),
    ...CONSUMER_GROUPS,
  });
  const withType = options.type !== undefined;
  const withState = options.state !== undefined;
  if (!withType && !withState) {
    await write(terminal.stdout, found.map(({ group }) => `${group}\n`).join(""));
    return;
  }
  const columns: readonly (KafkaColumn & { readonly of: (group: GroupListing) => string })[] = [
    { title: "GROUP", width: 15, of: ({ group }) => group },
    ...(withType ? [{ title: "TYPE", width: 20, of: ({ type }: GroupListing) => type }] : []),
    ...(withState ? [{ title: "STATE", width: 20, of: ({ state }: GroupListing) => state }] : []),
  ];
  const rows = found.map((group) => columns.map(({ of }) => of(group)));
  await write(terminal.stdout, kafkaTable(columns, rows));
}

async function describe(
  terminal: Terminal,
  cluster: Cluster,
  groups: readonly string[],
  options: Options<typeof kafkaConsumerGroups>,
): Promise<void> {
  const verbose = options.verbose;
  const lags = await groupLagOf(cluster, groups);
  for (const { name, value, error } of lags) {
    if (error?.code === "GROUP_ID_NOT_FOUND") throw missing(name);
    if (error !== undefined) throw error;
    const { description } = value;
    if (description === null) throw missing(name);
    if (description.members.length === 0) {
      await warn(terminal, `\nConsumer group '${name}' has no active members.`);
    }
    const table =
      options.state !== undefined
        ? stateTable(description, verbose)
        : options.members
          ? membersTable(description, verbose)
          : await offsetsTable(cluster, value, verbose);
    await write(terminal.stdout, `\n${table}`);
  }
}

function missing(group: string): Problem {
  return new Problem("MLD3011", `Group ${group} not found.`, { exitCode: ExitCode.notFound });
}

function cellText(value: number | string | null | undefined): string {
  return value === null || value === undefined || value === "" ? "-" : String(value);
}

async function offsetsTable(
  cluster: Cluster,
  { group, partitions }: GroupLag,
  verbose: boolean,
): Promise<string> {
  const [found] = verbose ? await listGroupOffsets(cluster, [group]) : [];
  const epochOf = ({ topic, partition }: TopicPartition): number | null =>
    found?.value?.find((one) => one.topic === topic && one.partition === partition)?.leaderEpoch ??
    null;
  const columns = [
    column("GROUP"),
    column("TOPIC"),
    column("PARTITION", 10),
    ...(verbose ? [column("LEADER-EPOCH")] : []),
    column("CURRENT-OFFSET"),
    column("LOG-END-OFFSET"),
    column("LAG"),
    column("CONSUMER-ID"),
    column("HOST"),
    column("CLIENT-ID", 0),
  ];
  const rows = partitions.map((row) => [
    group,
    row.topic,
    String(row.partition),
    ...(verbose ? [cellText(epochOf(row))] : []),
    cellText(row.committed),
    cellText(row.end),
    cellText(offsetsToEnd(row)),
    cellText(row.member?.memberId),
    row.member === null ? "-" : `/${row.member.host}`,
    cellText(row.member?.clientId),
  ]);
  return kafkaTable(columns, rows);
}

function epochsOf(group: AnyGroupDescription): {
  readonly group: number | null;
  readonly target: number | null;
} {
  if (group.type !== "Consumer") return { group: null, target: null };
  return { group: group.groupEpoch, target: group.assignmentEpoch };
}

function stateTable(description: AnyGroupDescription, verbose: boolean): string {
  const { group, coordinator, coordinatorId, assignor, state, members } = description;
  const epochs = epochsOf(description);
  const columns = [
    column("GROUP"),
    column("COORDINATOR (ID)", 25),
    column("ASSIGNMENT-STRATEGY", 20),
    column("STATE", 20),
    ...(verbose ? [column("GROUP-EPOCH"), column("TARGET-ASSIGNMENT-EPOCH", 25)] : []),
    column("#MEMBERS", 0),
  ];
  const row = [
    group,
    `${coordinator}  (${coordinatorId})`,
    cellText(assignor),
    state,
    ...(verbose ? [cellText(epochs.group), cellText(epochs.target)] : []),
    String(members.length),
  ];
  return kafkaTable(columns, [row]);
}

/** An empty last column: Kafka's tool prints a blank at the end of these lines. */
const END: KafkaColumn = { title: "", width: 0 };

function membersTable(description: AnyGroupDescription, verbose: boolean): string {
  const { group, members } = description;
  const withInstance = members.some(({ instanceId }) => instanceId !== null);
  const columns = [
    column("GROUP"),
    column("CONSUMER-ID"),
    ...(withInstance ? [column("GROUP-INSTANCE-ID")] : []),
    column("HOST"),
    column("CLIENT-ID"),
    column("#PARTITIONS"),
    ...(verbose
      ? [
          column("CURRENT-EPOCH"),
          column("CURRENT-ASSIGNMENT", 20),
          column("TARGET-EPOCH"),
          column("TARGET-ASSIGNMENT", 20),
        ]
      : [END]),
  ];
  const rows = members.map((member: GroupMember & Partial<ConsumerGroupMember>) => [
    group,
    member.memberId,
    ...(withInstance ? [cellText(member.instanceId)] : []),
    `/${member.host}`,
    member.clientId,
    String(member.assignment.length),
    ...(verbose
      ? [
          cellText(member.memberEpoch),
          cellText(assignmentText(member.assignment)),
          cellText(epochsOf(description).target),
          cellText(assignmentText(member.targetAssignment ?? [])),
        ]
      : [""]),
  ]);
  return kafkaTable(columns, rows);
}
