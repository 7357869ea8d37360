/**
 * The invariants of the README under generated orders of events. Both sides of a connection run on one thread, and the test
 * decides when a message arrives and what the socket does, because real threads and sockets cannot repeat an order.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { isRegion, type Chunk } from "../../file-region.ts";
import type { FrameReceiver } from "../../network-threads.ts";
import type { Connection } from "../../network.ts";
import { SimRandom } from "../../simulated/random.ts";
import type { FromThread, ToThread } from "./messages.ts";
import { ServedConnection, WINDOW_WEIGHT } from "./served-connection.ts";
import { bytesOfSpan, PAGE_BYTES, SharedPages, type Span } from "./shared-pages.ts";
import { ThreadConnection } from "./thread-connection.ts";

const ORDERS = 60;
const STEPS = 250;
const MEMORY_BYTES = 10 * PAGE_BYTES;
const PEER = { remoteAddress: "", remotePort: 0, localAddress: "", localPort: 0 };
/** Each connection writes the start of these bytes, which are also the content of its files. */
const content = Buffer.from(new Uint32Array(750_000).map((_, index) => index).buffer);
const readBuffer = new Uint8Array(PAGE_BYTES);

/** Overwrites what is freed, so that a later use gives wrong bytes. */
class OverwrittenPages extends SharedPages {
  override free(span: Span): void {
    bytesOfSpan(this.memory, span).fill(0xee);
    super.free(span);
  }
}

/** What the connections of one thread share. */
interface Thread {
  readonly random: SimRandom;
  readonly received: SharedPages;
  readonly sent: SharedPages;
}

/** A socket that only records its calls. */
class Socket implements Omit<Connection, keyof typeof PEER> {
  readonly pendingWriteBytes = 0;
  readonly writes: { readonly chunks: readonly Chunk[]; readonly done: () => void }[] = [];
  isPaused = false;
  state: "open" | "ending" | "destroyed" | "closed" = "open";

  start(): void {}

  write(chunks: readonly Chunk[], done: () => void): void {
    assert.notEqual(this.state, "ending", "the end must follow all writes");
    this.writes.push({ chunks, done });
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  end(): void {
    if (this.state === "open") this.state = "ending";
  }

  destroy(): void {
    if (this.state !== "closed") this.state = "destroyed";
  }
}

/** One connection from its peer to its receiver. */
class Link implements FrameReceiver {
  wholeFrames = 0;
  readonly #thread: Thread;
  readonly #socket = Object.assign(new Socket(), PEER);
  readonly #main: ThreadConnection;
  readonly #served: ServedConnection;
  readonly #toThread: ToThread[] = [];
  readonly #toMain: FromThread[] = [];
  readonly #buffer = Buffer.alloc(30_000);
  /** The bytes of the peer that the socket has not read, and those that the receiver has not taken. */
  #unread = Buffer.alloc(0);
  #undelivered = Buffer.alloc(0);
  #peer: "sending" | "ended" | "end read" | "end delivered" = "sending";
  #waitingWeight = 0;
  #writtenBytes = 0;
  #sentBytes = 0;
  /** The position in {@link content} at which each write ends that is not done. */
  readonly #openWrites: number[] = [];
  #state: "open" | "ended" | "reset" | "destroyed" = "open";
  #isScheduled = false;
  #isPaused = false;
  #isForgotten = false;
  #isClosed = false;

