import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { ConfigPatch, ConfigRow } from "../../../shared/api.ts";
import type { Warned } from "../../../shared/warned.ts";
import { apiPath, call, useGet } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { exampleOf, settingValue } from "../../state/setting-value.ts";
import { AsCode } from "../code/code.tsx";
import { configSnippets } from "../code/change-snippets.ts";
import { Dialog } from "../common/dialog.tsx";
import { Card, ProblemNotice, Waiting } from "../common/page.tsx";
import { refusedBy, showToast, showProblem } from "../common/toast.tsx";
import { LossNotice } from "./loss-notice.tsx";
import { callWithUndo } from "../backup/undo.tsx";
import { usePlan } from "../common/plan.tsx";

/** The settings of a topic, a broker or a group, with a dialog to change them. */
export function ConfigTable({
  path,
  noun,
  name,
}: {
  path: readonly string[];
  noun: "topic" | "broker" | "group";
  name: string;
}): JSX.Element {
  const { state, reload } = useGet<readonly ConfigRow[]>(apiPath(path));
  const [search, setSearch] = useState("");
  const [onlyChanged, setOnlyChanged] = useState(false);
  const [editing, edit] = useState<ConfigRow | undefined>(undefined);
  const { value: rows, problem } = state.value;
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
        <input
          type="search"
          class="input search"
          placeholder="Search settings"
          aria-label="Search settings"
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
        <label class="check">
          <input
            type="checkbox"
            checked={onlyChanged}
            onChange={() => setOnlyChanged(!onlyChanged)}
          />
          Only changed settings
        </label>
      </div>
      <Card flush>
        <div class="table-wrap" tabIndex={0} role="region" aria-label="Settings">
          <table class="settings">
            <thead>
              <tr>
                <th>Setting</th>
                <th>Value</th>
                <th class="hide-narrow">Source</th>
                <th>
                  <span class="visually-hidden">Change</span>
                </th>
              </tr>
            </thead>
            <tbody>
              {shown.map((row) => (
                <SettingRow key={row.name} row={row} onEdit={() => edit(row)} />
              ))}
            </tbody>
          </table>
        </div>
        {shown.length === 0 ? (
          <div class="empty">
            <p>{rows.length === 0 ? "No settings." : "No setting matches."}</p>
          </div>
        ) : null}
      </Card>
      {editing === undefined ? null : (
        <EditDialog
          row={editing}
          path={path}
          noun={noun}
          name={name}
          onClose={() => edit(undefined)}
          onDone={() => {
            edit(undefined);
            reload();
          }}
        />
      )}
    </>
  );
}

function SettingRow({ row, onEdit }: { row: ConfigRow; onEdit: () => void }): JSX.Element {
  const meaning =
    row.value === null || row.isSensitive ? undefined : format.settingText(row.name, row.value);
  return (
    <tr>
      <td>
        <div class="mono cell-name">{row.name}</div>
        <div class="muted small">{row.doc}</div>
      </td>
      <td>
        <div class="mono">{valueText(row.value, row.isSensitive)}</div>
        {meaning === undefined ? null : <div class="muted small">{meaning}</div>}
      </td>
      <td class="hide-narrow">
        <span class={row.isDefault ? "badge" : "badge accent"}>{row.source}</span>
        {row.isDefault || row.defaultValue === null ? null : (
          <div class="muted small mono" style={{ overflowWrap: "anywhere" }}>
            default: {valueText(row.defaultValue, row.isSensitive)}
          </div>
        )}
      </td>
      <td>
        {row.isReadOnly ? (
          <span class="muted small num">needs restart</span>
        ) : (
          <button type="button" data-changes class="button small" onClick={onEdit}>
            Edit<span class="visually-hidden"> {row.name}</span>
          </button>
        )}
      </td>
    </tr>
  );
}

export function valueText(value: string | null, isSensitive: boolean): string {
  if (isSensitive) return "(secret)";
  if (value === null) return "not set";
  return value === "" ? "(empty)" : value;
}

