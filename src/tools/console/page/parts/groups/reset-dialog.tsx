import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type {
  GroupDetail,
  GroupPartition,
  OffsetsPlan,
  OffsetsReset,
} from "../../../shared/group-api.ts";
import { apiPath, call } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { resetSnippets } from "../code/change-snippets.ts";
import { Figure } from "../common/figure.tsx";
import { Field, Input } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { Table } from "../common/table.tsx";
import { showToast } from "../common/toast.tsx";
import { callWithUndo, UndoOutlook } from "../backup/undo.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";

type Kind = "earliest" | "latest" | "time" | "shift" | "offsets";

/** Resets the committed offsets of a group, after a preview of the changes. */
export function ResetDialog({
  detail,
  onClose,
  onDone,
}: {
  detail: GroupDetail;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [topic, setTopic] = useState("");
  const [kind, setKind] = useState<Kind>("earliest");
  const [time, setTime] = useState("");
  const [shift, setShift] = useState(-10);
  const [own, setOwn] = useState<Readonly<Record<string, number>>>({});
  const [plan, setPlan] = useState<OffsetsPlan | undefined>(undefined);
  const resettable = detail.partitionRows.filter(({ hasReruns }) => !hasReruns);
  const rows = resettable.filter((row) =>
    topic === "" ? !row.isDeadLetterTopic : row.topic === topic,
  );
  const topics = [...new Set(resettable.map((row) => row.topic))];
  const offsetOf = (row: GroupPartition): number =>
    own[format.partition(row)] ?? row.committed ?? row.startOffset ?? 0;

  const reset = (dryRun: boolean): OffsetsReset => ({
    ...(topic === "" ? {} : { topics: [{ topic }] }),
    to:
      kind === "time"
        ? { timeMs: Date.parse(time) }
        : kind === "shift"
          ? { shift }
          : kind === "offsets"
            ? {
                offsets: rows.map((row) => ({
                  topic: row.topic,
                  partition: row.partition,
                  offset: offsetOf(row),
                })),
              }
            : kind,
    dryRun,
  });
  const path = apiPath(["groups", detail.name, "offsets"]);
  const preview = async (): Promise<void> => setPlan(await call("POST", path, reset(true)));
  const run = async (): Promise<void> => {
    await callWithUndo("POST", path, reset(false));
    showToast(`Offsets of ${detail.name} reset`);
    onDone();
  };
  const hasMembers = detail.memberRows.length > 0;
  return (
    <FormDialog
      title={`Reset offsets of ${detail.name}`}
      wide
      submit={{ label: "Preview", run: preview, disabled: kind === "time" && time === "" }}
      apply={{ label: "Reset", run, disabled: plan === undefined || hasMembers }}
      code={resetSnippets(detail.name, reset(true), detail.type === "share")}
      onInput={() => setPlan(undefined)}
      onClose={onClose}
    >
      {hasMembers ? (
        <div class="notice warning">
          <strong>The group has members.</strong>
          <span>
            Stop its consumers first. Kafka resets offsets only for groups without members.
          </span>
        </div>
      ) : null}
      <div class="fields">
        <Field
          label="Topic"
          options={[["", "all topics of the group"], ...topics]}
          value={topic}
          onInput={setTopic}
        />
        <Field
          label="New position"
          options={[
            ["earliest", "first record"],
            ["latest", "end of the log"],
            ["time", "time"],
            ["shift", "shift by a number of offsets"],
            ["offsets", "offset for each partition"],
          ]}
          value={kind}
          onInput={setKind}
        />
        {kind === "time" ? (
          <Field label="Time" type="datetime-local" step={1} value={time} onInput={setTime} />
        ) : null}
        {kind === "shift" ? (
          <Field
            label="Shift by, in offsets (negative: backwards)"
            type="number"
            value={shift}
            onInput={(text) => setShift(Number(text))}
          />
        ) : null}
      </div>
      {kind === "offsets" ? (
        <Table
          rows={rows}
          keyOf={format.partition}
          columns={[
            { title: "Partition", class: "cell-name", cell: format.partition },
            {
              title: "Start",
              class: "num",
              cell: (row) => <Figure of={row.startOffset} as={format.count} />,
            },
            {
              title: "End",
              class: "num",
              cell: (row) => <Figure of={row.endOffset} as={format.count} />,
            },
            {
              title: "New offset",
              cell: (row) => (
                <Input
                  type="number"
                  min={0}
                  aria-label={`Offset of ${format.partition(row)}`}
                  value={offsetOf(row)}
                  onInput={(text) => setOwn({ ...own, [format.partition(row)]: Number(text) })}
                />
              ),
            },
          ]}
        />
      ) : null}
      {plan === undefined ? null : <Plan plan={plan} />}
      <LossNotice losses={plan?.warnings ?? []} />
      <UndoOutlook />
    </FormDialog>
  );
}

function Plan({ plan }: { plan: OffsetsPlan }): JSX.Element {
  return (
    <Table
      label="Preview"
      rows={plan.rows}
      columns={[
        { title: "Partition", class: "cell-name", cell: format.partition },
        {
          title: "Old offset",
          class: "num",
          cell: (row) => (row.before === undefined ? "–" : format.count(row.before)),
        },
        { title: "New offset", class: "num", cell: (row) => format.count(row.after) },
        { title: "Difference", class: "num", cell: (row) => signed(row.after - (row.before ?? 0)) },
        {
          title: "Offsets left",
          class: "num",
          cell: (row) => format.count(Math.max(0, row.endOffset - row.after)),
        },
      ]}
    />
  );
}

function signed(count: number): string {
  return `${count > 0 ? "+" : ""}${format.count(count)}`;
}
