import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { promisify } from "node:util";
import { build } from "rolldown";
import { moldau, startBroker } from "../cli/process.fixture.ts";

// A bundle starts in a third of the time of the TypeScript files.
const input = join(import.meta.dirname, "cached-program.fixture.ts");
const [{ code: PROGRAM }] = (await build({ input, platform: "node", write: false })).output;

interface Start {
  /** What the script returns. */
  readonly word?: string;
  readonly flags?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  /** Code that runs before the script is compiled. */
  readonly before?: string;
  /** An option of V8 that is set before the script is saved. */
  readonly laterFlag?: string;
}

function temporaryFolder(t: TestContext): string {
  const folder = fs.mkdtempSync(join(tmpdir(), "moldau-cache-"));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

async function run(TMPDIR: string, start: Start = {}): Promise<string> {
  const { word = "old", flags = [], env, before = "", laterFlag = "" } = start;
  const args = [...flags, "--input-type=module", "-e", `${before};${PROGRAM}`, word, laterFlag];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { TMPDIR, ...env } });
  return stdout.trim();
}

/** The files of the cache, each with its inode, which changes when the file is written again. */
function cacheFiles(cwd: string): Map<string, number> {
  const files = fs.globSync("moldau-code-*/*", { cwd }).map((name) => join(cwd, name));
  return new Map(files.map((file) => [file, fs.statSync(file).ino]));
}

test("cached code serves only the same source, Node and options of V8", async (t) => {
  const folder = temporaryFolder(t);
  assert.equal(await run(folder), "old compiled");
  assert.equal(await run(folder, { word: "new" }), "new compiled");
  const before = 'Object.defineProperty(process, "version", { value: "v99.0.0" })';
  assert.equal(await run(folder, { before }), "old compiled");
  assert.equal(await run(folder, { flags: ["--no-opt"] }), "old compiled");
  assert.equal(await run(folder, { flags: ["--no-opt"] }), "old cached");
  assert.equal(await run(folder), "old cached");
});

test("processes that start together replace a damaged cache by a sound one", async (t) => {
  const folder = temporaryFolder(t);
  await run(folder);
  const [file = ""] = cacheFiles(folder).keys();
  // V8 would accept this file, and return the other word.
  fs.writeFileSync(file, fs.readFileSync(file, "latin1").replace("old", "bad"), "latin1");
  for (const output of await Promise.all([run(folder), run(folder)])) assert.match(output, /^old/);
  assert.equal(await run(folder), "old cached");
  assert.equal(cacheFiles(folder).size, 1);
});

test("nothing is saved if the user opts out, measures coverage, debugs or changes V8's options", async (t) => {
  const folder = temporaryFolder(t);
  const starts: Start[] = [
    { env: { NODE_DISABLE_COMPILE_CACHE: "1" } },
    { env: { NODE_V8_COVERAGE: join(folder, "coverage") } },
    { flags: ["--permission", `--allow-fs-read=${folder}`, `--allow-fs-write=${folder}`] },
    { flags: ["--inspect=127.0.0.1:0"] },
    { laterFlag: "--invocation-count-for-maglev=50" },
  ];
  for (const start of starts) {
    assert.equal(await run(folder, start), "old compiled");
    assert.equal(cacheFiles(folder).size, 0, JSON.stringify(start));
  }
});

test("a node saves its code when it is ready, and the next node uses all of it", async (t) => {
  const folder = temporaryFolder(t);
  const env = { NODE_COMPILE_CACHE: folder };
  await moldau(["dev", "--no-such-flag"], { env });
  assert.equal(cacheFiles(folder).size, 0);
  async function filesWhenReady(): Promise<Map<string, number>> {
    await using _broker = await startBroker(["dev", "--port", "0", "--console", "off"], {
      folder,
      env,
    });
    return cacheFiles(folder);
  }
  const saved = await filesWhenReady();
  assert.notEqual(saved.size, 0);
  assert.deepEqual(await filesWhenReady(), saved);
});
