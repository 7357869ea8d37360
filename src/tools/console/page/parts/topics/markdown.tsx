import { Marked, type MarkedToken, type Token } from "marked";
import type { ComponentChildren, JSX } from "preact";
import { useMemo } from "preact/hooks";
import { unlessThrown } from "../../../../../common/core/errors.ts";

/** Without its rules for HTML, the lexer takes tags as text. */
const marked = new Marked({ tokenizer: { html: () => undefined, tag: () => undefined } });
const TAGS = {
  paragraph: "p",
  blockquote: "blockquote",
  list_item: "li",
  strong: "strong",
  em: "em",
} as const;
/** Deeper parts are shown as they were written. */
const DEPTH_MAX = 20;

/** Markdown as elements, never as HTML. Tags, tables and links other than HTTP are shown as they were written. */
export function Markdown({ text }: { text: string }): JSX.Element {
  // Thousands of nested quotes overflow the lexer's stack.
  const tokens = useMemo(() => unlessThrown(() => marked.lexer(text)), [text]);
  return <div class="markdown">{tokens === undefined ? text : elementsOf(tokens, 0)}</div>;
}

function elementsOf(tokens: readonly Token[], depth: number): ComponentChildren {
  // Only extensions add other tokens.
  return (tokens as readonly MarkedToken[]).map((token) =>
    depth > DEPTH_MAX ? token.raw : elementOf(token, depth),
  );
}

function elementOf(token: MarkedToken, depth: number): ComponentChildren {
  const inner = "tokens" in token && elementsOf(token.tokens ?? [], depth + 1);
  switch (token.type) {
    case "paragraph":
    case "blockquote":
    case "list_item":
    case "strong":
    case "em": {
      const Tag = TAGS[token.type];
      return <Tag>{inner}</Tag>;
    }
    case "heading":
      return (
        <p>
          <strong>{inner}</strong>
        </p>
      );
    case "list": {
      const items = elementsOf(token.items, depth + 1);
      return token.start === "" ? <ul>{items}</ul> : <ol start={token.start}>{items}</ol>;
    }
    case "code":
      return <pre>{token.text}</pre>;
    case "table":
      return <pre>{token.raw}</pre>;
    case "codespan":
      return <code>{token.text}</code>;
    case "link":
    case "image":
      if (!/^https?:\/\//i.test(token.href)) return token.raw;
      return (
        <a href={token.href} target="_blank" rel="noreferrer">
          {token.text === "" ? token.href : inner}
        </a>
      );
    case "text":
    case "escape":
      return inner || token.text;
    default:
      return token.raw;
  }
}
