/** Ranges of records of a share partition that are in the same delivery state, in the order of their offsets. */

export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** The parts of the batches from `startOffset` to before `endOffset`. */
export function batchesWithin(
  batches: readonly StateBatch[],
  startOffset: number,
  endOffset: number,
): StateBatch[] {
  return batches
    .map((batch) => ({
      ...batch,
      firstOffset: Math.max(batch.firstOffset, startOffset),
      lastOffset: Math.min(batch.lastOffset, endOffset - 1),
    }))
    .filter(({ firstOffset, lastOffset }) => firstOffset <= lastOffset);
}

/**
 * Puts newer batches over older ones. Drops what is below `startOffset`, and joins neighbours that are equal. Both lists are
 * in order and without overlaps.
 */
export function mergeBatches(
  older: readonly StateBatch[],
  newer: readonly StateBatch[],
  startOffset: number,
): StateBatch[] {
  const parts: StateBatch[] = [...newer];
  let next = 0;
  for (const batch of older) {
    let { firstOffset } = batch;
    while (next < newer.length && newer[next]!.lastOffset < firstOffset) next++;
    for (let i = next; i < newer.length && newer[i]!.firstOffset <= batch.lastOffset; i++) {
      const cover = newer[i]!;
      if (cover.firstOffset > firstOffset) {
        parts.push({ ...batch, firstOffset, lastOffset: cover.firstOffset - 1 });
      }
      firstOffset = cover.lastOffset + 1;
    }
    if (firstOffset <= batch.lastOffset) parts.push({ ...batch, firstOffset });
  }
  parts.sort((a, b) => a.firstOffset - b.firstOffset);
  const merged: StateBatch[] = [];
  for (const part of parts) {
    if (part.lastOffset < startOffset) continue;
    const batch = { ...part, firstOffset: Math.max(part.firstOffset, startOffset) };
    const last = merged.at(-1);
    const continues =
      last?.lastOffset === batch.firstOffset - 1 &&
      last.deliveryState === batch.deliveryState &&
      last.deliveryCount === batch.deliveryCount;
    if (continues) merged[merged.length - 1] = { ...last, lastOffset: batch.lastOffset };
    else merged.push(batch);
  }
  return merged;
}