  constructor(thread: Thread) {
    this.#thread = thread;
    const { received, sent, random } = thread;
    const post = (message: FromThread): void => {
      // These messages depend on the machine's clock.
      if (message.kind === "progress" || message.kind === "sending") return;
      if ("weight" in message) this.#waitingWeight += message.weight;
      this.#toMain.push(message);
    };
    const serving = {
      pages: received,
      readBuffer,
      sentMemory: sent.memory,
      inspect: () => (random.chance(0.7) ? Float64Array.of(1) : undefined),
      post,
      postLater: post,
      forget: () => void (this.#isForgotten = true),
    };
    const owning = {
      receivedMemory: received.memory,
      sentPages: sent,
      post: (message: ToThread) => void this.#toThread.push(message),
      schedule: () => void (this.#isScheduled = true),
    };
    this.#served = new ServedConnection(serving, this.#socket, { id: 1, missingBytes: 0 });
    this.#main = new ThreadConnection(owning, 1, PEER);
    this.#main.collect(this, MEMORY_BYTES);
    this.#main.start(this);
  }

  // ---- the receiver

  receiveBuffer(): Uint8Array {
    return this.#buffer;
  }

  received(length: number): void {
    this.#take(this.#buffer.subarray(0, length));
  }

  receivedPartOfFrame(): void {}

  receivedFrame(frame: Buffer): boolean {
    assert.ok(!this.#isPaused, "a paused receiver must get no frame");
    if (this.#thread.random.chance(0.2)) {
      this.#pause();
      return false;
    }
    assert.equal(this.#undelivered.readInt32BE(), frame.length, "a frame must be whole");
    this.#undelivered = this.#undelivered.subarray(4);
    this.#take(frame);
    this.wholeFrames++;
    return true;
  }

  peerEnded(): void {
    assert.equal(this.#peer, "end read", "the peer's end must arrive once");
    if (this.#state !== "destroyed")
      assert.equal(this.#undelivered.length, 0, "the peer's end must follow all bytes");
    this.#peer = "end delivered";
  }

  closed(): void {
    assert.ok(!this.#isClosed, "a connection must close once");
    if (this.#state !== "destroyed")
      assert.notEqual(this.#peer, "end read", "the close must follow the peer's end");
    this.#isClosed = true;
  }

  #take(bytes: Buffer): void {
    const isWanted = !this.#isPaused && !this.#isClosed && this.#state !== "destroyed";
    assert.ok(isWanted, "a paused or closed receiver must get no bytes");
    const { random } = this.#thread;
    if (random.chance(0.2)) this.#pause();
    if (random.chance(0.02)) this.#destroy();
    // The thread continues while the receiver works.
    if (random.chance(0.3)) while (this.#toThread.length > 0) this.#handleOnThread();
    assert.ok(
      bytes.equals(this.#undelivered.subarray(0, bytes.length)),
      "the received bytes differ",
    );
    this.#undelivered = this.#undelivered.subarray(bytes.length);
  }

  // ---- what the server and the peer choose to do

  act(): void {
    const dice = this.#thread.random.below(100);
    if (dice < 35) this.#sendFrame();
    else if (dice < 60) this.#write();
    else if (dice < 67) this.#pause();
    else if (dice < 88) this.#resume();
    else if (dice < 92) this.#settle();
    else if (dice < 95) this.#peer = this.#peer === "sending" ? "ended" : this.#peer;
    else if (dice < 98) this.#end();
    else if (dice < 99) this.#destroy();
    else this.#reset();
  }

  #sendFrame(): void {
    if (this.#peer !== "sending" || this.#undelivered.length > MEMORY_BYTES) return;
    const { random } = this.#thread;
    const length = random.below(random.pick([10, 20_000, 300_000]));
    const head = Buffer.alloc(4);
    head.writeInt32BE(length);
    this.#undelivered = Buffer.concat([
      this.#undelivered,
      head,
      content.subarray(length, 2 * length),
    ]);
    this.#unread = this.#undelivered.subarray(-this.#unread.length - head.length - length);
  }

  #write(): void {
    if (this.#state !== "open") return;
    const { random } = this.#thread;
    const chunks = Array.from({ length: random.below(4) }, (): Chunk => {
      const position = this.#writtenBytes;
      const bytes = content.subarray(
        position,
        position + random.below(random.pick([2, 100, 30_000, 900_000])),
      );
      this.#writtenBytes += bytes.length;
      return random.chance(0.4) ? { descriptor: 0, position, length: bytes.length } : bytes;
    });
    const end = this.#writtenBytes;
    this.#openWrites.push(end);
    this.#main.write(chunks, () => {
      assert.equal(this.#openWrites.shift(), end, "writes must be done once and in order");
      const isUnused =
        this.#sentBytes >= end || (this.#isForgotten && this.#socket.writes.length === 0);
      assert.ok(isUnused, "a write must not be done while the thread may use it");
    });
  }

  #pause(): void {
    this.#isPaused = true;
    this.#main.pause();
  }

  #resume(): void {
    this.#isPaused = false;
    this.#main.resume();
  }

  #end(): void {
    if (this.#state === "open") this.#state = "ended";
    this.#main.end();
  }

  #destroy(): void {
    this.#state = "destroyed";
    this.#main.destroy();
  }

  #reset(): void {
    if (this.#state !== "destroyed") this.#state = "reset";
    this.#socket.destroy();
  }

  // ---- what happens by itself

  /** Runs one of the events that can happen now. Returns false if there is none. */
  advance(): boolean {
    const { state, writes, isPaused } = this.#socket;
    const events: (() => void)[] = [];
    if (this.#toThread.length > 0) events.push(() => this.#handleOnThread());
    if (this.#toMain.length > 0) events.push(() => this.#handleOnMain());
    if (this.#isScheduled) events.push(() => this.#deliver());
    // A read of a region can outlast its socket.
    if (writes.length > 0) events.push(() => this.#send());
    if (state === "destroyed" || (state === "ending" && writes.length === 0))
      events.push(() => this.#closeSocket());
    const hasInput = this.#unread.length > 0 || this.#peer === "ended";
    if (hasInput && !isPaused && (state === "open" || state === "ending"))
      events.push(() => this.#read());
    if (events.length > 0) this.#thread.random.pick(events)();
    return events.length > 0;
  }

  #read(): void {
    assert.ok(this.#waitingWeight < WINDOW_WEIGHT, "a full window must stop the reading");
    if (this.#unread.length === 0) {
      this.#peer = "end read";
      return this.#served.peerEnded();
    }
    const bytes = this.#unread.subarray(
      0,
      this.#thread.random.pick([3, 20_000, MEMORY_BYTES, MEMORY_BYTES]),
    );
    const count = bytes.copy(this.#served.receiveBuffer());
    this.#unread = this.#unread.subarray(count);
    this.#served.received(count);
  }

  #send(): void {
    const { chunks, done } = this.#socket.writes.shift()!;
    for (const chunk of chunks) {
      const position = this.#sentBytes;
      this.#sentBytes += chunk.length;
      const isNext = isRegion(chunk)
        ? chunk.position === position
        : content.subarray(position, this.#sentBytes).equals(chunk);
      assert.ok(isNext, "the sent bytes differ");
    }
    done();
  }

  #closeSocket(): void {
    this.#socket.state = "closed";
    this.#served.closed();
  }

  #deliver(): void {
    this.#isScheduled = false;
    if (this.#main.deliverNext()) this.#isScheduled = true;
  }

  #handleOnThread(): void {
    const message = this.#toThread.shift()!;
    const served = this.#isForgotten ? undefined : this.#served;
    if (message.kind === "taken") {
      this.#waitingWeight -= message.weight;
      if (message.frame !== undefined) this.#thread.received.free(message.frame);
      served?.taken(message.weight);
    } else if (message.kind === "collect") served?.collect(message.frameBytesMax);
    else if (message.kind === "write") served?.write(message.piece);
    else if (message.kind === "end" || message.kind === "destroy") served?.[message.kind]();
  }

  #handleOnMain(): void {
    const message = this.#toMain.shift()!;
    if (message.kind === "bytes" || message.kind === "frame") this.#main.arrived(message);
    else if (message.kind === "peer-ended") this.#main.peerEnded();
    else if (message.kind === "sent") this.#main.sent();
    else if (message.kind === "closed") this.#main.closed(undefined);
  }

  /** Runs only this connection until nothing happens, because it must never wait for another one. */
  #settle(): void {
    while (this.advance());
    assert.deepEqual(
      [this.#openWrites, this.#main.pendingWriteBytes],
      [[], 0],
      "all writes must be done",
    );
    if (this.#state === "open" || this.#state === "ended")
      assert.equal(this.#sentBytes, this.#writtenBytes, "all bytes must be sent");
    if (this.#isPaused && this.#undelivered.length > 0 && this.#state !== "destroyed") return;
    assert.equal(this.#isClosed, this.#state !== "open", "the receiver must learn of the close");
    if (this.#isClosed) return;
    assert.equal(this.#undelivered.length, 0, "all bytes must arrive");
    assert.match(this.#peer, /sending|end delivered/, "the receiver must learn of the peer's end");
  }

  finish(): void {
    this.#settle();
    this.#end();
    while (!this.#isClosed) {
      this.#resume();
      this.#settle();
    }
  }
}

test("connections keep their invariants in generated orders of events, and free all shared memory", () => {
  const [receivedMemory, sentMemory] = [
    new SharedArrayBuffer(MEMORY_BYTES),
    new SharedArrayBuffer(MEMORY_BYTES),
  ];
  let wholeFrames = 0;
  for (let seed = 1; seed <= ORDERS; seed++) {
    const random = new SimRandom(seed);
    const thread = {
      random,
      received: new OverwrittenPages(receivedMemory),
      sent: new OverwrittenPages(sentMemory),
    };
    const links = [new Link(thread), new Link(thread)];
    const actChance = random.pick([0.1, 0.3]);
    for (let step = 0; step < STEPS; step++) {
      const link = random.pick(links);
      if (random.chance(actChance) || !link.advance()) link.act();
    }
    for (const link of links) {
      link.finish();
      wholeFrames += link.wholeFrames;
    }
    for (const pages of [thread.received, thread.sent])
      assert.ok(pages.allocate(MEMORY_BYTES), `seed ${seed} must free all shared memory`);
  }
  assert.ok(wholeFrames > ORDERS, `only ${wholeFrames} frames arrived whole`);
});
