/**
 * `node program-runner.fixture.ts CODE FILE...` runs programs one after the other, with `moldau` taken from the sources
 * or the unpacked package in the folder CODE. They share a process, because loading takes longer than most programs run.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createRequire, registerHooks } from "node:module";
import { basename, join, posix } from "node:path";
import { pathToFileURL } from "node:url";
import { sourcePath } from "../../../scripts/lib.ts";

const [code = "", ...files] = process.argv.slice(2);

type Work = (context?: object) => unknown;
const pending = { before: [] as Work[], tests: [] as Work[], after: [] as Work[] };
const after = (work: Work): void => void pending.after.push(work);

/** The few functions of node:test, Vitest and Jest that the manual uses. The part `package` runs the real ones. */
const framework = {
  test: (name: string, body: Work): void =>
    void pending.tests.push(async () => {
      await body({ after });
      console.log(`passed: ${name}`);
    }),
  beforeAll: (work: Work): void => void pending.before.push(work),
  afterAll: after,
  onTestFinished: after,
  expect: (actual: unknown) => ({
    toBe: (expected: unknown): void => assert.equal(actual, expected),
    toEqual: (expected: unknown): void => assert.deepEqual(actual, expected),
  }),
};
Object.assign(globalThis, framework, { require: createRequire(import.meta.url) });

registerHooks({
  resolve(specifier, context, next) {
    const entry = /^moldau(?:\/(\w+))?$/.exec(specifier);
    // A package resolves its own name by its exports.
    if (entry !== null && !existsSync(join(code, "src")))
      return next(specifier, { ...context, parentURL: pathToFileURL(join(code, "index.js")).href });
    if (entry !== null) {
      const { href } = pathToFileURL(sourcePath(posix.join(entry[1] ?? "", "index.ts"), code));
      return { url: href, shortCircuit: true };
    }
    if (specifier !== "node:test" && specifier !== "vitest") return next(specifier, context);
    const source = `export const { ${Object.keys(framework).join()} } = globalThis;`;
    return { url: `data:text/javascript,${encodeURIComponent(source)}`, shortCircuit: true };
  },
});

for (const file of files) {
  console.log(`# ${basename(file, ".mts")}`);
  await import(pathToFileURL(file).href);
  for (const list of Object.values(pending)) for (const work of list.splice(0)) await work();
  // A program has ended when its own process would exit.
  setImmediate(() => undefined);
  await once(process, "beforeExit");
}
