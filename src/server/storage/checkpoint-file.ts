import { parentOf, writeFileAtomically, type Disk, syncFile } from "../../common/platform/disk.ts";
import { DamagedFileError } from "./storage-error.ts";

/** A stored high watermark that stands for the end of the log, wherever that is. */
export const COMMITTED_TO_END = Number.MAX_SAFE_INTEGER;

/**
 * The format of Kafka's checkpoint files: a line `0` for the version, a line with the number of
 * entries, then one entry per line. An empty file has no entries.
 */
const VERSION = "0";
const HEADER_LINES = 2;
/** No log directory has more partitions than this. A greater count is damage. */
const ENTRIES_MAX = 10_000_000;

/** The text of a checkpoint file with these entries. */
export function formatCheckpoint(entries: readonly string[]): string {
  const lines = entries.length === 0 ? "" : `${entries.join("\n")}\n`;
  return `${VERSION}\n${entries.length}\n${lines}`;
}

/**
 * The entries of a checkpoint file. Throws {@link DamagedFileError} when the text is no such file.
 */
export function parseCheckpoint(text: string, path: string): string[] {
  if (text.length === 0) return [];
  const lines = text.split("\n");
  if (lines.at(-1) === "") lines.pop();
  if (lines[0] !== VERSION) throw new DamagedFileError(path, `unknown version ${lines[0] ?? ""}`);
  const count = wholeNumber(lines[1]);
  if (count === undefined || count > ENTRIES_MAX) {
    throw new DamagedFileError(path, "line 2 is not a number of entries");
  }
  if (lines.length !== HEADER_LINES + count) {
    throw new DamagedFileError(path, `${lines.length - HEADER_LINES} entries instead of ${count}`);
  }
  return lines.slice(HEADER_LINES);
}

/** The value of a text of digits, or `undefined`. */
export function wholeNumber(text: string | undefined): number | undefined {
  if (text === undefined || !/^\d{1,19}$/.test(text)) return undefined;
  const value = Number(text);
  return Number.isSafeInteger(value) ? value : undefined;
}

/**
 * A file of a log directory with an offset for each partition, by the name of its folder
 * (`orders-0`). It is always written as a whole. Of the writes that wait for the current one, only
 * the newest is done.
 */
export class OffsetCheckpoint {
  readonly path: string;
  readonly #disk: Disk;
  #writing: Promise<void> | undefined;
  #waiting: ReadonlyMap<string, number> | undefined;
  #written: string | undefined;
  /**
   * The file may have entries for the partitions in these maps, whether the current write succeeds
   * or not.
   */
  #mentioned: readonly ReadonlyMap<string, number>[] = [];
  /** Before the first write a power failure may restore an older file than the one that was read. */
  #hasWritten = false;
  /** Counts the blocking writes. */
  #generation = 0;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.path = path;
  }

  /** Creates an empty file if there is none, as Kafka does when it starts. */
  create(): void {
    this.#disk.open(this.path, "write").close();
  }

  /** The offsets in the file; none if the file does not exist. Throws {@link DamagedFileError}. */
  read(): Map<string, number> {
    const offsets = new Map<string, number>();
    if (this.#disk.status(this.path) === undefined) return offsets;
    const text = this.#disk.readFile(this.path).toString();
    for (const line of parseCheckpoint(text, this.path)) {
      const [topic, partition, offset, ...rest] = line.split(" ");
      const number = wholeNumber(offset);
      if (topic === undefined || wholeNumber(partition) === undefined || number === undefined) {
        throw new DamagedFileError(this.path, `malformed entry "${line.slice(0, 300)}"`);
      }
      if (rest.length > 0) throw new DamagedFileError(this.path, `malformed entry "${line}"`);
      offsets.set(`${topic}-${Number(partition)}`, number);
    }
    this.#mentioned = [offsets];
    return offsets;
  }

  /** Whether the file may have an entry for the partition after a crash. */
  mentions(name: string): boolean {
    return (
      this.#mentioned.some((offsets) => offsets.has(name)) || this.#waiting?.has(name) === true
    );
  }

  /** Whether the file may have a greater offset for the partition after a crash. */
  mayExceed(name: string, offset: number): boolean {
    if (!this.#hasWritten) return true;
    return [...this.#mentioned, this.#waiting].some(
      (offsets) => (offsets?.get(name) ?? 0) > offset,
    );
  }

  /** Replaces the content unless it is the same. Resolves when it is on the disk. */
  async write(offsets: ReadonlyMap<string, number>): Promise<void> {
    this.#waiting = offsets;
    this.#writing ??= this.#writeWaiting().finally(() => {
      this.#writing = undefined;
    });
    return this.#writing;
  }

  /** The same, synchronously. A {@link write} under way does not overwrite it. */
  writeNow(offsets: ReadonlyMap<string, number>): void {
    this.#generation++;
    this.#waiting = undefined;
    const text = formatOffsets(offsets);
    if (text === this.#written) return;
    this.#written = undefined;
    writeFileAtomically(this.#disk, this.path, Buffer.from(text));
    this.#hasWritten = true;
    this.#written = text;
    this.#mentioned = [offsets];
  }

  async #writeWaiting(): Promise<void> {
    while (this.#waiting !== undefined) {
      const offsets = this.#waiting;
      const text = formatOffsets(offsets);
      this.#waiting = undefined;
      if (text === this.#written) continue;
      const generation = this.#generation;
      this.#mentioned = [...this.#mentioned, offsets];
      await this.#replace(text);
      if (generation === this.#generation) this.#mentioned = [offsets];
    }
  }

  async #replace(text: string): Promise<void> {
    const generation = this.#generation;
    const temporary = `${this.path}.next.tmp`;
    await syncFile(this.#disk, temporary, Buffer.from(text));
    if (generation !== this.#generation) {
      this.#disk.remove(temporary);
      return;
    }
    this.#written = undefined;
    this.#disk.rename(temporary, this.path, { isRepeated: true, freesLater: true });
    await this.#disk.syncDirectoryAsync(parentOf(this.path));
    this.#hasWritten = true;
    if (generation === this.#generation) this.#written = text;
  }
}

function formatOffsets(offsets: ReadonlyMap<string, number>): string {
  // Appending to one string takes half the time of joining an array, which matters with 50,000
  // partitions.
  let text = `${VERSION}\n${offsets.size}\n`;
  for (const [name, offset] of offsets) {
    const dash = name.lastIndexOf("-");
    text += `${name.slice(0, dash)} ${name.slice(dash + 1)} ${offset}\n`;
  }
  return text;
}
