import type { Chunk } from "../../file-region.ts";
import type { FrameInspector } from "../../network-threads.ts";
import type { Connection, Receiver } from "../../network.ts";
import { WriteWatch } from "../../write-watch.ts";
import { nodeClock } from "../clock.ts";
import { TcpConnection } from "../tcp-connection.ts";
import { FrameCollector, type CollectorMemory } from "./frame-collector.ts";
import type { FromThread, Piece } from "./messages.ts";
import { bytesOfSpan, type Span } from "./shared-pages.ts";

/** Reading pauses while this much weight waits for the main thread. The weight of ordinary bytes is their number. */
export const WINDOW_WEIGHT = 128 * 1024;
/** A message takes memory of its own, however few bytes it has. */
const MESSAGE_WEIGHT_MIN = 1024;
/** A byte of a frame weighs less, because the shared memory has a bound of its own. */
const FRAME_BYTES_PER_WEIGHT = 8;

/** A write of up to this size holds so little memory that the main thread need not hear of its end at once. */
const SMALL_WRITE_BYTES = 4096;

/** While a frame arrives, the main thread hears of it this often, so that it does not take the connection for idle. */
const PROGRESS_MS = 100;

/** The parts of a thread that all its connections share. */
export interface ServingThread extends CollectorMemory {
  readonly sentMemory: SharedArrayBuffer;
  readonly inspect: FrameInspector;
  post(message: FromThread): void;
  /** The message waits a few milliseconds for the next one, which usually saves waking the main thread. The order is kept. */
  postLater(message: FromThread): void;
  forget(id: number): void;
}

export interface ServedConnectionOptions {
  readonly id: number;
  /** The number of bytes that the main thread still lacks of the frame that is arriving. */
  readonly missingBytes: number;
}

/** A connection on its network thread. `ThreadConnection` stands for it on the main thread. */
export class ServedConnection implements Receiver {
  readonly #id: number;
  readonly #connection: Connection;
  readonly #thread: ServingThread;
  readonly #collector: FrameCollector;
  readonly #watch = new WriteWatch(nodeClock, () =>
    this.#thread.post({ kind: "sending", id: this.#id }),
  );
  #waitingWeight = 0;
  #isPaused = false;
  #progressMs = -Infinity;
  #openWrites = 0;
  /** Set when the socket has closed. */
  #closure: { readonly reason: string | undefined } | undefined;

  constructor(
    thread: ServingThread,
    connection: Connection,
    { id, missingBytes }: ServedConnectionOptions,
  ) {
    this.#id = id;
    this.#connection = connection;
    this.#thread = thread;
    this.#collector = new FrameCollector(
      thread,
      { bytes: (bytes) => this.#postBytes(bytes), frame: (frame) => this.#postFrame(frame) },
      missingBytes,
    );
  }

  collect(frameBytesMax: number): void {
    this.#collector.frameBytesMax = frameBytesMax;
  }

  receiveBuffer(): Uint8Array {
    const place = this.#collector.receiveBuffer();
    const isReadByNode = this.#connection instanceof TcpConnection;
    return isReadByNode && this.#collector.isWithinFrame ? seemingUnshared(place) : place;
  }

  received(length: number): void {
    this.#collector.received(length);
    if (!this.#collector.isWithinFrame) return;
    const nowMs = performance.now();
    if (nowMs - this.#progressMs < PROGRESS_MS) return;
    this.#progressMs = nowMs;
    this.#thread.post({ kind: "progress", id: this.#id });
  }

  peerEnded(): void {
    this.#thread.post({ kind: "peer-ended", id: this.#id });
  }

  taken(weight: number): void {
    this.#waitingWeight -= weight;
    if (!this.#isPaused || this.#waitingWeight >= WINDOW_WEIGHT) return;
    this.#isPaused = false;
    this.#connection.resume();
  }

  write({ bytes, parts }: Piece): void {
    if (this.#closure !== undefined) return;
    const all = bytes instanceof Uint8Array ? bytes : bytesOfSpan(this.#thread.sentMemory, bytes);
    let at = 0;
    const chunks = parts.map((part): Chunk => {
      if (typeof part !== "number") return part;
      at += part;
      return all.subarray(at - part, at);
    });
    this.#openWrites++;
    const isSmall = chunks.length === 1 && chunks[0]!.length <= SMALL_WRITE_BYTES;
    this.#connection.write(chunks, () => this.#written(isSmall));
    this.#watch.written(this.#connection, chunks);
  }

  end(): void {
    this.#connection.end();
  }

  destroy(): void {
    this.#connection.destroy();
  }

  closed(error?: Error): void {
    this.#closure = { reason: error?.message };
    this.#collector.close();
    this.#watch.close();
    this.#reportClosed();
  }

  #written(isSmall: boolean): void {
    this.#openWrites--;
    const message = { kind: "sent", id: this.#id } as const;
    if (isSmall) this.#thread.postLater(message);
    else this.#thread.post(message);
    this.#reportClosed();
  }

  /** The main thread closes the files of regions after this message, so it waits until no write can use them. */
  #reportClosed(): void {
    if (this.#closure === undefined || this.#openWrites > 0) return;
    this.#thread.forget(this.#id);
    this.#thread.post({ kind: "closed", id: this.#id, reason: this.#closure.reason });
  }

  #postBytes(bytes: Uint8Array): void {
    const weight = this.#addWeight(bytes.length);
    // A message carries the whole memory behind a view, so the bytes need an array of their own.
    this.#thread.post({ kind: "bytes", id: this.#id, weight, bytes: new Uint8Array(bytes) });
  }

  #postFrame(frame: Span): void {
    const { inspect, pages } = this.#thread;
    const findings = inspect(bytesOfSpan(pages.memory, frame));
    const weight = this.#addWeight(Math.ceil(frame.length / FRAME_BYTES_PER_WEIGHT));
    this.#thread.post({ kind: "frame", id: this.#id, weight, frame, findings });
  }

  #addWeight(bytes: number): number {
    const weight = Math.max(bytes, MESSAGE_WEIGHT_MIN);
    this.#waitingWeight += weight;
    if (!this.#isPaused && this.#waitingWeight >= WINDOW_WEIGHT) {
      this.#isPaused = true;
      this.#connection.pause();
    }
    return weight;
  }
}

const UNSHARED = { value: new ArrayBuffer(0) };

/**
 * Node 26.15 checks whether the `buffer` of a view is detached before it reads into the view, and that check throws for shared
 * memory, which cannot be detached. The read itself does not use this property, which `thread-proof.ts` confirms.
 */
function seemingUnshared({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return Object.defineProperty(new Uint8Array(buffer, byteOffset, length), "buffer", UNSHARED);
}
