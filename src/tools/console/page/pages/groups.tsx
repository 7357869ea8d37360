import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { GroupRow } from "../../shared/group-api.ts";
import { BulkDialog } from "../parts/topics/bulk-dialog.tsx";
import { SelectionBar, useSelection } from "../parts/common/selection.tsx";
import { Button } from "../parts/common/button.tsx";
import { Check, Search } from "../parts/common/field.tsx";
import { AsCode, Code, WithAddress } from "../parts/code/code.tsx";
import { NameLink } from "../parts/common/name-link.tsx";
import { LongList, type Column } from "../parts/common/long-list.tsx";
import { Card, Page, Waiting } from "../parts/common/page.tsx";
import { addressFlag, bootstrap, groupsSnippets } from "../parts/code/snippets.ts";
import { GroupBadge, UnusualStateBadge } from "../parts/groups/state-badge.tsx";
import { connection } from "../state/connection.ts";
import * as format from "../state/format.ts";
import { cluster, groupList, overview } from "../state/live.ts";
import { linkTo, route, setQuery } from "../state/router.ts";
import { Figure, RecordFigure, Unmeasured } from "../parts/common/figure.tsx";
import { NoneVisible } from "../parts/frame/none-visible.tsx";

const columns: readonly Column<GroupRow>[] = [
  {
    key: "name",
    title: "Group",
    width: "minmax(72px, 3fr)",
    order: (group) => group.name,
    cell: (group, shown) => (
      <>
        <NameLink href={linkTo(["groups", group.name])} name={group.name} />{" "}
        {shown.some(({ key }) => key === "state") ? null : <UnusualStateBadge group={group} />}
      </>
    ),
  },
  {
    key: "state",
    title: "State",
    width: "minmax(104px, 1fr)",
    isOptional: true,
    order: (group) => (group.isStuck ? "" : group.state),
    cell: (group) => <GroupBadge group={group} />,
  },
  {
    key: "type",
    title: "Type",
    width: "90px",
    isOptional: true,
    order: typeOf,
    cell: typeOf,
  },
  {
    key: "topics",
    title: "Topics",
    width: "minmax(120px, 2fr)",
    isOptional: true,
    cell: (group) => <span title={group.topics.join(", ")}>{group.topics.join(", ")}</span>,
  },
  {
    key: "members",
    title: "Members",
    width: "78px",
    isNumber: true,
    isOptional: true,
    order: (group) => group.members ?? -1,
    cell: (group) =>
      group.capture ? (
        "–"
      ) : (
        <Figure of={group.members} as={format.count} isNotAllowed={group.isNotAllowed} />
      ),
  },
  {
    key: "lag",
    title: "Lag",
    width: "72px",
    isNumber: true,
    order: (group) => group.lag ?? -1,
    cell: (group) =>
      group.capture ? "–" : <RecordFigure row={group} name="lag" as={format.short} />,
  },
  {
    key: "behind",
    title: "Behind",
    width: "76px",
    isNumber: true,
    isOptional: true,
    order: (group) => -(group.oldestMs ?? Infinity),
    cell: (group) => <Behind group={group} />,
  },
  {
    key: "trend",
    title: "Trend",
    width: "92px",
    isNumber: true,
    isOptional: true,
    order: (group) => group.lagTrend ?? 0,
    cell: (group) => <Trend group={group} />,
  },
];

function typeOf({ type, capture }: GroupRow): string {
  return capture === undefined ? type : "capture";
}

/** A lag below this is normal for a group that keeps up. */
const LAG_OF_NOTE = 100;

function Trend({ group: { lag, lagTrend, capture } }: { group: GroupRow }): JSX.Element {
  if (lag === undefined || capture !== undefined) return <span class="muted">–</span>;
  if (lagTrend === undefined) return <Unmeasured />;
  if (Math.abs(lagTrend) < 0.05) return <span class="muted">steady</span>;
  const text = `${lagTrend > 0 ? "↑" : "↓"} ${format.rate(Math.abs(lagTrend))}/s`;
  if (lag < LAG_OF_NOTE) return <span class="muted">{text}</span>;
  return <span class={`badge ${lagTrend > 0 ? "warn" : "good"}`}>{text}</span>;
}

