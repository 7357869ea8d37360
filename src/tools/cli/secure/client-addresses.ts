/** Finds and changes the addresses of brokers in the client files of a secure folder. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseProperties } from "../../../server/config/properties.ts";
import { readEditedFile, withProperties, type FileEdit } from "./edited-file.ts";
import { formatAddresses, parseAddresses, type AddressEntry } from "./node-settings.ts";
import type { SecureFolder } from "./secure-folder.ts";

const BOOTSTRAP_SETTINGS = ["bootstrap.servers", "metadata.broker.list"];
const QUOTED_ADDRESSES = /(?<=["'`])[\w.:[\], -]+:\d+(?=["'`])/g;

export interface ClientFile extends FileEdit {
  readonly isChanged: boolean;
  /** The addresses in the file after the change. */
  readonly addresses: readonly AddressEntry[];
}

/** Passes each list of addresses in the client files through `change`. Saves nothing. */
export function editClientFiles(
  folder: SecureFolder,
  change: (addresses: readonly AddressEntry[]) => readonly AddressEntry[],
): ClientFile[] {
  const paths = readdirSync(folder.path)
    .filter((name) => /^(?!\._).+\.(properties|conf|py|mjs)$/.test(name))
    .map((name) => join(folder.path, name))
    .filter(
      (path) => path !== folder.settings && statSync(path, { throwIfNoEntry: false })?.isFile(),
    );
  return paths.sort().map((path) => {
    const lists: (readonly AddressEntry[])[] = [];
    const editList = (list: string): string => {
      const before = parseAddresses(list) ?? [];
      const after = before.length === 0 ? before : change(before);
      lists.push(after);
      return formatAddresses(after) === formatAddresses(before) ? list : formatAddresses(after);
    };
    const former = readEditedFile(path);
    const text = /\.(py|mjs)$/.test(path)
      ? former.replaceAll(QUOTED_ADDRESSES, editList)
      : editBootstrap({ path, text: former }, editList);
    return { path, text, isChanged: text !== former, addresses: lists.flat() };
  });
}

function editBootstrap(file: FileEdit, editList: (list: string) => string): string {
  const lists = [...parseProperties(file.text, file.path)].filter(([name]) =>
    BOOTSTRAP_SETTINGS.includes(name),
  );
  return withProperties(
    file,
    Object.fromEntries(lists.map(([name, list]) => [name, editList(list)])),
  );
}
