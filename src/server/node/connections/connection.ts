import { VerifiedBatches } from "../../broker/produce/verified-batches.ts";
import { ANONYMOUS, type Principal } from "../../broker/request/request-context.ts";
import { assert } from "../../../common/core/assert.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import { hasNoRegion, type Chunk } from "../../../common/platform/file-region.ts";
import type { FrameReceiver } from "../../../common/platform/network-threads.ts";
import type { Connection } from "../../../common/platform/network.ts";
import { WriteWatch } from "../../../common/platform/write-watch.ts";
import { REQUEST_HEAP_FACTOR_MAX } from "../../../common/protocol/reader.ts";
import type { ConnectionLoad, ThreadPlacement } from "../network-threads/thread-placement.ts";
import { IncomingFrames } from "./incoming-frames.ts";
import type { MemoryHolder, ReceiveBuffers } from "./receive-buffers.ts";
import type { UnreadAnswers } from "./unread-answers.ts";

/** Requests of one connection that wait for their responses; at this number reading pauses. */
export const IN_FLIGHT_REQUESTS_MAX = 1000;
/** Bytes of these requests, without the first of them. */
const IN_FLIGHT_BYTES_MAX = 1024 * 1024;
/** A decoded request takes at most this many times its size. */
const DECODED_FACTOR = REQUEST_HEAP_FACTOR_MAX;
/** Bytes of responses that a client has not read; at this number reading from it pauses. */
export const UNREAD_RESPONSE_BYTES_MAX = 4 * 1024 * 1024;
/** How long the requests of one connection are handled before other connections get their turn. */
const HANDLING_SLICE_MS = 5;
/** Responses that take no more than this together are copied into one buffer: writing many costs more. */
const JOINED_BYTES_MAX = 16 * 1024;
/** How long a client may take to read the last response and to close its side. */
export const LINGER_MS = 2000;

/** A response, and a callback for when it has left the process. */
export interface Reply {
  readonly chunks: readonly Chunk[];
  readonly onSent: (() => void) | undefined;
}

/** The result of a request: a response, none (Produce with acks=0), or the end of the connection. */
export type Outcome = Reply | "none" | "close";

/**
 * Handles a request and responds to `exchange` once, now or later. The frame's memory is used again after
 * the call returns: copy what is needed longer.
 */
export type FrameHandler = (frame: Buffer, exchange: Exchange) => void;

/** Shared by all connections of a listener. */
export interface ConnectionHost {
  readonly buffers: ReceiveBuffers;
  readonly answers: UnreadAnswers;
  readonly clock: Clock;
  /** `socket.request.max.bytes`. */
  readonly frameBytesMax: number;
  /** `sasl.server.max.receive.size`, on listeners where clients log in. */
  readonly loginFrameBytesMax?: number | undefined;
  /** Without it the connections stay on the main thread. */
  readonly placement?: ThreadPlacement | undefined;
  readonly onFrame: FrameHandler;
  /** The length of a frame is negative or too large; `start` holds the first bytes received. */
  readonly onBadFrame: (connection: ClientConnection, start: Buffer) => void;
  /** A connection is closed because memory is short. */
  readonly onMemoryShort: (connection: ClientConnection, reason: string) => void;
  readonly onLoggedIn?: (connection: ClientConnection) => void;
  readonly onClosed: (connection: ClientConnection, error?: Error) => void;
}

/** A received request. Responses are sent in the order of the requests. */
export class Exchange {
  readonly connection: ClientConnection;
  /** Set for a produce request that a network thread has received. */
  readonly verifiedBatches: VerifiedBatches | undefined;
  /** The next request of the connection. */
  next: Exchange | undefined;
  /** Called if the connection ends before the response. */
  onClosed: (() => void) | undefined;
  /** Called when the responses to all earlier requests are ready, or if the connection ends before that. */
  onTurn: (() => void) | undefined;
  #outcome: Outcome | undefined;
  readonly #frameBytes: number;
  #keptBytes = 0;
  #holdsNext = false;

  constructor(connection: ClientConnection, frameBytes: number, verifiedBatches?: VerifiedBatches) {
    this.connection = connection;
    this.verifiedBatches = verifiedBatches;
    this.#frameBytes = frameBytes;
  }

