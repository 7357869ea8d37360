/** A test asks a program to pause at a moment of its work, by a file with the name of that moment. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export function askToPause(folder: string, moment: string): void {
  writeFileSync(join(folder, moment), "");
}

export function pauseIfAsked(folder: string, moment: string): void {
  if (!existsSync(join(folder, moment))) return;
  rmSync(join(folder, moment), { force: true });
  process.kill(process.pid, "SIGSTOP");
}
