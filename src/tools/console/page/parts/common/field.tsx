import { h, type ComponentChildren, type JSX, type LooseInputHTMLAttributes } from "preact";
import { useId, useState } from "preact/hooks";
import { zone } from "../../state/format.ts";

export type Option = string | readonly [value: string, text: string];

type Attributes = Omit<LooseInputHTMLAttributes, "class" | "value" | "onInput" | "type">;

interface InputProps<Value extends string> extends Attributes {
  readonly type?: string;
  readonly list?: string | undefined;
  readonly class?: string;
  readonly value: Value | number;
  readonly onInput: (value: NoInfer<Value>) => void;
  /** Makes it a `select`. */
  readonly options?: readonly Option[] | undefined;
  /** Makes it a `textarea`. */
  readonly rows?: number;
}

/** A control without a visible label, for toolbars and tables. Give it an `aria-label`. */
export function Input<Value extends string = string>(props: InputProps<Value>): JSX.Element {
  const { options, onInput, ...attributes } = props;
  const tag: string = options ? "select" : props.rows === undefined ? "input" : "textarea";
  const [shown, setTyped] = useTypedText(props.value);
  const own = {
    class: `input ${props.class ?? ""}`,
    value: shown,
    onInput({ currentTarget: { value } }: { currentTarget: { value: Value } }): void {
      if (options === undefined) setTyped(value);
      onInput(value);
    },
    onFocusOut: () => setTyped(undefined),
  };
  const control = h<object>(tag, { ...attributes, ...own } as object, options?.map(renderOption));
  if (props.type !== "datetime-local") return control;
  return (
    <span class="with-zone">
      {control} <span class="muted small">{zone(Date.parse(String(shown)) || Date.now())}</span>
    </span>
  );
}

/**
 * The owner of a field may store a parsed value, such as 0 for "-", or a name without its last space. That must not replace
 * the text under the cursor. So the text stays until the focus leaves, or the value changes for another reason.
 */
function useTypedText(value: string | number): [string | number, (text?: string) => void] {
  const [typed, setTyped] = useState<{ readonly text: string; parsed?: string }>();
  if (typed !== undefined) typed.parsed ??= String(value);
  const isCurrent = typed?.parsed === String(value);
  if (typed !== undefined && !isCurrent) setTyped(undefined);
  return [
    isCurrent ? typed.text : value,
    (text) => setTyped(text === undefined ? undefined : { text }),
  ];
}

function renderOption(option: Option): JSX.Element {
  const [value, text] = typeof option === "string" ? [option, option] : option;
  return (
    <option key={`${value} ${text}`} value={value}>
      {text}
    </option>
  );
}

interface FieldProps<Value extends string> extends InputProps<Value> {
  readonly label: string;
  /** Other controls in the line of the label. */
  readonly tools?: ComponentChildren;
}

/** A control with its label. The children are hints and errors, which describe the control for screen readers. */
export function Field<Value extends string = string>(props: FieldProps<Value>): JSX.Element {
  const { label, tools, children, ...input } = props;
  const id = useId();
  return (
    <div class="field">
      <div class="row spread">
        <label for={id}>{label}</label>
        {tools}
      </div>
      <Input<Value> id={id} aria-describedby={`${id}-hints`} {...input} />
      <div id={`${id}-hints`} class="hints">
        {children}
      </div>
    </div>
  );
}

export function Search({ label, ...input }: FieldProps<string>): JSX.Element {
  return <Input type="search" class="search" placeholder={label} aria-label={label} {...input} />;
}

interface CheckProps {
  readonly checked: boolean;
  readonly onInput: (checked: boolean) => void;
  readonly disabled?: boolean;
  readonly children: ComponentChildren;
}

export function Check({ children, onInput, ...state }: CheckProps): JSX.Element {
  return (
    <label class="check">
      <input type="checkbox" {...state} onInput={(event) => onInput(event.currentTarget.checked)} />
      {children}
    </label>
  );
}

/** Removes the item if the list has it, and otherwise appends it. */
export function toggled<T>(list: readonly T[], item: T): readonly T[] {
  return list.includes(item) ? list.filter((other) => other !== item) : [...list, item];
}
