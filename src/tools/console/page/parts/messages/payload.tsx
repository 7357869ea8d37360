import type { ComponentChildren, JSX } from "preact";
import { useMemo, useState } from "preact/hooks";
import * as format from "../../state/format.ts";
import type { Payload } from "../../../shared/message-api.ts";
import { binaryKeyOf } from "../../../../selection/binary-key.ts";
import { indentJson } from "../../state/json.ts";
import { tokensOf, type Token } from "../../state/schema-tokens.ts";
import { copy } from "../code/code.tsx";
import { JsonTree } from "./json-tree.tsx";
import { exactText } from "../../../shared/message-line.ts";
import { longLabel, shortLabel } from "../../../shared/schema-label.ts";
import { linkTo } from "../../state/router.ts";
import { Button } from "../common/button.tsx";

/** Bytes per row in the hex view. */
const HEX_ROW = 16;
/** Characters of a key or value in the list. */
const LINE_MAX = 400;
/** A longer string may wrap at its spaces, because it might not fit a line on a phone. */
const UNBROKEN_MAX = 38;

/** A key or a value in one line. */
export function PayloadLine({
  payload,
  isValue = false,
}: {
  payload: Payload;
  isValue?: boolean;
}): JSX.Element {
  if (payload.kind === "null") {
    return isValue ? <span class="badge warn">tombstone</span> : <span class="muted">no key</span>;
  }
  if (payload.decoded !== undefined) {
    const { text } = payload.decoded;
    return (
      <span class="message-value" title={text.slice(0, 600)}>
        <JsonLine text={text.slice(0, LINE_MAX)} />
      </span>
    );
  }
  if (payload.kind === "binary" && !isValue) return <BinaryKeyLine payload={payload} />;
  if (payload.kind === "binary") {
    return (
      <span class="message-value muted" title={payload.undecodable}>
        {format.bytes(payload.bytes)}: {hexOf(bytesOf(payload).subarray(0, 24), " ")}
      </span>
    );
  }
  const line = visible(payload.text.slice(0, LINE_MAX));
  return (
    <span class="message-value" title={payload.text.slice(0, 600)}>
      {payload.kind === "json" ? <JsonLine text={line} /> : line || "(empty)"}
    </span>
  );
}

/** A binary key in the form in which `key =` finds it. */
function BinaryKeyLine({ payload }: { payload: Payload }): JSX.Element {
  const hex = `0x${hexOf(bytesOf(payload), "")}`;
  const key = binaryKeyOf(bytesOf(payload));
  const title =
    key === undefined ? (payload.undecodable ?? hex) : `${key.text} (${hex}, read as ${key.type})`;
  return (
    <span class={`message-value${key === undefined ? " muted" : ""}`} title={title.slice(0, 600)}>
      {key === undefined ? hex.slice(0, LINE_MAX) : <span data-type={key.type}>{key.text}</span>}
    </span>
  );
}

const kindNames = { null: "", json: "JSON", text: "text", binary: "bytes" } as const;

/** The format of a key or value in a list. Among messages with a schema, one without is marked. */
export function FormatBadge({ payload }: { payload: Payload }): JSX.Element | null {
  const { kind, schema, undecodable } = payload;
  if (kind === "null") return null;
  if (schema !== undefined) {
    return (
      <span class="badge violet" title={longLabel(schema)}>
        {shortLabel(schema)}
      </span>
    );
  }
  return (
    <span class="badge warn" title={undecodable ?? `Plain ${kindNames[kind]}, without a schema id`}>
      {undecodable === undefined ? "no schema" : "not decoded"}
    </span>
  );
}

/** The format of an opened key or value, with a link to its schema. */
function Format({
  payload: { kind, schema },
  type,
}: {
  payload: Payload;
  type: string | undefined;
}): JSX.Element {
  if (schema === undefined)
    return <>{type === undefined ? kindNames[kind] : `bytes, read as ${type}`}</>;
  if (schema.subject === undefined) return <>{longLabel(schema)}</>;
  return (
    <a class="in-text" href={linkTo(["schemas", schema.subject], { version: schema.version })}>
      {longLabel(schema)}
    </a>
  );
}

type View = "tree" | "text" | "hex";

const viewNames: Readonly<Record<View, string>> = { tree: "Tree", text: "Text", hex: "Hex" };

