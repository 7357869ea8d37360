import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { errorText } from "../../../../../libraries/client/failures/failure-text.ts";
import {
  letterChanges,
  type LetterCounts,
  type LetterPlan,
} from "../../../../changes/declared/dead-letters.ts";
import type { CauseRow, LetterAction, LetterProgress } from "../../../shared/dead-letter-api.ts";
import * as format from "../../state/format.ts";
import { Button } from "../common/button.tsx";
import { Field } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { UnfinishedNotice, useLongChange } from "../common/long-change.tsx";
import { useChange } from "../common/plan.tsx";
import { Meter } from "../common/progress.tsx";
import { Pair } from "../common/page.tsx";

/** Without a cause or a record, all letters of the group are meant. */
export interface LetterChange {
  readonly action: LetterAction;
  readonly group: string;
  readonly topic?: string;
  readonly cause?: CauseRow;
  /** As `orders-0@17`. */
  readonly record?: string;
}

const WORDS = {
  rerun: {
    title: "Run dead letters again",
    planned: "will run again",
    done: "queued",
    button: (letters: string) => `Run ${letters} again`,
    about:
      "No other group gets them. They may run after newer records of their keys, and a letter that fails again returns to the list.",
  },
  discard: {
    title: "Discard dead letters",
    planned: "will be discarded",
    done: "discarded",
    button: (letters: string) => `Discard ${letters}`,
    about: "They leave the list for good.",
  },
} as const;

export function ActionButtons({
  scope = "",
  onChoose,
}: {
  scope?: string;
  onChoose: (action: LetterAction) => void;
}): JSX.Element {
  return (
    <>
      <Button data-changes onClick={() => onChoose("rerun")}>
        Run{scope} again
      </Button>
      <Button data-changes kind="danger" onClick={() => onChoose("discard")}>
        Discard{scope}
      </Button>
    </>
  );
}

/** Counts the chosen letters, and then runs only those again or discards them. Closing the dialog stops the change. */
export function LetterDialog({
  change,
  onChanged,
  onClose,
}: {
  change: LetterChange;
  onChanged?: () => void;
  onClose: () => void;
}): JSX.Element {
  const { action, group, cause, topic = cause?.topic } = change;
  const words = WORDS[action];
  const [typed, setRecord] = useState(change.record ?? "");
  /** The rest keeps the ends of the first plan, so that it leaves out the letters that have failed again. */
  const [before, setBefore] = useState<LetterPlan["ends"]>();
  const [result, setResult] = useState<LetterCounts>();
  const record = typed.trim();
  const choice = record ? { record } : cause ? { cause: cause.id } : { all: true };
  const plan = useChange(letterChanges[action], { name: group, ...choice, topic, before });
  const doneText = ({ letters }: LetterCounts): string =>
    `${format.plural(letters, "letter")} ${words.done}.`;
  const { progress, unfinished, asking, run } = useLongChange<LetterProgress>((last) => {
    const { isStopped, problem } = last;
    const error = problem && [problem.message, problem.remedy ?? []].flat().join(". ");
    return isStopped || problem ? { done: doneText(last), error } : undefined;
  }, plan.preview);
  const confirm = async (signal: AbortSignal): Promise<void> => {
    const last = await run(() => plan, signal).finally(onChanged);
    if (last && !last.isStopped && !last.problem) setResult(last);
    else setBefore(before ?? plan.answer?.ends);
  };
  const count = plan.answer?.letters ?? 0;
  const submit = {
    label: asking ?? words.button(plan.answer ? format.plural(count, "letter") : "letters"),
    run: confirm,
    disabled: count === 0 && asking === undefined,
    ...(action === "discard" && { kind: "danger" as const }),
  };
  const progressText = `${format.count(progress?.letters ?? 0)} of ${format.count(count)} ${words.done}`;
  return (
    <FormDialog
      title={words.title}
      submit={result ? undefined : submit}
      {...(!result && { plan })}
      canStop
      buttons={result && <Button onClick={onClose}>Done</Button>}
      code={plan.code}
      onClose={onClose}
    >
      <dl class="pairs">
        <Pair name="Group">{group}</Pair>
        <Pair name={record ? "Record" : "Cause"}>
          {record || (cause === undefined ? "all" : errorText(cause))}
        </Pair>
      </dl>
      {!result && change.record === undefined && (
        <Field
          label="Only the letter of this record (optional)"
          class="mono"
          placeholder="topic-partition@offset"
          value={typed}
          onInput={setRecord}
        />
      )}
      <UnfinishedNotice of={unfinished} />
      <div class="page" style={{ gap: "8px" }} role="status">
        {result ? (
          <>
            <strong>{doneText(result)}</strong>
            <StillDead {...result} />
          </>
        ) : progress ? (
          <>
            <p>{progressText}</p>
            <Meter share={progress.share} label={progressText} />
          </>
        ) : (
          plan.answer && <Planned plan={plan.answer} action={action} />
        )}
      </div>
    </FormDialog>
  );
}

function StillDead({ shortened, superseded = 0, tooLarge }: LetterCounts): JSX.Element {
  const reasons = [
    [shortened, ", because they lack their record"],
    [superseded, ", because their compacted topic has a newer record of their key"],
    [tooLarge, " until you raise max.message.bytes of the dead letter topic"],
  ] as const;
  const lines = reasons.flatMap(([count, reason]) =>
    count === 0 ? (
      []
    ) : (
      <p key={reason}>
        Letters that stay dead{reason}: {format.count(count)}.
      </p>
    ),
  );
  return <>{lines}</>;
}

/** One cause can cover errors that differ only in a number, so the messages are listed. */
function Planned({ plan, action }: { plan: LetterPlan; action: LetterAction }): JSX.Element {
  const { messages, letters } = plan;
  const others = messages.reduce((rest, one) => rest - one.letters, letters);
  return (
    <>
      <p>
        <strong>
          {format.plural(letters, "letter")} {WORDS[action].planned}.
        </strong>{" "}
        {letters > 0 && WORDS[action].about}
      </p>
      {letters > 0 && (
        <ul class="cause-text small" aria-label="Errors of the letters">
          {messages.map((one) => (
            <li key={one.message}>
              {format.plural(one.letters, "letter")}: {one.message}
            </li>
          ))}
          {others === 0 ? null : <li>{format.plural(others, "letter")} with other errors</li>}
        </ul>
      )}
    </>
  );
}
