import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { GroupDetail, GroupHistory, GroupPartition, Verdict } from "../../shared/group-api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { Button } from "../parts/common/button.tsx";
import { FormDialog } from "../parts/common/form-dialog.tsx";
import { Table } from "../parts/common/table.tsx";
import { DeadLetters } from "../parts/dead-letters/cause-list.tsx";
import { Capture } from "../parts/groups/capture.tsx";
import { LagChart } from "../parts/groups/lag-chart.tsx";
import { Card, Facts, Page, ProblemNotice, Waiting } from "../parts/common/page.tsx";
import { PayloadView } from "../parts/messages/payload.tsx";
import { ResetDialog } from "../parts/groups/reset-dialog.tsx";
import { GroupBadge } from "../parts/groups/state-badge.tsx";
import { trendNote } from "../parts/groups/trend-note.ts";
import { Topology } from "../parts/groups/topology.tsx";
import { groupSnippets, withAddress } from "../parts/code/snippets.ts";
import { showToast } from "../parts/common/toast.tsx";
import { apiPath, useGet, useReload } from "../state/api.ts";
import * as format from "../state/format.ts";
import { groups, overview } from "../state/live.ts";
import { go, linkTo } from "../state/router.ts";
import { offsetColumn, RecordFigure } from "../parts/common/figure.tsx";
import { HealthNotice } from "../parts/streams/health.tsx";
import { UndoOutlook } from "../parts/backup/undo.tsx";
import { useChange } from "../parts/common/plan.tsx";
import { deleteGroup } from "../../../changes/declared/groups.ts";
import { SkipDialog, type StuckRecord } from "../parts/groups/skip-dialog.tsx";

/** How often members and verdicts are fetched while the page is open. */
const REFRESH_MS = 2000;

export function Group({ name }: { name: string }): JSX.Element {
  const detail = useGet<GroupDetail>(apiPath(["groups", name]));
  const history = useGet<GroupHistory>(apiPath(["groups", name, "history"]));
  const [dialog, setDialog] = useState<"reset" | "delete" | StuckRecord | undefined>(undefined);
  useReload(detail.reload, REFRESH_MS);
  useReload(history.reload, REFRESH_MS);
  const { value, problem } = detail;
  const close = (): void => {
    setDialog(undefined);
    detail.reload();
  };
  const isGone = problem !== undefined && value === undefined;
  const live = isGone ? undefined : (groups.value.get(name) ?? value);
  return (
    <Page
      title={name}
      crumbs={<a href="#/groups">Groups</a>}
      about={
        live?.capture &&
        `The capture ${live.capture.name} copies tables of PostgreSQL into topics, and stores its position in this group.`
      }
      badge={live === undefined ? null : <GroupBadge group={live} />}
      actions={
        isGone ? undefined : (
          <>
            {live?.program === undefined ? null : (
              <a class="button" href={linkTo(["streams", name])}>
                Open the program
              </a>
            )}
            {live?.capture === undefined ? (
              <Button data-changes onClick={() => setDialog("reset")}>
                Reset offsets
              </Button>
            ) : null}
            <AsCode of={groupSnippets(name)} />
            <Button data-changes kind="danger" onClick={() => setDialog("delete")}>
              Delete
            </Button>
          </>
        )
      }
    >
      {isGone ? <ProblemNotice problem={problem} /> : null}
      {value === undefined || live === undefined ? (
        problem === undefined ? (
          <Waiting what="the group" />
        ) : null
      ) : live.capture !== undefined ? (
        <Capture of={live.capture} />
      ) : (
        <>
          <Facts
            facts={[
              {
                name: "Lag",
                value: <RecordFigure row={live} name="lag" as={format.count} />,
                note: trendNote(live),
              },
              {
                name: "Behind",
                value: format.behind(live.lag, live.oldestMs, overview.value?.atMs ?? Date.now()),
                note: live.isLate ? "beyond its limit" : "",
              },
              { name: "Type", value: live.type },
              {
                name: "Members",
                value: format.count(value.memberRows.length),
                note: value.assignor === "" ? undefined : `${value.assignor} assignor`,
              },
              { name: "Topics", value: format.count(value.topics.length) },
              { name: "Coordinator", value: `broker ${value.coordinator}` },
            ]}
          />
          {live.program === undefined ? (
            <Stuck detail={value} history={history.value} onSkip={setDialog} />
          ) : (
            <HealthNotice of={live.program} />
          )}
          <OwnDeadLetters detail={value} />
          <Card title="Lag over time">
            <LagChart history={history.value} />
          </Card>
          <Members detail={value} />
          <Topology group={name} of={value.subtopologies} />
          <Partitions detail={value} />
        </>
      )}
      {dialog === "reset" && value !== undefined ? (
        <ResetDialog detail={value} onClose={close} />
      ) : null}
      {typeof dialog === "object" && value !== undefined ? (
        <SkipDialog detail={value} record={dialog} onClose={close} />
      ) : null}
      {dialog === "delete" ? <DeleteDialog name={name} onClose={close} /> : null}
    </Page>
  );
}

