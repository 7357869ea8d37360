import type { ComponentChildren, JSX } from "preact";
import type { OverviewPoint } from "../../shared/live-api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { NameLink } from "../parts/common/name-link.tsx";
import { Table } from "../parts/common/table.tsx";
import { Card, Page, Tile, Waiting } from "../parts/common/page.tsx";
import { Spark } from "../parts/common/spark.tsx";
import { overviewSnippets } from "../parts/code/snippets.ts";
import { Lazy } from "../parts/frame/lazy.tsx";
import { Warnings } from "../parts/common/warnings.tsx";
import * as format from "../state/format.ts";
import { connection } from "../state/connection.ts";
import { cluster, groupList, health, history, overview, topicList } from "../state/live.ts";
import { isNarrow } from "../state/narrow.ts";
import { linkTo } from "../state/router.ts";
import { GroupBadge, UnusualStateBadge } from "../parts/groups/state-badge.tsx";
import { Figure, RecordFigure, Unknown } from "../parts/common/figure.tsx";

/** Topics and groups in the lists of the overview. */
const LIST_MAX = 6;

export function Overview(): JSX.Element {
  const now = overview.value;
  if (now === undefined) {
    return (
      <Page title="Overview">
        {connection.value === "waiting" ? (
          <Warnings of={health.value?.warnings ?? []} />
        ) : (
          <Waiting what="the cluster" />
        )}
      </Page>
    );
  }
  const info = cluster.value;
  const own = topicList.value.filter((topic) => !topic.isInternal);
  const isEmpty = own.length === 0;
  return (
    <Page
      title="Overview"
      about={
        info === undefined ? null : (
          <>
            {info.product === "moldau" ? `Moldau ${info.moldauVersion}, cluster` : "Cluster"}{" "}
            <code>{info.clusterId}</code> at <code>{info.bootstrap}</code>
            {info.isLimited === true ? ". You see only your topics and groups." : ""}
          </>
        )
      }
      actions={<AsCode of={overviewSnippets()} />}
    >
      <Warnings
        of={(connection.value === "waiting" ? health.value?.warnings : undefined) ?? now.warnings}
      />
      <Figures />
      {isEmpty ? (
        <Lazy
          load={() => import("../parts/topics/getting-started.tsx")}
          pick={(m) => <m.GettingStarted />}
        />
      ) : (
        <Busiest />
      )}
    </Page>
  );
}

/** A figure with a chart of the last minutes. */
function Trend({
  name,
  value,
  note,
  about,
  of,
}: {
  name: string;
  value: ComponentChildren;
  note: string;
  about: string;
  /** Missing if the figure is unknown. */
  of?: (point: OverviewPoint) => number | undefined;
}): JSX.Element {
  if (of === undefined) return <Tile name={name} value={value} note={note} />;
  const points = history.value.flatMap((point) => {
    const known = of(point);
    return known === undefined ? [] : [{ atMs: point.atMs, value: known }];
  });
  return (
    <Tile name={name} value={value} note={note}>
      <Spark points={points} label={`${about}, last minutes`} />
    </Tile>
  );
}

