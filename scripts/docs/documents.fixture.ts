import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { root } from "../lib.ts";

/** Fails at the first line that differs; a whole document would fill the screen. */
export function checkDocument(path: string, made: string): void {
  const file = join(root, path);
  const found = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n") : [];
  const lines = made.split("\n");
  const other = lines.findIndex((line, index) => line !== found[index]);
  assert.equal(found[other], lines[other], `${path}, line ${other + 1}: run "npm run docs"`);
  assert.equal(found.length, lines.length, path);
}
