import { messageOf, unlessThrown } from "../../../common/core/errors.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { parentOf, type Disk } from "../../../common/platform/disk.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import type { AuditEntry } from "../shared/audit-api.ts";

/** Above this size the log begins again, and the old one is kept beside it. */
const FILE_BYTES_MAX = 5 * 1024 * 1024;
const READ_BYTES = 64 * 1024;
/** Consoles of other processes hold the lock for less than a millisecond. */
const LOCK_TRIES_MAX = 200;
const LOCK_RETRY_MS = 5;
const NEWLINE = 10;
const BREAK = Buffer.from([NEWLINE]);

export interface AuditLogOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly path: string;
  readonly bytesMax?: number;
}

/** The audit log, and the user whose changes are recorded. */
export interface Audit {
  readonly log: AuditLog;
  /** `undefined` without logins. */
  readonly user?: string | undefined;
  /** The name of the cluster in a console for several ones. */
  readonly profile?: string | undefined;
  /** Whether this user may read it. */
  readonly mayRead: boolean;
}

/** Who changed what with the console: a file with a JSON object per line. Several processes may write to it. */
export class AuditLog {
  readonly path: string;
  readonly #options: AuditLogOptions;
  #problem: string | undefined;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.path = options.path;
  }

  /** Why the last entry was not written. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Writes an entry. A change is not undone if that fails; {@link problem} has the reason then. */
  async append(entry: AuditEntry): Promise<void> {
    const { disk, clock } = this.#options;
    try {
      disk.makeDirectory(parentOf(this.path));
      for (let tries = 1; ; tries++) {
        const lock = disk.lock(`${this.path}.lock`);
        if (lock !== undefined) {
          try {
            this.#write(Buffer.from(`${JSON.stringify(entry)}\n`));
          } finally {
            lock.release();
          }
          this.#problem = undefined;
          return;
        }
        if (tries === LOCK_TRIES_MAX) throw new Error(`another process keeps ${this.path} locked`);
        await sleep(clock, LOCK_RETRY_MS);
      }
    } catch (thrown) {
      this.#problem = messageOf(thrown);
    }
  }

  #write(line: Buffer): void {
    const { disk, bytesMax = FILE_BYTES_MAX } = this.#options;
    const size = disk.status(this.path)?.sizeBytes ?? 0;
    const isFull = size > 0 && size + line.length > bytesMax;
    if (isFull) disk.rename(this.path, `${this.path}.1`);
    const file = disk.open(this.path, "write");
    try {
      // Only its owner may read who did what.
      if (size === 0 || isFull) disk.setPermissions(this.path, 0o600);
      const end = file.size();
      const last = Buffer.alloc(1);
      if (end > 0) file.read(last, 0, 1, end - 1);
      // A crash may have cut the last line.
      const bytes = end === 0 || last[0] === NEWLINE ? line : Buffer.concat([BREAK, line]);
      file.write(bytes, 0, bytes.length, end);
    } finally {
      file.close();
    }
  }

  /** The newest entries of a cluster that contain a text. */
  async newest(
    cluster: string,
    { count, search = "" }: { readonly count: number; readonly search?: string },
  ): Promise<readonly AuditEntry[]> {
    const found: AuditEntry[] = [];
    const wanted = search.toLowerCase();
    for (const path of [this.path, `${this.path}.1`]) {
      for await (const line of linesBackwards(this.#options.disk, path)) {
        const entry = entryIn(line);
        if (entry?.cluster !== cluster) continue;
        if (!Object.values(entry).join("\n").toLowerCase().includes(wanted)) continue;
        found.push(entry);
        if (found.length === count) return found;
      }
    }
    return found;
  }
}

/** `undefined` for a line that a crash has cut. */
function entryIn(line: string): AuditEntry | undefined {
  return unlessThrown(() => JSON.parse(line) as AuditEntry);
}

async function* linesBackwards(disk: Disk, path: string): AsyncGenerator<string> {
  if (disk.status(path) === undefined) return;
  const file = disk.open(path, "read");
  try {
    let end = file.size();
    /** The end of a line whose beginning is in the block before. */
    let rest = Buffer.alloc(0);
    while (end > 0) {
      const length = Math.min(READ_BYTES, end);
      const block = Buffer.alloc(length);
      await file.readAsync(block, 0, length, end - length);
      end -= length;
      const bytes = Buffer.concat([block, rest]);
      const begin = end === 0 ? 0 : bytes.indexOf(NEWLINE) + 1;
      rest = bytes.subarray(0, begin);
      if (begin === 0 && end > 0) rest = bytes;
      else yield* bytes.subarray(begin).toString("utf8").split("\n").reverse();
    }
  } finally {
    file.close();
  }
}
