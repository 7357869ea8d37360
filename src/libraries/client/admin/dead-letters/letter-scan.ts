/** Finds the dead letters that nobody has dealt with. The last entry for a group and an origin gives the state of a letter. */
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { readRanges } from "../../consumer/read-ranges.ts";
import { isAnonymous, readDeadLetter, type DeadLetter } from "../../failures/letter-formats.ts";
import { MIB } from "../../options/kinds.ts";
import { READ_LARGE_BATCHES } from "../../options/topic-limits.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { LogBounds } from "../../calls/log-positions.ts";

/** The memory for the letters of one window, which is enough for about 500,000. */
const WINDOW_BYTES_MAX = 64 * MIB;
/** The memory of a map entry besides the characters of its key. */
const ENTRY_BYTES = 64;

/** The offsets to read in a partition of a dead letter topic. */
export interface LetterRange extends TopicPartition, LogBounds {
  /** The group has run the requests below this offset. With `Infinity` no request is returned. */
  readonly queuedFrom: number;
}

/** A dead letter, or a request that is still queued. `letter` is `undefined` for a record without the headers of one. */
export interface OpenEntry {
  readonly record: ConsumerRecord;
  readonly letter: DeadLetter | undefined;
}

export interface ScanOptions {
  /** Only the entries of this group are returned, and the letters that may be its own. */
  readonly group: string | undefined;
  /** The timeout applies to each fetch. */
  readonly call: CallOptions;
  readonly onProgress?: ((share: number) => void) | undefined;
  readonly windowBytesMax?: number | undefined;
}

/** The open entries from some offset on, as far as they fit into memory. */
class Window {
  /** The offset of the last entry by identity, in ascending order. */
  readonly offsets = new Map<string, number>();
  /** The first offset that did not fit. */
  end: number | undefined;
  #bytesLeft: number;

  constructor(bytesMax: number) {
    this.#bytesLeft = bytesMax;
  }

  /** An entry replaces the earlier one of its identity, also if it lies after the end of the window. */
  add(identity: string, offset: number, isOpen: boolean): void {
    const bytes = identity.length + ENTRY_BYTES;
    if (this.offsets.delete(identity)) this.#bytesLeft += bytes;
    if (!isOpen || this.end !== undefined) return;
    if (this.#bytesLeft <= 0) {
      this.end = offset;
      return;
    }
    this.offsets.set(identity, offset);
    this.#bytesLeft -= bytes;
  }
}

/**
 * Reads one partition after the other. The first pass finds the offsets of the open entries, and the second returns their
 * records, so memory does not depend on the size of records. Each further window costs two more passes over the rest.
 */
export class LetterScan {
  readonly #cluster: Cluster;
  readonly #options: ScanOptions;
  #offsetsDone = 0;
  #offsetsTotal = 0;

  constructor(cluster: Cluster, options: ScanOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  async *openEntries(ranges: readonly LetterRange[]): AsyncGenerator<readonly OpenEntry[]> {
    this.#offsetsTotal = ranges.reduce((sum, { first, end }) => sum + end - first, 0);
    for (const range of ranges) {
      for (let { first } = range; first < range.end;) {
        const window = new Window(this.#options.windowBytesMax ?? WINDOW_BYTES_MAX);
        yield* this.#fill(window, { ...range, first });
        const end = window.end ?? range.end;
        yield* this.#entriesOf(window, { ...range, first, end });
        this.#offsetsDone += end - first;
        this.#report(0);
        first = end;
      }
    }
  }

  /** Whether the partitions have a request of the group, be it queued or done. */
  async hasRequest(ranges: readonly (TopicPartition & LogBounds)[]): Promise<boolean> {
    const isRequest = (letter: DeadLetter | undefined): boolean =>
      letter?.kind === "rerun" && letter.group === this.#options.group;
    for (const range of ranges.filter(({ first, end }) => first < end)) {
      for await (const records of this.#read(range))
        if (records.some((record) => isRequest(readDeadLetter(record)))) return true;
    }
    return false;
  }

  /** The first pass. It returns the letters without an identity at once, because no later entry can replace them. */
  async *#fill(window: Window, range: LetterRange): AsyncGenerator<readonly OpenEntry[]> {
    const { group } = this.#options;
    for await (const records of this.#read(range)) {
      const entries: OpenEntry[] = [];
      let reached = range.first;
      for (const record of records) {
        const letter = readDeadLetter(record);
        reached = record.offset;
        if (group !== undefined && letter?.group !== group && !isAnonymous(letter)) continue;
        const { kind = "letter", identity } = letter ?? {};
        const isOpen = kind === "letter" || (kind === "rerun" && reached >= range.queuedFrom);
        if (identity !== undefined) window.add(identity, reached, isOpen);
        else if (kind === "letter" && window.end === undefined) entries.push({ record, letter });
      }
      yield entries;
      this.#report(((window.end ?? reached) - range.first) / 2);
    }
  }

  /** The second pass. */
  async *#entriesOf(window: Window, range: LetterRange): AsyncGenerator<readonly OpenEntry[]> {
    const offsets = new Set(window.offsets.values());
    window.offsets.clear();
    const [first] = offsets;
    if (first === undefined) return;
    for await (const records of this.#read({ ...range, first })) {
      yield records
        .filter(({ offset }) => offsets.delete(offset))
        .map((record) => ({ record, letter: readDeadLetter(record) }));
      if (offsets.size === 0) return;
      const reached = records.at(-1)?.offset ?? first;
      this.#report((range.end + reached) / 2 - range.first);
    }
  }

  async *#read(range: TopicPartition & LogBounds): AsyncGenerator<ConsumerRecord[]> {
    const { topic, partition, first, end } = range;
    const options = {
      ...this.#options.call,
      ranges: [{ topic, partition, next: first, until: end }],
    };
    // Retention may delete letters meanwhile.
    const consume = { ...READ_LARGE_BATCHES, onOutOfRange: "earliest" } as const;
    for await (const records of readRanges(this.#cluster, topic, options, consume))
      if (records.length > 0) yield records;
  }

  #report(offsetsOfWindow: number): void {
    this.#options.onProgress?.((this.#offsetsDone + offsetsOfWindow) / this.#offsetsTotal);
  }
}
