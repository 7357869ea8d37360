/** Remembers the flags with which a command has chosen its cluster, so that the commands that it suggests reach the same one. */
import { shellWord } from "../../../common/core/shell-word.ts";

const SUGGESTED =
  /\bmoldau (?=(?:topic|group|lag|record|streams|txn|cluster|node|config|acl|user|quota)\b)/g;
const NAMES_CLUSTER = / (?:-b|--profile|--command-config|--bootstrap-controller) /;

/** Stands for a command's terminal. */
type Stderr = object;
type Flags = Record<string, string | readonly string[] | undefined>;
const flagsByStderr = new WeakMap<Stderr, string>();

export function rememberCluster(stderr: Stderr, flags: Flags): void {
  const given = Object.entries(flags).flatMap(([flag, value]) =>
    [value ?? []].flat().map((one) => `${flag} ${shellWord(one)} `),
  );
  if (given.length > 0) flagsByStderr.set(stderr, given.join(""));
}

/** Adds those flags to each command of `moldau` in the text, unless its line names a cluster itself. */
export function inChosenCluster(stderr: Stderr, text: string): string {
  const flags = flagsByStderr.get(stderr);
  if (flags === undefined) return text;
  return text.replaceAll(/.+/g, (line) =>
    NAMES_CLUSTER.test(line) ? line : line.replaceAll(SUGGESTED, (start) => start + flags),
  );
}
