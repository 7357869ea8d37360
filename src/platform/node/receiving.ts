import type { Socket } from "node:net";
import { copyBytes } from "../../core/bytes.ts";
import { notifyPeerEnd, type Connection, type Receiver } from "../network.ts";

/**
 * Whether sockets can read into the receiver's buffers. That needs private parts of Node's sockets, which Bun and Deno
 * imitate in part or not at all. There the bytes come as events, and are copied.
 */
export const READS_IN_PLACE = !("bun" in process.versions) && !("deno" in process.versions);

/** Copies bytes into the receiver's buffers. */
export function handOn(receiver: Receiver, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) {
    const place = receiver.receiveBuffer();
    const length = Math.min(place.length, bytes.length - at);
    copyBytes(bytes.subarray(at, at + length), place, 0);
    receiver.received(length);
    at += length;
  }
}

/** Keeps a socket open after the peer's end. Node would end it at once, before waiting requests and queued writes. */
export function passPeerEnd(socket: Socket, connection: Connection, receiver: Receiver): void {
  socket.allowHalfOpen = true;
  socket.on("end", () => notifyPeerEnd(connection, receiver));
}

/** The private parts of a socket's handle. */
interface ReadingHandle {
  onread?: (memory: ArrayBufferLike | undefined) => unknown;
  useUserBuffer?(place: Uint8Array): void;
}

/**
 * Makes the `data` events of a socket share one buffer, so their bytes are valid only during the event. Node otherwise
 * allocates for each TLS record, which causes a full garbage collection every 16 MB. Without these internals it still does.
 */
export function reuseReadMemory(
  socket: Socket & { readonly _handle?: ReadingHandle | null },
  sizeBytes: number,
): void {
  const handle = READS_IN_PLACE ? socket["_handle"] : undefined;
  const deliver = handle?.onread;
  if (deliver === undefined || handle?.useUserBuffer === undefined) return;
  const place = new Uint8Array(sizeBytes);
  handle.useUserBuffer(place);
  handle.onread = (memory) => deliver.call(handle, memory ?? place.buffer);
  const push = socket.push.bind(socket);
  socket.push = (bytes: Buffer | null) => {
    // A socket that is paused, or has older bytes, keeps these beyond the next read.
    const isKept = socket.readableFlowing !== true || socket.readableLength > 0;
    if (bytes === null || isKept) return push(bytes && Buffer.from(bytes));
    socket.emit("data", bytes);
    return true;
  };
}
