/** `npm test -- --watch`: runs the command again whenever a file changes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { root, sourceFolders } from "../lib.ts";

/** An editor or Git changes several files at once, and one run should see all of them. */
const SETTLE_MS = 100;
/** Hidden files, the backups of editors, and what programs install or build. */
const IGNORED = /^[.#]|~$|^(?:node_modules|dist|__pycache__)$/;

/** Runs `npm test` with these arguments, now and after each change. Only a signal ends it. */
export async function runAtEachChange(args: readonly string[]): Promise<never> {
  // Each run goes through run.mjs, which bundles the changed sources if no bundle is named.
  const isOwnBundle = process.env.MOLDAU_BIN?.startsWith(join(root, ".cache")) === true;
  const env = { ...process.env, ...(isOwnBundle ? { MOLDAU_BIN: undefined } : {}) };
  for (;;) {
    // The watchers start first, so that a change during the run leads to another run.
    const changed = nextChange();
    const command = [join(root, "scripts", "run.mjs"), "test", ...args];
    const child = spawn(process.execPath, command, { env, stdio: "inherit" });
    const stop = (): void => {
      child.kill();
      process.exit(143);
    };
    process.once("SIGTERM", stop);
    await once(child, "exit");
    process.off("SIGTERM", stop);
    console.log("\nWaiting for changes; press Ctrl-C to stop.");
    console.log(`\n${await changed} has changed.`);
    await sleep(SETTLE_MS);
  }
}

/** Resolves with the path of the next file that is written, created or removed. */
function nextChange(): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  // Each folder has its own watcher: on Linux, a recursive watcher loses a file that an editor replaces.
  const watchers = [...sourceFolders, "docs"]
    .filter((folder) => fs.existsSync(join(root, folder)))
    .flatMap(foldersAt)
    .map((folder) =>
      fs
        .watch(join(root, folder), (_event, name) => {
          if (!IGNORED.test(name ?? "")) resolve(`${folder}/${name ?? ""}`);
        })
        .on("error", () => resolve(folder)),
    );
  return promise.finally(() => watchers.forEach((watcher) => watcher.close()));
}

function foldersAt(folder: string): string[] {
  const below = fs
    .readdirSync(join(root, folder), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !IGNORED.test(entry.name));
  return [folder, ...below.flatMap(({ name }) => foldersAt(`${folder}/${name}`))];
}
