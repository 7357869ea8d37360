import { read, readSync } from "node:fs";
import type { Socket } from "node:net";
import { isRegion, type Chunk, type FileRegion } from "../file-region.ts";
import { readThreads } from "./disk-threads.ts";
import type { Sendfile } from "./sendfile.ts";

/** Node cannot wait for room in a socket without bytes to write, so it gets this much of a region when the socket is full. */
const WAITING_PIECE_BYTES = 4096;
/** Bytes that are copied at a time if `sendfile` has sent nothing, or if the pages have left the cache. */
const COPIED_PIECE_BYTES = 256 * 1024;
/** The pages of a region are cached when it is written. After this time they may have been evicted. */
export const CACHED_MS = 100;

const NO_BYTES = new Uint8Array(0);

interface Write {
  readonly chunks: readonly Chunk[];
  readonly done: (() => void) | undefined;
  readonly startMs: number;
  /** The chunk that is being sent, and the number of its bytes that are sent. */
  index: number;
  sentBytes: number;
  leftBytes: number;
}

/** Missing in Node's types. */
interface DescribedSocket {
  readonly _handle?: { readonly fd?: number } | null;
}

/**
 * Sends bytes and regions of files to a TCP socket, in order. It works on any thread that owns the socket.
 *
 * The owner writes to the socket itself only while {@link isIdle} is true. It calls {@link end} instead of `socket.end`, also
 * when the peer has closed its side. It may destroy the socket at any time.
 */
export class RegionSender {
  readonly #socket: Socket & DescribedSocket;
  readonly #calls: Sendfile;
  readonly #writes: Write[] = [];
  #pendingBytes = 0;
  /** The socket or the thread pool is at work, and will call {@link #resume}. */
  #isWaiting = false;
  #isEnding = false;

  constructor(socket: Socket, calls: Sendfile) {
    this.#socket = socket;
    this.#calls = calls;
    // Otherwise Node would end the socket in the middle of a write when the peer closes its side.
    socket.allowHalfOpen = true;
  }

  get isIdle(): boolean {
    return this.#writes.length === 0;
  }

  /** Bytes that the socket has not been given yet. They are not in its `writableLength`. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /**
   * Calls `done` once and never synchronously, when the kernel has all chunks or the socket is closed. No thread uses the
   * descriptors of the regions after that.
   */
  write(chunks: readonly Chunk[], done?: () => void): void {
    // A write after the end sends nothing.
    const sent = this.#isEnding ? [] : chunks;
    let leftBytes = 0;
    for (const { length } of sent) leftBytes += length;
    this.#pendingBytes += leftBytes;
    const startMs = performance.now();
    this.#writes.push({ chunks: sent, done, startMs, index: 0, sentBytes: 0, leftBytes });
    this.#sendAll();
  }

  /** Ends the socket after all writes. */
  end(): void {
    this.#isEnding = true;
    this.#sendAll();
  }

  readonly #resume = (): void => {
    this.#isWaiting = false;
    this.#sendAll();
  };

  #sendAll(): void {
    const socket = this.#socket;
    while (!this.#isWaiting) {
      const write = this.#writes[0];
      if (write === undefined) {
        if (this.#isEnding && socket.writable) socket.end();
        return;
      }
      if (write.leftBytes === 0 || !socket.writable) {
        this.#writes.shift();
        this.#pendingBytes -= write.leftBytes;
        if (write.done !== undefined) process.nextTick(write.done);
      } else if (socket.writableLength > 0) {
        this.#writeAndWait(NO_BYTES);
      } else {
        this.#sendNext(write);
      }
    }
  }

  #sendNext(write: Write): void {
    const chunk = write.chunks[write.index]!;
    // The number is never kept, because it belongs to another connection or file once the socket is closed.
    const socket = this.#socket["_handle"]?.fd ?? -1;
    if (isRegion(chunk)) {
      this.#sendRegion(write, socket, chunk);
      return;
    }
    const sent = this.#calls.sendBytes(socket, chunk, write.leftBytes > chunk.length);
    this.#advance(write, chunk.length);
    if (sent < chunk.length) this.#writeAndWait(chunk.subarray(sent));
  }

  #sendRegion(write: Write, socket: number, region: FileRegion): void {
    const rest = restOf(region, write.sentBytes);
    if (performance.now() - write.startMs > CACHED_MS && !this.#calls.isCached(rest)) {
      this.#copyOnPool(write, rest);
      return;
    }
    const sent = this.#calls.sendRegion(socket, rest);
    this.#advance(write, sent);
    if (sent === rest.length) return;
    // The socket is full, or a call has failed. Node waits for room, or reports the error.
    const pieceBytes = sent > 0 ? WAITING_PIECE_BYTES : COPIED_PIECE_BYTES;
    const piece = Buffer.allocUnsafe(Math.min(pieceBytes, rest.length - sent));
    try {
      const count = readSync(rest.descriptor, piece, 0, piece.length, rest.position + sent);
      this.#writePiece(write, piece.subarray(0, count));
    } catch (error) {
      this.#socket.destroy(error as Error);
    }
  }

  #copyOnPool(write: Write, { descriptor, position, length }: FileRegion): void {
    this.#isWaiting = true;
    const piece = Buffer.allocUnsafe(Math.min(COPIED_PIECE_BYTES, length));
    const readPiece = (): Promise<void> =>
      new Promise((resolve) => {
        read(descriptor, piece, 0, piece.length, position, (error, count) => {
          resolve();
          this.#isWaiting = false;
          if (error !== null) this.#socket.destroy(error);
          else if (this.#socket.writable) this.#writePiece(write, piece.subarray(0, count));
          this.#sendAll();
        });
      });
    void readThreads.run(readPiece);
  }

  #writePiece(write: Write, piece: Uint8Array): void {
    if (piece.length === 0) {
      this.#socket.destroy(new Error("a file ends before the region that is being sent from it"));
      return;
    }
    this.#advance(write, piece.length);
    this.#writeAndWait(piece);
  }

  #writeAndWait(bytes: Uint8Array): void {
    this.#isWaiting = true;
    this.#socket.write(bytes, this.#resume);
  }

  #advance(write: Write, bytes: number): void {
    this.#pendingBytes -= bytes;
    write.leftBytes -= bytes;
    write.sentBytes += bytes;
    if (write.sentBytes < write.chunks[write.index]!.length) return;
    write.index++;
    write.sentBytes = 0;
  }
}

function restOf(region: FileRegion, sentBytes: number): FileRegion {
  if (sentBytes === 0) return region;
  const { descriptor, position, length } = region;
  return { descriptor, position: position + sentBytes, length: length - sentBytes };
}
