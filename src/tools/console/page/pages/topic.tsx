import type { ComponentChildren, JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { largest } from "../../../../common/core/lists.ts";
import type { PartitionRow, TopicDetail, TopicRow } from "../../shared/topic-api.ts";
import { Button } from "../parts/common/button.tsx";
import { Menu, MenuItem } from "../parts/common/menu.tsx";
import { Field } from "../parts/common/field.tsx";
import { FormDialog } from "../parts/common/form-dialog.tsx";
import { Table } from "../parts/common/table.tsx";
import { ConfigComparison } from "../parts/topics/config-comparison.tsx";
import { ConfigTable } from "../parts/topics/config-table.tsx";
import { DeleteRecordsDialog } from "../parts/topics/delete-records-dialog.tsx";
import { DeadLetters } from "../parts/dead-letters/cause-list.tsx";
import { Icon } from "../parts/common/icons.tsx";
import { Card, Facts, Page, ProblemNotice, Waiting } from "../parts/common/page.tsx";
import { ProduceDialog } from "../parts/messages/produce-dialog.tsx";
import { DamageNotice } from "../parts/topics/damage-notice.tsx";
import { TieringTable } from "../parts/topics/tiering-table.tsx";
import {
  isEmptyNote,
  NoteDialog,
  TopicNote,
  useTopicNote,
} from "../parts/topics/topic-description.tsx";
import { TopicSelect } from "../parts/common/topic-select.tsx";
import { StateBadge } from "../parts/groups/state-badge.tsx";
import { CodeDialog } from "../parts/code/code.tsx";
import { messagesSnippets } from "../parts/code/list-snippets.ts";
import { topicSnippets } from "../parts/code/snippets.ts";
import { showToast } from "../parts/common/toast.tsx";
import { apiPath, useGet, useReloadOnChange } from "../state/api.ts";
import * as format from "../state/format.ts";
import { cluster, health, topics } from "../state/live.ts";
import { wantedOf } from "../state/wanted.ts";
import { problemIn } from "../../shared/conditions.ts";
import { go, linkTo, route, setQuery } from "../state/router.ts";
import { Messages } from "./messages.tsx";
import {
  Figure,
  mayHideAll,
  offsetColumn,
  recordColumn,
  RecordFigure,
  TopicLag,
  TopicRetention,
  TopicSize,
  Unknown,
} from "../parts/common/figure.tsx";
import { UndoOutlook } from "../parts/backup/undo.tsx";
import { useChange } from "../parts/common/plan.tsx";
import { addPartitions, deleteTopic } from "../../../changes/declared/topics.ts";
import type { TopicNoteChange } from "../../shared/topic-note.ts";
import "../topic.css";
import "../search-bar.css";

const OLD_TRANSACTIONS =
  "If the last transaction in a partition was over a day ago, the count may include markers and aborted records.";

/** How often offsets and groups are fetched while their tab is open. */
const REFRESH_MS = 2000;

const tabs = [
  ["messages", "Records"],
  ["partitions", "Partitions"],
  ["config", "Configuration"],
  ["groups", "Groups"],
  ["dead-letters", "Dead letters"],
] as const;

export function Topic({ name, tab }: { name: string; tab: string }): JSX.Element {
  const { value, problem, reload } = useGet<TopicDetail>(apiPath(["topics", name]));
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
  const [dialog, setDialog] = useState<TopicDialog | undefined>(undefined);
  const [written, setWritten] = useState(0);
  const close = (): void => setDialog(undefined);
  const partitions = live?.partitions ?? 1;
  const { note, reload: reloadNote } = useTopicNote(name, live);
  const wanted = tab === "messages" ? wantedOf(route.value.query) : undefined;
  const isBlocked = wanted?.conditions.some(problemIn) === true;
  return (
    <Page
      title={name}
      crumbs={<a href="#/topics">Topics</a>}
      badge={live?.isInternal === true ? <span class="badge">internal</span> : null}
      actions={
        isGone ? undefined : <Actions note={note} isBlocked={isBlocked} onOpen={setDialog} />
      }
    >
      {isGone ? <ProblemNotice problem={problem} /> : null}
      <DamageNotice detail={value} />
      {live === undefined ? null : (
        <div class="topic-summary">
          {/* The totals above a table come from the same answer as its rows. */}
          <TopicFacts topic={isListed ? (value ?? live) : live} />
          <TopicNote note={note} />
        </div>
      )}
      {isGone ? null : <Tabs name={name} tab={tab} />}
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
          onDone={() => {
            // The result may come after the user has left this topic.
            if (route.value.path[1] === name) setQuery({ page: "" });
            setWritten(written + 1);
          }}
        />
      ) : null}
      {dialog === "code" && !isBlocked ? (
        <CodeDialog
          of={
            wanted ? messagesSnippets(name, wanted, value?.partitionRows) : topicSnippets(name, tab)
          }
          onClose={close}
        />
      ) : null}
      {dialog === "note" && note !== undefined ? (
        <NoteDialog topic={name} before={note} onClose={close} onDone={reloadNote} />
      ) : null}
      {dialog === "empty" ? (
        <DeleteRecordsDialog
          topic={name}
          partitions={partitions}
          onClose={close}
          onDone={() => {
            reload();
            setWritten(written + 1);
          }}
        />
      ) : null}
      {dialog === "delete" ? <DeleteDialog name={name} onClose={close} /> : null}
    </Page>
  );
}

