import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { on, once } from "node:events";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { test, type TestContext } from "node:test";
import { root, run, type Outcome } from "../../../scripts/lib.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";

const testOf = (body: string, imports = ""): string =>
  `import { test } from "node:test";\n${imports}\ntest("it", () => { ${body} });\n`;
const PASSING = testOf("");
const FAILING = testOf('throw new Error("the reason");');

/** A project with the real runner and these files. Its `run.mjs` installs and bundles nothing. */
function projectWith(t: TestContext, files: Readonly<Record<string, string>>): string {
  const scratch = scratchFolder();
  t.after(() => scratch.remove());
  for (const path of ["scripts/lib.ts", "scripts/test-runner", "package-lock.json"]) {
    fs.cpSync(join(root, path), join(scratch.path, path), { recursive: true });
  }
  fs.symlinkSync(join(root, "node_modules"), join(scratch.path, "node_modules"), "junction");
  const own = {
    "package.json": '{ "type": "module" }',
    "scripts/run.mjs": "process.argv.splice(2, 1);\nawait import(`./test-runner/test.ts`);\n",
  };
  for (const [path, text] of Object.entries({ ...own, ...files })) {
    fs.mkdirSync(dirname(join(scratch.path, path)), { recursive: true });
    fs.writeFileSync(join(scratch.path, path), text);
  }
  return scratch.path;
}

const COMMAND = ["scripts/run.mjs", "test", "--jobs=1"];
const runTests = (cwd: string, ...args: string[]): Promise<Outcome> =>
  run(process.execPath, [...COMMAND, ...args], { cwd });

test("the runner names the files of other suites that it leaves out", async (t) => {
  const project = projectWith(t, {
    "src/a/one.test.ts": PASSING,
    "src/a/two.ci.test.ts": FAILING,
    "src/b/three.release.test.ts": FAILING,
  });
  const some = await runTests(project, "src/a");
  assert.deepEqual(some.output.split("\n").slice(1), [
    "left out: 1 file of the suite ci (use --suite ci)",
    "  src/a/two.ci.test.ts",
    "1 passed, 0 failed, 0 skipped",
    "",
  ]);
  const none = await runTests(project, "src/b");
  assert.equal(none.code, 2);
  assert.match(none.output, /\(use --suite release\)\n {2}src\/b\/three\.release\.test\.ts\n/);
});

test("--bail starts no file after a failed one, and says so", async (t) => {
  const project = projectWith(t, { "src/a.test.ts": FAILING, "src/b.test.ts": PASSING });
  const { code, output } = await runTests(project, "--bail");
  assert.equal(code, 1);
  assert.match(output, /left out: 1 file after a failure[^]*the reason[^]*\n0 passed, 1 failed/);
  assert.match((await runTests(project)).output, /\n1 passed, 1 failed/);
});

test("--coverage reports the lines that no test ran, also if a file fails", async (t) => {
  const imports = 'import { sign } from "./sign.ts";';
  const project = projectWith(t, {
    "src/a/sign.ts": [
      "export function sign(value: number): number {",
      "  if (value < 0) {\n    return -1;\n  }",
      "  if (value > 0) {\n    return 1;\n  }",
      "  return 0;",
      "}\n",
    ].join("\n"),
    "src/a/unused.ts": "export const unused: number = 1;\n",
    "src/a/negative.test.ts": testOf('sign(-1); throw new Error("the reason");', imports),
    "src/a/zero.test.ts": testOf("sign(0);", imports),
    "src/b/elsewhere.ts": "export const elsewhere: number = 1;\n",
  });
  const { code, output } = await runTests(project, "--coverage", "src/a");
  assert.equal(code, 1);
  const rows = Array.from(output.matchAll(/^ (\S+\.ts) .*\| (\S+) *$/gm), (row) => row.slice(1));
  assert.deepEqual(rows, [
    ["sign.ts", "6-7"],
    ["unused.ts", "1"],
  ]);
  assert.ok(fs.existsSync(join(project, ".cache/coverage/lcov-report/index.html")));
});

test("--watch runs the tests again each time an editor replaces a source file", async (t) => {
  const source = (value: number): string => `export const value: number = ${value};\n`;
  const imports = 'import { value } from "./value.ts";';
  const project = projectWith(t, {
    "src/a/value.ts": source(0),
    "src/a/value.test.ts": testOf("throw new Error(`the value is ${value}`);", imports),
  });
  const child = spawn(process.execPath, [...COMMAND, "--watch"], { cwd: project });
  const exited = once(child, "close");
  const chunks = on(child.stdout, "data", { close: ["end"] });
  let output = "";
  try {
    for (const value of [0, 1, 2]) {
      while (!new RegExp(`the value is ${value}[^]*Waiting for changes`).test(output)) {
        const chunk = await chunks.next();
        assert.ok(!chunk.done, `the runner has exited:\n${output}`);
        output += String(chunk.value);
      }
      if (value === 2) break;
      fs.writeFileSync(join(project, "src/a/.value.ts.new"), source(value + 1));
      fs.renameSync(join(project, "src/a/.value.ts.new"), join(project, "src/a/value.ts"));
    }
  } finally {
    child.kill();
    await exited;
  }
  assert.match(output, /src\/a\/value\.ts has changed/);
});
