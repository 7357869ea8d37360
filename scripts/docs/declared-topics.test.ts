import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesBelow, root } from "../lib.ts";

/** A declaration such as `topic("orders", { … });`, with its name and its options. */
const DECLARATION = /\btopic\("([^"]+)", (\{[^`]*?\})\);/g;

// A reader runs the programs of several pages on one broker, where `ensure` refuses a topic that differs from its declaration.
test("the manual's programs agree on the partitions and settings of each topic", () => {
  const declared = ["README.md", ...filesBelow("docs", ".md")].flatMap((page) =>
    [...readFileSync(join(root, page), "utf8").matchAll(DECLARATION)].flatMap(
      ([, topic = "", options = ""]) =>
        [...options.matchAll(/(partitions|replicas|"[a-z.]+"): ([^,}]+)/g)].map(
          ([, option = "", value = ""]) => ({
            page,
            name: `${topic} ${option}`,
            value: value.trim(),
          }),
        ),
    ),
  );
  assert.ok(declared.some(({ name }) => name === "greetings partitions"));
  const conflicts = [...Map.groupBy(declared, ({ name }) => name).values()].filter(
    (same) => new Set(same.map(({ value }) => value)).size > 1,
  );
  assert.deepEqual(conflicts, []);
});
