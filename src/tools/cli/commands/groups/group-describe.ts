import type { GroupMember } from "../../../../libraries/client/calls/group-descriptions.ts";
import type { GroupPartitionLag } from "../../../../libraries/client/calls/lag.ts";
import { assignmentText } from "../../../admin/names/assignment-text.ts";
import { tasksBySubtopology } from "../../../../libraries/client/calls/streams-groups.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { failingLines } from "../../resources/failing-records.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { shellWord } from "../../../../common/core/shell-word.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { Options } from "../../command-line/command.ts";
import { flag } from "../../command-line/option.ts";
import { warnWith } from "../../command-line/flag-rules.ts";
import type { ClusterCall } from "../../connection/with-cluster.ts";
import { printItems, readByPeople, type Listing } from "../../output/listing.ts";
import { nestedListing } from "../../output/nested-listing.ts";
import { renderTable, type Column } from "../../output/table.ts";
import { isCsvFormat } from "../../parsing/choices.ts";
import { parsePartitions } from "../../../changes/input/partitions.ts";
import { capturesOf, captureText } from "../../resources/captures.ts";
import { stateColor } from "../../resources/group-filter.ts";
import { lagNote, totalLag } from "../../resources/group-lag.ts";
import { groupNames, groupsWithLag, type GroupWithLag } from "../../resources/groups.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { paintFor, write, type Terminal } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { groupsArgument, regex, topicOption } from "./group-options.ts";
import {
  groupDescriptionShape,
  type GroupDescriptionItem,
  type GroupPartition,
} from "./group-shape.ts";
import { programText } from "./program-text.ts";

type Member = GroupDescriptionItem["members"][number];
type Subtopology = NonNullable<GroupDescriptionItem["subtopologies"]>[number];

export const groupDescribe = queryCommand({
  name: "group describe",
  about: "Show state, members, committed offsets and lag of groups",
  args: [groupsArgument],
  options: {
    regex,
    members: flag({
      about: "show members with their partitions instead of offsets",
      rules: [warnWith("--members", "--state")],
    }),
    state: flag({ about: "show only state, coordinator and assignor" }),
    topic: topicOption,
  },
  examples: [
    ["moldau group describe billing", "offsets and lag of each partition"],
    ["moldau group describe billing --members", "members with their partitions"],
    ["moldau group describe -r '.*' --state", "all groups, one per line"],
  ],
  shape: groupDescriptionShape,
  run: (call): Promise<ExitCode> => printDescriptions(call, groupItems),
});

/** `moldau group describe`, and `moldau streams describe` with its own `describe`. */
export async function printDescriptions(
  { terminal, args, options, connect }: ClusterCall<Options<typeof groupDescribe>>,
  describe: typeof groupItems,
): Promise<ExitCode> {
  const wanted = options.topic.map(parsePartitions);
  const cluster = await connect();
  const items = await describe(cluster, args, options, wanted);
  if (options.state) {
    await printItems(terminal, options, stateListing(items));
  } else if (isCsvFormat(options.output)) {
    await printCsv(terminal, options, items);
  } else {
    const listing = { ...stateListing(items), items };
    await printItems(terminal, options, listing, (wide) =>
      items
        .map(
          (item) =>
            inWords(terminal, item, options.members, wide) +
            failuresText(terminal, item) +
            programText(terminal, item.program, wide),
        )
        .join("\n"),
    );
  }
  if (readByPeople(terminal, options)) await write(terminal.stderr, lagNote(items));
  for (const warning of items.flatMap(offsetsBeyondEnd))
    await write(terminal.stderr, `warning: ${warning}\n`);
  return ExitCode.ok;
}

/** Such a partition has no lag, so nothing else shows that the group will miss records. */
function offsetsBeyondEnd({ group, partitions }: GroupDescriptionItem): string[] {
  return partitions.flatMap(({ topic, partition, committed, end }) => {
    if (committed === null || end === null || committed <= end) return [];
    const reset = `moldau group reset ${shellWord(group)} -t ${topic}:${partition} --to ${end}`;
    return `${group} will skip new records of ${topic}-${partition}, because its offset ${committed} is beyond the end at ${end}. To read them, run: ${reset}`;
  });
}

async function groupItems(
  cluster: Cluster,
  args: readonly string[],
  options: Options<typeof groupDescribe>,
  wanted: readonly ReturnType<typeof parsePartitions>[],
): Promise<GroupDescriptionItem[]> {
  const names = await groupNames(cluster, args, options);
  const groups = await groupsWithLag(cluster, names);
  const captures = await capturesOf(cluster, names);
  return groups.map((group) => {
    const capture = captures.get(group.description.group);
    return { ...itemOf(group, wanted), ...(capture && { capture }) };
  });
}

