import { parseProperties } from "../../../server/config/properties.ts";
import { addressText, type BrokerAddress } from "../../../common/wire/address.ts";
import { usageProblem } from "../terminal/problem.ts";
import { readEditedFile, withProperties, type FileEdit } from "./edited-file.ts";
import { SecureFolder } from "./secure-folder.ts";

export const LISTENERS = "listeners";
export const ADVERTISED = "advertised.listeners";
export const VOTERS = "controller.quorum.voters";
export const CONTROLLERS = "controller.quorum.bootstrap.servers";

export interface AddressEntry extends BrokerAddress {
  /** `NAME://` for a listener, `ID@` for a voter, and otherwise empty. */
  readonly prefix: string;
}

/** Reads a list of addresses. Returns `undefined` if an entry is anything else, such as a variable. */
export function parseAddresses(text: string): AddressEntry[] | undefined {
  const entries: AddressEntry[] = [];
  for (const entry of text.split(",").map((part) => part.trim())) {
    if (entry === "") continue;
    const match = /^([\w.-]+:\/\/|\d+@)?(?:\[([^\]]+)\]|([\w.-]*)):(\d+)$/.exec(entry);
    if (match === null) return undefined;
    const [, prefix = "", ipv6, host = "", port] = match;
    entries.push({ prefix: prefix.toUpperCase(), host: ipv6 ?? host, port: Number(port) });
  }
  return entries;
}

export function formatAddresses(entries: readonly AddressEntry[]): string {
  return entries.map((entry) => entry.prefix + addressText(entry)).join();
}

/** A `server.properties` of `moldau secure`, with changes that are not saved yet. */
export class NodeSettings implements FileEdit {
  readonly path: string;
  text: string;
  /** The settings that have changed, with `undefined` for a removed one. */
  readonly changes = new Map<string, string | undefined>();

  constructor(path: string, text: string = readEditedFile(path)) {
    this.path = path;
    this.text = text;
  }

  get(name: string): string | undefined {
    return parseProperties(this.text, this.path).get(name)?.trim();
  }

  set(name: string, value: string | undefined): void {
    if (this.get(name) === value) return;
    this.text = withProperties(this, { [name]: value });
    this.changes.set(name, value);
  }

  addresses(name: string): AddressEntry[] {
    return (
      parseAddresses(this.get(name) ?? "") ??
      this.refuse(`${name} is not a list of plain addresses`)
    );
  }

  setAddresses(name: string, entries: readonly AddressEntry[]): void {
    const text = formatAddresses(entries);
    if (text !== formatAddresses(this.addresses(name))) this.set(name, text || undefined);
  }

  mapAddresses(name: string, change: (entry: AddressEntry) => AddressEntry): void {
    this.setAddresses(name, this.addresses(name).map(change));
  }

  /** Where the node listens for clients, and the address that it gives them. */
  get clients(): { readonly bound: AddressEntry; readonly advertised: AddressEntry } {
    const listeners = this.addresses(LISTENERS);
    const bound =
      listeners.find(({ prefix }) => prefix === "CLIENTS://") ??
      listeners[0] ??
      this.refuse("listeners is missing");
    const given = this.addresses(ADVERTISED).find(({ prefix }) => prefix === bound.prefix) ?? bound;
    return { bound, advertised: { ...given, port: given.port || bound.port } };
  }

  refuse(reason: string): never {
    throw usageProblem(
      `${reason} in ${SecureFolder.shown(this.path)}`,
      "correct that setting, or change the addresses in the settings and client files by hand",
    );
  }
}
