import * as net from "node:net";
import type { Chunk } from "../file-region.ts";
import type { Connection, Receiver } from "../network.ts";
import { plainAddress } from "./ip-address.ts";
import { handOn, noteCopiedRead, passPeerEnd, READS_IN_PLACE } from "./receiving.ts";
import { sendfile } from "./sendfile.ts";
import { setSocketOptions } from "./socket-options.ts";
import { SocketWriter } from "./socket-writer.ts";

/** Moves the handle of one socket to another; missing in Node's types. */
interface HandleOwner {
  _handle: object | null;
}

/**
 * A TCP connection. Node reads into the caller's buffer (`onread`) only if a socket is created that way, so
 * `start` moves the handle of the accepted or connected socket to a new one. If Node does not take the handle or the buffer, the
 * bytes come as events.
 */
export class TcpConnection implements Connection {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  #socket: net.Socket;
  #error: Error | undefined;
  #isReleased = false;
  #writer: SocketWriter;

  constructor(socket: net.Socket) {
    this.#socket = socket;
    this.#writer = new SocketWriter(socket);
    this.remoteAddress = plainAddress(socket.remoteAddress);
    this.remotePort = socket.remotePort ?? 0;
    this.localAddress = plainAddress(socket.localAddress);
    this.localPort = socket.localPort ?? 0;
    socket.on("error", this.#keepError);
  }

  readonly #keepError = (error: Error): void => {
    this.#error = error;
  };

  start(receiver: Receiver): void {
    if (this.#socket.destroyed) {
      receiver.closed(this.#error);
      return;
    }
    if (READS_IN_PLACE) this.#moveHandle(receiver);
    const socket = this.#socket;
    socket.on("data", (bytes: Buffer) => {
      noteCopiedRead();
      handOn(receiver, bytes);
    });
    setSocketOptions(socket);
    passPeerEnd(socket, this, receiver);
    socket.on("close", () => {
      if (!this.#isReleased) receiver.closed(this.#error);
    });
    socket.resume();
  }

  #moveHandle(receiver: Receiver): void {
    const owner = this.#socket as unknown as HandleOwner;
    const handle = owner._handle;
    if (!handle) return;
    const options = {
      handle,
      pauseOnCreate: true,
      readable: true,
      writable: true,
      onread: {
        buffer: () => receiver.receiveBuffer(),
        callback: (length: number) => {
          receiver.received(length);
          return true;
        },
      },
    };
    const socket = socketWith(options);
    if (socket === undefined) return;
    owner._handle = null;
    this.#socket = socket;
    this.#writer = new SocketWriter(this.#socket);
    this.#socket.on("error", this.#keepError);
  }

  get sendsRegions(): boolean {
    return this.whyNoRegions === undefined;
  }

  get whyNoRegions(): string | undefined {
    const calls = sendfile();
    return typeof calls === "string" ? calls : undefined;
  }

  write(chunks: readonly Chunk[], done?: () => void): void {
    this.#writer.write(chunks, done);
  }

  tryWrite(bytes: Uint8Array): number {
    return this.#writer.tryWrite(bytes);
  }

  get pendingWriteBytes(): number {
    return this.#writer.pendingBytes;
  }

  get writeProgress(): number {
    return this.#writer.progress;
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    this.#writer.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  /**
   * Offers the socket to `move`, which returns whether it has given the socket to another thread. In that case this connection is no
   * longer used, and its receiver is not called again.
   */
  release(move: (socket: net.Socket) => boolean): boolean {
    const socket = this.#socket;
    const isOpen = socket.readable && socket.writable;
    const isEmpty = socket.readableLength === 0 && this.pendingWriteBytes === 0;
    this.#isReleased = READS_IN_PLACE && isOpen && isEmpty && move(socket);
    return this.#isReleased;
  }
}

/** Returns `undefined` if Node does not take the handle. */
function socketWith(options: { readonly handle: object }): net.Socket | undefined {
  try {
    const socket = new net.Socket(options as net.SocketConstructorOpts);
    return (socket as unknown as HandleOwner)._handle === options.handle ? socket : undefined;
  } catch {
    return undefined;
  }
}
