import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ConfigRow } from "../../../shared/api.ts";
import { apiPath, useGet } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { Button } from "../common/button.tsx";
import { Check, Search } from "../common/field.tsx";
import { Table, type TableColumn } from "../common/table.tsx";
import { Card, ProblemNotice, Waiting } from "../common/page.tsx";
import type { SettingsOwner } from "../../../../changes/declared/settings.ts";
import { EditDialog, valueText } from "./setting-dialog.tsx";

/** The settings of a topic, a broker or a group, with a dialog to change them. */
export function ConfigTable({ noun, name }: { noun: SettingsOwner; name: string }): JSX.Element {
  const {
    value: rows,
    problem,
    reload,
  } = useGet<readonly ConfigRow[]>(apiPath([`${noun}s`, name, "config"]));
  const [search, setSearch] = useState("");
  const [onlyChanged, setOnlyChanged] = useState(false);
  const [editing, edit] = useState<ConfigRow | undefined>(undefined);
  if (rows === undefined && problem !== undefined) return <ProblemNotice problem={problem} />;
  if (rows === undefined) return <Waiting what="settings" />;
  const needle = search.toLowerCase();
  const shown = rows.filter(
    (row) =>
      (!onlyChanged || !row.isDefault) &&
      (row.name.includes(needle) || row.doc.toLowerCase().includes(needle)),
  );
  return (
    <>
      <div class="row">
        <Search label="Search settings" value={search} onInput={setSearch} />
        <Check checked={onlyChanged} onInput={setOnlyChanged}>
          Only changed settings
        </Check>
      </div>
      <Card flush>
        <Table
          label="Settings"
          class="settings"
          rows={shown}
          keyOf={(row) => row.name}
          columns={columnsFor(edit)}
          empty={rows.length === 0 ? "No settings." : "No setting matches."}
        />
      </Card>
      {editing === undefined ? null : (
        <EditDialog
          row={editing}
          noun={noun}
          name={name}
          onClose={() => edit(undefined)}
          onDone={reload}
        />
      )}
    </>
  );
}

function columnsFor(onEdit: (row: ConfigRow) => void): TableColumn<ConfigRow>[] {
  return [
    {
      title: "Setting",
      cell: (row) => (
        <>
          <div class="mono cell-name">{row.name}</div>
          <div class="muted small">{row.doc}</div>
        </>
      ),
    },
    {
      title: "Value",
      cell: ({ name, value, isSensitive }) => (
        <>
          <div class="mono">{valueText(value, isSensitive)}</div>
          <div class="muted small">
            {value === null || isSensitive ? null : format.settingText(name, value)}
          </div>
        </>
      ),
    },
    {
      title: "Source",
      class: "hide-narrow",
      cell: (row) => (
        <>
          <span class={row.isDefault ? "badge" : "badge accent"}>{row.source}</span>
          {row.isDefault || row.defaultValue === null ? null : (
            <div class="muted small mono">
              default: {valueText(row.defaultValue, row.isSensitive)}
            </div>
          )}
        </>
      ),
    },
    {
      title: <span class="visually-hidden">Change</span>,
      class: "num",
      cell: (row) =>
        row.isReadOnly ? (
          <span class="muted small">needs restart</span>
        ) : (
          <Button data-changes kind="small" onClick={() => onEdit(row)}>
            Edit<span class="visually-hidden"> {row.name}</span>
          </Button>
        ),
    },
  ];
}
