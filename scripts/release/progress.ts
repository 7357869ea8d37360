import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";

export interface Attempt {
  readonly part: string;
  readonly isOk: boolean;
  readonly seconds: number;
  /** The code that ran, from {@link hashWorkTree}. */
  readonly tree: string;
}

/** One run of the release check, which `--continue` can take up again. */
export interface Progress {
  readonly seed: number;
  readonly parts: readonly string[];
  readonly attempts: Attempt[];
}

export function readProgress(file: string): Progress | undefined {
  return existsSync(file) ? (JSON.parse(readFileSync(file, "utf8")) as Progress) : undefined;
}

export function writeProgress(file: string, progress: Progress): void {
  writeFileSync(`${file}.new`, JSON.stringify(progress));
  renameSync(`${file}.new`, file);
}

export function remainingParts({ parts, attempts }: Progress): string[] {
  return parts.filter((name) => !attempts.some(({ part, isOk }) => part === name && isOk));
}

/** A line for the last attempt of each part, with the reasons to doubt that it holds for the code `tree`. */
export function summarize({ parts, attempts }: Progress, tree: string): string[] {
  return parts.map((name) => {
    const own = attempts.filter(({ part }) => part === name);
    const last = own.pop();
    if (last === undefined) return `not run         ${name}`;
    const hasFailed = last.isOk && own.some((earlier) => earlier.tree === last.tree);
    return [
      `${last.isOk ? "ok    " : "FAILED"} ${String(last.seconds).padStart(5)} s  ${name}`,
      ...(last.tree === tree ? [] : ["the code has changed since"]),
      ...(hasFailed ? ["it failed earlier on the same code"] : []),
    ].join("; ");
  });
}

/** Git's hash of all files of a clone that are not ignored, whether they are committed or not. */
export function hashWorkTree(cwd: string): string {
  const git = (args: string[], env = process.env): string =>
    execFileSync("git", args, { cwd, env, encoding: "utf8" }).trim();
  const index = resolve(cwd, git(["rev-parse", "--git-path", "release-check.index"]));
  const env = { ...process.env, GIT_INDEX_FILE: index };
  try {
    git(["add", "--all"], env);
    return git(["write-tree"], env);
  } finally {
    rmSync(index, { force: true });
  }
}
