interface Waiting {
  readonly sentMs: number;
  /** When the cluster acknowledged the record. Before that, it adds nothing to a lag. */
  writtenMs: number;
}

const NONE: Waiting = { sentMs: Infinity, writtenMs: Infinity };

/** The records that one program, or one of its instances, has to finish. */
export class Ledger {
  /** The end of the last wait that was longer than usual. */
  resumedMs = -Infinity;
  /** By partition and round. */
  readonly #waiting = new Map<number, Map<number, Waiting>>();
  readonly #usualMs: number;

  constructor(usualMs: number) {
    this.#usualMs = usualMs;
  }

  add(partition: number, round: number, nowMs: number): void {
    const rounds = this.#waiting.get(partition) ?? new Map<number, Waiting>();
    this.#waiting.set(partition, rounds.set(round, { sentMs: nowMs, writtenMs: Infinity }));
  }

  written(partition: number, round: number, nowMs: number): void {
    const waiting = this.#waiting.get(partition)?.get(round);
    if (waiting !== undefined) waiting.writtenMs = nowMs;
  }

  finish(partition: number, round: number, nowMs: number): void {
    const rounds = this.#waiting.get(partition);
    if (nowMs - (rounds?.get(round) ?? NONE).sentMs > this.#usualMs) this.resumedMs = nowMs;
    rounds?.delete(round);
  }

  oldestOf(partition: number): Readonly<Waiting> {
    return this.#waiting.get(partition)?.values().next().value ?? NONE;
  }
}