/** A group with this many rebalances in this time rebalances too often. */
const REBALANCES_MIN = 5;
const REBALANCES_MS = 5 * 60_000;

function rebalancesIn(history: GroupHistory | undefined, spanMs: number): number {
  const events = history?.events ?? [];
  const sinceMs = Date.now() - spanMs;
  return events.filter(({ kind, atMs }) => kind === "rebalance" && atMs >= sinceMs).length;
}

/** In an outage, a record fails in every partition. */
const REASONS_MAX = 8;

const fine: ReadonlySet<Verdict["kind"]> = new Set(["well", "catching-up", "unknown"]);

/** The reasons why a group makes no progress. */
function Stuck({
  detail,
  history,
  onSkip,
}: {
  detail: GroupDetail;
  history: GroupHistory | undefined;
  onSkip: (record: StuckRecord) => void;
}): JSX.Element | null {
  const rebalances = rebalancesIn(history, REBALANCES_MS);
  const isLoop = rebalances >= REBALANCES_MIN;
  const reasons = Map.groupBy(
    detail.partitionRows.filter(({ verdict }) => !fine.has(verdict.kind)),
    ({ verdict }) => (verdict.offset === undefined ? verdict.kind : verdict.text),
  );
  if (reasons.size === 0 && !isLoop) return null;
  return (
    <Card title={detail.isStuck ? "Why the group is stuck" : "Problems"}>
      <ul class="page" style={{ gap: "12px" }}>
        {isLoop ? (
          <li class="notice warning">
            <strong>
              The group rebalanced {rebalances} times in {format.duration(REBALANCES_MS)}.
            </strong>
            <span class="muted">
              Members join and leave, or do not poll in time. Check max.poll.interval.ms and
              session.timeout.ms of the consumers.
            </span>
          </li>
        ) : null}
        {[...reasons.values()].slice(0, REASONS_MAX).map((rows) => {
          const [first] = rows;
          if (first === undefined) return null;
          const { verdict, topic, partition } = first;
          const { offset } = verdict;
          return (
            <li key={`${first.topic} ${first.partition}`} class="notice warning">
              <strong>{verdict.text}</strong>
              {verdict.remedy === undefined ? null : <span>{withAddress(verdict.remedy)}</span>}
              <span class="muted">
                {rows
                  .slice(0, 12)
                  .map(({ topic, partition }) => `${topic}-${partition}`)
                  .join(", ")}
                {rows.length > 12 ? ` and ${rows.length - 12} more` : ""}
              </span>
              {verdict.waitingFor === undefined ? null : (
                <span>Waiting for: {verdict.waitingFor.join(", ")}</span>
              )}
              {verdict.record === undefined ? null : (
                <details open>
                  <summary>The record at offset {format.count(verdict.record.offset)}</summary>
                  {verdict.record.key.kind === "null" ? null : (
                    <PayloadView payload={verdict.record.key} label="key" />
                  )}
                  <PayloadView payload={verdict.record.value} label="value" />
                  <a
                    href={linkTo(["topics", first.topic, "messages"], {
                      from: `offset:${verdict.record.offset}`,
                      partition: first.partition,
                    })}
                  >
                    Show in topic
                  </a>
                </details>
              )}
              {offset === undefined || first.isDeadLetterTopic ? null : (
                <div class="row" data-changes>
                  <Button onClick={() => onSkip({ topic, partition, offset })}>
                    Skip this record
                  </Button>
                </div>
              )}
            </li>
          );
        })}
        {reasons.size > REASONS_MAX ? (
          <li class="muted">The table of partitions shows the other problems.</li>
        ) : null}
      </ul>
    </Card>
  );
}

/** A new letter moves the end of the dead letter topic, and a finished request moves the group's offset there. */
function OwnDeadLetters({ detail }: { detail: GroupDetail }): JSX.Element | null {
  const rows = detail.partitionRows.filter(({ isDeadLetterTopic }) => isDeadLetterTopic);
  if (rows.length === 0 && detail.lettersVersion === undefined) return null;
  const version =
    detail.lettersVersion ??
    rows.map((row) => `${row.startOffset} ${row.committed} ${row.endOffset}`).join();
  return <DeadLetters of="group" name={detail.name} version={version} />;
}

function Members({ detail }: { detail: GroupDetail }): JSX.Element {
  const { memberRows: members, type } = detail;
  const offsets =
    type === "share"
      ? "The group keeps its start offsets."
      : "The committed offsets remain until they expire.";
  return (
    <Card
      title={members.length === 0 ? "No members" : format.plural(members.length, "member")}
      flush
    >
      <Table
        label="Members"
        rows={members}
        empty={`No consumer is running. ${offsets}`}
        columns={[
          {
            title: "Client",
            cell: (member) => (
              <>
                <div class="cell-name">{member.clientId}</div>
                <div class="muted small mono" title={member.memberId}>
                  {member.instanceId ?? member.memberId.slice(0, 36)}
                </div>
              </>
            ),
          },
          { title: "Host", class: "hide-narrow", cell: (member) => member.host },
          { title: "Software", class: "hide-narrow", cell: (member) => member.software ?? "" },
          { title: "Partitions", class: "num", cell: (member) => member.assignment.length },
          {
            title: "Reads",
            class: "hide-narrow",
            cell: (member) => assignmentText(member.assignment),
          },
        ]}
      />
    </Card>
  );
}