  get outcome(): Outcome | undefined {
    return this.#outcome;
  }

  /** Whether later requests of the connection wait for this response. */
  get holdsNext(): boolean {
    return this.#holdsNext && this.#outcome === undefined;
  }

  /** Later requests of the connection are handled after this response, as in Kafka. */
  holdNext(): void {
    this.#holdsNext = true;
  }

  /** Resolves when this response is the next one to be sent, or the connection has ended. Later requests wait too. */
  waitForTurn(): Promise<void> {
    this.holdNext();
    return new Promise((resolve) => {
      this.onTurn = resolve;
    });
  }

  /** Later requests need not wait any longer. From now on this one counts like any request that waits. */
  releaseNext(): void {
    if (!this.holdsNext || this.connection.isClosed) return;
    this.#holdsNext = false;
    this.#letGo();
    this.park();
    this.connection.released();
  }

  /** The handler responds later. Until then the request counts as memory for requests. */
  park(): void {
    this.#keptBytes = this.#holdsNext ? this.#frameBytes : this.#frameBytes * DECODED_FACTOR;
    this.connection.keep(this.#frameBytes, this.#keptBytes);
  }

  /** Sets the response. Later calls are ignored. */
  respond(outcome: Outcome): void {
    if (this.#outcome !== undefined) return;
    this.#outcome = outcome;
    this.onClosed = undefined;
    this.#letGo();
    this.connection.answered(this);
  }

  /** The connection has ended: releases the response, or tells the handler. Called once. */
  drop(): void {
    const outcome = this.#outcome;
    if (typeof outcome === "object") outcome.onSent?.();
    if (outcome !== undefined) return;
    this.onClosed?.();
    this.onTurn?.();
    // A handler that holds back later requests still runs, and responds at its end.
    if (!this.#holdsNext) this.#letGo();
  }

  #letGo(): void {
    if (this.#keptBytes > 0) this.connection.letGo(this.#frameBytes, this.#keptBytes);
    this.#keptBytes = 0;
  }
}

/** The connection of one client. Requests are handled as they arrive, responses are sent in their order. */
export class ClientConnection implements FrameReceiver, MemoryHolder {
  /** When bytes were last received or sent, by the monotonic clock. */
  lastActiveMs: number;
  frameBeganMs: number;
  /** The client has not sent a byte yet. */
  isSilent = true;
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** Who the client is. A login changes it. */
  principal: Principal;

  /** The socket's connection, which is replaced when the socket moves to a network thread. */
  #connection: Connection;
  /** How busy the connection is; `undefined` until the client has logged in, and on a node without network threads. */
  #load: ConnectionLoad | undefined;
  #threadState: "main" | "moving" | "moved" = "main";
  readonly #host: ConnectionHost;
  readonly #frames: IncomingFrames;
  /** The first and the last request whose responses are not in `#out`, and their number. */
  #oldest: Exchange | undefined;
  #newest: Exchange | undefined;
  #inFlight = 0;
  /** What the next write will send. */
  #out: Chunk[] | undefined;
  #outBytes = 0;
  /** Bytes of `#out` without records, which `broker/fetch/memory.ts` counts. */
  #outCounted = 0;
  #outSent: (() => void)[] | undefined;
  /** Writes that have not left the process, and when the client last read some of them or the first one was made. */
  #unsentWrites = 0;
  #unsentSinceMs = 0;
  #writeWatch: WriteWatch | undefined;
  #handling = false;
  #paused = false;
  /** Reading is paused because memory is short, or because other connections have their turn. */
  #waitingForMemory = false;
  #yielding = false;
  /** Whether the buffers count this connection as a holder of memory. */
  #isHolder = false;
  /** No more requests are read; the connection ends when the received ones are answered. */
  #finishing = false;
  /** The client has closed its side, and all its bytes have arrived. */
  #hasPeerEnded = false;
  /** No more requests are handled; the last responses may still be on their way. */
  #closed = false;
  /** What ends with the connection. */
  #endings: Map<string, () => void> | undefined;
  /** The connection has ended. */
  #gone = false;
  #lingerTimer: Timer | undefined;
  /** Until then no requests are handled, because the client has exceeded a quota. By the monotonic clock. */
  #mutedUntilMs = 0;
  #muteTimer: Timer | undefined;
  /** Bytes of requests that wait for their responses. */
  #inFlightBytes = 0;
  /** Bytes of responses that the client has not read, without records. */
  #unreadBytes = 0;

  constructor(connection: Connection, host: ConnectionHost) {
    this.#connection = connection;
    this.#host = host;
    this.#frames = new IncomingFrames(host.buffers, host.loginFrameBytesMax ?? host.frameBytesMax);
    if (host.loginFrameBytesMax === undefined) this.#load = host.placement?.newLoad(connection);
    this.remoteAddress = connection.remoteAddress;
    this.remotePort = connection.remotePort;
    this.principal = ANONYMOUS;
    this.lastActiveMs = host.clock.monotonicMs();
    this.frameBeganMs = this.lastActiveMs;
  }

  start(): void {
    this.#connection.start(this);
  }

  /** The client has logged in, and may send large requests. */
  loggedInAs(principal: Principal): void {
    this.principal = principal;
    this.#host.onLoggedIn?.(this);
    this.#frames.frameBytesMax = this.#host.frameBytesMax;
    this.#load ??= this.#host.placement?.newLoad(this.#connection);
  }

  /** Whether a response may contain regions of files. */
  get sendsRegions(): boolean {
    return this.#connection.sendsRegions === true;
  }

  get encryptsRegions(): boolean {
    return this.#connection.encryptsRegions === true;
  }

  get copiesRegions(): boolean {
    return this.#connection.copiesRegions === true;
  }

  get whyNoRegions(): string | undefined {
    return this.#connection.whyNoRegions;
  }

  /** Whether requests are no longer handled. */
  get isClosed(): boolean {
    return this.#closed;
  }

  /** Whether nothing has happened since then, and nothing is due. */
  isIdleSince(monotonicMs: number): boolean {
    const isWaiting = !this.#closed && (this.#inFlight > 0 || this.#mutedUntilMs > 0);
    return this.lastActiveMs < monotonicMs && !isWaiting;
  }

  get inFlightRequests(): number {
    return this.#inFlight;
  }

  /** Whether a response is still to be made or sent. */
  get isBusy(): boolean {
    if (this.#gone) return false;
    const isAnswering = !this.#closed && this.inFlightRequests > 0;
    return isAnswering || this.#connection.pendingWriteBytes > 0;
  }

  /** Since when the client has read nothing, by the monotonic clock; `undefined` if it has read everything. */
  get unsentSinceMs(): number | undefined {
    return this.#unsentWrites === 0 ? undefined : this.#unsentSinceMs;
  }

  /** Handles no requests for this time (KIP-219). Responses are sent meanwhile. */
  mute(durationMs: number): void {
    const { clock } = this.#host;
    const untilMs = clock.monotonicMs() + durationMs;
    if (untilMs <= this.#mutedUntilMs || this.#gone) return;
    this.#mutedUntilMs = untilMs;
    this.#muteTimer?.cancel();
    this.#muteTimer = clock.setTimer(durationMs, () => {
      this.#mutedUntilMs = 0;
      this.lastActiveMs = clock.monotonicMs();
      this.#resumeIfPossible();
    });
  }

  /** Reads no more requests, and ends when the received ones are answered and the responses sent. */
  finish(): void {
    if (this.#closed || this.#finishing) return;
    this.#finishing = true;
    this.#pause();
    this.#endWhenFinished();
  }

  destroy(): void {
    this.#closed = true;
    this.#connection.destroy();
  }

  // ---- receiving

  receiveBuffer(): Uint8Array {
    return this.#frames.place(this.#paused);
  }

  received(length: number): void {
    if (this.#closed) return;
    this.lastActiveMs = this.#host.clock.monotonicMs();
    this.isSilent = false;
    this.#frames.arrived(length);
    this.#handleFrames(this.lastActiveMs);
    this.#moveIfBusy();
  }

  receivedPartOfFrame(): void {
    this.lastActiveMs = this.#host.clock.monotonicMs();
  }

  receivedFrame(frame: Buffer, findings: Float64Array): boolean {
    if (this.#closed || this.#finishing) return true;
    assert(this.#frames.isEmpty, "a frame of a network thread must not overtake earlier bytes");
    if (this.#mustWait()) {
      this.#pause();
      return false;
    }
    const { clock } = this.#host;
    this.lastActiveMs = clock.monotonicMs();
    this.#handling = true;
    this.#handle(frame, new VerifiedBatches(frame, findings));
    this.#handling = false;
    this.#flush(clock.monotonicMs());
    return true;
  }

  peerEnded(): void {
    this.#hasPeerEnded = true;
    this.#endAfterLastRequest();
  }

  whenClosed(key: string, run: () => void): void {
    this.#endings ??= new Map();
    this.#endings.set(key, run);
  }

  closed(error?: Error): void {
    if (this.#gone) return;
    this.#gone = true;
    for (const run of this.#endings?.values() ?? []) run();
    this.#closed = true;
    this.#lingerTimer?.cancel();
    this.#writeWatch?.close();
    this.#muteTimer?.cancel();
    this.#frames.clear();
    this.#noteHolding();
    this.#host.answers.remove(this.#unreadBytes);
    const sent = this.#outSent;
    this.#outSent = undefined;
    callAll(sent);
    let exchange = this.#oldest;
    this.#oldest = undefined;
    this.#newest = undefined;
    this.#inFlight = 0;
    for (; exchange !== undefined; exchange = exchange.next) exchange.drop();
    this.#host.onClosed(this, error);
  }

  get frameBytes(): number {
    return this.#frames.frameBytes;
  }

  get heldBytes(): number {
    return this.#frames.heldBytes;
  }

  resumeReading(): void {
    this.#waitingForMemory = false;
    this.frameBeganMs = this.#host.clock.monotonicMs();
    this.#resumeIfPossible();
  }

  giveUp(): void {
    if (this.#gone) return;
    this.#host.onMemoryShort(this, "its request takes too long to arrive while others wait");
    this.destroy();
  }

  /**
   * Handles the received frames. Returns false if it had to stop before the last one; reading is paused
   * then, and {@link #resumeIfPossible} is called when the reason has gone. `startMs` is the time.
   */
  #handleFrames(startMs: number): boolean {
    const { clock } = this.#host;
    let nowMs = startMs;
    let isThrough = true;
    this.#handling = true;
    while (!this.#closed && !this.#finishing) {
      if (this.#mustWait()) {
        // An idle connection is still read, because that shows when the client closes it.
        if (this.#frames.isEmpty) break;
        this.#pause();
        isThrough = false;
        break;
      }
      const frame = this.#frames.next();
      if (frame === undefined) break;
      if (frame === "bad") {
        this.#host.onBadFrame(this, this.#frames.peek());
        this.#refuse();
        break;
      }
      this.#handle(frame);
      nowMs = clock.monotonicMs();
      this.frameBeganMs = nowMs;
      if (nowMs - startMs >= HANDLING_SLICE_MS) {
        this.#yield();
        isThrough = false;
        break;
      }
    }
    this.#handling = false;
    this.#flush(nowMs);
    this.#settle();
    if (this.#hasPeerEnded) this.#endAfterLastRequest();
    return isThrough;
  }

  #handle(frame: Buffer, verifiedBatches?: VerifiedBatches): void {
    const exchange = new Exchange(this, frame.length, verifiedBatches);
    if (this.#newest === undefined) this.#oldest = exchange;
    else this.#newest.next = exchange;
    this.#newest = exchange;
    this.#inFlight++;
    this.#load?.requested(frame.length, this.lastActiveMs);
    this.#host.onFrame(frame, exchange);
    if (exchange.outcome === undefined) exchange.park();
  }

  /** Offers a busy connection to the network threads, in a turn in which its socket is not being read. */
  #moveIfBusy(): void {
    if (this.#threadState !== "main" || this.#load?.shouldMove !== true) return;
    this.#threadState = "moving";
    this.#host.clock.defer(() => {
      const { missingBytes } = this.#frames;
      const { frameBytesMax, placement } = this.#host;
      const canMove = !this.#closed && !this.#paused && this.#unsentWrites === 0;
      const moved =
        canMove && missingBytes !== undefined
          ? placement?.take(this.#connection, { receiver: this, missingBytes, frameBytesMax })
          : undefined;
      this.#connection = moved ?? this.#connection;
      this.#threadState = moved === undefined ? "main" : "moved";
    });
  }

  /** Gives other connections a turn, then goes on. */
  #yield(): void {
    if (this.#yielding) return;
    this.#yielding = true;
    this.#pause();
    this.#host.clock.defer(() => {
      this.#yielding = false;
      this.#resumeIfPossible();
    });
  }

  /** Keeps the frames that can't be handled yet, if there is memory for them. */
  #settle(): void {
    const { buffers } = this.#host;
    if (this.#closed || this.#finishing) {
      this.#frames.clear();
      this.#noteHolding();
      return;
    }
    if (!this.#frames.isHolding) this.frameBeganMs = this.lastActiveMs;
    this.#frames.settle();
    this.#noteHolding();
    this.#waitingForMemory = false;
    if (!this.#isHolder) return;
    if (this.#mustWait()) {
      // The connection asks for memory again when it can go on.
      buffers.stepBack(this);
      return;
    }
    if (buffers.mayReadOn(this)) return;
    if (buffers.isOverdrawn) {
      this.#host.onMemoryShort(this, "queued.max.request.bytes is used up");
      this.destroy();
      return;
    }
    this.#waitingForMemory = true;
    this.#pause();
  }

  #noteHolding(): void {
    const { isHolding } = this.#frames;
    if (isHolding === this.#isHolder) return;
    this.#isHolder = isHolding;
    if (isHolding) this.#host.buffers.hold(this);
    else this.#host.buffers.release(this);
  }

  #mustWait(): boolean {
    const { answers, buffers } = this.#host;
    return (
      this.#mutedUntilMs > 0 ||
      this.#newest?.holdsNext === true ||
      this.inFlightRequests >= IN_FLIGHT_REQUESTS_MAX ||
      this.#inFlightBytes > (buffers.isUsedUp ? 0 : IN_FLIGHT_BYTES_MAX) ||
      (this.#unreadBytes + this.#outBytes > 0 && answers.isShort) ||
      this.#outBytes + this.#connection.pendingWriteBytes > UNREAD_RESPONSE_BYTES_MAX
    );
  }

  #pause(): void {
    if (this.#paused) return;
    this.#paused = true;
    this.#connection.pause();
  }

  /** Handles the waiting frames and reads on, unless there is still a reason to wait. */
  #resumeIfPossible(): void {
    if (!this.#paused || this.#handling || this.#closed || this.#finishing) return;
    if (this.#yielding || (this.#mustWait() && !this.#frames.isEmpty)) return;
    const isThrough = this.#handleFrames(this.#host.clock.monotonicMs());
    if (!isThrough || this.#closed || this.#finishing || this.#waitingForMemory) return;
    this.#paused = false;
    this.#connection.resume();
  }

  // ---- answering

  /** A request waits for its response, and takes `keptBytes` of memory. */
  keep(frameBytes: number, keptBytes: number): void {
    this.#inFlightBytes += frameBytes;
    this.#host.buffers.keep(keptBytes);
  }

  /** Releases the memory of a request that has its response. */
  letGo(frameBytes: number, keptBytes: number): void {
    this.#inFlightBytes -= frameBytes;
    this.#host.buffers.letGo(keptBytes);
  }

  /** A request no longer holds back those behind it. */
  released(): void {
    this.#resumeIfPossible();
  }

  /** A request of this connection has its outcome. */
  answered(exchange: Exchange): void {
    if (this.#gone) exchange.drop();
    else if (this.#oldest === exchange && !this.#closed) this.#collect();
    else this.#resumeIfPossible();
  }

  /** Adds the responses whose turn has come to the next write. */
  #collect(): void {
    for (let exchange = this.#oldest; exchange !== undefined; exchange = this.#oldest) {
      const { outcome, next } = exchange;
      if (outcome === undefined) {
        exchange.onTurn?.();
        break;
      }
      this.#oldest = next;
      if (next === undefined) this.#newest = undefined;
      // Otherwise the garbage collector may keep the later requests as long as this one.
      exchange.next = undefined;
      this.#inFlight--;
      if (outcome === "none") continue;
      if (outcome === "close") {
        this.#refuse();
        return;
      }
      this.#addOut(outcome);
    }
    if (this.#handling) return;
    this.#flush(this.#host.clock.monotonicMs());
    if (this.#finishing) this.#endWhenFinished();
    else this.#resumeIfPossible();
  }

  #addOut({ chunks, onSent }: Reply): void {
    let bytes = 0;
    for (const chunk of chunks) {
      bytes += chunk.length;
      if (this.#out === undefined) this.#out = [chunk];
      else this.#out.push(chunk);
    }
    this.#outBytes += bytes;
    if (onSent === undefined) this.#outCounted += bytes;
    else if (this.#outSent === undefined) this.#outSent = [onSent];
    else this.#outSent.push(onSent);
  }

  #flush(nowMs: number): void {
    const out = this.#out;
    if (out === undefined) return;
    const isSmall = this.#outBytes <= JOINED_BYTES_MAX;
    const rest = isSmall && hasNoRegion(out) ? this.#sendSmall(out) : out;
    const sent = this.#outSent;
    this.#load?.responded(this.#outBytes, nowMs);
    this.#out = undefined;
    this.#outBytes = 0;
    this.#outSent = undefined;
    const counted = this.#outCounted;
    this.#outCounted = 0;
    if (rest !== undefined) {
      if (this.#unsentWrites++ === 0) this.#unsentSinceMs = nowMs;
      this.#write(rest, counted, sent);
      return;
    }
    this.lastActiveMs = nowMs;
    callAll(sent);
    this.#moveIfBusy();
  }

  /** Joins small responses and tries to send them at once. Returns the rest, or `undefined` if all bytes have left. */
  #sendSmall(out: readonly Uint8Array[]): Chunk[] | undefined {
    const bytes = out.length === 1 ? out[0]! : Buffer.concat(out, this.#outBytes);
    // A paused connection resumes in the callback of a write. Resuming here would nest the handling of its requests.
    const count = this.#paused ? 0 : (this.#connection.tryWrite?.(bytes) ?? 0);
    if (count === 0) return [bytes];
    return count < bytes.length ? [bytes.subarray(count)] : undefined;
  }

  /** `counted` of the bytes count as unread until the chunks have left the process. */
  #write(chunks: readonly Chunk[], counted: number, sent: (() => void)[] | undefined): void {
    const { answers, clock } = this.#host;
    this.#unreadBytes += counted;
    answers.add(counted);
    this.#connection.write(chunks, () => {
      this.#noteRead();
      this.#unsentWrites--;
      if (!this.#gone) {
        this.#unreadBytes -= counted;
        answers.remove(counted);
      }
      callAll(sent);
      this.#resumeIfPossible();
      this.#moveIfBusy();
    });
    if (this.#gone) return;
    this.#writeWatch ??= new WriteWatch(clock, () => this.#noteRead());
    this.#writeWatch.written(this.#connection, chunks);
  }

  #noteRead(): void {
    this.lastActiveMs = this.#host.clock.monotonicMs();
    this.#unsentSinceMs = this.lastActiveMs;
  }

  /** Sends the responses so far and ends the connection. Later requests are not handled. */
  #refuse(): void {
    this.#flush(this.#host.clock.monotonicMs());
    this.#closed = true;
    this.#endSoon();
  }

  #endWhenFinished(): void {
    if (this.#handling || this.#closed || this.inFlightRequests > 0) return;
    this.#stopHandling();
    this.#endSoon();
  }

  /**
   * Ends the connection of a client that has closed its side, but only when all its whole requests are handled: a producer with
   * `acks=0` closes as soon as it has sent. Responses that are not ready are dropped, because a fetch or a join could keep the
   * connection of a dead client for minutes.
   */
  #endAfterLastRequest(): void {
    if (this.#closed || (this.#frames.hasWholeFrame && !this.#finishing)) return;
    this.#stopHandling();
    this.#connection.end();
  }

  #stopHandling(): void {
    this.#closed = true;
    this.#frames.clear();
    this.#noteHolding();
  }

  /** Closes after the last response. A client that does not read it or does not close is cut off. */
  #endSoon(): void {
    this.#connection.end();
    this.#lingerTimer ??= this.#host.clock.setTimer(LINGER_MS, () => this.destroy());
  }
}

function callAll(callbacks: readonly (() => void)[] | undefined): void {
  if (callbacks === undefined) return;
  for (const callback of callbacks) callback();
}
