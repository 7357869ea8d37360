import type { AnyGroupDescription } from "../../../libraries/client/calls/describe-groups.ts";
import type {
  ConsumerGroupMember,
  GroupMember,
} from "../../../libraries/client/calls/group-descriptions.ts";
import { listGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { listGroups } from "../../../libraries/client/calls/groups.ts";
import { groupLagOf, type GroupLag } from "../../../libraries/client/calls/lag.ts";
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
  kafkaCommand,
  kafkaOptions,
  kafkaTable,
  oneAction,
  onlyOne,
  warn,
  type ToolCall,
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
      await list({ terminal, cluster, options });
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
        await describe({ terminal, cluster, options }, groups);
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

type Call = ToolCall<typeof kafkaConsumerGroups>;

async function list({ terminal, cluster, options }: Call): Promise<void> {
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
  const table = kafkaTable(found, [
    { title: "GROUP", of: ({ group }) => group },
    withType && { title: "TYPE", of: ({ type }) => type, width: 20 },
    withState && { title: "STATE", of: ({ state }) => state, width: 20 },
  ]);
  await write(terminal.stdout, table);
}

async function describe(
  { terminal, cluster, options }: Call,
  groups: readonly string[],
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

async function offsetsTable(
  cluster: Cluster,
  { group, partitions }: GroupLag,
  verbose: boolean,
): Promise<string> {
  const [found] = verbose ? await listGroupOffsets(cluster, [group]) : [];
  const epochOf = ({ topic, partition }: TopicPartition): number | null =>
    found?.value?.find((one) => one.topic === topic && one.partition === partition)?.leaderEpoch ??
    null;
  return kafkaTable(partitions, [
    { title: "GROUP", of: () => group },
    { title: "TOPIC", of: ({ topic }) => topic },
    { title: "PARTITION", of: ({ partition }) => partition, width: 10 },
    verbose && { title: "LEADER-EPOCH", of: epochOf },
    { title: "CURRENT-OFFSET", of: ({ committed }) => committed },
    { title: "LOG-END-OFFSET", of: ({ end }) => end },
    { title: "LAG", of: offsetsToEnd },
    { title: "CONSUMER-ID", of: ({ member }) => member?.memberId || "-" },
    { title: "HOST", of: ({ member }) => member && `/${member.host}` },
    { title: "CLIENT-ID", of: ({ member }) => member?.clientId || "-", width: 0 },
  ]);
}

function stateTable(description: AnyGroupDescription, verbose: boolean): string {
  const epochs = description.type === "Consumer" ? description : undefined;
  const items = [description];
  return kafkaTable(items, [
    { title: "GROUP", of: ({ group }) => group },
    {
      title: "COORDINATOR (ID)",
      of: (one) => `${one.coordinator}  (${one.coordinatorId})`,
      width: 25,
    },
    { title: "ASSIGNMENT-STRATEGY", of: ({ assignor }) => assignor || "-", width: 20 },
    { title: "STATE", of: ({ state }) => state, width: 20 },
    verbose && { title: "GROUP-EPOCH", of: () => epochs?.groupEpoch },
    verbose && { title: "TARGET-ASSIGNMENT-EPOCH", of: () => epochs?.assignmentEpoch, width: 25 },
    { title: "#MEMBERS", of: ({ members }) => members.length, width: 0 },
  ]);
}

function membersTable(description: AnyGroupDescription, verbose: boolean): string {
  const members: readonly (GroupMember & Partial<ConsumerGroupMember>)[] = description.members;
  const withInstance = members.some(({ instanceId }) => instanceId !== null);
  const targetEpoch = description.type === "Consumer" ? description.assignmentEpoch : null;
  const listed = (partitions?: readonly TopicPartition[] | null): string =>
    assignmentText(partitions ?? []) || "-";
  return kafkaTable(members, [
    { title: "GROUP", of: () => description.group },
    { title: "CONSUMER-ID", of: ({ memberId }) => memberId },
    withInstance && { title: "GROUP-INSTANCE-ID", of: ({ instanceId }) => instanceId || "-" },
    { title: "HOST", of: ({ host }) => `/${host}` },
    { title: "CLIENT-ID", of: ({ clientId }) => clientId },
    { title: "#PARTITIONS", of: ({ assignment }) => assignment.length },
    verbose && { title: "CURRENT-EPOCH", of: ({ memberEpoch }) => memberEpoch },
    verbose && { title: "CURRENT-ASSIGNMENT", of: (one) => listed(one.assignment), width: 20 },
    verbose && { title: "TARGET-EPOCH", of: () => targetEpoch },
    verbose && { title: "TARGET-ASSIGNMENT", of: (one) => listed(one.targetAssignment), width: 20 },
    // Kafka's tool prints a blank at the end of these lines.
    !verbose && { title: "", of: () => "", width: 0 },
  ]);
}
