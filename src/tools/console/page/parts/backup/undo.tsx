import { signal } from "@preact/signals";
import type { JSX } from "preact";
import type { UndoAdvice } from "../../../shared/backup-api.ts";
import { call, problemOf } from "../../state/api.ts";
import { health } from "../../state/live.ts";
import { Button } from "../common/button.tsx";

/** The commands that undo the user's changes, newest first, until the user dismisses them. */
const undoCommands = signal<readonly string[]>([]);

/** Sends a request that destroys data. If no recovery point can be made first, the user decides. */
export async function callWithUndo<T>(
  method: "POST" | "PATCH" | "DELETE",
  path: string,
  body?: unknown,
): Promise<T> {
  const query = health.peek()?.hasBackup === true ? "?undo=required" : "";
  const answer = await call<T & UndoAdvice>(method, path + query, body).catch((thrown: unknown) => {
    const { code, message } = problemOf(thrown);
    if (code !== "BACKUP_REFUSED") throw thrown;
    if (!confirm(`${message} Continue anyway?`)) throw new Error("The change was not made.");
    return call<T & UndoAdvice>(method, `${path}?undo=optional`, body);
  });
  undoCommands.value = [...(answer.undoCommands ?? []), ...undoCommands.peek()];
  return answer;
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

export function UndoNotice(): JSX.Element | null {
  if (undoCommands.value.length === 0) return null;
  return (
    <div class="notice" role="status">
      <div>
        <p>To undo your changes, run these commands against this cluster:</p>
        {undoCommands.value.map((command) => (
          <p key={command}>
            <code>{command}</code>
          </p>
        ))}
        <Button onClick={() => (undoCommands.value = [])}>Dismiss</Button>
      </div>
    </div>
  );
}
