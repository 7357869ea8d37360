import type { CachedKey, Cell } from "./cached-key.ts";
import { addressAfter, byAddress, isInRange } from "./row-order.ts";
import type { StoredRows } from "./state-folder.ts";
import type { Row, RowRange, SlotRange } from "./state.ts";

/** The current rows of a key. A cell hides the row of the file at its address. */
export function scanKey(cached: CachedKey, stored: StoredRows, range: SlotRange): Row[] {
  const { from, to, reverse = false, limit = Infinity } = range;
  const start = from === undefined ? 0 : cached.indexOf(from);
  const end = to === undefined ? cached.cells.length : cached.indexAfter(to);
  const rows: Row[] = [];
  let passed = 0;
  for (; passed < end - start && rows.length < limit; passed++) {
    const { row } = cached.cells[reverse ? end - 1 - passed : start + passed]!;
    if (row !== undefined) rows.push(row);
  }
  if (cached.isComplete) return rows;
  const deleted = passed - rows.length;
  for (const row of stored.scan(cached.key, { from, to, reverse, limit: limit + deleted })) {
    if (cached.find(row.slot) === undefined) rows.push(row);
  }
  rows.sort(byAddress);
  return (reverse ? rows.reverse() : rows).slice(0, limit);
}

export interface CommittedRows {
  readonly stored: StoredRows;
  readonly unwritten: Iterable<Pick<Cell, "committed">>;
  isOutdated(stored: Row): boolean;
}

/** The committed rows of any keys. */
export function scanCommitted(source: CommittedRows, range: RowRange): Row[] {
  const { limit } = range;
  if (limit <= 0) return [];
  const rows: Row[] = [];
  for (let { from } = range; rows.length < limit;) {
    const page = source.stored.range({ ...range, from });
    for (const row of page) if (!source.isOutdated(row)) rows.push(row);
    if (page.length < limit) break;
    from = addressAfter(page.at(-1)!);
  }
  // The unwritten rows have no order. Narrowing the range as the result fills up avoids sorting all of them.
  let wanted = range;
  for (const { committed } of source.unwritten) {
    if (committed === undefined || !isInRange(committed, wanted)) continue;
    if (rows.push(committed) < 2 * limit) continue;
    rows.sort(byAddress).length = limit;
    wanted = { ...range, before: rows.at(-1) };
  }
  return rows.sort(byAddress).slice(0, limit);
}
