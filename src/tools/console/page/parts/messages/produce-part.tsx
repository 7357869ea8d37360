import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Content, Payload } from "../../../shared/message-api.ts";
import { exactText } from "../../../shared/message-line.ts";
import type { SchemaChoice, SchemaLabel, TopicSchema } from "../../../shared/schema-api.ts";
import { longLabel, shortLabel } from "../../../shared/schema-label.ts";
import { indentJson } from "../../state/json.ts";
import { Button } from "../common/button.tsx";

type Encoding = "schema" | "text" | "base64";

/** The key or the value in the form for producing. */
export interface Part {
  readonly text: string;
  readonly setText: (text: string) => void;
  /** `undefined` while it is unknown whether the topic has a schema, and the user has not chosen. */
  readonly encoding: Encoding | undefined;
  readonly setEncoding: (encoding: Encoding) => void;
  /** The schema that can be chosen: that of the original message, or the topic's. */
  readonly label: SchemaLabel | undefined;
  readonly isEdited: boolean;
  /** The text is that of the original message, even if it was typed again. */
  readonly isOriginal: boolean;
  /** For the request. */
  readonly content: Content;
  readonly schema: SchemaChoice | null | undefined;
}

interface PartOptions {
  /** The key or value of the message that is produced again. */
  readonly original: Payload | undefined;
  /** The newest schema of the topic; `unknown` if the registry has not told yet whether there is one. */
  readonly newest: TopicSchema | "unknown" | undefined;
  /** The text at first, without an original. */
  readonly example: string;
  /** The name of a message type of Protobuf; empty for the default. */
  readonly message?: string;
}

export function usePart({ original, newest, example, message = "" }: PartOptions): Part {
  const [typed, setText] = useState<string | undefined>(undefined);
  const [chosen, setEncoding] = useState<Encoding | undefined>(undefined);
  const own = original?.schema?.id === undefined ? undefined : original.schema;
  const label = own ?? (typeof newest === "object" ? labelOf(newest) : undefined);
  const isBytes = original?.kind === "binary" && own === undefined;
  const byTopic = label === undefined ? (newest === "unknown" ? undefined : "text") : "schema";
  const encoding = chosen ?? (isBytes ? "base64" : byTopic);
  const initial = original === undefined ? example : textOf(original, encoding);
  const text = typed ?? initial;
  const edits = { isEdited: typed !== undefined, isOriginal: text === initial };
  const shown = { text, setText, encoding, setEncoding, label, ...edits };
  if (original !== undefined && typed === undefined && own !== undefined && encoding === "schema") {
    return { ...shown, content: contentOf(original), schema: null };
  }
  if (encoding === "base64")
    return { ...shown, content: { base64: text.trim() }, schema: undefined };
  // Unless the user has chosen text, the server looks for a schema once more.
  if (encoding !== "schema" || label?.id === undefined) {
    return { ...shown, content: text, schema: chosen === "text" ? null : undefined };
  }
  const { id, messageIndexes } = label;
  const type =
    message !== "" ? { message } : messageIndexes === undefined ? {} : { messageIndexes };
  return { ...shown, content: text, schema: { id, ...type } };
}

function labelOf({ type, id, subject, version }: TopicSchema): SchemaLabel {
  return { format: type, id, subject, version };
}

function textOf(original: Payload, encoding: Encoding | undefined): string {
  const { decoded } = original;
  if (decoded === undefined || encoding === "base64") return exactText(original);
  return indentJson(decoded.text);
}

/** Exactly the bytes of a payload. */
export function contentOf(payload: Payload): Content {
  if (payload.kind === "null") return null;
  return payload.kind === "binary" ? { base64: payload.text } : exactText(payload);
}

export function EncodingChoice({ of, part }: { of: "key" | "value"; part: Part }): JSX.Element {
  const { label, encoding, setEncoding } = part;
  const choices: readonly (readonly [Encoding, string])[] = [
    ...(label === undefined ? [] : [["schema", shortLabel(label)] as const]),
    ["text", "Text"],
    ["base64", "Base64"],
  ];
  return (
    <span class="joined" role="group" aria-label={`Text or Base64, for the ${of}`}>
      {choices.map(([one, name]) => (
        <Button
          key={one}
          kind="small"
          aria-pressed={one === encoding}
          onClick={() => setEncoding(one)}
        >
          {name}
        </Button>
      ))}
    </span>
  );
}

/** Says how a key or value of a topic with a schema is written. */
export function SchemaNote({ part: { label, encoding } }: { part: Part }): JSX.Element | null {
  if (label === undefined || encoding === "base64") return null;
  return encoding === "schema" ? (
    <small class="muted">JSON, which is checked and written as {longLabel(label)}.</small>
  ) : (
    <small class="refused" role="status">
      This is written without a schema. Consumers that expect {shortLabel(label)} stop at it.
    </small>
  );
}
