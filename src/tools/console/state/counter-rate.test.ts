import assert from "node:assert/strict";
import { test } from "node:test";
import { CounterRate } from "./counter-rate.ts";

test("two values that are only milliseconds apart give no rate", () => {
  const rate = new CounterRate(3000);
  rate.add(1000, 10);
  rate.add(1010, 10);
  assert.equal(rate.perSecond, undefined);
  rate.add(1500, 20);
  assert.equal(rate.perSecond, 20);
});
