/** Remembers the flags with which a command has chosen its cluster, so that the commands that it suggests reach the same one. */
import { shellWord } from "../../../common/core/shell-word.ts";
import type { Terminal } from "./terminal.ts";

const SUGGESTED =
  /\bmoldau (?=(?:topic|group|lag|record|streams|txn|cluster|node|config|acl|user|quota)\b)/g;

const flagsByTerminal = new WeakMap<Terminal, string>();

export function rememberCluster(
  terminal: Terminal,
  { profile, bootstrap }: { readonly [Flag in "profile" | "bootstrap"]?: string | undefined },
): void {
  const flag = (name: string, value?: string): string =>
    value === undefined ? "" : `${name} ${shellWord(value)} `;
  flagsByTerminal.set(terminal, flag("--profile", profile) + flag("-b", bootstrap));
}

/** Adds those flags to each command of `moldau` in the text, unless the text names a cluster itself. */
export function inChosenCluster(terminal: Terminal, text: string): string {
  if (/ (?:-b|--profile|--bootstrap-controller) /.test(text)) return text;
  return text.replaceAll(SUGGESTED, (start) => start + (flagsByTerminal.get(terminal) ?? ""));
}
