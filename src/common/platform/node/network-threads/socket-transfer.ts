/** Moves TCP sockets between threads. */
import { closeSync } from "node:fs";
import { Socket } from "node:net";
import process from "node:process";
import type { Transferable } from "node:worker_threads";
import { nativeFunction, SYSTEM_CALLS } from "../libc.ts";

const F_DUPFD_CLOEXEC = 1030;

/** A socket in a message: Node's own handle, or a duplicate of its descriptor, which belongs to the thread that claims it first. */
export type MovedSocket =
  | { readonly handle: Transferable }
  | { readonly descriptor: number; readonly isClaimed: Int32Array };

/** The private part of a socket. Node's public transfer refuses a socket that has been used, although its handle can move. */
interface HandleOwner {
  _handle: (Transferable & { readonly fd: number }) | null;
}

const transfersHandles = Object.getOwnPropertySymbols(Socket.prototype).some(
  ({ description }) => description === "messaging_transfer_symbol",
);

/** Returns the reason why sockets cannot move on this system, if there is one. */
export function whySocketsCannotMove(): string | undefined {
  if (process.platform === "win32") return "Windows is not supported";
  if (transfersHandles || loadFcntl() !== undefined) return undefined;
  return `Node ${process.versions.node} cannot move sockets between threads; use the latest release of Node 26, or on Linux install the optional dependencies of moldau`;
}

let fcntl: ((descriptor: number, command: number, argument: number) => number) | undefined;

function loadFcntl(): typeof fcntl {
  return (fcntl ??= nativeFunction(SYSTEM_CALLS.fcntl));
}

/**
 * Calls `post` with the socket in a form that a message can carry, and destroys the socket on this thread. If it throws, as when the
 * process has too many open files, the socket is unchanged. The socket must hold no unread or unsent bytes.
 */
export function sendSocket(
  socket: Socket,
  post: (moved: MovedSocket, transferList: readonly Transferable[]) => void,
): void {
  const owner = socket as unknown as HandleOwner;
  const handle = owner._handle;
  if (handle === null) throw new Error("the socket is closed");
  if (transfersHandles) {
    post({ handle }, [handle]);
    owner._handle = null;
  } else {
    const descriptor = loadFcntl()?.(handle.fd, F_DUPFD_CLOEXEC, 0) ?? -1;
    if (descriptor < 0) throw new Error("the descriptor of the socket cannot be duplicated");
    post({ descriptor, isClaimed: new Int32Array(new SharedArrayBuffer(4)) }, []);
  }
  socket.destroy();
}

/** Makes a paused socket on the thread that has received the message. */
export function receiveSocket(moved: MovedSocket): Socket {
  if ("descriptor" in moved) Atomics.store(moved.isClaimed, 0, 1);
  const source: object = "handle" in moved ? moved : { fd: moved.descriptor };
  const options = { ...source, pauseOnCreate: true, readable: true, writable: true };
  return new Socket(options);
}

/** Whether the socket stays open if its message is never received. Node closes a handle itself. */
export function isUnclaimed(moved: MovedSocket): boolean {
  return "descriptor" in moved && Atomics.load(moved.isClaimed, 0) === 0;
}

/** Closes a socket whose thread has exited before it received the message. */
export function closeIfUnclaimed(moved: MovedSocket): void {
  if ("descriptor" in moved && isUnclaimed(moved)) closeSync(moved.descriptor);
}
