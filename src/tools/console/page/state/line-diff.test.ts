import assert from "node:assert/strict";
import { test } from "node:test";
import { lineDiff } from "./line-diff.ts";

test("unchanged lines stay between removed and added ones", () => {
  const text = (before: string, after: string): string =>
    lineDiff(before, after)
      .map(({ kind, text: line }) => `${{ same: " ", added: "+", removed: "-" }[kind]}${line}`)
      .join("");
  assert.equal(text("a\nb\nc\nd", "a\nx\nc\ny\nd"), " a-b+x c+y d");
  assert.equal(text("a", "a"), " a");
  assert.equal(text("a\na", "a"), " a-a");
  assert.equal(text("", "b"), "-+b");
});

test("a text with thousands of changed lines counts as replaced", () => {
  const kinds = lineDiff("same", `same${"\nnew".repeat(4000)}`).map(({ kind }) => kind);
  assert.deepEqual(kinds, ["removed", ...Array.from({ length: 4001 }, () => "added")]);
});
