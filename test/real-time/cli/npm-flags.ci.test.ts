import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { scratchFolder } from "../../cli/moldau.fixture.ts";

test("a command does not run if npm has taken one of its flags", async (t) => {
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  const data = join(scratch.path, "data");
  const options = {
    cwd: join(import.meta.dirname, "../../.."),
    env: { ...process.env, KAFKA_LOG_DIRS: data },
  };
  const npm = (...args: string[]): Promise<{ stdout: string }> =>
    promisify(execFile)("npm", ["run", "-s", "moldau", ...args], options);
  for (const flag of ["--dry-run", "-p"]) {
    await assert.rejects(npm("format", flag), { code: 2, stderr: /npm run moldau -- / });
  }
  assert.match((await npm("--", "format", "--dry-run")).stdout, /would format/);
  assert.equal(existsSync(data), false);
});