function Tabs({ name, tab }: { name: string; tab: string }): JSX.Element {
  // The records keep their selection while another tab is open.
  const selection = useMemo(() => ({ link: linkTo(["topics", name, "messages"]) }), [name]);
  if (tab === "messages")
    selection.link = linkTo(["topics", name, tab], {}, [...route.value.query]);
  return (
    <nav class="tabs" aria-label="Parts of the topic">
      {tabs.map(([key, title]) => (
        <a
          key={key}
          href={key === "messages" ? selection.link : linkTo(["topics", name, key])}
          {...(key === tab ? { "aria-current": "page" } : {})}
        >
          {title}
        </a>
      ))}
    </nav>
  );
}

type TopicDialog = "produce" | "code" | "note" | "empty" | "delete";

function Actions({
  note,
  isBlocked,
  onOpen,
}: {
  note: TopicNoteChange | undefined;
  /** The search bar has an invalid condition, which no code can express. */
  isBlocked: boolean;
  onOpen: (dialog: TopicDialog) => void;
}): JSX.Element {
  return (
    <>
      <Button disabled={isBlocked} onClick={() => onOpen("code")}>
        <Icon name="code" size={16} /> <span class="wide-label">As code</span>
      </Button>
      <Button data-changes kind="primary" onClick={() => onOpen("produce")}>
        <Icon name="plus" size={16} /> <span class="wide-label">Produce</span>
      </Button>
      <span data-changes>
        <Menu name="More actions" kind="quiet icon" label={<Icon name="dots" />}>
          <MenuItem icon="edit" disabled={note === undefined} onClick={() => onOpen("note")}>
            {isEmptyNote(note) ? "Add a description" : "Edit the description"}
          </MenuItem>
          <hr />
          <MenuItem icon="clear" isDanger onClick={() => onOpen("empty")}>
            Delete records…
          </MenuItem>
          <MenuItem icon="trash" isDanger onClick={() => onOpen("delete")}>
            Delete the topic…
          </MenuItem>
        </Menu>
      </span>
    </>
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
        <TopicSelect
          label="Compare with"
          value={other}
          without={name}
          onSelect={(topic) => setQuery({ with: topic }, false)}
        />
        <a data-changes class="button" href={linkTo(["topics"], { like: name })}>
          Create a topic like this
        </a>
      </div>
      {other === "" ? (
        <ConfigTable noun="topic" name={name} />
      ) : (
        <ConfigComparison key={other} names={[name, other]} />
      )}
    </>
  );
}

