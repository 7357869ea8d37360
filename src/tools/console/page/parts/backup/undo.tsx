import { signal } from "@preact/signals";
import type { JSX } from "preact";
import type { UndoAdvice } from "../../../shared/backup-api.ts";
import { call, problemOf } from "../../state/api.ts";
import { health } from "../../state/live.ts";
import type { ChangeRequest } from "../../../../changes/declared/declaration.ts";
import { BadRequest } from "../../../../changes/input/checks.ts";

/** How to undo the user's changes, newest first, until the user dismisses them. */
export const undoAdvice = signal<readonly UndoAdvice[]>([]);

/** Sends a change, and remembers its undo. If no recovery point can be made first, the user decides. */
export async function callWithUndo<T>(
  method: ChangeRequest["method"],
  path: string,
  body?: unknown,
): Promise<T> {
  const send = (mode: string): Promise<T & UndoAdvice> =>
    call(method, mode === "" ? path : `${path}${path.includes("?") ? "&" : "?"}undo=${mode}`, body);
  const sending = send(health.peek()?.hasBackup === true ? "required" : "").catch(
    (thrown: unknown) => {
      const { code, message } = problemOf(thrown);
      if (code !== "BACKUP_REFUSED") throw thrown;
      if (confirm(`${message} Continue anyway?`)) return send("optional");
      throw new BadRequest("The change was not made.", undefined, code);
    },
  );
  // A change that fails midway has an undo too.
  const advice: UndoAdvice = await sending.catch(problemOf);
  if (advice.undo !== undefined || advice.undoCommands?.length)
    undoAdvice.value = [advice, ...undoAdvice.peek()];
  return sending;
}

/** Says in a dialog whether its change can be undone. */
export function UndoOutlook(): JSX.Element {
  return (
    <p class="muted">
      {health.value?.hasBackup === true
        ? "A recovery point is made first, so that you can undo this."
        : "The console sees no backup of this cluster, so do not expect to undo this."}
    </p>
  );
}
