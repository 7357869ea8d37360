import type { ComponentChildren, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { problemOf } from "../../state/api.ts";
import { AsCode } from "../code/code.tsx";
import type { ShownCode } from "../code/snippets.ts";
import { Button } from "./button.tsx";
import { Dialog } from "./dialog.tsx";
import { Field } from "./field.tsx";
import { PlanNotice, type ServerPlan } from "./plan.tsx";
import { showProblem } from "./toast.tsx";

interface Action {
  readonly label: string;
  /** The dialog shows the error if this rejects. The signal aborts when the user stops the action or closes the dialog. */
  readonly run: (signal: AbortSignal) => Promise<void>;
  readonly disabled?: boolean;
  readonly kind?: "danger";
}

interface FormDialogProps {
  readonly title: string;
  readonly wide?: boolean;
  /** The action of the first button and of Enter. It is undefined once the dialog shows a result. */
  readonly submit: Action | undefined;
  /** The second step, if `submit` only shows a preview. */
  readonly apply?: Action;
  /** The form cannot be submitted before it shows this plan. */
  readonly plan?: ServerPlan;
  /** The form cannot be submitted before the user has typed this name, or this number of things. */
  readonly confirm?: { readonly noun: string; readonly name: string | number } | undefined;
  readonly canStop?: boolean;
  readonly buttons?: ComponentChildren;
  readonly code?: ShownCode | undefined;
  readonly children: ComponentChildren;
  readonly onInput?: () => void;
  readonly onClose: () => void;
}

/** A dialog with fields and a row of buttons. It runs one action at a time. */
export function FormDialog(props: FormDialogProps): JSX.Element {
  const { title, wide = false, submit, apply, plan, confirm, code } = props;
  const [typed, setTyped] = useState("");
  const { isBusy, start, stop } = useAction(() => setTyped(""));
  const isBlocked =
    plan?.isLoading === true || (confirm && typed.trim() !== String(confirm.name).trim());
  const next = apply === undefined || apply.disabled === true ? submit : apply;
  const buttonProps = (action: Action) => ({
    kind: action.kind ?? (action === next ? "primary" : ""),
    disabled: isBlocked || action.disabled,
    // Unlike `disabled`, this leaves the focus on the button.
    "aria-disabled": isBusy,
    children: action.label,
  });
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    if (submit !== undefined) void start(submit);
  };
  return (
    <Dialog title={title} onClose={props.onClose} wide={wide}>
      <form class="page" onSubmit={onSubmit} onInput={props.onInput}>
        {props.children}
        {plan && <PlanNotice plan={plan} />}
        {confirm && (
          <Field
            {...(typeof confirm.name === "number"
              ? {
                  label: `Type the number of ${confirm.noun}s to confirm: ${confirm.name}`,
                  inputMode: "numeric",
                }
              : { label: `Type the name of the ${confirm.noun} to confirm` })}
            autofocus
            autocapitalize="none"
            autocomplete="off"
            value={typed}
            onInput={setTyped}
          />
        )}
        <div class="row">
          {submit && <Button type="submit" {...buttonProps(submit)} />}
          {apply && <Button onClick={() => start(apply)} {...buttonProps(apply)} />}
          {isBusy && props.canStop === true ? <Button onClick={stop}>Stop</Button> : props.buttons}
          {submit && code && <AsCode of={code} />}
        </div>
      </form>
    </Dialog>
  );
}

function useAction(onOutdated: () => void) {
  const [isBusy, setBusy] = useState(false);
  const running = useRef<AbortController | undefined>(undefined);
  const start = async ({ run }: Action): Promise<void> => {
    if (running.current !== undefined) return;
    running.current = new AbortController();
    setBusy(true);
    await run(running.current.signal).catch((thrown: unknown) => {
      if (problemOf(thrown).code === "PLAN_OUTDATED") onOutdated();
      showProblem(thrown);
    });
    running.current = undefined;
    setBusy(false);
  };
  const stop = (): void => running.current?.abort();
  useEffect(() => stop, []);
  return { isBusy, start, stop };
}
