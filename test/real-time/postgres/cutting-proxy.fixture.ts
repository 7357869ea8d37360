import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** Where a connection is cut: before the server gets a statement, or before the client gets its answer. */
interface Cut {
  readonly statement: RegExp;
  readonly before: "request" | "answer";
  times: number;
}

/** A proxy in front of PostgreSQL that closes connections. */
export class CuttingProxy implements AsyncDisposable {
  readonly #server = createServer((client) => this.#accept(client));
  readonly #sockets = new Set<Socket>();
  readonly #target: number;
  #cut: Cut | undefined;
  port = 0;

  private constructor(target: number) {
    this.#target = target;
  }

  static async open(target: number): Promise<CuttingProxy> {
    const proxy = new CuttingProxy(target);
    await proxy.listen();
    return proxy;
  }

  get cutsLeft(): number {
    return this.#cut?.times ?? 0;
  }

  cutAt(statement: RegExp, before: Cut["before"], times = 1): void {
    this.#cut = { statement, before, times };
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(this.port, "127.0.0.1"), "listening");
    this.port = (this.#server.address() as AddressInfo).port;
  }

  /** Closes all connections, and refuses new ones until `listen`. */
  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), "close");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #accept(client: Socket): void {
    const server = connect(this.#target, "127.0.0.1");
    let losesAnswer = false;
    client.on("data", (bytes: Buffer) => {
      const cut = this.#cut;
      if (cut !== undefined && cut.times > 0 && cut.statement.test(bytes.toString("latin1"))) {
        cut.times--;
        if (cut.before === "request") return void client.destroy();
        losesAnswer = true;
      }
      server.write(bytes);
    });
    server.on("data", (bytes: Buffer) => (losesAnswer ? client.destroy() : client.write(bytes)));
    for (const [socket, other] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(socket.setNoDelay());
      socket.on("error", () => undefined).on("close", () => other.end());
    }
  }
}
