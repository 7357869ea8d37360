import { MoldauError } from "../core/errors.ts";
import { DiskError } from "../platform/disk.ts";
import type { CutSync } from "./flushing/cut-sync.ts";
import type { LogFlusher } from "./flushing/log-flusher.ts";
import type { LogEnvironment, TruncatedLog } from "./log-environment.ts";
import { loadIntoPageCache, type CachedLog } from "./page-cache.ts";
import { KeptCopy } from "./regions/kept-copy.ts";
import type { SentRegions } from "./regions/sent-regions.ts";
import { CutRecords, type CutLog, type LeaderGaps } from "./segments/cut-records.ts";
import type { LogListing } from "./inventory/log-listing.ts";

const START = { offset: 0, position: 0 } as const;

/** The private parts of a log that a truncation needs. */
interface TruncatedParts {
  readonly flusher: LogFlusher;
  readonly sync: CutSync;
  readonly sent: SentRegions;
  /** Does the next step towards `offset`, and leaves its sync to {@link sync}. False if it cannot. */
  readonly cutStep: (offset: number, copy: KeptCopy | undefined) => boolean;
}

type TruncatingLog = CutLog &
  TruncatedLog &
  CachedLog & {
    readonly listing: LogListing;
    readonly isOffline: boolean;
    readonly producerSnapshotOffsets: readonly number[];
    truncateFullyAndStartAt(offset: number): void;
  };

/**
 * Truncates a log without blocking the event loop. Each step is on the disk before the next: the copy of the records, the
 * checkpoints, the removal of later segments, the cut of the last one. Between the steps the log is a prefix of what it was.
 * If records that were sent as regions are cut, a {@link KeptCopy} replaces the last segment's file.
 */
export class LogTruncation {
  readonly #environment: LogEnvironment;
  readonly #log: TruncatingLog;
  readonly #parts: TruncatedParts;
  readonly #cutRecords: CutRecords;
  #isUnderWay = false;
  /** The follower tries again and again, and one line in the log is enough. */
  #reportedFailure: string | undefined;

  constructor(environment: LogEnvironment, log: TruncatingLog, parts: TruncatedParts) {
    this.#environment = environment;
    this.#log = log;
    this.#parts = parts;
    this.#cutRecords = new CutRecords(environment, log.logEndOffset);
  }

  /** A follower does not fetch meanwhile. */
  get isUnderWay(): boolean {
    return this.#isUnderWay;
  }

