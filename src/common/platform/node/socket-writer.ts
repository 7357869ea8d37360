import { read, readSync } from "node:fs";
import type { Socket } from "node:net";
import { copyBytes } from "../../core/bytes.ts";
import { BacklogTurns } from "../backlog-turns.ts";
import { hasNoRegion, isRegion, type Chunk, type FileRegion } from "../file-region.ts";
import { WriteQueue, type QueuedWrite } from "../write-queue.ts";
import { nodeClock } from "./clock.ts";
import { writeDirectly, type WrittenSocket } from "./direct-writes.ts";
import { readThreads } from "./disk-threads.ts";
import { warnOfFallback } from "../../core/fallback.ts";
import { sendfile, type Sendfile } from "./sendfile.ts";

/** A piece and its copies fit into the cache of a processor. */
export const PIECE_BYTES = 256 * 1024;
/** For a chunk of this size, a write of its own costs less than a copy into a piece. */
const LARGE_CHUNK_BYTES = 64 * 1024;
/** Node cannot wait for room in a socket without bytes to write, so it gets this much of a region when the socket is full. */
const WAITING_PIECE_BYTES = 4096;
/** The pages of a region are cached when it is written. After this time they may have been evicted. */
const CACHED_MS = 100;
/** Pieces are reused, because V8 collects the whole heap after every few megabytes of new ones. */
const FREE_PIECES_MAX = 8;
const freePieces: Buffer[] = [];

/** The sockets of many slow readers can have room at the same moment. */
const encryptions = new BacklogTurns(nodeClock);

const NO_BYTES = new Uint8Array(0);

/**
 * Sends bytes and regions of files to a socket, in order, on the thread that owns the socket. Regions go through `sendfile` if possible.
 * Otherwise, as with TLS, they are copied one piece at a time, as fast as the peer reads.
 *
 * The owner calls {@link end} instead of `socket.end`, also when the peer has closed its side. It may destroy the socket at any time.
 */
