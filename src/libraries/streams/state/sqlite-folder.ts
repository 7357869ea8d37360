import { createHash } from "node:crypto";
import { join, resolve } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { writeFileAtomically } from "../../../common/platform/disk.ts";
import { nodeDisk } from "../../../common/platform/node/disk.ts";
import { identityOfFile, type FileIdentity } from "../../../common/platform/node/file-identity.ts";
import { nodeRandom } from "../../../common/platform/node/random.ts";
import { diskScratch } from "./load/disk-scratch.ts";
import { toStateError } from "./sqlite-errors.ts";
import { SqliteFile } from "./sqlite-file.ts";
import { isDamage, StateError } from "./state-error.ts";
import type { Scratch, StateFolder, TaskFile } from "./state-folder.ts";

const LOCK_FILE = "instance.lock";
const INSTANCE_FILE = "instance.json";
const TASK_FILE = /^task-.*-[0-9a-f]{16}\.sqlite(-wal|-shm|-journal)?$/;

interface Instance extends FileIdentity {
  readonly instanceId: string;
  readonly tasks: readonly string[];
}

export interface StateFolderOptions {
  /** The parent folder. Each program has a subfolder with its name. */
  readonly path: string;
  readonly program: string;
  readonly onDiscard?: ((message: string) => void) | undefined;
}

/**
 * Opens and locks the state folder of an instance on the machine's disk.
 *
 * @throws StateError `STATE_FOLDER_IN_USE` if another instance has it, in this process or another
 */
export async function openStateFolder(options: StateFolderOptions): Promise<StateFolder> {
  return new SqliteFolder(await loadSqlite(), options);
}

/**
 * The state of an instance without a folder. The rows of a task are gone when the task is closed.
 */
export async function openMemoryState(instanceId: string): Promise<StateFolder> {
  const Database = await loadSqlite();
  return {
    instanceId,
    open: () => new SqliteFile(new Database(":memory:"), "memory", () => undefined),
    tasks: () => [],
    remove() {},
    close() {},
  };
}

async function loadSqlite(): Promise<typeof DatabaseSync> {
  const sqlite = await import("node:sqlite").catch((cause: unknown) => {
    throw new StateError(
      "this runtime has no node:sqlite, in which stream programs keep their state",
      {
        code: "STATE_UNAVAILABLE",
        cause,
        remedy: "Run the program with Node 26 or newer.",
      },
    );
  });
  return sqlite.DatabaseSync;
}

class SqliteFolder implements StateFolder {
  readonly scratch: Scratch;
  readonly #Database: typeof DatabaseSync;
  readonly #path: string;
  readonly #lock: DatabaseSync;
  #instance: Instance;

  constructor(Database: typeof DatabaseSync, { path, program, onDiscard }: StateFolderOptions) {
    this.#Database = Database;
    this.#path = resolve(path, program);
    this.scratch = diskScratch(nodeDisk, this.#path);
    this.#guarded(() => nodeDisk.makeDirectory(this.#path));
    this.#lock = this.#guarded(() => this.#takeLock());
    try {
      this.#instance = this.#guarded(() => this.#identify(onDiscard));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  get instanceId(): string {
    return this.#instance.instanceId;
  }

  open(task: string): TaskFile {
    return this.#guarded(() => {
      const { tasks } = this.#instance;
      if (!tasks.includes(task))
        this.#instance = this.#save({ ...this.#instance, tasks: [...tasks, task] });
      const path = this.#taskFilePath(task);
      return new SqliteFile(new this.#Database(path), path, () => this.remove(task));
    });
  }

  tasks(): string[] {
    return this.#instance.tasks.toSorted();
  }

  remove(task: string): void {
    this.#guarded(() => {
      // SQLite ignores a write-ahead log without its database, but would trust a database without
      // its log.
      for (const suffix of ["", "-wal"]) nodeDisk.remove(this.#taskFilePath(task) + suffix);
      this.#instance = this.#save({
        ...this.#instance,
        tasks: this.tasks().filter((other) => other !== task),
      });
    });
  }

  close(): void {
    this.#lock.close();
  }

  /**
   * An open transaction on an empty database is a lock that is released when its process exits, and needs no
   * native addon.
   */
  #takeLock(): DatabaseSync {
    const path = join(this.#path, LOCK_FILE);
    const lock = new this.#Database(path);
    try {
      lock.exec("PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE");
      return lock;
    } catch (error) {
      lock.close();
      if (!isDamage(toStateError(error, path)) || nodeDisk.status(path)?.sizeBytes === 0)
        throw error;
      nodeDisk.remove(path);
      return this.#takeLock();
    }
  }

  /**
   * Two instances with one id would fence each other's transactions, so a copy and another host get
   * a new id. A copy also loses its rows, because files that were copied while in use can be torn
   * without SQLite noticing.
   */
  #identify(onDiscard: StateFolderOptions["onDiscard"]): Instance {
    const here = identityOfFile(join(this.#path, LOCK_FILE));
    const known = readInstance(join(this.#path, INSTANCE_FILE));
    const instanceId = nodeRandom.bytes(12).toString("hex");
    if (known?.file === here.file)
      return known.host === here.host ? known : this.#save({ ...known, ...here, instanceId });
    const files = nodeDisk.list(this.#path).filter((name) => TASK_FILE.test(name));
    if (files.length > 0)
      onDiscard?.(
        `discarding the local state in ${this.#path}, because the folder is a copy or is incomplete`,
      );
    for (const name of files) nodeDisk.remove(join(this.#path, name));
    return this.#save({ instanceId, ...here, tasks: [] });
  }

  #save(instance: Instance): Instance {
    writeFileAtomically(
      nodeDisk,
      join(this.#path, INSTANCE_FILE),
      Buffer.from(`${JSON.stringify(instance)}\n`),
    );
    return instance;
  }

  /** The hash distinguishes names that a file system would confuse or refuse. */
  #taskFilePath(task: string): string {
    const hash = createHash("sha256").update(task).digest("hex").slice(0, 16);
    return join(this.#path, `task-${task.replaceAll(/[^\w-]/g, "_").slice(0, 60)}-${hash}.sqlite`);
  }

  #guarded<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw toStateError(error, this.#path);
    }
  }
}

/** Returns `undefined` if the file is missing or damaged. */
function readInstance(path: string): Instance | undefined {
  if (nodeDisk.status(path) === undefined) return undefined;
  const text = nodeDisk.readFile(path).toString();
  try {
    const { instanceId, host, file, tasks }: Instance = JSON.parse(text);
    const isValid =
      Array.isArray(tasks) &&
      [instanceId, host, file, ...tasks].every((field) => typeof field === "string");
    return isValid ? { instanceId, host, file, tasks } : undefined;
  } catch {
    return undefined;
  }
}
