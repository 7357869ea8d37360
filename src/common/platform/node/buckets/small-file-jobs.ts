/** Reads and writes small files with blocking calls. Only the thread of `SmallFiles` may run this. */
import {
  closeSync,
  fdatasyncSync,
  openSync,
  readSync,
  renameSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import type { ByteRange } from "../../object-store.ts";
import { FILE_MODE } from "./folder-files.ts";
import { unlessThrown } from "../../../core/errors.ts";

export const SMALL_FILE_BYTES = 64 * 1024;

export interface SmallRead extends ByteRange {
  readonly path: string;
}

export interface SmallWrite {
  readonly path: string;
  /** The temporary name of the file. */
  readonly upload: string;
  readonly bytes: Uint8Array;
}

export type SmallFileJob =
  | { readonly reads: readonly SmallRead[] }
  | { readonly writes: readonly SmallWrite[] };

/** The bytes that were read, or none after a write. `undefined` leaves the file to the caller, which reports errors. */
export type SmallFileResult = Uint8Array | undefined;

export function runSmallFileJob(job: SmallFileJob): SmallFileResult[] {
  if ("writes" in job) return writeFiles(job.writes);
  const buffer = new Uint8Array(SMALL_FILE_BYTES + 1);
  return job.reads.map((read) => unlessThrown(() => readFile(read, buffer)));
}

function readFile({ path, position, length }: SmallRead, buffer: Uint8Array): SmallFileResult {
  const file = openSync(path, "r");
  try {
    const end = Math.min(length, buffer.length);
    let at = 0;
    for (let count = 1; count > 0 && at < end; at += count)
      count = readSync(file, buffer, at, end - at, position + at);
    return at > SMALL_FILE_BYTES ? undefined : buffer.slice(0, at);
  } finally {
    closeSync(file);
  }
}

/** Creating and renaming change the folder, which some file systems write with the next sync. So the syncs run together. */
function writeFiles(writes: readonly SmallWrite[]): SmallFileResult[] {
  const files = writes.map(({ upload }) => unlessThrown(() => openSync(upload, "wx", FILE_MODE)));
  const synced = files.map(
    (file, index) => file !== undefined && succeeds(() => fill(file, writes[index]!.bytes)),
  );
  return writes.map(({ upload, path }, index) => {
    if (synced[index] === true && succeeds(() => renameSync(upload, path))) return new Uint8Array();
    unlessThrown(() => unlinkSync(upload));
    return undefined;
  });
}

function fill(file: number, bytes: Uint8Array): void {
  try {
    writeFileSync(file, bytes);
    fdatasyncSync(file);
  } finally {
    closeSync(file);
  }
}

function succeeds(step: () => void): boolean {
  try {
    step();
    return true;
  } catch {
    return false;
  }
}
