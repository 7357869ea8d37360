import type { ComponentChildren, JSX } from "preact";
import { useMemo } from "preact/hooks";
import { tokensOf, type Token } from "../../state/schema-tokens.ts";

/** A longer string may wrap at its spaces, because it might not fit a line on a phone. */
const UNBROKEN_MAX = 38;

/** JSON or its beginning, in colours and with its original text. It wraps between its tokens. */
export function JsonLine({ text }: { text: string }): JSX.Element {
  // The live list renders hundreds of unchanged rows several times a second.
  return useMemo(() => <>{tokensOf(text).map(renderToken)}</>, [text]);
}

function renderToken({ kind, text }: Token): ComponentChildren {
  if (text === "," || text === ":") return <span class="separator">{text}</span>;
  if (kind === "plain") return text;
  return (
    <span class={`syntax-${kind}${text.length > UNBROKEN_MAX ? "" : " unbroken"}`}>{text}</span>
  );
}
