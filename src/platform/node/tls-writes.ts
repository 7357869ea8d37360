import type { Writable } from "node:stream";
import { READS_IN_PLACE } from "./receiving.ts";

/** A piece and its copies fit into the cache of a processor. */
export const PIECE_BYTES = 256 * 1024;
/** A part of this size is worth a write of its own, because Node copies the parts of a write into one buffer. */
const LARGE_PART_BYTES = 64 * 1024;

interface Part {
  readonly chunk: Uint8Array;
  readonly encoding: BufferEncoding;
}

/**
 * Makes a TLS socket encrypt and send a large write piece by piece. Node would first copy and encrypt all of it in one
 * turn of the event loop, while the peer waits, and keep the result in memory until the peer has read it.
 */
export function encryptInPieces(socket: Writable): void {
  // Bun and Deno do not write through these methods as Node does.
  const writeParts = READS_IN_PLACE ? socket._writev?.bind(socket) : undefined;
  if (writeParts === undefined) return;
  const writeOne = socket._write.bind(socket);
  const write = (parts: Part[], done: (error?: Error | null) => void): void => {
    const pieces = piecesOf(parts);
    const writeNext = (error?: Error | null): void => {
      const piece = error ? undefined : pieces.next().value;
      if (piece === undefined) done(error);
      else writeParts(piece, writeNext);
    };
    writeNext();
  };
  socket._writev = (parts: Part[], done) => {
    const bytes = parts.reduce((sum, { chunk }) => sum + chunk.length, 0);
    (bytes <= PIECE_BYTES ? writeParts : write)(parts, done);
  };
  socket._write = (chunk: Uint8Array, encoding, done) => {
    if (chunk.length <= PIECE_BYTES) writeOne(chunk, encoding, done);
    else write([{ chunk, encoding }], done);
  };
}

function* piecesOf(parts: readonly Part[]): Generator<Part[], undefined, undefined> {
  let piece: Part[] = [];
  let pieceBytes = 0;
  for (const { chunk, encoding } of parts) {
    for (let at = 0; at < chunk.length; at += PIECE_BYTES) {
      const part = chunk.subarray(at, at + PIECE_BYTES);
      const weight = part.length < LARGE_PART_BYTES ? part.length : PIECE_BYTES;
      if (pieceBytes + weight > PIECE_BYTES) {
        yield piece;
        piece = [];
        pieceBytes = 0;
      }
      piece.push({ chunk: part, encoding });
      pieceBytes += weight;
    }
  }
  yield piece;
}
