import { firstIndex } from "../../../common/core/lists.ts";
import { crc32c } from "../../../common/core/crc32c.ts";
import {
  batchSizeAt,
  BATCH_CUT,
  BATCH_PREFIX_BYTES,
  completeBatchSizeAt,
  nextOffsetAt,
} from "../../../common/records/record-batch.ts";
import type { Log } from "../../storage/log.ts";
import { DamagedFileError } from "../../storage/storage-error.ts";
import { PinRevokedError, type PinnedSegment } from "../../storage/tiered/pinned-segment.ts";
import { PACK_BYTES } from "./pack-writer.ts";

export interface OffsetRange {
  readonly startOffset: number;
  readonly nextOffset: number;
}

export interface Batches extends OffsetRange {
  readonly bytes: Buffer;
}

interface FileRange {
  readonly pin: PinnedSegment;
  readonly start: number;
  readonly end: number;
}

/**
 * Pins the local segments that contain a range of offsets, so that they do not change until they are
 * released.
 */
export class PinnedRecords {
  readonly pins: PinnedSegment[] = [];

  /** @throws PinRevokedError if the disk no longer has the whole range */
  constructor(log: Log, { startOffset, nextOffset }: OffsetRange) {
    for (let offset = startOffset; offset < nextOffset;) {
      const pin = log.pins.pin(offset, nextOffset);
      if (pin !== undefined) this.pins.push(pin);
      if (pin === undefined || pin.baseOffset > offset) {
        this.release();
        throw new PinRevokedError(log.name, offset);
      }
      offset = pin.nextOffset;
    }
  }

  release(): void {
    for (const pin of this.pins) pin.release();
  }

  /** The base offset of the segment with `offset`, or of the first one after it. */
  baseOffsetOf(offset: number): number {
    return this.pins[this.#indexOf(offset)]?.baseOffset ?? Infinity;
  }

  async sizeOf(range: OffsetRange): Promise<number> {
    let sizeBytes = 0;
    for await (const { start, end } of this.#fileRanges(range)) sizeBytes += end - start;
    return sizeBytes;
  }

  async checksumOf(range: OffsetRange): Promise<number> {
    let checksum = 0;
    for await (const { bytes } of this.read(range))
      checksum = crc32c(bytes, 0, bytes.length, checksum);
    return checksum;
  }

  /**
   * Yields runs of whole batches, each from one segment. A run is larger than a pack only if it is a single
   * batch.
   */
  async *read(range: OffsetRange): AsyncGenerator<Batches> {
    for await (const { pin, start, end } of this.#fileRanges(range)) {
      let startOffset = Math.max(range.startOffset, pin.baseOffset);
      for (let position = start; position < end;) {
        const { bytes, lastAt } = await readBatches({ pin, start: position, end }, PACK_BYTES);
        // Records are sometimes copied again, and damage on the disk must not replace their intact copy.
        await pin.verify(bytes, { position, offset: startOffset });
        position += bytes.length;
        const nextOffset =
          position < end ? nextOffsetAt(bytes, lastAt) : Math.min(range.nextOffset, pin.nextOffset);
        yield { startOffset, nextOffset, bytes };
        startOffset = nextOffset;
      }
    }
  }

  async *#fileRanges({ startOffset, nextOffset }: OffsetRange): AsyncGenerator<FileRange> {
    if (startOffset >= nextOffset) return;
    for (let index = this.#indexOf(startOffset); ; index++) {
      const pin = this.pins[index];
      if (pin === undefined || pin.baseOffset >= nextOffset) return;
      const start = startOffset <= pin.baseOffset ? 0 : await pin.positionOf(startOffset);
      yield { pin, start, end: await pin.positionOf(nextOffset) };
    }
  }

  #indexOf(offset: number): number {
    return firstIndex(this.pins, ({ nextOffset }) => nextOffset > offset);
  }
}

async function readBatches(
  range: FileRange,
  bytesMax: number,
): Promise<{ readonly bytes: Buffer; readonly lastAt: number }> {
  const { pin, start, end } = range;
  const bytes = Buffer.allocUnsafe(Math.min(bytesMax, end - start));
  await pin.read(bytes, start);
  let lastAt = 0;
  let at = 0;
  let size = completeBatchSizeAt(bytes, at, bytes.length);
  while (size > 0) {
    lastAt = at;
    at += size;
    size = completeBatchSizeAt(bytes, at, bytes.length);
  }
  if (at > 0) return { bytes: bytes.subarray(0, at), lastAt };
  const isLarge =
    size === BATCH_CUT &&
    bytes.length >= BATCH_PREFIX_BYTES &&
    batchSizeAt(bytes, 0) <= end - start;
  if (isLarge) return readBatches(range, batchSizeAt(bytes, 0));
  throw await pin.report(
    new DamagedFileError(pin.segment.file.path, `has no whole batch at position ${start}`),
  );
}
