/** Remembers the flags with which a command has chosen its cluster, so that the commands that it suggests reach the same one. */
import { shellWord, withClusterFlags, type ClusterFlags } from "../../../common/core/shell-word.ts";

/** Stands for a command's terminal. */
type Stderr = object;
type Flags = Record<string, string | readonly string[] | undefined>;
const flagsByStderr = new WeakMap<Stderr, ClusterFlags>();

export function rememberCluster(stderr: Stderr, flags: Flags, bootstrap: string): void {
  const given = Object.entries(flags).flatMap(([flag, value]) =>
    [value ?? []].flat().map((one) => ` ${flag} ${shellWord(one)}`),
  );
  const address = ` -b ${shellWord(bootstrap)}`;
  if (given.length > 0) flagsByStderr.set(stderr, { own: given.join(""), address });
}

export function inChosenCluster(stderr: Stderr, text: string): string {
  const flags = flagsByStderr.get(stderr);
  return flags === undefined ? text : withClusterFlags(text, flags);
}
