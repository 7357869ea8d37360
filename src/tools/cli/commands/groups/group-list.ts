import { listGroups, type ListGroupsOptions } from "../../../../libraries/client/calls/groups.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { patternsArgument, type Options } from "../../command-line/command.ts";
import { selector } from "../../command-line/option.ts";
import type { ClusterCall } from "../../connection/with-cluster.ts";
import { outputFormat, printItems, readByPeople, type Listing } from "../../output/listing.ts";
import { field, nullable, optional, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { GROUP_STATES, GROUP_TYPES } from "../../parsing/choices.ts";
import { matching, noMatch } from "../../parsing/name-patterns.ts";
import { captureColor, captureField, capturesOf } from "../../resources/captures.ts";
import { groupFilter, healthColor, stateColor } from "../../resources/group-filter.ts";
import { lagNote, lagsOf, totalLag, type CountedLag } from "../../resources/group-lag.ts";
import type { ListedGroup } from "../../resources/stream-programs.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { write } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { lagIsUpperBound } from "./group-shape.ts";
import { streamHealth } from "./program-fields.ts";
import { noneVisibleText } from "../../resources/acls.ts";

const groupShape = shape("Group", "one group of moldau group list", {
  group: field.text("name of the group"),
  type: field.text("Classic, Consumer, Share or Streams"),
  state: field.text("Stable, Empty, …"),
  protocolType: field.text("consumer for groups of consumers"),
  members: nullable(field.integer("null in a plain table")),
  lag: nullable(field.integer("uncommitted records of all partitions")),
  lagIsUpperBound,
  health: optional(streamHealth),
  capture: captureField,
});

type GroupRow = ItemOf<typeof groupShape>;

export const groupList = queryCommand({
  name: "group list",
  about: "List the groups with type and state; -o wide adds members and lag",
  args: [patternsArgument("[pattern...]", "groups")],
  options: {
    state: selector({
      takes: "state,…",
      about: "only groups in these states",
      completes: GROUP_STATES,
    }),
    type: selector({
      takes: "type,…",
      about: "only groups of these types",
      completes: GROUP_TYPES,
    }),
  },
  examples: [
    ["moldau group list", "all groups"],
    ["moldau group list -o wide", "with members and lag"],
    ["moldau group list --state empty -o id", "names of groups without members"],
  ],
  shape: groupShape,
  run: (call): Promise<ExitCode> => printGroups(call),
});

/** `moldau group list`, and `moldau streams list` with its own `list`. */
export async function printGroups(
  { terminal, args: patterns, options, connect }: ClusterCall<Options<typeof groupList>>,
  list?: (cluster: Cluster, filter: ListGroupsOptions) => Promise<readonly ListedGroup[]>,
): Promise<ExitCode> {
  const filter = groupFilter(options);
  // Members and lag need requests for each group, which takes long with thousands of groups.
  const format = outputFormat(terminal, options);
  const withDetails = options.template !== undefined || (format !== "table" && format !== "id");
  const cluster = await connect();
  const listed = matching<ListedGroup>(
    await (list ?? listGroups)(cluster, filter),
    patterns,
    ({ group }) => group,
  );
  const details = new Map<string, CountedLag>();
  if (withDetails) {
    const selectors = listed.map(({ group, type }) => ({ group, type }));
    for (const { name, value } of await lagsOf(cluster, selectors)) {
      if (value !== undefined) details.set(name, value);
    }
  }
  const captures = await capturesOf(
    cluster,
    listed.map(({ group }) => group),
  );
  const rows = listed.map(({ group, type, state, protocolType, health }): GroupRow => {
    const found = details.get(group);
    const capture = captures.get(group);
    const members = found?.description?.members.length ?? null;
    return {
      group,
      type,
      state,
      protocolType,
      members,
      ...(found === undefined ? { lag: null } : totalLag(found.partitions, found.lacksReruns)),
      ...(health && { health }),
      ...(capture && { capture }),
    };
  });
  let empty = noMatch("group", patterns);
  if (list !== undefined || isNarrowed(options)) empty = "No group matches.";
  else if (patterns.length === 0 && rows.length === 0)
    empty = `${await noneVisibleText(cluster, "group")} The first member creates one: moldau consume orders -g billing`;
  await printItems(terminal, options, groupListing(rows, patterns, empty));
  if (readByPeople(terminal, options)) await write(terminal.stderr, lagNote(rows));
  return ExitCode.ok;
}

function isNarrowed(options: Options<typeof groupList>): boolean {
  return options.state !== undefined || options.type !== undefined;
}

const healthColumns: readonly Column<GroupRow>[] = [
  {
    title: "health",
    of: ({ health }) => health?.state,
    color: ({ health }) => healthColor(health?.state),
    peopleOnly: true,
  },
  { title: "reason", of: ({ health }) => health?.reason, shrinks: true, peopleOnly: true },
];

const captureColumn: Column<GroupRow> = {
  title: "capture",
  of: ({ capture }) => capture?.state,
  color: ({ capture }) => capture && captureColor(capture),
  peopleOnly: true,
};

function groupListing(
  items: readonly GroupRow[],
  patterns: readonly string[],
  empty: string,
): Listing<GroupRow> {
  return {
    items,
    id: ({ group }) => group,
    patterns,
    empty,
    columns: [
      { field: "group", shrinks: true },
      { field: "type" },
      {
        field: "state",
        color: ({ state, health }) => (health === undefined ? stateColor(state) : undefined),
      },
      { field: "protocolType", title: "protocol", wide: true },
      { field: "members", right: true, wide: true },
      {
        field: "lag",
        color: ({ lag }) => ((lag ?? 0) > 0 ? "yellow" : undefined),
        right: true,
        wide: true,
      },
      ...(items.some(({ health }) => health !== undefined) ? healthColumns : []),
      ...(items.some(({ capture }) => capture !== undefined) ? [captureColumn] : []),
    ],
  };
}
