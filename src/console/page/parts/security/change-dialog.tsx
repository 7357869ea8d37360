import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import type { SecurityPlan } from "../../../shared/security-api.ts";
import { call } from "../../state/api.ts";
import { AsCode } from "../code/code.tsx";
import { Dialog } from "../common/dialog.tsx";
import type { Snippets } from "../code/snippets.ts";
import { showProblem, showToast } from "../common/toast.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";

/** A request, and the same as commands and as a program. */
export interface PlannedChange {
  readonly body: object;
  readonly snippets: Snippets;
}

const colors = { create: "good", change: "warn", delete: "bad", unchanged: "" } as const;

/** A form whose change is shown before it is made. Each input makes another preview necessary. */
export function ChangeDialog({
  title,
  path,
  change,
  deletion,
  children,
  onClose,
  onDone,
}: {
  title: string;
  path: string;
  change: PlannedChange;
  /** Deletes what the dialog is about. */
  deletion?: PlannedChange | undefined;
  children: ComponentChildren;
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const [planned, setPlanned] = useState<
    | { readonly of: PlannedChange; readonly plan: SecurityPlan; readonly isDeletion: boolean }
    | undefined
  >(undefined);
  const preview = async (of: PlannedChange, isDeletion = false): Promise<void> => {
    try {
      const plan = await call<SecurityPlan>("POST", path, { ...of.body, dryRun: true });
      setPlanned({ of, plan, isDeletion });
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  const apply = async ({ body }: PlannedChange): Promise<void> => {
    try {
      await call<SecurityPlan>("POST", path, { ...body, dryRun: false });
      showToast("Saved");
      onDone();
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    void preview(change);
  };
  const isSame = planned?.plan.rows.every(({ action }) => action === "unchanged") === true;
  return (
    <Dialog title={title} onClose={onClose}>
      <form class="page" onSubmit={submit} onInput={() => setPlanned(undefined)}>
        {children}
        {planned === undefined ? null : <Plan plan={planned.plan} />}
        <LossNotice losses={planned?.plan.warnings ?? []} />
        <div class="row">
          <button type="submit" class={planned === undefined ? "button primary" : "button"}>
            Preview
          </button>
          <button
            type="button"
            class={planned === undefined ? "button" : "button primary"}
            disabled={planned === undefined || isSame}
            onClick={() => planned !== undefined && void apply(planned.of)}
          >
            {planned?.isDeletion === true ? "Delete" : "Save"}
          </button>
          {deletion === undefined ? null : (
            <button
              type="button"
              class="button danger"
              onClick={() => void preview(deletion, true)}
            >
              Preview deletion
            </button>
          )}
          <AsCode of={(planned?.of ?? change).snippets} />
        </div>
      </form>
    </Dialog>
  );
}

function Plan({ plan: { rows } }: { plan: SecurityPlan }): JSX.Element {
  return (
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
  );
}
