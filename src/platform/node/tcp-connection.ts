import * as net from "node:net";
import { assert } from "../../core/assert.ts";
import { hasNoRegion, type Chunk } from "../file-region.ts";
import type { Connection, Receiver } from "../network.ts";
import { plainAddress } from "./ip-address.ts";
import { handOn, passPeerEnd, READS_IN_PLACE } from "./receiving.ts";
import { RegionSender } from "./region-sender.ts";
import { sendfile } from "./sendfile.ts";
import { setSocketOptions } from "./socket-options.ts";

/** Moves the handle of one socket to another; missing in Node's types. */
interface HandleOwner {
  _handle: object | null;
}

/**
 * A TCP connection. Node reads into the caller's buffer (`onread`) only if a socket is created that way, so
 * `start` moves the handle of the accepted or connected socket to a new one.
 */
export class TcpConnection implements Connection {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  #socket: net.Socket;
  #error: Error | undefined;
  #isReleased = false;
  /** Made for the first region, which must be written after `start`. */
  #regions: RegionSender | undefined;

  constructor(socket: net.Socket) {
    this.#socket = socket;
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
    else this.#socket.on("data", (bytes: Buffer) => handOn(receiver, bytes));
    const socket = this.#socket;
    setSocketOptions(socket);
    if (!passPeerEnd(socket, receiver)) socket.on("end", () => this.end());
    socket.on("close", () => {
      if (!this.#isReleased) receiver.closed(this.#error);
    });
    socket.resume();
  }

  #moveHandle(receiver: Receiver): void {
    const owner = this.#socket as unknown as HandleOwner;
    const handle = owner._handle;
    owner._handle = null;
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
    this.#socket = new net.Socket(options as net.SocketConstructorOpts);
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
    if (this.#regions?.isIdle !== false && hasNoRegion(chunks)) {
      this.#writeBytes(chunks, done);
      return;
    }
    const calls = sendfile();
    assert(typeof calls !== "string", "a connection that cannot send regions must not get one");
    this.#regions ??= new RegionSender(this.#socket, calls);
    this.#regions.write(chunks, done);
  }

  #writeBytes(chunks: readonly Uint8Array[], done?: () => void): void {
    const socket = this.#socket;
    if (chunks.length === 1) {
      socket.write(chunks[0]!, done);
      return;
    }
    socket.cork();
    const last = chunks.length - 1;
    for (let i = 0; i <= last; i++) {
      socket.write(chunks[i]!, i === last ? done : undefined);
    }
    socket.uncork();
  }

  get pendingWriteBytes(): number {
    return this.#socket.writableLength + (this.#regions?.pendingBytes ?? 0);
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(): void {
    (this.#regions ?? this.#socket).end();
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
    this.#isReleased = READS_IN_PLACE && isOpen && this.pendingWriteBytes === 0 && move(socket);
    return this.#isReleased;
  }
}
