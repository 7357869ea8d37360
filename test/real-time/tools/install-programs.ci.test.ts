import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { run } from "../../../scripts/lib.ts";
import { which } from "../../interop/cache.ts";

test("without a package manager, install-programs fails and names the packages of the missing programs", async (t) => {
  const PATH = fs.mkdtempSync(join(tmpdir(), "moldau-programs-"));
  t.after(() => fs.rmSync(PATH, { recursive: true }));
  for (const name of ["bash", "dirname"]) fs.symlinkSync(which(name) ?? "", join(PATH, name));
  const present = [".ci/install-programs", "bash", `${PATH}/dirname=coreutils`];
  assert.equal((await run("bash", present, { env: { PATH } })).code, 0);

  const missing = ["one", "two=second", "three=conda-forge::third"];
  const { code, output } = await run("bash", [...present, ...missing], { env: { PATH } });
  assert.equal(code, 1);
  assert.match(
    output,
    /missing: one two three\n.*apt-get install one second\n.*micromamba is missing.*conda-forge: third\n.*tests\.md/,
  );
});
