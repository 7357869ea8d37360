import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { GroupDetail, GroupPartition } from "../../../shared/group-api.ts";
import * as format from "../../state/format.ts";
import { offsetColumn } from "../common/figure.tsx";
import { Field, Input } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { Table } from "../common/table.tsx";
import { showToast } from "../common/toast.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";
import {
  resetOffsets,
  seekOffsets,
  seekText,
  type OffsetRow,
} from "../../../../changes/declared/groups.ts";
import { parseTime } from "../../../../changes/input/position.ts";
import { useChange } from "../common/plan.tsx";
import type { ShownCode } from "../code/snippets.ts";

type Kind = "earliest" | "latest" | "time" | "shift" | "offsets";

/** Resets the committed offsets of a group, after a preview of the changes. */
export function ResetDialog({
  detail,
  onClose,
}: {
  detail: GroupDetail;
  onClose: () => void;
}): JSX.Element {
  const [topic, setTopic] = useState("");
  const [kind, setKind] = useState<Kind>("earliest");
  const [time, setTime] = useState("");
  const [shift, setShift] = useState("-10");
  const [own, setOwn] = useState<Readonly<Record<string, string>>>({});
  const resettable = detail.partitionRows.filter(({ hasReruns }) => !hasReruns);
  const rows = resettable.filter((row) =>
    topic === "" ? !row.isDeadLetterTopic : row.topic === topic,
  );
  const topics = [...new Set(resettable.map((row) => row.topic))];
  const offsetOf = (row: GroupPartition): string =>
    own[format.partition(row)] ?? String(row.committed ?? row.startOffset ?? 0);
  const { name } = detail;
  // The server may be in another time zone.
  const timeMs = parseTime(time);
  const to =
    kind === "time" ? (timeMs === undefined ? time : new Date(timeMs).toISOString()) : kind;
  const place = kind === "shift" ? { shift } : { to };
  const reset = useChange(
    resetOffsets,
    { name, ...place, topics: topic ? [topic] : undefined },
    "manual",
  );
  const seeks = rows.map((row) => seekText(row, offsetOf(row)));
  const seek = useChange(seekOffsets, { name, to: seeks }, "manual");
  const plan = kind === "offsets" ? seek : reset;
  const run = async (): Promise<void> => {
    await plan.confirm();
    showToast(`Offsets of ${name} reset`);
    onClose();
  };
  const hasMembers = detail.memberRows.length > 0;
  return (
    <FormDialog
      title={`Reset offsets of ${name}`}
      wide
      submit={{ label: "Preview", run: plan.preview, disabled: kind === "time" && time === "" }}
      apply={{ label: "Reset", run, disabled: plan.answer === undefined || hasMembers }}
      code={offsetsCode(detail, plan.code)}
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
            onInput={setShift}
          />
        ) : null}
      </div>
      {kind === "offsets" ? (
        <Table
          rows={rows}
          keyOf={format.partition}
          columns={[
            { title: "Partition", class: "cell-name", cell: format.partition },
            offsetColumn("Start", "startOffset"),
            offsetColumn("End", "endOffset"),
            {
              title: "New offset",
              cell: (row) => (
                <Input
                  type="number"
                  min={0}
                  aria-label={`Offset of ${format.partition(row)}`}
                  value={offsetOf(row)}
                  onInput={(text) => setOwn({ ...own, [format.partition(row)]: text })}
                />
              ),
            },
          ]}
        />
      ) : null}
      {plan.answer && <OffsetTable rows={plan.answer.rows} />}
      <LossNotice losses={plan.warnings} />
    </FormDialog>
  );
}

/** The programs commit offsets, which a share group does not have. */
export function offsetsCode(
  { type }: GroupDetail,
  code: ShownCode | undefined,
): ShownCode | undefined {
  return code && type === "share" ? { cli: code.cli } : code;
}

export function OffsetTable({ rows }: { rows: readonly OffsetRow[] }): JSX.Element {
  return (
    <Table
      label="Preview"
      rows={rows}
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
