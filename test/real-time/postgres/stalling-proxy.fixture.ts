import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** The last message of a statement with parameters. PostgreSQL commits when it gets this. */
const SYNC = Buffer.from("S\0\0\0\x04", "latin1");

/** Where a statement stalls: before the server gets it, before its last message, or before the client gets the answer. */
export const MOMENTS = ["request", "commit", "answer"] as const;
export type Moment = (typeof MOMENTS)[number];

/** A proxy in front of PostgreSQL or a broker. A stalled connection passes nothing and is not closed, as on a network that drops packets. */
export class StallingProxy implements AsyncDisposable {
  readonly #server = createServer((client) => this.#accept(client));
  readonly #sockets = new Set<Socket>();
  readonly #forgotten = new Set<Socket>();
  /** The other side of each of these has failed during the stall. */
  readonly #toClose: Socket[] = [];
  #trap: { readonly text: string; readonly moment: Moment } | undefined;
  #heldBack: (() => void) | undefined;
  /** The port to which new connections go. */
  target: number;
  isStalled = false;
  /** Is called when bytes have passed. It may pause their source until `heal`. */
  onData: ((from: "client" | "server", bytes: number, source: Socket) => void) | undefined;

  private constructor(target: number) {
    this.target = target;
  }

  static async open(target: number): Promise<StallingProxy> {
    const proxy = new StallingProxy(target);
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get url(): string {
    return `postgresql://postgres@127.0.0.1:${this.port}/postgres`;
  }

  /** All connections stall, also new ones. */
  stall(): void {
    this.isStalled = true;
    for (const socket of this.#sockets) socket.pause();
  }

  /** All connections stall, also new ones, once a client sends this text. */
  stallAt(text: string, moment: Moment): void {
    this.#trap = { text, moment };
  }

  /** Delivers what was held back. */
  heal(): void {
    this.isStalled = false;
    this.#heldBack?.();
    for (const socket of this.#toClose.splice(0)) socket.end();
    for (const socket of this.#sockets) if (!this.#forgotten.has(socket)) socket.resume();
  }

  /** The open connections stall, and new ones work, as behind a NAT that has lost its table. Only the result heals them. */
  forget(): () => void {
    const sockets = [...this.#sockets.difference(this.#forgotten)];
    for (const socket of sockets) this.#forgotten.add(socket.pause());
    return () => {
      for (const socket of sockets) this.#forgotten.delete(socket.resume());
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), "close");
  }

  #accept(client: Socket): void {
    const server = connect(this.target, "127.0.0.1");
    client.on("data", (bytes: Buffer) => this.#pass(bytes, server));
    server.on("data", (bytes: Buffer) => client.write(bytes));
    for (const [socket, other] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(socket.setNoDelay());
      socket.on("data", ({ length }) =>
        this.onData?.(socket === client ? "client" : "server", length, socket),
      );
      socket.on("end", () => other.end());
      socket.on("error", () => {
        if (this.#forgotten.has(socket)) return;
        if (this.isStalled) this.#toClose.push(other);
        else other.end();
      });
      if (this.isStalled) socket.pause();
    }
  }

  #pass(bytes: Buffer, server: Socket): void {
    if (this.#trap === undefined || !bytes.includes(this.#trap.text))
      return void server.write(bytes);
    const beforeSync = bytes.subarray(-SYNC.length).equals(SYNC) ? -SYNC.length : -1;
    const end = { request: 0, commit: beforeSync, answer: bytes.length }[this.#trap.moment];
    server.write(bytes.subarray(0, end));
    this.#heldBack = () => server.write(bytes.subarray(end));
    this.#trap = undefined;
    this.stall();
  }
}
