import assert from "node:assert/strict";
import { test } from "node:test";
import { int32 } from "./byte-string.ts";
import { openStore } from "./state.fixture.ts";

test("timers that are replaced again and again come out once each, with few searches", (t) => {
  const { store, stored, commit, write } = openStore();
  const [searches, pages] = [
    t.mock.method(store, "offerDueRows").mock,
    t.mock.method(stored, "dueAfter").mock,
  ];
  const count = 1_201;
  for (let round = 3; round >= 0; round--) {
    for (let n = 0; n < count; n++)
      store.put(int32(n), "", "", 0, round * count + ((n * 7) % count));
    assert.equal(store.firstDue(Infinity)?.due, round * count);
    commit();
    if (round === 2) write();
  }
  const calls = searches.callCount() + pages.callCount();
  assert.equal(store.firstDue(-1), undefined);
  assert.equal(searches.callCount() + pages.callCount(), calls);
  for (let due = 0; due < count; due++) {
    const row = store.firstDue(due);
    assert.equal(row?.due, due);
    store.delete(row.key, "");
  }
  // Several searches show that the heap never had all rows.
  assert.ok(searches.callCount() >= 10 && searches.callCount() <= 30, `${searches.callCount()}`);
  assert.ok(pages.callCount() <= 10);
  assert.equal(store.firstDue(Infinity), undefined);
});

test("the first due row follows each change, and is read only once between changes", (t) => {
  const { store } = openStore();
  const first = (): unknown => {
    const row = store.firstDue(Infinity);
    return row && `${row.key} ${row.value} ${row.due}`;
  };
  store.put("b", "", "old", 0, 5);
  assert.equal(first(), "b old 5");
  const reads = t.mock.method(store, "get").mock;
  store.put("c", "", "later", 0, 6);
  assert.equal(first(), "b old 5");
  assert.equal(store.firstDue(4), undefined);
  assert.equal(reads.callCount(), 0);
  const changes: [change: () => void, expected: string | undefined][] = [
    [() => store.put("b", "", "new", 0, 5), "b new 5"],
    [() => store.put("a", "", "tie", 0, 5), "a tie 5"],
    [() => store.put("c", "", "earlier", 0, 4), "c earlier 4"],
    [() => store.put("c", "", "never", 0), "a tie 5"],
    [() => store.delete("a", ""), "b new 5"],
    [() => store.abort(), undefined],
  ];
  for (const [change, expected] of changes) {
    change();
    assert.equal(first(), expected);
  }
});
