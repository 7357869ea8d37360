import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesBelow, root } from "../lib.ts";

function matchesIn(file: string, pattern: RegExp): string[] {
  return fs.readFileSync(join(root, file), "utf8").match(pattern) ?? [];
}

test("docs/reference/error-codes.md has one row for each code in the sources, and no others", () => {
  const used = filesBelow("src", ".ts")
    .filter((file) => !/\.(test|fixture)\.ts$/.test(file))
    .flatMap((file) => matchesIn(file, /MLD\d+/g));
  const explained = matchesIn(
    "docs/reference/error-codes.md",
    /(?<=^\| )MLD\d+(?= \| .+ \| .+ \|$)/gm,
  );
  assert.deepEqual(explained, [...new Set(used)].sort());
});
