import * as fs from "node:fs";
import { basename } from "node:path";
import { unlessThrown } from "../../../common/core/errors.ts";

/** A process that uses a port or a file. */
export interface OwnerProcess {
  readonly pid: number;
  readonly name: string;
}

const LISTENING = "0A";

/** The process that listens on a TCP port; `undefined` if it belongs to another user, or outside of Linux. */
export function ownerOfPort(port: number): OwnerProcess | undefined {
  const hex = port.toString(16).toUpperCase().padStart(4, "0");
  const inodes = new Set<string>();
  for (const table of ["/proc/net/tcp", "/proc/net/tcp6"]) {
    for (const line of readLines(table).slice(1)) {
      const [, local, , state, , , , , , inode] = line.trim().split(/\s+/);
      if (state === LISTENING && local?.endsWith(`:${hex}`) === true && inode !== undefined) {
        inodes.add(`socket:[${inode}]`);
      }
    }
  }
  return inodes.size === 0 ? undefined : ownerOf((target) => inodes.has(target));
}

/** Another process that has a file open. */
export function ownerOfFile(path: string): OwnerProcess | undefined {
  const real = unlessThrown(() => fs.realpathSync(path));
  return real === undefined ? undefined : ownerOf((target) => target === real);
}

/** The process with an open file descriptor whose link target is accepted by `isOwned`. */
function ownerOf(isOwned: (target: string) => boolean): OwnerProcess | undefined {
  for (const pid of names("/proc").filter((name) => /^\d+$/.test(name))) {
    if (Number(pid) === process.pid) continue;
    for (const fd of names(`/proc/${pid}/fd`)) {
      const target = unlessThrown(() => fs.readlinkSync(`/proc/${pid}/fd/${fd}`));
      if (target !== undefined && isOwned(target)) return { pid: Number(pid), name: nameOf(pid) };
    }
  }
  return undefined;
}

/** The program from the command line, because `comm` has the name of the main thread, which can be anything. */
function nameOf(pid: string): string {
  const program = readLines(`/proc/${pid}/cmdline`)[0]?.split("\0")[0] ?? "";
  return basename(program) || (readLines(`/proc/${pid}/comm`)[0]?.trim() ?? "");
}

/** Empty if the folder cannot be read, such as that of a process that has ended: the owner is only a hint. */
function names(path: string): string[] {
  return unlessThrown(() => fs.readdirSync(path)) ?? [];
}

function readLines(path: string): string[] {
  return unlessThrown(() => fs.readFileSync(path, "latin1").split("\n")) ?? [];
}
