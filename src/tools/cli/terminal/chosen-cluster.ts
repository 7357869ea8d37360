/** Remembers the flags with which a command has chosen its cluster, so that the commands that it suggests reach the same one. */
import { shellWord, withClusterFlags } from "../../../common/core/shell-word.ts";

/** Stands for a command's terminal. */
type Stderr = object;
type Flags = Record<string, string | readonly string[] | undefined>;
const flagsByStderr = new WeakMap<Stderr, string>();

export function rememberCluster(stderr: Stderr, flags: Flags): void {
  const given = Object.entries(flags).flatMap(([flag, value]) =>
    [value ?? []].flat().map((one) => ` ${flag} ${shellWord(one)}`),
  );
  if (given.length > 0) flagsByStderr.set(stderr, given.join(""));
}

export function inChosenCluster(stderr: Stderr, text: string): string {
  return withClusterFlags(text, flagsByStderr.get(stderr) ?? "");
}