export function itemOf(
  { description, lag }: GroupWithLag,
  wanted: readonly ReturnType<typeof parsePartitions>[],
): GroupDescriptionItem {
  const { group, type, state, assignor, coordinator, coordinatorId, members } = description;
  const isWanted = ({ topic, partition }: TopicPartition): boolean =>
    wanted.length === 0 ||
    wanted.some((one) => one.topic === topic && (one.partitions?.includes(partition) ?? true));
  const partitions = lag.partitions.filter(isWanted).map(partitionOf);
  return {
    group,
    type,
    state,
    assignor,
    coordinator,
    coordinatorId,
    ...totalLag(lag.partitions.filter(isWanted), wanted.length === 0 && lag.lacksReruns),
    members: members.map(memberOf),
    partitions,
    subtopologies: description.type === "Streams" ? tasksBySubtopology(description) : null,
  };
}

function partitionOf({
  topic,
  partition,
  committed,
  end,
  lag,
  member,
  failure,
  isDeadLetterTopic,
}: GroupPartitionLag): GroupPartition {
  return {
    topic,
    partition,
    committed,
    end,
    lag,
    memberId: member?.memberId ?? null,
    clientId: member?.clientId ?? null,
    host: member?.host ?? null,
    ...(failure && {
      failure: {
        offset: failure.offset,
        attempts: failure.attempts,
        firstAt: failure.sinceMs,
        name: failure.name,
        message: failure.message ?? null,
        heldBy: failure.heldBy ?? null,
        cause: failure.cause ?? null,
      },
    }),
    ...(isDeadLetterTopic && { isDeadLetterTopic }),
  };
}

function memberOf({ memberId, instanceId, clientId, host, assignment }: GroupMember): Member {
  const partitions = assignment.map(({ topic, partition }) => ({ topic, partition }));
  return { memberId, instanceId, clientId, host, assignment: partitions };
}

function stateListing(items: readonly GroupDescriptionItem[]): Listing<GroupDescriptionItem> {
  return {
    items,
    id: ({ group }) => group,
    columns: [
      { field: "group" },
      ...groupFacts,
      { title: "members", of: ({ members }) => members.length, right: true },
      { field: "lag", right: true },
    ],
  };
}

const groupFacts: readonly Column<GroupDescriptionItem>[] = [
  { field: "type" },
  { field: "state", color: ({ state }) => stateColor(state) },
  { field: "assignor" },
  { field: "coordinator" },
  { field: "coordinatorId", programsOnly: true },
];

/** Prints one row per partition, or per member with `--members`. */
function printCsv(
  terminal: Terminal,
  options: Options<typeof groupDescribe>,
  items: readonly GroupDescriptionItem[],
): Promise<void> {
  const groups = {
    items,
    name: { title: "group", of: ({ group }: GroupDescriptionItem) => group },
    facts: groupFacts,
  };
  if (options.members) {
    const rowsOf = ({ members }: GroupDescriptionItem) => members;
    const listing = nestedListing({ ...groups, rowsOf, columns: memberColumns });
    return printItems(terminal, options, listing);
  }
  const rowsOf = ({ partitions }: GroupDescriptionItem) => partitions;
  const listing = nestedListing({ ...groups, rowsOf, columns: partitionColumns });
  if (!listing.items.some(({ row }) => row.failure !== undefined || row.isDeadLetterTopic))
    return printItems(terminal, options, listing);
  // These columns come last, so that the others keep their positions.
  return printItems(terminal, options, {
    ...listing,
    columns: [...listing.columns, ...failureColumns],
  });
}

const failureColumns: readonly Column<{ readonly row: GroupPartition }>[] = [
  { title: "isDeadLetterTopic", of: ({ row }) => row.isDeadLetterTopic ?? false },
  ...(["offset", "attempts", "firstAt", "name", "message", "heldBy", "cause"] as const).map(
    (name) => ({
      title: `failure.${name}`,
      of: ({ row }: { readonly row: GroupPartition }) => row.failure?.[name],
    }),
  ),
];

/** The records that the group fails on, and a note about its dead letter topic. */
function failuresText(terminal: Terminal, { group, partitions }: GroupDescriptionItem): string {
  const { dim } = paintFor(terminal, terminal.stdout);
  const failing = partitions.flatMap(({ topic, partition, failure }) => {
    if (failure === undefined) return [];
    const { firstAt: sinceMs, message, heldBy, cause } = failure;
    const note = {
      ...failure,
      sinceMs,
      message: message ?? undefined,
      heldBy: heldBy ?? undefined,
      cause: cause ?? undefined,
    };
    return { topic, partition, ...note };
  });
  const marked = partitions.filter((one) => one.isDeadLetterTopic);
  const topics = [...new Set(marked.map(({ topic }) => topic))];
  const lines = failing.length === 0 ? [] : [failingLines(terminal, group, failing, topics)];
  for (const topic of topics) {
    const text = `${topic} has the dead letters, and adds nothing to the lag. List them with: moldau group failures ${shellWord(group)}`;
    lines.push(`${dim(text)}\n`);
  }
  return lines.length === 0 ? "" : `\n${lines.join("")}`;
}

