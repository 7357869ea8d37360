import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../scripts/lib.ts";
import type { FileResult } from "../../../scripts/test-runner/file-result.ts";
import { TestProcess } from "../../../scripts/test-runner/test-process.ts";

function runIn(shared: TestProcess, name: string): Promise<FileResult> {
  const file = join(root, "scripts", "test-runner", "fixtures", `${name}.ts`);
  return shared.run({ file, seed: 7 }, 120_000);
}

test("files that share a process keep their hooks to themselves, also after a file that failed", async () => {
  using shared = new TestProcess({ isSilent: true });
  await runIn(shared, "failing-test");
  for (const name of ["first-with-hooks", "second-with-hooks"]) {
    const { passed, failures } = await runIn(shared, name);
    assert.deepEqual({ passed, failures }, { passed: 2, failures: [] });
  }
});

test("skipped tests are reported by name", async () => {
  using shared = new TestProcess({ isSilent: true });
  const { passed, skipped } = await runIn(shared, "skipped");
  assert.equal(passed, 0);
  assert.deepEqual(skipped, ["it is skipped", "it skips itself"]);
});

for (const [name, reason] of [
  ["failing-test", /the reason/],
  ["failing-before", /the reason/],
  ["failing-after", /the reason/],
  ["failing-suite", /the reason/],
  ["failing-load", /the reason/],
  ["unhandled-rejection", /the reason/],
  ["late-error", /the reason/],
  ["endless-wait", /"it waits" waits for ever/],
  ["exit", /ended with exit code 0/],
  ["changed-environment", /changed LEFT_BEHIND/],
  ["signal-listener", /changed the listeners of signals/],
  ["no-test", /has no test/],
  ["property", /seed: 7,/],
] as const) {
  test(`the file ${name} fails, with its reason`, async () => {
    using shared = new TestProcess({ isSilent: true });
    const { failures } = await runIn(shared, name);
    assert.match(failures[0]?.reason ?? "no failure", reason);
  });
}
