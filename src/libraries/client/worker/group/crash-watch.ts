import type { Timer } from "../../../../common/platform/clock.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { ProcessCrash, RetryLater } from "../../failures/handler-errors.ts";
import type { PartitionFailures } from "../../failures/partition-failures.ts";
import { Slots } from "../engine/slots.ts";
import type { Delivery } from "../engine/source.ts";

/** A crash counts if it comes this soon after a partition's first call, or during a call that has begun by then. */
const WATCH_MS = 10_000;
/** After so many crashes in a row, the watched calls run alone. */
const ALONE_FROM_CRASHES = 2;
/** The note has room for this many suspects beside the waiting keys. */
const SUSPECTS_MAX = 20;

/** The suspects of all workers of a client take turns, or one of them would be blamed for the crashes of another. */
const turns = new WeakMap<Cluster, Slots>();

export interface CrashContext {
  readonly cluster: Cluster;
  /** How long the process must live without a suspect before its last attempt. */
  readonly calmMs: number;
  /** Commits what is done, without a wait for the interval. */
  commitSoon(): void;
  /** Commits the offsets and notes of all partitions. Never rejects. */
  storeNotes(): Promise<void>;
}

/**
 * **A record that kills its process delays only itself.** A crash leaves no trace, so a commit counts it in advance, and a later one
 * takes it back. If the count is still there, the partition's next owner commits after each call. After another crash it runs each call
 * alone, and counts the crash for that record, which is then a suspect. A call that ends in any way clears its record.
 */
export class CrashWatch {
  readonly #context: CrashContext;
  readonly #failures: PartitionFailures;
  /** How many owners in a row have crashed. */
  readonly #crashes: number;
  /** The crashes of each suspect, by offset. */
  readonly #suspects: Map<number, number>;
  readonly #reported = new Set<number>();
  /** The number of watched calls that are running. */
  #running = 0;
  #isClosed = false;
  #alone: number | undefined;
  #turn: Slots | undefined;
  #isWatching = true;
  #timer: Timer | undefined;
  /** The commit that the first calls wait for. */
  #storing: Promise<void> | undefined;

  constructor(context: CrashContext, failures: PartitionFailures) {
    this.#context = context;
    this.#failures = failures;
    this.#crashes = failures.crashes?.count ?? 0;
    this.#suspects = new Map(failures.crashes?.suspects);
  }

  runsAlone(offset: number): boolean {
    if (this.#isWatching && this.#crashes >= ALONE_FROM_CRASHES) return true;
    return this.#suspects.size > 0 && this.#suspects.has(offset);
  }

  /** A call is about to begin, and waits for the result. Throws in place of the call if the record must wait. */
  begin(delivery: Delivery): Promise<void> | undefined {
    const { offset } = delivery;
    const { cluster, calmMs } = this.#context;
    const crashes = this.#suspects.size === 0 ? undefined : this.#suspects.get(offset);
    if (crashes === undefined && this.#suspects.size >= SUSPECTS_MAX)
      throw new RetryLater("too many records of the partition have ended their process");
    if (crashes !== undefined && !this.#reported.has(offset)) {
      this.#reported.add(offset);
      throw new ProcessCrash(crashes, calmMs);
    }
    this.#running++;
    const isFirst = this.#isWatching && this.#timer === undefined;
    if (isFirst) this.#timer = cluster.platform.clock.setTimer(WATCH_MS, () => this.#endWatch());
    if (this.runsAlone(offset)) return this.#beginAlone(delivery);
    if (isFirst) this.#storing = this.#store().then(() => (this.#storing = undefined));
    return this.#storing;
  }

  /** Whether a call needs {@link begin}. */
  get isActive(): boolean {
    return this.#isWatching || (this.#suspects.size > 0 && !this.#isClosed);
  }

  /** A watched call has succeeded, has thrown or is stuck, or its record stays unfinished and has shown nothing. */
  end(offset: number, outcome: "done" | "failed" | "left"): void {
    this.#running--;
    const wasSuspect =
      this.#suspects.size > 0 && outcome !== "left" && this.#suspects.delete(offset);
    if (wasSuspect) this.#failures.forget(offset);
    const wasAlone = this.#alone === offset;
    if (wasAlone) this.#endAlone();
    if (wasAlone || wasSuspect || !this.#isWatching) this.#note();
    if (outcome === "failed" && wasAlone) void this.#context.storeNotes();
    else if (outcome === "done" && this.#crashes > 0) this.#context.commitSoon();
  }

  /** The record has a dead letter. */
  forget(offset: number): void {
    if (this.#suspects.delete(offset)) this.#note();
  }

  /** The worker gives the partition up in order, so its last commit counts no crash. */
  close(): void {
    this.#timer?.cancel();
    this.#isClosed = true;
    this.#endAlone();
    this.#endWatch();
  }

  async #beginAlone({ offset, waits }: Delivery): Promise<void> {
    const { cluster } = this.#context;
    if (this.#suspects.has(offset)) {
      const turn = turns.get(cluster) ?? new Slots(cluster.platform.clock, 1);
      turns.set(cluster, turn);
      if (!(await turn.take(waits))) return;
      if (this.#isClosed) return turn.release();
      this.#turn = turn;
    }
    this.#alone = offset;
    await this.#store();
  }

  #endAlone(): void {
    this.#turn?.release();
    this.#alone = this.#turn = undefined;
  }

  #endWatch(): void {
    this.#isWatching = false;
    this.#note();
  }

  #store(): Promise<void> {
    this.#note();
    return this.#context.storeNotes();
  }

  /** The note says what will be true if the process ends now. */
  #note(): void {
    const count =
      this.#isWatching || (this.#running > 0 && !this.#isClosed) ? this.#crashes + 1 : 0;
    const suspects = new Map(this.#suspects);
    if (this.#alone !== undefined) suspects.set(this.#alone, (suspects.get(this.#alone) ?? 0) + 1);
    this.#failures.crashes = { count, suspects: [...suspects] };
  }
}
