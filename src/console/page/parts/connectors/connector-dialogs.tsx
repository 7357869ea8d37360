import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { apiPath, call } from "../../state/api.ts";
import { go } from "../../state/router.ts";
import { ConfirmName } from "../common/confirm-name.tsx";
import { Dialog } from "../common/dialog.tsx";
import { showProblem, showToast } from "../common/toast.tsx";

/** Deletes a connector, after a confirmation. */
export function DeleteConnectorDialog({
  name,
  onClose,
}: {
  name: string;
  onClose: () => void;
}): JSX.Element {
  const [typed, setTyped] = useState("");
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    try {
      await call("DELETE", apiPath(["connectors", name]));
      showToast(`Connector ${name} deleted`);
      go("#/connectors");
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  return (
    <Dialog title="Delete the connector" onClose={onClose}>
      <form class="page" onSubmit={(event) => void submit(event)}>
        <p>
          This stops <strong>{name}</strong> and deletes its configuration. Its topics stay.
        </p>
        <ConfirmName noun="connector" typed={typed} onInput={setTyped} autofocus />
        <div class="row">
          <button type="submit" class="button danger" disabled={typed !== name}>
            Delete
          </button>
        </div>
      </form>
    </Dialog>
  );
}
