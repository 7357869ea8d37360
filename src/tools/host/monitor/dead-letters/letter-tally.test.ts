import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import type { PageEntry } from "./letter-page.ts";
import { LetterTally } from "./letter-tally.ts";

const ROOM = 4;
const PAGE_ENTRIES = 3;

const round = fc.record({
  appended: fc.array(
    fc.record({
      key: fc.constantFrom(..."a b c d e f g h".split(" ")),
      kind: fc.constantFrom("letter", "letter", "rerun", "discard", "unknown"),
      group: fc.constantFrom("billing", "billing", "billing", "other"),
    }),
  ),
  deleted: fc.nat(3),
  behind: fc.nat(8),
});

test("a tally keeps to its room, is never wrong, and is known again once its letters fit", async () => {
  await fc.assert(
    fc.property(fc.array(round), (rounds) => {
      const room = { max: ROOM, used: 0 };
      const tally = new LetterTally("billing", room);
      const log: PageEntry[] = [];
      let startOffset = 0;
      for (const { appended, deleted, behind } of rounds) {
        for (const entry of appended) log.push({ ...entry, offset: log.length });
        startOffset = Math.min(log.length, startOffset + deleted);
        const queuedFrom = Math.max(0, log.length - behind);
        tally.moveGroupTo(queuedFrom);
        do {
          if (tally.next.offset < startOffset) tally.restartAt(startOffset);
          const entries = log.slice(tally.next.offset, tally.next.offset + PAGE_ENTRIES);
          const next = { offset: tally.next.offset + entries.length, lastEpoch: 0 };
          tally.add({ entries, next, startOffset, endOffset: log.length, costBytes: 0 });
          assert.ok(room.used <= ROOM);
        } while (tally.next.offset < log.length);
        const own = log.slice(startOffset).filter(({ group }) => group === "billing");
        const last = own.filter((one) => own.findLast(({ key }) => key === one.key) === one);
        const dead = last.filter(({ kind }) => kind === "letter").length;
        const queued = last.filter(
          (one) => one.kind === "rerun" && one.offset >= queuedFrom,
        ).length;
        if (tally.counts === undefined) assert.ok(dead + queued >= ROOM);
        else assert.deepEqual(tally.counts, { dead, queued });
      }
      tally.restartAt(0);
      assert.equal(room.used, 0);
    }),
    { numRuns: 500 },
  );
});
