import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ConfigRow } from "../../shared/api.ts";
import type { TopicRow } from "../../shared/topic-api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { BulkDialog } from "../parts/topics/bulk-dialog.tsx";
import { SelectionBar, useSelection } from "../parts/common/selection.tsx";
import { Button } from "../parts/common/button.tsx";
import { Check, Field, Search } from "../parts/common/field.tsx";
import { FormDialog } from "../parts/common/form-dialog.tsx";
import { GettingStarted } from "../parts/topics/getting-started.tsx";
import { Icon } from "../parts/common/icons.tsx";
import { NameLink } from "../parts/common/name-link.tsx";
import { LongList, type Column } from "../parts/common/long-list.tsx";
import { TopicSelect } from "../parts/common/topic-select.tsx";
import { Card, Page, Waiting } from "../parts/common/page.tsx";
import { codeOf, topicsSnippets } from "../parts/code/snippets.ts";
import { refusedBy, showToast, showProblem } from "../parts/common/toast.tsx";
import { apiPath, call } from "../state/api.ts";
import * as format from "../state/format.ts";
import { connection } from "../state/connection.ts";
import { topicList } from "../state/live.ts";
import { go, linkTo, route, setQuery } from "../state/router.ts";
import {
  OfGroups,
  RecordFigure,
  TopicLag,
  TopicRetention,
  TopicSize,
} from "../parts/common/figure.tsx";
import { requestOf } from "../../../changes/declared/declaration.ts";
import { createTopic } from "../../../changes/declared/topics.ts";

/** Separators between the parts of a topic name. */
const PREFIX_END = /[._-]/;
/** Prefixes or labels to choose from. */
const FILTERS_MAX = 24;
/** The last separator with the part after it. */
const LAST_PART = /[._-][^._-]*$/;

const columns: readonly Column<TopicRow>[] = [
  {
    key: "name",
    title: "Topic",
    width: "minmax(120px, 3fr)",
    order: (topic) => topic.name,
    cell: (topic) => (
      <>
        <NameLink href={linkTo(["topics", topic.name])} name={topic.name} />
        {topic.isInternal ? <span class="badge">internal</span> : null}
        {(topic.damaged ?? 0) > 0 ? <span class="badge bad">damaged</span> : null}
        {topic.leaderless + topic.underReplicated === 0 ? null : (
          <span class="badge bad">{topic.leaderless > 0 ? "no leader" : "under-replicated"}</span>
        )}
        {topic.labels.map((label) => (
          <span key={label} class="badge accent label hide-narrow">
            {label}
          </span>
        ))}
      </>
    ),
  },
  {
    key: "in",
    title: "In/s",
    width: "64px",
    isNumber: true,
    isOptional: true,
    order: (topic) => topic.inRecords ?? -1,
    cell: (topic) => <RecordFigure row={topic} name="inRecords" as={format.rate} />,
  },
  {
    key: "records",
    title: "Records",
    width: "96px",
    isNumber: true,
    isOptional: true,
    order: (topic) => topic.records ?? -1,
    cell: (topic) => <RecordFigure row={topic} name="records" as={format.short} />,
  },
  {
    key: "size",
    title: "Size",
    width: "88px",
    isNumber: true,
    isOptional: true,
    order: (topic) => topic.sizeBytes ?? -1,
    cell: (topic) => <TopicSize topic={topic} />,
  },
  {
    key: "partitions",
    title: "Partitions",
    width: "88px",
    isNumber: true,
    isOptional: true,
    order: (topic) => topic.partitions,
    cell: (topic) => format.count(topic.partitions),
  },
  {
    key: "retention",
    title: "Retention",
    width: "116px",
    isNumber: true,
    isOptional: true,
    order: ({ retentionMs }) =>
      retentionMs === undefined ? -1 : retentionMs < 0 ? Infinity : retentionMs,
    cell: (topic) =>
      topic.cleanupPolicy === "compact" ? "newest per key" : <TopicRetention topic={topic} />,
  },
  {
    key: "groups",
    title: "Groups",
    width: "70px",
    isNumber: true,
    isOptional: true,
    order: (topic) => topic.groups,
    cell: (topic) => <OfGroups groups={topic.groups}>{format.count(topic.groups)}</OfGroups>,
  },
  {
    key: "lag",
    title: "Lag",
    width: "64px",
    isNumber: true,
    order: (topic) => topic.lag ?? -1,
    cell: (topic) => <TopicLag topic={topic} as={format.short} />,
  },
];