const nameColumns: readonly Column<GroupPartition>[] = [
  { field: "topic", shrinks: true },
  { field: "partition", right: true },
];

const lagColumn: Column<GroupPartition> = {
  field: "lag",
  color: ({ lag, isDeadLetterTopic }) =>
    (lag ?? 0) > 0 && !isDeadLetterTopic ? "yellow" : undefined,
  right: true,
};

const partitionColumns: readonly Column<GroupPartition>[] = [
  ...nameColumns,
  { field: "committed", right: true },
  { field: "end", right: true },
  lagColumn,
  { field: "clientId", title: "client", shrinks: true },
  { field: "host" },
  { field: "memberId", title: "member", wide: true },
];

/** Members of a share group read the same partitions, so a partition has several. */
function sharedColumns({ members }: GroupDescriptionItem): readonly Column<GroupPartition>[] {
  const readers = ({ topic, partition }: GroupPartition): readonly Member[] =>
    members.filter(({ assignment }) =>
      assignment.some((one) => one.topic === topic && one.partition === partition),
    );
  return [
    ...nameColumns,
    { field: "committed", title: "start", right: true },
    lagColumn,
    { title: "members", of: (one) => readers(one).length, right: true },
    { title: "clients", of: (one) => clientsText(readers(one)), shrinks: true },
  ];
}

function clientsText(members: readonly Member[]): string {
  return [...new Set(members.map(({ clientId }) => clientId))].sort().join(", ");
}

const memberColumns: readonly Column<Member>[] = [
  { field: "clientId", title: "client" },
  { field: "host" },
  { field: "instanceId", title: "instance" },
  { title: "partitions", of: ({ assignment }) => assignment.length, right: true },
  {
    title: "reads",
    field: "assignment",
    of: ({ assignment }) => assignmentText(assignment),
    shrinks: true,
  },
  { field: "memberId", title: "member", wide: true },
];

const subtopologyColumns: readonly Column<Subtopology>[] = [
  { field: "subtopologyId", title: "subtopology" },
  { title: "reads", field: "sources", of: ({ sources }) => sources.join(" "), shrinks: true },
  { title: "writes", field: "sinks", of: ({ sinks }) => sinks.join(" "), shrinks: true },
  { title: "state", field: "changelogs", of: (one) => one.changelogs.join(" "), shrinks: true },
  { field: "active", title: "tasks", right: true },
  { field: "standby", right: true },
];

/** The topology of a streams group, below its partitions or members. */
function topologyInWords(
  terminal: Terminal,
  { subtopologies }: GroupDescriptionItem,
  wide: boolean,
): string {
  if (subtopologies === null || subtopologies.length === 0) return "";
  const listing = { items: subtopologies, columns: subtopologyColumns };
  return `\n${renderTable(terminal, listing, wide)}`;
}

function inWords(
  terminal: Terminal,
  item: GroupDescriptionItem,
  asMembers: boolean,
  wide: boolean,
): string {
  if (item.capture !== undefined) return captureText(terminal, item.group, item.capture);
  const paint = paintFor(terminal, terminal.stdout);
  const { group, type, state, assignor, coordinator, members, partitions, lag } = item;
  const color = stateColor(state);
  const lagText = lag === 0 ? "no lag" : paint.yellow(`lag ${lag ?? "unknown"}`);
  const shape = [
    color === undefined ? state : paint[color](state),
    countText(members.length, "member"),
    lagText,
  ].join(", ");
  const how = [
    `${type.toLowerCase()} group`,
    ...(assignor === "" ? [] : [assignor]),
    `coordinator ${coordinator}`,
  ];
  const head = `${paint.bold(group)}  ${shape}  ${paint.dim(how.join(", "))}\n\n`;
  if (asMembers) {
    if (members.length === 0) return `${head}${paint.dim("It has no members.\n")}`;
    const table = renderTable(terminal, { items: members, columns: memberColumns }, wide);
    return head + table + topologyInWords(terminal, item, wide);
  }
  if (partitions.length === 0) {
    return `${head}${paint.dim("It has no committed offsets and no assigned partitions.\n")}`;
  }
  const columns = type === "Share" ? sharedColumns(item) : partitionColumns;
  const table = renderTable(terminal, { items: partitions, columns }, wide);
  return head + table + topologyInWords(terminal, item, wide);
}
