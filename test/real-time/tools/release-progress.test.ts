import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import {
  hashWorkTree,
  readProgress,
  remainingParts,
  summarize,
  writeProgress,
  type Progress,
} from "../../../scripts/release/progress.ts";

const PROGRESS: Progress = {
  seed: 7,
  parts: ["early", "fixed", "flaky", "broken", "interrupted"],
  attempts: [
    { part: "early", isOk: true, seconds: 1, tree: "old" },
    { part: "fixed", isOk: false, seconds: 2, tree: "old" },
    { part: "fixed", isOk: true, seconds: 3, tree: "new" },
    { part: "flaky", isOk: false, seconds: 4, tree: "new" },
    { part: "flaky", isOk: true, seconds: 5, tree: "new" },
    { part: "broken", isOk: false, seconds: 6, tree: "new" },
  ],
};

test("a stored run continues with the parts that failed or did not end", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "moldau-release-"));
  const file = join(folder.path, "progress.json");
  assert.equal(readProgress(file), undefined);
  writeProgress(file, PROGRESS);
  assert.deepEqual(remainingParts(readProgress(file)!), ["broken", "interrupted"]);
});

test("the summary hides neither a change of the code nor a failure that went away by itself", () => {
  assert.deepEqual(summarize(PROGRESS, "new"), [
    "ok         1 s  early; the code has changed since",
    "ok         3 s  fixed",
    "ok         5 s  flaky; it failed earlier on the same code",
    "FAILED     6 s  broken",
    "not run         interrupted",
  ]);
});

test("the hash of the code follows uncommitted files but not ignored ones, and stages nothing", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "moldau-release-"));
  const cwd = folder.path;
  execFileSync("git", ["init", "--quiet"], { cwd });
  const hashAfter = (name: string, text: string): string => {
    writeFileSync(join(cwd, name), text);
    return hashWorkTree(cwd);
  };
  const first = hashAfter(".gitignore", "*.log");
  assert.equal(hashAfter("part.log", "output"), first);
  assert.equal(new Set([first, hashAfter("a.ts", "1"), hashAfter("a.ts", "2")]).size, 3);
  assert.equal(execFileSync("git", ["ls-files"], { cwd, encoding: "utf8" }), "");
});
