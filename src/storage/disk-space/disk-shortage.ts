import type { Clock, Timer } from "../../platform/clock.ts";
import { diskProblemOf, isDiskFull } from "../../platform/disk-problem.ts";
import type { Logger } from "../../logging/logger.ts";
import type { LogDirectory } from "../directories/log-directory.ts";

/** Pause between attempts to free space on a full disk. */
const MAKE_SPACE_PAUSE_MS = 1000;
/** A shortage that lasts is logged this often. */
const REPEAT_LINE_MS = 60_000;
/** A disk counts as full for this long after its last error. */
const FULL_MS = 10_000;

/**
 * Handles a full disk, and files that cannot be opened. It logs the problem and deletes old
 * segments as retention allows. Appends are refused meanwhile, and succeed again when there is
 * space.
 */
export class DiskShortage {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #makeSpace: (directory: LogDirectory) => Promise<void>;
  /** By the monotonic clock. */
  readonly #fullAtMs = new Map<LogDirectory, number>();
  readonly #loggedAtMs = new Map<string, number>();
  /** Directories in which segments are being deleted, or were within the last second. */
  readonly #busy = new Set<LogDirectory>();
  readonly #timers = new Set<Timer>();
  #running: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(options: {
    readonly clock: Clock;
    readonly logger: Logger;
    readonly makeSpace: (directory: LogDirectory) => Promise<void>;
  }) {
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#makeSpace = options.makeSpace;
  }

  /** An operation in the directory failed for a temporary reason. */
  note(directory: LogDirectory, error: unknown): void {
    this.#log(directory, error);
    if (!isDiskFull(error) || this.#isStopped) return;
    this.#fullAtMs.set(directory, this.#clock.monotonicMs());
    if (this.#busy.has(directory)) return;
    this.#busy.add(directory);
    this.#after(0, () => {
      this.#running = this.#running.then(() => this.#makeSpace(directory));
      void this.#running.then(() =>
        this.#after(MAKE_SPACE_PAUSE_MS, () => this.#busy.delete(directory)),
      );
    });
  }

  /**
   * Whether the disk was full within the last seconds, so that files should be deleted without a
   * delay.
   */
  isFull(directory: LogDirectory): boolean {
    const fullAtMs = this.#fullAtMs.get(directory);
    return fullAtMs !== undefined && this.#clock.monotonicMs() - fullAtMs < FULL_MS;
  }

  /** Deletes no more segments. Resolves when no deletion is under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
    await this.#running;
  }

  #after(delayMs: number, run: () => void): void {
    if (this.#isStopped) return;
    const timer = this.#clock.setTimer(delayMs, () => {
      this.#timers.delete(timer);
      run();
    });
    this.#timers.add(timer);
  }

  #log(directory: LogDirectory, error: unknown): void {
    const problem = diskProblemOf(error);
    if (problem === undefined) return;
    const kind = `${directory.path} ${problem.reason}`;
    const nowMs = this.#clock.monotonicMs();
    const loggedAtMs = this.#loggedAtMs.get(kind);
    if (loggedAtMs !== undefined && nowMs - loggedAtMs < REPEAT_LINE_MS) return;
    this.#loggedAtMs.set(kind, nowMs);
    this.#logger.error(
      `log directory ${directory.path} refuses writes for now: ${problem.reason}. ${problem.remedy}`,
      { error },
    );
  }
}
