/** Limits the work that is under way at the same time. Work that has to wait begins in the order of its arrival. */
export class Semaphore {
  #permits: number;
  readonly #waiting: { readonly permits: number; readonly begin: () => void }[] = [];
  #free: number;

  constructor(permits: number) {
    this.#permits = permits;
    this.#free = permits;
  }

  /** Work that already waits gets the new permits when other work ends. */
  addPermits(permits: number): void {
    this.#permits += permits;
    this.#free += permits;
  }

  /** Whether work that needs so many permits would begin at once. */
  hasRoomFor(permits: number): boolean {
    return this.#waiting.length === 0 && Math.min(permits, this.#permits) <= this.#free;
  }

  /** Work that wants more permits than there are runs alone. */
  async run<T>(work: () => T | Promise<T>, wanted = 1): Promise<T> {
    const permits = Math.min(wanted, this.#permits);
    if (this.hasRoomFor(permits)) this.#free -= permits;
    else await new Promise<void>((begin) => void this.#waiting.push({ permits, begin }));
    try {
      return await work();
    } finally {
      this.#free += permits;
      while ((this.#waiting[0]?.permits ?? Infinity) <= this.#free) {
        const next = this.#waiting.shift()!;
        this.#free -= next.permits;
        next.begin();
      }
    }
  }
}
