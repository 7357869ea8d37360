import type { JSX } from "preact";

interface ConfirmNameProps {
  /** The kind of thing whose name has to be typed, such as `topic`. */
  readonly noun: string;
  readonly typed: string;
  readonly onInput: (typed: string) => void;
  readonly autofocus?: boolean;
}

/** The field in which the user confirms a deletion by typing a name. */
export function ConfirmName({
  noun,
  typed,
  onInput,
  autofocus = false,
}: ConfirmNameProps): JSX.Element {
  return (
    <label class="field">
      <span>{`Type the name of the ${noun} to confirm`}</span>
      <input
        class="input"
        autofocus={autofocus}
        autocapitalize="none"
        autocomplete="off"
        value={typed}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  );
}
