import assert from "node:assert/strict";
import { test } from "node:test";
import { runInThisContext } from "node:vm";
import { moduleAsFunction, splitModule } from "./module-as-function.ts";

test("the function has the module's imports, exports, strings and line numbers", () => {
  const parts = splitModule(
    "a.js",
    `import first, {
      a as second } from "./b.js";import"./c.js";import * as all from "node:os";import os from "node:os";
    const values = [first, second, all.EOL, os.EOL, import.meta.url, import("d"), 'import("x") import.meta'];
    const error = new Error();
    export { values, error as $ };`,
  );
  assert.deepEqual(parts.specifiers, ["./b.js", "./c.js", "node:os", "node:os"]);
  assert.deepEqual(parts.lazySpecifiers, ["d"]);
  const imported = [{ default: 1, a: 2 }, {}, { EOL: 3 }, { EOL: 4 }];
  const { values, $ } = runInThisContext(moduleAsFunction(parts), "a.js")(imported, String, {
    url: 5,
  });
  assert.deepEqual(values, [1, 2, 3, 4, 5, "d", 'import("x") import.meta']);
  assert.match($.stack, /a\.js:4:/);
});

test("a module can pass on the exports of another", () => {
  const run = runInThisContext(moduleAsFunction(splitModule("a.js", 'export{a as b,c}from"d";')));
  assert.deepEqual(run([{ a: 1, c: 2 }]), { b: 1, c: 2 });
});

test("a module that cannot be rewritten fails the build", () => {
  for (const code of [
    "export const a = 1;",
    'export * from "a";',
    'export { a } from "a";',
    "import(name);",
  ]) {
    assert.throws(() => splitModule("a.js", code), /a\.js must/);
  }
});