function assignmentText(assignment: GroupDetail["memberRows"][number]["assignment"]): string {
  return [...Map.groupBy(assignment, ({ topic }) => topic)]
    .map(
      ([topic, own]) => `${topic} ${ranges(own.map((one) => one.partition).sort((a, b) => a - b))}`,
    )
    .join("; ");
}

/** 0–3, 7 */
function ranges(sorted: readonly number[]): string {
  const parts: string[] = [];
  for (let at = 0; at < sorted.length; at++) {
    const first = sorted[at];
    while (at + 1 < sorted.length && sorted[at + 1] === (sorted[at] ?? 0) + 1) at++;
    const last = sorted[at];
    parts.push(first === last ? `${first}` : `${first}–${last}`);
  }
  return parts.join(", ");
}

const verdictColors: Readonly<Record<Verdict["kind"], string>> = {
  well: "good",
  "catching-up": "accent",
  "no-member": "bad",
  "never-fetches": "bad",
  "never-commits": "warn",
  "never-acknowledges": "bad",
  "same-offset": "bad",
  failing: "bad",
  rebalancing: "warn",
  "open-transaction": "warn",
  "out-of-range": "bad",
  unknown: "",
};

function Partitions({ detail }: { detail: GroupDetail }): JSX.Element {
  const nowMs = Date.now();
  const isShare = detail.type === "share";
  const hasFetches = detail.partitionRows.some(({ fetchOffset }) => fetchOffset !== undefined);
  return (
    <Card title={format.plural(detail.partitionRows.length, "partition")} flush>
      <Table
        label="Partitions"
        rows={detail.partitionRows}
        keyOf={format.partition}
        columns={[
          { title: "Partition", class: "cell-name clip", cell: partitionLink },
          {
            title: isShare ? "Start" : "Committed",
            class: "num hide-narrow",
            cell: (row) => (row.committed === undefined ? "–" : format.count(row.committed)),
          },
          hasFetches && {
            title: "Fetched",
            class: "num hide-narrow",
            cell: (row) => (row.fetchOffset === undefined ? "–" : format.count(row.fetchOffset)),
          },
          offsetColumn("End", "endOffset", "num hide-narrow"),
          {
            title: "Lag",
            class: "num",
            cell: (row) =>
              row.isDeadLetterTopic ? "–" : <RecordFigure row={row} name="lag" as={format.count} />,
          },
          {
            title: "Behind",
            class: "num time hide-narrow",
            cell: (row) =>
              row.isDeadLetterTopic
                ? "–"
                : format.behind(row.lag, row.nextRecordMs, overview.value?.atMs ?? nowMs),
          },
          {
            title: "Read by",
            class: "hide-narrow reader",
            cell: (row) =>
              (row.readers ?? 0) > 1
                ? format.plural(row.readers ?? 0, "member")
                : (row.clientId ?? <span class="muted">–</span>),
            cellProps: (row) => ({ title: row.clientId }),
          },
          !isShare && {
            title: "Last commit",
            class: "hide-narrow time",
            cell: (row) =>
              row.lastCommitMs === undefined ? (
                <span class="muted">–</span>
              ) : (
                format.ago(row.lastCommitMs, nowMs)
              ),
          },
          { title: "Verdict", cell: verdictBadge },
        ]}
      />
    </Card>
  );
}

function partitionLink(row: GroupPartition): JSX.Element {
  const from = row.committed === undefined ? undefined : `offset:${row.committed}`;
  const href = linkTo(["topics", row.topic, "messages"], { partition: row.partition, from });
  return (
    <a title={format.partition(row)} href={href}>
      {format.partition(row)}
    </a>
  );
}

function verdictBadge(row: GroupPartition): JSX.Element {
  return (
    <span class={`badge ${verdictColors[row.verdict.kind]}`} title={row.verdict.text}>
      {verdictName(row)}
    </span>
  );
}

function verdictName({ verdict: { kind }, isDeadLetterTopic }: GroupPartition): string {
  if (isDeadLetterTopic && fine.has(kind)) return "dead letters";
  if (kind === "well") return "at the end";
  return kind === "catching-up" ? "reading" : kind.replaceAll("-", " ");
}

function DeleteDialog({ name, onClose }: { name: string; onClose: () => void }): JSX.Element {
  const plan = useChange(deleteGroup, { name });
  const run = async (): Promise<void> => {
    await plan.confirm();
    showToast(`Group ${name} deleted`);
    go("#/groups");
  };
  return (
    <FormDialog
      title="Delete the group"
      plan={plan}
      submit={{ label: `Delete ${name}`, kind: "danger", run }}
      code={plan.code}
      onClose={onClose}
    >
      <p>This deletes the group's committed offsets in all topics.</p>
      <UndoOutlook />
    </FormDialog>
  );
}
