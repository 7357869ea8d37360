import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import type { Declaration, Fields, Typed } from "../../../../changes/declared/declaration.ts";
import type { SecurityPlan } from "../../../../changes/declared/security.ts";
import { Button } from "../common/button.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { useChange } from "../common/plan.tsx";
import { showToast } from "../common/toast.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";

/** The dialog that changes an item of a list, or without an item creates one. */
export interface ItemDialogProps<T> {
  readonly item: T | undefined;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

interface ChangeDialogProps<F extends Fields> extends Omit<ItemDialogProps<never>, "item"> {
  readonly title: string;
  readonly declared: Declaration<F, SecurityPlan>;
  readonly input: Typed<F>;
  /** The input that deletes the item. */
  readonly deletion: Typed<F> | undefined;
  readonly children: ComponentChildren;
}

const colors = { create: "good", change: "warn", delete: "bad", unchanged: "" } as const;

/** A form whose change is shown before it is made. Each input makes another preview necessary. */
export function ChangeDialog<F extends Fields>(props: ChangeDialogProps<F>): JSX.Element {
  const { declared, input, deletion } = props;
  const [isDeletion, setDeletion] = useState(false);
  const saving = useChange(declared, input, "manual");
  const deleting = useChange(declared, deletion ?? input, "manual");
  const change = isDeletion ? deleting : saving;
  const preview = (deletes: boolean): Promise<void> => {
    setDeletion(deletes);
    return (deletes ? deleting : saving).preview();
  };
  const run = async (): Promise<void> => {
    await change.confirm();
    showToast("Saved");
    props.onClose();
    props.onDone();
  };
  const rows = change.answer?.rows;
  const isUseful = rows?.some(({ action }) => action !== "unchanged") === true;
  return (
    <FormDialog
      title={props.title}
      submit={{ label: "Preview", run: () => preview(false) }}
      apply={{ label: isDeletion ? "Delete" : "Save", run, disabled: !isUseful }}
      buttons={
        deletion && (
          <Button kind="danger" onClick={() => preview(true)}>
            Preview deletion
          </Button>
        )
      }
      code={change.code}
      onInput={() => setDeletion(false)}
      onClose={props.onClose}
    >
      {props.children}
      {rows && (
        <section class="notice" role="status" aria-label="Preview">
          {rows.length === 0 ? <p>Nothing changes.</p> : null}
          <ul class="events">
            {rows.map(({ action, text }) => (
              <li key={text}>
                <span class={`badge ${colors[action]}`}>{action}</span>
                <span style={{ overflowWrap: "anywhere", minWidth: 0 }}>{text}</span>
              </li>
            ))}
          </ul>
        </section>
      )}
      <LossNotice losses={change.warnings} />
    </FormDialog>
  );
}
