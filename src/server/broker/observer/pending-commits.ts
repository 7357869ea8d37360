/** Requests that are kept. Beyond them, the oldest transaction is reported early. */
const PENDING_MAX = 10_000;

/** A transaction in one partition of `__consumer_offsets`. */
interface Transaction {
  readonly producerId: number;
  readonly partition: number;
}

/** Delays the report of transactional offsets until they take effect, which is at the marker. */
export class PendingCommits {
  readonly #reports = new Map<string, (() => void)[]>();
  /** The reports that the last sweep has seen. */
  readonly #swept = new WeakSet<object>();
  #count = 0;

  add(transaction: Transaction, report: () => void): void {
    // The marker never arrives here if the coordinator moves, so the oldest entry must give way.
    const [oldest] = this.#reports.keys();
    if (this.#count >= PENDING_MAX && oldest !== undefined) this.#end(oldest, true);
    this.#reports.getOrInsert(keyOf(transaction), []).push(report);
    this.#count++;
  }

  end(transaction: Transaction, isCommitted: boolean): void {
    this.#end(keyOf(transaction), isCommitted);
  }

  /** Drops the transactions that have been open since the last sweep, because their markers went to another broker. */
  sweep(): void {
    for (const [key, reports] of this.#reports) {
      if (this.#swept.has(reports)) this.#end(key, false);
      else this.#swept.add(reports);
    }
  }

  #end(key: string, isCommitted: boolean): void {
    const reports = this.#reports.get(key) ?? [];
    this.#reports.delete(key);
    this.#count -= reports.length;
    if (isCommitted) for (const report of reports) report();
  }
}

function keyOf({ producerId, partition }: Transaction): string {
  return `${producerId} ${partition}`;
}
