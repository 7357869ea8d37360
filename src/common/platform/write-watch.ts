import type { Clock, Timer } from "./clock.ts";
import type { Chunk } from "./file-region.ts";
import type { Connection } from "./network.ts";

/** A watch looks at its connection this often. */
export const WRITE_WATCH_MS = 1000;

type Writes = Pick<Connection, "pendingWriteBytes" | "writeProgress">;

/** Notices that a peer reads a write which takes long, so that a slow peer is not taken for one that reads nothing. */
export class WriteWatch {
  readonly #clock: Pick<Clock, "setTimer">;
  readonly #onProgress: () => void;
  #connection: Writes | undefined;
  #timer: Timer | undefined;
  /** The state of the connection at the last look. Later writes are added, because they are no progress. */
  #pendingBytes = 0;
  #progress: number | undefined;

  constructor(clock: Pick<Clock, "setTimer">, onProgress: () => void) {
    this.#clock = clock;
    this.#onProgress = onProgress;
  }

  /** Call it after each write. The watch ends by itself when nothing is pending. */
  written(connection: Writes, chunks: readonly Chunk[]): void {
    this.#connection = connection;
    for (const { length } of chunks) this.#pendingBytes += length;
    if (this.#timer === undefined) this.#look(connection);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #look({ pendingWriteBytes, writeProgress }: Writes): void {
    this.#pendingBytes = pendingWriteBytes;
    this.#progress = writeProgress;
    this.#timer =
      pendingWriteBytes === 0 ? undefined : this.#clock.setTimer(WRITE_WATCH_MS, this.#check);
  }

  readonly #check = (): void => {
    const connection = this.#connection!;
    const { pendingWriteBytes, writeProgress } = connection;
    const hasMoved = pendingWriteBytes < this.#pendingBytes || writeProgress !== this.#progress;
    if (hasMoved && pendingWriteBytes > 0) this.#onProgress();
    this.#look(connection);
  };
}
