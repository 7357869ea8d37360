/** Limits how many records are processed at a time. Callers get free slots in the order in which they asked. */
export class Slots {
  /** The number of slots that are taken. */
  used = 0;
  readonly #max: number;
  readonly #waiting = new Set<() => void>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Takes a slot if one is free. */
  tryTake(): boolean {
    if (this.used >= this.#max) return false;
    this.used++;
    return true;
  }

  /** Waits for a slot. Resolves with false, and without a slot, if the signal is aborted first. */
  take(signal?: AbortSignal): Promise<boolean> {
    if (signal?.aborted === true) return Promise.resolve(false);
    if (this.tryTake()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const cancel = (): void => {
        this.#waiting.delete(give);
        resolve(false);
      };
      const give = (): void => {
        signal?.removeEventListener("abort", cancel);
        resolve(true);
      };
      this.#waiting.add(give);
      signal?.addEventListener("abort", cancel, { once: true });
    });
  }

  release(): void {
    const give = this.#waiting.size === 0 ? undefined : this.#waiting.values().next().value;
    if (give === undefined) {
      this.used--;
      return;
    }
    this.#waiting.delete(give);
    give();
  }
}