function TopicFacts({ topic }: { topic: TopicRow }): JSX.Element {
  const { cleanupPolicy = "", retentionBytes = -1 } = topic;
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
        { name: "On disk", value: <TopicSize topic={topic} /> },
        {
          name: "Partitions",
          value: format.count(topic.partitions),
          note: `× ${format.plural(topic.replicationFactor, "replica")}`,
        },
        {
          name: "Retention",
          value: cleanupPolicy === "compact" ? "newest" : <TopicRetention topic={topic} />,
          note: isCompacted ? "per key" : limit,
        },
        {
          name: "Lag",
          value: <TopicLag topic={topic} as={format.count} />,
          note: mayHideAll(topic.groups)
            ? "(no group that you may see)"
            : `in ${format.plural(topic.groups, "group")}${cluster.value?.isLimited === true ? " that you may see" : ""}`,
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
        <Button data-changes onClick={() => setAdding(true)}>
          Add partitions
        </Button>
      }
      flush
    >
      <Table
        label="Partitions"
        rows={detail.partitionRows}
        keyOf={(row) => row.partition}
        columns={[
          {
            title: "Partition",
            class: "cell-name",
            cell: (row) => (
              <a href={linkTo(["topics", detail.name, "messages"], { partition: row.partition })}>
                {row.partition}
              </a>
            ),
          },
          offsetColumn("Start", "startOffset", "num hide-narrow"),
          offsetColumn("End", "endOffset", "num hide-narrow"),
          recordColumn(<span title={OLD_TRANSACTIONS}>Records</span>, "records", format.count),
          {
            title: "Share",
            class: "hide-narrow",
            cell: (row) => (
              <div class="meter" aria-hidden="true">
                <span style={{ width: `${((row.records ?? 0) / most) * 100}%` }} />
              </div>
            ),
          },
          recordColumn("In/s", "inRecords", format.rate, "num hide-narrow"),
          {
            title: "Size",
            class: "num hide-narrow",
            cell: (row) => (
              <Figure
                of={row.sizeBytes}
                as={format.bytes}
                isNotAllowed={detail.notAllowed.includes("size")}
              />
            ),
          },
          {
            title: "Leader",
            class: "hide-narrow",
            cell: (row) => (row.leader < 0 ? <span class="badge bad">none</span> : row.leader),
          },
          { title: "In sync", cell: (row) => <InSync row={row} /> },
          { title: "Newest record", class: "time hide-narrow", cell: (row) => newestRecordOf(row) },
        ]}
      />
      {isAdding ? (
        <AddPartitions detail={detail} onClose={() => setAdding(false)} onDone={onChanged} />
      ) : null}
    </Card>
  );
}

function InSync({ row: { isr, replicas, damagedReplicas } }: { row: PartitionRow }): JSX.Element {
  const missing = replicas.filter((id) => !isr.includes(id));
  return (
    <>
      {missing.length === 0 ? (
        isr.join(", ")
      ) : (
        <span class="badge bad">
          {isr.length} of {replicas.length}, without {missing.join(", ")}
        </span>
      )}{" "}
      {damagedReplicas && <span class="badge bad">damaged on {damagedReplicas.join(", ")}</span>}
    </>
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
  const [count, setCount] = useState(String(detail.partitionRows.length + 1));
  const plan = useChange(addPartitions, { name: detail.name, count });
  const run = async (): Promise<void> => {
    await plan.confirm();
    showToast(`${detail.name} has ${format.plural(Number(count), "partition")} now`);
    onClose();
    onDone();
  };
  return (
    <FormDialog
      title="Add partitions"
      plan={plan}
      submit={{ label: "Add", run }}
      code={plan.code}
      onClose={onClose}
    >
      <Field
        label={`Total partitions (now ${detail.partitionRows.length})`}
        autofocus
        type="number"
        min={detail.partitionRows.length + 1}
        value={count}
        onInput={setCount}
      />
    </FormDialog>
  );
}

function GroupsTab({ detail }: { detail: TopicDetail }): JSX.Element {
  return (
    <Card flush title={format.plural(detail.groupRows.length, "group reads it", "groups read it")}>
      <Table
        class="link-rows"
        rows={detail.groupRows}
        keyOf={(group) => group.name}
        empty={`No group ${cluster.value?.isLimited === true ? "that you may see " : ""}reads this topic.`}
        columns={[
          {
            title: "Group",
            class: "cell-name",
            cell: (group) => <a href={linkTo(["groups", group.name])}>{group.name}</a>,
          },
          { title: "State", cell: (group) => <StateBadge name={group.name} state={group.state} /> },
          recordColumn("Lag here", "lag", format.count),
        ]}
      />
    </Card>
  );
}

function DeleteDialog({ name, onClose }: { name: string; onClose: () => void }): JSX.Element {
  const plan = useChange(deleteTopic, { name });
  const run = async (): Promise<void> => {
    await plan.confirm();
    showToast(`Topic ${name} deleted`);
    go("#/topics");
  };
  const hasBackup = health.value?.hasBackup === true;
  return (
    <FormDialog
      title="Delete the topic"
      plan={plan}
      confirm={{ noun: "topic", name }}
      submit={{ label: "Delete", kind: "danger", run }}
      code={plan.code}
      onClose={onClose}
    >
      <p>
        This {hasBackup ? "" : "permanently "}deletes all records of <strong>{name}</strong> and the
        offsets that groups have committed in it.
      </p>
      <UndoOutlook />
    </FormDialog>
  );
}
