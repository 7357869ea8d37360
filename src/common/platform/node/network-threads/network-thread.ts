import type { Socket } from "node:net";
import { Worker } from "node:worker_threads";
import type { Handover } from "../../network-threads.ts";
import type { Connection, TlsListening, TlsServerOptions } from "../../network.ts";
import type { TcpConnection } from "../tcp-connection.ts";
import type { FromThread, ThreadMemory, ToThread } from "./messages.ts";
import { SharedPages } from "./shared-pages.ts";
import { closeIfUnclaimed, isUnclaimed, sendSocket, type MovedSocket } from "./socket-transfer.ts";
import { ThreadConnection, type OwningThread } from "./thread-connection.ts";
import { proveThread } from "./thread-proof.ts";

/** The shared memory of a thread. Only the part that has been in use at one time becomes resident. */
const RECEIVED_MEMORY_BYTES = 32 * 1024 * 1024;
const SENT_MEMORY_BYTES = 16 * 1024 * 1024;
/** A thread leaves little garbage, so a small heap for new objects saves memory and costs no time. */
const YOUNG_GENERATION_MB = 4;
/** After this time of delivering, the timers and the other sockets of the main thread get their turn. */
const DELIVERY_SLICE_MS = 5;

/** A listener whose handshakes run on threads. */
export interface TlsListener {
  readonly id: number;
  /** A renewal replaces this object. */
  options: TlsServerOptions;
  readonly accept: (connection: Connection) => void;
  readonly onFailed: TlsListening["onFailed"];
}

export interface ThreadEvents {
  /** Whether the thread must serve a test connection before it is ready. */
  needsProof(): boolean;
  /** The test connection has failed, and the thread has exited. */
  onProofFailed(error: Error): void;
  onReady(): void;
  /** The thread has exited without a call of `stop`. */
  onCrash(error: Error, connectionCount: number): void;
}

/** The main thread's side of one network thread. */
export class NetworkThread implements OwningThread {
  readonly receivedMemory = new SharedArrayBuffer(RECEIVED_MEMORY_BYTES);
  readonly sentPages = new SharedPages(new SharedArrayBuffer(SENT_MEMORY_BYTES));
  /** Resolves when the thread is ready or has exited. */
  readonly started: Promise<void>;
  /** Resolves when the thread has exited. */
  readonly exited: Promise<void>;
  /** Whether the thread has been given a socket since the pool last reset this flag. */
  wasUsed = true;
  readonly #worker: Worker;
  readonly #connections = new Map<number, ThreadConnection>();
  /** The listeners that the thread knows, with the certificates that it has of each. */
  readonly #listeners = new Map<number, { listener: TlsListener; options: TlsServerOptions }>();
  readonly #deliverable = new Set<ThreadConnection>();
  #isDeliveryScheduled = false;
  #unclaimed: MovedSocket[] = [];
  #outbox: ToThread[] = [];
  #state: "starting" | "proving" | "ready" | "stopped" = "starting";
  #nextId = 1;

