// `npm start` runs the command line as a bundle, which loads three times as fast as its sources. When a source has
// changed, make-cached-bundle.ts makes a new one.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { once } from "./once.mjs";
import { root, setUpLock } from "./set-up.mjs";

const cache = join(root, ".cache");
/** This file names the folder of the newest bundle, and its sources with size and time of change. */
const stamp = join(cache, "bundle.json");
const page = join(root, "dist", "console-page", "index.html");
const FOLDER = /^bundle-\d+$/;
const RUNNING = /^running-(\d+)$/;

/** The program of the newest bundle; `undefined` when there is none or a source has changed. */
export function cachedBundle() {
  if (!existsSync(stamp) || !existsSync(page)) return undefined;
  const { folder, sources } = JSON.parse(readFileSync(stamp, "utf8"));
  for (const [path, size, changedMs] of sources) {
    const status = statSync(join(root, path), { throwIfNoEntry: false });
    if (status?.size !== size || status.mtimeMs !== changedMs) return undefined;
  }
  const program = join(cache, folder, "bin.js");
  return existsSync(program) ? program : undefined;
}

/** Bundles the sources; `undefined` if that fails: then the sources themselves run. */
export async function makeCachedBundle(node) {
  const make = () => {
    const folder = `bundle-${Date.now()}`;
    const maker = join(root, "scripts", "setup", "make-cached-bundle.ts");
    spawnSync(node, [maker, join(cache, folder), stamp], { stdio: ["ignore", 2, 2] });
    removeUnused(folder);
  };
  try {
    await once(setUpLock, () => cachedBundle() !== undefined, make);
  } catch (error) {
    console.error(`moldau: starting from the sources, which takes longer: ${error.message}`);
  }
  return cachedBundle();
}

/** Keeps a bundle until this process ends, because it loads parts of the bundle later. */
export function keepWhileRunning(program) {
  try {
    writeFileSync(join(dirname(program), `running-${process.pid}`), "");
  } catch {
    // This process may not write to the clone. Then the next build removes the bundle.
  }
}

function removeUnused(current) {
  for (const folder of readdirSync(cache)) {
    if (!FOLDER.test(folder) || folder === current) continue;
    const users = readdirSync(join(cache, folder)).flatMap((name) => RUNNING.exec(name)?.[1] ?? []);
    if (users.some((pid) => isAlive(Number(pid)))) continue;
    rmSync(join(cache, folder), { recursive: true, force: true });
  }
}

function isAlive(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return error.code === "EPERM";
  }
}
