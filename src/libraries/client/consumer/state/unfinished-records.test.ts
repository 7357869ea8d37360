import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { UnfinishedRecords, type Ticket } from "./unfinished-records.ts";

test("the lowest offset equals that of a list, also if seeks repeat offsets", () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(6)), { minLength: 30 });
  fc.assert(
    fc.property(steps, (choices) => {
      const records = new UnfinishedRecords();
      const list: { ticket: Ticket; offset: number }[] = [];
      for (const [begins, choice] of choices) {
        if (begins) list.push({ ticket: records.add(choice), offset: choice });
        else for (const { ticket } of list.splice(choice % list.length, 1)) records.delete(ticket);
        const offsets = list.map(({ offset }) => offset).sort((a, b) => a - b);
        assert.deepEqual([records.lowest, records.offsets()], [offsets[0] ?? Infinity, offsets]);
      }
    }),
  );
});

test("one slow record holds back thousands of later ones, and then none", () => {
  const records = new UnfinishedRecords();
  const tickets = Array.from({ length: 5000 }, (_, offset) => records.add(offset));
  for (const ticket of tickets.slice(1, 4000)) records.delete(ticket);
  assert.equal(records.lowest, 0);
  records.delete(tickets[0]!);
  assert.equal(records.lowest, 4000);
});

test("a ticket that is deleted again, or after the end of its loop, removes no other record", () => {
  for (const isCleared of [false, true]) {
    for (const index of [0, 1, 2]) {
      const records = new UnfinishedRecords();
      const tickets = [0, 1, 2].map((offset) => records.add(offset));
      if (isCleared) records.clear();
      else records.delete(tickets[index]!);
      records.add(3);
      records.delete(tickets[index]!);
      const left = isCleared ? [3] : [0, 1, 2, 3].toSpliced(index, 1);
      assert.deepEqual(records.offsets(), left);
    }
  }
});
