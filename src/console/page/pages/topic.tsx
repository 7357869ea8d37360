import type { ComponentChildren, JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import { largest } from "../../../core/lists.ts";
import type {
  MorePartitions,
  PartitionRow,
  TopicDetail,
  TopicRow,
} from "../../shared/topic-api.ts";
import { ConfirmName } from "../parts/common/confirm-name.tsx";
import { ConfigComparison } from "../parts/topics/config-comparison.tsx";
import { ConfigTable } from "../parts/topics/config-table.tsx";
import { DeleteRecordsDialog } from "../parts/topics/delete-records-dialog.tsx";
import { DeadLetters } from "../parts/dead-letters/cause-list.tsx";
import { Dialog } from "../parts/common/dialog.tsx";
import { Icon } from "../parts/common/icons.tsx";
import { Card, Facts, Page, ProblemNotice, Waiting } from "../parts/common/page.tsx";
import { ProduceDialog } from "../parts/messages/produce-dialog.tsx";
import { ReplayDialog } from "../parts/messages/replay-dialog.tsx";
import { DamageNotice } from "../parts/topics/damage-notice.tsx";
import { TieringTable } from "../parts/topics/tiering-table.tsx";
import { TopicNote } from "../parts/topics/topic-description.tsx";
import { TopicSelect } from "../parts/common/topic-select.tsx";
import { StateBadge } from "../parts/groups/state-badge.tsx";
import { AsCode } from "../parts/code/code.tsx";
import { deleteTopicSnippets, morePartitionsSnippets } from "../parts/code/change-snippets.ts";
import { messagesSnippets, topicSnippets } from "../parts/code/snippets.ts";
import { showToast, showProblem } from "../parts/common/toast.tsx";
import { apiPath, call, useGet, useReloadOnChange } from "../state/api.ts";
import * as format from "../state/format.ts";
import { cluster, health, topics } from "../state/live.ts";
import { wantedOf } from "../state/message-pages.ts";
import { go, linkTo, route, setQuery } from "../state/router.ts";
import { Messages } from "./messages.tsx";
import { Figure, RecordFigure, Unknown } from "../parts/common/figure.tsx";
import { callWithUndo, UndoOutlook } from "../parts/backup/undo.tsx";
import { PlanNotice, usePlan } from "../parts/common/plan.tsx";

const OLD_TRANSACTIONS =
  "If the last transaction in a partition was over a day ago, the count may include markers and aborted records.";

/** How often offsets and groups are fetched while their tab is open. */
const REFRESH_MS = 2000;

const tabs = [
  ["messages", "Messages"],
  ["partitions", "Partitions"],
  ["config", "Configuration"],
  ["groups", "Groups"],
  ["dead-letters", "Dead letters"],
] as const;

export function Topic({ name, tab }: { name: string; tab: string }): JSX.Element {
  const { state, reload } = useGet<TopicDetail>(apiPath(["topics", name]));
  const { value, problem } = state.value;
  const isListed = tab === "partitions" || tab === "groups";
  useEffect(() => {
    if (!isListed) return undefined;
    // The details are as old as the page if another tab was open until now.
    if (value !== undefined) reload();
    const timer = setInterval(() => {
      if (!document.hidden) reload();
    }, REFRESH_MS);
    return () => clearInterval(timer);
  }, [isListed]);
  // Another user may delete or create the topic.
  useReloadOnChange(reload, topics.value.has(name));
  useReloadOnChange(reload, (topics.value.get(name)?.damaged ?? 0) > 0);
  const isGone = problem !== undefined && value === undefined;
  const live = isGone ? undefined : (topics.value.get(name) ?? value);
  const [dialog, setDialog] = useState<"produce" | "replay" | "empty" | "delete" | undefined>(
    undefined,
  );
  const [written, setWritten] = useState(0);
  const close = (): void => setDialog(undefined);
  const partitions = live?.partitions ?? 1;
  const snippets =
    tab === "messages"
      ? messagesSnippets(name, wantedOf(route.value.query))
      : topicSnippets(name, tab);
  return (
    <Page
      title={name}
      crumbs={<a href="#/topics">Topics</a>}
      badge={live?.isInternal === true ? <span class="badge">internal</span> : null}
      actions={
        isGone ? undefined : (
          <>
            <button
              type="button"
              data-changes
              class="button primary"
              onClick={() => setDialog("produce")}
            >
              <Icon name="plus" size={16} /> Produce
            </button>
            <button type="button" data-changes class="button" onClick={() => setDialog("replay")}>
              Replay
            </button>
            <AsCode of={snippets} />
            <button
              type="button"
              data-changes
              class="button danger"
              onClick={() => setDialog("empty")}
            >
              Delete records
            </button>
            <button
              type="button"
              data-changes
              class="button danger"
              onClick={() => setDialog("delete")}
            >
              Delete
            </button>
          </>
        )
      }
    >
      {isGone ? <ProblemNotice problem={problem} /> : null}
      <DamageNotice detail={value} />
      {live === undefined ? null : (
        <div class="topic-summary">
          {/* The totals above a table come from the same answer as its rows. */}
          <TopicFacts topic={isListed ? (value ?? live) : live} />
          <TopicNote key={name} topic={live} />
        </div>
      )}
      {isGone ? null : (
        <nav class="tabs" aria-label="Parts of the topic">
          {tabs.map(([key, title]) => (
            <a
              key={key}
              href={linkTo(["topics", name, key])}
              {...(key === tab ? { "aria-current": "page" } : {})}
            >
              {title}
            </a>
          ))}
        </nav>
      )}
      {isGone ? null : (
        <TabContent
          tab={tab}
          name={name}
          partitions={live?.partitions}
          detail={value}
          written={written}
          onProduce={() => setDialog("produce")}
          onChanged={reload}
        />
      )}
      {dialog === "produce" ? (
        <ProduceDialog
          topic={name}
          partitions={partitions}
          onClose={close}
          onDone={() => setWritten(written + 1)}
        />
      ) : null}
      {dialog === "replay" ? (
        <ReplayDialog topic={name} partitions={partitions} onClose={close} />
      ) : null}
      {dialog === "empty" ? (
        <DeleteRecordsDialog
          topic={name}
          partitions={partitions}
          onClose={close}
          onDone={() => {
            close();
            reload();
            setWritten(written + 1);
          }}
        />
      ) : null}
      {dialog === "delete" ? <DeleteDialog name={name} onClose={close} /> : null}
    </Page>
  );
}

interface TabContentProps {
  tab: string;
  name: string;
  /** Undefined until the topic is known. */
  partitions: number | undefined;
  /** Undefined until the server has answered. */
  detail: TopicDetail | undefined;
  written: number;
  onProduce: () => void;
  onChanged: () => void;
}

function TabContent(props: TabContentProps): JSX.Element {
  const { tab, name, partitions, detail, written, onProduce, onChanged } = props;
  if (partitions === undefined) return <Waiting what="the topic" />;
  switch (tab) {
    case "messages":
      return (
        <Messages topic={name} partitions={partitions} written={written} onProduce={onProduce} />
      );
    case "config":
      return <ConfigTab name={name} />;
    case "dead-letters":
      return <DeadLetters of="topic" name={name} version={String(written)} />;
    case "groups":
      return detail === undefined ? <Waiting what="the topic" /> : <GroupsTab detail={detail} />;
    default:
      return detail === undefined ? (
        <Waiting what="the topic" />
      ) : (
        <>
          <PartitionsTab detail={detail} onChanged={onChanged} />
          <TieringTable rows={detail.partitionRows} />
        </>
      );
  }
}

/** The topic's settings, alone or beside those of another topic. */
function ConfigTab({ name }: { name: string }): JSX.Element {
  const other = route.value.query.get("with") ?? "";
  return (
    <>
      <div class="row">
        <label class="row">
          <span class="muted">Compare with</span>
          <TopicSelect
            value={other}
            without={name}
            onSelect={(topic) => setQuery({ with: topic }, false)}
          />
        </label>
        <a data-changes class="button" href={linkTo(["topics"], { like: name })}>
          Create a topic like this
        </a>
      </div>
      {other === "" ? (
        <ConfigTable path={["topics", name, "config"]} noun="topic" name={name} />
      ) : (
        <ConfigComparison key={other} names={[name, other]} />
      )}
    </>
  );
}

function TopicFacts({ topic }: { topic: TopicRow }): JSX.Element {
  const { cleanupPolicy = "", retentionMs, retentionBytes = -1, notAllowed } = topic;
  const isCompacted = cleanupPolicy.includes("compact");
  const limit = retentionBytes < 0 ? "" : `at most ${format.bytes(retentionBytes)} per partition`;
  return (
    <Facts
      facts={[
        {
          name: "In",
          value: (
            <RecordFigure row={topic} name="inRecords" as={(rate) => `${format.rate(rate)}/s`} />
          ),
          note: topic.inBytes === undefined ? undefined : `${format.bytes(topic.inBytes)}/s`,
        },
        {
          name: "Records",
          value: (
            <span title={OLD_TRANSACTIONS}>
              <RecordFigure row={topic} name="records" as={format.count} />
            </span>
          ),
          ...(isCompacted ? { note: "compacted" } : {}),
        },
        {
          name: "On disk",
          value: (
            <Figure
              of={topic.sizeBytes}
              as={format.bytes}
              isNotAllowed={notAllowed.includes("size")}
            />
          ),
        },
        {
          name: "Partitions",
          value: format.count(topic.partitions),
          note: `× ${format.plural(topic.replicationFactor, "replica")}`,
        },
        {
          name: "Retention",
          value:
            cleanupPolicy === "compact" ? (
              "newest"
            ) : (
              <Figure
                of={retentionMs}
                as={format.retention}
                isNotAllowed={notAllowed.includes("settings")}
              />
            ),
          note: isCompacted ? "per key" : limit,
        },
        {
          name: "Lag",
          value: <RecordFigure row={topic} name="lag" as={format.count} />,
          note: `in ${format.plural(topic.groups, "group")}${cluster.value?.isLimited === true ? " that you may see" : ""}`,
        },
      ]}
    />
  );
}

function newestRecordOf(row: PartitionRow): ComponentChildren {
  if (row.endOffset === undefined) return <Unknown />;
  if (row.lastRecordMs !== undefined) return format.time(row.lastRecordMs);
  if (row.tiering === undefined || row.records === 0) return "–";
  return row.tiering.localRecords === 0 ? "in the bucket" : <Unknown />;
}

function PartitionsTab({
  detail,
  onChanged,
}: {
  detail: TopicDetail;
  onChanged: () => void;
}): JSX.Element {
  const [isAdding, setAdding] = useState(false);
  const most = largest(
    detail.partitionRows.map((row) => row.records ?? 0),
    1,
  );
  return (
    <Card
      title={format.plural(detail.partitionRows.length, "partition")}
      actions={
        <button type="button" data-changes class="button" onClick={() => setAdding(true)}>
          Add partitions
        </button>
      }
      flush
    >
      <div class="table-wrap" tabIndex={0} role="region" aria-label="Partitions">
        <table>
          <thead>
            <tr>
              <th>Partition</th>
              <th class="num hide-narrow">Start</th>
              <th class="num hide-narrow">End</th>
              <th class="num" title={OLD_TRANSACTIONS}>
                Records
              </th>
              <th class="hide-narrow">Share</th>
              <th class="num hide-narrow">In/s</th>
              <th class="num hide-narrow">Size</th>
              <th class="hide-narrow">Leader</th>
              <th>In sync</th>
              <th class="hide-narrow">Newest record</th>
            </tr>
          </thead>
          <tbody>
            {detail.partitionRows.map((row) => (
              <tr key={row.partition}>
                <td class="cell-name">
                  <a
                    href={linkTo(["topics", detail.name, "messages"], { partition: row.partition })}
                  >
                    {row.partition}
                  </a>
                </td>
                <td class="num hide-narrow">
                  <Figure of={row.startOffset} as={format.count} />
                </td>
                <td class="num hide-narrow">
                  <Figure of={row.endOffset} as={format.count} />
                </td>
                <td class="num">
                  <RecordFigure row={row} name="records" as={format.count} />
                </td>
                <td class="hide-narrow" style={{ minWidth: "90px" }}>
                  <div class="meter" aria-hidden="true">
                    <span style={{ width: `${((row.records ?? 0) / most) * 100}%` }} />
                  </div>
                </td>
                <td class="num hide-narrow">
                  <RecordFigure row={row} name="inRecords" as={format.rate} />
                </td>
                <td class="num hide-narrow">
                  <Figure
                    of={row.sizeBytes}
                    as={format.bytes}
                    isNotAllowed={detail.notAllowed.includes("size")}
                  />
                </td>
                <td class="hide-narrow">
                  {row.leader < 0 ? <span class="badge bad">none</span> : row.leader}
                </td>
                <td>
                  {row.isr.length < row.replicas.length ? (
                    <span class="badge bad">
                      {row.isr.length} of {row.replicas.length}, without{" "}
                      {row.replicas.filter((id) => !row.isr.includes(id)).join(", ")}
                    </span>
                  ) : (
                    row.isr.join(", ")
                  )}
                  {row.damagedReplicas === undefined ? null : (
                    <>
                      {" "}
                      <span class="badge bad">damaged on {row.damagedReplicas.join(", ")}</span>
                    </>
                  )}
                </td>
                <td class="time hide-narrow">{newestRecordOf(row)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {isAdding ? (
        <AddPartitions
          detail={detail}
          onClose={() => setAdding(false)}
          onDone={() => {
            setAdding(false);
            onChanged();
          }}
        />
      ) : null}
    </Card>
  );
}

function AddPartitions({
  detail,
  onClose,
  onDone,
}: {
  detail: TopicDetail;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [count, setCount] = useState(detail.partitionRows.length + 1);
  const more: MorePartitions = { count };
  const path = apiPath(["topics", detail.name, "partitions"]);
  const plan = usePlan([{ method: "POST", path, body: more }]);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      await call("POST", path, more);
      showToast(`${detail.name} has ${format.plural(count, "partition")} now`);
      onDone();
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  return (
    <Dialog title="Add partitions" onClose={onClose}>
      <form class="page" onSubmit={(event) => void submit(event)}>
        <label class="field">
          <span>Total partitions</span>
          <input
            class="input"
            type="number"
            min={detail.partitionRows.length + 1}
            max={10000}
            value={count}
            onInput={(event) => setCount(Number(event.currentTarget.value))}
          />
        </label>
        <PlanNotice plan={plan} />
        <div class="row">
          <button type="submit" class="button primary" disabled={plan.isLoading}>
            Add
          </button>
          <AsCode of={morePartitionsSnippets(detail.name, count)} />
        </div>
      </form>
    </Dialog>
  );
}

function GroupsTab({ detail }: { detail: TopicDetail }): JSX.Element {
  return (
    <Card flush title={format.plural(detail.groupRows.length, "group reads it", "groups read it")}>
      {detail.groupRows.length === 0 ? (
        <div class="empty">
          <p>
            No group {cluster.value?.isLimited === true ? "that you may see " : ""}reads this topic.
          </p>
        </div>
      ) : (
        <div class="table-wrap">
          <table>
            <thead>
              <tr>
                <th>Group</th>
                <th>State</th>
                <th class="num">Lag here</th>
              </tr>
            </thead>
            <tbody>
              {detail.groupRows.map((group) => (
                <tr key={group.name} class="link-row">
                  <td class="cell-name">
                    <a href={linkTo(["groups", group.name])}>{group.name}</a>
                  </td>
                  <td>
                    <StateBadge name={group.name} state={group.state} />
                  </td>
                  <td class="num">
                    <RecordFigure row={group} name="lag" as={format.count} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
    </Card>
  );
}

function DeleteDialog({ name, onClose }: { name: string; onClose: () => void }): JSX.Element {
  const [typed, setTyped] = useState("");
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      await callWithUndo("DELETE", apiPath(["topics", name]));
      showToast(`Topic ${name} deleted`);
      go("#/topics");
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  const plan = usePlan([{ method: "DELETE", path: apiPath(["topics", name]) }]);
  const hasBackup = health.value?.hasBackup === true;
  const warning: ComponentChildren = (
    <>
      This {hasBackup ? "" : "permanently "}deletes all records of <strong>{name}</strong> and the
      offsets that groups have committed in it.
    </>
  );
  return (
    <Dialog title="Delete the topic" onClose={onClose}>
      <form class="page" onSubmit={(event) => void submit(event)}>
        <p>{warning}</p>
        <UndoOutlook />
        <PlanNotice plan={plan} />
        <ConfirmName noun="topic" typed={typed} onInput={setTyped} autofocus />
        <div class="row">
          <button type="submit" class="button danger" disabled={plan.isLoading || typed !== name}>
            Delete
          </button>
          <AsCode of={deleteTopicSnippets(name)} />
        </div>
      </form>
    </Dialog>
  );
}
