/** The list of the fields that commands print, which the manual promises never to rename. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { catalog, loadCommands } from "../../src/tools/cli/command-line/catalog.ts";
import { root } from "../lib.ts";
import { fieldLines, itemKindsOf } from "./command-output.ts";

/** The lines of the fields, by command. */
export type FieldList = Map<string, Set<string>>;

export const LIST_FILE = "scripts/output-fields/output-fields.txt";

const HEAD = `# The fields that commands print for programs. A test fails when one is gone, or has another type.
# "npm run docs" adds new fields.
`;

export async function currentFields(): Promise<FieldList> {
  const list: FieldList = new Map();
  for (const command of (await Promise.all(catalog.map(loadCommands))).flat()) {
    const lines = itemKindsOf(command).flatMap((fields) => fieldLines(fields));
    if (lines.length > 0) list.set(`moldau ${command.name}`, new Set(lines));
  }
  return list;
}

/** The file has a line for each command, and below it an indented line for each field. */
export function listedFields(): FieldList {
  const list: FieldList = new Map();
  let fields = new Set<string>();
  for (const line of readFileSync(join(root, LIST_FILE), "utf8").split(/\r?\n/)) {
    if (line.startsWith("  ")) fields.add(line.trim());
    else if (line !== "" && !line.startsWith("#")) list.set(line, (fields = new Set()));
  }
  return list;
}

/** Adds the new fields to the list, and removes none. */
export async function extendList(): Promise<void> {
  const list = listedFields();
  for (const [command, fields] of await currentFields())
    list.set(command, new Set([...(list.get(command) ?? []), ...fields]));
  const lines = [...list]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([command, fields]) => [command, ...[...fields].sort().map((field) => `  ${field}`)]);
  writeFileSync(join(root, LIST_FILE), `${HEAD}\n${lines.join("\n")}\n`);
}

/** The entries of `list` that `other` lacks. */
export function missingIn(other: FieldList, list: FieldList): string[] {
  return [...list].flatMap(([command, fields]) =>
    [...fields]
      .filter((field) => other.get(command)?.has(field) !== true)
      .map((field) => `${command}: ${field}`),
  );
}
