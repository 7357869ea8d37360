import type { ComponentChildren, JSX } from "preact";
import { stretchesOf, type ChartFigure } from "../../shared/chart-points.ts";
import type { OverviewSample } from "../../shared/live-api.ts";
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
import { Captures } from "../parts/groups/capture.tsx";
import { GroupBadge, UnusualStateBadge } from "../parts/groups/state-badge.tsx";
import {
  Figure,
  mayHideAll,
  OfGroups,
  recordColumn,
  RecordFigure,
  TopicLag,
  Unknown,
  Unmeasured,
} from "../parts/common/figure.tsx";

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
      <Figures now={now} />
      <Captures />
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

/** A figure with a chart of the last hour. */
function Trend({
  name,
  value,
  note,
  about,
  of,
  as,
}: {
  name: string;
  value: ComponentChildren;
  note: string;
  about: string;
  /** Missing if the cluster does not report the figure. */
  of: ChartFigure | undefined;
  as: (value: number) => string;
}): JSX.Element {
  if (of === undefined) return <Tile name={name} value={value} note={note} />;
  const points = history.value;
  return (
    <Tile name={name} value={value} note={note}>
      <Spark
        stretches={stretchesOf(points, of)}
        endMs={points.at(-1)?.atMs ?? 0}
        label={`${about} over time`}
        as={as}
      />
    </Tile>
  );
}

const recordRate = (rate: number): string => `${format.rate(rate)}/s`;
const byteRate = (rate: number): string => `${format.bytes(rate)}/s`;

function Trends({ now }: { now: OverviewSample }): JSX.Element {
  const { inRecords, inBytes, outBytes, totalLag, unknownRates, unknownLags, onlyNode } = now;
  const info = cluster.value;
  const isReported = outBytes !== undefined || info?.product !== "other";
  const isLimited = info?.isLimited === true;
  const missing = isReported ? <Unmeasured /> : <Unknown isNotAllowed={isLimited} />;
  const lacking =
    inRecords === undefined || unknownRates === 0
      ? ""
      : `, unknown for ${format.plural(unknownRates, "topic")}`;
  const lackingLags = unknownLags === 0 ? "" : `, unknown for ${format.count(unknownLags)}`;
  const seesNoGroup = mayHideAll(now.groups);
  const toConsumers = `to consumers and this console${onlyNode === undefined ? "" : `, from node ${onlyNode} only`}`;
  return (
    <div class="tiles trends">
      <Trend
        name="In"
        value={<RecordFigure row={now} name="inRecords" as={recordRate} />}
        note={(inBytes === undefined ? "records" : byteRate(inBytes)) + lacking}
        about="Records in"
        of="inRecords"
        as={recordRate}
      />
      <Trend
        name="Out"
        value={outBytes === undefined ? missing : byteRate(outBytes)}
        note={isReported || isLimited ? toConsumers : "not reported by this broker"}
        about="Bytes out"
        of={isReported ? "outBytes" : undefined}
        as={byteRate}
      />
      <Trend
        name="Lag"
        value={
          <OfGroups groups={now.groups}>
            <RecordFigure
              row={{ ...now, ...(totalLag !== undefined && { lag: totalLag }) }}
              name="lag"
              as={format.short}
            />
          </OfGroups>
        }
        note={
          seesNoGroup
            ? "no group that you may see"
            : `over ${format.plural(now.groups, "group")}${lackingLags}`
        }
        about="Lag"
        of={seesNoGroup ? undefined : "totalLag"}
        as={format.short}
      />
    </div>
  );
}

function Figures({ now }: { now: OverviewSample }): JSX.Element {
  const info = cluster.value;
  const isLimited = info?.isLimited === true;
  // The sums over no topics would say that the cluster is idle.
  const seesNothing = isLimited && now.topics === 0 && now.groups === 0;
  return (
    <>
      {seesNothing ? null : <Trends now={now} />}
      <div class="tiles">
        <Tile
          name={isLimited ? "Your topics" : "Topics"}
          value={format.count(now.topics)}
          note={format.plural(now.partitions, "partition")}
        />
        <Brokers />
        <Tile
          name="Disk"
          value={
            <Figure comesLater of={now.diskBytes} as={format.bytes} isNotAllowed={isLimited} />
          }
          note="with indexes"
        />
        <Process now={now} />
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

function Process({ now: { process, onlyNode } }: { now: OverviewSample }): JSX.Element | null {
  if (process === undefined && cluster.value?.product !== "moldau") return null;
  const { residentBytes, heapUsedBytes, cpuPercent, eventLoopP99Ms, connections, requests } =
    process ?? {};
  const text = (value: number | undefined, as: (value: number) => string): string =>
    value === undefined ? "…" : as(value);
  const of = onlyNode === undefined ? "" : ` of node ${onlyNode}`;
  return (
    <>
      <Tile
        name={`Memory${of}`}
        value={text(residentBytes, format.bytes)}
        note={`${text(heapUsedBytes, format.bytes)} heap`}
      />
      <Tile
        name={`CPU${of}`}
        value={text(cpuPercent, (percent) => `${percent.toFixed(percent < 10 ? 1 : 0)} %`)}
        note={`loop p99 ${text(eventLoopP99Ms, (ms) => `${Math.round(ms)} ms`)}`}
      />
      <Tile
        name={`Clients${of}`}
        value={text(connections, format.count)}
        note={`${text(requests, format.rate)} requests/s`}
      />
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
    .sort((a, b) => (b.inRecords ?? 0) - (a.inRecords ?? 0) || (b.records ?? 0) - (a.records ?? 0))
    .slice(0, LIST_MAX);
  const groups = groupList.value
    .filter(({ capture }) => capture === undefined)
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
            recordColumn("In/s", "inRecords", format.rate),
            recordColumn("Records", "records", format.short, "num hide-narrow"),
            {
              title: "Lag",
              class: "num",
              cell: (topic) => <TopicLag topic={topic} as={format.short} />,
            },
          ]}
        />
      </Card>
      <Card title="Groups with most lag" actions={<a href="#/groups">All groups</a>} flush>
        <Table
          class="link-rows"
          rows={groups}
          keyOf={(group) => group.name}
          empty={
            cluster.value !== undefined && cluster.value.isLimited !== true
              ? "No consumer groups yet. Start a consumer with a group id, and its group appears here."
              : "No groups that you may see."
          }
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
            recordColumn("Lag", "lag", format.short),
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
