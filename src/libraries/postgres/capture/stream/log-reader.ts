import type { Attempt } from "../attempt.ts";
import type { Connection } from "../database/connection.ts";

/** Above this, the server waits for the capture. */
const QUEUE_BYTES_MAX = 1 << 20;
const STATUS_EVERY_MS = 5_000;
/** The default of PostgreSQL's own subscribers. */
const SILENT_MS_MAX = 60_000;
export const POSTGRES_EPOCH_MS = Date.UTC(2000, 0, 1);

/** Receives the messages of a slot, and tells the server which part of the log it may delete. */
export class LogReader {
  readonly #attempt: Attempt;
  readonly #replication: Connection;
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  #wanted = Infinity;
  #wake: (() => void) | undefined;
  #unansweredMs = 0;
  #storedLsn = 0n;

  constructor(attempt: Attempt, replication: Connection) {
    this.#attempt = attempt;
    this.#replication = replication;
    attempt.onEnd(() => this.#wake?.());
  }

  /** Streams from the position of the slot. */
  start(): void {
    const { settings, end } = this.#attempt;
    const { client } = this.#replication;
    client.connection.on("copyData", ({ chunk }: { chunk: Buffer }) => this.#receive(chunk));
    const options = `proto_version '1', publication_names '${settings.slot}', messages 'true'`;
    client
      .query(`START_REPLICATION SLOT ${settings.slot} LOGICAL 0/0 (${options})`)
      .then(() => end(new Error("the server has ended the stream")), end);
    this.#attempt.repeat(STATUS_EVERY_MS, () => this.#sendStatus());
  }

  /** Only a position that the note has may be confirmed, because the server never sends earlier changes again. */
  confirm(storedLsn: bigint): void {
    this.#storedLsn = storedLsn;
  }

  /** Resolves with the messages that have arrived after `waitMs`. It resolves sooner if the queue is full, or if `isEager` and there is one. */
  async take(waitMs: number, isEager: boolean): Promise<readonly Buffer[]> {
    const { clock, signal } = this.#attempt;
    this.#wanted = isEager ? 1 : QUEUE_BYTES_MAX;
    if (this.#queuedBytes < this.#wanted && !signal.aborted) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = clock.setTimer(Math.max(waitMs, 0), (this.#wake = resolve));
      await promise;
      timer.cancel();
    }
    signal.throwIfAborted();
    const messages = this.#queue;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#wanted = Infinity;
    this.#replication.client.connection.stream.resume();
    return messages;
  }

  /** Lets the next message end a running `take`. */
  hurry(): void {
    this.#wanted = 1;
  }

  #receive(message: Buffer): void {
    // pg reuses the memory.
    this.#queue.push(Buffer.from(message));
    this.#queuedBytes += message.length;
    this.#unansweredMs = 0;
    if (this.#queuedBytes >= QUEUE_BYTES_MAX) this.#replication.client.connection.stream.pause();
    if (this.#queuedBytes >= this.#wanted) this.#wake?.();
  }

  /** Each status asks for an answer, so that a dead connection shows. */
  #sendStatus(): void {
    if (this.#queuedBytes < QUEUE_BYTES_MAX) this.#unansweredMs += STATUS_EVERY_MS;
    if (this.#unansweredMs > SILENT_MS_MAX)
      throw new Error(`the database has sent no log for ${SILENT_MS_MAX / 1_000} seconds`);
    const status = Buffer.alloc(34);
    status.write("r");
    for (const at of [1, 9, 17]) status.writeBigUInt64BE(this.#storedLsn, at);
    status.writeBigInt64BE(BigInt(this.#attempt.clock.nowMs() - POSTGRES_EPOCH_MS) * 1_000n, 25);
    status[33] = 1;
    const { connection } = this.#replication.client;
    (connection as unknown as { sendCopyFromChunk(bytes: Buffer): void }).sendCopyFromChunk(status);
  }
}
