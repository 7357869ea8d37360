import assert from "node:assert/strict";
import { test } from "node:test";
import { checkAssertions } from "./check-assertions.ts";

test("the message of an assertion in the product says what must hold", () => {
  const text = [
    'import { assert, unreachable } from "../core/assert.ts";',
    'assert(!isFull, "the index must not be full");',
    'assert(must, "the index is full", { must });',
    'unreachable(kind, "mustard");',
    "assert(isOpen, reason);",
    'warn(0, "the index is full");',
  ].join("\n");
  const files = ["src/cli/a.ts", "src/cli/a.test.ts", "bench/a.ts"].map((path) => ({ path, text }));
  assert.deepEqual(
    checkAssertions(files),
    [3, 4, 5].map(
      (line) => `src/cli/a.ts:${line} has an assertion message that does not say what must hold`,
    ),
  );
});
