import assert from "node:assert/strict";
import { test } from "node:test";
import { OffsetMap } from "./offset-map.ts";

const keyOf = (number: number): Buffer => Buffer.from(`key-${number}`);

test("a key has its newest offset, which may be 0 or very large, and an unknown key has -1", () => {
  const map = new OffsetMap(10, 1000, 0.9);
  for (const [key, offset] of [
    [1, 0],
    [2, 1],
    [2, 2 ** 52],
  ] as const)
    assert.equal(map.put(keyOf(key), offset), true);
  assert.deepEqual(
    [1, 2, 3].map((key) => map.get(keyOf(key))),
    [0, 2 ** 52, -1],
  );
  assert.equal(map.size, 2);
});

// prettier-ignore
for (const [name, keys, bytesMax, loadFactor, capacity] of [
  ["takes the keys that it was made for", 1000, 1e6, 0.5, 1000],
  ["takes one key", 1, 1e6, 0.5, 1],
  ["is limited by its memory and load factor", 1000, 24 * 100 + 23, 0.9, 90],
  ["leaves one slot free", 1000, 24 * 100, 1, 99],
] as const) {
  test(`a table of keys ${name}; when it is full it still updates its keys`, () => {
    const map = new OffsetMap(keys, bytesMax, loadFactor);
    for (let key = 0; key < capacity; key++) assert.ok(map.put(keyOf(key), key));
    assert.equal(map.put(keyOf(capacity), capacity), false);
    assert.equal(map.put(keyOf(0), capacity), true);
    assert.equal(map.size, capacity);
    for (let key = 1; key < capacity; key++) assert.equal(map.get(keyOf(key)), key);
    assert.deepEqual([map.get(keyOf(0)), map.get(keyOf(capacity))], [capacity, -1]);
  });
}

test("a table without memory for a key is refused, because compaction would never advance", () => {
  assert.throws(
    () => new OffsetMap(10, 47, 0.9),
    /the offset map must have room for at least one key/,
  );
});

test("keys whose digests share 32 bits are told apart", () => {
  // Each pair has the same first slot, and shares one of the four words of its MD5 digests.
  const pairs = [
    [47837, 124083],
    [138642, 159546],
    [87087, 116559],
    [31081, 90337],
  ] as const;
  for (const [first, second] of pairs) {
    const map = new OffsetMap(1, 48, 0.5);
    map.put(keyOf(first), 5);
    assert.deepEqual([map.get(keyOf(first)), map.get(keyOf(second))], [5, -1]);
  }
});