export function Topics(): JSX.Element {
  const { query } = route.value;
  const search = (query.get("q") ?? "").toLowerCase();
  const prefix = query.get("prefix") ?? "";
  const showsInternal = query.get("internal") === "1";
  const like = query.get("like") ?? "";
  const [isCreating, create] = useState(like !== "");
  const selection = useSelection();
  const [bulk, setBulk] = useState<"delete" | "empty" | undefined>(undefined);
  const all = topicList.value.filter((topic) => showsInternal || !topic.isInternal);
  const label = query.get("label") ?? "";
  const found = all.filter(
    ({ name, labels }) =>
      name.toLowerCase().includes(search) &&
      name.startsWith(prefix) &&
      (label === "" || labels.includes(label)),
  );
  if (all.length === 0 && connection.value === "connecting") {
    return (
      <Page title="Topics">
        <Waiting what="the topics" />
      </Page>
    );
  }
  if (all.length === 0 && connection.value === "live" && !isCreating && bulk === undefined) {
    return (
      <Page title="Topics" actions={<Create onClick={() => create(true)} />}>
        <GettingStarted />
      </Page>
    );
  }
  return (
    <Page
      title="Topics"
      actions={
        <>
          <Create onClick={() => create(true)} />
          <AsCode of={topicsSnippets()} />
        </>
      }
    >
      <div class="row">
        <Search
          label="Search topics"
          value={query.get("q") ?? ""}
          onInput={(text) => setQuery({ q: text })}
        />
        <Check
          checked={showsInternal}
          onInput={() => setQuery({ internal: showsInternal ? undefined : 1 })}
        >
          Internal topics
        </Check>
        <span class="list-count">{format.plural(found.length, "topic")}</span>
      </div>
      <Prefixes names={all.map(({ name }) => name)} prefix={prefix} />
      <Labels topics={all} chosen={label} />
      <SelectionBar selection={selection} noun="topic">
        <Button kind="danger" onClick={() => setBulk("empty")}>
          Delete records
        </Button>
        <Button kind="danger" onClick={() => setBulk("delete")}>
          Delete topics
        </Button>
      </SelectionBar>
      <Card flush>
        <LongList
          label="Topics"
          selection={selection}
          rows={found}
          columns={columns}
          keyOf={(topic) => topic.name}
        />
        {found.length === 0 ? (
          <div class="empty">
            <p>No topic matches. Clear the search, or show internal topics.</p>
          </div>
        ) : null}
      </Card>
      {isCreating ? (
        <CreateDialog
          like={like}
          onClose={() => {
            create(false);
            setQuery({ like: undefined });
          }}
        />
      ) : null}
      {bulk === undefined ? null : (
        <BulkTopics
          kind={bulk}
          rows={topicList.value.filter(({ name }) => selection.names.has(name))}
          onClose={(done) => {
            setBulk(undefined);
            selection.select(new Set([...selection.names].filter((name) => !done.includes(name))));
          }}
        />
      )}
    </Page>
  );
}

function Create({ onClick }: { onClick: () => void }): JSX.Element {
  return (
    <Button data-changes kind="primary" onClick={onClick}>
      <Icon name="plus" size={16} /> Create topic
    </Button>
  );
}

