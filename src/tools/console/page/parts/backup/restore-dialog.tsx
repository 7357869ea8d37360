import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { DeletedTopic } from "../../../../../common/protocol/topic-restore.ts";
import * as format from "../../state/format.ts";
import { linkTo } from "../../state/router.ts";
import { Code } from "../code/code.tsx";
import { withAddress } from "../code/snippets.ts";
import { Check, Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { restoreTopic, type RestoreAnswer } from "../../../../changes/declared/topics.ts";
import { useChange } from "../common/plan.tsx";

interface RestoreDialogProps {
  readonly topic: DeletedTopic;
  readonly onClose: () => void;
  readonly onStarted: () => void;
}

export function RestoreDialog({ topic, onClose, onStarted }: RestoreDialogProps): JSX.Element {
  const choose = (replace: boolean) => {
    const isCopy = topic.isNameTaken && !replace;
    return {
      name: topic.name,
      as: isCopy ? `${topic.name}-old` : topic.name,
      point: topic.point,
      groups: !isCopy,
      replace,
    };
  };
  const [request, setRequest] = useState(choose(false));
  const [started, setStarted] = useState<{ name: string; answer: RestoreAnswer }>();
  const { as: name, replace } = request;
  const plan = useChange(restoreTopic, request, "manual");
  const run = async (): Promise<void> => {
    setStarted({ name, answer: await plan.confirm() });
    onStarted();
  };
  const next = plan.answer
    ? { label: "Restore", run }
    : { label: "Show the plan", run: plan.preview };
  return (
    <FormDialog
      // A new dialog shows the result from its first line, also if the plan was scrolled.
      key={started === undefined}
      title={`Restore ${topic.name}`}
      submit={started ? undefined : next}
      code={plan.code}
      onClose={onClose}
    >
      {started === undefined ? (
        <>
          <p>
            The topic is restored with {format.plural(topic.partitions, "partition")}, as it was at{" "}
            {format.dateAndTime(topic.timeMs)}. Later records are not restored.
          </p>
          {topic.isNameTaken ? (
            <Check checked={replace} onInput={() => setRequest(choose(!replace))}>
              Replace the present {topic.name}, after saving it in a recovery point
            </Check>
          ) : null}
          <Field
            label="Name of the restored topic"
            autofocus
            required
            autocapitalize="none"
            readOnly={replace}
            value={name}
            onInput={(as) => setRequest({ ...request, as })}
          />
          <Check checked={request.groups} onInput={(groups) => setRequest({ ...request, groups })}>
            Also restore the offsets of its groups
          </Check>
          {plan.answer && <Differences plan={plan.answer} />}
        </>
      ) : (
        <Started {...started} />
      )}
    </FormDialog>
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
      <Differences plan={answer} />
      {answer.undoCommands?.map((command) => (
        <div key={command} class="page">
          <p>To bring the replaced topic back, run:</p>
          <Code text={withAddress(command)} label="undo command" />
        </div>
      ))}
      {answer.retentionCommand === undefined ? null : (
        <>
          <p>
            Its retention and compaction are off. If the plan names newer records that you need,
            keep them first. To allow the cleanup again, run:
          </p>
          <Code text={withAddress(answer.retentionCommand)} label="commands" />
        </>
      )}
    </div>
  );
}

function Differences({ plan }: { plan: RestoreAnswer }): JSX.Element {
  const messages = new Set([...plan.finalCounts, ...plan.warnings]);
  return (
    <div class="page" role="status" aria-label="Differences">
      {messages.size === 0 ? <p>The plan has no difference from the saved topic.</p> : null}
      {Array.from(messages, (message) => (
        <div key={message} class="notice warning">
          {withAddress(message)}
        </div>
      ))}
    </div>
  );
}
