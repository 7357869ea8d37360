import { copyBytes } from "../../../core/bytes.ts";
import { isRegion, type Chunk, type FileRegion } from "../../file-region.ts";
import type { Piece } from "./messages.ts";
import { bytesOfSpan, type SharedPages } from "./shared-pages.ts";

/** The most bytes that are copied for one piece. Regions are not copied, and do not count. */
export const PIECE_BYTES_MAX = 512 * 1024;
/** A thread has at most this many copied bytes of one connection, plus one piece. That bounds the cost of a slow reader. */
const COPIED_BYTES_MAX = 512 * 1024;
/** Up to this size the bytes of a piece travel in the message itself. */
const INLINE_BYTES_MAX = 16 * 1024;

interface Write {
  readonly chunks: readonly Chunk[];
  readonly done: (() => void) | undefined;
  /** The next chunk, and the number of its bytes that earlier pieces have. */
  index: number;
  at: number;
}

interface PostedPiece {
  readonly piece: Piece;
  readonly length: number;
  /** Set for the last piece of a write. */
  readonly done: (() => void) | undefined;
}

/** The writes of one connection on their way to its thread, in pieces that are copied when the thread needs them. */
export class OutgoingPieces {
  readonly #pages: SharedPages;
  readonly #post: (piece: Piece) => void;
  readonly #writes: Write[] = [];
  readonly #posted: PostedPiece[] = [];
  #copiedBytes = 0;
  #pendingBytes = 0;

  constructor(pages: SharedPages, post: (piece: Piece) => void) {
    this.#pages = pages;
    this.#post = post;
  }

  /** The number of bytes that the thread has not sent yet. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /** Whether the thread has been given all pieces. */
  get isAllPosted(): boolean {
    return this.#writes.length === 0;
  }

  add(chunks: readonly Chunk[], done: (() => void) | undefined): void {
    for (const { length } of chunks) this.#pendingBytes += length;
    this.#writes.push({ chunks, done, index: 0, at: 0 });
    this.#postMore();
  }

  /** The thread has sent the oldest piece. */
  sent(): void {
    const { piece, length, done } = this.#posted.shift()!;
    this.#pendingBytes -= length;
    this.#free(piece);
    this.#postMore();
    done?.();
  }

  /** Ends all writes. The thread must not use any piece from now on. */
  close(): void {
    for (const { piece } of this.#posted) this.#free(piece);
    const ended = [...this.#posted.splice(0), ...this.#writes.splice(0)];
    this.#pendingBytes = 0;
    for (const { done } of ended) done?.();
  }

  #free({ bytes }: Piece): void {
    this.#copiedBytes -= bytes.length;
    if (!(bytes instanceof Uint8Array)) this.#pages.free(bytes);
  }

  #postMore(): void {
    while (this.#writes.length > 0 && this.#copiedBytes <= COPIED_BYTES_MAX) {
      const write = this.#writes[0]!;
      const chunks = nextChunks(write);
      const isLast = write.index === write.chunks.length;
      if (isLast) this.#writes.shift();
      const piece = this.#copy(chunks);
      const length = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
      this.#copiedBytes += piece.bytes.length;
      this.#posted.push({ piece, length, done: isLast ? write.done : undefined });
      this.#post(piece);
    }
  }

  #copy(chunks: readonly Chunk[]): Piece {
    const length = chunks.reduce((sum, chunk) => sum + (isRegion(chunk) ? 0 : chunk.length), 0);
    const span = length > INLINE_BYTES_MAX ? this.#pages.allocate(length) : undefined;
    const bytes =
      span === undefined ? new Uint8Array(length) : bytesOfSpan(this.#pages.memory, span);
    const parts: (FileRegion | number)[] = [];
    let at = 0;
    for (const chunk of chunks) {
      if (isRegion(chunk)) {
        const { descriptor, position } = chunk;
        parts.push({ descriptor, position, length: chunk.length });
        continue;
      }
      copyBytes(chunk, bytes, at);
      at += chunk.length;
      const last = parts.at(-1);
      if (typeof last === "number") parts[parts.length - 1] = last + chunk.length;
      else parts.push(chunk.length);
    }
    return { bytes: span ?? bytes, parts: parts.length === 0 ? [0] : parts };
  }
}

/** Takes the chunks of the next piece from a write. */
function nextChunks(write: Write): Chunk[] {
  const chunks: Chunk[] = [];
  for (let room = PIECE_BYTES_MAX; write.index < write.chunks.length && room > 0;) {
    const chunk = write.chunks[write.index]!;
    if (isRegion(chunk)) {
      chunks.push(chunk);
      write.index++;
      continue;
    }
    const part = chunk.subarray(write.at, write.at + room);
    chunks.push(part);
    room -= part.length;
    write.at += part.length;
    if (write.at < chunk.length) continue;
    write.index++;
    write.at = 0;
  }
  return chunks;
}
