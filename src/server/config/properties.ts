/** Java's properties files: the format of `server.properties` and `meta.properties`. */
import { Properties, type PropertyNode } from "properties-file/parser";
import { decodeText, TextError } from "../../common/core/text-encoding.ts";

/** The text of a properties file. Java writes Latin-1, so invalid bytes are refused only in names and values. */
export function decodeProperties(bytes: Uint8Array, file: string): string {
  const text = decodeText(bytes, { name: file, fatal: false });
  for (const { escapedKey, escapedValue, startingLineNumber: line } of propertiesIn(text, file)) {
    if (`${escapedKey}${escapedValue}`.includes("\ufffd")) {
      throw new TextError(
        `line ${line} of ${file} is not valid UTF-8`,
        "Save the file as UTF-8, or write an escape such as \\u00e4 for ä.",
      );
    }
    // In files that were joined, the mark would hide the name after it.
    if (escapedKey.startsWith("\ufeff")) {
      throw new TextError(`line ${line} of ${file} begins with a byte order mark`, "Remove it.");
    }
  }
  return text;
}

/** The entries of a properties file; the last of several with the same name counts, as in Java. */
export function parseProperties(text: string, file: string): Map<string, string> {
  return new Map(propertiesIn(text, file).map(({ key, value }) => [key, value]));
}

/** The entries in their order, with their lines. `file` is for the message of a {@link TextError}. */
export function propertiesIn(text: string, file: string): PropertyNode[] {
  try {
    return new Properties(text).getProperties();
  } catch {
    // The library's message quotes a part of the value, which may be a password.
    throw new TextError(
      `${file} has a \\u without four hexadecimal digits after it`,
      "Write each backslash twice, or use / in a path.",
    );
  }
}

/** Whether a value has quotes around it, which are part of the value here, unlike in a shell. */
export function isQuoted(value: string): boolean {
  return /^(["']).*\1$/s.test(value) && value.length > 1;
}

/** Formats entries after an optional comment. The library would also escape the colons of `PLAINTEXT://:9092`. */
export function formatProperties(
  entries: Iterable<readonly [string, string]>,
  comment?: string,
): string {
  let text = comment === undefined ? "" : `${comment.replace(/^/gm, "# ")}\n`;
  for (const [name, value] of entries) text += `${escape(name, true)}=${escape(value, false)}\n`;
  return text;
}

const ESCAPES: Readonly<Record<string, string>> = { t: "\t", n: "\n", r: "\r", f: "\f" };

/** In names also the characters that end a name or begin a comment are escaped. */
function escape(text: string, isName: boolean): string {
  const escaped = text.replace(/[\\\t\n\r\f]|[^\x20-\x7e]/g, (char) => {
    for (const [letter, meant] of Object.entries(ESCAPES)) if (meant === char) return `\\${letter}`;
    if (char === "\\") return "\\\\";
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
  return isName ? escaped.replace(/[ =:#!]/g, "\\$&") : escaped.replace(/^ /, "\\ ");
}
