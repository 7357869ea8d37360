/** The Stream Store's check for lost orders, and its count of records, against plain models. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { openDatabase } from "../../../examples/stream-store/database.ts";
import { FirstRecords } from "../../../examples/stream-store/first-records.ts";
import { OrderChecker, type Facts } from "../../../examples/stream-store/measuring/order-check.ts";
import { RecordCounts } from "../../../examples/stream-store/measuring/record-counts.ts";
import { SettledOrders } from "../../../examples/stream-store/measuring/settled-orders.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";

function* between(after: number, last: number): Generator<number> {
  for (let number = after + 1; number <= last; number++) yield number;
}

/** Seeded numbers below a bound. */
function randomOf(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

/** A shop with two partitions. It judges all orders each time, by the definition of a loss. */
class Model {
  last = 0;
  firstUnsent = 1;
  readonly logs: number[][] = [[], []];
  readonly first = [0, 0];
  readonly committed = [0, 0];
  readonly paid = new Set<number>();
  readonly letters: number[] = [];
  firstLetter = 0;
  readonly discarded = new Set<number>();

  get facts(): Facts {
    const unreadFrom = this.first.map((first, index) => Math.max(first, this.committed[index]!));
    const desk = { last: this.last, firstUnsent: this.firstUnsent };
    return { desk, unreadFrom, firstLetter: this.firstLetter };
  }

  termOf(number: number): string {
    const partition = number % 2;
    if (this.paid.has(number)) return "paid";
    if (this.discarded.has(number)) return "discarded";
    if (this.logs[partition]!.includes(number, this.facts.unreadFrom[partition])) return "waiting";
    if (this.letters.includes(number, this.firstLetter)) return "deadLetters";
    return number >= this.firstUnsent ? "inShop" : "lost";
  }

  /** Does one random thing, and tells the checker what a reader of the logs would see. */
  step(random: (below: number) => number, checker: OrderChecker): void {
    const partition = random(2);
    const log = this.logs[partition]!;
    const next = this.facts.unreadFrom[partition]!;
    const write = (number: number): void => {
      const offset = this.logs[number % 2]!.push(number) - 1;
      checker.sawOrder(number, { partition: number % 2, offset });
    };
    const choice = random(100);
    if (choice < 30) this.last++;
    else if (choice < 58) {
      if (this.firstUnsent <= this.last) write(this.firstUnsent++);
    } else if (choice < 61) {
      if (log.length > 0) write(log[random(log.length)]!);
    } else if (choice < 88) {
      const number = log[next];
      if (number === undefined) return;
      this.committed[partition] = next + 1;
      if (choice < 80) {
        checker.sawPayment(number);
        this.paid.add(number);
      } else if (choice < 86) checker.sawLetter(number, this.letters.push(number) - 1);
    } else if (choice < 92) {
      const number = this.letters[random(this.letters.length)];
      if (number === undefined) return;
      checker.sawDiscard(number);
      this.discarded.add(number);
    } else if (choice < 95) this.committed[partition] = random(log.length + 1);
    else if (choice < 98)
      this.first[partition] = Math.min(log.length, this.first[partition]! + random(4));
    else this.firstLetter = this.letters.length;
  }

  /** A new checker reads what the logs still have. Retention has deleted all payments. */
  replay(checker: OrderChecker): void {
    this.logs.forEach((log, partition) => {
      for (let offset = this.first[partition]!; offset < log.length; offset++)
        checker.sawOrder(log[offset]!, { partition, offset });
    });
    for (let offset = this.firstLetter; offset < this.letters.length; offset++)
      checker.sawLetter(this.letters[offset]!, offset);
  }
}

test("each order is in the term that the definition gives, also after deletions, resets and restarts", (t) => {
  const folder = scratchFolder();
  t.after(() => folder.remove());
  const seen = new Set<string>();
  for (let seed = 1; seed <= 10; seed++) {
    const [random, model] = [randomOf(seed), new Model()];
    for (let start = 0; start < 3; start++) {
      const settled = new SettledOrders(join(folder.path, `${seed}.db`));
      const checker = new OrderChecker(settled, between);
      model.replay(checker);
      for (let round = 0; round < 30; round++) {
        for (let steps = random(8); steps > 0; steps--) model.step(random, checker);
        const {
          placed,
          lostIds,
          deadIds,
          repeated: _,
          repeatedIds: _ids,
          ...terms
        } = checker.check(model.facts);
        const numbers = [...between(0, model.last)];
        const about = `seed ${seed}, start ${start}, round ${round}`;
        assert.equal(placed, model.last, about);
        for (const [term, count] of Object.entries(terms)) {
          assert.equal(
            count,
            numbers.filter((one) => model.termOf(one) === term).length,
            `${term}, ${about}`,
          );
          if (count > 0) seen.add(term);
        }
        assert.equal(lostIds.length, Math.min(10, terms.lost), about);
        for (const id of lostIds) assert.equal(model.termOf(Number(id.slice(6))), "lost", about);
        assert.equal(deadIds.length, Math.min(10, terms.deadLetters), about);
        for (const id of deadIds)
          assert.equal(model.termOf(Number(id.slice(6))), "deadLetters", about);
      }
      settled.close();
    }
  }
  assert.equal(seen.size, 6, "every term must occur");
});

test("a payment that is read before its order counts, and one without an order does not", () => {
  const settled = new SettledOrders(":memory:");
  const checker = new OrderChecker(settled, between);
  checker.sawPayment(1);
  checker.sawPayment(7);
  const facts = { desk: { last: 2, firstUnsent: 3 }, unreadFrom: [1], firstLetter: 0 };
  checker.sawOrder(1, { partition: 0, offset: 0 });
  assert.partialDeepStrictEqual(checker.check(facts), {
    placed: 2,
    paid: 1,
    lost: 1,
    lostIds: ["order-2"],
  });
  settled.close();
});

test("an order with several payments in the log counts as repeated", () => {
  const settled = new SettledOrders(":memory:");
  const checker = new OrderChecker(settled, between);
  for (const number of [1, 2, 2, 2]) checker.sawPayment(number);
  const facts = { desk: { last: 2, firstUnsent: 3 }, unreadFrom: [], firstLetter: 0 };
  const expected = { paid: 2, lost: 0, repeated: 1, repeatedIds: ["order-2"] };
  assert.partialDeepStrictEqual(checker.check(facts), expected);
  settled.close();
});

test("only the first record of an order is processed, but that one each time it runs", () => {
  const firstRecords = new FirstRecords(openDatabase(":memory:"));
  const log = ["a", "b", "a", "c", "b"].map((id, offset) => ({ id, partition: 0, offset }));
  const offsetsFrom = (start: number): number[] =>
    firstRecords.among(log.slice(start), ({ id }) => id).map(({ offset }) => offset);
  assert.deepEqual([0, 1, 4].map(offsetsFrom), [[0, 1, 3], [1, 3], []]);
});

test("a check does not look at the orders that wait", () => {
  const settled = new SettledOrders(":memory:");
  const checker = new OrderChecker(settled, between);
  for (const number of between(0, 1000)) checker.sawOrder(number, { partition: 0, offset: number });
  let looks = 0;
  const unreadFrom = new Proxy([0], { get: () => (looks++, 0) });
  const facts = { desk: { last: 1000, firstUnsent: 1001 }, unreadFrom, firstLetter: 0 };
  assert.equal(checker.check(facts).waiting, 1000);
  assert.equal(looks, 1);
  settled.close();
});

test("records are counted without the offsets between them", () => {
  const random = randomOf(1);
  const counts = new RecordCounts();
  const offsets = [...between(0, 500)].filter(() => random(3) > 0);
  for (const offset of offsets) counts.add(offset);
  for (const end of between(-1, 510))
    assert.equal(counts.before(end), offsets.filter((offset) => offset < end).length, `${end}`);
});
