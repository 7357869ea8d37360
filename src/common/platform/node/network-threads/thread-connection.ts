import process from "node:process";
import { copyBytes } from "../../../core/bytes.ts";
import type { Chunk } from "../../file-region.ts";
import type { FrameReceiver } from "../../network-threads.ts";
import { notifyPeerEnd, type Connection, type Receiver } from "../../network.ts";
import { sendfile } from "../sendfile.ts";
import type { Arrival, Peer, ToThread } from "./messages.ts";
import { OutgoingPieces } from "./outgoing-pieces.ts";
import { bytesOfSpan, type SharedPages } from "./shared-pages.ts";

/** The parts of a thread that its connections use on the main thread. */
export interface OwningThread {
  readonly receivedMemory: SharedArrayBuffer;
  readonly sentPages: SharedPages;
  post(message: ToThread): void;
  /** Calls `deliverNext` of the connection in later turns, until that returns false. */
  schedule(connection: ThreadConnection): void;
}

/** The main thread's side of a connection whose socket belongs to a network thread. */
export class ThreadConnection implements Connection {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  readonly peerName: string | undefined;
  writeProgress = 0;
  readonly #id: number;
  readonly #thread: OwningThread;
  readonly #outgoing: OutgoingPieces;
  /** What the receiver has not taken yet. The thread's window bounds it. */
  readonly #inbox: Arrival[] = [];
  /** The number of bytes of the oldest arrival that the receiver has already. */
  #deliveredBytes = 0;
  /** The peer has closed its side, and the receiver does not know that yet. */
  #isPeerEndDue = false;
  #receiver: Receiver | undefined;
  #frameReceiver: FrameReceiver | undefined;
  #isPaused = false;
  #state: "open" | "ending" | "ended" | "destroyed" = "open";
  /** Set when the thread has closed the socket. The receiver learns of that after it has taken the inbox. */
  #closure: { readonly error: Error | undefined } | undefined;

  constructor(thread: OwningThread, id: number, peer: Peer) {
    this.#thread = thread;
    this.#id = id;
    this.#outgoing = new OutgoingPieces(thread.sentPages, (piece) =>
      thread.post({ kind: "write", id, piece }),
    );
    this.remoteAddress = peer.remoteAddress;
    this.remotePort = peer.remotePort;
    this.localAddress = peer.localAddress;
    this.localPort = peer.localPort;
    this.peerName = peer.peerName;
  }

  /** Whether the thread collects the large frames of this connection, as it does for busy connections. */
  get isCollecting(): boolean {
    return this.#frameReceiver !== undefined;
  }

  /** Only TLS connections have negative numbers. */
  get encryptsRegions(): boolean {
    return this.#id < 0;
  }

  get sendsRegions(): boolean {
    return this.whyNoRegions === undefined;
  }

  get whyNoRegions(): string | undefined {
    const calls = sendfile();
    return typeof calls === "string" ? calls : undefined;
  }

  get pendingWriteBytes(): number {
    return this.#outgoing.pendingBytes;
  }

  start(receiver: Receiver): void {
    this.#receiver = receiver;
    this.#thread.schedule(this);
  }

  collect(receiver: FrameReceiver, frameBytesMax: number): void {
    this.#frameReceiver = receiver;
    this.#thread.post({ kind: "collect", id: this.#id, frameBytesMax });
  }

  write(chunks: readonly Chunk[], done?: () => void): void {
    if (this.#state === "open" && this.#closure === undefined) this.#outgoing.add(chunks, done);
    else if (done !== undefined) process.nextTick(done);
  }

  pause(): void {
    this.#isPaused = true;
  }

  /** Delivers in a later turn, because the caller may be handling a request in memory that all connections share. */
  resume(): void {
    this.#isPaused = false;
    this.#thread.schedule(this);
  }

  end(): void {
    if (this.#state === "open") this.#state = "ending";
    this.#endAfterWrites();
  }

  destroy(): void {
    if (this.#state === "destroyed") return;
    this.#state = "destroyed";
    this.#thread.post({ kind: "destroy", id: this.#id });
    for (const arrival of this.#inbox.splice(0)) this.#confirm(arrival);
    this.#thread.schedule(this);
  }

  // ---- called for the messages of the thread

  arrived(arrival: Arrival): void {
    if (this.#state === "destroyed") {
      this.#confirm(arrival);
      return;
    }
    this.#inbox.push(arrival);
    this.#thread.schedule(this);
  }

  progressed(): void {
    this.#frameReceiver?.receivedPartOfFrame();
  }

  peerEnded(): void {
    this.#isPeerEndDue = true;
    this.#thread.schedule(this);
  }

  sending(): void {
    this.writeProgress++;
  }

  sent(): void {
    this.#outgoing.sent();
    this.#endAfterWrites();
  }

  closed(error: Error | undefined): void {
    this.#closure = { error };
    this.#outgoing.close();
    this.#thread.schedule(this);
  }

  /**
   * Gives the receiver the oldest arrival, or else the end of the connection. Returns whether more may follow. The order matters to a
   * producer with `acks=0`, which may close its connection as soon as it has sent.
   */
  deliverNext(): boolean {
    const receiver = this.#receiver;
    if (receiver === undefined) return false;
    if (this.#inbox.length === 0) {
      if (this.#isPeerEndDue) notifyPeerEnd(this, receiver);
      this.#isPeerEndDue = false;
      if (this.#closure === undefined) return false;
      this.#receiver = undefined;
      receiver.closed(this.#closure.error);
      return false;
    }
    if (this.#isPaused) return false;
    // The receiver may destroy the connection, which must not free a frame that is being handled.
    const arrival = this.#inbox.shift()!;
    const isTaken = this.#deliver(receiver, arrival);
    if (isTaken) this.#deliveredBytes = 0;
    if (isTaken || this.#state === "destroyed") this.#confirm(arrival);
    else this.#inbox.unshift(arrival);
    return isTaken;
  }

  /** Returns whether the receiver has taken the whole arrival. */
  #deliver(receiver: Receiver, arrival: Arrival): boolean {
    if (arrival.kind === "bytes") return this.#deliverBytes(receiver, arrival.bytes, 0);
    const frame = bytesOfSpan(this.#thread.receivedMemory, arrival.frame);
    if (arrival.findings !== undefined) {
      return this.#frameReceiver!.receivedFrame(frame, arrival.findings);
    }
    const length = Buffer.alloc(4);
    length.writeInt32BE(frame.length);
    return this.#deliverBytes(receiver, length, 0) && this.#deliverBytes(receiver, frame, 4);
  }

  /**
   * Copies bytes that begin at `start` within the oldest arrival. Like a socket it stops when the receiver pauses, because the
   * receiver's bound on memory relies on that.
   */
  #deliverBytes(receiver: Receiver, bytes: Uint8Array, start: number): boolean {
    while (this.#deliveredBytes < start + bytes.length) {
      if (this.#isPaused || this.#state === "destroyed") return false;
      const at = this.#deliveredBytes - start;
      const place = receiver.receiveBuffer();
      const part = bytes.subarray(at, at + place.length);
      copyBytes(part, place, 0);
      this.#deliveredBytes += part.length;
      receiver.received(part.length);
    }
    return true;
  }

  #confirm(arrival: Arrival): void {
    const frame = arrival.kind === "frame" ? arrival.frame : undefined;
    this.#thread.post({ kind: "taken", id: this.#id, weight: arrival.weight, frame });
  }

  #endAfterWrites(): void {
    if (this.#state !== "ending" || !this.#outgoing.isAllPosted) return;
    this.#state = "ended";
    this.#thread.post({ kind: "end", id: this.#id });
  }
}