/** How long the oldest record waits that the group has not read. */
function Behind({ group: { lag, oldestMs, isLate } }: { group: GroupRow }): JSX.Element {
  const text = format.behind(lag, oldestMs, overview.value?.atMs ?? Date.now());
  return isLate ? <span class="badge warn">{text}</span> : <>{text}</>;
}

export function Groups(): JSX.Element {
  const { query } = route.value;
  const search = (query.get("q") ?? "").toLowerCase();
  const onlyUnused = query.get("members") === "0";
  const selection = useSelection();
  const [isDeleting, setDeleting] = useState(false);
  const all = groupList.value;
  const found = all.filter(
    ({ name, topics, members, isRestarting, capture }) =>
      (!onlyUnused || (members === 0 && !isRestarting && capture === undefined)) &&
      (name.toLowerCase().includes(search) ||
        topics.some((topic) => topic.toLowerCase().includes(search))),
  );
  return (
    <Page
      title="Groups"
      about="The consumers of a group share the partitions of its topics. Each group reads all records."
      actions={<AsCode of={groupsSnippets()} />}
    >
      {all.length === 0 && (connection.value !== "live" || cluster.value === undefined) ? (
        <Waiting what="the groups" />
      ) : all.length === 0 && cluster.value?.isLimited === true ? (
        <NoneVisible kind="group" />
      ) : all.length === 0 ? (
        <Card title="No groups yet">
          <div class="page">
            <p>
              A group is created when its first consumer joins. This one prints new records of a
              topic:
            </p>
            <WithAddress>
              <Code
                text={`moldau consume orders --group billing${addressFlag()}`}
                label="command"
              />
              <p>Any Kafka client can do this with a group id and the address {bootstrap()}.</p>
            </WithAddress>
          </div>
        </Card>
      ) : (
        <>
          <div class="row">
            <Search
              label="Search groups and their topics"
              value={query.get("q") ?? ""}
              onInput={(text) => setQuery({ q: text })}
            />
            <Check
              checked={onlyUnused}
              onInput={() => setQuery({ members: onlyUnused ? undefined : 0 })}
            >
              Without members
            </Check>
            <span class="list-count">{format.plural(found.length, "group")}</span>
          </div>
          <SelectionBar selection={selection} noun="group">
            <Button kind="danger" onClick={() => setDeleting(true)}>
              Delete groups
            </Button>
          </SelectionBar>
          <Card flush>
            <LongList
              label="Groups"
              selection={selection}
              rows={found}
              columns={columns}
              keyOf={(group) => group.name}
            />
            {found.length === 0 ? (
              <div class="empty">
                <p>No group matches.</p>
              </div>
            ) : null}
          </Card>
        </>
      )}
      {isDeleting ? (
        <BulkDialog
          title="Delete groups"
          about="This deletes the committed offsets of these groups in all topics. A consumer that uses one of the group ids later starts where its auto.offset.reset says."
          verb="Delete"
          noun="group"
          action="delete-groups"
          heads={["Members", "Lag"]}
          items={all
            .filter(({ name }) => selection.names.has(name))
            .map(({ name, members, ...row }) => ({
              name,
              cells: [
                <Figure key="members" of={members} as={format.count} />,
                <RecordFigure key="lag" row={row} name="lag" as={format.count} />,
              ],
              obstacle: (members ?? 0) === 0 ? undefined : "has members",
            }))}
          onClose={(done) => {
            setDeleting(false);
            selection.select(new Set([...selection.names].filter((name) => !done.includes(name))));
          }}
        />
      ) : null}
    </Page>
  );
}
