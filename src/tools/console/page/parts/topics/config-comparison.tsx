import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ConfigRow } from "../../../shared/api.ts";
import type { TopicRow } from "../../../shared/topic-api.ts";
import { apiPath, useGet } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { topics } from "../../state/live.ts";
import { EditDialog, valueText } from "./setting-dialog.tsx";
import { Card, ProblemNotice, Waiting } from "../common/page.tsx";
import { Button } from "../common/button.tsx";
import { Check } from "../common/field.tsx";
import { Table, type TableColumn } from "../common/table.tsx";

interface ComparedRow {
  readonly name: string;
  readonly values: readonly [string, string];
  /** Missing for what is no setting, such as the number of partitions. */
  readonly setting?: ConfigRow;
  /** The setting's value in the other topic. */
  readonly other?: string;
}

/** The settings of two topics beside each other, with a way to take over each value. */
export function ConfigComparison({ names }: { names: readonly [string, string] }): JSX.Element {
  const [name, other] = names;
  const mine = useGet<readonly ConfigRow[]>(apiPath(["topics", name, "config"]));
  const theirs = useGet<readonly ConfigRow[]>(apiPath(["topics", other, "config"]));
  const [showsAll, setShowsAll] = useState(false);
  const [editing, edit] = useState<ComparedRow | undefined>(undefined);
  const problem = theirs.problem ?? mine.problem;
  const [left, right] = [mine.value, theirs.value];
  if (problem !== undefined) return <ProblemNotice problem={problem} />;
  if (left === undefined || right === undefined) return <Waiting what="settings" />;
  const rows = [
    ...shapeRows(topics.value.get(name), topics.value.get(other)),
    ...settingRows(left, right),
  ];
  const different = rows.filter(isDifferent);
  const shown = showsAll ? rows : different;
  return (
    <>
      <div class="row">
        <Check checked={showsAll} onInput={setShowsAll}>
          Equal settings too
        </Check>
        <span class="muted" role="status">
          {format.plural(different.length, "difference")}
        </span>
      </div>
      <Card flush>
        <Table
          label="Comparison"
          class="compared"
          rows={shown}
          keyOf={(row) => row.name}
          columns={columnsFor(names, edit)}
          empty="Both topics have the same settings."
        />
      </Card>
      {editing?.setting === undefined ? null : (
        <EditDialog
          row={editing.setting}
          begin={editing.other}
          noun="topic"
          name={name}
          onClose={() => edit(undefined)}
          onDone={mine.reload}
        />
      )}
    </>
  );
}

function isDifferent({ values }: ComparedRow): boolean {
  return values[0] !== values[1];
}

function columnsFor(
  names: readonly [string, string],
  onEdit: (row: ComparedRow) => void,
): TableColumn<ComparedRow>[] {
  const valueColumn = (side: 0 | 1): TableColumn<ComparedRow> => ({
    title: names[side],
    cell: ({ name, values, setting }) => (
      <>
        {values[side]}
        <div class="muted small">{setting && format.settingText(name, values[side])}</div>
      </>
    ),
    cellProps: (row) => ({ class: isDifferent(row) ? "mono different" : "mono" }),
  });
  return [
    { title: "Setting", class: "mono cell-name", cell: (row) => row.name },
    valueColumn(0),
    valueColumn(1),
    {
      title: <span class="visually-hidden">Change</span>,
      cell: (row) =>
        isDifferent(row) && row.setting?.isReadOnly === false && !row.setting.isSensitive ? (
          <Button data-changes kind="small" onClick={() => onEdit(row)}>
            Take over<span class="visually-hidden"> {row.name}</span>
          </Button>
        ) : null,
    },
  ];
}

function shapeRows(mine: TopicRow | undefined, theirs: TopicRow | undefined): ComparedRow[] {
  if (mine === undefined || theirs === undefined) return [];
  return [
    { name: "partitions", values: [String(mine.partitions), String(theirs.partitions)] },
    {
      name: "replication factor",
      values: [String(mine.replicationFactor), String(theirs.replicationFactor)],
    },
  ];
}

function settingRows(mine: readonly ConfigRow[], theirs: readonly ConfigRow[]): ComparedRow[] {
  const others = new Map(theirs.map((row) => [row.name, row]));
  return mine.flatMap((setting) => {
    const other = others.get(setting.name);
    if (other === undefined) return [];
    const text = ({ value, isSensitive }: ConfigRow): string => valueText(value, isSensitive);
    return [
      {
        name: setting.name,
        values: [text(setting), text(other)] as const,
        setting,
        other: other.value ?? "",
      },
    ];
  });
}