/** Changes one setting. */
export function EditDialog({
  row,
  begin,
  path,
  noun,
  name,
  onClose,
  onDone,
}: {
  row: ConfigRow;
  /** The value to begin with, instead of the current one. */
  begin?: string | undefined;
  path: readonly string[];
  noun: "topic" | "broker" | "group";
  name: string;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [value, setValue] = useState(begin ?? row.value ?? "");
  const meant = settingValue(row.name, value);
  const meaning = format.settingText(row.name, meant);
  const example = exampleOf(row.name);
  const choices = choicesOf(row);
  const [assessed, setAssessed] = useState<
    (Warned & { readonly value: string | null }) | undefined
  >(undefined);
  // A secret is sent only when the user submits it.
  const isPreviewed = meant !== (row.value ?? "") && !row.isSensitive;
  const body = { changes: { [row.name]: meant } };
  const preview = usePlan(isPreviewed ? [{ method: "PATCH", path: apiPath(path), body }] : []);
  const isWarnedOf = (next: string | null): boolean =>
    assessed?.value === next && assessed.warnings !== undefined;
  const send = async (next: string | null, dryRun: boolean): Promise<void> => {
    const patch: ConfigPatch = { changes: { [row.name]: next }, dryRun };
    try {
      if (dryRun || !isWarnedOf(next)) {
        const plan = await call<Warned>("PATCH", apiPath(path), { ...patch, dryRun: true });
        setAssessed({ ...plan, value: next });
        if (!dryRun && plan.warnings !== undefined) return;
      }
      if (!dryRun) await callWithUndo("PATCH", apiPath(path), patch);
      showToast(
        dryRun ? "The value is valid" : `${row.name} ${next === null ? "reset" : "changed"}`,
      );
      if (!dryRun) onDone();
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    void send(meant, false);
  };
  return (
    <Dialog title={row.name} onClose={onClose}>
      <form class="page" onSubmit={submit}>
        <p>{row.doc}</p>
        <label class="field">
          <span>Value ({row.type})</span>
          {choices.length > 0 ? (
            <select
              class="input"
              autofocus
              value={value}
              onChange={(event) => setValue(event.currentTarget.value)}
            >
              {choices.map((choice) => (
                <option key={choice}>{choice}</option>
              ))}
            </select>
          ) : (
            <input
              class="input mono"
              autofocus
              aria-invalid={refusedBy("INVALID_CONFIG")}
              value={value}
              onInput={(event) => setValue(event.currentTarget.value)}
            />
          )}
          {example === undefined ? null : (
            <small class="muted">
              {meaning === undefined
                ? `You can write ${example}.`
                : `${meant === value ? "" : `${meant} = `}${meaning}`}
            </small>
          )}
        </label>
        {row.defaultValue === null ? null : (
          <p class="muted">
            Default: <code>{valueText(row.defaultValue, false)}</code>
          </p>
        )}
        <LossNotice
          losses={
            isWarnedOf(meant) || isWarnedOf(null) ? (assessed?.warnings ?? []) : preview.warnings
          }
        />
        <div class="row">
          <button type="submit" class="button primary">
            {isWarnedOf(meant) ? "Save anyway" : "Save"}
          </button>
          <button type="button" class="button" onClick={() => void send(meant, true)}>
            Validate only
          </button>
          {row.isDefault ? null : (
            <button type="button" class="button danger" onClick={() => void send(null, false)}>
              {isWarnedOf(null) ? "Reset to default anyway" : "Reset to default"}
            </button>
          )}
          <AsCode of={configSnippets(noun, name, row.name, meant)} />
        </div>
      </form>
    </Dialog>
  );
}

/** Settings of topics with few values. */
const fewValues: Readonly<Record<string, readonly string[]>> = {
  "cleanup.policy": ["delete", "compact", "compact,delete"],
  "compression.type": ["producer", "uncompressed", "zstd", "lz4", "snappy", "gzip"],
  "message.timestamp.type": ["CreateTime", "LogAppendTime"],
};

/** The values to choose from; empty for a setting with any value. The current one is always there. */
function choicesOf({ name, type, value }: ConfigRow): readonly string[] {
  const known = type === "boolean" ? ["true", "false"] : (fewValues[name] ?? []);
  return known.length === 0 || value === null || known.includes(value) ? known : [value, ...known];
}
