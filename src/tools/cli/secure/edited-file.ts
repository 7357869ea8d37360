/** Changes files that the user may have edited, and keeps their other lines, line ends and permissions. They become UTF-8. */
import * as fs from "node:fs";
import {
  formatProperties,
  parseProperties,
  propertiesIn,
} from "../../../server/config/properties.ts";
import { decodeText, TextError } from "../../../common/core/text-encoding.ts";
import { readBytes } from "../files/read-file.ts";

export interface FileEdit {
  readonly path: string;
  readonly text: string;
}

/** A comment may have invalid bytes as long as the file needs no change. */
export function readEditedFile(path: string): string {
  return decodeText(readBytes(path), { name: path, fatal: false });
}

/** Saves no file if one of them would lose its invalid bytes. */
export function saveEdits(edits: readonly FileEdit[]): void {
  const invalid = edits.find(({ text }) => text.includes("\ufffd"));
  if (invalid !== undefined) throw new TextError(`${invalid.path} is not valid UTF-8`);
  for (const edit of edits) saveEdit(edit);
}

/** Replaces the file at once, because a node may be reading it. */
function saveEdit({ path, text }: FileEdit): void {
  const target = fs.realpathSync(path);
  const { mode, uid, gid } = fs.statSync(target);
  const next = `${target}.new`;
  fs.rmSync(next, { force: true });
  fs.writeFileSync(next, text, { mode });
  fs.chmodSync(next, mode);
  if (process.getuid?.() === 0) fs.chownSync(next, uid, gid);
  fs.renameSync(next, target);
}

/** Sets properties in the text of a file, or removes those whose value is `undefined`. */
export function withProperties(
  { path, text }: FileEdit,
  values: Readonly<Record<string, string | undefined>>,
): string {
  const lineEnd = /\r\n|\n|\r/.exec(text)?.[0] ?? "\n";
  const lines: string[] = text.match(/[^\r\n]*(?:\r\n|\n|\r)|[^\r\n]+/g) ?? [];
  const present = parseProperties(text, path);
  let added = "";
  for (const [name, value] of Object.entries(values)) {
    if (present.get(name) === value) continue;
    const entry =
      value === undefined ? "" : formatProperties([[name, value]]).replace("\n", lineEnd);
    if (!present.has(name)) added += entry;
    for (const found of propertiesIn(text, path)) {
      if (found.key !== name) continue;
      lines.fill("", found.startingLineNumber, found.endingLineNumber);
      lines[found.startingLineNumber - 1] = entry;
    }
  }
  const kept = lines.join("");
  return added === "" || /(?:^|[\r\n])$/.test(kept) ? kept + added : kept + lineEnd + added;
}
