import assert from "node:assert/strict";
import { test } from "node:test";
import { usedDeclarations } from "./used-declarations.ts";

test("only the declarations that an entry point reaches are kept, with their comments and overloads", () => {
  const used = {
    index: 'export * from "./a/all.ts";\n',
    "a/all": 'export { open as connect } from "./open.ts";\n',
    "a/open": `import type { Options as Given } from "../options.ts";
/**
 * Opens, unlike hidden.
 */
export declare function open(options: Given): Local;
export declare function open(): Local;
interface Local {
    size: import(${JSON.stringify("./size.ts")}).Size;
}
`,
    options: 'export type Options = \n/** One. */\n"a";\n',
    "a/size": "export type Size = number;\n",
  };
  const unused =
    'import type { Core } from "./core.ts";\n/** Internal. */\nexport declare const hidden: Core;\n';
  const files = new Map(Object.entries({ ...used, "a/open": used["a/open"] + unused }));
  assert.deepEqual(
    usedDeclarations(["index"], (module) => files.get(module)!),
    new Map(Object.entries(used).map(([module, text]) => [module, `${text}export {};\n`])),
  );
});
