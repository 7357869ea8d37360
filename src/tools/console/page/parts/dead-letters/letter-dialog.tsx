import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { errorText } from "../../../../../libraries/client/failures/failure-text.ts";
import type { Problem } from "../../../shared/api.ts";
import type {
  CauseRow,
  LetterAction,
  LetterChoice,
  LetterCounts,
  LetterPlan,
  LetterProgress,
} from "../../../shared/dead-letter-api.ts";
import { apiPath, call, problemOf } from "../../state/api.ts";
import { INTERRUPTED } from "../../state/dead-letters.ts";
import * as format from "../../state/format.ts";
import { postForEvents } from "../../state/post-events.ts";
import { AsCode } from "../code/code.tsx";
import { letterChangeSnippets } from "../code/dead-letter-snippets.ts";
import { Dialog } from "../common/dialog.tsx";
import { Button } from "../common/button.tsx";
import { ProblemNotice } from "../common/page.tsx";
import { Meter } from "../common/progress.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";

/** Without a cause, all letters of the group are meant. */
export interface LetterChange {
  readonly action: LetterAction;
  readonly group: string;
  readonly cause?: CauseRow;
}

type Step =
  | { readonly kind: "counting" }
  | { readonly kind: "planned"; readonly plan: LetterPlan }
  | { readonly kind: "running"; readonly plan: LetterPlan; readonly progress?: LetterProgress }
  | { readonly kind: "done"; readonly counts: LetterCounts }
  /** Without a problem, the user has stopped it. */
  | { readonly kind: "unfinished"; readonly problem?: Problem };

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

/** Counts the chosen letters in a dry run, and then changes only those. */
function useLetterChange(
  { action, group }: LetterChange,
  choice: LetterChoice,
  onChanged: () => void,
) {
  const path = apiPath(["groups", group, "dead-letters", action]);
  const [step, setStep] = useState<Step>({ kind: "counting" });
  const running = useRef<AbortController | undefined>(undefined);
  /** A repetition keeps the ends of the first dry run, so that it leaves out the letters that have failed again. */
  const ends = useRef<Pick<LetterChoice, "before">>({});
  const attempt = async (work: (signal: AbortSignal) => Promise<Step>): Promise<void> => {
    const { signal } = (running.current = new AbortController());
    const unfinished = (thrown: unknown): Step =>
      signal.aborted ? { kind: "unfinished" } : { kind: "unfinished", problem: problemOf(thrown) };
    setStep(await work(signal).catch(unfinished));
  };
  const count = (): Promise<void> =>
    attempt(async (signal) => {
      setStep({ kind: "counting" });
      const body = { ...choice, ...ends.current, dryRun: true };
      const plan = await call<LetterPlan>("POST", path, body, signal);
      ends.current = { before: plan.ends, ...ends.current };
      return { kind: "planned", plan };
    });
  const run = (plan: LetterPlan): Promise<void> =>
    attempt(async (signal) => {
      setStep({ kind: "running", plan });
      let last: Step = { kind: "unfinished", problem: INTERRUPTED };
      await postForEvents(path, { ...choice, ...ends.current }, signal, (_kind, data) => {
        const progress = data as LetterProgress;
        const { done, problem } = progress;
        if (!done) setStep({ kind: "running", plan, progress });
        else last = problem ? { kind: "unfinished", problem } : { kind: "done", counts: progress };
      });
      return last;
    }).finally(onChanged);
  const stop = (): void => running.current?.abort();
  useEffect(() => {
    void count();
    return stop;
  }, []);
  return { step, count, run, stop };
}

