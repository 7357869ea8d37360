import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../src/server/storage/storage.fixture.ts";
import { drawSample } from "./mutants.ts";
import { firstRun, testsFor, Trials, type Verdict } from "./trials.ts";

const SOURCE = "src/common/core/ip-address.ts";
const TEST = "src/common/core/ip-address.test.ts";

test("a process that stays loaded judges each mutant as a new process does", async (t) => {
  const folder = temporaryFolder(t);
  const { mutants, sources } = await drawSample([SOURCE], { size: 12, seed: 1 });
  mkdirSync(dirname(join(folder, SOURCE)), { recursive: true });
  writeFileSync(join(folder, SOURCE), sources[SOURCE] ?? "");
  const passing = await firstRun([TEST], { folder, jobs: 1 }, (_, reason) => assert.fail(reason));
  const wholeFile = passing.filter(({ name }) => name === undefined);
  assert.ok(passing.length > wholeFile.length, "the tests can run one by one");

  const isCaught = (verdict: Verdict): boolean => verdict === "caught" || verdict === "hangs";
  using loaded = new Trials(folder);
  using fresh = new Trials(folder);
  const results = new Set<boolean>();
  for (const mutant of mutants) {
    const expected = isCaught(await fresh.judge(mutant, wholeFile));
    const verdict = await loaded.judge(mutant, testsFor(mutant, mutants, passing, 0));
    assert.equal(isCaught(verdict), expected, mutant.name);
    results.add(expected);
  }
  assert.ok(results.has(true), "some mutants are caught");
});
