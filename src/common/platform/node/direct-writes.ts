/** Writes to the descriptor of a plaintext socket. Node's streams cost half as much as the system call for each small message. */
import { fstatSync, writeSync } from "node:fs";
import type { Socket } from "node:net";
import process from "node:process";
import { warnOfFallback } from "../../core/fallback.ts";
import { READS_IN_PLACE } from "./receiving.ts";

export interface WrittenSocket extends Socket {
  readonly encrypted?: boolean;
  /** Missing in Node's types. */
  readonly _handle?: { readonly fd?: number; readonly writeQueueSize?: number } | null;
}

let isUsable = READS_IN_PLACE && process.platform === "linux" ? undefined : false;

/** Returns how many of the bytes the kernel has taken. The caller gives the others to the socket, which waits for room. */
export function writeDirectly(socket: WrittenSocket, bytes: Uint8Array): number {
  if (isUsable === false || socket.encrypted === true) return 0;
  if (!socket.writable || socket.writableLength > 0) return 0;
  // The number is never kept, because it belongs to another connection or file once the socket is closed.
  const descriptor = socket["_handle"]?.fd ?? -1;
  if (descriptor < 0 || !(isUsable ??= prove(descriptor))) return 0;
  try {
    return writeSync(descriptor, bytes, 0, bytes.length);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EAGAIN") socket.destroy(error as Error);
    return 0;
  }
}

function prove(descriptor: number): boolean {
  try {
    if (fstatSync(descriptor).isSocket()) return true;
  } catch {
    // A test may have replaced the module `fs`.
  }
  warnOfFallback(
    "small messages are sent through streams, because the descriptors of sockets cannot be used",
  );
  return false;
}