/** Runs dead letters again or discards them. Closing the dialog stops the change. */
export function LetterDialog({
  change,
  onChanged,
  onClose,
}: {
  change: LetterChange;
  onChanged: () => void;
  onClose: () => void;
}): JSX.Element {
  const { action, group, cause } = change;
  const choice: LetterChoice = cause ? { cause: cause.id, topic: cause.topic } : { all: true };
  const { step, count, run, stop } = useLetterChange(change, choice, onChanged);
  const words = WORDS[action];
  const button = (label: string, onClick: () => unknown, kind = ""): JSX.Element => (
    <Button key={step.kind} kind={kind} onClick={onClick}>
      {label}
    </Button>
  );
  const next = (): JSX.Element => {
    if (step.kind === "running") return button("Stop", stop);
    if (step.kind === "unfinished") return button("Count the rest", count, "primary");
    if (step.kind !== "planned" || step.plan.letters === 0) return button("Done", onClose);
    const label = words.button(format.plural(step.plan.letters, "letter"));
    return button(label, () => run(step.plan), action === "rerun" ? "primary" : "danger");
  };
  return (
    <Dialog
      title={words.title}
      onClose={onClose}
      foot={
        <>
          <AsCode of={letterChangeSnippets(action, group, cause?.id)} />
          {step.kind === "counting" ? null : next()}
        </>
      }
    >
      <dl class="pairs">
        <div>
          <dt>Group</dt>
          <dd>{group}</dd>
        </div>
        <div>
          <dt>Cause</dt>
          <dd>{cause === undefined ? "all" : errorText(cause)}</dd>
        </div>
      </dl>
      <div class="page" style={{ gap: "8px" }} role="status">
        <StepText step={step} action={action} />
      </div>
      {step.kind === "planned" ? <LossNotice losses={step.plan.warnings ?? []} /> : null}
      {step.kind === "unfinished" && step.problem ? <ProblemNotice problem={step.problem} /> : null}
    </Dialog>
  );
}

function StepText({ step, action }: { step: Step; action: LetterAction }): JSX.Element {
  const words = WORDS[action];
  if (step.kind === "counting") return <p class="muted">Counting the letters …</p>;
  if (step.kind === "unfinished") {
    return (
      <p>
        <strong>{step.problem === undefined ? "Stopped." : "Not finished."}</strong> You can repeat
        this safely, because no letter is {words.done} twice.
      </p>
    );
  }
  if (step.kind === "running") {
    const { letters = 0, share = 0 } = step.progress ?? {};
    const text = `${format.count(letters)} of ${format.count(step.plan.letters)} ${words.done}`;
    return (
      <>
        <p>{text}</p>
        <Meter share={share} label={text} />
      </>
    );
  }
  const {
    letters,
    shortened,
    tooLarge,
    superseded = 0,
  } = step.kind === "done" ? step.counts : step.plan;
  return (
    <>
      <p>
        <strong>
          {format.plural(letters, "letter")} {step.kind === "done" ? words.done : words.planned}.
        </strong>{" "}
        {step.kind === "planned" && letters > 0 ? words.about : ""}
      </p>
      {step.kind === "planned" && letters > 0 ? <Messages plan={step.plan} /> : null}
      {step.kind !== "done" || shortened === 0 ? null : (
        <p>Letters that stay dead, because they lack their record: {format.count(shortened)}.</p>
      )}
      {step.kind !== "done" || superseded === 0 ? null : (
        <p>
          Letters that stay dead, because their compacted topic has a newer record of their key:{" "}
          {format.count(superseded)}.
        </p>
      )}
      {tooLarge === 0 ? null : (
        <p>
          Letters that stay dead until you raise max.message.bytes of the dead letter topic:{" "}
          {format.count(tooLarge)}.
        </p>
      )}
    </>
  );
}

/** One cause can cover errors that differ only in a number, such as a status code. */
function Messages({ plan: { messages, letters } }: { plan: LetterPlan }): JSX.Element {
  const others = messages.reduce((rest, one) => rest - one.letters, letters);
  return (
    <ul class="cause-text small" aria-label="Errors of the letters">
      {messages.map((one) => (
        <li key={one.message}>
          {format.plural(one.letters, "letter")}: {one.message}
        </li>
      ))}
      {others === 0 ? null : <li>{format.plural(others, "letter")} with other errors</li>}
    </ul>
  );
}
