import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { suiteOf, testFiles } from "../../scripts/test-runner/suites.ts";
import { here, root } from "./cache.ts";
import { parts } from "./parts.ts";

const named = parts.flatMap(({ files = [] }) => files);

test("every NAME.interop.test.ts is run by a part", () => {
  const files = testFiles().filter((file) => suiteOf(file) === "interop");
  assert.notDeepEqual(files, []);
  assert.deepEqual(
    files.filter((file) => !named.includes(file)),
    [],
  );
});

test("every test file of a part exists", () => {
  assert.deepEqual(
    named.filter((file) => !existsSync(join(root, file))),
    [],
  );
});

test("every part has a name of its own, and a row in the README", () => {
  const rows = readFileSync(join(here, "README.md"), "utf8").matchAll(/^\| (`.*?`) \|/gm);
  const described = [...rows].flatMap(([, cell = ""]) => cell.replaceAll("`", "").split(", "));
  assert.deepEqual(described.sort(), parts.map(({ name }) => name).sort());
});
