/**
 * The part of `Map` from `immutable` that we use. Its order depends on the order of its changes. The package's declarations
 * cannot import that type, because the library is bundled.
 */
export interface PersistentMap<V> extends Iterable<[string, V]> {
  readonly size: number;
  get(key: string): V | undefined;
  has(key: string): boolean;
  set(key: string, value: V): PersistentMap<V>;
  delete(key: string): PersistentMap<V>;
  keys(): IterableIterator<string>;
  values(): IterableIterator<V>;
  entries(): IterableIterator<[string, V]>;
}

/** The values in the order of their keys, so that all nodes write the same snapshots and responses. */
export function* valuesByKey<V>(map: PersistentMap<V>): Generator<V> {
  for (const key of [...map.keys()].sort()) yield map.get(key)!;
}
