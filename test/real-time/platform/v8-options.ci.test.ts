import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { BUSY_OPTIONS } from "../../../src/tools/cli/start/v8-options.ts";

test("this version of V8 has each option of a busy node", () => {
  // Node refuses to start with an unknown one.
  const { status, stderr } = spawnSync(process.execPath, [...BUSY_OPTIONS, "-e", ""]);
  assert.equal(status, 0, String(stderr));
});
