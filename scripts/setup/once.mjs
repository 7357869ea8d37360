// Lets one of several processes do work that all of them need. Plain JavaScript for any Node from 18 on.
import { mkdirSync, rmSync, statSync, utimesSync } from "node:fs";
import { dirname } from "node:path";

/** A lock that was not touched for this long belongs to a process that died. */
const LOCK_STALE_MS = 30_000;
const LOCK_TOUCH_MS = 5_000;
const LOCK_WAIT_MAX_MS = 15 * 60_000;

/** The lock is a folder, because creating one is atomic on every system. */
async function takeLock(lockDir) {
  mkdirSync(dirname(lockDir), { recursive: true });
  const until = Date.now() + LOCK_WAIT_MAX_MS;
  for (let said = false; ;) {
    try {
      mkdirSync(lockDir);
      return;
    } catch (error) {
      if (error.code !== "EEXIST") throw error;
    }
    const age = Date.now() - (statSync(lockDir, { throwIfNoEntry: false })?.mtimeMs ?? Date.now());
    if (age > LOCK_STALE_MS) {
      rmSync(lockDir, { recursive: true, force: true });
      continue;
    }
    if (Date.now() > until)
      throw new Error(`another set-up holds ${lockDir}; remove it if none is running.`);
    if (!said) console.error("moldau: waiting for another set-up of this folder");
    said = true;
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}

/** Runs `work` unless `isDone`, in one process at a time for each `lockDir`. */
export async function once(lockDir, isDone, work) {
  if (isDone()) return;
  await takeLock(lockDir);
  const touch = setInterval(() => {
    const now = new Date();
    utimesSync(lockDir, now, now);
  }, LOCK_TOUCH_MS);
  const release = () => rmSync(lockDir, { recursive: true, force: true });
  // `work` may exit at once, and the next command should not have to wait until the lock is stale.
  process.once("exit", release);
  try {
    if (!isDone()) await work();
  } finally {
    clearInterval(touch);
    process.off("exit", release);
    release();
  }
}
