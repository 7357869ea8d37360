import assert from "node:assert/strict";
import { test } from "node:test";
import { run } from "../../../scripts/lib.ts";

const npmRun = (...args: string[]) => run(process.execPath, ["scripts/run.mjs", ...args]);

for (const [args, expectedCode, expected] of [
  [["fuzz"], 0, /^ {2}npm run fuzz -- NAME [^]*^ {2}sim /m],
  [["task", "--help"], 0, /^ {2}npm run task -- NAME [^]*^ {2}interop /m],
  [["task", "sim"], 2, /^moldau: task has no command "sim"[^]*^ {2}interop /m],
  [["fuzz", "hunt", "--help"], 0, /^ {2}npm run fuzz -- hunt /m],
] as const) {
  test(`npm run ${args.join(" ")} prints its usage, and exits with ${expectedCode}`, async () => {
    const { code, output } = await npmRun(...args);
    assert.match(output, expected);
    assert.equal(code, expectedCode);
  });
}
