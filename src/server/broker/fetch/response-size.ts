/**
 * The most that one fetch reads, whatever it asks for. Reading runs to completion, and more bytes from a
 * cold disk would hold up other requests. Several fetches of this size are no slower than a large one.
 */
export const STEP_BYTES_MAX = 4 * 1024 * 1024;
/** Regions of files count as this share of their size towards that limit, because they are not copied. */
const REGION_WEIGHT = 1 / 4;
/** A response with regions is full if it can grow by less than this share. Each further partition would read the disk for a few bytes. */
const NEARLY_FULL_SHARE = 1 / 64;

interface ResponseSize {
  readonly bytes: number;
  /** The part of `bytes` that is in regions. */
  readonly regionBytes: number;
}

/** The bytes of a response that take memory. */
export function copiedBytes({ bytes, regionBytes }: ResponseSize): number {
  return bytes - regionBytes;
}

/** The most that the next partition may add to a response, which the client or its quota limit to `maxBytes`. */
export function bytesLeft({ bytes, regionBytes }: ResponseSize, maxBytes: number): number {
  const stepBytes = bytes - regionBytes + Math.ceil(regionBytes * REGION_WEIGHT);
  const left = Math.min(STEP_BYTES_MAX - stepBytes, maxBytes - bytes);
  return regionBytes > 0 && left < bytes * NEARLY_FULL_SHARE ? 0 : left;
}
