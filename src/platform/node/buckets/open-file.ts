import * as fs from "node:fs";
import { promisify } from "node:util";

const open = promisify(fs.open);
const fstat = promisify(fs.fstat);
const read = promisify(fs.read);
const write = promisify(fs.write);
const fdatasync = promisify(fs.fdatasync);
const close = promisify(fs.close);

/** Replaces Node's `FileHandle`, whose creation costs more than the reading of a small file. Its calls must not overlap. */
export class OpenFile {
  #descriptor: number;

  private constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  static async open(path: string, flags: "r" | "wx", mode?: number): Promise<OpenFile> {
    return new OpenFile(await open(path, flags, mode));
  }

  async sizeBytes(): Promise<number> {
    return (await fstat(this.#descriptor)).size;
  }

  /** Returns the filled part of `target`, which is shorter only if the file ends earlier. */
  async read(target: Buffer, position: number): Promise<Buffer> {
    for (let at = 0; at < target.length;) {
      const { bytesRead } = await read(
        this.#descriptor,
        target,
        at,
        target.length - at,
        position + at,
      );
      if (bytesRead === 0) return target.subarray(0, at);
      at += bytesRead;
    }
    return target;
  }

  async append(bytes: Buffer): Promise<void> {
    for (let at = 0; at < bytes.length;)
      at += (await write(this.#descriptor, bytes, at)).bytesWritten;
  }

  datasync(): Promise<void> {
    return fdatasync(this.#descriptor);
  }

  /** A second call does nothing, because the descriptor may belong to another file by then. */
  async close(): Promise<void> {
    const descriptor = this.#descriptor;
    this.#descriptor = -1;
    if (descriptor >= 0) await close(descriptor);
  }
}
