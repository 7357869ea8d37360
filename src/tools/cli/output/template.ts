import { usageProblem } from "../terminal/problem.ts";
import { escapeData } from "../terminal/control-characters.ts";
import { writeUnescaped, type Terminal } from "../terminal/terminal.ts";

/** A part of a parsed template: literal bytes, or a field to fill in. */
export type TemplatePart =
  | { readonly kind: "bytes"; readonly bytes: Buffer }
  | { readonly kind: "field"; readonly name: string; readonly as: string | undefined };

const ESCAPES: Readonly<Record<string, string>> = {
  n: "\n",
  r: "\r",
  t: "\t",
  "0": "\0",
  e: "\u001b",
  "\\": "\\",
};

const TOKEN = /%(?:(%)|\{([^}]*)\}|(.))|\\(?:x([0-9a-fA-F]{2})|([^]))|([^%\\]+)|[%\\]/gsu;

/**
 * Parses a template. `%{name}` and `%{name:form}` are fields, `%k` is short for a field in `letters`, `%%` is a percent
 * sign, and `\n`, `\t`, `\r`, `\0`, `\e`, `\\` and `\xHH` are characters. A new line is added unless the template ends
 * with such a character or with `\c`.
 */
export function parseTemplate(
  template: string,
  letters: Readonly<Record<string, string>> = {},
): readonly TemplatePart[] {
  const parts: TemplatePart[] = [];
  let endsInEscape = false;
  for (const match of template.matchAll(TOKEN)) {
    const [whole, percent, braced, letter, hex, escape, plain] = match;
    const isLast = match.index + whole.length === template.length;
    endsInEscape = hex !== undefined || escape !== undefined;
    if (escape === "c" && isLast) break;
    if (braced !== undefined) parts.push(fieldOf(braced));
    else if (letter !== undefined) parts.push(fieldOf(letterOf(letter, letters)));
    else if (hex !== undefined) parts.push(bytesOf(Buffer.from(hex, "hex")));
    else if (escape !== undefined) parts.push(bytesOf(ESCAPES[escape] ?? whole));
    else parts.push(bytesOf(percent ?? plain ?? whole));
  }
  if (!endsInEscape) parts.push(bytesOf("\n"));
  return joined(parts);
}

function bytesOf(text: string | Buffer): TemplatePart {
  return { kind: "bytes", bytes: Buffer.from(text) };
}

function fieldOf(text: string): TemplatePart {
  const colon = text.indexOf(":");
  const [name, as] = colon < 0 ? [text, undefined] : [text.slice(0, colon), text.slice(colon + 1)];
  return { kind: "field", name: name.trim(), as: as?.trim() };
}

function letterOf(letter: string, letters: Readonly<Record<string, string>>): string {
  const name = Object.hasOwn(letters, letter) ? letters[letter] : undefined;
  if (name !== undefined) return name;
  const known = Object.keys(letters).map((one) => `%${one}`);
  throw usageProblem(
    `--template does not know %${letter}`,
    known.length === 0
      ? "use %{field}, or %% for a percent sign"
      : `use ${known.join(" ")}, %{field}, or %% for a percent sign`,
  );
}

/** Joins neighbouring literals. */
function joined(parts: readonly TemplatePart[]): TemplatePart[] {
  const result: TemplatePart[] = [];
  for (const part of parts) {
    const last = result.at(-1);
    if (part.kind === "bytes" && last?.kind === "bytes") {
      result[result.length - 1] = bytesOf(Buffer.concat([last.bytes, part.bytes]));
    } else {
      result.push(part);
    }
  }
  return result;
}

/** The text of a field, given by a path such as `partitions.0.leader`; `undefined` if the item has no such field. */
export function textAt(item: unknown, path: string): string | undefined {
  if (path === "") {
    return typeof item === "object" && item !== null ? JSON.stringify(item) : String(item ?? "");
  }
  if (typeof item !== "object" || item === null) return undefined;
  // Names of settings contain dots themselves, so the longest existing name is taken.
  const names = path.split(".");
  for (let length = names.length; length > 0; length--) {
    const name = names.slice(0, length).join(".");
    if (!Object.hasOwn(item, name)) continue;
    const inner = new Map<string, unknown>(Object.entries(item)).get(name);
    return textAt(inner, names.slice(length).join("."));
  }
  return undefined;
}

/** Prints one item with a parsed template. */
export function writeTemplate(
  { stdout }: Terminal,
  parts: ReturnType<typeof parseTemplate>,
  item: unknown,
): Promise<void> {
  const texts = parts.map((part) =>
    part.kind === "bytes"
      ? part.bytes
      : escapeData(stdout, Buffer.from(textAt(item, part.name) ?? "")),
  );
  return writeUnescaped(stdout, Buffer.concat(texts));
}
