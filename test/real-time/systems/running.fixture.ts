import { readFileSync } from "node:fs";

/** Whether a process runs. An orphan remains a zombie if the first process of a container does not collect it. */
export function isRunning(pid: number): boolean {
  try {
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return false;
  }
}
