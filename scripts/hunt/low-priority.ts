import { existsSync, writeFileSync } from "node:fs";
import { constants, setPriority } from "node:os";

/**
 * Lets a process and its later children use only the CPU time that others leave. The process must lead a session of
 * its own: many Linux systems share the CPU among sessions first, and each session has a priority too.
 */
export function lowerPriority(pid: number): void {
  const lowest = constants.priority.PRIORITY_LOW;
  setPriority(pid, lowest);
  const session = `/proc/${pid}/autogroup`;
  if (existsSync(session)) writeFileSync(session, `${lowest}`);
}