function BulkTopics({
  kind,
  rows,
  onClose,
}: {
  kind: "delete" | "empty";
  rows: readonly TopicRow[];
  onClose: (done: readonly string[]) => void;
}): JSX.Element {
  const isDelete = kind === "delete";
  return (
    <BulkDialog
      title={isDelete ? "Delete topics" : "Delete the records of topics"}
      about={
        isDelete
          ? "This deletes these topics with all their records, and the offsets that groups have committed in them."
          : "This deletes all records of these topics. The topics keep their settings, and groups keep their offsets."
      }
      verb={isDelete ? "Delete" : "Delete the records of"}
      noun="topic"
      action={isDelete ? "delete-topics" : "empty-topics"}
      heads={["Records", "Size", "Groups"]}
      items={rows.map((row) => ({
        name: row.name,
        cells: [
          <RecordFigure key="records" row={row} name="records" as={format.count} />,
          <TopicSize key="size" topic={row} />,
          <OfGroups key="groups" groups={row.groups}>
            {row.groups === 0 ? "none" : format.count(row.groups)}
          </OfGroups>,
        ],
      }))}
      onClose={onClose}
    />
  );
}

/** Buttons to filter by label, the most used first. */
function Labels({
  topics,
  chosen,
}: {
  topics: readonly TopicRow[];
  chosen: string;
}): JSX.Element | null {
  const counts = new Map<string, number>(chosen === "" ? [] : [[chosen, 0]]);
  for (const label of topics.flatMap(({ labels }) => labels)) {
    counts.set(label, (counts.get(label) ?? 0) + 1);
  }
  if (counts.size === 0) return null;
  const sorted = [...counts].sort(([a, most], [b, more]) => more - most || (a < b ? -1 : 1));
  const shown = sorted.filter(([label], index) => index < FILTERS_MAX || label === chosen);
  return (
    <nav class="row" aria-label="Topics by label">
      {shown.map(([label, count]) => (
        <Button
          key={label}
          kind="chip"
          aria-pressed={label === chosen}
          onClick={() => setQuery({ label: label === chosen ? undefined : label }, false)}
        >
          {label} <span class="badge">{format.count(count)}</span>
        </Button>
      ))}
    </nav>
  );
}

/** Buttons to filter by common prefixes of topic names, one level at a time. */
function Prefixes({
  names,
  prefix,
}: {
  names: readonly string[];
  prefix: string;
}): JSX.Element | null {
  const next = new Map<string, number>();
  for (const name of names) {
    if (!name.startsWith(prefix)) continue;
    const end = name.slice(prefix.length).search(PREFIX_END);
    if (end < 0) continue;
    const longer = name.slice(0, prefix.length + end + 1);
    next.set(longer, (next.get(longer) ?? 0) + 1);
  }
  const shared = [...next].filter(([, count]) => count > 1).sort((a, b) => b[1] - a[1]);
  if (shared.length === 0 && prefix === "") return null;
  const up = prefix.slice(0, prefix.slice(0, -1).search(LAST_PART) + 1);
  return (
    <nav class="row" aria-label="Topics by prefix">
      {prefix === "" ? null : (
        <Button onClick={() => setQuery({ prefix: up }, false)}>← {prefix}</Button>
      )}
      {shared.slice(0, FILTERS_MAX).map(([longer, count]) => (
        <Button key={longer} kind="chip" onClick={() => setQuery({ prefix: longer }, false)}>
          {longer.slice(prefix.length)} <span class="badge">{format.count(count)}</span>
        </Button>
      ))}
    </nav>
  );
}

const retentions: readonly (readonly [ms: string, text: string])[] = [
  ["", "broker default"],
  ["3600000", "1 hour"],
  ["86400000", "1 day"],
  ["604800000", "7 days"],
  ["2592000000", "30 days"],
  ["-1", "unlimited"],
];

