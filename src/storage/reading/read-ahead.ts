import type { Clock } from "../../platform/clock.ts";
import type { Disk } from "../../platform/disk.ts";
import type { LogFile } from "../segments/log-file.ts";

/** How far ahead of a reader of cold data bytes are loaded. */
export const READ_AHEAD_BYTES = 2 * 1024 * 1024;
/** The size of one read. Several are under way at a time. */
const REQUEST_BYTES = 256 * 1024;
/** Reads that may be under way, for all logs together. */
const REQUESTS_MAX = 8;
/**
 * Data of faster devices are not read ahead, because each byte is copied once more for that: the system's own
 * read-ahead is enough.
 */
const SLOW_MS_PER_BYTE = 2 / (1024 * 1024);
const SLOW_MS_MIN = 0.5;
/** Reading ahead begins after so many slow reads in a row: a busy machine also interrupts single fast ones. */
const SLOW_READS = 4;
const SLOW_READS_MAX = 2 * SLOW_READS;

/** The part of a `LogSegment` that is read ahead. */
export interface ReadSegment {
  readonly sizeBytes: number;
  readonly file: Pick<LogFile, "readAsync">;
}

/**
 * Loads the data that a reader of cold data needs next into the page cache, while its last response
 * is sent. Reads of a log are synchronous: without this the disk would be idle while the consumer
 * is busy, and the other way round.
 */
export class ReadAhead {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #disk: Pick<Disk, "deviceReadBytes">;
  #deviceReadBytes = 0;
  /** The target of all reads. Only the page cache matters. */
  #scratch: Buffer | undefined;
  #underWay = 0;

  constructor(platform: {
    readonly clock: Pick<Clock, "monotonicMs">;
    readonly disk: Pick<Disk, "deviceReadBytes">;
  }) {
    this.#clock = platform.clock;
    this.#disk = platform.disk;
  }

  nowMs(): number {
    return this.#clock.monotonicMs();
  }

  /**
   * Whether a read of `length` bytes had to wait for a slow device. On a busy machine reads from the page cache
   * take as long, so the system's count of device reads decides.
   */
  wasSlow(length: number, tookMs: number): boolean {
    if (!takesLong(length, tookMs)) return false;
    const before = this.#deviceReadBytes;
    this.#deviceReadBytes = this.#disk.deviceReadBytes();
    return this.#deviceReadBytes > before;
  }

  /**
   * Begins to read `length` bytes. Returns false when too many reads are under way. `done` hears whether it had to
   * wait for a slow device.
   */
  fetch(
    segment: ReadSegment,
    position: number,
    length: number,
    done: (wasSlow: boolean) => void,
  ): boolean {
    if (this.#underWay >= REQUESTS_MAX) return false;
    this.#underWay++;
    this.#scratch ??= Buffer.allocUnsafeSlow(REQUEST_BYTES);
    const startMs = this.nowMs();
    const deviceReadBytes = this.#disk.deviceReadBytes();
    const ended = (): void => {
      this.#underWay--;
      done(
        takesLong(length, this.nowMs() - startMs) && this.#disk.deviceReadBytes() > deviceReadBytes,
      );
    };
    // The reader gets the same error when it reads these bytes.
    segment.file.readAsync(this.#scratch, length, position).then(ended, ended);
    return true;
  }
}

function takesLong(length: number, tookMs: number): boolean {
  return tookMs > Math.max(SLOW_MS_MIN, length * SLOW_MS_PER_BYTE);
}

/** Follows the reads of one log, and reads ahead if they come from the disk. */
export class ColdReader {
  readonly #ahead: ReadAhead;
  #segment: ReadSegment | undefined;
  /** The end of the last read. */
  #position = 0;
  /** The end of the bytes that were read ahead. */
  #aheadTo = 0;
  /** How many more reads were slow than fast, since the last time that none was. */
  #slowReads = 0;

  constructor(ahead: ReadAhead) {
    this.#ahead = ahead;
  }

  /** Whether the last reads came from a slow device. */
  get isSlow(): boolean {
    return this.#slowReads >= SLOW_READS;
  }

  /** The log has read `[from, to)` in `tookMs`. */
  noteRead(segment: ReadSegment, from: number, to: number, tookMs: number): void {
    const isSlow = this.#ahead.wasSlow(to - from, tookMs);
    if (this.#segment !== segment || this.#position !== from) {
      if (!isSlow) return;
      this.#segment = segment;
      this.#aheadTo = to;
    }
    this.#position = to;
    this.#aheadTo = Math.max(this.#aheadTo, to);
    if (isSlow) this.#count(true);
    // Reads are fast because of those ahead of them, which are counted instead.
    else if (!this.isSlow) this.#slowReads = 0;
    if (this.isSlow) this.#fetch(segment);
  }

  #count(isSlow: boolean): void {
    const slowReads = this.#slowReads + (isSlow ? 1 : -1);
    this.#slowReads = Math.max(0, Math.min(slowReads, SLOW_READS_MAX));
  }

  #fetch(segment: ReadSegment): void {
    const end = Math.min(segment.sizeBytes, this.#position + READ_AHEAD_BYTES);
    while (this.#aheadTo < end) {
      const length = Math.min(REQUEST_BYTES, end - this.#aheadTo);
      const begun = this.#ahead.fetch(segment, this.#aheadTo, length, (wasSlow) => {
        this.#count(wasSlow);
      });
      if (!begun) return;
      this.#aheadTo += length;
    }
  }
}