  /**
   * Drops everything from the batch with `offset` on. With `keepsCommitted` it first copies records that may be committed.
   * With `dropsAll` the records before `offset` go too, without a copy.
   * It stops once `isWanted` is false, because under another leader the records may be committed.
   * @returns whether the log has ended at `offset` or below, durably
   */
  async run(
    offset: number,
    options: LeaderGaps & {
      readonly keepsCommitted: boolean;
      readonly dropsAll?: boolean;
      readonly isWanted: () => boolean;
    },
  ): Promise<boolean> {
    const log = this.#log;
    const { truncations } = this.#environment;
    const goesOn = (): boolean => !log.isOffline && options.isWanted();
    if (this.#isUnderWay || !goesOn()) return false;
    if (offset >= log.logEndOffset && options.dropsAll !== true) return true;
    this.#isUnderWay = true;
    try {
      // Without this check each attempt on a full disk would leave another folder of kept records.
      this.#copyFor(offset)?.checkSpace();
      const keep = (): Promise<boolean> => this.#cutRecords.keep(log, offset, goesOn, options);
      if (options.keepsCommitted && !(await truncations.run(keep))) return false;
      if (options.dropsAll === true) return await this.#dropAll(offset, goesOn);
      // Below its local start a tiered log is emptied down to its start.
      await this.lowerCheckpoints(
        offset < log.localStartOffset ? Math.min(offset, log.logStartOffset) : offset,
      );
      const cut = (): Promise<boolean> => this.#cut(offset, goesOn);
      // The metadata log does not wait behind the partitions.
      return await (options.keepsCommitted ? truncations.run(cut) : cut());
    } catch (error) {
      this.#failed(error);
      return false;
    } finally {
      this.#isUnderWay = false;
    }
  }

  /** Does the same steps on the event loop, and keeps no copy of the records that it cuts. */
  runNow(offset: number): void {
    const log = this.#log;
    while (!log.isOffline && offset < log.logEndOffset) {
      let copy: KeptCopy | undefined;
      try {
        copy = this.#copyForStep(offset);
        copy?.checkSpace();
        copy?.writeNow();
      } catch (error) {
        void copy?.discard();
        this.#failed(error);
        return;
      }
      const isCut = this.#parts.cutStep(offset, copy);
      if (!log.isOffline) this.#syncNow();
      if (!isCut) return;
    }
  }

  /** Runs other work that drops records, in the place of a truncation. False if one is under way. */
  async alone(work: () => Promise<boolean>): Promise<boolean> {
    if (this.#isUnderWay) return false;
    this.#isUnderWay = true;
    try {
      return await work();
    } finally {
      this.#isUnderWay = false;
    }
  }

  /** Writes the checkpoints that a truncation to `offset` would otherwise write on the event loop. */
  async lowerCheckpoints(offset: number): Promise<void> {
    const { listing, localStartOffset } = this.#log;
    this.#parts.flusher.recoverFrom(offset);
    if (offset < localStartOffset) listing.dropAll();
    else listing.dropEnd(offset);
    await Promise.all([listing.save(), this.#environment.lowerCheckpoints(this.#log)]);
  }

  /** The log forgets its compaction basis only when the removal of its records is on the disk. */
  async #dropAll(offset: number, goesOn: () => boolean): Promise<boolean> {
    const log = this.#log;
    const { logStartOffset } = log;
    if (logStartOffset < log.logEndOffset) {
      await this.lowerCheckpoints(logStartOffset);
      const cut = (): Promise<boolean> => this.#cut(logStartOffset, goesOn);
      if (!(await this.#environment.truncations.run(cut))) return false;
    }
    const start = Math.min(offset, logStartOffset);
    await this.lowerCheckpoints(start);
    if (!goesOn()) return false;
    log.truncateFullyAndStartAt(start);
    this.#cutRecords.truncated(start);
    return !log.isOffline;
  }

  async #cut(offset: number, goesOn: () => boolean): Promise<boolean> {
    const log = this.#log;
    // The cut rebuilds the producer state from the last snapshot before it.
    const first = log.producerSnapshotOffsets.findLast((one) => one <= offset) ?? 0;
    if (goesOn()) await loadIntoPageCache(log, { first, last: offset });
    while (goesOn()) {
      // A wait between this decision and a step without a copy would let a fetch send the records that are cut.
      const copy = this.#copyForStep(offset);
      const isCut =
        copy === undefined
          ? this.#parts.cutStep(offset, undefined)
          : await this.#cutByCopy(offset, copy, goesOn);
      if (!isCut || log.isOffline) return false;
      this.#reportedFailure = undefined;
      this.#cutRecords.truncated(log.logEndOffset);
      const isDone = log.logEndOffset <= offset;
      await this.#parts.sync.finish(() => log.isOffline);
      if (isDone) return !log.isOffline;
    }
    return false;
  }

  async #cutByCopy(offset: number, copy: KeptCopy, goesOn: () => boolean): Promise<boolean> {
    const log = this.#log;
    const segment = log.segments.at(-1);
    let isCut = false;
    try {
      copy.checkSpace();
      await copy.write(goesOn);
      const isValid = goesOn() && copy.isCurrent && log.segments.at(-1) === segment;
      isCut = isValid && this.#parts.cutStep(offset, copy);
      return isCut;
    } finally {
      if (!isCut) await copy.discard();
    }
  }

  /** The copy that the cut of the segment with `offset` needs. It is not written yet. */
  #copyFor(offset: number): KeptCopy | undefined {
    const segment = this.#log.segments.findLast(({ baseOffset }) => baseOffset <= offset);
    // This test needs no read, and ends most calls.
    if (segment === undefined || !this.#parts.sent.mayBeSent(segment, START)) return undefined;
    const batch = segment.findBatch(offset);
    if (batch === undefined) return undefined;
    const from = { offset: Math.min(offset, batch.baseOffset), position: batch.position };
    if (!this.#parts.sent.mayBeSent(segment, from)) return undefined;
    return new KeptCopy(this.#environment.disk, segment.file, batch.position);
  }

  /** Steps that remove whole segments need no copy, because the pages of a deleted file never change. */
  #copyForStep(offset: number): KeptCopy | undefined {
    return this.#log.segments.at(-1)!.baseOffset <= offset ? this.#copyFor(offset) : undefined;
  }

  #syncNow(): void {
    try {
      this.#parts.sync.finishNow();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#log.directory.fail(error);
    }
  }

  #failed(error: unknown): void {
    const log = this.#log;
    if (error instanceof DiskError) {
      // The files of a deleted log have other names now.
      if (!log.isOffline || error.kind !== "not-found") log.directory.survives(error);
      return;
    }
    if (!(error instanceof MoldauError)) throw error;
    if (log.directory.checksFileOf(error)) return;
    if (error.message !== this.#reportedFailure) {
      this.#environment.logger.error(`${log.name}: ${error.message}`);
    }
    this.#reportedFailure = error.message;
  }
}
