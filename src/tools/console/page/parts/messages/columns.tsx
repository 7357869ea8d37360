import type { JSX } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { MessageRow } from "../../../shared/message-api.ts";
import { COLUMNS_MAX, readColumns, writeColumns } from "../../../shared/message-fields.ts";
import { fieldPaths } from "../../state/field-paths.ts";
import { route, setQuery } from "../../state/router.ts";
import { comparedColumns, type Wanted } from "../../state/wanted.ts";
import { Dialog } from "../common/dialog.tsx";
import { Button } from "../common/button.tsx";
import { Check, Input, toggled } from "../common/field.tsx";
import { Icon } from "../common/icons.tsx";
import { unlessThrown } from "../../../../../common/core/errors.ts";

/** Fields that the dialog offers. Others can be typed. */
const OFFERED_MAX = 60;

/** Several clusters may have a topic of this name, each at its own path. */
function keyOf(topic: string): string {
  return `columns ${location.pathname} ${topic}`;
}

/** Adds the columns that were chosen last for the topic to the address, unless it has some. */
export function useColumnsOf(topic: string): void {
  useEffect(() => {
    const remembered = unlessThrown(() => localStorage.getItem(keyOf(topic))) ?? null;
    if (remembered === null || route.peek().query.has("columns")) return;
    setQuery({ columns: remembered });
  }, [topic]);
}

/** Chooses fields of the messages as columns of the list. */
export function ColumnsButton({
  topic,
  wanted,
  rows,
}: {
  topic: string;
  wanted: Wanted;
  rows: readonly MessageRow[];
}): JSX.Element {
  const [isOpen, open] = useState(false);
  return (
    <>
      <Button kind="quiet" onClick={() => open(true)}>
        <Icon name="columns" size={16} /> <span class="wide-label">Columns</span>
      </Button>
      {isOpen ? (
        <ColumnsDialog
          wanted={wanted}
          offered={fieldPaths(rows, OFFERED_MAX)}
          onClose={() => open(false)}
          onChange={(chosen) => {
            const text = writeColumns(chosen);
            writeStorage(keyOf(topic), text);
            setQuery({ columns: text });
          }}
        />
      ) : null}
    </>
  );
}

function ColumnsDialog({
  wanted,
  offered,
  onClose,
  onChange,
}: {
  wanted: Wanted;
  offered: readonly string[];
  onClose: () => void;
  onChange: (columns: readonly string[]) => void;
}): JSX.Element {
  const [columns, compared] = [readColumns(wanted.columns), comparedColumns(wanted)];
  const [typed, setTyped] = useState("");
  // The fields of the list may change while it is open.
  const [fields] = useState(offered);
  const listed = [...new Set([...columns, ...fields])];
  const isFull = columns.length >= COLUMNS_MAX;
  const add = (event: Event): void => {
    event.preventDefault();
    const field = typed.trim();
    if (field === "" || columns.includes(field)) return;
    onChange([...columns, field]);
    setTyped("");
  };
  return (
    <Dialog
      title="Columns"
      onClose={onClose}
      foot={
        <Button kind="primary" onClick={onClose}>
          Done
        </Button>
      }
    >
      <p class="muted">
        This browser remembers the columns of the topic, and CSV files have them.
        {compared.length > 0 && " The list also shows the fields that the search compares."}
      </p>
      {listed.length === 0 ? <p>The records in the list have no fields.</p> : null}
      <div class="choices-list mono" role="group" aria-label="Fields">
        {listed.map((field) => (
          <Check
            key={field}
            checked={columns.includes(field)}
            disabled={isFull && !columns.includes(field)}
            onInput={() => onChange(toggled(columns, field))}
          >
            {field}
          </Check>
        ))}
      </div>
      <form class="row" onSubmit={add}>
        <Input
          class="mono search"
          aria-label="Another field"
          placeholder="value.customer.city"
          value={typed}
          onInput={setTyped}
        />
        <Button type="submit" disabled={isFull || typed.trim() === ""}>
          Add
        </Button>
      </form>
      <Check checked={wanted.isRaw} onInput={(isOn) => setQuery({ raw: isOn ? 1 : "" })}>
        Show the raw value
      </Check>
    </Dialog>
  );
}

/** Browsers may refuse to store anything. The address then still has the columns. */
function writeStorage(key: string, text: string): void {
  unlessThrown(() =>
    text === "" ? localStorage.removeItem(key) : localStorage.setItem(key, text),
  );
}
