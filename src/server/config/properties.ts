/** Java's properties files: the format of `server.properties` and `meta.properties`. */
import { decodeText, splitLines, TextError } from "../../common/core/text-encoding.ts";

/** The text of a properties file. Java writes Latin-1, so invalid bytes are refused only in names and values. */
export function decodeProperties(bytes: Uint8Array, file: string): string {
  const text = decodeText(bytes, { name: file, fatal: false });
  for (const { line, content } of logicalLines(text)) {
    if (content.includes("\ufffd")) {
      throw new TextError(
        `line ${line} of ${file} is not valid UTF-8`,
        "Save the file as UTF-8, or write an escape such as \\u00e4 for ä.",
      );
    }
    // In files that were joined, the mark would hide the name after it.
    if (content.startsWith("\ufeff")) {
      throw new TextError(`line ${line} of ${file} begins with a byte order mark`, "Remove it.");
    }
  }
  return text;
}

/** The entries of a properties file; the last of several with the same name counts, as in Java. */
export function parseProperties(text: string): Map<string, string> {
  const entries = new Map<string, string>();
  for (const { name, value } of propertiesIn(text)) entries.set(name, value);
  return entries;
}

export interface PropertyLine {
  readonly name: string;
  readonly value: string;
  /** Number of its first line, from 1. */
  readonly line: number;
}

/** The entries in their order, with their lines for messages. */
export function* propertiesIn(text: string): Generator<PropertyLine> {
  for (const { line: number, content: line } of logicalLines(text)) {
    const end = endOfName(line);
    let value = end;
    while (value < line.length && isBlank(line[value])) value++;
    if (line[value] === "=" || line[value] === ":") {
      value++;
      while (value < line.length && isBlank(line[value])) value++;
    }
    yield {
      name: unescape(line.slice(0, end)),
      value: unescape(line.slice(value)),
      line: number,
    };
  }
}

/** Whether a value has quotes around it, which are part of the value here, unlike in a shell. */
export function isQuoted(value: string): boolean {
  return /^(["']).*\1$/s.test(value) && value.length > 1;
}

/** Formats entries for {@link parseProperties} and Java, after an optional comment. */
export function formatProperties(
  entries: Iterable<readonly [string, string]>,
  comment?: string,
): string {
  let text = comment === undefined ? "" : `${comment.replace(/^/gm, "# ")}\n`;
  for (const [name, value] of entries) text += `${escape(name, true)}=${escape(value, false)}\n`;
  return text;
}

/** Lines that are neither blank nor comments; a backslash at the end continues a line. */
function* logicalLines(text: string): Generator<{ line: number; content: string }> {
  let pending: string | undefined;
  let begin = 0;
  for (const [index, line] of splitLines(text).entries()) {
    const content = line.replace(/^[ \t\f]+/, "");
    if (pending === undefined && (content === "" || content[0] === "#" || content[0] === "!")) {
      continue;
    }
    if (pending === undefined) begin = index + 1;
    const joined: string = (pending ?? "") + content;
    if (endsWithEscape(content)) {
      pending = joined.slice(0, -1);
    } else {
      yield { line: begin, content: joined };
      pending = undefined;
    }
  }
  if (pending !== undefined && pending !== "") yield { line: begin, content: pending };
}

/** Whether a line ends with a backslash that is not itself escaped. */
function endsWithEscape(line: string): boolean {
  let backslashes = 0;
  while (line[line.length - 1 - backslashes] === "\\") backslashes++;
  return backslashes % 2 === 1;
}

function endOfName(line: string): number {
  for (let at = 0; at < line.length; at++) {
    const char = line[at];
    if (char === "\\") at++;
    else if (char === "=" || char === ":" || isBlank(char)) return at;
  }
  return line.length;
}

function isBlank(char: string | undefined): boolean {
  return char === " " || char === "\t" || char === "\f";
}

const ESCAPES: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", f: "\f" };

/** A malformed `\\u`, which Java refuses, loses its backslash like any other character. */
function unescape(text: string): string {
  if (!text.includes("\\")) return text;
  return text.replace(/\\(u[0-9a-fA-F]{4}|[^])/g, (_match, escaped: string) => {
    if (escaped.length === 5) return String.fromCharCode(Number.parseInt(escaped.slice(1), 16));
    return ESCAPES[escaped] ?? escaped;
  });
}

/** In names also the characters that end a name or begin a comment are escaped. */
function escape(text: string, isName: boolean): string {
  const escaped = text.replace(/[\\\t\n\r\f]|[^\x20-\x7e]/g, (char) => {
    for (const [letter, meant] of Object.entries(ESCAPES)) if (meant === char) return `\\${letter}`;
    if (char === "\\") return "\\\\";
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
  return isName ? escaped.replace(/[ =:#!]/g, "\\$&") : escaped.replace(/^ /, "\\ ");
}
