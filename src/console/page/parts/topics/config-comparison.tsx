import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ConfigRow } from "../../../shared/api.ts";
import type { TopicRow } from "../../../shared/topic-api.ts";
import { apiPath, useGet } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { topics } from "../../state/live.ts";
import { EditDialog, valueText } from "./config-table.tsx";
import { Card, ProblemNotice, Waiting } from "../common/page.tsx";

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
  const problem = theirs.state.value.problem ?? mine.state.value.problem;
  const [left, right] = [mine.state.value.value, theirs.state.value.value];
  if (problem !== undefined) return <ProblemNotice problem={problem} />;
  if (left === undefined || right === undefined) return <Waiting what="settings" />;
  const rows = [
    ...shapeRows(topics.value.get(name), topics.value.get(other)),
    ...settingRows(left, right),
  ];
  const different = rows.filter(({ values: [one, two] }) => one !== two);
  const shown = showsAll ? rows : different;
  return (
    <>
      <div class="row">
        <label class="check">
          <input type="checkbox" checked={showsAll} onChange={() => setShowsAll(!showsAll)} />
          Equal settings too
        </label>
        <span class="muted" role="status">
          {format.plural(different.length, "difference")}
        </span>
      </div>
      <Card flush>
        <div class="table-wrap" tabIndex={0} role="region" aria-label="Comparison">
          <table class="compared">
            <thead>
              <tr>
                <th>Setting</th>
                <th>{name}</th>
                <th>{other}</th>
                <th>
                  <span class="visually-hidden">Change</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {shown.map((row) => (
                <Compared key={row.name} row={row} onEdit={() => edit(row)} />
              ))}
            </tbody>
          </table>
        </div>
        {shown.length === 0 ? (
          <div class="empty">
            <p>Both topics have the same settings.</p>
          </div>
        ) : null}
      </Card>
      {editing?.setting === undefined ? null : (
        <EditDialog
          row={editing.setting}
          begin={editing.other}
          path={["topics", name, "config"]}
          noun="topic"
          name={name}
          onClose={() => edit(undefined)}
          onDone={() => {
            edit(undefined);
            mine.reload();
          }}
        />
      )}
    </>
  );
}

function Compared({ row, onEdit }: { row: ComparedRow; onEdit: () => void }): JSX.Element {
  const { name, values, setting } = row;
  const isDifferent = values[0] !== values[1];
  return (
    <tr>
      <td class="mono cell-name">{name}</td>
      {values.map((value, index) => {
        const meaning = setting === undefined ? undefined : format.settingText(name, value);
        return (
          <td key={index} class={isDifferent ? "mono different" : "mono"}>
            {value}
            {meaning === undefined ? null : <div class="muted small">{meaning}</div>}
          </td>
        );
      })}
      <td>
        {isDifferent && setting !== undefined && !setting.isReadOnly && !setting.isSensitive ? (
          <button type="button" data-changes class="button small" onClick={onEdit}>
            Take over<span class="visually-hidden"> {name}</span>
          </button>
        ) : null}
      </td>
    </tr>
  );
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
