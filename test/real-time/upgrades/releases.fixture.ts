/** The released commits, and their installation from the Git history. */
import * as fs from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import * as fc from "fast-check";
import { root, run, runNpm, type Outcome, sourcePath } from "../../../scripts/lib.ts";
import type * as client from "../../../src/index.ts";
import type * as kafkajs from "../../../src/libraries/kafkajs/index.ts";
import type * as postgres from "../../../src/libraries/postgres/index.ts";
import type * as streams from "../../../src/libraries/streams/index.ts";
import type * as testing from "../../../src/testing/index.ts";

export interface Release {
  readonly commit: string;
  /** The features that came later. */
  readonly lacks: readonly (
    | "compaction"
    | "transactions"
    | "share groups"
    | "streams"
    | "outbox"
  )[];
}

/** Each release adds a row. */
export const RELEASES: readonly Release[] = [
  { commit: "c611673", lacks: ["compaction", "transactions", "share groups", "streams", "outbox"] },
  { commit: "7b35b513", lacks: ["streams", "outbox"] },
  { commit: "b1bedb6b", lacks: ["outbox"] },
  { commit: "24059469", lacks: ["outbox"] },
  { commit: "fdd3a4c1", lacks: ["outbox"] },
  { commit: "d3a2dba6", lacks: ["outbox"] },
  { commit: "b492e8fc", lacks: ["outbox"] },
  { commit: "200187ea", lacks: [] },
  { commit: "c2466fa54", lacks: [] },
  { commit: "415735032", lacks: [] },
];

/** The programs in the manuals of these releases must keep working. The data of all releases must open. */
export const RELEASES_WITH_PROMISED_PROGRAMS = RELEASES.slice(
  RELEASES.findIndex(({ commit }) => commit === "c2466fa54"),
);

const INSTALLED = join(root, ".cache", "releases");

/** Returns the folder with the sources, the manual and the locked dependencies of a release. */
export async function install({ commit }: Release): Promise<string> {
  const folder = join(INSTALLED, commit);
  if (fs.existsSync(folder)) return folder;
  if ((await run("git", ["cat-file", "-e", `${commit}^{commit}`])).code !== 0) {
    throw new Error(
      `the Git history of this folder lacks the released commit ${commit}. Use a full clone, or run "git fetch --unshallow" in a shallow one`,
    );
  }
  fs.mkdirSync(INSTALLED, { recursive: true });
  // Only a complete installation gets the final name, because a run can be interrupted, and test files run side by side.
  const staging = fs.mkdtempSync(`${folder}-`);
  try {
    const archive = join(staging, "release.tar");
    const paths = ["src", "docs", "README.md", "package.json", "package-lock.json"];
    check(await run("git", ["archive", "--output", archive, commit, ...paths]));
    check(await run("tar", ["-xf", archive], { cwd: staging }));
    fs.rmSync(archive);
    fs.copyFileSync(join(root, ".npmrc"), join(staging, ".npmrc"));
    check(await runNpm(process.execPath, ["ci", "--omit=dev", "--ignore-scripts"], staging));
    if (!fs.existsSync(folder)) fs.renameSync(staging, folder);
  } finally {
    fs.rmSync(staging, { recursive: true, force: true });
  }
  return folder;
}

/** The entry points of one version. They have today's types, so a test must use only what that version has. */
export interface Entries {
  readonly "index.ts": typeof client;
  readonly "kafkajs/index.ts": typeof kafkajs;
  readonly "postgres/index.ts": typeof postgres;
  readonly "streams/index.ts": typeof streams;
  readonly "testing/index.ts": typeof testing;
}

/** Imports an entry point from the folder of a release, or from the clone. */
export function load<Entry extends keyof Entries>(
  folder: string,
  entry: Entry,
): Promise<Entries[Entry]> {
  return import(pathToFileURL(sourcePath(entry, folder)).href);
}

/** The seed of the test runner, which `--seed` changes. */
export function runnerSeed(): number {
  return fc.readConfigureGlobal().seed ?? 1;
}

function check({ code, output }: Outcome): void {
  if (code !== 0) throw new Error(`a release could not be installed:\n${output}`);
}
