import { read, readSync } from "node:fs";
import { isRegion, type Chunk, type FileRegion } from "../../file-region.ts";
import type { Connection } from "../../network.ts";
import { readThreads } from "../disk-threads.ts";
import { CACHED_MS } from "../region-sender.ts";
import { sendfile } from "../sendfile.ts";
import { PIECE_BYTES } from "../tls-writes.ts";

/** Buffers are reused, because V8 collects the whole heap after every few megabytes of new ones. */
const FREE_BUFFERS_MAX = 8;
const freeBuffers: Buffer[] = [];

/** Sends regions of files over a TLS connection, which cannot use `sendfile`. It reads one piece at a time, as fast as the peer takes it. */
export class RegionReader {
  readonly #connection: Connection;
  /** Resolves when all writes so far are done. It is `undefined` if they are. */
  #queue: Promise<void> | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  write(chunks: readonly Chunk[], done?: () => void): void {
    if (this.#queue === undefined && !chunks.some(isRegion)) {
      this.#connection.write(chunks, done);
      return;
    }
    const startMs = performance.now();
    const queue = Promise.resolve(this.#queue)
      .then(() => this.#send(chunks, startMs))
      // The peer must not get the bytes that follow a gap.
      .catch(() => this.#connection.destroy())
      .finally(() => {
        if (this.#queue === queue) this.#queue = undefined;
        done?.();
      });
    this.#queue = queue;
  }

  end(): void {
    if (this.#queue === undefined) this.#connection.end();
    else void this.#queue.then(() => this.#connection.end());
  }

  /** Small chunks share a piece with the regions around them, so that they need no TLS record and no system call of their own. */
  async #send(chunks: readonly Chunk[], startMs: number): Promise<void> {
    const piece = freeBuffers.pop() ?? Buffer.allocUnsafeSlow(PIECE_BYTES);
    let filled = 0;
    for (const chunk of chunks) {
      for (let at = 0; at < chunk.length;) {
        const target = piece.subarray(filled, filled + chunk.length - at);
        if (isRegion(chunk)) await readRegion(chunk, at, target, startMs);
        else target.set(chunk.subarray(at, at + target.length));
        at += target.length;
        filled += target.length;
        if (filled < piece.length) continue;
        await this.#writePiece(piece);
        filled = 0;
      }
    }
    if (filled > 0) await this.#writePiece(piece.subarray(0, filled));
    if (freeBuffers.length < FREE_BUFFERS_MAX) freeBuffers.push(piece);
  }

  #writePiece(piece: Uint8Array): Promise<void> {
    return new Promise((resolve) => this.#connection.write([piece], resolve));
  }
}

/** Fills `target` from the position `at` of a region. Pages that may have left the cache are read on the thread pool. */
async function readRegion(
  { descriptor, position }: FileRegion,
  at: number,
  target: Uint8Array,
  startMs: number,
): Promise<void> {
  const part = { descriptor, position: position + at, length: target.length };
  const calls = sendfile();
  const isCached =
    performance.now() - startMs <= CACHED_MS || (typeof calls !== "string" && calls.isCached(part));
  const count = isCached
    ? readSync(descriptor, target, 0, part.length, part.position)
    : await readThreads.run(() => readOnPool(part, target));
  if (count < part.length) throw new Error("a file ends before the region that is being sent");
}

function readOnPool(
  { descriptor, position, length }: FileRegion,
  target: Uint8Array,
): Promise<number> {
  return new Promise((resolve, reject) => {
    read(descriptor, target, 0, length, position, (error, count) => {
      if (error === null) resolve(count);
      else reject(error);
    });
  });
}
