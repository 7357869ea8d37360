import { listGroups, type ListGroupsOptions } from "../../../client/admin/groups.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { groupList } from "../../specs/group.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { groupFilter, healthColor, stateColor } from "../../resources/group-filter.ts";
import { outputFormat, printItems, readByPeople, type Listing } from "../../output/listing.ts";
import { matching, noMatch } from "../../parsing/name-patterns.ts";
import type { GroupRow } from "../../shapes/group.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { totalLag } from "../../resources/groups.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import type { ListedGroup } from "../../resources/stream-programs.ts";
import { lagBound, lagNote, lagsOf, type CountedLag } from "../../resources/group-lag.ts";
import type { Column } from "../../output/table.ts";

/** `moldau group list`, and `moldau streams list` with its own `list`. */
export function run(
  terminal: Terminal,
  patterns: readonly string[],
  options: Options<typeof groupList>,
  list?: (cluster: Cluster, filter: ListGroupsOptions) => Promise<readonly ListedGroup[]>,
): Promise<ExitCode> {
  const filter = groupFilter(options);
  // Members and lag need requests for each group, which takes long with thousands of groups.
  const format = outputFormat(terminal, options);
  const withDetails = options.template !== undefined || (format !== "table" && format !== "id");
  return withCluster(terminal, options, async (cluster) => {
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
    const rows = listed.map(({ group, type, state, protocolType, health }): GroupRow => {
      const found = details.get(group);
      const members = found?.description?.members.length ?? null;
      return {
        group,
        type,
        state,
        protocolType,
        members,
        lag: found === undefined ? null : totalLag(found.partitions),
        ...lagBound(found?.partitions ?? []),
        ...(health && { health }),
      };
    });
    await printItems(
      terminal,
      options,
      groupListing(rows, patterns, list !== undefined || isNarrowed(options)),
    );
    if (readByPeople(terminal, options)) await write(terminal.stderr, lagNote(rows));
    return ExitCode.ok;
  });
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

function groupListing(
  items: readonly GroupRow[],
  patterns: readonly string[],
  isNarrowed: boolean,
): Listing<GroupRow> {
  return {
    items,
    id: ({ group }) => group,
    patterns,
    empty: isNarrowed
      ? "No group matches."
      : patterns.length > 0
        ? noMatch("group", patterns)
        : "There are no groups yet. The first member creates one: moldau consume orders -g billing",
    columns: [
      { title: "group", of: ({ group }) => group, shrinks: true },
      { title: "type", of: ({ type }) => type },
      {
        title: "state",
        of: ({ state }) => state,
        color: ({ state, health }) => (health === undefined ? stateColor(state) : undefined),
      },
      {
        title: "protocol",
        field: "protocolType",
        of: ({ protocolType }) => protocolType,
        wide: true,
      },
      { title: "members", of: ({ members }) => members, right: true, wide: true },
      {
        title: "lag",
        of: ({ lag }) => lag,
        color: ({ lag }) => ((lag ?? 0) > 0 ? "yellow" : undefined),
        right: true,
        wide: true,
      },
      ...(items.some(({ health }) => health !== undefined) ? healthColumns : []),
    ],
  };
}
