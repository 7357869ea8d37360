/**
 * The first three functions replace calls that spread a list into arguments. Each argument takes room on the
 * stack, so such a call throws a RangeError if the list has more than about 100,000 items.
 */

/** The largest of `values` and `floor`. */
export function largest(values: Iterable<number>, floor = -Infinity): number {
  let result = floor;
  for (const value of values) result = Math.max(result, value);
  return result;
}

/** The smallest of `values` and `ceiling`. */
export function smallest(values: Iterable<number>, ceiling = Infinity): number {
  let result = ceiling;
  for (const value of values) result = Math.min(result, value);
  return result;
}

/** Appends `items` to `list`. They must not be the same array. */
export function pushAll<Item>(list: Item[], items: Iterable<NoInfer<Item>>): void {
  for (const item of items) list.push(item);
}

/** The order of Java's `String.compareTo`: by UTF-16 unit. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** A missing value counts as 0. */
export function sum(values: readonly (number | undefined)[]): number {
  return values.reduce<number>((all, value) => all + (value ?? 0), 0);
}

/** Binary search for the first item that meets a condition, which must also hold for all later items. */
export function firstIndex<T>(items: readonly T[], holds: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle]!)) high = middle;
    else low = middle + 1;
  }
  return low;
}
