import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { DeletedTopic } from "../../../../protocol/topic-restore.ts";
import type { RestoreAnswer, RestoreRequest } from "../../../shared/backup-api.ts";
import { apiPath, call } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { linkTo } from "../../state/router.ts";
import { Code } from "../code/code.tsx";
import { addressFlag } from "../code/snippets.ts";
import { Dialog } from "../common/dialog.tsx";
import { showProblem } from "../common/toast.tsx";

interface RestoreDialogProps {
  readonly topic: DeletedTopic;
  readonly onClose: () => void;
  readonly onStarted: () => void;
}

export function RestoreDialog({ topic, onClose, onStarted }: RestoreDialogProps): JSX.Element {
  const [name, setName] = useState(topic.isNameTaken ? `${topic.name}-old` : topic.name);
  const [groups, setGroups] = useState(false);
  const [isSending, setSending] = useState(false);
  const [started, setStarted] = useState<RestoreAnswer | undefined>(undefined);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    setSending(true);
    const request: RestoreRequest = { as: name, point: topic.point, groups };
    await call<RestoreAnswer>("POST", apiPath(["topics", topic.name, "restore"]), request)
      .then(setStarted)
      .then(onStarted, showProblem);
    setSending(false);
  };
  return (
    <Dialog title={`Restore ${topic.name}`} onClose={onClose}>
      {started === undefined ? (
        <form class="page" onSubmit={(event) => void submit(event)}>
          <p>
            The topic is restored with {format.plural(topic.partitions, "partition")}, as it was at{" "}
            {format.dateAndTime(topic.timeMs)}. Later records are not restored.
          </p>
          <label class="field">
            <span>Name of the restored topic</span>
            <input
              class="input"
              autofocus
              required
              autocapitalize="none"
              readOnly={isSending}
              value={name}
              onInput={(event) => setName(event.currentTarget.value)}
            />
          </label>
          <label class="check">
            <input type="checkbox" checked={groups} onChange={() => setGroups(!groups)} />
            Also restore the offsets of its groups
          </label>
          <div class="row">
            <button type="submit" class="button primary" disabled={isSending}>
              Restore
            </button>
          </div>
        </form>
      ) : (
        <Started name={name} answer={started} />
      )}
    </Dialog>
  );
}

function Started({ name, answer }: { name: string; answer: RestoreAnswer }): JSX.Element {
  return (
    <div class="page" role="status">
      <p>
        The brokers are restoring {format.bytes(answer.sizeBytes)} into{" "}
        <a href={linkTo(["topics", name])}>{name}</a>. Clients can use the topic when all its
        records are back.
      </p>
      {answer.warnings.map((warning) => (
        <div key={warning} class="notice warning">
          {warning}
        </div>
      ))}
      {answer.retentionCommand === undefined ? null : (
        <>
          <p>Its retention is off. To let its old records expire as before, run:</p>
          <Code text={`${answer.retentionCommand}${addressFlag()}`} label="commands" />
        </>
      )}
    </div>
  );
}
