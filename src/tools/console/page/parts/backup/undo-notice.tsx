import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Undo } from "../../../../changes/declared/declaration.ts";
import { reconnects } from "../../state/connection.ts";
import { withAddress } from "../code/snippets.ts";
import { Button } from "../common/button.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { usePlan } from "../common/plan.tsx";
import { showToast } from "../common/toast.tsx";
import { undoAdvice } from "./undo.tsx";
import type { UndoAdvice } from "../../../shared/backup-api.ts";

/** Offers to undo the user's changes: with a button, or else with the commands that restore a backup. */
export function UndoNotice(): JSX.Element | null {
  const [chosen, choose] = useState<Undo | undefined>(undefined);
  if (undoAdvice.value.length === 0) return null;
  const latest = undoAdvice.value.find(({ undo }) => undo !== undefined)?.undo;
  const commands = undoAdvice.value.flatMap(({ undoCommands = [] }) => undoCommands);
  return (
    <div class="notice undo" role="status">
      {latest && <span>You can undo a change: {latest.about}</span>}
      {commands.length > 0 && <span>To undo your changes from the backup, run:</span>}
      {commands.map((command) => (
        <code key={command}>{withAddress(command)}</code>
      ))}
      <div class="row">
        {latest && <Button onClick={() => choose(latest)}>Undo</Button>}
        <Button onClick={() => (undoAdvice.value = [])}>Dismiss</Button>
      </div>
      {chosen && <UndoDialog undo={chosen} onClose={() => choose(undefined)} />}
    </div>
  );
}

/** An undo is a change with risks of its own, such as a shorter retention. */
function UndoDialog({ undo, onClose }: { undo: Undo; onClose: () => void }): JSX.Element {
  const plan = usePlan<UndoAdvice>([undo.request]);
  const run = async (): Promise<void> => {
    const earlier = undoAdvice.peek().filter((advice) => advice.undo !== undo);
    const { undoCommands = [] } = await plan.confirm();
    onClose();
    // The button goes on to the change before, and offers no redo.
    undoAdvice.value = undoCommands.length === 0 ? earlier : [{ undoCommands }, ...earlier];
    showToast("The change is undone");
    // The page fetches its data again, as after a lost connection.
    reconnects.value++;
  };
  return (
    <FormDialog
      title="Undo the change"
      plan={plan}
      submit={{ label: "Undo", run }}
      onClose={onClose}
    >
      <p>{undo.about}</p>
    </FormDialog>
  );
}