/** Creates a topic, if wanted with the partitions, replicas and settings of another one. */
function CreateDialog({ like, onClose }: { like: string; onClose: () => void }): JSX.Element {
  const [name, setName] = useState("");
  const [source, setSource] = useState(like);
  const [partitions, setPartitions] = useState("");
  const [replicas, setReplicas] = useState("");
  const [policy, setPolicy] = useState("");
  const [kept, setKept] = useState("");
  const [others, setOthers] = useState<Readonly<Record<string, string>>>({});
  const takeFrom = async (topic: string): Promise<void> => {
    setSource(topic);
    try {
      const own = topic === "" ? {} : await ownSettings(topic);
      const { "cleanup.policy": ownPolicy, "retention.ms": ownKept, ...rest } = own;
      const row = topicList.peek().find((one) => one.name === topic);
      setPartitions(row === undefined ? "" : String(row.partitions));
      setReplicas(row === undefined ? "" : String(row.replicationFactor));
      setPolicy(ownPolicy ?? "");
      setKept(ownKept ?? "");
      setOthers(rest);
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  // The list of topics arrives shortly after the page.
  const isListed = topicList.value.some((one) => one.name === like);
  useEffect(() => {
    if (isListed) void takeFrom(like);
  }, [isListed]);
  const config: Record<string, string> = {
    ...others,
    ...(policy === "" ? {} : { "cleanup.policy": policy }),
    ...(kept === "" ? {} : { "retention.ms": kept }),
  };
  const topic = {
    name,
    partitions: partitions || undefined,
    replicationFactor: replicas || undefined,
    config,
  };
  const run = async (): Promise<void> => {
    const { method, path, body } = requestOf(createTopic, topic);
    await call(method, path, body);
    showToast(`Topic ${name} created`);
    go(linkTo(["topics", name]));
  };
  const isUsual = retentions.some(([ms]) => ms === kept);
  return (
    <FormDialog
      title="Create a topic"
      submit={{ label: "Create", run, disabled: name === "" }}
      code={codeOf(createTopic, { ...topic, name: name || "NAME" })}
      onClose={onClose}
    >
      <Field
        label="Name"
        required
        autofocus
        maxLength={249}
        pattern="[a-zA-Z0-9._\-]+"
        title="Letters, digits, dot, underscore and dash"
        aria-invalid={refusedBy("TOPIC_ALREADY_EXISTS", "INVALID_TOPIC_EXCEPTION")}
        value={name}
        onInput={setName}
      />
      <div class="fields">
        <Field
          label="Partitions"
          type="number"
          min={1}
          placeholder="broker default"
          value={partitions}
          onInput={setPartitions}
        />
        <Field
          label="Replicas"
          type="number"
          min={1}
          placeholder="broker default"
          aria-invalid={refusedBy("INVALID_REPLICATION_FACTOR")}
          value={replicas}
          onInput={setReplicas}
        />
        <Field
          label="Cleanup policy"
          options={[
            ["", "broker default"],
            ["delete", "delete old records"],
            ["compact", "compact: keep the newest per key"],
            [
              policy === "delete,compact" ? policy : "compact,delete",
              "compact and delete old records",
            ],
          ]}
          value={policy}
          onInput={setPolicy}
        />
        <Field
          label="Retention"
          options={isUsual ? retentions : [...retentions, [kept, format.retention(Number(kept))]]}
          value={kept}
          onInput={setKept}
        />
      </div>
      <TopicSelect
        label="Same settings as"
        value={source}
        onSelect={(topic) => void takeFrom(topic)}
      />
      {Object.keys(others).length === 0 ? null : (
        <ul class="mono small" aria-label="Other settings">
          {Object.entries(others).map(([setting, value]) => (
            <li key={setting}>
              {setting}={value}
            </li>
          ))}
        </ul>
      )}
      <p class="muted">
        With more partitions, more consumers of a group can work in parallel. Records are ordered
        within a partition only. You can add partitions later, but then some keys move to other
        partitions.
      </p>
    </FormDialog>
  );
}

/** The settings that a topic does not have from its broker. */
async function ownSettings(topic: string): Promise<Readonly<Record<string, string>>> {
  const rows = await call<readonly ConfigRow[]>("GET", apiPath(["topics", topic, "config"]));
  const own = rows.filter(({ isDefault, isSensitive }) => !isDefault && !isSensitive);
  return Object.fromEntries(own.map(({ name, value }) => [name, value ?? ""]));
}