export class SocketWriter {
  readonly #socket: WrittenSocket;
  /** Writes with regions, large writes with TLS, and the writes behind them. All others go to the socket at once. */
  readonly #queue = new WriteQueue();
  /** The piece that is being filled or sent, and the number of its bytes that the socket has not been given. */
  #piece: Buffer | undefined;
  #filledBytes = 0;
  /** The socket or the thread pool is at work, and will call {@link #resume}. */
  #isWaiting = false;
  #isEnding = false;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  get pendingBytes(): number {
    const queuedBytes = this.#queue.isEmpty ? 0 : this.#queue.pendingBytes + this.#filledBytes;
    return this.#socket.writableLength + queuedBytes;
  }

  /** Node counts a write as pending until its last byte has left. Only libuv knows how much of it the kernel has taken. */
  get progress(): number {
    return this.#socket["_handle"]?.writeQueueSize ?? 0;
  }

  /**
   * Calls `done` once and never synchronously, when the kernel has all chunks or the socket is closed. No thread uses the
   * descriptors of the regions after that. A write after the end sends nothing.
   */
  write(chunks: readonly Chunk[], done?: () => void): void {
    // TLS finishes an empty write late, and nothing shows that it is pending, so later writes would be done before it.
    const endsWithBytes = (chunks.at(-1)?.length ?? 0) > 0;
    const isNext = this.#queue.isEmpty && !this.#isEnding;
    if (isNext && endsWithBytes && hasNoRegion(chunks) && !this.#needsPieces(chunks)) {
      writeBytes(this.#socket, chunks, done);
      return;
    }
    this.#queue.add(this.#isEnding ? [] : chunks, done, performance.now());
    this.#sendAll();
  }

  /** Returns how many of the bytes the kernel has taken at once. They never overtake an earlier write. */
  tryWrite(bytes: Uint8Array): number {
    return this.#queue.isEmpty && !this.#isEnding ? writeDirectly(this.#socket, bytes) : 0;
  }

  /** Ends the socket after all writes. */
  end(): void {
    this.#isEnding = true;
    this.#sendAll();
  }

  /** Node would encrypt a large write in one turn of the event loop, and keep the result in memory until the peer has read it. */
  #needsPieces(chunks: readonly Uint8Array[]): boolean {
    if (this.#socket.encrypted !== true) return false;
    return chunks.reduce((sum, { length }) => sum + length, 0) > PIECE_BYTES;
  }

  #resume(): void {
    this.#isWaiting = false;
    this.#sendAll();
  }

  #sendAll(): void {
    const socket = this.#socket;
    while (!this.#isWaiting) {
      const write = this.#queue.oldest;
      if (write === undefined) {
        if (this.#isEnding && socket.writable) socket.end();
        return;
      }
      if (!socket.writable) this.#finish(write);
      else if (socket.writableLength > 0) this.#writeAndWait(NO_BYTES);
      else if (this.#piece !== undefined) this.#fillOrSend(write, this.#piece);
      else if (write.leftBytes === 0) this.#finish(write);
      else this.#sendNext(write);
    }
  }

  #finish({ done }: QueuedWrite): void {
    this.#queue.shift();
    callSoon(done);
  }

  /** Sends the next chunk without a copy, or begins a piece. */
  #sendNext(write: QueuedWrite): void {
    const calls = this.#socket.encrypted === true ? undefined : sendfile();
    if (typeof calls !== "object") {
      this.#sendThroughSocket(write);
      return;
    }
    // The number is never kept, because it belongs to another connection or file once the socket is closed.
    const descriptor = this.#socket["_handle"]?.fd ?? -1;
    if (descriptor >= 0) {
      this.#sendDirectly(write, calls, descriptor);
      return;
    }
    warnOfFallback(
      "large fetches copy their records, because sockets do not show their descriptors",
    );
    this.#piece = takePiece();
  }

  #sendThroughSocket(write: QueuedWrite): void {
    const rest = write.rest();
    if (!isLarge(rest)) {
      this.#piece = takePiece();
      return;
    }
    const part = rest.subarray(0, PIECE_BYTES);
    write.advance(part.length);
    this.#writeAndWait(part);
  }

  #sendDirectly(write: QueuedWrite, calls: Sendfile, descriptor: number): void {
    const rest = write.rest();
    if (!isRegion(rest)) {
      const sent = calls.sendBytes(descriptor, rest, write.leftBytes > rest.length);
      write.advance(rest.length);
      if (sent < rest.length) this.#writeAndWait(rest.subarray(sent));
      return;
    }
    const sent = isCached(write, rest) ? calls.sendRegion(descriptor, rest) : 0;
    write.advance(sent);
    // The socket is full, the pages are evicted, or a call has failed. Node waits for room, or reports the error.
    if (sent === 0) this.#piece = takePiece();
    else if (sent < rest.length) this.#piece = Buffer.allocUnsafe(WAITING_PIECE_BYTES);
  }

  /** Small chunks share a piece with the regions around them, so that they need no TLS record and no system call of their own. */
  #fillOrSend(write: QueuedWrite, piece: Buffer): void {
    const filledBytes = this.#filledBytes;
    const isFull = filledBytes === piece.length || write.leftBytes === 0;
    if (isFull || (filledBytes > 0 && isLarge(write.chunk))) {
      this.#filledBytes = 0;
      this.#writeAndWait(piece.subarray(0, filledBytes));
      return;
    }
    const rest = write.rest();
    const length = Math.min(rest.length, piece.length - filledBytes);
    if (isRegion(rest)) {
      this.#read(write, { ...rest, length }, piece);
      return;
    }
    copyBytes(rest.subarray(0, length), piece, filledBytes);
    this.#filled(write, length);
  }

  #read(write: QueuedWrite, region: FileRegion, piece: Buffer): void {
    const { descriptor, position, length } = region;
    if (isCached(write, region)) {
      try {
        this.#filled(write, readSync(descriptor, piece, this.#filledBytes, length, position));
      } catch (error) {
        this.#socket.destroy(error as Error);
      }
      return;
    }
    this.#isWaiting = true;
    const readOnPool = (): Promise<void> =>
      new Promise((resolve) => {
        read(descriptor, piece, this.#filledBytes, length, position, (error, count) => {
          resolve();
          if (error === null) this.#filled(write, count);
          else this.#socket.destroy(error);
          this.#resume();
        });
      });
    void readThreads.run(readOnPool);
  }

  #filled(write: QueuedWrite, bytes: number): void {
    write.advance(bytes);
    this.#filledBytes += bytes;
    if (bytes > 0) return;
    // The peer must not get the bytes that follow a gap.
    this.#socket.destroy(new Error("a file ends before the region that is being sent from it"));
  }

  #writeAndWait(bytes: Uint8Array): void {
    this.#isWaiting = true;
    this.#socket.write(bytes, () => {
      const piece = this.#piece;
      this.#piece = undefined;
      if (piece?.length === PIECE_BYTES && freePieces.length < FREE_PIECES_MAX) {
        freePieces.push(piece);
      }
      const hasMore = (this.#queue.oldest?.leftBytes ?? 0) > 0;
      const turn = this.#socket.encrypted === true && hasMore ? encryptions.take() : undefined;
      if (turn === undefined) this.#resume();
      else void turn.then(() => this.#resume());
    });
  }
}

function writeBytes(socket: Socket, chunks: readonly Uint8Array[], done?: () => void): void {
  const last = chunks.length - 1;
  if (last === 0) return writeOne(socket, chunks[0]!, done);
  socket.cork();
  for (let i = 0; i <= last; i++) socket.write(chunks[i]!, i === last ? done : undefined);
  socket.uncork();
}

function writeOne(socket: Socket, bytes: Uint8Array, done?: () => void): void {
  const sent = writeDirectly(socket, bytes);
  if (sent === 0) socket.write(bytes, done);
  else if (sent < bytes.length) socket.write(bytes.subarray(sent), done);
  else callSoon(done);
}

/** The socket's own callbacks use the same queue. A promise would be cheaper, but could overtake them. */
function callSoon(done: (() => void) | undefined): void {
  if (done !== undefined) process.nextTick(done);
}

function isLarge(chunk: Chunk): chunk is Uint8Array {
  return !isRegion(chunk) && chunk.length >= LARGE_CHUNK_BYTES;
}

function takePiece(): Buffer {
  return freePieces.pop() ?? Buffer.allocUnsafeSlow(PIECE_BYTES);
}

/** Whether the region can be read without blocking this thread. */
function isCached({ startMs }: QueuedWrite, region: FileRegion): boolean {
  if (performance.now() - startMs <= CACHED_MS) return true;
  const calls = sendfile();
  return typeof calls !== "string" && calls.isCached(region);
}
