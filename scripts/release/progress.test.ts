import assert from "node:assert/strict";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { partOfTest, parts, phasesOf } from "./parts.ts";
import { appendAttempt, hasPassed, readAttempts, summarize, type Attempt } from "./progress.ts";
import { suiteOf, testFiles } from "../test-runner/suites.ts";
import { groups } from "../../test/interop/parts.ts";

const PARTS = ["early", "reverted", "fixed", "flaky", "relapsed", "slow", "interrupted"];
const ATTEMPTS: readonly Attempt[] = [
  { part: "early", isOk: true, seconds: 1, code: "old" },
  { part: "reverted", isOk: true, seconds: 2, code: "new" },
  { part: "reverted", isOk: false, seconds: 3, code: "other" },
  { part: "fixed", isOk: false, seconds: 4, code: "old" },
  { part: "fixed", isOk: true, seconds: 5, code: "new" },
  { part: "flaky", isOk: false, seconds: 6, code: "new" },
  { part: "flaky", isOk: true, seconds: 7, code: "new" },
  { part: "relapsed", isOk: true, seconds: 8, code: "new" },
  { part: "relapsed", isOk: false, seconds: 9, code: "new" },
  { part: "slow", isOk: true, seconds: 1801, code: "new" },
];

test("a later run repeats the parts whose last attempt on the same code has not passed", () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "moldau-release-"));
  const file = join(folder.path, "attempts.jsonl");
  assert.deepEqual(readAttempts(file), []);
  for (const attempt of ATTEMPTS) appendAttempt(file, attempt);
  assert.deepEqual(
    PARTS.filter((part) => !hasPassed(readAttempts(file), part, "new")),
    ["early", "relapsed", "interrupted"],
  );
});

test("the summary hides neither a change of the code nor a failure that went away by itself", () => {
  assert.deepEqual(summarize(ATTEMPTS, new Map(PARTS.map((part) => [part, "new"]))), [
    "not run         early; it passed on other code",
    "ok          2 s reverted",
    "ok          5 s fixed",
    "ok          7 s flaky; it failed earlier on the same code",
    "FAILED      9 s relapsed",
    "ok       1801 s slow; split it, to stay below 1800 s",
    "not run         interrupted",
  ]);
});

test("every release test belongs to a part, and every part with tests has some", () => {
  const owners = testFiles()
    .filter((file) => suiteOf(file) === "release")
    .map(partOfTest);
  const withTests = [...parts].filter(([, { tests }]) => tests !== undefined);
  assert.deepEqual(new Set(owners), new Set(withTests.map(([name]) => name)));
  assert.equal(partOfTest("test/real-time/docker/image.fixture.ts"), undefined);
});

test("each group of the interop suite is run by one part", () => {
  const named = [...parts.values()].flatMap(({ interopGroup }) => interopGroup ?? []);
  assert.deepEqual(named.sort(), [...groups.keys()].sort());
});

test("the parts on virtual time run first, then those that need the machine alone, and each part once", () => {
  const all = Object.entries({
    beside: { about: "" },
    alone: { about: "", runsAlone: true },
    virtual: { about: "", isVirtual: true },
  } as const);
  assert.deepEqual(
    phasesOf(all).map(
      ({ atOnce, members }) => `${atOnce}: ${members.map(([name]) => name).join()}`,
    ),
    ["1: virtual", "1: alone", "2: beside"],
  );
  assert.equal(phasesOf([...parts]).flatMap(({ members }) => members).length, parts.size);
});
