import type { Receiver } from "../network.ts";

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
    place.set(bytes.subarray(at, at + length));
    receiver.received(length);
    at += length;
  }
}