function Figures(): JSX.Element | null {
  const now = overview.value;
  const info = cluster.value;
  if (now === undefined) return null;
  const { process } = now;
  const isReported = now.outBytes !== undefined || info?.product === "moldau";
  // The brokers of a cluster report their figures while a page is open. The first ones follow soon.
  const isLimited = info?.isLimited === true;
  const missing = isReported ? "…" : <Unknown isNotAllowed={isLimited} />;
  const unknownLags = now.unknownLags === 0 ? "" : `, unknown for ${format.count(now.unknownLags)}`;
  return (
    <>
      <div class="tiles trends">
        <Trend
          name="In"
          value={
            <RecordFigure row={now} name="inRecords" as={(rate) => `${format.rate(rate)}/s`} />
          }
          note={now.inBytes === undefined ? "records" : `${format.bytes(now.inBytes)}/s`}
          about="Records in"
          of={({ inRecords }) => inRecords}
        />
        <Trend
          name="Out"
          value={now.outBytes === undefined ? missing : `${format.bytes(now.outBytes)}/s`}
          note={isReported || isLimited ? "to consumers" : "not reported by this broker"}
          about="Bytes out"
          {...(isReported ? { of: ({ outBytes }) => outBytes } : {})}
        />
        <Trend
          name="Lag"
          value={
            now.groups > 0 && now.unknownLags === now.groups ? (
              <Unknown />
            ) : (
              <RecordFigure row={{ ...now, lag: now.totalLag }} name="lag" as={format.short} />
            )
          }
          note={`over ${format.plural(now.groups - now.unknownLags, "group")}${unknownLags}`}
          about="Lag"
          of={({ totalLag }) => totalLag}
        />
      </div>
      <div class="tiles">
        <Tile
          name="Topics"
          value={format.count(now.topics)}
          note={format.plural(now.partitions, "partition")}
        />
        <Brokers />
        <Tile
          name="Disk"
          value={<Figure of={now.diskBytes} as={format.bytes} isNotAllowed={isLimited} />}
          note="with indexes"
        />
        {process === undefined ? null : (
          <>
            <Tile
              name="Memory"
              value={format.bytes(process.residentBytes)}
              note={`${format.bytes(process.heapUsedBytes)} heap`}
            />
            <Tile
              name="CPU"
              value={`${process.cpuPercent.toFixed(process.cpuPercent < 10 ? 1 : 0)} %`}
              note={`loop p99 ${Math.round(process.eventLoopP99Ms)} ms`}
            />
            <Tile
              name="Clients"
              value={format.count(process.connections)}
              note={`${format.rate(process.requests)} requests/s`}
            />
          </>
        )}
        {info?.startedMs === undefined ? null : (
          <Tile
            name="Up"
            value={format.roughly(Math.max(0, now.atMs - info.startedMs))}
            note={`since ${format.time(info.startedMs).replace(/:\d\d(?:\.\d+)?$/, "")}`}
          />
        )}
      </div>
    </>
  );
}

function Brokers(): JSX.Element {
  const known = health.value ?? overview.value?.health;
  if (known === undefined) return <Tile name="Brokers" value="…" note="" />;
  const { brokers: all, brokersUp: up, controller } = known;
  const withoutId = controller === "no controller" ? "no active controller" : "";
  return (
    <Tile
      name="Brokers"
      value={up === all ? format.count(all) : `${up} of ${all}`}
      note={typeof controller === "number" ? `controller ${controller}` : withoutId}
    />
  );
}

function Busiest(): JSX.Element {
  const topics = topicList.value
    .filter((topic) => !topic.isInternal)
    .sort((a, b) => b.inRecords - a.inRecords || (b.records ?? 0) - (a.records ?? 0))
    .slice(0, LIST_MAX);
  const groups = [...groupList.value]
    .sort((a, b) => (b.lag ?? -1) - (a.lag ?? -1))
    .slice(0, LIST_MAX);
  return (
    <div class="columns">
      <Card title="Busiest topics" actions={<a href="#/topics">All topics</a>} flush>
        <Table
          class="link-rows"
          rows={topics}
          keyOf={(topic) => topic.name}
          columns={[
            {
              title: "Topic",
              class: "cell-name clip",
              cell: (topic) => <NameLink href={linkTo(["topics", topic.name])} name={topic.name} />,
            },
            {
              title: "In/s",
              class: "num",
              cell: (topic) => <RecordFigure row={topic} name="inRecords" as={format.rate} />,
            },
            {
              title: "Records",
              class: "num hide-narrow",
              cell: (topic) => <RecordFigure row={topic} name="records" as={format.short} />,
            },
            {
              title: "Lag",
              class: "num",
              cell: (topic) => <RecordFigure row={topic} name="lag" as={format.short} />,
            },
          ]}
        />
      </Card>
      <Card title="Groups with most lag" actions={<a href="#/groups">All groups</a>} flush>
        <Table
          class="link-rows"
          rows={groups}
          keyOf={(group) => group.name}
          empty="No consumer groups yet. Start a consumer with a group id, and its group appears here."
          columns={[
            {
              title: "Group",
              class: "cell-name clip",
              cell: (group) => (
                <>
                  <NameLink href={linkTo(["groups", group.name])} name={group.name} />{" "}
                  {isNarrow.value ? <UnusualStateBadge group={group} /> : null}
                </>
              ),
            },
            { title: "State", class: "hide-narrow", cell: (group) => <GroupBadge group={group} /> },
            {
              title: "Members",
              class: "num hide-narrow",
              cell: (group) => (
                <Figure of={group.members} as={format.count} isNotAllowed={group.isNotAllowed} />
              ),
            },
            {
              title: "Lag",
              class: "num",
              cell: (group) => <RecordFigure row={group} name="lag" as={format.short} />,
            },
            {
              title: "Behind",
              class: "num time hide-narrow",
              cell: (group) =>
                format.behind(group.lag, group.oldestMs, overview.value?.atMs ?? Date.now()),
            },
          ]}
        />
      </Card>
    </div>
  );
}
