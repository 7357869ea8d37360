import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { moldauHere, scratchFolder } from "../../cli/moldau.fixture.ts";

const scratch = scratchFolder();
after(() => scratch.remove());

for (const [shell, flag] of [
  ["zsh", "-n"],
  ["fish", "--no-execute"],
] as const) {
  test(`${shell} accepts its completion script`, async () => {
    const path = join(scratch.path, `completion.${shell}`);
    writeFileSync(path, (await moldauHere(["completion", shell])).stdout);
    const { error, status, stderr } = spawnSync(shell, [flag, path], { encoding: "utf8" });
    assert.ifError(error);
    assert.equal(status, 0, stderr);
  });
}
