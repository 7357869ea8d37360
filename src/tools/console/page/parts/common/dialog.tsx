import type { ComponentChildren, JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Icon } from "./icons.tsx";
import { ProblemNotice } from "./page.tsx";
import { openDialogs, refusal, Toasts } from "./toast.tsx";
import { Button } from "./button.tsx";

interface DialogProps {
  readonly title: string;
  readonly children: ComponentChildren;
  readonly foot?: ComponentChildren;
  readonly onClose: () => void;
  readonly wide?: boolean;
  /** Closing it loses nothing: it has no typed text, no running change and no result of one. */
  readonly isViewer?: boolean;
}

/** A modal dialog. Escape and its button close it. A click beside it may be a slip, so that closes only a viewer. */
export function Dialog({
  title,
  children,
  foot,
  onClose,
  wide,
  isViewer,
}: DialogProps): JSX.Element {
  const ref = useRef<HTMLDialogElement>(null);
  const [level, setLevel] = useState(-1);
  const leave = useRef<(() => void) | undefined>(undefined);
  leave.current = onClose;
  // Open before the first frame, so that an immediate Escape already closes it.
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    setLevel(++openDialogs.value);
    forgetRefusal();
    return () => {
      openDialogs.value--;
      forgetRefusal();
      // Ignore the close event that this call causes.
      leave.current = undefined;
      dialog?.close();
    };
  }, []);
  return (
    <dialog
      ref={ref}
      class={wide ? "wide" : ""}
      aria-label={title}
      onCancel={(event) => {
        event.preventDefault();
        onClose();
      }}
      // After two Escapes without a click in between, browsers close a dialog without a cancel event.
      onClose={() => leave.current?.()}
      onInput={forgetRefusal}
      onClick={forgetRefusal}
      onMouseDown={(event) => {
        if (isViewer && event.target === ref.current) onClose();
      }}
    >
      <div class="dialog-head">
        <h2>{title}</h2>
        <Button kind="quiet icon" aria-label="Close" onClick={onClose}>
          <Icon name="close" />
        </Button>
      </div>
      <div class="dialog-body">{children}</div>
      {refusal.value === undefined || level !== openDialogs.value ? null : (
        <div class="dialog-refusal">
          <ProblemNotice problem={refusal.value} />
        </div>
      )}
      {foot === undefined ? null : <div class="dialog-foot">{foot}</div>}
      <Toasts level={level} />
    </dialog>
  );
}

function forgetRefusal(): void {
  refusal.value = undefined;
}
