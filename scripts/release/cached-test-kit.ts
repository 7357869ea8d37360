/** Runs the installed test kit without and with its code cache, in each way that users load it. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { binary, environmentOf, run } from "../lib.ts";
import { succeeded } from "./projects.ts";

const TEST_KIT_PROGRAMS = join(import.meta.dirname, "fixtures", "test-kit");

/** Node's arguments, and its whole output. */
const WAYS: readonly (readonly [readonly string[], RegExp])[] = [
  [["kit.mjs"], /^ok\n$/],
  [["-e", 'require("./kit.mjs")'], /^ok\n$/],
  [["-e", 'new worker_threads.Worker("./kit.mjs")'], /^ok\n$/],
  [["node_modules/jest/bin/jest.js", "sandbox.spec.cjs"], /2 passed/],
];

/** `cwd` has `moldau` and Jest. */
export async function runCachedTestKit(cwd: string, node: string): Promise<string> {
  fs.cpSync(TEST_KIT_PROGRAMS, cwd, { recursive: true });
  const bundling = [
    "--bundle",
    "--minify",
    "--platform=node",
    "--format=esm",
    "--outfile=kit-bundle.mjs",
  ];
  // The tsconfig.json of the clone maps `moldau` to its sources.
  succeeded(await run(binary("esbuild"), ["kit.mjs", ...bundling, "--tsconfig-raw={}"], { cwd }));
  const TMPDIR = join(cwd, "temporary");
  const env = { ...environmentOf(node), TMPDIR, NODE_COMPILE_CACHE: undefined };
  /** Resolves with the inodes of the cache's files, which change if a file is written again. */
  async function runOnce(args: readonly string[], expected: RegExp): Promise<number[]> {
    assert.match((await run(node, args, { cwd, env })).output, expected);
    const files = fs.globSync("moldau-code-*/*", { cwd: TMPDIR });
    return files.map((name) => fs.statSync(join(TMPDIR, name)).ino);
  }
  for (const [args, expected] of WAYS) {
    fs.rmSync(TMPDIR, { recursive: true, force: true });
    fs.mkdirSync(TMPDIR);
    const saved = await runOnce(args, expected);
    assert.notEqual(saved.length, 0, `${args.join(" ")} must save a cache`);
    assert.deepEqual(await runOnce(args, expected), saved, `${args.join(" ")} must use its cache`);
  }
  // These load the scripts without the cache.
  for (const args of [["kit-bundle.mjs"], ["--permission", "--allow-fs-read=*", "kit.mjs"]])
    await runOnce(args, /^ok\n$/);
  return "";
}
