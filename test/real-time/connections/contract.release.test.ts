import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import * as fc from "fast-check";
import { run } from "../../../scripts/lib.ts";
import { fetchNode } from "../../../scripts/release/nodes.ts";

const PROGRAM = join(import.meta.dirname, "program.fixture.ts");
const CASE_COUNTS = { on: 150, off: 50 };

for (const [index, release] of ["26.0.0", "26"].entries()) {
  test(`connections keep their promises on Node ${release}, with and without sendfile`, async () => {
    const node = await fetchNode(release);
    const version = (await run(node, ["--version"])).output.trim();
    const seed = (fc.readConfigureGlobal().seed ?? 0) + index;
    for (const [setting, count] of Object.entries(CASE_COUNTS)) {
      const env = { ...process.env, MOLDAU_SENDFILE: setting };
      const { code, output } = await run(node, [PROGRAM, `${seed}`, `${count}`], { env });
      // The warnings of threads reach only the output.
      const isSound = code === 0 && !output.includes("MoldauWarning");
      assert.ok(isSound, `Node ${version} with MOLDAU_SENDFILE=${setting}:\n${output}`);
    }
  });
}
