/**
 * Bytes of an open file, which a connection sends without copying them. It is plain data, so its three numbers can be posted
 * to another thread.
 *
 * The file must stay open until the write is done. Its bytes must never change, not even after that: the kernel refers to the
 * file's pages until the peer has read them, also if the socket is closed or the process has exited.
 */
export interface FileRegion {
  readonly descriptor: number;
  readonly position: number;
  readonly length: number;
}

/** A part of a write to a connection. */
export type Chunk = Uint8Array | FileRegion;

export function isRegion(chunk: Chunk): chunk is FileRegion {
  return !(chunk instanceof Uint8Array);
}

export function hasNoRegion(chunks: readonly Chunk[]): chunks is readonly Uint8Array[] {
  return !chunks.some(isRegion);
}
