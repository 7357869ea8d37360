import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../interop/cache.ts";
import { run } from "../../interop/processes.ts";

/** Runs the example, and compares its output with its README. Events of different keys have no order. */
export async function checkShop({
  url,
  bootstrap,
}: {
  url?: string;
  bootstrap?: string;
}): Promise<void> {
  const flags = bootstrap === undefined ? [] : ["--bootstrap", bootstrap];
  const { code, stdout, stderr } = await run(
    process.execPath,
    ["scripts/run.mjs", "outbox-shop", ...flags],
    {
      cwd: root,
      env: { DATABASE_URL: url, FORCE_COLOR: undefined },
    },
  );
  assert.equal(code, 0, stdout + stderr);
  const readme = readFileSync(join(root, "examples", "outbox-shop", "README.md"), "utf8");
  let expected = /```text\n([^]*?)```/.exec(readme)![1]!;
  if (url !== undefined)
    expected = expected.replace("PGlite, in memory", "the one at DATABASE_URL");
  if (bootstrap !== undefined) expected = expected.replaceAll(/^The broker .*\n/gm, "");
  assert.deepEqual(stdout.split("\n").sort(), expected.split("\n").sort());
}
