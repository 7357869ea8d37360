/** A record that advances time by more than this may come from a wrong clock. */
const STEP_MS_MAX = 60_000;

/**
 * The largest time in a series of records, ignoring single records that are far ahead of the rest. Only this
 * time is propagated to other partitions, where one wrong clock would close all windows.
 */
export class TrustedTime {
  #trusted: number;
  /** The time of the last record if it is far ahead, or -1. */
  #jump = -1;

  constructor(trusted = -1) {
    this.#trusted = trusted;
  }

  get time(): number {
    return this.#trusted;
  }

  /** Observes the next record, which confirms or contradicts a pending jump. */
  observe(time: number): void {
    if (this.#jump > time + STEP_MS_MAX) this.#trusted = Math.max(this.#trusted, time);
    else if (this.#jump > this.#trusted) this.#trusted = this.#jump;
    const isJump = time > this.#trusted + STEP_MS_MAX;
    this.#jump = isJump ? time : -1;
    if (!isJump && time > this.#trusted) this.#trusted = time;
  }

  /** If no further record arrives, the wall clock confirms a jump, as after a night without traffic. */
  confirmAt(wallMs: number): void {
    if (this.#jump <= wallMs + STEP_MS_MAX) this.#trusted = Math.max(this.#trusted, this.#jump);
  }

  copyFrom(other: TrustedTime): void {
    this.#trusted = other.#trusted;
    this.#jump = other.#jump;
  }
}