/** A whole key or value: as a tree if it is JSON, as text, or in hex. */
export function PayloadView({ payload, label }: { payload: Payload; label: string }): JSX.Element {
  const { decoded } = payload;
  const isBinaryKey = label === "key" && payload.kind === "binary" && decoded === undefined;
  const binary = isBinaryKey ? binaryKeyOf(bytesOf(payload)) : undefined;
  // Most binary numbers begin like a schema id that the registry does not have.
  const undecodable = binary && !payload.needsRegistry ? undefined : payload.undecodable;
  const keyText = isBinaryKey && (binary?.text ?? `0x${hexOf(bytesOf(payload), "")}`);
  // With a schema, the text is the decoded form, and hex shows the bytes of the message.
  const readable: Payload =
    decoded === undefined
      ? { ...payload, ...(keyText && { kind: "text", text: keyText }) }
      : { kind: decoded.isCut ? "text" : "json", text: decoded.text, bytes: payload.bytes };
  const views: readonly View[] =
    readable.kind === "json"
      ? ["tree", "text", "hex"]
      : readable.kind === "text"
        ? ["text", "hex"]
        : ["hex"];
  const [chosen, choose] = useState<View>(views[0] ?? "hex");
  const view = views.includes(chosen) ? chosen : (views[0] ?? "hex");
  const title = `${label.slice(0, 1).toUpperCase()}${label.slice(1)}`;
  return (
    <section class="payload">
      <div class="row spread">
        <h3>
          {title}{" "}
          <span class="muted small">
            {payload.kind === "null" ? "" : format.bytes(payload.bytes)}
            {payload.truncated === true ? ", only the beginning" : ""}
            {payload.kind === "null" ? null : (
              <>
                {" "}
                · <Format payload={payload} type={binary?.type} />
              </>
            )}
          </span>
        </h3>
        {payload.kind === "null" ? null : (
          <span class="row">
            <Button
              kind="small"
              onClick={() => copy(view === "hex" ? hexOf(bytesOf(payload), "") : readable.text)}
            >
              Copy {label}
            </Button>
            <span class="joined" role="group" aria-label={`${title} as`}>
              {views.map((name) => (
                <Button
                  key={name}
                  kind="small"
                  aria-pressed={name === view}
                  onClick={() => choose(name)}
                >
                  {viewNames[name]}
                </Button>
              ))}
            </span>
          </span>
        )}
      </div>
      {undecodable === undefined ? null : (
        <p class="muted small">It cannot be decoded: {undecodable}</p>
      )}
      {payload.kind === "null" ? (
        <p class="muted">null</p>
      ) : view === "tree" ? (
        <JsonTree text={readable.text} />
      ) : (
        <pre
          class={view === "hex" ? "code hex" : "code"}
          tabIndex={0}
          aria-label={view === "hex" ? `${label} in hex` : label}
        >
          {view === "hex" ? hexDump(bytesOf(payload)) : visible(prettyOf(readable))}
        </pre>
      )}
    </section>
  );
}

/** A header's value in one line. */
export function headerText({ kind, text, bytes, truncated }: Payload): string {
  if (kind === "null") return "null";
  if (kind === "binary") {
    const shown = hexOf(bytesOf({ kind, text, bytes }), " ");
    return `${shown}${truncated === true ? " …" : ""}`;
  }
  return text === "" ? "(empty)" : text;
}

/** Marks the character that begins a terminal's colours, which is invisible itself. */
function visible(text: string): string {
  return text.replaceAll("\u001b", "␛");
}

function prettyOf({ kind, text }: Payload): string {
  return kind === "json" ? indentJson(text) : text;
}

function bytesOf(payload: Payload): Uint8Array {
  if (payload.kind !== "binary") return new TextEncoder().encode(exactText(payload));
  return Uint8Array.from(atob(payload.text), (character) => character.charCodeAt(0));
}

function hexOf(bytes: Uint8Array, between: string): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(between);
}

function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += HEX_ROW) {
    const row = bytes.subarray(at, at + HEX_ROW);
    const text = Array.from(row, (byte) =>
      byte >= 32 && byte < 127 ? String.fromCharCode(byte) : "·",
    ).join("");
    lines.push(
      `${at.toString(16).padStart(6, "0")}  ${hexOf(row, " ").padEnd(HEX_ROW * 3)} ${text}`,
    );
  }
  return lines.join("\n");
}

/** JSON or its beginning, in colours and with its original text. It wraps between its tokens. */
function JsonLine({ text }: { text: string }): JSX.Element {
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
