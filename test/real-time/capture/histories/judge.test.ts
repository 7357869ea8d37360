import assert from "node:assert/strict";
import { test } from "node:test";
import { judge, type Evidence } from "./judge.fixture.ts";
import type { Change } from "./ledger.fixture.ts";

/** The second update keeps a large value. */
const CHANGES = (["insert", "update", "update", "update"] as const).map((op, at): Change => ({
  op,
  row: { amount: at + 1, secret: "s" },
  keepsLarge: at === 2,
  batch: at,
}));
const GAP = [{ kind: "gap", from: 0, to: 3 }] as const;
const COMPARISON = [{ kind: "comparison", from: 0, to: 3 }] as const;

/** Each record is the first letter of its op, and an amount. */
const CASES: readonly (readonly [
  records: string,
  excuses: Evidence["excuses"],
  problem?: RegExp,
])[] = [
  ["i1 u2 u3 u4", []],
  ["i1 u2 c3 u4", COMPARISON],
  ["c2 u4", GAP],
  ["i1 u2 u3", GAP, /differs from the table/],
  ["i1 u2 u4", [], /is missing/],
  ["i1 u3 u4", COMPARISON, /is missing/],
  ["i1 u2 u4", [{ kind: "gap", from: 0, to: 1 }], /is missing/],
  ["i1 c2 u3 u4", [], /wrong op/],
  ["i1 u2 u2 u3 u4", GAP, /is repeated/],
  ["i1 u2 u3 c2 u4", GAP, /goes back/],
  ["i1 u2 u9 u4", GAP, /never existed/],
  ["i1 u2 c2 u3 u4", GAP, /had already/],
];

for (const [text, excuses, problem] of CASES) {
  test(`the judge ${problem ? "refuses" : "accepts"} ${text} with ${excuses[0]?.kind ?? "no excuse"}`, () => {
    const records = text.split(" ").map(([letter, amount], offset) => ({
      partition: 0,
      offset,
      key: "1",
      payload: `{"amount":${amount}}`,
      headers: ["capture", "shop", "op", { i: "insert", u: "update" }[letter!] ?? "copy"],
    }));
    const problems = judge({
      capture: "shop",
      records,
      excuses,
      changes: new Map([["1", CHANGES]]),
      lists: [["amount"]],
      rows: new Map([["1", CHANGES.at(-1)!.row!]]),
    });
    assert.match(problems.join(), problem ?? /^$/);
  });
}
