import assert from "node:assert/strict";
import { test } from "node:test";
import { copyIfFlat, copyValue } from "./copy-value.ts";

test("a copy equals its original, and shares only instances of classes with it", () => {
  const inner = { n: 1 };
  const holders = [
    [inner],
    { inner },
    new Set([inner]),
    new Map([[inner, inner]]),
    Object.assign(Object.create(null), { inner }),
  ];
  for (const value of [...holders, new Date(5), Buffer.of(1), Uint8Array.of(1)]) {
    const copy = copyValue(value);
    assert.deepEqual(copy, value);
    assert.equal(copyIfFlat(value), undefined);
    assert.notEqual(copy, value);
    inner.n++;
    if (holders.includes(value)) assert.notDeepEqual(copy, value);
  }
  const instance = new (class Holder {
    readonly inner = inner;
  })();
  assert.equal(copyValue(instance), instance);
  assert.equal(instance.inner, inner);
  assert.deepEqual(copyIfFlat(inner), inner);
  assert.notEqual(copyIfFlat(inner), inner);
});
