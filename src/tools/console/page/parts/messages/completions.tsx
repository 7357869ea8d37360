import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Completion } from "../../state/completion.ts";

export const COMPLETIONS_ID = "completions";
const OTHERS = ["key = ", "partition = ", "js: ", "current rows", "uncommitted"];
const MARGIN_PX = 12;

/** The list below the search bar. The focus stays in the bar. */
export function Completions({
  options,
  active,
  tabbed,
  onTake,
}: {
  options: readonly Completion[];
  /** The options that Enter and Tab take, or -1. */
  active: number;
  tabbed: number;
  onTake: (option: Completion) => void;
}): JSX.Element {
  const popup = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const { parentElement, offsetWidth = 0, style } = popup.current ?? {};
    const left = parentElement?.getBoundingClientRect().left ?? 0;
    const room = document.documentElement.clientWidth - MARGIN_PX - left - offsetWidth;
    style?.setProperty("left", `${Math.min(-MARGIN_PX, room)}px`);
  });
  return (
    <div ref={popup} class="popup completions" onMouseDown={(event) => event.preventDefault()}>
      <ul id={COMPLETIONS_ID} role="listbox" aria-label="Completions">
        {options.map((option, at) => (
          <li
            key={option.text}
            id={`${COMPLETIONS_ID}-${at}`}
            role="option"
            class={at === tabbed ? "next" : ""}
            aria-selected={at === active}
            onClick={() => onTake(option)}
          >
            <span class={option.isText ? "" : "mono"}>{option.label}</span>{" "}
            <span class="muted small">{option.hint}</span>
            {at === tabbed && <kbd aria-hidden="true">Tab</kbd>}
          </li>
        ))}
      </ul>
      <div class="row muted small">
        Also
        {OTHERS.map((text) => (
          <button
            key={text}
            type="button"
            tabIndex={-1}
            onClick={() => onTake({ label: text, hint: "", text, isWhole: !text.endsWith(" ") })}
          >
            {text.trim()}
          </button>
        ))}
      </div>
    </div>
  );
}
