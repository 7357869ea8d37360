import assert from "node:assert/strict";
import { test } from "node:test";
import { VerifiedRanges } from "./verified-ranges.ts";

const PAGE = 64 * 1024;

test("an evicted byte ends the trust in its page and all later pages, but not in earlier ones", () => {
  for (let evicted = 0; evicted < 6 * PAGE; evicted += PAGE / 2) {
    const ranges = new VerifiedRanges();
    for (const page of [4, 5, 0, 1, 2, 3]) ranges.add(page * PAGE, (page + 1) * PAGE, 0);
    ranges.forgetFrom(evicted);
    for (let byte = 0; byte < 6 * PAGE; byte += PAGE / 4) {
      const isEarlier = Math.floor(byte / PAGE) < Math.floor(evicted / PAGE);
      assert.equal(ranges.has(byte, byte + 1, 0), isEarlier, `byte ${byte} after ${evicted}`);
    }
  }
});
