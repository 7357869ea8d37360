import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { apiDocuments, everyName } from "./api-document.ts";
import { isSchema } from "./exported-names.ts";
import { readLayers } from "../checks/check-layers.ts";
import { generatedDocuments } from "./generated-documents.ts";
import { root } from "../lib.ts";

/** Fails at the first line that differs; a whole document would fill the screen. */
function checkDocument(path: string, made: string): void {
  const file = join(root, path);
  const found = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n") : [];
  const lines = made.split("\n");
  const other = lines.findIndex((line, index) => line !== found[index]);
  assert.equal(found[other], lines[other], `${path}, line ${other + 1}: run "npm run docs"`);
  assert.equal(found.length, lines.length, path);
}

for (const [path, make] of generatedDocuments) {
  test(`${path} agrees with the sources`, () => checkDocument(path, make()));
}

test("docs/reference/api agrees with the sources", async () => {
  const made = await apiDocuments();
  for (const [path, text] of made) checkDocument(path, text);
  const there = fs
    .readdirSync(join(root, "docs/reference/api"))
    .map((name) => `docs/reference/api/${name}`);
  assert.deepEqual(there.sort(), [...made.keys()].sort());
});

test("docs/internals/architecture.md describes the modules in scripts/layers.json", () => {
  const page = fs.readFileSync(join(root, "docs/internals/architecture.md"), "utf8");
  const rows = Array.from(page.matchAll(/^\| `(\w+)` \|/gm), ([, name]) => name);
  assert.deepEqual(rows.sort(), Object.keys(readLayers().modules).sort());
});

test("every name that the package exports has a doc comment", () => {
  const silent = [...everyName().keys()]
    .filter((name) => name.doc === "" && !isSchema(name))
    .map(({ name, file }) => `${name} in ${file}`);
  assert.deepEqual(silent, []);
});
