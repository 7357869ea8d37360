import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { runNodeTests } from "../../interop/node-tests.ts";

const folder = mkdtempSync(join(tmpdir(), "node-tests-"));
after(() => rmSync(folder, { recursive: true }));

const FILE = `import { suite, test } from "node:test";
const fail = () => { throw new Error("why"); };
suite("suite", () => { test("good", () => {}); test("bad", fail); });
test("outer", async (t) => { await t.test("inner bad", fail); });
test("whole", async (t) => { await t.test("inner", () => {}); });
test("left out", { skip: "no" }, fail);
suite("others", () => { test("inner left out", (t) => t.skip()); });
`;

async function reportOf(files: readonly string[]): Promise<string[]> {
  const lines: string[] = [];
  const report = {
    pass: (_part: string, title: string) => void lines.push(`ok: ${title.split(": ")[1]}`),
    fail: (_part: string, title: string) => void lines.push(`not ok: ${title.split(": ")[1]}`),
  };
  await runNodeTests(report, "part", { files, env: {} });
  return lines;
}

test("failed and skipped tests fail by their own names, also inside of others", async () => {
  const file = join(folder, "nested.test.mjs");
  writeFileSync(file, FILE);
  assert.deepEqual(await reportOf([file]), [
    "ok: 3 passed",
    "not ok: bad",
    "not ok: inner bad",
    "not ok: left out",
    "not ok: inner left out",
  ]);
});

test("a test file that does not exist fails the part", async () => {
  await assert.rejects(reportOf(["test/renamed.test.ts"]), /no test file test\/renamed/);
});