  /** Throws if the system refuses another thread. */
  constructor(entry: URL, events: ThreadEvents) {
    const memory: ThreadMemory = { received: this.receivedMemory, sent: this.sentPages.memory };
    this.#worker = new Worker(entry, {
      workerData: memory,
      // Options such as --inspect and --import are meant for the main thread.
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: YOUNG_GENERATION_MB },
    });
    const started = Promise.withResolvers<void>();
    const exited = Promise.withResolvers<void>();
    this.started = started.promise;
    this.exited = exited.promise;
    let failure: Error | undefined;
    const fail = (error: Error): void => {
      failure ??= error;
      void this.#worker.terminate();
    };
    const becomeReady = (): void => {
      if (this.#state === "stopped") return;
      this.#state = "ready";
      started.resolve();
      events.onReady();
    };
    this.#worker.on("message", (messages: readonly FromThread[]) => {
      // After a lost message, later ones would leave a gap in the bytes of a connection.
      if (failure !== undefined) return;
      for (const message of messages) this.#handle(message);
      if (this.#state !== "starting") return;
      this.#state = "proving";
      if (events.needsProof()) proveThread(this.adopt.bind(this)).then(becomeReady, fail);
      else becomeReady();
    });
    this.#worker.on("messageerror", fail);
    this.#worker.on("error", (error: Error) => void (failure = error));
    // Until the exit the thread may still read the files and the memory of writes.
    this.#worker.on("exit", (code) => {
      const error = failure ?? new Error(`the network thread exited with the code ${code}`);
      const state = this.#state;
      this.#state = "stopped";
      if (state === "proving") events.onProofFailed(error);
      else if (state !== "stopped") events.onCrash(error, this.#connections.size);
      this.#closeConnections(error);
      started.resolve();
      exited.resolve();
    });
  }

  get isReady(): boolean {
    return this.#state === "ready";
  }

  get connectionCount(): number {
    return this.isReady ? this.#connections.size : 0;
  }

  get busyConnectionCount(): number {
    // The test connection is no reason to start another thread.
    if (!this.isReady) return 0;
    let count = 0;
    for (const connection of this.#connections.values()) if (connection.isCollecting) count++;
    return count;
  }

  /** Gives the thread a new socket for its TLS handshake. Returns false if the socket stays here. */
  handshake(socket: Socket, listener: TlsListener): boolean {
    const { id, options } = listener;
    if (this.#listeners.get(id)?.options !== options) {
      this.#listeners.set(id, { listener, options });
      this.post({ kind: "certificates", listener: id, options });
    }
    return this.#move(socket, (moved) => ({ kind: "handshake", listener: id, socket: moved }));
  }

  /** Moves a plain connection to the thread. Returns `undefined` if it stays here. */
  adopt(connection: TcpConnection, handover: Handover): ThreadConnection | undefined {
    const { receiver, missingBytes, frameBytesMax } = handover;
    const id = this.#nextId++;
    const hasMoved = connection.release((socket) =>
      this.#move(socket, (moved) => ({ kind: "adopt", id, socket: moved, missingBytes })),
    );
    if (!hasMoved) return undefined;
    const adopted = new ThreadConnection(this, id, connection);
    this.#connections.set(id, adopted);
    adopted.collect(receiver, frameBytesMax);
    adopted.start(receiver);
    return adopted;
  }

  /** Closes the connections of the thread, and ends it. */
  stop(): void {
    this.#state = "stopped";
    void this.#worker.terminate();
  }

  post(message: ToThread): void {
    if (this.#outbox.push(message) === 1) queueMicrotask(this.#flush);
  }

  schedule(connection: ThreadConnection): void {
    this.#deliverable.add(connection);
    if (this.#isDeliveryScheduled) return;
    this.#isDeliveryScheduled = true;
    setImmediate(this.#deliver);
  }

  readonly #flush = (): void => {
    if (this.#outbox.length === 0) return;
    this.#worker.postMessage(this.#outbox, []);
    this.#outbox = [];
  };

  /**
   * Connections take turns with one arrival each. This does not run in the handler of the messages, which Node calls up to a
   * thousand times in a row without a turn for timers.
   */
  readonly #deliver = (): void => {
    const untilMs = performance.now() + DELIVERY_SLICE_MS;
    for (const connection of this.#deliverable) {
      this.#deliverable.delete(connection);
      if (connection.deliverNext()) this.#deliverable.add(connection);
      // The thread sends a response while the main thread handles the next request.
      this.#flush();
      if (performance.now() >= untilMs) break;
    }
    this.#isDeliveryScheduled = this.#deliverable.size > 0;
    if (this.#isDeliveryScheduled) setImmediate(this.#deliver);
  };

  #move(socket: Socket, messageWith: (moved: MovedSocket) => ToThread): boolean {
    this.#flush();
    try {
      sendSocket(socket, (moved, transferList) => {
        this.#worker.postMessage([messageWith(moved)], transferList);
        this.#unclaimed = [...this.#unclaimed, moved].filter(isUnclaimed);
      });
    } catch {
      // The socket is closed, or the process has no descriptor left. The main thread can serve it all the same.
      return false;
    }
    this.wasUsed = true;
    return true;
  }

  #handle(message: FromThread): void {
    switch (message.kind) {
      case "ready":
        return;
      case "accepted": {
        const connection = new ThreadConnection(this, message.id, message.peer);
        this.#connections.set(message.id, connection);
        return this.#listeners.get(message.listener)!.listener.accept(connection);
      }
      case "refused": {
        const { listener } = this.#listeners.get(message.listener)!;
        return listener.onFailed(new Error(message.reason), message.client);
      }
      case "bytes":
      case "frame":
        return this.#connections.get(message.id)!.arrived(message);
      case "progress":
        return this.#connections.get(message.id)!.progressed();
      case "peer-ended":
        return this.#connections.get(message.id)!.peerEnded();
      case "sending":
        return this.#connections.get(message.id)!.sending();
      case "sent":
        return this.#connections.get(message.id)!.sent();
      case "closed": {
        const connection = this.#connections.get(message.id)!;
        this.#connections.delete(message.id);
        return connection.closed(
          message.reason === undefined ? undefined : new Error(message.reason),
        );
      }
    }
  }

  #closeConnections(error: Error): void {
    for (const moved of this.#unclaimed) closeIfUnclaimed(moved);
    const connections = [...this.#connections.values()];
    this.#connections.clear();
    for (const connection of connections) connection.closed(error);
  }
}
